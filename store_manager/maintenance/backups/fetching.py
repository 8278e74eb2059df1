"""Gets a backup ready for a restore: finds it, downloads it, and decrypts it."""

from __future__ import annotations

from contextlib import ExitStack, contextmanager, suppress
from dataclasses import replace
from functools import cache, partial
from typing import TYPE_CHECKING

from store_manager.maintenance.backups import encryption, files, generations, merging, storages
from store_manager.maintenance.backups.errors import BackupInvalid, SecretKeyUnusable, StorageFailed

if TYPE_CHECKING:
    from collections.abc import Callable, Iterator

    from pyrage.x25519 import Identity

    from store_manager.settings import Settings


@contextmanager
def fetch(address: str, settings: Settings, read_key: Callable[[], bytes]) -> Iterator[files.OpenBackup]:
    """Yield the backup at an address, or the newest one of a folder or bucket. `read_key` is called if it is encrypted.

    An increment is merged with the backups that it needs.
    A damaged backup is an error. An older one is never taken in its place, because it has fewer sales.
    """
    place, name = storages.locate(address, settings)
    name = name or _find_newest(place, settings.cassandra_keyspace)
    read_keys = cache(lambda: encryption.parse_secret_keys(read_key()))
    open_backup = partial(_open, place, read_keys)
    with ExitStack() as stack:
        try:
            backup = stack.enter_context(open_backup(name))
            if generations.number_of(name) or files.is_increment(backup.file):
                merged = stack.enter_context(files.open_scratch())
                merging.merge(place, name, backup, open_backup, merged)
                backup = files.OpenBackup(backup.address, merged)
        except BackupInvalid as error:
            lacks_key = isinstance(error, SecretKeyUnusable) and not read_keys.cache_info().currsize
            if lacks_key or not generations.number_of(name):
                raise
            raise BackupInvalid(f"{error.message}. {merging.describe_last_state(place, name, open_backup)}") from error
        yield replace(backup, later_increment=_find_later_increment(place, name))


def _find_later_increment(place: storages.Place, name: str) -> str:
    with suppress(StorageFailed):  # a key may read a file, and not list its folder
        if keyspace := generations.keyspace_of(name):
            chain = generations.list_chain(name, generations.select(place.list_names(), keyspace))
            return place.address_of(chain[-1]) if chain and chain[-1] > name else ""
    return ""


@contextmanager
def _open(place: storages.Place, read_keys: Callable[[], list[Identity]], name: str) -> Iterator[files.OpenBackup]:
    with ExitStack() as stack:
        file = stack.enter_context(place.reading(name))
        if encryption.is_encrypted(file):
            encrypted, file = file, stack.enter_context(files.open_scratch())
            encryption.decrypt(encrypted, file, read_keys(), place.address_of(name))
        yield files.OpenBackup(place.address_of(name), file)


def _find_newest(place: storages.Place, keyspace: str) -> str:
    """Return the newest backup of this keyspace or, for a restore under a new name, of the only one in the place."""
    names = place.list_names()
    keyspaces = generations.list_keyspaces(names)
    if not keyspaces:
        raise BackupInvalid(f"{place} has no dated backup. Check the address, or name a file")
    if keyspace not in keyspaces and len(keyspaces) > 1:
        newest = (place.address_of(generations.select(names, one)[0]) for one in keyspaces)
        raise BackupInvalid(f"{place} has backups of several keyspaces. Name one: {', '.join(newest)}")
    return generations.select(names, keyspace if keyspace in keyspaces else keyspaces[0])[0]
