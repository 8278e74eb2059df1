# A volume for the backups of ../maintenance, until the store has a bucket. List it after that component.
apiVersion: kustomize.config.k8s.io/v1alpha1
kind: Component
resources: [claim.yaml]
configMapGenerator:
  - name: store-manager-backup-defaults
    behavior: merge
    literals: [BACKUP_TO=/backups]
patches:
  - path: pod.yaml
    target: { kind: CronJob, name: store-manager-(backup|restore) }
