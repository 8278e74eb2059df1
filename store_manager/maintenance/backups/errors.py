"""Errors of backups and restores."""

from store_manager.errors import BackupFailed, StoreError

__all__ = [
    "BackupDiskMissing",
    "BackupFailed",
    "BackupInvalid",
    "KeyspaceInUse",
    "RestoreRefused",
    "SecretKeyUnusable",
    "StorageFailed",
]


class StorageFailed(StoreError):
    """A folder or a storage can't be read or written."""

    code = "STORAGE_FAILED"


class BackupDiskMissing(StorageFailed):
    """A folder is gone, or is no longer on its disk."""


class BackupInvalid(StoreError):
    """A file is not a complete backup that this release can read."""

    code = "BACKUP_INVALID"


class SecretKeyUnusable(BackupInvalid):
    """The secret key is missing, mistyped or another one, so the backup itself may be whole."""


class RestoreRefused(StoreError):
    """The keyspace can't take a backup."""

    code = "RESTORE_REFUSED"


class KeyspaceInUse(RestoreRefused):
    """The keyspace has a store."""
