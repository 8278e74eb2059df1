apiVersion: v1
kind: PersistentVolumeClaim
metadata:
  name: store-manager-backups
spec:
  accessModes: [ReadWriteOnce]
  resources:
    requests: { storage: 20Gi }
