"""The sums of what was sold, and the orders from which they are made. The services decide which sums are valid."""

from __future__ import annotations

from datetime import datetime
from itertools import groupby
from operator import attrgetter
from typing import TYPE_CHECKING, Any, NamedTuple

from cassandra.cqlengine.connection import get_session

from store_manager.dao import chunks, listings
from store_manager.database.statements import declare, run_batch
from store_manager.models.orders import Order, OrderListing, OrderListingDirectory, OrderRow
from store_manager.models.sales import SalesSum

if TYPE_CHECKING:
    from collections.abc import Iterable, Sequence
    from datetime import date
    from uuid import UUID

    from store_manager.database.statements import Statement

MAX_KEYS = 50
"""How many orders one statement reads."""

MAX_DAYS = 8
"""The listing of how many days one statement reads."""

MAX_BATCH_BYTES = 30_000
"""Cassandra refuses a batch of 50 KB, unless it is a single row, or all of one partition."""

ROWS_PER_BATCH = 24
ROWS_PER_PAGE = 100
"""How many rows of sums are written and read together: each may have some 100 KB."""

TIME_LENGTH = len("2026-11-22T12:00:00.000")
"""The part of a position in a listing that is the time."""

SALE_COLUMNS = (
    *("order_id", "line", "status", "user_id", "order_total", "updated_at", "settled"),
    *("product_id", "sku", "name", "quantity", "total", "transfers"),
)
"""The columns of an order that the sums are made of."""

_FIND = declare(
    SalesSum,
    "SELECT start, part, parts, tally, summed_at, changed_at FROM {table} "
    "WHERE length = ? AND span IN ? AND dimension = ? AND start >= ? AND start < ?",
)
_KEEP = declare(
    SalesSum,
    "INSERT INTO {table} (length, span, dimension, start, part, parts, tally, summed_at) "
    "VALUES (?, ?, ?, ?, ?, ?, ?, ?) USING TIMESTAMP ?",
)
_NOTE_CHANGE = declare(
    SalesSum,
    "INSERT INTO {table} (length, span, dimension, start, part, changed_at) VALUES (?, ?, ?, ?, 0, ?) "
    "USING TIMESTAMP ?",
)
_ORDER_IDS = declare(
    OrderListing,
    "SELECT position, key FROM {table} WHERE scope = ? AND day IN ? AND shard IN ? AND position >= ? AND position < ?",
)
_SALES = declare(OrderRow, "SELECT {columns} FROM {table} WHERE order_id IN ?", columns=SALE_COLUMNS)
_DAYS = declare(
    OrderListingDirectory, "SELECT day FROM {table} WHERE scope = ? AND day >= ? AND day <= ? GROUP BY scope, day"
)


class Place(NamedTuple):
    """Where the sum of a period is stored: its partition, its dimension and its start (naive UTC)."""

    length: str
    span: date
    dimension: str
    start: datetime


def find(
    length: str, spans: Iterable[date], dimension: str, start: datetime, end: datetime
) -> dict[datetime, list[SalesSum]]:
    """Return the parts of the stored sums that start from `start` until before `end`, by their start (naive UTC).

    Consistency: the read level. Idempotent. Partitions: each (length, span).
    """
    rows = get_session().execute(_FIND, [length, list(spans), dimension, start, end], fetch_size=ROWS_PER_PAGE)
    return {start: list(parts) for start, parts in groupby(map(_FIND.make, rows), key=attrgetter("start"))}


def keep(sums: Iterable[tuple[Place, Sequence[str]]], *, summed_at: datetime) -> None:
    """Store sums, each in parts, whose orders were read from `summed_at` on (naive UTC), over older ones.

    Consistency: the write level. Idempotent. Partitions: (length, span) of each.
    """
    written_us = listings.microseconds_of(summed_at)
    batch: list[tuple[Statement, list[Any]]] = []
    size = 0
    for place, parts in sums:
        for number, tally in enumerate(parts):
            size += len(tally.encode())
            if batch and (size > MAX_BATCH_BYTES or len(batch) == ROWS_PER_BATCH):
                run_batch(batch)
                batch, size = [], len(tally.encode())
            batch.append((_KEEP, [*place, number, len(parts), tally, summed_at, written_us]))
    if batch:
        run_batch(batch)


def note_change(places: Iterable[Place], *, changed_at: datetime) -> None:
    """Note that sales of these periods have changed (naive UTC); the latest time stays.

    Consistency: the write level. Idempotent. Partitions: (length, span) of each.
    """
    written_us = listings.microseconds_of(changed_at)
    run_batch((_NOTE_CHANGE, [*place, changed_at, written_us]) for place in places)


def find_days(first: date, last: date) -> set[date]:
    """Return the days (UTC) from `first` to `last` that have orders.

    Consistency: the read level. Idempotent. Partition: the directory's (scope).
    """
    return {row.day for row in _DAYS.all(listings.ALL, first, last)}


def list_orders(days: Iterable[date], start: datetime, end: datetime) -> dict[UUID, datetime]:
    """Return the orders of these days (UTC) that were placed from `start` until before `end`, with their times.

    All times are naive UTC.
    Consistency: the read level. Idempotent. Partitions: the listing's (scope, day, shard), all shards of each day.
    """
    shards = list(range(listings.ORDERS.shards))
    rows = _ORDER_IDS.rows(listings.ALL, list(days), shards, listings.time_of(start), listings.time_of(end))
    return {row["key"]: datetime.fromisoformat(row["position"][:TIME_LENGTH]) for row in rows}


def find_orders(order_ids: Iterable[UUID]) -> list[Order]:
    """Return those of these orders that exist, with all lines, but only the `SALE_COLUMNS`.

    Consistency: the read level. Idempotent. Partitions: each (order_id), `MAX_KEYS` a statement.
    """
    return [
        Order(tuple(lines))
        for ids in chunks.split(order_ids, MAX_KEYS)
        for _, lines in groupby(_SALES.all(ids), key=attrgetter("order_id"))
    ]
