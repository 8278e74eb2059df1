"""Makes a backup whenever one is due. The storage and the store decide that, so a restart changes nothing."""

from __future__ import annotations

from contextlib import closing, nullcontext, suppress
from dataclasses import dataclass
from datetime import timedelta
from typing import TYPE_CHECKING

from store_manager.database import connections
from store_manager.errors import StoreError
from store_manager.maintenance.backups import (
    chains,
    dated_backups,
    generations,
    marks,
    saving,
    tables,
    unverified_files,
)
from store_manager.maintenance.backups.generations import Generation
from store_manager.models import Lease
from store_manager.services.system import alarms, backup_records, leases

if TYPE_CHECKING:
    from collections.abc import Callable
    from contextlib import AbstractContextManager

    from store_manager.maintenance.backups.targets import Target
    from store_manager.settings import Settings

CHECK_EVERY_S = 300
"""How often a schedule looks whether a backup is due, and so how soon it tries again after a failure."""

DURATIONS_PER_INTERVAL, MAX_STRETCHED_INTERVAL = 10, timedelta(days=1)
"""Backups take at most a tenth of the time. But there is one every day, because the tills keep only three days."""


@dataclass(frozen=True)
class Schedule:
    """The backups of a store into one folder or bucket."""

    settings: Settings
    target: Target
    interval: timedelta

    def save_if_due(self, on_progress: Callable[[str, int], object]) -> saving.Saved | None:
        """Look at the marks, and make a backup if one is due. A failure is recorded for the back office, and raised."""
        try:
            names, keyspace = self.target.storage.list_names(), self.settings.cassandra_keyspace
            with closing(connections.connect(self.settings)) as database:
                generation = generations.record(keyspace) if saving.is_possible(database) else Generation()
                if self.target.watcher:
                    marks.update_alarm(self.settings, names, generation)
                    marks.mark_kept(self.settings)
                if not dated_backups.is_due(self._select_made(database, generation, names), keyspace, self.interval):
                    self._end_outdated_alarm(database)
                    return None
                with self._take_turn(database) as is_mine:
                    is_due = is_mine and self._is_still_due(database, generation)
                    return saving.save(database, self.target, on_progress=on_progress) if is_due else None
        except StoreError as error:
            with suppress(StoreError), closing(connections.connect(self.settings)):
                backup_records.record_failure(error.message)
            raise

    def _select_made(self, database: connections.Database, generation: Generation, names: list[str]) -> list[str]:
        """Return the generation's verified backups among these files, newest first."""
        own = generation.select_own(dated_backups.select(names, self.settings.cassandra_keyspace))
        unverified = unverified_files.find(self.target, own) if saving.is_possible(database) else set()
        return [name for name in own if name not in unverified]

    def _end_outdated_alarm(self, database: connections.Database) -> None:
        """End this machine's alarm if another machine has made a backup since the last failure."""
        if self.target.watcher and saving.is_possible(database) and not backup_records.find_file_and_failure()[1]:
            alarms.end(self.settings, "BACKUP_FAILED")

    def _take_turn(self, database: connections.Database) -> AbstractContextManager[bool]:
        """Machines may share a storage. If two wrote the same increment, the next backup would have to be full."""
        if Lease.__table_name__ not in tables.list_present(database):
            return nullcontext(enter_result=True)
        return leases.hold(f"backup to {self.target.storage}")

    def _is_still_due(self, database: connections.Database, generation: Generation) -> bool:
        made = self._select_made(database, generation, self.target.storage.list_names())
        duration = self._expect_duration(database, made)
        stretched = min(DURATIONS_PER_INTERVAL * duration, MAX_STRETCHED_INTERVAL)
        return dated_backups.is_due(made, self.settings.cassandra_keyspace, max(stretched, self.interval))

    def _expect_duration(self, database: connections.Database, existing: list[str]) -> timedelta:
        """Return how long the last backup took, unless that was a full one and the next is an increment."""
        if not saving.is_possible(database):
            return timedelta(0)
        last = chains.find_last(database, self.target, existing)
        if last and (dated_backups.number_of(last.last_file) or chains.find_base(database, self.target, existing)):
            return timedelta(seconds=last.duration_s)
        return backup_records.find_duration()
