"""`store-manager run`: starts Cassandra, syncs the schema, and serves. It begins in `startup`."""
