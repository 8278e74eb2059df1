"""Keyspaces beside the one of the run, on the connection that this process has: for tests that look at whole stores."""

from __future__ import annotations

from collections import defaultdict
from contextlib import contextmanager
from dataclasses import replace
from typing import TYPE_CHECKING, Any
from uuid import uuid4

from cassandra.cqlengine.connection import get_session

from store_manager.dao import consignments, intents, journal, listings
from store_manager.services.indexes import busy_days
from tests.support.places import sync_new_keyspace

if TYPE_CHECKING:
    from collections.abc import Iterator

    from store_manager.database.connections import Database
    from store_manager.database.sessions import PreparingSession
    from store_manager.settings import Settings

_prepared: defaultdict[str, dict[str, Any]] = defaultdict(dict)
"""The prepared statements of each keyspace: the same text stands for another table there."""


@contextmanager
def own_keyspace(database: Database, settings: Settings, *, kept: bool = False) -> Iterator[Settings]:
    """Settings for a new keyspace with all tables and every statement prepared; dropped in the end unless `kept`."""
    own = replace(settings, cassandra_keyspace=f"own_{uuid4().hex[:12]}")
    with used(own):
        sync_new_keyspace(database, own)
        database.prepare()
    yield own
    if not kept:
        database.raw.execute(f"DROP KEYSPACE {own.cassandra_keyspace}")


@contextmanager
def used(own: Settings, session: PreparingSession | None = None) -> Iterator[None]:
    """Let the DAOs use this keyspace, or the schema tools on a session of their own."""
    session = session or get_session()
    before = session.keyspace, session._prepared
    session.keyspace, session._prepared = own.cassandra_keyspace, _prepared[own.cassandra_keyspace]
    forget_buckets()
    try:
        yield
    finally:
        session.keyspace, session._prepared = before


def clear(database: Database, keyspace: str, *, kept: str = "schema_") -> None:
    """Leave no row in the tables whose names do not begin with `kept`: an audit looks at a whole keyspace.

    Each partition is deleted. To truncate a table, a node writes to its disk, which takes as long as some tests. The
    lists of low stock stay: a new product is listed there as of some minutes ago, so its rows would be deleted, too.
    """
    raw = database.raw
    keys = {
        f"{keyspace}.{name}": [column.name for column in table.partition_key]
        for name, table in raw.cluster.metadata.keyspaces[keyspace].tables.items()
        if not name.startswith((kept, "low_stock"))
    }
    found = [
        (table, key, raw.execute_async(f"SELECT DISTINCT {', '.join(key)} FROM {table}")) for table, key in keys.items()
    ]
    deleted = [
        raw.execute_async(f"DELETE FROM {table} WHERE {' AND '.join(f'{name} = %({name})s' for name in key)}", row)
        for table, key, partitions in found
        for row in partitions.result()
    ]
    for one in deleted:
        one.result()


def forget_buckets() -> None:
    """Announce every bucket again: a test may have emptied the directories."""
    journal.announced.clear()
    busy_days._announced.clear()
    busy_days._counts.clear()
    for table in (*vars(listings).values(), intents.INTENTS, consignments.LISTING):
        if isinstance(table, listings.ListingTable):
            table.announced.clear()
