# The service, for a Cassandra that cass-operator runs: docs/how-to/kubernetes.md has the steps.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources: [store.yaml, schema.yaml]
configMapGenerator:
  - name: store-manager
    envs: [settings.env]
  # This one never reaches the cluster. It only computes the hash for ../job-per-change.
  - name: store-manager-schema-inputs
    options:
      annotations: { config.kubernetes.io/local-config: "true" }
configurations: [job-name.yaml]
