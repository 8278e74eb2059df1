# The store on three Cassandra nodes, each row on all of them, at http://127.0.0.1:5000; any node may stop:
# docker compose -f compose/three-nodes.yml up --build
# `down` keeps the data and their backups, `down --volumes` removes both.
# The nodes start one after the other: about a minute each.
services:
  cassandra-1:
    extends: &cassandra { file: services.yml, service: cassandra }
    # Every node is a seed of its own and of those that start after it: whichever of them are dead, the others can
    # still restart. A name that nobody has yet would cost its start a time-out of the DNS for each look at the seeds.
    environment:
      CASSANDRA_SEEDS: "cassandra-1"
      # What Paxos remembers is dropped by a Paxos repair only, for which there have to be several nodes: see
      # docs/how-to/nodes.md.
      JVM_OPTS: &paxos -Dcassandra.settings.paxos_state_purging=repaired
    volumes: ["three-nodes-1:/var/lib/cassandra"]

  cassandra-2:
    extends: *cassandra
    environment:
      CASSANDRA_SEEDS: "cassandra-1,cassandra-2"
      JVM_OPTS: *paxos
    volumes: ["three-nodes-2:/var/lib/cassandra"]
    depends_on:
      cassandra-1: { condition: service_healthy }

  cassandra-3:
    extends: *cassandra
    environment:
      CASSANDRA_SEEDS: "cassandra-1,cassandra-2,cassandra-3"
      JVM_OPTS: *paxos
    volumes: ["three-nodes-3:/var/lib/cassandra"]
    depends_on:
      cassandra-2: { condition: service_healthy }

  schema:
    extends: { file: services.yml, service: store-with-build }
    build:
      args:
        DEBIAN_PACKAGES: default-jre-headless
    command: [schema, sync]
    environment: &settings
      CASSANDRA_HOSTS: cassandra-1,cassandra-2,cassandra-3
      CASSANDRA_REPLICATION_FACTOR: 3
    depends_on:
      cassandra-3: { condition: service_healthy }

  # Cassandra's own keyspaces have fewer copies by default; so they get as many as the store's.
  replication:
    extends: &store { file: services.yml, service: store }
    command: [cluster, replicate-system]
    environment: *settings
    depends_on:
      schema: { condition: service_completed_successfully }

  store:
    extends: *store
    restart: unless-stopped
    environment: *settings
    depends_on:
      schema: { condition: service_completed_successfully }
    # Callers need no key, so nobody but this machine may reach it.
    ports: ["127.0.0.1:5000:5000"]

  backup:
    extends: { file: services.yml, service: backup }
    environment: *settings
    volumes: ["three-nodes-backups:/backups"]
    depends_on:
      schema: { condition: service_completed_successfully }

  # It shares the network of the first node, whose JMX is open only on loopback. That network ends when the node
  # stops, so this container then ends too, and its restart joins the new one.
  repairs:
    extends: *store
    restart: unless-stopped
    network_mode: service:cassandra-1
    command: [machines, schedule-repairs, --end-without-database]
    stop_signal: SIGINT
    environment: *settings
    healthcheck: { disable: true }
    depends_on:
      schema: { condition: service_completed_successfully }

volumes:
  three-nodes-backups:
  three-nodes-1:
  three-nodes-2:
  three-nodes-3:
