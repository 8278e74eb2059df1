# Scheduled backups, audits and repairs, and a restore on request: docs/how-to/kubernetes.md has the steps.
apiVersion: kustomize.config.k8s.io/v1alpha1
kind: Component
resources: [jobs.yaml, repairs.yaml]
# The store's own ConfigMap overrides this default.
configMapGenerator:
  - name: store-manager-backup-defaults
    literals: [BACKUP_KEEP=30]
patches:
  - path: pod.yaml
    target: { kind: CronJob, labelSelector: app.kubernetes.io/name=store-manager-maintenance }
  - path: repair-pod.yaml
    target: { kind: CronJob, labelSelector: store-manager/repairs=true }
