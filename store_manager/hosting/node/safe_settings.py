"""The settings of Cassandra that keep data safe. Every node gets them, and a test holds each other recipe to them."""

SETTINGS = {
    # Acknowledged writes must survive kill -9. The usual value, periodic, would lose the last ones.
    "commitlog_sync": "batch",
    "paxos_variant": "v2",
    # Otherwise a coordinator that is slow for a moment prefers other replicas to its own, even on nodes that have just
    # died. Then the last node alive could not read anything for seconds.
    "dynamic_snitch": False,
    # The built-in default, ignore, starts without a damaged file. With stop, which Cassandra's own cassandra.yaml has,
    # a node goes on after a failed checksum. After other errors it stays as a process that nothing restarts.
    "disk_failure_policy": "die",
    "commit_failure_policy": "die",
}
