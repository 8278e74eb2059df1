"""Makes one full backup of an increment and the backups below it, so that a restore needs to know no chain."""

from __future__ import annotations

from dataclasses import replace
from functools import partial
from typing import IO, TYPE_CHECKING, Any

from store_manager.maintenance.backups import dated_backups, files, incremental_copy, interim_copy, marks, tables
from store_manager.maintenance.backups.errors import BackupInvalid, SecretKeyUnusable

if TYPE_CHECKING:
    from collections.abc import Callable
    from contextlib import AbstractContextManager

    from store_manager.maintenance.backups.storages import Storage

    Opener = Callable[[str], AbstractContextManager[files.OpenBackup]]


class _NewerBackups:
    """Takes the backups of a chain, newest first, and leaves out of each what a newer one has replaced."""

    def __init__(self) -> None:
        self._kept_tables: set[str] | None = None
        self._partitions: set[str] = set()
        self._rows: set[str] = set()
        added = {*incremental_copy.ADDED, interim_copy.LOW_STOCK}
        self._key_names = {name: one.key_names for name, one in tables.list_copiers().items() if name in added}

    def add(self, writer: files.Writer, backup: files.OpenBackup, manifest: files.Manifest) -> None:
        writer.add_from(backup, manifest, partial(self._choose, remembers=bool(manifest.previous)))
        kept = set(manifest.kept_tables)
        self._kept_tables = kept if self._kept_tables is None else kept & self._kept_tables
        self._partitions.update(manifest.editions)

    def _choose(self, table: str, key: str, rows: list[Any], *, remembers: bool) -> list[Any]:
        is_whole_in_newer = self._kept_tables is not None and table not in self._kept_tables
        if is_whole_in_newer or f"{table} {key}" in self._partitions:
            return []
        if column := interim_copy.OWNER_COLUMNS.get(table):
            return [row for row in rows if not self._has_replaced(row[0].get(column))]
        if table not in self._key_names:
            return rows
        # A row that is inserted twice with the same write time has each item of its lists twice.
        named = {str([table, *map(row[0].get, self._key_names[table])]): row for row in rows}
        chosen = [row for name, row in named.items() if name not in self._rows]
        self._rows.update(named if remembers else ())
        return chosen

    def _has_replaced(self, resource_id: str | None) -> bool:
        """Tell whether a newer backup has this product or customer, and so all of its index rows and claims."""
        return any(f"{table} {resource_id}" in self._partitions for table in interim_copy.RESOURCES)


def merge(storage: Storage, name: str, newest: files.OpenBackup, open_backup: Opener, merged: IO[bytes]) -> None:
    """Write the state of the increment `newest` into a file. Raises `BackupInvalid`."""
    later, names = files.verify(newest), storage.list_names()
    whole = replace(later, rows=0, columns={}, editions={}, previous="", previous_began_at="", kept_tables=[])
    with files.packing(merged, whole, files.read_shop(newest)) as writer:
        newer = _NewerBackups()
        newer.add(writer, newest, later)
        while later.previous:
            if later.previous not in names:
                raise BackupInvalid(f"{storage.address_of(later.previous)} is missing, and {name} needs it")
            with open_backup(later.previous) as backup:
                manifest = files.verify(backup)
                if manifest.began_at != later.previous_began_at:
                    raise BackupInvalid(f"{backup} was replaced by another backup, and {name} needs the original")
                newer.add(writer, backup, manifest)
            whole.sold_at = sorted({*whole.sold_at, *manifest.sold_at})
            whole.booked_at = sorted({*whole.booked_at, *manifest.booked_at})
            later = manifest


def describe_last_state(storage: Storage, name: str, open_backup: Opener) -> str:
    """Say which is the newest backup before this one that can be restored."""
    names = storage.list_names()
    generation = marks.read_generation(storage, names, name)
    names = list(filter(generation.includes, dated_backups.select_all(names, dated_backups.keyspace_of(name))))
    names = [one for one in names if dated_backups.rank_of(one) < dated_backups.rank_of(name)]
    lacks_key = False
    for full in (one for one in names if not dated_backups.is_increment(one)):
        sound = {"": ""}  # when each backup that can be restored began
        for one in dated_backups.list_chain(full, names):
            try:
                with open_backup(one) as backup:
                    manifest = files.verify(backup)
            except BackupInvalid as error:
                lacks_key |= isinstance(error, SecretKeyUnusable)
                if dated_backups.interim_number_of(one):
                    continue
                break
            if sound.get(manifest.previous) == manifest.previous_began_at:
                sound[one] = manifest.began_at
        last, began_at = sound.popitem()
        if last:
            when = began_at[:19].replace("T", " ")
            return f"The last state that can be restored is that of {when} UTC: name {storage.address_of(last)}"
    if lacks_key:
        return "Earlier backups can't be checked without their secret key"
    return f"{storage} has no earlier backup that can be restored"
