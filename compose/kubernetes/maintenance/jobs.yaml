# pod.yaml completes each of these.
apiVersion: batch/v1
kind: CronJob
metadata:
  name: store-manager-backup
  labels: { app.kubernetes.io/name: store-manager-maintenance }
spec:
  schedule: "0 * * * *"
  jobTemplate:
    spec:
      backoffLimit: 2
      # Without a deadline, a pod that can't start would block all later runs.
      activeDeadlineSeconds: 43200
      template:
        spec:
          containers:
            - name: store
              args: [backup, --keep, $(BACKUP_KEEP)]
              envFrom:
                - configMapRef: { name: store-manager-backup-defaults }
                - configMapRef: { name: store-manager }
                - secretRef: { name: store-manager-bucket, optional: true }
---
apiVersion: batch/v1
kind: CronJob
metadata:
  name: store-manager-audit
  labels: { app.kubernetes.io/name: store-manager-maintenance }
spec:
  schedule: "30 3 * * *"
  timeZone: Etc/UTC
  jobTemplate:
    spec:
      # A second run would find the same.
      backoffLimit: 0
      activeDeadlineSeconds: 43200
      template:
        spec:
          containers:
            - name: store
              args: [audit]
              envFrom:
                - configMapRef: { name: store-manager }
---
# It is never due. An operator starts it with `kubectl create job --from`.
apiVersion: batch/v1
kind: CronJob
metadata:
  name: store-manager-restore
  labels: { app.kubernetes.io/name: store-manager-maintenance }
spec:
  schedule: "@yearly"
  suspend: true
  jobTemplate:
    spec:
      backoffLimit: 0
      template:
        spec:
          volumes: [{ name: backup-key, secret: { secretName: store-manager-backup-key } }]
          containers:
            - name: store
              args: [restore, $(BACKUP_TO), --key, /backup-key/key, --yes]
              envFrom:
                - configMapRef: { name: store-manager-backup-defaults }
                - configMapRef: { name: store-manager }
                - secretRef: { name: store-manager-bucket, optional: true }
              volumeMounts: [{ name: backup-key, mountPath: /backup-key, readOnly: true }]
