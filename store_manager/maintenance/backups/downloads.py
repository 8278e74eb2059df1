"""The child process that makes a backup for `GET /backup`. It reads its settings and a folder from standard input."""

from __future__ import annotations

import pickle
import sys
from contextlib import closing, suppress

from store_manager import logs
from store_manager.database import connections
from store_manager.errors import DatabaseUnavailable, OutcomeUnknown, StoreError
from store_manager.maintenance.backups import saving
from store_manager.maintenance.backups.targets import Target
from store_manager.services.system import backup_records


def main() -> None:
    """Write one backup into the folder, or print why that failed and exit with 1."""
    settings, folder = pickle.load(sys.stdin.buffer)  # noqa: S301 - from the server that started this process
    logs.configure("ERROR", settings.log_format)
    try:
        target = Target.at(folder, settings, is_recorded=False)
        with closing(connections.connect(saving.with_long_timeouts(settings))) as database:
            saving.save(database, target, on_progress=lambda *_: None)
            # Here, because the request's deadline has passed by now, unless the store is small.
            with suppress(DatabaseUnavailable, OutcomeUnknown):  # the backup is worth more than the note
                backup_records.record_download()
    except StoreError as error:
        sys.stdout.write(error.message)
        sys.exit(1)


if __name__ == "__main__":
    main()
