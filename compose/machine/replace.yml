# An empty machine takes the place of the dead one that had its address: see docs/how-to/three-machines.md.
services:
  cassandra:
    environment:
      JVM_OPTS: >-
        -Dcassandra.config=file:///private/replacing.yaml
        -Dcassandra.jmx.local.port=7199
        -Dcassandra.replace_address_first_boot=${MACHINE_ADDRESS}
    # The node answers only after it has copied all data.
    healthcheck: { start_period: 24h }
