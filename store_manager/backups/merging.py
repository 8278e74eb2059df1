"""Makes one full backup of an increment and the backups below it, so that a restore needs to know no chain."""

from __future__ import annotations

from dataclasses import replace
from typing import IO, TYPE_CHECKING

from store_manager.backups import files, generations
from store_manager.backups.errors import BackupInvalid

if TYPE_CHECKING:
    from collections.abc import Callable
    from contextlib import AbstractContextManager

    from store_manager.backups.places import Place

    Opener = Callable[[str], AbstractContextManager[files.OpenBackup]]


def merge(place: Place, name: str, newest: files.OpenBackup, open_backup: Opener, merged: IO[bytes]) -> None:
    """Write the state of the increment `newest` into a file. Raises `BackupInvalid`."""
    later, names = files.verify(newest), place.list_names()
    whole = replace(later, rows=0, columns={}, editions={}, previous="", previous_began_at="", kept_tables=[])
    with files.packing(merged, whole, files.read_shop(newest)) as writer:
        writer.add_from(newest, later, lambda *_: True)
        kept, replaced = set(later.kept_tables), set(later.editions)
        while later.previous:
            if later.previous not in names:
                raise BackupInvalid(f"{place.address_of(later.previous)} is missing, and {name} needs it")
            with open_backup(later.previous) as backup:
                manifest = files.verify(backup)
                if manifest.began_at != later.previous_began_at:
                    raise BackupInvalid(f"{backup} was replaced by another backup, and {name} needs the original")
                writer.add_from(backup, manifest, lambda table, key: table in kept and f"{table} {key}" not in replaced)
            kept.intersection_update(manifest.kept_tables)
            replaced.update(manifest.editions)
            whole.sold_at = sorted({*whole.sold_at, *manifest.sold_at})
            whole.booked_at = sorted({*whole.booked_at, *manifest.booked_at})
            later = manifest


def describe_last_state(place: Place, name: str, open_backup: Opener) -> str:
    """Say which is the newest backup before this one that can be restored."""
    names = generations.select(place.list_names(), generations.keyspace_of(name))
    for full in (one for one in names if one < name and not generations.number_of(one)):
        last, began_at = "", ""
        for one in (one for one in generations.list_chain(full, names) if one < name):
            try:
                with open_backup(one) as backup:
                    manifest = files.verify(backup)
            except BackupInvalid:
                break
            if (manifest.previous, manifest.previous_began_at) != (last, began_at):
                break
            last, began_at = one, manifest.began_at
        if last:
            when = began_at[:19].replace("T", " ")
            return f"The last state that can be restored is that of {when} UTC: name {place.address_of(last)}"
    return f"{place} has no earlier backup that can be restored"
