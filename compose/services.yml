# What one-node.yml and three-nodes.yml have in common; not to be started by itself.
# Image names are settings: CASSANDRA_IMAGE, STORE_IMAGE and, for the build, BASE_IMAGE.
services:
  cassandra:
    image: ${CASSANDRA_IMAGE:-cassandra:4.1.12}
    restart: unless-stopped
    # It hands over what it holds before it ends.
    stop_grace_period: 60s
    # Idle threads of Cassandra poll by short sleeps. A timer slack of 1 ms saves much of their processor time.
    entrypoint: [bash, -c, 'echo 1000000 >/proc/self/timerslack_ns; exec docker-entrypoint.sh "$$@"', cassandra]
    command: [cassandra, -f]
    environment:
      CASSANDRA_CLUSTER_NAME: store-manager
      CASSANDRA_ENDPOINT_SNITCH: GossipingPropertyFileSnitch
      CASSANDRA_DC: dc1
      CASSANDRA_RACK: rack1
      # Without a cap each node would take a quarter of the memory. The first options below let the heap start small.
      MAX_HEAP_SIZE: 512M
      HEAP_NEWSIZE: 48M
      # The image's defaults lose the last acknowledged writes on a kill (periodic commit log) and need a round trip
      # more for a conditional write (Paxos v1); and with them a node that is slow for a moment reads others' copies rather
      # than its own, also those of the dead. Only the store's keyspace has conditional writes, so only there is anything to
      # be finished before a node joins. A node that starts makes 100,000 rows to find out how large one is; a thousand
      # tell the same. And one that hung or was cut off while the schema changed would ask for it after a minute only.
      # With the default column_index_size, a search costs a node twice as much. With the two default timeouts
      # of repairs, a node that joins or replaces another may start its Paxos repair again and again.
      JVM_EXTRA_OPTS: >-
        -Xms128M
        -XX:MinHeapFreeRatio=20
        -XX:MaxHeapFreeRatio=40
        -Dcassandra.config.allow_system_properties=true
        -Dcassandra.settings.commitlog_sync=batch
        -Dcassandra.settings.commitlog_sync_period=0ms
        -Dcassandra.settings.paxos_variant=v2
        -Dcassandra.settings.dynamic_snitch=false
        -Dcassandra.settings.disk_failure_policy=die
        -Dcassandra.settings.commit_failure_policy=die
        -Dcassandra.settings.column_index_size=4KiB
        -Dcassandra.settings.repair_request_timeout=30m
        -Dcassandra.paxos_repair_retry_timeout_millis=1800000
        -Dcassandra.memtable_row_overhead_computation_step=1000
        -Dcassandra.migration_delay_ms=1000
        -Dcassandra.skip_paxos_repair_on_topology_change_keyspaces=system_auth,system_distributed,system_traces
    healthcheck:
      # The image has no check of its own. This one asks in CQL (an OPTIONS frame) and waits for an answer: a port that
      # is open says less, and cqlsh costs seconds of CPU each time.
      test:
        - CMD
        - bash
        - -c
        - exec 3<>/dev/tcp/127.0.0.1/9042 && printf '\4\0\0\0\5\0\0\0\0' >&3 && [ -n "$$(timeout 3 head -c 1 <&3)" ]
      interval: 5s
      timeout: 5s
      # The first success ends it. A slow or busy machine needs minutes, and nothing else starts before.
      start_period: 300s
      retries: 30

  store: &store
    image: ${STORE_IMAGE:-store-manager}
    # Requests under way are finished: REQUEST_TIMEOUT_S, and five seconds.
    stop_grace_period: 20s
    environment:
      HTTP_HOST: 0.0.0.0
      HTTP_PUBLISHED_ON_LOOPBACK: "true"
      # Other containers reach it by a name: HTTP_ALLOWED_HOSTS=store
      HTTP_ALLOWED_HOSTS: ${HTTP_ALLOWED_HOSTS:-}
      CASSANDRA_DATACENTER: dc1
      STORE_CURRENCY: ${STORE_CURRENCY:-}
      STORE_TIMEZONE: ${STORE_TIMEZONE:-}
      LOG_FORMAT: ${LOG_FORMAT:-json}
      LOG_LEVEL: ${LOG_LEVEL:-INFO}

  backup:
    <<: *store
    command: [backup, /backups, --every-hours, "1", --keep, "14"]
    restart: unless-stopped
    # Docker creates the volume for root.
    user: root
    # The store takes a backup on the disk of its working directory for one that stays on this machine.
    working_dir: /backups
    healthcheck: { disable: true }

  # Only one service of a file builds the image. Several that build one tag at once can fail with "already exists".
  store-with-build:
    <<: *store
    build:
      context: ..
      dockerfile: compose/Dockerfile
      args:
        BASE_IMAGE: ${BASE_IMAGE:-python:3.14-slim}
        PIP_NO_INDEX: ${PIP_NO_INDEX:-}
