"""When the shop was last backed up. The database knows that of all machines, and this machine's note needs none."""

from __future__ import annotations

from contextlib import closing, suppress
from dataclasses import dataclass, replace
from datetime import UTC, timedelta
from typing import TYPE_CHECKING

from store_manager import clocks, machine_files
from store_manager.database import connections
from store_manager.errors import NodeError, StoreError
from store_manager.hosting.care import phases
from store_manager.hosting.run import local_nodes
from store_manager.maintenance.backups import dated_backups
from store_manager.services.system import alarms, backup_deadlines, backup_records

if TYPE_CHECKING:
    from collections.abc import Iterator
    from datetime import datetime

    from store_manager.settings import Settings

CONNECT_TIMEOUT_S = 2.0

LONGEST_DELAY = timedelta(days=1)
"""The schedule lets a slow backup wait this long."""


@dataclass(frozen=True)
class LastBackup:
    """The last good backup, and why a later one has failed. Only the database can tell that there is none."""

    began_at: datetime | None
    address: str = ""
    failure: str = ""
    is_from_database: bool = False


def find(settings: Settings, *, asks_database: bool) -> LastBackup:
    """Return the last backup as the database knows it, or else as this machine has noted it."""
    if asks_database:
        with suppress(StoreError):
            return _read_record(settings)
    for address in machine_files.NEWEST_BACKUP.find() or []:
        name = address.rpartition("/")[2]
        if dated_backups.keyspace_of(name):
            return LastBackup(dated_backups.time_of(name).replace(tzinfo=UTC), address)
        return LastBackup(phases.find_change_time(machine_files.NEWEST_BACKUP), address)
    return LastBackup(None)


def _read_record(settings: Settings) -> LastBackup:
    if local_nodes.are_used():
        settings = local_nodes.point_at_shop(settings, _find_running_shop())
    with closing(connections.connect(replace(settings, cassandra_connect_timeout_s=CONNECT_TIMEOUT_S))):
        began_at = backup_records.find_time()
        address, failure = backup_records.find_file_and_failure()
    return LastBackup(began_at and began_at.replace(tzinfo=UTC), address or "", failure or "", is_from_database=True)


def _find_running_shop() -> int:
    """Return its number of nodes. Raises NodeError, because the usual address may have another shop's node."""
    for nodes in local_nodes.list_shops():
        cluster = local_nodes.find_cluster(nodes)
        if any(map(cluster.process, cluster.nodes)):
            return nodes
    raise NodeError("No node of this folder runs.")


def list_faults(settings: Settings, last: LastBackup) -> Iterator[str]:
    """Yield what is wrong with the backups, unless an alarm says it."""
    if alarms.is_open("BACKUP_FAILED") or alarms.is_open("BACKUP_DISK_MISSING"):
        return
    if last.failure:
        yield f"The last backup has failed, and the store tries again. Correct the cause: {last.failure}"
    elif _is_overdue(settings, last):
        yield "The last backup is too old. Run `store-manager backup`, which says why if it fails."
    elif settings.store_address and not settings.backup_to:
        yield "The backups stay on the shop's own disk. Run `make setup`, and choose another place for them."


def _is_overdue(settings: Settings, last: LastBackup) -> bool:
    if not (last.is_from_database and last.began_at):
        return False
    age = clocks.system_time() - last.began_at
    if settings.backup_alarm_hours:
        return age > timedelta(hours=backup_deadlines.find_limit_hours(settings))
    return age > timedelta(hours=settings.backup_every_hours) + LONGEST_DELAY
