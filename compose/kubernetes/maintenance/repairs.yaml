# Repairs the nodes of ../cassandra.yaml. JMX is open only inside a node's pod, so `nodetool` runs there.
# pod.yaml and repair-pod.yaml complete each CronJob.
apiVersion: v1
kind: ServiceAccount
metadata:
  name: store-manager-repairs
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: store-manager-repairs
rules:
  - { apiGroups: [""], resources: [pods], resourceNames: [store-dc1-default-sts-0], verbs: [get] }
  - { apiGroups: [""], resources: [pods/exec], resourceNames: [store-dc1-default-sts-0], verbs: [get, create] }
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: store-manager-repairs
roleRef: { apiGroup: rbac.authorization.k8s.io, kind: Role, name: store-manager-repairs }
subjects: [{ kind: ServiceAccount, name: store-manager-repairs }]
---
apiVersion: batch/v1
kind: CronJob
metadata:
  name: store-manager-repair
  labels: { app.kubernetes.io/name: store-manager-maintenance, store-manager/repairs: "true" }
spec:
  # One of these may fail, and the next is still within the ten days of `gc_grace_seconds`.
  schedule: "0 2 * * 0,3"
  jobTemplate:
    spec:
      template:
        spec:
          initContainers:
            - name: repair
              env: [{ name: OPTION, value: "" }]
          containers:
            - name: store
              env: [{ name: OPTION, value: "" }]
---
apiVersion: batch/v1
kind: CronJob
metadata:
  name: store-manager-paxos-repair
  labels: { app.kubernetes.io/name: store-manager-maintenance, store-manager/repairs: "true" }
spec:
  schedule: "45 * * * *"
  jobTemplate:
    spec:
      template:
        spec:
          initContainers:
            - name: repair
              env: [{ name: OPTION, value: --paxos-only }]
          containers:
            - name: store
              env: [{ name: OPTION, value: --paxos }]
