"""When the store was restored from a backup.

What a store did between its backup and the restore is lost, and a trial restore is a second store with the same data.
So work that reaches the outside remembers this time, and waits for an owner once the store has another one.
"""

from __future__ import annotations

from datetime import datetime

from store_manager import clocks
from store_manager.dao import metadata as metadata_rows

RESTORED, BACKED_UP = "restored_at", "restored_backup_at"
"""The names of the metadata entries."""


def find_time() -> datetime | None:
    """Return when the last restore ended (naive UTC), or None if the store was never restored. Sends one statement."""
    restored_at = metadata_rows.find(RESTORED)
    return datetime.fromisoformat(restored_at) if restored_at else None


def find_backup_time() -> datetime | None:
    """Return when the backup of the last restore began (naive UTC), or None if version 1.2.0 restored it."""
    began_at = metadata_rows.find(BACKED_UP)
    return datetime.fromisoformat(began_at) if began_at else None


def record(backup_began_at: datetime | None = None) -> None:
    """Record that a restore ends now. No server may have served requests from the restored data yet."""
    metadata_rows.record(BACKED_UP, backup_began_at.isoformat() if backup_began_at else "")
    metadata_rows.record(RESTORED, clocks.now().isoformat())
