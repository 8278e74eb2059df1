# What the jobs of repairs.yaml share: note the time, repair, and record the repair for `/health` if it has succeeded.
apiVersion: batch/v1
kind: CronJob
metadata:
  name: each
spec:
  timeZone: Etc/UTC
  jobTemplate:
    spec:
      backoffLimit: 2
      activeDeadlineSeconds: 43200
      template:
        spec:
          serviceAccountName: store-manager-repairs
          # Only the container with kubectl gets the account's token.
          volumes:
            - name: token
              projected:
                sources:
                  - serviceAccountToken: { path: token }
                  - configMap: { name: kube-root-ca.crt }
                  - downwardAPI: { items: [{ path: namespace, fieldRef: { fieldPath: metadata.namespace } }] }
          initContainers:
            - name: begin
              image: store-manager
              command: [sh, -ec, "date -u +%Y-%m-%dT%H:%M:%SZ >/tmp/began"]
              resources:
                requests: { cpu: 10m, memory: 16Mi }
                limits: { memory: 64Mi }
              securityContext:
                allowPrivilegeEscalation: false
                readOnlyRootFilesystem: true
                capabilities: { drop: [ALL] }
              volumeMounts: [{ name: tmp, mountPath: /tmp }]
            - name: repair
              image: registry.k8s.io/kubectl:v1.34.0
              # Each of three nodes has every row, so the ranges of one are the whole ring. With more, they are not.
              args:
                - exec
                - store-dc1-default-sts-0
                - --container=cassandra
                - --
                - bash
                - -ec
                - |
                  status=$$(nodetool status)
                  if [ "$$(grep -c '^[UD][NLJM] ' <<<"$status")" != 3 ]; then
                    echo "This job repairs only a cluster of three nodes: $status" >&2
                    exit 1
                  fi
                  nodetool repair -full --ignore-unreplicated-keyspaces $(OPTION)
              resources:
                requests: { cpu: 10m, memory: 64Mi }
                limits: { memory: 256Mi }
              securityContext:
                runAsUser: 10001
                allowPrivilegeEscalation: false
                readOnlyRootFilesystem: true
                capabilities: { drop: [ALL] }
              volumeMounts: [{ name: token, mountPath: /var/run/secrets/kubernetes.io/serviceaccount, readOnly: true }]
          containers:
            - name: store
              command: [sh, -ec, 'store-manager cluster note-repair $(OPTION) --began "$$(cat /tmp/began)"']
              envFrom:
                - configMapRef: { name: store-manager }
