"""The schema tools' own tables, and every statement on them: the lock, the history, migrations and checkpoints.

They are Models, so that they are created as all other tables are. But they are no part of the store: a plan ignores
them, and the service reads only the oldest event. A sync creates them before it takes the lock, which is a row of one
of them, so several processes may create them at the same time.

`database` is a connection that was opened for the keyspace of these tables.
"""

from __future__ import annotations

import time
from collections import defaultdict
from dataclasses import dataclass
from datetime import UTC, datetime
from functools import partial
from typing import TYPE_CHECKING, Any
from uuid import uuid1

from cassandra.cqlengine import columns

from store_manager import __version__, clocks
from store_manager.dao import conditional
from store_manager.database.queries import Query, param, params, prepare
from store_manager.models.base import StoreModel
from store_manager.schema.errors import TRANSIENT_ERRORS

if TYPE_CHECKING:
    from collections.abc import Collection

    from store_manager.database.connections import Database

PREFIX = "schema_"
"""The names of these tables begin with it."""

LOCK = "schema"
"""The key of the only row of `schema_lock`."""

BOOK = "store"
"""The only partition of `schema_history`, and of `schema_migrations`."""

STEP, MIGRATION, CONFIRMATION, UNLOCK = "step", "migration", "confirmation", "unlock"
"""The kinds of events."""

BEGUN, APPLIED, FAILED, NOT_NEEDED = "begun", "applied", "failed", "not needed"
"""The outcomes of events and migrations. An event that stays `begun` was interrupted: nobody knows if it happened."""

_UUID_EPOCH = datetime(1582, 10, 15, tzinfo=UTC)


class SchemaLock(StoreModel):
    """Who may change the schema now. Serves: the lock. One row, in a partition of its own. Owned by LWT on `version`.

    `holder_id` is new each time the lock is taken, and null while it is free. Taking, renewing and releasing the lock
    each increase `version` by one. If a version does not change for `lease_s`, measured by the clock of the process
    that waits, its holder is gone.
    """

    __table_name__ = "schema_lock"
    __written_by__ = "store_manager.schema.locks"

    name = columns.Text(partition_key=True)
    version = columns.BigInt()
    holder_id = columns.UUID()
    holder = columns.Text()
    purpose = columns.Text()
    lease_s = columns.Double()
    taken_at = columns.DateTime()


class SchemaEvent(StoreModel):
    """A change of the schema, newest first. Serves: `schema history`. Plain, idempotent writes.

    All rows are in one partition: a few dozen for each deployment that changes anything.
    """

    __table_name__ = "schema_history"

    book = columns.Text(partition_key=True)
    event_id = columns.TimeUUID(primary_key=True, clustering_order="DESC")
    kind = columns.Text()
    what = columns.Text()
    cql = columns.Text()
    outcome = columns.Text()
    destroys = columns.Text()
    store_version = columns.Text()
    holder = columns.Text()
    duration_s = columns.Double()

    @property
    def began_at(self) -> datetime:
        """When it began, UTC."""
        return datetime.fromtimestamp(_UUID_EPOCH.timestamp() + self.event_id.time / 10_000_000, UTC)


class SchemaMigration(StoreModel):
    """A migration that was begun, applied, or not needed. Serves: which ones are pending. Plain, idempotent writes.

    All rows are in one partition: one for each file of `migrations/`. `outcome` is null until the migration has ended.
    """

    __table_name__ = "schema_migrations"

    book = columns.Text(partition_key=True)
    name = columns.Text(primary_key=True)
    title = columns.Text()
    checksum = columns.Text()
    outcome = columns.Text()
    begun_at = columns.DateTime()
    ended_at = columns.DateTime()
    store_version = columns.Text()
    holder = columns.Text()
    duration_s = columns.Double()

    @property
    def has_ended(self) -> bool:
        """Whether it never has to run again."""
        return self.outcome in {APPLIED, NOT_NEEDED}


class SchemaCheckpoint(StoreModel):
    """A finished part of a migration. Serves: continuing after an interruption, and showing the progress.

    Plain, idempotent writes. A partition has a row for each statement and confirmation of a migration, and for each
    part of its back-fills, 1,024 by default. If the file is changed, it gets new checkpoints.
    """

    __table_name__ = "schema_marks"

    migration = columns.Text(partition_key=True)
    checksum = columns.Text(partition_key=True)
    step = columns.Text(primary_key=True)
    part = columns.Integer(primary_key=True)
    parts = columns.Integer()
    rows = columns.BigInt()
    done_at = columns.DateTime()
    holder = columns.Text()


OWN_MODELS: tuple[type[StoreModel], ...] = (SchemaLock, SchemaEvent, SchemaMigration, SchemaCheckpoint)
"""Every Model of the schema tools."""

_STATE_OF_LOCK = ("version", "holder_id", "holder", "purpose", "lease_s", "taken_at")

