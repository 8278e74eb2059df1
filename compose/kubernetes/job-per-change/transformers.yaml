# The finished job stays, because a GitOps tool would create an expired one again and again.
apiVersion: builtin
kind: PatchTransformer
metadata:
  name: keep-the-finished-job
target: { kind: Job, name: store-manager-schema }
patch: |
  apiVersion: batch/v1
  kind: Job
  metadata: { name: store-manager-schema }
  spec: { ttlSecondsAfterFinished: null }
---
# The ConfigMap joins the group of ../base/job-name.yaml, which gives its hash to the job of the same name.
apiVersion: builtin
kind: PatchTransformer
metadata:
  name: lend-the-hash
target: { kind: ConfigMap, name: store-manager-schema-inputs }
patch: |
  - { op: replace, path: /apiVersion, value: job-per-change.store-manager/v1 }
---
# It takes the job's inputs, and then the job's name.
apiVersion: builtin
kind: ReplacementTransformer
metadata:
  name: name-the-job-by-its-inputs
replacements:
  - source: { kind: Job, name: store-manager-schema, fieldPath: spec }
    targets:
      - select: { kind: ConfigMap, name: store-manager-schema-inputs }
        fieldPaths: [data.job]
        options: { create: true }
  - source: { kind: ConfigMap, name: store-manager, fieldPath: data }
    targets:
      - select: { kind: ConfigMap, name: store-manager-schema-inputs }
        fieldPaths: [data.settings]
        options: { create: true }
  - source: { kind: Job, name: store-manager-schema, fieldPath: metadata.name }
    targets:
      - select: { kind: ConfigMap, name: store-manager-schema-inputs }
        fieldPaths: [metadata.name]
