"""Tells a shop's backup folder from the empty mount point that stays when its disk is missing."""

from __future__ import annotations

import io
from contextlib import suppress
from pathlib import Path
from typing import TYPE_CHECKING

from store_manager import machine_files
from store_manager.errors import StoreError
from store_manager.maintenance.backups import dated_backups, storages
from store_manager.maintenance.backups.errors import BackupDiskMissing
from store_manager.services.system import alarms, backup_records

if TYPE_CHECKING:
    from collections.abc import Callable

MARK = ".store-manager"
"""The file that every backup disk gets. It is the same on all, so an owner can swap them."""


def accept(folder: storages.Folder, warn: Callable[[str], object]) -> None:
    """Accept a folder as the storage of the backups, on the disk that it is on now."""
    _mark(folder)
    alarms.discard("BACKUP_DAMAGED")
    if folder.path.stat().st_dev == Path.cwd().stat().st_dev:
        warn(f"Warning: {folder} is on the store's own disk, so its backups would be lost with it.")


def expect_disk(address: str) -> None:
    """Take a folder as in use by another machine. Here, it gets backups only while that disk is mounted on it."""
    if address and not storages.is_remote(address):
        machine_files.BACKUP_FOLDER.write_or_log(str(Path(address)))


def is_at_hand(storage: storages.Storage) -> bool:
    """Tell whether a storage is a bucket, or a folder with the backups' disk."""
    if not isinstance(storage, storages.Folder):
        return True
    with suppress(StoreError):
        return not is_bare(storage.list_names())
    return False


def is_bare(names: list[str]) -> bool:
    """Tell whether these files of a folder have neither the mark nor a backup."""
    return MARK not in names and not dated_backups.list_keyspaces(names)


def put_mark(folder: storages.Folder) -> None:
    """Give a folder the mark, unless it has it."""
    if MARK not in folder.list_names():
        folder.put(MARK, io.BytesIO(b"Store Manager backs up into this folder.\n"))


def _mark(folder: storages.Folder) -> None:
    put_mark(folder)
    machine_files.BACKUP_FOLDER.write_or_log(str(folder))
    machine_files.BACKUP_MOUNT_POINT.write_or_log(str(_find_mount_point(folder)))


def require_disk(folder: storages.Folder) -> None:
    """Raise `BackupDiskMissing` if a folder in use has lost its disk. A new folder, or one of 1.2.0, gets its mark."""
    names = folder.list_names()
    is_known = machine_files.BACKUP_FOLDER.find() == str(folder)
    last_file, _ = backup_records.find_file_and_failure()
    was_used = is_known or (last_file and Path(last_file).parent == folder.path)
    former_mount_point = Path(machine_files.BACKUP_MOUNT_POINT.find() or "/")
    # The mount point itself may have backups, which version 1.2.0 wrote while the disk was missing.
    is_unmounted = is_known and _find_mount_point(folder) in former_mount_point.parents
    if is_unmounted or (was_used and is_bare(names)):
        raise BackupDiskMissing(
            f"The disk of {folder} is missing: connect it. For a new disk, run `make setup`. If you mount that disk "
            "yourself, run `store-manager backup --new-disk` once"
        )
    _mark(folder)


def _find_mount_point(folder: storages.Folder) -> Path:
    path = folder.path.resolve()
    return next(one for one in (path, *path.parents) if one.is_mount())