_LOCK = SchemaLock.objects.filter(name=LOCK)
_EVENTS = SchemaEvent.objects.filter(book=BOOK)
_CHECKPOINTS = SchemaCheckpoint.objects.filter(migration=param(), checksum=param())

_FIND_LOCK = prepare(_LOCK, at_start=False)
_CREATE_LOCK = prepare(SchemaLock.objects.if_not_exists().insert(), at_start=False)
_CHANGE_LOCK = prepare(_LOCK.iff(version=param()).update(**params(*_STATE_OF_LOCK)), at_start=False)
_WRITE_EVENT = prepare(SchemaEvent.objects.insert(), at_start=False)
_FIND_NEWEST_EVENTS = prepare(_EVENTS.limit(param()), at_start=False)
_FIND_EVENTS = prepare(_EVENTS, at_start=False)
_WRITE_MIGRATION = prepare(SchemaMigration.objects.insert(), at_start=False)
_FIND_MIGRATIONS = prepare(SchemaMigration.objects.filter(book=BOOK), at_start=False)
_DELETE_MIGRATION = prepare(SchemaMigration.objects.filter(book=BOOK, name=param()).delete(), at_start=False)
_DELETE_CHECKPOINTS = prepare(_CHECKPOINTS.delete(), at_start=False)
_WRITE_CHECKPOINT = prepare(SchemaCheckpoint.objects.insert(), at_start=False)
_FIND_CHECKPOINTS = prepare(_CHECKPOINTS, at_start=False)
_FIND_PARTS = prepare(_CHECKPOINTS.filter(step=param()), at_start=False)


def now() -> datetime:
    """Return the present time as the database keeps it: naive UTC."""
    return clocks.system_time().replace(tzinfo=None)


def exist(database: Database) -> bool:
    """Tell whether the keyspace has these tables, as far as the driver knows."""
    return {model.__table_name__ for model in OWN_MODELS} <= set(list_tables(database))


def is_keyspace_empty(database: Database) -> bool:
    """Tell whether the keyspace has no tables but these, as far as the driver knows."""
    return not [name for name in list_tables(database) if not name.startswith(PREFIX)]


def list_tables(database: Database) -> Collection[str]:
    """Return the names of all tables of the keyspace, as far as the driver knows."""
    keyspace = database.cluster.metadata.keyspaces.get(database.session.keyspace)
    return () if keyspace is None else tuple(keyspace.tables)


def find_lock(database: Database, *, serial: bool = False) -> SchemaLock | None:
    """Return the lock's row, None if the lock was never taken.

    Consistency: the read level, or SERIAL when asked. Idempotent. Partition: (name).
    """
    level = conditional.SERIAL if serial else None
    row = database.session.execute(_FIND_LOCK, _FIND_LOCK.bind(), level=level).one()
    return None if row is None else SchemaLock.from_row(row)


def change_lock(database: Database, seen: SchemaLock | None, wanted: SchemaLock) -> bool:
    """Write the lock's row as `wanted` if it still has the version that was `seen`; return whether it had.

    Consistency: LWT on `version`. Safe to send again. Partition: (name).
    """
    statement, values = (
        _CREATE_LOCK.part(wanted) if seen is None else _CHANGE_LOCK.part(wanted, if_version=seen.version)
    )

    def has_landed() -> bool:
        found = find_lock(database, serial=True)
        return found is not None and (found.version, found.holder_id) == (wanted.version, wanted.holder_id)

    return conditional.apply(lambda: database.session.execute(statement, values).was_applied, has_landed)


def record_event(database: Database, kind: str, what: str, holder: str, **more: Any) -> SchemaEvent:
    """Write an event to the history: one that is over, unless `outcome` is `BEGUN`.

    Consistency: the write level. Idempotent. Partition: (book).
    """
    values = {"outcome": APPLIED, **more}
    event = SchemaEvent(
        book=BOOK, event_id=uuid1(), kind=kind, what=what, holder=holder, store_version=__version__, **values
    )
    _write(database, _WRITE_EVENT, event)
    return event


class HistoryEntry:
    """An event that takes time: written to the history when it begins, and again when it ends."""

    def __init__(self, database: Database, kind: str, what: str, holder: str, **more: Any) -> None:
        self._database = database
        self._began_s = time.monotonic()
        self._event = record_event(database, kind, what, holder, outcome=BEGUN, **more)

    @property
    def duration_s(self) -> float:
        """How long it has taken until now."""
        return round(time.monotonic() - self._began_s, 3)

    def end(self, outcome: str) -> None:
        """Write how it ended, and how long it took.

        Consistency: the write level. Idempotent. Partition: (book).
        """
        self._event.outcome, self._event.duration_s = outcome, self.duration_s
        _write(self._database, _WRITE_EVENT, self._event)


