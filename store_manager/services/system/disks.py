"""The disks of this machine: the room that Cassandra has left, and where large temporary files go."""

from __future__ import annotations

import os
import shutil
import tempfile
from dataclasses import dataclass
from pathlib import Path

_ON_DISK = "/var/tmp"  # noqa: S108 - only `tempfile` creates files there


@dataclass(frozen=True)
class Room:
    """The free space of the watched disk, None if it is not known, and a warning for the operator."""

    free_mb: int | None = None
    is_nearly_full: bool = False
    warning: str | None = None


def measure(path: str, alarm_mb: int) -> Room:
    """Return the room on the disk of a folder. An empty path watches no disk."""
    if not path:
        return Room()
    try:
        free_mb = shutil.disk_usage(path).free // 1_000_000
    except OSError as error:
        return Room(warning=f"The disk of {path} can't be measured ({error.strerror}): correct DISK_ALARM_PATH")
    if free_mb >= alarm_mb:
        return Room(free_mb)
    warning = f"The disk of {path} has only {free_mb:,} MB left. A full disk stops sales: make room"
    return Room(free_mb, is_nearly_full=True, warning=warning)


def are_same(path: str | None, other: str) -> bool:
    """Tell whether two paths exist on one file system of this machine."""
    try:
        return bool(path and other and Path(path).stat().st_dev == Path(other).stat().st_dev)
    except OSError:
        return False


def find_scratch_folder() -> str:
    """Return the folder for temporary files as large as a backup: TMPDIR, or /var/tmp, since /tmp may be in memory."""
    return _ON_DISK if not os.environ.get("TMPDIR") and os.access(_ON_DISK, os.W_OK) else tempfile.gettempdir()
