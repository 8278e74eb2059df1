"""What the store does before and after the operator puts the files of a snapshot back on the nodes."""

from __future__ import annotations

from datetime import timedelta
from typing import TYPE_CHECKING

from store_manager import machine_files
from store_manager.dao import metadata as metadata_rows
from store_manager.maintenance.backups import ending_lists, storages, ways_back
from store_manager.maintenance.backups.errors import RestoreRefused
from store_manager.schema import syncs
from store_manager.schema.runner import SyncOptions
from store_manager.services.events import watermark
from store_manager.services.recovery import recovery
from store_manager.services.shop import regions
from store_manager.services.system import restores, upgrades

if TYPE_CHECKING:
    from collections.abc import Collection

    from store_manager.database.connections import Database
    from store_manager.settings import Settings


def begin_restore(settings: Settings) -> list[str]:
    """Keep every server from starting until `finish_restore` has ended, and save the endings. Return any warnings."""
    metadata_rows.set_snapshot_mark(settings.cassandra_keyspace)
    if known := ending_lists.read_store():
        machine_files.ENDING_LISTS.path.mkdir(parents=True, exist_ok=True)
        ending_lists.write(storages.Folder(machine_files.ENDING_LISTS.path), known)
    return ending_lists.update(settings, known)


def finish_restore(
    database: Database, settings: Settings, *, keep_keys: bool, confirmed: Collection[str] = ()
) -> list[str]:
    """Bring the snapshot's data to today's format, and make them safe. Return what to tell the operator."""
    if not metadata_rows.has_snapshot_mark():
        raise RestoreRefused("No restore of a snapshot has begun. Run `store-manager restore-snapshot begin` first")
    syncs.sync(database, settings, options=SyncOptions(confirmed=confirmed, servers_stopped=True))
    upgrades.require_servable()
    database.prepare()
    regions.remember_timezone(settings)
    restores.record()  # so that recovery issues no credit note in a former series
    _finish_interrupted_orders()
    told = ways_back.make_safe(settings, None, keep_keys=keep_keys)
    metadata_rows.remove_snapshot_mark(settings.cassandra_keyspace)
    return told


def _finish_interrupted_orders() -> None:
    """Finish them at once, because no request is under way. Cancel no unpaid order: a till may have its payment."""
    results = watermark.recover_and_advance(recovery.Limits(timedelta(0), None))
    if left := sum(not result.finished for result in results):
        raise RestoreRefused(f"{left:,} interrupted orders could not be finished. Run the command again")
