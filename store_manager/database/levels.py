"""Consistency levels: how many replicas must respond, and what a read may miss."""

from __future__ import annotations

from functools import cache

from cassandra import ConsistencyLevel

STALE_READ_LEVEL = ConsistencyLevel.LOCAL_ONE
"""The level of reads that may be stale."""

_COUNTS = {
    ConsistencyLevel.ONE: 1,
    ConsistencyLevel.LOCAL_ONE: 1,
    ConsistencyLevel.TWO: 2,
    ConsistencyLevel.THREE: 3,
}


def required_replicas(level: int, replicas: int) -> int:
    """Return how many of a row's replicas must respond at this level."""
    if level == ConsistencyLevel.ALL:
        return replicas
    return _COUNTS.get(level, replicas // 2 + 1)


@cache
def may_miss(read: int, write: int, replicas: int) -> bool:
    """Return whether a read may miss an acknowledged write, because they may reach different replicas."""
    return required_replicas(read, replicas) + required_replicas(write, replicas) <= replicas


def serial_reads_see(write: int, serial: int) -> bool:
    """Return whether every quorum of a serial level has a replica that acknowledged a plain write, in any cluster."""
    if write == ConsistencyLevel.LOCAL_QUORUM:
        return bool(serial == ConsistencyLevel.LOCAL_SERIAL)
    if write == ConsistencyLevel.QUORUM:
        return bool(serial == ConsistencyLevel.SERIAL)
    return bool(write == ConsistencyLevel.ALL)


def describe_gaps(read: str, write: str, replicas: int) -> list[str]:
    """Return a warning for each way in which these levels can lose data.

    They apply to more than requests: intents, listings, the ledger and the commit of conditional writes use them, too.
    """
    of_reads, of_writes = ConsistencyLevel.name_to_value[read], ConsistencyLevel.name_to_value[write]
    reading, writing = required_replicas(of_reads, replicas), required_replicas(of_writes, replicas)
    found = []
    if may_miss(of_reads, of_writes, replicas):
        found.append(
            f"CASSANDRA_READ_CONSISTENCY ({read}) and CASSANDRA_WRITE_CONSISTENCY ({write}) use {reading} and "
            f"{writing} of {replicas} replicas, which may all be different: a read may miss an acknowledged write, and "
            "recovery may miss an unfinished order, whose units then stay reserved"
        )
    quorum = required_replicas(ConsistencyLevel.QUORUM, replicas)
    if writing < quorum:
        found.append(
            f"CASSANDRA_WRITE_CONSISTENCY ({write}) uses {writing} of {replicas} replicas, fewer than a quorum "
            f"({quorum}): acknowledged writes, such as movements of stock, are lost with the only nodes that have them"
        )
    return found
