# What the jobs of jobs.yaml share. Their pods have other labels than the servers, so the Service sends them no request.
apiVersion: batch/v1
kind: CronJob
metadata:
  name: each
spec:
  concurrencyPolicy: Forbid
  jobTemplate:
    metadata:
      labels: { app.kubernetes.io/name: store-manager-maintenance }
    spec:
      template:
        metadata:
          labels: { app.kubernetes.io/name: store-manager-maintenance }
        spec:
          restartPolicy: Never
          automountServiceAccountToken: false
          enableServiceLinks: false
          securityContext:
            runAsNonRoot: true
            seccompProfile: { type: RuntimeDefault }
          volumes: [{ name: tmp, emptyDir: {} }]
          containers:
            - name: store
              image: store-manager
              env:
                - name: CASSANDRA_USERNAME
                  valueFrom: { secretKeyRef: { name: store-superuser, key: username } }
                - name: CASSANDRA_PASSWORD
                  valueFrom: { secretKeyRef: { name: store-superuser, key: password } }
              resources:
                requests: { cpu: 250m, memory: 256Mi }
                limits: { memory: 1Gi }
              securityContext:
                allowPrivilegeEscalation: false
                readOnlyRootFilesystem: true
                capabilities: { drop: [ALL] }
              volumeMounts: [{ name: tmp, mountPath: /tmp }]
