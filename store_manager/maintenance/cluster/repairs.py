"""Repair: one node after the other compares its part of the ring with the other copies, until all are the same.

Without it, rows that were deleted while a node was away come back after `gc_grace_seconds`.
"""

from __future__ import annotations

from dataclasses import dataclass
from typing import TYPE_CHECKING

from store_manager.maintenance.cluster.errors import MaintenanceFailed, ManagementError

if TYPE_CHECKING:
    from collections.abc import Iterable, Iterator, Sequence

    from store_manager.maintenance.cluster.management import Management
    from store_manager.maintenance.cluster.statuses import ClusterStatus, NodeStatus

# Each node repairs the ranges that it owns first, so that together they repair every range once.
FULL_OPTIONS = {
    "primaryRange": "true",
    "incremental": "false",
    "parallelism": "parallel",
    "repairPaxos": "true",
    "ignoreUnreplicatedKeyspaces": "true",
}
PAXOS_OPTIONS = {
    "primaryRange": "true",
    "repairPaxos": "true",
    "paxosOnly": "true",
    "ignoreUnreplicatedKeyspaces": "true",
}


@dataclass(frozen=True)
class RepairProgress:
    """Which node repairs which keyspace now, and how much of the whole repair is done, from 0 to 1."""

    address: str
    keyspace: str
    reached: float


def match_all(status: ClusterStatus, managed: Iterable[Management]) -> list[tuple[NodeStatus, Management]]:
    """Return every node of the ring with its management; raises MaintenanceFailed if a node is down or has none."""
    away = [node.address for node in status.nodes if node.state != "UN"]
    if away:
        raise MaintenanceFailed(
            f"Every node has to be up and normal (UN), and {', '.join(away)} is not: see cluster status"
        )
    found = match_reached(status, managed)
    missing = {node.address for node in status.nodes} - {node.address for node, _ in found}
    if missing:
        raise MaintenanceFailed(
            f"CASSANDRA_JMX_HOSTS leaves out {', '.join(sorted(missing))}: name every node of the ring"
        )
    return found


def match_reached(status: ClusterStatus, managed: Iterable[Management]) -> list[tuple[NodeStatus, Management]]:
    """Return the nodes of the ring whose management was reached, each with its management."""
    by_id = {management.host_id: management for management in managed}
    return [(node, by_id[node.host_id]) for node in status.nodes if node.host_id in by_id]


def repair(
    nodes: Sequence[tuple[NodeStatus, Management]], keyspaces: Sequence[str], options: dict[str, str]
) -> Iterator[RepairProgress]:
    """Let one node after the other repair its own ranges of these keyspaces, and yield the progress.

    At the end, every range is repaired. Raises MaintenanceFailed at the first failure; then run it again.
    """
    jobs = [(node, management, keyspace) for node, management in nodes for keyspace in keyspaces]
    for number, (node, management, keyspace) in enumerate(jobs):
        yield RepairProgress(node.address, keyspace, number / len(jobs))
        try:
            for message in management.repair(keyspace, options):
                part = message.done / message.total if message.total else 0
                yield RepairProgress(node.address, keyspace, (number + min(part, 1)) / len(jobs))
        except ManagementError as error:
            raise MaintenanceFailed(f"{error.message}; earlier ranges are repaired, run it again") from error
    yield RepairProgress("", "", 1.0)
