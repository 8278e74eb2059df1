"""The rounds' tasks that need the management interface of this machine's node. `background_tasks` runs them."""

from __future__ import annotations

from contextlib import closing
from typing import TYPE_CHECKING

from store_manager.database import connections
from store_manager.maintenance.cluster import management, repair_schedule, replication
from store_manager.maintenance.cluster.repairs import FULL_OPTIONS
from store_manager.schema import fences
from store_manager.services.system.repair_alarms import FULL

if TYPE_CHECKING:
    from store_manager.maintenance.cluster.repair_schedule import Report
    from store_manager.settings import Settings


def remove_nodes(settings: Settings, _report: Report, endpoints: list[str]) -> None:
    """Remove nodes from the ring. The nodes that stay must have all their rows."""
    with management.connect([repair_schedule.find_endpoint(settings)]) as (node,):
        for endpoint in endpoints:
            node.assassinate(endpoint)


def copy(settings: Settings, report: Report) -> None:
    """Bring every row to the second replica."""
    repair_schedule.run(settings, [settings.cassandra_keyspace], FULL_OPTIONS, report)


def repair_pair(settings: Settings, report: Report, endpoints: list[str]) -> None:
    """Give two nodes the same rows, whatever the third does. One of them is this machine's."""
    options = FULL_OPTIONS | {"hosts": ",".join(endpoints), "repairPaxos": "false"}
    repair_schedule.run(settings, [settings.cassandra_keyspace], options, report)


def end_repairs(settings: Settings, _report: Report) -> None:
    """End the repairs that this machine's node leads. After a lost message, it would wait for ever."""
    with management.connect([repair_schedule.find_endpoint(settings)]) as (node,):
        node.end_repairs()


def repair_all(settings: Settings, report: Report) -> None:
    """Bring every row to all three nodes, also those of Cassandra's own keyspaces, and record the repair."""
    with closing(connections.connect(settings)) as database:
        replication.apply(database, replication.plan(database, settings.cassandra_keyspace))
        repair_schedule.repair(database, settings, FULL, report)


def maintain(settings: Settings, report: Report, have_all_upgraded: bool) -> None:  # noqa: FBT001 - a task's arguments are positional
    """Finish an upgrade that all machines have passed, and make the repair that is due."""
    with closing(connections.connect(settings)) as database:
        if have_all_upgraded:
            fences.finish_upgrade(database, settings)
        repair_schedule.repair_if_due(database, settings, report)
