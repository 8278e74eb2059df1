"""A shop of `setup` on three machines: how they find each other, grow, share the name, and replace one (ADR 052).

Cassandra does all the replication. Each machine's `run` has a `keepers.Heartbeat`, which exchanges its status with the
others, and acts on what `decisions` concludes from these statuses.
"""
