"""What the store knows of its backups: when the last good one began, and whether a restore is unfinished."""

from __future__ import annotations

from datetime import datetime, timedelta

from store_manager import clocks
from store_manager.dao import metadata as metadata_rows
from store_manager.errors import DatabaseUnavailable
from store_manager.services.system import restores

LAST_BACKUP, RESTORING = "last_backup", "restoring"
"""The names of two metadata entries. `RESTORING` is empty once the restore has finished."""

LAST_FILE, FAILURE = "last_backup_file", "backup_failure"
"""Two more: where the last good backup is, and why a scheduled one has failed since."""

EMPTY_FILE = "empty_backup_file"
"""Where the last good backup is, if the shop had no products, orders or customers yet."""

DURATION = "last_backup_duration_s"
"""How long the last full backup took."""

REPAIRED = "audit_repairs_until"
"""When the last repair of an audit had ended at the latest. Repairs write no intents."""

LAST_DOWNLOAD = "last_backup_download"
"""When a backup was last made for a download. Nobody knows where that one is kept, so it ends no alarm."""

UNVERIFIED = "unverified_backups in {storage}"
"""The names of the files that the store began to put into a storage, and has not recorded as good backups."""


def record_download() -> None:
    """Record that a backup for a download was made now."""
    metadata_rows.record(LAST_DOWNLOAD, clocks.now().isoformat())


def find_download_time() -> datetime | None:
    """Return when a backup was last made for a download (naive UTC), or None."""
    made = metadata_rows.find(LAST_DOWNLOAD)
    return datetime.fromisoformat(made) if made else None


def record_backup(began_at: datetime, file: str = "", *, is_empty: bool = False) -> None:
    """Record that a verified backup has everything up to this time (naive UTC)."""
    metadata_rows.record_together(
        {LAST_BACKUP: began_at.isoformat(), LAST_FILE: file, EMPTY_FILE: file if is_empty else "", FAILURE: ""}
    )


def record_unverified(storage: str, names: set[str]) -> None:
    """Replace the names of a storage's unverified files."""
    metadata_rows.record(UNVERIFIED.format(storage=storage), "\n".join(sorted(names)))


def find_unverified(storage: str) -> set[str]:
    """Return the names of a storage's unverified files. Some may have been deleted, or have never arrived."""
    return set((metadata_rows.find(UNVERIFIED.format(storage=storage)) or "").splitlines())


def record_duration(duration: timedelta) -> None:
    """Record how long a full backup has taken."""
    metadata_rows.record(DURATION, str(duration.total_seconds()))


def find_duration() -> timedelta:
    """Return how long the last full backup took, or zero if that is not known."""
    return timedelta(seconds=float(metadata_rows.find(DURATION) or 0))


def announce_repair(timeout_s: float) -> None:
    """Record that a repair begins, and may take this long."""
    metadata_rows.record(REPAIRED, (clocks.now() + timedelta(seconds=timeout_s)).isoformat())


def was_repaired_since(moment: datetime) -> bool:
    """Tell whether an audit may have repaired something after this time (naive UTC)."""
    until = metadata_rows.find(REPAIRED)
    return until is not None and datetime.fromisoformat(until) >= moment


def was_empty(file: str) -> bool:
    """Tell whether this is the store's last backup, and has no products, orders or customers."""
    return metadata_rows.find(EMPTY_FILE) == file


def record_failure(reason: str) -> None:
    """Record why a scheduled backup failed. The next good backup clears it."""
    metadata_rows.record(FAILURE, reason)


def find_file_and_failure() -> tuple[str | None, str | None]:
    """Return the address of the last good backup, and why a later one failed."""
    return metadata_rows.find(LAST_FILE) or None, metadata_rows.find(FAILURE) or None


def find_time() -> datetime | None:
    """Return when the last good backup began (naive UTC), or None if there was none."""
    began = metadata_rows.find(LAST_BACKUP)
    return datetime.fromisoformat(began) if began else None


def find_last_known_time() -> datetime | None:
    """Return the time of the last good backup or of a later restore (naive UTC). No later file was recorded."""
    return max(filter(None, (find_time(), restores.find_time())), default=None)


def find_age_s() -> float | None:
    """Return the seconds since the last good backup began, or None if there was none."""
    began_at = find_time()
    return max((clocks.now() - began_at).total_seconds(), 0) if began_at else None


def describe_overdue(age_s: float | None, alarm_hours: int) -> str | None:
    """Return a warning if the last backup is too old, or if there is none. 0 hours never warns."""
    if not alarm_hours or (age_s is not None and age_s < alarm_hours * 3600):
        return None
    last = "No backup was made yet" if age_s is None else f"The last backup began {age_s / 3600:.1f} hours ago"
    return f"{last}, and BACKUP_ALARM_HOURS is {alarm_hours}: run `store-manager backup`, and check its schedule"


def is_restoring() -> bool:
    """Tell whether a restore has begun and not finished. Sends one statement."""
    return bool(metadata_rows.find(RESTORING))


def require_finished_restore() -> None:
    """Raise `DatabaseUnavailable` while the keyspace has only a part of a backup, or a snapshot that is not safe."""
    if is_restoring():
        raise DatabaseUnavailable(
            "A restore has not finished. If it was interrupted, run `store-manager restore` again"
        )
    if metadata_rows.has_snapshot_mark():
        raise DatabaseUnavailable(
            "The restore of a snapshot has not finished. When its files are back, run "
            "`store-manager restore-snapshot finish`"
        )
