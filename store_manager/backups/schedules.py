"""Makes a backup whenever one is due. The place and the store decide that, so a restart changes nothing."""

from __future__ import annotations

from contextlib import closing, suppress
from dataclasses import dataclass
from datetime import timedelta
from typing import TYPE_CHECKING

from store_manager.backups import chains, generations, saving
from store_manager.database import connections
from store_manager.errors import StoreError
from store_manager.services.upkeep import backup_records

if TYPE_CHECKING:
    from collections.abc import Callable

    from store_manager.settings import Settings

CHECK_EVERY_S = 300
"""How often a schedule looks whether a backup is due, and so how soon it tries again after a failure."""

DURATIONS_PER_INTERVAL, MAX_STRETCHED_INTERVAL = 10, timedelta(days=1)
"""Backups take at most a tenth of the time. But there is one every day, because the tills keep only three days."""


@dataclass(frozen=True)
class Schedule:
    """The backups of a store into one folder or bucket."""

    settings: Settings
    target: saving.Target
    interval: timedelta

    def save_if_due(self, on_progress: Callable[[str, int], object]) -> saving.Saved | None:
        """Make a backup if one is due. A failure is recorded for the back office, and raised."""
        try:
            names, keyspace = self.target.place.list_names(), self.settings.cassandra_keyspace
            if not generations.is_due(names, keyspace, self.interval):
                return None
            with closing(connections.connect(self.settings)) as database:
                duration = self._expect_duration(database, generations.select(names, keyspace))
                stretched = min(DURATIONS_PER_INTERVAL * duration, MAX_STRETCHED_INTERVAL)
                if not generations.is_due(names, keyspace, stretched):
                    return None
                return saving.save(database, self.target, on_progress=on_progress)
        except StoreError as error:
            with suppress(StoreError), closing(connections.connect(self.settings)):
                backup_records.record_failure(error.message)
            raise

    def _expect_duration(self, database: connections.Database, existing: list[str]) -> timedelta:
        """Return how long the last backup took, unless that was a full one and the next is an increment."""
        if not saving.is_possible(database):
            return timedelta(0)
        last = chains.find_last(database, self.target, existing)
        if last and (generations.number_of(last.last_file) or chains.find_base(database, self.target, existing)):
            return timedelta(seconds=last.duration_s)
        return backup_records.find_duration()
