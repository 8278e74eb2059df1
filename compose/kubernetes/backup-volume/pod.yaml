apiVersion: batch/v1
kind: CronJob
metadata:
  name: each
spec:
  jobTemplate:
    spec:
      template:
        spec:
          # The image's group, which may then write to the volume.
          securityContext: { fsGroup: 10001 }
          volumes: [{ name: backups, persistentVolumeClaim: { claimName: store-manager-backups } }]
          containers:
            - name: store
              volumeMounts: [{ name: backups, mountPath: /backups }]
