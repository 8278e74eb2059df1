"""The small files beside the backups: one for each generation, and one for each backup that is kept for good."""

from __future__ import annotations

import io
from contextlib import suppress
from typing import TYPE_CHECKING

from store_manager import machine_files
from store_manager.errors import StoreError
from store_manager.maintenance.backups import dated_backups, storages
from store_manager.maintenance.backups.generations import Generation
from store_manager.services.system import alarms, kept_backups

if TYPE_CHECKING:
    from store_manager.settings import Settings

KEEP = ".keep"
ALARM = "RESTORED_ELSEWHERE"
MAX_BYTES = 1 << 20


def mark_generation(storage: storages.Storage, names: list[str], keyspace: str, generation: Generation) -> None:
    """Put the mark of a generation into a storage that has these files, unless it is there and undamaged."""
    mark = generation.name_mark(keyspace)
    if generation.id and _read_forks(storage, names, mark) != generation.forks:
        storage.put(mark, io.BytesIO(str(generation).encode()))


def read_generation(storage: storages.Storage, names: list[str], backup: str) -> Generation:
    """Return the generation of a backup. Without its mark, it has no known ancestors."""
    bare = Generation(dated_backups.generation_of(backup))
    return Generation(bare.id, _read_forks(storage, names, bare.name_mark(dated_backups.keyspace_of(backup))))


def _read_forks(storage: storages.Storage, names: list[str], mark: str) -> tuple[str, ...]:
    if mark in names:
        with suppress(StoreError), storage.reading(mark) as file:
            file.seek(0)
            return Generation.parse(file.read(MAX_BYTES).decode(errors="replace")).forks
    return ()


def update_alarm(settings: Settings, names: list[str], generation: Generation) -> None:
    """Begin the alarm if these files of BACKUP_TO show a newer generation, and else end it."""
    if newer := generation.find_newer(names, settings.cassandra_keyspace):
        alarms.begin(
            settings,
            ALARM,
            f"{settings.backup_to} has the newer generation {newer}. If this machine has the real shop, run "
            "`store-manager machines resume`. Otherwise, switch it off.",
        )
    else:
        alarms.end(settings, ALARM)


def mark_kept(settings: Settings) -> None:
    """Mark the backups in BACKUP_TO that are kept for good. After a failure, the schedule's next check does it."""
    with suppress(StoreError):
        if not (settings.store_address and settings.backup_to):
            return
        if kept := kept_backups.list_names(machine_files.BACKUPS_KEPT_FOR_GOOD):
            storage = storages.open_storage(settings.backup_to, settings)
            names = storage.list_names()
            for name in kept.intersection(names) - list_kept(names):
                storage.put(name + KEEP, io.BytesIO(b"An audit has failed, so Store Manager keeps this backup.\n"))


def list_kept(names: list[str]) -> set[str]:
    """Return the backups that have a mark among these files."""
    return {name.removesuffix(KEEP) for name in names if name.endswith(KEEP)}
