"""The store's metadata entries (`StoreFact`): named values that apply to the whole store, such as its currency."""

from __future__ import annotations

from typing import TYPE_CHECKING

from cassandra.cqlengine.connection import get_session
from cassandra.query import SimpleStatement

from store_manager.dao import conditional
from store_manager.database.queries import param, prepare
from store_manager.database.statements import Statement, run_batch
from store_manager.models.facts import StoreFact

if TYPE_CHECKING:
    from collections.abc import Mapping
    from datetime import datetime

_FIND = prepare(StoreFact.objects.filter(name=param()))
_RECORD = prepare(StoreFact.objects.insert("name", "value"))
_RECORD_ONCE = prepare(StoreFact.objects.if_not_exists().insert("name", "value"))
_FIND_MIGRATION = Statement("SELECT outcome FROM {keyspace}.schema_migrations WHERE book = ? AND name = ?")
_FIND_FIRST_MIGRATION = Statement("SELECT ended_at FROM {keyspace}.schema_migrations WHERE book = ? LIMIT 1")

SNAPSHOT_MARK = "restoring_a_snapshot"
"""The name of a type that nothing uses. A snapshot replaces every row, but leaves the schema as it is."""

_FIND_TYPE = Statement("SELECT type_name FROM system_schema.types WHERE keyspace_name = ? AND type_name = ?")


def find(name: str) -> str | None:
    """Return the value of a metadata entry, or None.

    Consistency: the read level. Idempotent. Partition: (name).
    """
    entry = _FIND.one(name=name)
    return None if entry is None else entry.value


def record(name: str, value: str) -> None:
    """Record a metadata entry, replacing what was recorded under its name.

    Consistency: the write level. Idempotent. Partition: (name).
    """
    _RECORD.run(name=name, value=value)


def record_together(entries: Mapping[str, str]) -> None:
    """Record a few metadata entries in one statement, so that a process can't die between two of them.

    Consistency: the write level. Idempotent. Partitions: (name) of each.
    """
    run_batch([_RECORD.part(name=name, value=value) for name, value in entries.items()])


def record_once(name: str, value: str) -> str:
    """Record a metadata entry unless it has a value, and return its value. Nothing else may write this entry.

    Consistency: LWT. Safe to send again. Partition: (name).
    """
    conditional.apply(lambda: _RECORD_ONCE.run(name=name, value=value), lambda: False)
    entry = _FIND.one(name=name, level=conditional.SERIAL)
    return record_once(name, value) if entry is None else str(entry.value)


def find_creation_time() -> datetime | None:
    """Return when the store's first migration ended or was found needless (naive UTC), or None if it has none.

    Consistency: the read level. Idempotent. Partition: (book) of `schema_migrations`, one row of it.
    """
    row = get_session().execute(_FIND_FIRST_MIGRATION, ["store"]).one()
    return None if row is None else row["ended_at"]


def was_created_after(migration: str) -> bool:
    """Tell whether the store was created by a version that had this migration, and so did not need it.

    Consistency: the read level. Idempotent. Partition: (book) of `schema_migrations`, one row of it.
    """
    row = get_session().execute(_FIND_MIGRATION, ["store", migration]).one()
    return row is not None and row["outcome"] == "not needed"


def has_snapshot_mark() -> bool:
    """Tell whether the restore of a snapshot has begun and not finished.

    Consistency: the schema of one node. Idempotent. Partition: (keyspace_name) of `system_schema.types`.
    """
    session = get_session()
    return session.execute(_FIND_TYPE, [session.keyspace, SNAPSHOT_MARK]).one() is not None


def set_snapshot_mark(keyspace: str) -> None:
    """Record that the restore of a snapshot begins.

    Consistency: a change of the schema. Idempotent. Partition: none.
    """
    get_session().execute(SimpleStatement(f"CREATE TYPE IF NOT EXISTS {keyspace}.{SNAPSHOT_MARK} (unused boolean)"))


def remove_snapshot_mark(keyspace: str) -> None:
    """Record that the restore of a snapshot has finished.

    Consistency: a change of the schema. Idempotent. Partition: none.
    """
    get_session().execute(SimpleStatement(f"DROP TYPE IF EXISTS {keyspace}.{SNAPSHOT_MARK}"))
