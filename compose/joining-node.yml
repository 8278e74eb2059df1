# A fourth node joins the three of three-nodes.yml while the store sells:
# docker compose -f compose/three-nodes.yml -f compose/joining-node.yml up -d cassandra-4
# After some minutes, it has streamed its part from the others. Then each of them removes what it handed over:
# docker compose -f compose/three-nodes.yml -f compose/joining-node.yml exec cassandra-1 nodetool cleanup
# See docs/how-to/nodes.md. From then on name both files in every command.
services:
  cassandra-4:
    extends: { file: services.yml, service: cassandra }
    environment:
      # It is none of its own seeds: a seed would not stream.
      CASSANDRA_SEEDS: "cassandra-1,cassandra-2,cassandra-3"
      JVM_OPTS: -Dcassandra.settings.paxos_state_purging=repaired
    volumes: ["three-nodes-4:/var/lib/cassandra"]
    depends_on:
      cassandra-1: { condition: service_healthy }
      cassandra-2: { condition: service_healthy }
      cassandra-3: { condition: service_healthy }

volumes:
  three-nodes-4:
