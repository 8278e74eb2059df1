# A Job that is named like a ConfigMap of this group gets the hash of that ConfigMap. Only ../job-per-change uses the group.
nameReference:
  - group: job-per-change.store-manager
    kind: ConfigMap
    fieldSpecs: [{ kind: Job, path: metadata/name }]
