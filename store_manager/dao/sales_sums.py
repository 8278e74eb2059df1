"""The sums of what was sold, and the orders from which they are made. The services decide which sums are valid."""

from __future__ import annotations

from datetime import datetime
from itertools import count, groupby
from operator import attrgetter
from typing import TYPE_CHECKING, Any, NamedTuple

from store_manager.dao import chunks, listings, orders
from store_manager.dao.indexes import microseconds_of
from store_manager.database.queries import BatchPart, param, params, prepare, run_batch
from store_manager.models.orders import Order, OrderListing, OrderListingDirectory, OrderRow
from store_manager.models.sales import LARGE, MAX_SMALL_BYTES, PARTS_PER_GROUP, LargeSalesSum, SalesSum

if TYPE_CHECKING:
    from collections.abc import Iterable, Sequence
    from datetime import date
    from uuid import UUID


MAX_KEYS = 50
"""How many orders one statement reads."""

MAX_DAYS = 8
"""The listing of how many days one statement reads."""

MAX_BATCH_BYTES = 30_000
"""Cassandra refuses a batch of 50 KB, unless it is a single row, or all of one partition."""

ROWS_PER_BATCH = 24
ROWS_PER_PAGE = 100
"""How many rows of sums are written and read together: each may have some 100 KB."""

LARGE_ROWS_PER_PAGE = 4

NO_LIMIT = 2**31 - 1

TIME_LENGTH = len("2026-11-22T12:00:00.000")
"""The part of a position in a listing that is the time."""

SALE_COLUMNS = (
    *("terms", "currency", "reached_by"),
    *("order_id", "line", "status", "user_id", "order_total", "updated_at", "settled"),
    *("product_id", "sku", "name", "quantity", "total", "transfers", "pricing", "version", "stock_values"),
)
"""The columns of an order that the sums are made of."""

_PLACE = ("length", "span", "dimension", "start")

