"""When the store was restored from a backup.

What a store did between its backup and the restore is lost, and a trial restore is a second store with the same data.
So work that reaches the outside remembers this time, and waits for an owner once the store has another one.
"""

from __future__ import annotations

from datetime import datetime

from store_manager import clocks
from store_manager.dao import metadata

RESTORED = "restored_at"
"""The name of the fact."""


def find_time() -> datetime | None:
    """Return when the last restore ended (naive UTC), or None if the store was never restored. Sends one statement."""
    restored_at = metadata.find(RESTORED)
    return datetime.fromisoformat(restored_at) if restored_at else None


def record() -> None:
    """Record that a restore ends now. No server may have answered from the restored data yet."""
    metadata.record(RESTORED, clocks.now().isoformat())
