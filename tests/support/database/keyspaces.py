"""Empties the keyspace in use, and makes keyspaces beside it on the connection that this process has."""

from __future__ import annotations

import threading
from collections import defaultdict
from contextlib import contextmanager
from dataclasses import replace
from typing import TYPE_CHECKING, Any

from cassandra.cqlengine.connection import get_session

from store_manager.dao import caches
from store_manager.dao import consignments as consignment_rows
from store_manager.dao import intents as intent_rows
from store_manager.dao import journal as journal_rows
from store_manager.dao import listings as listing_rows
from store_manager.dao import metadata as metadata_rows
from store_manager.models import MODELS
from store_manager.services.indexes import busy_days
from store_manager.services.shop import currencies, minimums
from store_manager.services.stock import balances
from store_manager.services.system import past_upgrades, upgrades
from store_manager.utils import parallel
from tests.support.database import kept_node
from tests.support.database.cassandra_fixtures import sync_new_keyspace
from tests.support.plugins.seeds import unique_suffix
from tests.support.waiting import PATIENCE_S, until

if TYPE_CHECKING:
    from collections.abc import Iterator

    from store_manager.database.connections import Database
    from store_manager.database.sessions import PreparingSession
    from store_manager.settings import Settings
    from tests.support.database.cassandra_fixtures import Place

_prepared: defaultdict[str, dict[str, Any]] = defaultdict(dict)
"""The prepared statements of each keyspace: the same text stands for another table there."""

_synced_spares: set[str] = set()


@contextmanager
def own_keyspace(database: Database, settings: Settings, *, kept: bool = False) -> Iterator[Settings]:
    """Settings for a new keyspace with all tables and every statement prepared; dropped in the end unless `kept`."""
    own = replace(settings, cassandra_keyspace=f"own_{unique_suffix()}")
    with used(own):
        sync_new_keyspace(database, own)
        database.prepare()
    yield own
    if not kept:
        database.raw.execute(f"DROP KEYSPACE {own.cassandra_keyspace}", timeout=120)


@contextmanager
def spare_keyspace(database: Database, settings: Settings, cassandra: Place) -> Iterator[Settings]:
    """Settings for the second keyspace of this worker, with empty tables, such as a restore needs.

    All tests share it, because a new keyspace takes seconds. A test that changes the schema needs `own_keyspace`.
    """
    name = f"{settings.cassandra_keyspace}_spare"
    spare = replace(settings, cassandra_keyspace=name)
    with used(spare):
        if name not in _synced_spares:
            sync_new_keyspace(database, spare)
            _synced_spares.add(name)
        clear(database)
        forget_deletions(database)
        forget_upgrades()
    yield spare
    is_removed_with_node = cassandra.temporary or name.startswith(kept_node.PREFIX)
    if not is_removed_with_node:
        _synced_spares.remove(name)
        del _prepared[name]
        database.raw.execute(f"DROP KEYSPACE {name}", timeout=120)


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


def clear(database: Database) -> None:
    """Make the keyspace in use a store before its first start, of which this process remembers nothing.

    Tables are truncated, because a deletion would hide later rows with older timestamps, such as those of a test that
    travels to the past. Only the tables of the schema tools keep their rows. No node of this keyspace may die later.
    """
    finish_background_work()
    raw, keyspace = database.raw, get_session().keyspace
    options = raw.execute("SELECT durable_writes FROM system_schema.keyspaces WHERE keyspace_name = %s", [keyspace])
    if options.one()["durable_writes"]:  # a node would flush each table first, which takes four times as long
        raw.execute(f"ALTER KEYSPACE {keyspace} WITH durable_writes = false", timeout=PATIENCE_S)
    truncate(database, keyspace, [model.__table_name__ for model in MODELS])
    caches.forget()


def truncate(database: Database, keyspace: str, names: list[str]) -> None:
    """Empty those of these tables that have rows."""
    raw, tables = database.raw, [f"{keyspace}.{name}" for name in names]
    first_rows = {table: raw.execute_async(f"SELECT * FROM {table} LIMIT 1") for table in tables}
    filled = [table for table, rows in first_rows.items() if list(rows.result())]
    _truncate_all(raw, filled)


def forget_deletions(database: Database) -> None:
    """Also truncate the tables without rows. A deletion of an earlier run would hide a row of this one with its id."""
    raw, keyspace = database.raw, get_session().keyspace
    tables = [f"{keyspace}.{model.__table_name__}" for model in MODELS]
    _truncate_all(raw, tables)


def _truncate_all(raw: Any, tables: list[str]) -> None:
    for truncation in [raw.execute_async(f"TRUNCATE {table}", timeout=PATIENCE_S) for table in tables]:
        truncation.result()


def reset(database: Database) -> None:
    """Make the keyspace in use an empty store that has started, so its first request costs no more than the others."""
    clear(database)
    forget_upgrades()
    currencies.fix(currencies.DEFAULT)


def forget_upgrades() -> None:
    """Make the keyspace in use a store that this release has created."""
    is_new = upgrades.read() and metadata_rows.was_created_after(minimums.MIGRATION)
    if not is_new or past_upgrades.list_unrecorded():  # a test has applied migrations
        from tests.support.upgrades import make_new  # noqa: PLC0415 - pytest has to load its plugins first

        make_new()


def finish_background_work() -> None:
    """Wait for what requests have left to other threads of this process."""
    for thread in threading.enumerate():
        if thread.name == "webhook":
            thread.join()
    until(lambda: not balances.GROUP_COMMITS._queues, "the stock writers have finished")
    drains = balances.GROUP_COMMITS._archiver
    pools = drains._pool, parallel._pool("parallel")
    drains._pool = type(drains)()._pool
    parallel._pool.cache_clear()
    for pool in pools:
        pool.shutdown()


def forget_buckets() -> None:
    """Announce every bucket again, in every keyspace: a drill calls this while it has no connection."""
    journal_rows.announced.by_keyspace.clear()
    busy_days._announced.by_keyspace.clear()
    busy_days._counts.by_keyspace.clear()
    for table in (*vars(listing_rows).values(), intent_rows.INTENTS, consignment_rows.LISTING):
        if isinstance(table, listing_rows.ListingTable):
            table.announced.by_keyspace.clear()
