apiVersion: batch/v1
kind: Job
metadata:
  name: store-manager-schema
  labels: { app.kubernetes.io/name: store-manager-schema }
spec:
  backoffLimit: 10
  # A Job can't be changed, so it has to be gone before the next version is applied, except with ../job-per-change.
  ttlSecondsAfterFinished: 300
  template:
    spec:
      restartPolicy: Never
      automountServiceAccountToken: false
      enableServiceLinks: false
      securityContext:
        runAsNonRoot: true
        seccompProfile: { type: RuntimeDefault }
      volumes: [{ name: tmp, emptyDir: {} }]
      containers:
        - name: schema
          args: [schema, sync]
          image: store-manager
          envFrom: [{ configMapRef: { name: store-manager } }]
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
