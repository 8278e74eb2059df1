"""The lists of products with few available units, newest first. The services decide which list has which product."""

from __future__ import annotations

from datetime import datetime, timedelta
from typing import TYPE_CHECKING

from cassandra import ConsistencyLevel
from cassandra.query import UNSET_VALUE

from store_manager.dao import chunks, shared_writes
from store_manager.dao import indexes as index_rows
from store_manager.dao.indexes import SETTLED_S, IndexRow, IndexTable, microseconds_of
from store_manager.dao.listings import Entry, Walk, position_of
from store_manager.database.queries import param, params, prepare
from store_manager.errors import DatabaseUnavailable, OutcomeUnknown
from store_manager.models.products import LowStock

if TYPE_CHECKING:
    from collections.abc import Iterable

    from store_manager.models.products import Product

SHARDS = 16
"""Over how many partitions a list is spread."""

MAX_KEYS = 50
"""How many rows one statement removes."""

MAX_PARTS = 8
"""How many partitions one batch writes to: of more than ten, Cassandra would warn."""

TABLE = IndexTable(LowStock)
_REMOVE = prepare(
    LowStock.objects.filter(**params("scope", "shard"), position__in=param("positions")).timestamp(param()).delete()
)
_WALK = prepare(
    LowStock.objects.filter(scope=param(), shard__in=list(range(SHARDS)))
    .filter(position__gt=param("after"), position__lt=param("before"))
    .only(["position", "key"])
    .order_by("-position")
    .per_partition_limit(param("limit"))
    .limit(param())
)


def rows_of(product: Product, scopes: Iterable[str]) -> list[IndexRow]:
    """Return the rows of a product in these lists; none if it lacks its time of creation, which the audit reports."""
    key, at = product.product_id, product.created_at
    return [IndexRow(TABLE, (scope, key.int % SHARDS, position_of(key, at), key)) for scope in scopes if at is not None]


def add(rows: list[IndexRow]) -> None:
    """Put a product into lists.

    Consistency: the write level. Where too few of a list's replicas respond for that, one has to do, and the others get
    a hint: a sale shall not fail for want of a list. Idempotent. Partitions: (scope, shard) of each.
    """
    try:
        index_rows.add(rows)
    except DatabaseUnavailable, OutcomeUnknown:
        for row in rows:
            TABLE.add.run(**row.primary_key, key=row.key, timestamp=UNSET_VALUE, level=ConsistencyLevel.LOCAL_ONE)


def remove(rows: Iterable[IndexRow], *, known_at: datetime) -> None:
    """Remove rows that did not belong in their lists by what was known at a time (naive UTC).

    It has no effect on rows that were written less than `SETTLED_S` before: a change that is under way may need them.
    Consistency: the write level. Idempotent. Partitions: (scope, shard) of each, `MAX_KEYS` products a statement.
    """
    written_before = microseconds_of(known_at - timedelta(seconds=SETTLED_S))
    by_partition: dict[tuple[str, int], list[str]] = {}
    for _, (scope, shard, position, _) in rows:
        by_partition.setdefault((scope, shard), []).append(position)
    parts = [
        _REMOVE.part(scope=scope, shard=shard, positions=some, timestamp=written_before)
        for (scope, shard), positions in by_partition.items()
        for some in chunks.split(positions, MAX_KEYS)
    ]
    for first in range(0, len(parts), MAX_PARTS):
        shared_writes.send(parts[first : first + MAX_PARTS])


def walk(scope: str, *, after: str, before: str, limit: int) -> Walk:
    """Return up to `limit` products of a list between two positions, newest first.

    The read also passes one tombstone for each product that left the list within `gc_grace_seconds`, as a new product
    does at its first count. Cassandra warns of 1,000 tombstones in a shard and refuses 100,000.
    Consistency: the read level. Idempotent. Partitions: each (scope, shard), by one statement.
    """
    found = [Entry(**row) for row in _WALK.rows(scope=scope, after=after, before=before, limit=limit)]
    return Walk(found, found[-1].position if len(found) == limit else None)