def find_newest_events(database: Database, limit: int) -> list[SchemaEvent]:
    """Return at most `limit` events, newest first.

    Consistency: the read level. Idempotent. Partition: (book).
    """
    rows = database.session.execute(_FIND_NEWEST_EVENTS, _FIND_NEWEST_EVENTS.bind(limit=limit))
    return [SchemaEvent.from_row(row) for row in rows]


def find_destroyed(database: Database) -> dict[str, SchemaEvent]:
    """Return the newest event that destroyed something, or may have, by the name of what it destroyed.

    Consistency: the read level. Idempotent. Partition: (book), all of it.
    """
    events = _read(database, _FIND_EVENTS)
    return {event.destroys: event for event in reversed(events) if event.destroys and event.outcome != FAILED}


def write_migration(database: Database, migration: SchemaMigration) -> None:
    """Write what is known of a migration; a column that is None keeps its value.

    Consistency: the write level. Idempotent. Partition: (book).
    """
    _write(database, _WRITE_MIGRATION, migration)


def forget_migration(database: Database, migration: SchemaMigration) -> None:
    """Delete the checkpoints of a migration, then its record.

    Consistency: the write level. Idempotent. Partitions: (migration, checksum), (book).
    """
    _write(database, _DELETE_CHECKPOINTS, SchemaCheckpoint(migration=migration.name, checksum=migration.checksum))
    _write(database, _DELETE_MIGRATION, migration)


def find_migrations(database: Database) -> dict[str, SchemaMigration]:
    """Return the migrations that were begun or ended, by name; none if the keyspace was never synced.

    Consistency: the read level. Idempotent. Partition: (book).
    """
    if SchemaMigration.__table_name__ not in list_tables(database):
        return {}
    return {migration.name: migration for migration in _read(database, _FIND_MIGRATIONS)}


@dataclass(frozen=True)
class Checkpoints:
    """The checkpoints of one migration file, by its checksum: a changed file starts without any."""

    database: Database
    migration: str
    checksum: str
    holder: str = ""

    def find_parts(self, step: str, parts: int) -> dict[int, int]:
        """Return the finished parts of a step, each with its number of rows; none if it was split into another number.

        Consistency: the read level. Idempotent. Partition: (migration, checksum).
        """
        found = _read(self.database, _FIND_PARTS, migration=self.migration, checksum=self.checksum, step=step)
        return {row.part: row.rows for row in found if row.parts == parts}

    def is_done(self, step: str) -> bool:
        """Tell whether a step that has only one part is finished."""
        return bool(self.find_parts(step, 1))

    def add(self, step: str, part: int = 0, parts: int = 1, rows: int = 0) -> None:
        """Write that a part of a step is finished.

        Consistency: the write level. Idempotent. Partition: (migration, checksum).
        """
        key = {"migration": self.migration, "checksum": self.checksum, "step": step, "part": part}
        row = SchemaCheckpoint(**key, parts=parts, rows=rows, done_at=now(), holder=self.holder)
        _write(self.database, _WRITE_CHECKPOINT, row)

    def describe(self) -> list[str]:
        """Return a line for each back-fill: how far it is, and how many rows it has read.

        Consistency: the read level. Idempotent. Partition: (migration, checksum), all of it.
        """
        found: dict[tuple[str, int], list[int]] = defaultdict(list)
        for row in _read(self.database, _FIND_CHECKPOINTS, migration=self.migration, checksum=self.checksum):
            found[row.step, row.parts].append(row.rows)
        return [
            f"{step}: {len(rows) / parts:.0%}, {sum(rows):,} rows" for (step, parts), rows in found.items() if parts > 1
        ]


def read_history(database: Database, limit: int) -> tuple[list[SchemaEvent], dict[str, list[str]]]:
    """Return the newest events, and the progress of each migration that was begun and has not ended, by its name.

    Consistency: the read level. Idempotent. Partitions: the history, the migrations, and their checkpoints.
    """
    if not exist(database):
        return [], {}
    events = find_newest_events(database, limit)
    begun = [one for one in find_migrations(database).values() if not one.has_ended]
    return events, {one.name: Checkpoints(database, one.name, one.checksum).describe() for one in begun}


def _read[RowT](database: Database, statement: Query[RowT], **values: Any) -> list[RowT]:
    """Return every row; asks again for half a minute, or until the deadline."""

    def read() -> list[RowT]:
        return [statement.make(row) for row in database.session.execute(statement, statement.bind(**values))]

    return conditional.retry_until_response(read, TRANSIENT_ERRORS)


def _write[RowT](database: Database, statement: Query[RowT], row: RowT) -> None:
    """Insert or delete a row; sends it again for half a minute, or until the deadline."""
    write = partial(database.session.execute, statement, statement.bind(row))
    conditional.retry_until_response(write, TRANSIENT_ERRORS)
