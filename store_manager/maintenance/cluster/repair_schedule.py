"""Repairs the cluster through the node on this machine, so that no node opens JMX to the network.

Every node has every row, so the ranges of one node are the whole ring.
"""

from __future__ import annotations

from collections.abc import Callable
from datetime import UTC, datetime, timedelta, tzinfo
from typing import TYPE_CHECKING

from store_manager import clocks
from store_manager.dao import repairs as repair_rows
from store_manager.maintenance.cluster import management, repairs, replication
from store_manager.maintenance.cluster.errors import MaintenanceFailed
from store_manager.services.shop import regions, shop
from store_manager.services.system.repair_alarms import FULL, PAXOS

if TYPE_CHECKING:
    from collections.abc import Mapping

    from store_manager.database.connections import Database
    from store_manager.settings import Settings

Report = Callable[[float], object]
"""Gets the part of a repair that is done, from 0 to 1."""

LOCAL = "127.0.0.1"
SURVIVOR_OPTIONS = repairs.FULL_OPTIONS | {"forceRepair": "true", "repairPaxos": "false"}
PAXOS_INTERVAL = timedelta(hours=1)
FULL_INTERVAL = timedelta(days=5)
QUIET_HOUR = 3
"""A full repair that is due waits for this hour of the shop's day, but for one day at most."""


def repair_if_due(database: Database, settings: Settings, report: Report = lambda _done: None) -> str | None:
    """Make the repair that is due in the shop's time zone, if any, and return its kind."""
    shop.read()
    if kind := find_due(regions.timezone_of(settings)):
        repair(database, settings, kind, report)
    return kind


def find_due(timezone: tzinfo) -> str | None:
    """Return the kind of repair that is due now, if any."""
    last = {kind: record.started_at for kind in (FULL, PAXOS) if (record := repair_rows.find_repair(kind))}
    return choose_due(last, clocks.now(), timezone)


def choose_due(last: Mapping[str, datetime], now: datetime, timezone: tzinfo) -> str | None:
    """Return the kind of repair that is due, given when each kind last started; times are naive UTC."""
    is_quiet = now.replace(tzinfo=UTC).astimezone(timezone).hour == QUIET_HOUR
    intervals = {FULL: FULL_INTERVAL + timedelta(days=0 if is_quiet else 1), PAXOS: PAXOS_INTERVAL}
    return next(
        (kind for kind, interval in intervals.items() if kind not in last or now - last[kind] >= interval), None
    )


def repair(database: Database, settings: Settings, kind: str, report: Report = lambda _done: None) -> None:
    """Repair all nodes, and record it. Raises MaintenanceFailed, or ManagementError, as when a node is down."""
    started_at = clocks.now()
    run(settings, _list_keyspaces(database), repairs.FULL_OPTIONS if kind == FULL else repairs.PAXOS_OPTIONS, report)
    for done in {kind, PAXOS}:
        repair_rows.note_repair(
            done, started_at=started_at, finished_at=clocks.now(), nodes=database.replication_factor()
        )


def repair_survivors(database: Database, settings: Settings) -> None:
    """Give the nodes that are up the same rows; a replacement streams each row from only one of them."""
    run(settings, _list_keyspaces(database), SURVIVOR_OPTIONS)


def _list_keyspaces(database: Database) -> list[str]:
    if len(database.cluster.metadata.all_hosts()) != database.replication_factor():
        raise MaintenanceFailed("Not every node of this cluster has every row: use `store-manager cluster repair`")
    return [str(database.keyspace), *replication.SYSTEM_KEYSPACES]


def find_endpoint(settings: Settings) -> management.Endpoint:
    """Return the management interface of this machine's node."""
    local = [host for host in settings.cassandra_jmx_hosts if host.partition(":")[0] == LOCAL]
    return management.Endpoint.parse(local[0] if local else LOCAL)


def run(settings: Settings, keyspaces: list[str], options: dict[str, str], report: Report = lambda _done: None) -> None:
    """Repair all ranges of this machine's node. The progress is that of the first keyspace. Raises ManagementError."""
    with management.connect([find_endpoint(settings)]) as (node,):
        for keyspace in keyspaces:
            for message in node.repair(keyspace, options | {"primaryRange": "false"}):
                if keyspace == keyspaces[0] and message.total:
                    report(min(message.done / message.total, 1))
