"""The CQL that cqlengine's schema management would send: recorded instead, and changed so that it can be run twice.

`sync_table` sends its statements without waiting until the nodes agree, and fails if another process has just created
the table. `store_manager.schema.syncs` sends the recorded statements one by one.
"""

from __future__ import annotations

import copy
import os
import re
import uuid
from collections import defaultdict
from contextlib import contextmanager
from types import SimpleNamespace
from typing import TYPE_CHECKING, Any

from cassandra.cqlengine import connection
from cassandra.cqlengine.management import (
    CQLENG_ALLOW_SCHEMA_MANAGEMENT,
    create_keyspace_network_topology,
    sync_table,
    sync_type,
)

if TYPE_CHECKING:
    from collections.abc import Iterator

    from store_manager.models import StoreModel


def keyspace_ddl(keyspace: str, replicas: dict[str, int]) -> str:
    """Return the statement that creates a keyspace with this number of replicas in each data centre."""
    with _recording({}) as (name, statements):
        create_keyspace_network_topology(keyspace, replicas, connections=[name])
    return statements[0]


def table_ddl(keyspace: str, model: type[StoreModel], existing: Any | None) -> list[str]:
    """Return what `sync_table` would send for this Model; `existing` is the driver's metadata of the table, if any.

    Options of an existing table are left out, because `sync_table` quotes their texts twice. So are user types.
    """
    # Right after it has created a table, sync_table looks for its indexes.
    tables: dict[str, Any] = defaultdict(lambda: SimpleNamespace(indexes={}))
    if existing is not None:
        tables[existing.name] = _without_options(model, existing)
        # sync_table fails on options whose text has a = in it.
        model = type(model.__name__, (model,), {"__table_name__": existing.name, "__options__": {}})
    with _recording({keyspace: SimpleNamespace(tables=tables, user_types={})}) as (name, statements):
        sync_table(model, keyspaces=[keyspace], connections=[name])
    return [cql for cql in statements if not cql.startswith("CREATE TYPE")]


def type_ddl(keyspace: str, user_type: Any, existing: Any | None) -> list[str]:
    """Return what `sync_type` would send for this type alone; `existing` is the driver's metadata of it, if any."""
    known, types = {}, {field.db_field_name: field.db_type for field in user_type._fields.values()}
    if existing is not None:  # with the declared types, so that `sync_type` warns of none
        names = existing.field_names
        known[existing.name] = SimpleNamespace(field_names=names, field_types=list(map(types.get, names)))
    with _recording({keyspace: SimpleNamespace(user_types=known)}) as (name, statements):
        sync_type(keyspace, user_type, connection=name)
    own = re.compile(rf'(CREATE TYPE IF NOT EXISTS|ALTER TYPE) \S+\."?{user_type.type_name()}"? ')
    return list(filter(own.match, statements))


def _without_options(model: type[StoreModel], existing: Any) -> Any:
    """Return the metadata without options, and with the declared types, so that `sync_table` warns of none."""
    simplified = copy.copy(existing)
    simplified.options = {}
    types = {column.db_field_name: column.db_type for column in model._columns.values()}  # noqa: SLF001 - no public way
    simplified.columns = {name: SimpleNamespace(cql_type=types.get(name)) for name in existing.columns}
    return simplified


class _DdlRecorder:
    """Takes the place of cqlengine's cluster and session, and records each statement."""

    def __init__(self, keyspaces: dict[str, Any]) -> None:
        self.metadata = SimpleNamespace(keyspaces=keyspaces)
        self.statements: list[str] = []

    def execute(self, query: Any, _parameters: Any, **_options: Any) -> None:
        self.statements.append(_make_repeatable(query.query_string))

    def refresh_user_type_metadata(self, *_names: str) -> None:
        """Do nothing, because no type was created."""

    def register_user_type(self, *_arguments: Any) -> None:
        """Do nothing, because a Model converts the values of user types itself."""

    def shutdown(self) -> None:
        """Do nothing; cqlengine calls this when the connection is unregistered."""


@contextmanager
def _recording(keyspaces: dict[str, Any]) -> Iterator[tuple[str, list[str]]]:
    # Without it, cqlengine logs a warning at each call.
    os.environ.setdefault(CQLENG_ALLOW_SCHEMA_MANAGEMENT, "1")
    name, recorder = f"schema-{uuid.uuid4()}", _DdlRecorder(keyspaces)
    # Lazy, so that cqlengine does not connect.
    registered = connection.register_connection(name, lazy_connect=True)
    registered.lazy_connect, registered.cluster, registered.session = False, recorder, recorder
    try:
        yield name, recorder.statements
    finally:
        connection.unregister_connection(name)


def _make_repeatable(cql: str) -> str:
    created = re.sub(r"^CREATE (KEYSPACE|TABLE|INDEX|TYPE) ", r"CREATE \1 IF NOT EXISTS ", cql)
    return re.sub(r"^(ALTER (?:TABLE|TYPE) \S+) (?:add|ADD) ", r"\1 ADD IF NOT EXISTS ", created).strip()
