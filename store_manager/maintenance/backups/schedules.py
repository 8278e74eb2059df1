"""Makes a backup whenever one is due. The storage and the store decide that, so a restart changes nothing."""

from __future__ import annotations

import threading
import time
from contextlib import closing, contextmanager, nullcontext, suppress
from dataclasses import dataclass, field
from datetime import timedelta
from typing import TYPE_CHECKING

import structlog

from store_manager.database import connections, work_notes
from store_manager.errors import StoreError
from store_manager.maintenance.backups import (
    chains,
    dated_backups,
    ending_lists,
    generations,
    interims,
    marks,
    saving,
    tables,
    unverified_files,
)
from store_manager.maintenance.backups.generations import Generation
from store_manager.models import Lease
from store_manager.services.system import alarms, backup_records, leases

if TYPE_CHECKING:
    from collections.abc import Callable, Iterator
    from contextlib import AbstractContextManager

    from store_manager.maintenance.backups.targets import Target
    from store_manager.settings import Settings

CHECK_EVERY_S = 300
"""How often a schedule looks whether a backup is due, and so how soon it tries again after a failure."""

POLL_S = 3.0
"""How often it looks whether work waits for an interim increment."""

DURATIONS_PER_INTERVAL, MAX_STRETCHED_INTERVAL = 10, timedelta(days=1)
"""Backups take at most a tenth of the time. But there is one every day, because the tills keep only three days."""

MAX_DOUBLINGS = 20

log = structlog.get_logger(__name__)


class _Stopped(Exception):
    """Interrupts an interim increment, which then removes its partial file."""


@dataclass(frozen=True)
class Schedule:
    """The backups of a store into one folder or bucket."""

    settings: Settings
    target: Target
    interval: timedelta
    follower: interims.Follower = field(default_factory=interims.Follower, compare=False)
    keeper: ending_lists.Keeper = field(default_factory=ending_lists.Keeper, compare=False)

    def save_if_due(self, on_progress: Callable[[str, int], object]) -> saving.Saved | None:
        """Look at the marks, and make a regular backup if it is due. A failure is recorded, and raised."""
        try:
            names, keyspace = self.target.storage.list_names(), self.settings.cassandra_keyspace
            with closing(connections.connect(self.settings)) as database, work_notes.deferring():
                generation = generations.record(keyspace) if saving.is_possible(database) else Generation()
                if self.target.watcher:
                    marks.update_alarm(self.settings, names, generation)
                    marks.mark_kept(self.settings)
                if not dated_backups.is_due(self._select_made(database, generation, names), keyspace, self._gap):
                    self._end_outdated_alarm(database)
                    return None
                with self._take_turn(database) as is_mine:
                    if not (is_mine and self._is_still_due(database, generation)):
                        return None
                    with self._following_work(database):
                        saved = saving.save(database, self.target, on_progress=on_progress)
                    self.follower.needs_regular = False
                    return saved
        except StoreError as error:
            with suppress(StoreError), closing(connections.connect(self.settings)), work_notes.deferring():
                backup_records.record_failure(error.message)
            raise

    def follow_work(self, stopping: threading.Event) -> None:
        """Make interim increments until it is time for `save_if_due` again, or until `stopping` is set."""
        end_s, misses = time.monotonic() + CHECK_EVERY_S, self.follower.misses

        def is_over() -> bool:
            return stopping.wait(POLL_S) or time.monotonic() >= end_s or self.follower.misses > misses

        while not is_over():
            with suppress(StoreError), closing(connections.connect(self.settings)) as database:
                self._save_interim(database, stopping.is_set)
                while not is_over():
                    self._save_interim(database, stopping.is_set)
                return

    @contextmanager
    def _following_work(self, database: connections.Database) -> Iterator[None]:
        """Go on with the interim increments of the last regular backup while the next is made, which may take long."""
        has_ended = threading.Event()

        def follow() -> None:
            while not has_ended.wait(POLL_S):
                self._save_interim(database, lambda: False)

        thread = threading.Thread(target=follow, name="interim-backups", daemon=True)
        thread.start()
        try:
            yield
        finally:
            has_ended.set()
            thread.join()

    def _save_interim(self, database: connections.Database, is_stopping: Callable[[], bool]) -> None:
        def end_if_stopping(_step: str, _rows: int) -> None:
            if is_stopping():
                raise _Stopped

        try:
            with suppress(StoreError):  # first, because the list must not wait for an increment
                self.keeper.catch_up(self.settings, self.target.storage)
            with suppress(StoreError, _Stopped):  # the back office shows the failure, and the follower tries again
                self.follower.save_if_due(database, self.target, end_if_stopping)
        except Exception:  # the regular backups must go on
            log.exception("interim_backup_failed")

    @property
    def _gap(self) -> timedelta:
        """The interval, or less if work waits and no interim increment can be made. Then it doubles with each miss."""
        if not self.follower.needs_regular:
            return self.interval
        return min(self.interval, interims.MIN_GAP * (1 << min(self.follower.misses - 1, MAX_DOUBLINGS)))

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
        return dated_backups.is_due(made, self.settings.cassandra_keyspace, max(stretched, self._gap))

    def _expect_duration(self, database: connections.Database, existing: list[str]) -> timedelta:
        """Return how long the last backup took, unless that was a full one and the next is an increment."""
        if not saving.is_possible(database):
            return timedelta(0)
        target = self.target.with_confirmed_key()
        last = chains.find_last(database, target, existing)
        if last and (dated_backups.number_of(last.last_file) or chains.find_base(database, target, existing)):
            return timedelta(seconds=last.duration_s)
        return backup_records.find_duration()
