"""Gets a backup ready for a restore: finds it, downloads it, and decrypts it."""

from __future__ import annotations

from contextlib import ExitStack, contextmanager, suppress
from dataclasses import replace
from functools import cache, partial
from itertools import groupby
from typing import TYPE_CHECKING

from store_manager.maintenance.backups import dated_backups, encryption, files, marks, merging, storages
from store_manager.maintenance.backups.errors import BackupInvalid, SecretKeyUnusable, StorageFailed

if TYPE_CHECKING:
    from collections.abc import Callable, Iterator

    from pyrage.x25519 import Identity

    from store_manager.settings import Settings

    Chooser = Callable[[str, int], int]
    """Gets a text that lists backups, and their count. Returns the number of one, from 1."""


@contextmanager
def fetch(
    address: str, settings: Settings, read_key: Callable[[], bytes], choose: Chooser | None = None
) -> Iterator[files.OpenBackup]:
    """Yield the backup at an address, or the newest one of a folder or bucket. `read_key` is called if it is encrypted.

    An increment is merged with the backups that it needs. If generations went on side by side, `choose` must pick one.
    A damaged backup is an error. An older one is never taken in its place, because it has fewer sales.
    """
    storage, name = storages.locate(address, settings)
    name = name or _find_newest(storage, settings.cassandra_keyspace, choose)
    read_keys = cache(lambda: encryption.parse_secret_keys(read_key()))
    open_backup = partial(_open, storage, read_keys)
    with ExitStack() as stack:
        try:
            backup = stack.enter_context(open_backup(name))
            if dated_backups.is_increment(name) or files.is_increment(backup.file):
                merged = stack.enter_context(files.open_scratch())
                merging.merge(storage, name, backup, open_backup, merged)
                backup = files.OpenBackup(backup.address, merged)
        except BackupInvalid as error:
            lacks_key = isinstance(error, SecretKeyUnusable) and not read_keys.cache_info().currsize
            if lacks_key or not dated_backups.is_increment(name):
                raise
            raise BackupInvalid(
                f"{error.message}. {merging.describe_last_state(storage, name, open_backup)}"
            ) from error
        yield replace(backup, later_backup=_find_later_backup(storage, name))


def _find_later_backup(storage: storages.Storage, name: str) -> str:
    with suppress(StorageFailed):  # a key may read a file, and not list its folder
        if keyspace := dated_backups.keyspace_of(name):
            generation = dated_backups.generation_of(name)
            backups = dated_backups.select_all([name, *storage.list_names()], keyspace)
            newest = next(one for one in backups if dated_backups.generation_of(one) == generation)
            return storage.address_of(newest) if newest != name else ""
    return ""


@contextmanager
def _open(storage: storages.Storage, read_keys: Callable[[], list[Identity]], name: str) -> Iterator[files.OpenBackup]:
    with ExitStack() as stack:
        file = stack.enter_context(storage.reading(name))
        if encryption.is_encrypted(file):
            encrypted, file = file, stack.enter_context(files.open_scratch())
            encryption.decrypt(encrypted, file, read_keys(), storage.address_of(name))
        yield files.OpenBackup(storage.address_of(name), file)


def _list_subfolders_with_backups(storage: storages.Storage) -> list[str]:
    """Return the folders directly inside this one that have backups. By default, `run` makes one for each store."""
    if not isinstance(storage, storages.Folder):
        return []
    folders = {file.parent for file in storage.path.glob("*/*") if dated_backups.keyspace_of(file.name)}
    return sorted(map(str, folders))


def _find_newest(storage: storages.Storage, keyspace: str, choose: Chooser | None) -> str:
    """Return the newest backup of this keyspace or, for a restore under a new name, of the only one in the storage."""
    names = storage.list_names()
    keyspaces = dated_backups.list_keyspaces(names)
    if not keyspaces:
        below = ", ".join(_list_subfolders_with_backups(storage))
        advice = f"Name a folder that has some: {below}" if below else "Check the address, or name a file"
        raise BackupInvalid(f"{storage} has no dated backup. {advice}")
    if keyspace not in keyspaces and len(keyspaces) > 1:
        newest = (storage.address_of(dated_backups.select_all(names, one)[0]) for one in keyspaces)
        raise BackupInvalid(f"{storage} has backups of several keyspaces. Name one: {', '.join(newest)}")
    backups = dated_backups.select_all(names, keyspace if keyspace in keyspaces else keyspaces[0])
    generation = marks.read_generation(storage, names, backups[0])
    last = [next(own) for _, own in groupby(backups, dated_backups.generation_of)]
    rivals = [backups[0], *(name for name in last if not generation.includes(name))]
    if len(rivals) == 1:
        return rivals[0]
    text = "After a restore, the shop may have gone on in several copies. Each backup may lack what another has:"
    for number, name in enumerate(rivals, 1):
        began = dated_backups.generation_of(name)
        origin = (
            f"the shop restored or resumed on {began[:4]}-{began[4:6]}-{began[6:8]}" if began else "the original shop"
        )
        origin += " (the newest generation)" if number == 1 else " (replaced since)"
        text += f"\n{number}. Of {origin}, from {dated_backups.time_of(name)} UTC: {storage.address_of(name)}"
    if choose is None:
        raise BackupInvalid(f"{text}\nNothing was restored. Name one of these files in place of their folder")
    return rivals[choose(text, len(rivals)) - 1]
