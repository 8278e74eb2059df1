# The store on one Cassandra, at http://127.0.0.1:5000: docker compose -f compose/one-node.yml up --build
# `down` keeps the data and their backups, `down --volumes` removes both.
services:
  cassandra:
    extends: &cassandra { file: services.yml, service: cassandra }
    volumes: ["one-node:/var/lib/cassandra"]

  schema:
    extends: { file: services.yml, service: store-with-build }
    command: [schema, sync]
    environment: &settings
      CASSANDRA_HOSTS: cassandra
      CASSANDRA_REPLICATION_FACTOR: 1
    depends_on:
      cassandra: { condition: service_healthy }

  store:
    extends: &store { file: services.yml, service: store }
    restart: unless-stopped
    environment: *settings
    depends_on:
      schema: { condition: service_completed_successfully }
    # Callers need no key, so nobody but this machine may reach it.
    ports: ["127.0.0.1:5000:5000"]

  backup:
    extends: { file: services.yml, service: backup }
    environment: *settings
    volumes: ["one-node-backups:/backups"]
    depends_on:
      schema: { condition: service_completed_successfully }

volumes:
  one-node-backups:
  one-node:
