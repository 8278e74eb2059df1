"""Notes when each table was last written, so that a backup follows soon, and copies only those tables (ADR 021).

The session notes every write before it sends it. So no caller can forget that, and no crash loses it. Code whose writes
need no backup of their own, such as a sale that its till can bring back, says so with `deferring`.

A note is a metadata entry. A process writes that of a table at most once in `NOTE_EVERY`.
"""

from __future__ import annotations

import re
from contextlib import contextmanager, suppress
from datetime import datetime, timedelta
from functools import lru_cache
from typing import TYPE_CHECKING

from cassandra.cqlengine.connection import get_session

from store_manager import clocks
from store_manager.database import context
from store_manager.database.statements import Statement
from store_manager.errors import StoreError

if TYPE_CHECKING:
    from collections.abc import Callable, Iterable, Iterator

    from store_manager.database.statements import BatchPart

NOTE_EVERY = timedelta(seconds=10)

ANY_TABLE = "any table"
"""Each note is also written under this name."""

NEVER_NOTED = frozenset(
    {
        *("order_intents", "order_intent_directory", "recovery_marks", "busy_days", "low_stock", "stock_ledger"),
        *("order_listing", "open_order_listing", "user_order_listing", "order_numbers", "order_search_terms"),
        *("order_listing_directory", "open_order_listing_directory", "user_order_listing_directory"),
        *("sales_sums", "large_sales_sums", "location_sums", "journal_sums", "valuations", "closed_stock_sums"),
        *("product_digests", "leases", "repairs", "backup_chains", "planned_changes"),
    }
)
"""These tables only accompany the writes to others, or no backup has them."""

DEFERRABLE = frozenset(
    {"orders", "stocks", "shifts", "journal", "gift_cards", "changes", "reduced_labels", "webhooks", "store_facts"}
)
"""The tables whose notes `deferring` holds back. Every increment looks at these, with or without a note."""

is_enabled = True

_WRITTEN_TABLE = re.compile(r'(?:INSERT INTO|UPDATE|FROM) \S+?\."?(\w+)')
_WRITE = Statement("INSERT INTO {keyspace}.store_facts (name, value) VALUES (?, ?)")
_FIND = Statement("SELECT value FROM {keyspace}.store_facts WHERE name = ?")


class WorkNotes:
    """The notes that one session has written."""

    def __init__(self, send_batch: Callable[[list[BatchPart]], object]) -> None:
        self._send_batch = send_batch
        self._noted_at: dict[str, datetime] = {}

    def note_statements(self, texts: Iterable[str]) -> None:
        """Note the tables of writes that are about to be sent."""
        self.note(set[str]().union(*map(_list_tables, texts)))

    def note(self, tables: set[str]) -> None:
        """Note that these tables are written now. If that fails, the next write to them tries again.

        Consistency: the write level. Idempotent. Partitions: one for each table that is due.
        """
        terms = context.current()
        if terms.deferred_tables is not None:
            terms.deferred_tables.update(tables & DEFERRABLE)
            tables = tables - DEFERRABLE
        if not (tables and is_enabled):
            return
        now = clocks.now()
        due = [table for table in tables if not now - NOTE_EVERY < self._noted_at.get(table, datetime.min) <= now]  # noqa: DTZ901 - naive UTC
        if not due:
            return
        parts = [(_WRITE, [_name_of(table), now.isoformat()]) for table in (ANY_TABLE, *due)]
        apart = context.statements(outcome=None, resends=None, stats=None, traced=None)
        with suppress(StoreError), apart, deferring():
            self._send_batch(parts)
            self._noted_at |= dict.fromkeys(due, now)


@contextmanager
def deferring() -> Iterator[set[str]]:
    """Hold back the notes of the `DEFERRABLE` tables, and yield those that the block has written."""
    tables: set[str] = set()
    with context.statements(deferred_tables=tables):
        yield tables


def note(tables: set[str]) -> None:
    """Note writes that were deferred, or that another thread has sent."""
    if tables and is_enabled:
        get_session().work_notes.note(tables)


def find_end(table: str = ANY_TABLE) -> datetime | None:
    """Return the time after which no noted write to a table has begun (naive UTC), or None if there is no note.

    Consistency: the read level. Idempotent. Partition: that of the note.
    """
    row = get_session().execute(_FIND, [_name_of(table)]).one()
    return datetime.fromisoformat(row["value"]) + NOTE_EVERY if row else None


def _name_of(table: str) -> str:
    return f"last_write to {table}"


@lru_cache(maxsize=1024)
def _list_tables(cql: str) -> frozenset[str]:
    """Return the noted tables of a write or a batch. Changes of the schema, and their records, have none."""
    return frozenset(name for name in _WRITTEN_TABLE.findall(cql) if not name.startswith("schema_")) - NEVER_NOTED
