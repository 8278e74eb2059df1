"""Listings: what others write is found, and entries that were removed in masses are passed over."""

from __future__ import annotations

import re
import uuid
from datetime import datetime, timedelta
from typing import TYPE_CHECKING

from store_manager import clocks
from store_manager.dao import indexes as index_rows
from store_manager.dao import listings as listing_rows
from store_manager.database.queries import run_batch
from tests.support.database.statements import counted

if TYPE_CHECKING:
    import pytest

    from store_manager.database.connections import Database

CREATED_AT = datetime(2026, 11, 22, 3)  # noqa: DTZ001 - naive UTC, as the store keeps it


def count_tombstones(database: Database, scope: str) -> int:
    """Return over how many deletions Cassandra has to read for the newest entries of a shard."""
    table, where = f"{database.keyspace}.product_listing", f"scope = '{scope}' AND day = '2026-11-22' AND shard = 0"
    cql = f"SELECT key FROM {table} WHERE {where}"
    events = database.raw.execute(cql, trace=True).get_query_trace(max_wait_sec=10).events
    found = [re.search(r"and (\d+) tombstone", event.description) for event in events]
    return max(int(one[1]) for one in found if one)


def test_entries_that_were_removed_in_masses_are_passed_over_by_a_read(
    database: Database, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(listing_rows, "SETTLED_S", 0)
    scope = uuid.uuid4().hex
    keys = [uuid.UUID(int=uuid.uuid4().int // 8 * 8) for _ in range(200)]  # all in one shard
    moments = [CREATED_AT + timedelta(seconds=number) for number in range(len(keys))]
    rows = {key: listing_rows.PRODUCTS.row(scope, key, at) for key, at in zip(keys, moments, strict=True)}
    index_rows.add(list(rows.values()))
    kept = keys[50]
    index_rows.remove([row for key, row in rows.items() if key != kept])
    assert count_tombstones(database, scope) > 100
    monkeypatch.setattr(listing_rows, "MERGE_EVERY", 1)
    index_rows.remove([rows[keys[10]]])
    index_rows.remove([rows[keys[190]]])
    assert count_tombstones(database, scope) <= 4
    assert [entry.key for entry in listing_rows.walk(listing_rows.PRODUCTS, scope, limit=10).entries] == [kept]
    index_rows.add([rows[keys[0]]])
    assert len(listing_rows.walk(listing_rows.PRODUCTS, scope, limit=10).entries) == 2, (
        "what is listed again later is there"
    )


def list_by_another_process(scope: str, at: datetime) -> uuid.UUID:
    table, key = listing_rows.PRODUCTS, uuid.uuid4()
    day, shard = listing_rows.bucket_of(table, key, at)
    run_batch([table.announce.part(scope=scope, day=day, shard=shard), table.row(scope, key, at).addition()])
    return key


def test_a_first_page_has_what_is_new_though_the_days_of_the_listing_are_remembered(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    scope, now = uuid.uuid4().hex, clocks.now()

    def read_first_page() -> tuple[list[uuid.UUID], int]:
        with counted() as used:
            walk = listing_rows.walk(listing_rows.PRODUCTS, scope, limit=10)
        return [entry.key for entry in walk.entries], used.statements

    old = list_by_another_process(scope, now - timedelta(days=9))
    assert read_first_page() == ([old], 2)
    new = list_by_another_process(scope, now)
    assert read_first_page() == ([new, old], 1)
    repaired = list_by_another_process(scope, now - timedelta(days=5))
    monkeypatch.setattr(listing_rows, "REMEMBERED_S", 0)
    assert read_first_page() == ([new, repaired, old], 2)
    monkeypatch.undo()
    mine = uuid.uuid4()
    index_rows.add([listing_rows.PRODUCTS.row(scope, mine, now - timedelta(days=7))])
    assert read_first_page() == ([new, repaired, mine, old], 2)
