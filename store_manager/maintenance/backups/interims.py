"""Follows work with interim increments: small backups between the regular ones (ADR 021).

The notes in the store and the names in the storage decide when one is due. So it does not matter which server has taken
the work, which machine makes the backup, or whether either has restarted.
"""

from __future__ import annotations

from contextlib import suppress
from datetime import datetime, timedelta
from typing import TYPE_CHECKING

from store_manager import clocks
from store_manager.dao import backup_chains as backup_chain_rows
from store_manager.database import work_notes
from store_manager.errors import StoreError
from store_manager.maintenance.backups import (
    chains,
    dated_backups,
    disk_marker,
    encryption,
    files,
    generations,
    interim_copy,
    saving,
    tables,
    unverified_files,
)
from store_manager.maintenance.backups.incremental_copy import FullBackupNeeded
from store_manager.services.system import backup_records, leases

if TYPE_CHECKING:
    from collections.abc import Callable

    from store_manager.database.connections import Database
    from store_manager.maintenance.backups.targets import Target
    from store_manager.models import BackupChain

MIN_GAP = timedelta(seconds=90)
"""From the beginning of one backup to that of the next."""

LONGEST_WRITE = timedelta(seconds=10)
SETTLING = work_notes.NOTE_EVERY + LONGEST_WRITE
"""After this long, the writes of a note have ended. An earlier backup would need a second one."""

FAILURE = "The latest work is not backed up yet"
NEVER = datetime.min  # noqa: DTZ901 - naive UTC


class Follower:
    """Makes the interim increments of one target. What it remembers only saves it from asking the storage."""

    def __init__(self) -> None:
        self._saved_at = NEVER
        self._next_attempt_at: datetime | None = None
        self.needs_regular = False
        """Whether work waits, and there is no backup that an interim increment can build on."""
        self.misses = 0
        """How often that was so since the last interim increment."""

    def save_if_due(
        self, database: Database, target: Target, on_progress: Callable[[str, int], object]
    ) -> saving.Saved | None:
        """Make an interim increment if work waits for one. It usually only reads one note.

        A failure is recorded for the back office, and raised.
        """
        if target.increments == "never" or not self._does_work_wait():
            self._next_attempt_at = None
            self.needs_regular = False
            return None
        now = clocks.now()
        if self._next_attempt_at is None or self._next_attempt_at > now + MIN_GAP:
            self._next_attempt_at = now + SETTLING
        if now < self._next_attempt_at:
            return None
        self._next_attempt_at = now + MIN_GAP
        with work_notes.deferring():
            try:
                return self._take_turn(database, target.with_confirmed_key(), on_progress)
            except StoreError as error:
                _record_failure(f"{FAILURE}: {error.message}")
                raise

    def _does_work_wait(self) -> bool:
        """Tell whether work was noted since the last backup. A wrong clock's time in the future counts as that."""
        end, now = work_notes.find_end(), clocks.now()
        if end is None:
            return False
        return end + LONGEST_WRITE > self._saved_at or self._saved_at > now

    def _take_turn(
        self, database: Database, target: Target, on_progress: Callable[[str, int], object]
    ) -> saving.Saved | None:
        if target.watcher and not disk_marker.is_at_hand(target.storage):  # another machine has it, or an alarm tells
            return None
        with leases.hold(f"interim backup to {target.storage}") as is_mine:
            if not is_mine:
                return None
            names = generations.read().select_own(target.storage.list_names())
            own = dated_backups.select_all(names, database.session.keyspace)
            self._saved_at = dated_backups.time_of(own[0]) if own else NEVER
            if not self._does_work_wait():
                return None
            if self._saved_at <= clocks.now() < self._saved_at + MIN_GAP:
                self._next_attempt_at = self._saved_at + MIN_GAP
                return None
            try:
                saved = save(database, target, own, on_progress)
            except FullBackupNeeded:
                self.needs_regular = True
                self.misses += 1
                return None
        self._saved_at = datetime.fromisoformat(saved.manifest.began_at)
        self.needs_regular = False
        self.misses = 0
        _record_failure("")
        return saved


def _record_failure(reason: str) -> None:
    """Record or clear the failure of an interim increment, unless a regular backup has failed."""
    with suppress(StoreError):
        _, recorded = backup_records.find_file_and_failure()
        if (recorded or "") != reason and (recorded or FAILURE).startswith(FAILURE):
            backup_records.record_failure(reason)


def save(database: Database, target: Target, own: list[str], on_progress: Callable[[str, int], object]) -> saving.Saved:
    """Write an interim increment on top of the generation's `own` backups. Raises `FullBackupNeeded`.

    It does not count as the store's last backup, so it hides no failure of the regular ones.
    """
    backup_records.require_finished_restore()
    keyspace, began_at = database.session.keyspace, clocks.now()
    regular = _find_regular_base(database, target, dated_backups.select(own, keyspace))
    earlier = dated_backups.list_interims(regular.last_file, own)
    base = _find_interim_base(database, target, earlier) or regular
    if began_at < base.began_at or interim_copy.was_written_since("till_records", base.complete_until):
        raise FullBackupNeeded
    number = dated_backups.interim_number_of(earlier[-1]) + 1 if earlier else 1
    name = dated_backups.name_interim(base.last_file, began_at, number) + (
        encryption.SUFFIX if target.recipients else ""
    )
    since_us = saving.find_earliest_write_time_us(database)
    chain = chains.begin(database, target, name, since_us, timedelta(seconds=saving.MARGIN_S))
    if chain is None:
        raise FullBackupNeeded

    manifest = files.Manifest(keyspace, began_at.isoformat())
    manifest.previous = base.last_file
    manifest.previous_began_at = base.began_at.isoformat()
    with saving.writing(target, name, manifest) as writer:
        copiers = tables.list_copiers(tables.list_present(database))
        copy = interim_copy.InterimCopy(copiers, writer, since_us, on_progress, base)
        copy.run()

    chain.file_end = writer.file_end
    chain.began_at = began_at
    chain.open_shifts = copy.list_open_shifts()
    chain.files_digest = chains.digest_files(target, [name])
    backup_chain_rows.save(chain)
    address = target.storage.address_of(name)
    return saving.Saved(address, manifest, writer.size_bytes, [], is_encrypted=bool(target.recipients))


def _find_regular_base(database: Database, target: Target, regular: list[str]) -> BackupChain:
    unverified = unverified_files.find(target, regular)
    base = chains.find_continuable(database, target, [name for name in regular if name not in unverified])
    if base is None:
        raise FullBackupNeeded
    return base


def _find_interim_base(database: Database, target: Target, earlier: list[str]) -> BackupChain | None:
    """Return the record of the last of these interim increments, unless it is damaged or one of them is missing."""
    if not earlier or dated_backups.interim_number_of(earlier[-1]) != len(earlier):
        return None
    last = chains.find_last(database, target, earlier[-1:])
    return last if last and last.files_digest == chains.digest_files(target, earlier[-1:]) else None
