"""What tests of the schema share: a small one, keyspaces that nobody has used before, many that sync at once."""

from __future__ import annotations

import uuid
from concurrent.futures import ThreadPoolExecutor
from contextlib import contextmanager
from dataclasses import replace
from datetime import UTC, datetime
from decimal import Decimal
from pathlib import Path
from typing import TYPE_CHECKING, Any
from unittest.mock import Mock, patch

from click.testing import CliRunner

from store_manager.cli import main
from store_manager.database.connections import Database, open_database
from store_manager.models.claims import Claim
from store_manager.models.stocks import Stock, StockMovement, StockOperation
from store_manager.schema.comparisons import plan
from store_manager.schema.migrations import read_migrations
from store_manager.schema.moves import Migrating
from store_manager.schema.recorded_ddl import table_ddl
from store_manager.schema.runner import SyncOptions
from store_manager.schema.steps import Plan
from store_manager.schema.syncs import sync
from store_manager.schema.tables import declared_tables, table_id
from tests.support.database.keyspaces import used
from tests.support.plugins.seeds import unique_suffix
from tests.support.waiting import until

if TYPE_CHECKING:
    from collections.abc import Iterator

    from store_manager.models import StoreModel
    from store_manager.settings import Settings

MIGRATIONS = Path(__file__).parents[3] / "migrations"

SMALL = (Claim, Stock, StockOperation, StockMovement)
"""Two tables, one of which three Models share: enough where the number of tables does not matter."""

ROWS: dict[str, Any] = {
    "bigint": 7,
    "blob": b"seven",
    "boolean": True,
    "date": "2026-11-22",
    "decimal": Decimal("1.50"),
    "double": 1.5,
    "int": 7,
    "varint": 7,
    "list<text>": ["seven"],
    "list<frozen<list<text>>>": [["size", "7"]],
    "list<uuid>": [uuid.UUID(int=7)],
    "map<bigint, frozen<map<uuid, decimal>>>": {7: {uuid.UUID(int=7): Decimal("1.50")}},
    "map<text, decimal>": {"north": Decimal("1.50")},
    "map<text, int>": {"north": 7},
    "set<text>": {"seven"},
    "map<smallint, text>": {7: "seven"},
    "map<text, text>": {"color": "black"},
    "map<text, timestamp>": {"PAID": datetime(2026, 11, 22, tzinfo=UTC)},
    "map<text, uuid>": {"seven": uuid.UUID(int=7)},
    "smallint": 7,
    "text": "seven",
    "timestamp": datetime(2026, 11, 22, tzinfo=UTC),
    "tinyint": 7,
    "uuid": uuid.UUID(int=7),
}
"""A value for each type of column that the Models use."""


@contextmanager
def new_keyspace(settings: Settings, database: Database) -> Iterator[Settings]:
    """Settings for a keyspace that does not exist and never has, which this connection uses; dropped in the end."""
    own = replace(settings, cassandra_keyspace=f"test_schema_{unique_suffix()}")
    with used(own, database.session):
        yield own
    database.raw.execute(f"DROP KEYSPACE IF EXISTS {own.cassandra_keyspace}")


def make_table(database: Database, model: type[StoreModel]) -> None:
    """Make the table of a Model of the test's own in the keyspace of the connection."""
    assert database.keyspace is not None
    for cql in table_ddl(database.keyspace, model, None):
        database.raw.execute(cql)


def drop_tables(database: Database, *models: type[StoreModel]) -> None:
    """Drop what `make_table` has made, so that the next file finds only the store's tables."""
    for model in models:
        database.raw.execute(f"DROP TABLE {database.keyspace}.{model._raw_column_family_name()}")


def make_value(cql_type: str, user_types: dict[str, Any]) -> Any:
    """Return a value of a type: that of `ROWS`, or a user type, list, map or tuple of such values."""
    if cql_type in ROWS:
        return ROWS[cql_type]
    outer, _, inner = cql_type.removesuffix(">").partition("<")
    if not inner:
        return tuple(make_value(field, user_types) for field in user_types[outer].field_types)
    if outer in ("map", "tuple"):
        parts = tuple(make_value(part, user_types) for part in inner.split(", ", 1 if outer == "map" else -1))
        return dict([parts]) if outer == "map" else parts
    return make_value(inner, user_types) if outer == "frozen" else [make_value(inner, user_types)]


def write_and_read_every_column(database: Database, keyspace: str, table: str) -> None:
    schema = database.cluster.metadata.keyspaces[keyspace]
    shape = schema.tables[table].columns
    names = [f'"{name}"' for name in shape]
    values = [make_value(column.cql_type, schema.user_types) for column in shape.values()]
    markers = ", ".join("?" * len(names))
    written = f"INSERT INTO {keyspace}.{table} ({', '.join(names)}) VALUES ({markers})"
    database.raw.execute(database.raw.prepare(written), values)
    (row,) = database.raw.execute(f"SELECT {', '.join(names)} FROM {keyspace}.{table}")
    assert None not in row.values()


def find_ids(database: Database, keyspace: str) -> set[tuple[str, uuid.UUID]]:
    """Return the id of each of the store's tables on every node, which keeps a schema of its own, and may be away."""
    until(lambda: all(host.is_up for host in database.cluster.metadata.all_hosts()), "no node is away")
    query = f"SELECT table_name, id FROM system_schema.tables WHERE keyspace_name = '{keyspace}'"
    hosts = database.cluster.metadata.all_hosts()
    rows = [row for host in hosts for row in database.raw.execute(query, host=host)]
    return {(row["table_name"], row["id"]) for row in rows if not row["table_name"].startswith("schema_")}


def sync_at_once(database: Database, comers: list[Settings]) -> None:
    connections = [open_database(comer) for comer in comers]
    try:
        with ThreadPoolExecutor(len(comers)) as pool:
            list(pool.map(sync_and_know, connections, comers))
        for connection in connections:
            assert plan(connection, comers[0], SMALL) == Plan()
    finally:
        for connection in connections:
            connection.close()
    keyspace = comers[0].cassandra_keyspace
    assert find_ids(database, keyspace) == {(name, table_id(keyspace, name)) for name in ("claims", "stocks")}
    plan(database, comers[0], SMALL)
    for table in ("claims", "stocks"):
        write_and_read_every_column(database, keyspace, table)


def sync_and_know(database: Database, own: Settings) -> None:
    sync(database, own, SMALL)
    known = database.cluster.metadata.keyspaces[own.cassandra_keyspace].tables
    assert {table.name for table in declared_tables(SMALL)} <= known.keys(), "what another one made is not known here"


def migrate(database: Database, settings: Settings, number: str) -> None:
    """Run one of the store's own migrations, without the lock and the checkpoints of a sync."""
    [migration] = [one for one in read_migrations(MIGRATIONS) if one.name.startswith(number)]
    runner = Mock(database=database, settings=settings, options=SyncOptions())
    checkpoints = Mock(migration=migration.name, find_parts=lambda *_: {}, is_done=lambda _: False)
    migration.migrate(Migrating(migration.name, runner, checkpoints))


@patch("store_manager.cli.schema.connect", open_database)  # other tests may have connected the Models
def run_cli(own: Settings, *arguments: str) -> Any:
    environment = {
        "CASSANDRA_HOSTS": ",".join(own.cassandra_hosts),
        "CASSANDRA_PORT": str(own.cassandra_port),
        "CASSANDRA_KEYSPACE": own.cassandra_keyspace,
        "CASSANDRA_REPLICATION_FACTOR": str(own.cassandra_replication_factor),
    }
    return CliRunner().invoke(main, ["schema", *arguments], env=environment)
