"""The child process that makes a backup for `GET /backup`. It reads its settings and a folder from standard input.

It prints its progress in lines such as `40%`. Any other output says why it failed.
"""

from __future__ import annotations

import pickle
import sys
from contextlib import closing, suppress
from typing import TYPE_CHECKING

from store_manager import logs
from store_manager.database import connections
from store_manager.errors import DatabaseUnavailable, OutcomeUnknown, StoreError
from store_manager.maintenance.backups import saving, tables
from store_manager.maintenance.backups.targets import Target
from store_manager.services.system import backup_records

if TYPE_CHECKING:
    from collections.abc import Iterable

WEIGHTS = {"orders": 80, "changes": 30, "stock_ledger": 30, "journal": 20, "stocks": 20, "order_search_terms": 20}
"""About how long the tables that grow with the sales take, if each other table takes 1."""

HALFWAY_ROWS = 50_000
"""Cassandra does not know how many rows a table has. So a table counts as half done after this many."""


class Estimate:
    """Says about how far a full backup is, and prints each new percent."""

    def __init__(self, names: Iterable[str]) -> None:
        self._waiting = {name: WEIGHTS.get(name, 1) for name in names}
        self._total = sum(self._waiting.values())
        self._step = ""
        self._done = self._present = 0
        self._percent = -1

    def report(self, step: str, rows: int) -> None:
        """Take the present step, and its rows so far."""
        if step != self._step:
            self._step = step
            self._done += self._present
            self._present = self._waiting.pop(step, 0)
        percent = int(100 * (self._done + self._present * rows / (rows + HALFWAY_ROWS)) / self._total)
        if percent > self._percent:
            self._percent = percent
            sys.stdout.write(f"{percent}%\n")
            sys.stdout.flush()


def main() -> None:
    """Write one backup into the folder, or print why that failed and exit with 1."""
    settings, folder = pickle.load(sys.stdin.buffer)  # noqa: S301 - from the server that started this process
    logs.configure("ERROR", settings.log_format)
    try:
        target = Target.at(folder, settings, is_recorded=False)
        with closing(connections.connect(saving.with_long_timeouts(settings))) as database:
            saving.save(database, target, on_progress=Estimate(tables.list_copiers()).report)
            # Here, because the request's deadline has passed by now, unless the store is small.
            with suppress(DatabaseUnavailable, OutcomeUnknown):  # the backup is worth more than the note
                backup_records.record_download()
    except StoreError as error:
        sys.stdout.write(error.message)
        sys.exit(1)


if __name__ == "__main__":
    main()
