"""Makes a backup: one file, or the next generation in a folder."""

from __future__ import annotations

import time
from datetime import UTC, datetime, timedelta
from typing import TYPE_CHECKING

from store_manager.backups import files, tables
from store_manager.backups.copying import StoreCopy
from store_manager.backups.errors import BackupFailed
from store_manager.schema import own_tables
from store_manager.schema.tables import declared_tables
from store_manager.services.common import clocks
from store_manager.services.upkeep import backup_records

if TYPE_CHECKING:
    from collections.abc import Callable
    from pathlib import Path

    from store_manager.database.connections import Database

MARGIN_S = 30.0
"""How much earlier than its commit a write may be dated, by its duration and by the clocks of the nodes."""

ABANDONED_S = 24 * 3600
"""A partial file that has not grown for this long belongs to a process that was killed."""

_DATED = "%Y-%m-%dT%H%M%SZ"


def save(
    database: Database, target: Path, *, keep: int | None = None, on_progress: Callable[[str, int], object]
) -> tuple[Path, files.Manifest]:
    """Back up into a file or a folder. In a folder, then delete all but the newest `keep` backups of this keyspace."""
    keyspace, began_at, present = database.session.keyspace, clocks.now(), tables.list_present(database)
    if "orders" not in present:
        raise BackupFailed(f"There is no store in keyspace {keyspace}: check CASSANDRA_KEYSPACE")
    if "store_facts" not in present:
        raise BackupFailed(f"Keyspace {keyspace} is too old for a backup: take a snapshot, or run `schema sync` first")
    backup_records.require_finished_restore()
    path = target / f"{keyspace}-{began_at:{_DATED}}.backup" if target.is_dir() else target
    if path.exists() and not path.is_file():
        raise BackupFailed(f"{path} is neither a regular file nor a folder")
    earlier = [one for one in list_generations(target, keyspace) if one != path]
    skew_s = min((node.clock_skew_s or 0 for node in database.health().nodes), default=0)
    since_us = int((time.time() + skew_s - MARGIN_S) * 1_000_000)
    manifest = files.Manifest(keyspace, began_at.isoformat())
    with files.writing(path, manifest) as writer:
        StoreCopy(tables.list_copiers(present), writer, since_us, on_progress).run()
        if (earlier or path.exists()) and not manifest.columns.keys() & {"products", "orders", "users"}:
            raise BackupFailed(
                f"Keyspace {keyspace} has no products, orders or customers, so {target} is left as it is"
            )
    backup_records.record_backup(began_at)
    partial = target.glob(f".{keyspace}-*{files.PARTIAL}")
    try:
        abandoned = [one for one in partial if time.time() - one.stat().st_mtime > ABANDONED_S]
        for old in abandoned + (earlier[keep - 1 :] if keep else []):
            old.unlink(missing_ok=True)
    except OSError as error:
        raise BackupFailed(f"{path} was written, but an old backup can't be deleted: {error}") from error
    return path, manifest


def list_generations(folder: Path, keyspace: str) -> list[Path]:
    """Return the backups of a keyspace in a folder, newest first."""
    return sorted(folder.glob(f"{keyspace}-####-##-##T######Z.backup".replace("#", "[0-9]")), reverse=True)


def is_due(folder: Path, keyspace: str, interval: timedelta) -> bool:
    """Tell whether no backup in a folder began within the last `interval`."""
    now = datetime.now(UTC)
    first, last = (f"{keyspace}-{moment:{_DATED}}" for moment in (now - interval, now))
    return not any(first < one.stem <= last for one in list_generations(folder, keyspace))


def list_unsaved_tables(database: Database) -> list[str]:
    """Return the tables of the keyspace that no Model declares."""
    declared = tables.list_copiers().keys() | {table.name for table in declared_tables(tables.LEFT_OUT)}
    unsaved = tables.list_present(database).keys() - declared
    return sorted(name for name in unsaved if not name.startswith(own_tables.PREFIX))
