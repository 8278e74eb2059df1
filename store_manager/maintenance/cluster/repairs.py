"""Repair: one node after the other compares its part of the ring with the other copies, until all are the same.

Without it, rows that were deleted while a node was away come back after `gc_grace_seconds`.
"""

from __future__ import annotations

from dataclasses import dataclass
from functools import partial
from typing import TYPE_CHECKING

from store_manager import clocks
from store_manager.dao import conditional
from store_manager.dao import repairs as repair_rows
from store_manager.errors import DatabaseUnavailable, OutcomeUnknown
from store_manager.maintenance.cluster import replication
from store_manager.maintenance.cluster.errors import MaintenanceFailed, ManagementError
from store_manager.services.system.repair_alarms import FULL, PAXOS

if TYPE_CHECKING:
    from collections.abc import Callable, Iterable, Iterator, Sequence
    from contextlib import AbstractContextManager
    from datetime import datetime

    from store_manager.database.connections import Database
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


def list_kinds(*, paxos_only: bool) -> tuple[str, ...]:
    """Return the kinds that a repair counts as: a full repair includes a Paxos repair."""
    return (PAXOS,) if paxos_only else (FULL, PAXOS)


def repair_and_record(
    database: Database,
    nodes: Sequence[tuple[NodeStatus, Management]],
    kinds: Sequence[str],
    showing_progress: AbstractContextManager[Callable[[RepairProgress], object]],
    *,
    has_every_row: bool,
) -> tuple[list[str], float]:
    """Repair the store's and Cassandra's keyspaces; return the repaired nodes' addresses, and the seconds it took."""
    options, addresses = FULL_OPTIONS if FULL in kinds else PAXOS_OPTIONS, [node.address for node, _ in nodes]
    if has_every_row:  # so the ranges of one node are the whole ring
        options, addresses = options | {"primaryRange": "false"}, [one.address for one in database.health().nodes]
    for kind in kinds:
        repair_rows.find_repair(kind)  # if the table for the record is missing, fail before the repair
    started_at = clocks.now()
    with showing_progress as update:
        for progress in repair(nodes, (str(database.keyspace), *replication.SYSTEM_KEYSPACES), options):
            update(progress)
    finished_at = clocks.now()
    record(kinds, started_at, len(addresses))
    return addresses, round((finished_at - started_at).total_seconds(), 3)


def record(kinds: Iterable[str], started_at: datetime, nodes: int) -> None:
    """Record a repair; it may have taken hours, so try until the database responds."""
    for kind in kinds:
        write = partial(repair_rows.note_repair, kind, started_at=started_at, finished_at=clocks.now(), nodes=nodes)
        conditional.retry_until_response(write, (DatabaseUnavailable, OutcomeUnknown))
