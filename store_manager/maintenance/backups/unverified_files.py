"""The dated files that this store began to put into a storage, and never recorded as a backup.

A failed read-back or a killed process leaves such a file. It is no other store's backup, and it does not count as one
of this store. Its name is noted in the database before the file exists, so every machine of the shop knows it.
"""

from __future__ import annotations

from contextlib import contextmanager, suppress
from datetime import timedelta
from pathlib import Path
from typing import TYPE_CHECKING

from store_manager import clocks
from store_manager.maintenance.backups import chains, dated_backups, storages
from store_manager.maintenance.backups.errors import BackupFailed, StorageFailed
from store_manager.services.system import backup_records, kept_backups
from store_manager.utils import clock_records

if TYPE_CHECKING:
    from collections.abc import Iterator

    from store_manager.maintenance.backups.targets import Target

MAX_INTENT_DELAY = timedelta(minutes=1)
"""How long after the time in its name a backup writes its intent."""


def find(target: Target, backups: list[str]) -> set[str]:
    """Return the unverified files among the dated backups of a keyspace in a storage."""
    if not _is_noted(target):
        return set()
    noted = _read_noted(target).intersection(backups)
    others = [name for name in backups if name not in noted]
    return noted | _recognise_by_intents(dated_backups.select_since(others, backup_records.find_last_known_time()))


def _recognise_by_intents(unrecorded: list[str]) -> set[str]:
    """Return the files that are dated just when this store began a backup.

    Releases up to 1.4.0 have left such files without a note. They would stop every backup, as those of another store.
    """
    if not unrecorded:
        return set()
    times = {name: dated_backups.time_of(name) for name in unrecorded}
    starts = chains.list_starts()
    return {name for name, time in times.items() if any(time <= start < time + MAX_INTENT_DELAY for start in starts)}


@contextmanager
def storing(target: Target, name: str) -> Iterator[None]:
    """Note a file that the block puts into the storage. If the block fails, try to delete that file."""
    if not _is_noted(target):
        yield
        return
    present = dated_backups.select(target.storage.list_names(), dated_backups.keyspace_of(name))
    if name in present:  # another backup of the same second, which may be a good one
        yield
        return
    may_still_arrive = {noted for noted in _read_noted(target) if not _is_abandoned(noted)}
    backup_records.record_unverified(str(target.storage), {name, *may_still_arrive, *find(target, present)})
    try:
        yield
    except StorageFailed, BackupFailed:
        with suppress(StorageFailed):
            target.storage.delete(name)
        raise


def forget(target: Target, name: str) -> None:
    """Take a file off the note, once it is recorded as a backup."""
    if _is_noted(target):
        backup_records.record_unverified(str(target.storage), _read_noted(target) - {name})


def delete_abandoned(target: Target, unverified: set[str]) -> None:
    """Try to delete those of these files on which no process works any more. Call it after a verified backup."""
    abandoned = set(filter(_is_abandoned, unverified))
    if abandoned and not clock_records.find_suspected_error():
        with suppress(StorageFailed):  # the next backup tries again
            for name in abandoned - kept_backups.list_names():
                target.storage.delete(name)


def _is_noted(target: Target) -> bool:
    return target.is_recorded and not target.name


def _read_noted(target: Target) -> set[str]:
    """Return the noted names without the last good backup, whose process may have died before `forget`."""
    last_file, _ = backup_records.find_file_and_failure()
    return backup_records.find_unverified(str(target.storage)) - {Path(last_file or "").name}


def _is_abandoned(name: str) -> bool:
    return abs(clocks.now() - dated_backups.time_of(name)) > timedelta(seconds=storages.ABANDONED_S)
