"""Errors of backups and restores."""

from store_manager.errors import StoreError


class BackupFailed(StoreError):
    """No backup was made. Earlier backups are unchanged."""

    code = "BACKUP_FAILED"


class BackupInvalid(StoreError):
    """A file is not a complete backup that this release can read."""

    code = "BACKUP_INVALID"


class RestoreRefused(StoreError):
    """The keyspace can't take a backup."""

    code = "RESTORE_REFUSED"
