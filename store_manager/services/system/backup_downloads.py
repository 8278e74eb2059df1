"""Makes a backup for an owner to download. A child process makes it, so that this one keeps its time for sales."""

from __future__ import annotations

import pickle
import subprocess
import sys
import tempfile
import threading
from pathlib import Path
from typing import IO, TYPE_CHECKING

from store_manager.errors import BackupFailed
from store_manager.services.system import backup_records, disks

if TYPE_CHECKING:
    from store_manager.settings import Settings

TIMEOUT_S = 1800

_COMMAND = (sys.executable, "-m", "store_manager.maintenance.backups.downloads")
_one_at_a_time = threading.Lock()


def make(settings: Settings) -> tuple[str, IO[bytes]]:
    """Return the name and the open file of a new, verified backup. Closing it frees the disk. Raises `BackupFailed`."""
    backup_records.require_finished_restore()
    if not _one_at_a_time.acquire(blocking=False):
        raise BackupFailed("Another backup is being made for a download. Try again when it is done")
    try:
        with tempfile.TemporaryDirectory(prefix="store-manager-backup-", dir=disks.find_scratch_folder()) as folder:
            order = pickle.dumps((settings, folder))
            child = subprocess.run(_COMMAND, input=order, stdout=subprocess.PIPE, timeout=TIMEOUT_S, check=False)  # noqa: S603
            if child.returncode:
                raise BackupFailed(child.stdout.decode() or "The backup ended early. The server's log says why")
            [path] = Path(folder).iterdir()
            return path.name, path.open("rb")
    except subprocess.TimeoutExpired as error:
        raise BackupFailed("The store is too large for a download. Run `store-manager backup`") from error
    except OSError as error:
        raise BackupFailed(f"The backup can't be written: {error.strerror or error}") from error
    finally:
        _one_at_a_time.release()
