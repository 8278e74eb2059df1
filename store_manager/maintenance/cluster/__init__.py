"""Operations on a Cassandra cluster: the status of its nodes, repair, and the replication of Cassandra's own keyspaces.

They work with any cluster, also in production, and know none of the store's tables. `management` speaks JMX, and needs
Java, which the service's image does not have.
"""