_FIND = prepare(
    SalesSum.objects.filter(length=param(), span__in=param("spans"), dimension=param())
    .filter(start__gte=param("start"), start__lt=param("end"))
    .defer(["length", "span", "dimension"])
)
_KEEP = prepare(SalesSum.objects.timestamp(param()).insert(*_PLACE, "part", "parts", "tally", "summed_at"))
_FIND_LARGE = prepare(LargeSalesSum.objects.filter(**params("length", "dimension", "start", "part_group")))
_KEEP_LARGE = prepare(LargeSalesSum.objects.timestamp(param()).insert())
_NOTE_CHANGE = prepare(SalesSum.objects.timestamp(param()).insert(*_PLACE, "changed_at", part=0))
_ORDER_IDS = prepare(
    OrderListing.objects.filter(scope=listings.ALL, day__in=param("days"), shard__in=param("shards"))
    .filter(position__gte=param("start"), position__lt=param("end"))
    .only(["position", "key"])
    .limit(param())
)
_SALES = prepare(
    OrderRow.objects.filter(order_id__in=param("ids")).only(SALE_COLUMNS).per_partition_limit(orders.FIRST_ROWS)
)
_DAYS = prepare(
    OrderListingDirectory.objects.filter(scope=listings.ALL, day__gte=param("first"), day__lte=param("last"))
    .only(["day"])
    .group_by("scope", "day")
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

    A large sum has the tally `LARGE`: `find_large` reads it.
    Consistency: the read level. Idempotent. Partitions: each (length, span).
    """
    rows = _FIND.rows(
        length=length, spans=list(spans), dimension=dimension, start=start, end=end, fetch_size=ROWS_PER_PAGE
    )
    return {start: list(parts) for start, parts in groupby(map(_FIND.make, rows), key=attrgetter("start"))}


def find_large(place: Place, summed_at: datetime) -> list[str]:
    """Return the parts of the large sum that was read at this time; none if another sum has replaced one of them.

    Consistency: the read level. Idempotent. Partitions: each (length, dimension, start, part_group) of the sum.
    """
    tallies: list[str] = []
    for group in count():
        for row in _FIND_LARGE.rows(**_large_key(place, group), fetch_size=LARGE_ROWS_PER_PAGE):
            if row["summed_at"] != summed_at or row["part"] != len(tallies):
                return []
            tallies.append(row["tally"])
            if len(tallies) == row["parts"]:
                return tallies
        if len(tallies) < (group + 1) * PARTS_PER_GROUP:
            break
    return []


def _large_key(place: Place, group: int) -> dict[str, Any]:
    dimension = f"{place.dimension} 2"  # servers of version 1.0.0 look under the plain name, and could not read these
    return {"length": place.length, "dimension": dimension, "start": place.start, "part_group": group}


def keep(sums: Iterable[tuple[Place, Sequence[str]]], *, summed_at: datetime) -> None:
    """Store sums, each in parts, whose orders were read from `summed_at` on (naive UTC), over older ones.

    Consistency: the write level. Idempotent. Partitions: those of a large sum, then (length, span) of each.
    """
    written_us = microseconds_of(summed_at)
    batch: list[BatchPart] = []
    size = 0
    for place, parts in sums:
        row = SalesSum(**place._asdict(), part=0, parts=0, tally=parts[0], summed_at=summed_at)
        if len(parts) > 1 or len(parts[0].encode()) > MAX_SMALL_BYTES:
            row.tally = LARGE
            for number, tally in enumerate(parts):
                values: dict[str, Any] = {"part": number, "parts": len(parts), "tally": tally, "summed_at": summed_at}
                _KEEP_LARGE.run(**_large_key(place, number // PARTS_PER_GROUP), **values, timestamp=written_us)
        size += len(row.tally.encode())
        if batch and (size > MAX_BATCH_BYTES or len(batch) == ROWS_PER_BATCH):
            run_batch(batch)
            batch, size = [], len(row.tally.encode())
        batch.append(_KEEP.part(row, timestamp=written_us))
    if batch:
        run_batch(batch)


def note_change(places: Iterable[Place], *, changed_at: datetime) -> None:
    """Note that sales of these periods have changed (naive UTC); the latest time stays.

    Consistency: the write level. Idempotent. Partitions: (length, span) of each.
    """
    written_us = microseconds_of(changed_at)
    run_batch(_NOTE_CHANGE.part(**place._asdict(), changed_at=changed_at, timestamp=written_us) for place in places)


def find_days(first: date, last: date) -> set[date]:
    """Return the days (UTC) from `first` to `last` that have orders.

    Consistency: the read level. Idempotent. Partition: the directory's (scope).
    """
    return {row.day for row in _DAYS.all(first=first, last=last)}


def list_orders(days: Iterable[date], start: datetime, end: datetime, limit: int) -> list[tuple[UUID, datetime]]:
    """Return the orders of these days (UTC) that were placed from `start` until before `end`, with their times.

    All times are naive UTC. If there are more than `limit`, it returns any `limit` of them.
    Consistency: the read level. Idempotent. Partitions: the listing's (scope, day, shard), all shards of each day.
    """
    shards = list(range(listings.ORDERS.shards))
    first, after = listings.time_of(start), listings.time_of(end)
    rows = _ORDER_IDS.rows(days=list(days), shards=shards, start=first, end=after, limit=limit)
    return [(row["key"], datetime.fromisoformat(row["position"][:TIME_LENGTH])) for row in rows]


def find_orders(order_ids: Iterable[UUID]) -> list[Order]:
    """Return those of these orders that exist, with all lines, but only the `SALE_COLUMNS`.

    Consistency: the read level. Idempotent. Partitions: each (order_id), `MAX_KEYS` a statement.
    """
    return [
        orders.complete(tuple(lines))
        for ids in chunks.split(order_ids, MAX_KEYS)
        for _, lines in groupby(_SALES.all(ids=ids), key=attrgetter("order_id"))
    ]
