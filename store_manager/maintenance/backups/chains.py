"""Decides whether the next backup in a storage may be an increment, and records what that one needs (ADR 021).

Some operations write no intents, so the backup after them is a full one: a migration, a restore, the tills' records,
and `audit --repair`.
"""

from __future__ import annotations

import hashlib
from datetime import timedelta
from typing import TYPE_CHECKING
from uuid import UUID

from store_manager import __version__, clocks
from store_manager.dao import backup_chains as backup_chain_rows
from store_manager.dao import intents as intent_rows
from store_manager.dao import listings as listing_rows
from store_manager.dao import write_times as write_time_rows
from store_manager.maintenance.backups import dated_backups, tables
from store_manager.models import BackupChain, OrderIntent
from store_manager.models.intents import Scope
from store_manager.models.orders import INTENT_TTL_S
from store_manager.schema import own_tables
from store_manager.services.events import feed, watermark
from store_manager.services.system import backup_records, restores

if TYPE_CHECKING:
    from datetime import datetime

    from store_manager.database.connections import Database
    from store_manager.maintenance.backups.targets import Target

SLOW_FULL_BACKUP = timedelta(minutes=5)

MAX_STARTS = 10_000
"""More than a schedule begins while their intents last, even if every backup fails."""


def begin(database: Database, target: Target, name: str, since_us: int, margin: timedelta) -> BackupChain | None:
    """Return the record of a backup that begins now, or None if no increment can build on it.

    `since_us` is the write time of `margin` ago.
    """
    if not _is_chained(database, target) or not (position := watermark.find()):
        return None
    now = clocks.now()
    until = min(listing_rows.moment_of(position), now)
    chain = BackupChain(
        last_file=name,
        basis=_read_basis(database, target),
        complete_until=until - margin,
        complete_until_us=since_us - (now - until) // timedelta(microseconds=1),
    )
    if not dated_backups.interim_number_of(name):  # the intent of the regular backup below it is older
        intent_rows.note_intent(Scope.BACKUP, intent_rows.NOTHING, chain.complete_until, UUID(int=0))
    return chain


def list_starts() -> list[datetime]:
    """Return when this store began its backups (naive UTC), as far as their intents tell. Reads each of them."""
    now = clocks.now()
    oldest = listing_rows.time_of(now - timedelta(seconds=INTENT_TTL_S))
    intents = intent_rows.list_between([Scope.BACKUP], after=oldest, until=listing_rows.time_of(now), limit=MAX_STARTS)
    keys = ({name: intent[name] for name in intent_rows.INTENTS.key_names} for intent in intents)
    return list(filter(None, (write_time_rows.read_write_time(OrderIntent, "key", key) for key in keys)))


def find_last(database: Database, target: Target, existing: list[str]) -> BackupChain | None:
    """Return the record of the newest of the `existing` backups, which are given newest first, or None."""
    file_end = target.storage.read_end(existing[0]) if existing and _is_chained(database, target) else ""
    last = backup_chain_rows.find(file_end) if file_end else None
    return last if last and last.last_file == existing[0] else None


def find_base(database: Database, target: Target, existing: list[str]) -> BackupChain | None:
    """Return the backup that an increment can build on, or None if a full one is due. `existing` is newest first."""
    last = find_continuable(database, target, existing)
    if last is None or (target.increments == "auto" and backup_records.find_duration() <= SLOW_FULL_BACKUP):
        return None
    full = dated_backups.list_chain(last.last_file, existing)[0]
    return last if clocks.now() < dated_backups.time_of(full) + target.full_interval else None


def find_continuable(database: Database, target: Target, existing: list[str]) -> BackupChain | None:
    """Return the newest of the `existing` backups, if the intents tell all that has changed since."""
    last = find_last(database, target, existing)
    if last is None or not last.files_digest or last.basis != _read_basis(database, target):
        return None
    chain = dated_backups.list_chain(last.last_file, existing)
    is_whole = list(map(dated_backups.number_of, chain)) == list(range(dated_backups.number_of(last.last_file) + 1))
    if not is_whole or clocks.now() < last.began_at:
        return None
    return None if backup_records.was_repaired_since(last.complete_until) or _has_gap(last) else last


def is_intact(target: Target, last: BackupChain, existing: list[str]) -> bool:
    """Tell whether every file of a chain is still as it was written."""
    return digest_files(target, dated_backups.list_chain(last.last_file, existing)) == last.files_digest


def digest_files(target: Target, names: list[str], digest: str = "") -> str:
    """Return the digest of a chain's files, given oldest first. `digest` is that of the files before them."""
    for name in names:
        digest = hashlib.sha256(f"{digest} {target.storage.read_digest(name)}".encode()).hexdigest()
    return digest


def _is_chained(database: Database, target: Target) -> bool:
    is_wanted = target.increments != "never" and target.is_recorded and not target.name
    return is_wanted and "files_digest" in tables.list_present(database).get(BackupChain.__table_name__, ())


def _has_gap(last: BackupChain) -> bool:
    start = listing_rows.time_of(last.complete_until)
    return feed.has_expired(start) or not intent_rows.list_between(
        [Scope.BACKUP], after=start, until=f"{start}~", limit=1
    )


def _read_basis(database: Database, target: Target) -> str:
    """Return a digest of the release, the keys, the last restore, the columns and the migrations."""
    columns = sorted((name, sorted(names)) for name, names in tables.list_present(database).items())
    # A migration that has not ended may still write, so the time makes this digest match no other.
    ended = sorted((name, one.ended_at or clocks.now()) for name, one in own_tables.find_migrations(database).items())
    basis = __version__, sorted(map(str, target.recipients)), restores.find_time(), columns, ended
    return hashlib.sha256(repr(basis).encode()).hexdigest()
