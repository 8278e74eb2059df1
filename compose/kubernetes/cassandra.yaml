# Three nodes for cass-operator, set as docs/how-to/use-your-own-cassandra.md asks.
# The operator creates the Service store-dc1-service and the Secret store-superuser, which base/ uses.
apiVersion: cassandra.datastax.com/v1beta1
kind: CassandraDatacenter
metadata:
  name: dc1
spec:
  clusterName: store
  serverType: cassandra
  serverVersion: 4.1.12
  size: 3
  resources:
    requests: { cpu: "1", memory: 4Gi }
    limits: { memory: 4Gi }
  storageConfig:
    cassandraDataVolumeClaimSpec:
      storageClassName: standard
      accessModes: [ReadWriteOnce]
      resources:
        requests: { storage: 20Gi }
  # The image's own entrypoint, with the timer slack of ../services.yml. The heap is fixed, as the pod reserves its memory.
  podTemplateSpec:
    spec:
      containers:
        - name: cassandra
          command: [bash, -c, "echo 1000000 >/proc/self/timerslack_ns; exec /tini -g -- /docker-entrypoint.sh mgmtapi"]
  config:
    cassandra-yaml:
      authenticator: PasswordAuthenticator
      authorizer: CassandraAuthorizer
      # Passwords get three replicas from the first start. It must not exceed `size`.
      default_keyspace_rf: 3
      commitlog_sync: batch
      commitlog_sync_period: 0ms
      paxos_variant: v2
      paxos_state_purging: repaired
      dynamic_snitch: false
      disk_failure_policy: die
      commit_failure_policy: die
      column_index_size: 4KiB
      repair_request_timeout: 30m
      skip_paxos_repair_on_topology_change_keyspaces: [system_auth, system_distributed, system_traces]
    jvm-server-options:
      initial_heap_size: 2G
      max_heap_size: 2G
      additional-jvm-opts: [-Dcassandra.migration_delay_ms=1000, -Dcassandra.paxos_repair_retry_timeout_millis=1800000]
---
# The nodes' management API asks for no password, and can create a superuser. Nor do the nodes ask each other for one.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: store-cassandra
spec:
  podSelector:
    matchLabels: { cassandra.datastax.com/cluster: store }
  ingress:
    - from:
        - podSelector:
            matchLabels: { cassandra.datastax.com/cluster: store }
    # CQL, which needs a password, for the pods of this namespace.
    - from: [{ podSelector: {} }]
      ports: [{ port: 9042 }]
    # The management API, for the operator in this namespace or in its default one.
    - from:
        - podSelector:
            matchLabels: { app.kubernetes.io/name: cass-operator }
        - podSelector:
            matchLabels: { app.kubernetes.io/name: cass-operator }
          namespaceSelector:
            matchLabels: { kubernetes.io/metadata.name: cass-operator }
      ports: [{ port: 8080 }]
    # The nodes' metrics.
    - from:
        - namespaceSelector:
            matchLabels: { store-manager/access: "true" }
      ports: [{ port: 9000 }, { port: 9103 }]
