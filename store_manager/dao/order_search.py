"""The search index of orders. `store_manager.services.indexes.order_search` decides which terms an order has."""

from __future__ import annotations

import hashlib
from typing import TYPE_CHECKING

from store_manager import clocks
from store_manager.dao import listings as listing_rows
from store_manager.dao.indexes import MAX_SHARED_PARTITIONS, IndexRow, IndexTable
from store_manager.database.queries import param, prepare
from store_manager.models.order_search import OrderSearchTerm

if TYPE_CHECKING:
    from collections.abc import Iterable
    from datetime import datetime
    from uuid import UUID

FIRST_YEAR = 2026
"""Its partitions also have all earlier orders."""

TABLE = IndexTable(OrderSearchTerm, batch_rows=MAX_SHARED_PARTITIONS)

_BETWEEN = OrderSearchTerm.objects.filter(
    digest__in=param("digests"), year__in=param("years"), position__gt=param("after"), position__lt=param("before")
).only(["position", "key"])
_WALKS = {order: prepare(_BETWEEN.order_by(f"{order}position").limit(param())) for order in listing_rows.ORDERS_OF_TIME}


def _digest_of(term: str) -> str:
    return hashlib.blake2s(term.encode(), digest_size=8).hexdigest()


def rows_of(order_id: UUID, created_at: datetime, terms: Iterable[str]) -> list[IndexRow]:
    """Return the rows by which an order is found under these terms."""
    year, position = max(created_at.year, FIRST_YEAR), listing_rows.position_of(order_id, created_at)
    return [IndexRow(TABLE, (_digest_of(term), year, position, order_id)) for term in terms]


def walk(terms: Iterable[str], *, after: str, before: str, limit: int, oldest_first: bool) -> listing_rows.Walk:
    """Return the next entries of any of these terms, as `listing_rows.walk` does. An order may have several.

    Consistency: the read level. Idempotent. Partitions: each (digest, year), by one statement.
    """
    years = [FIRST_YEAR, *range(FIRST_YEAR + 1, (clocks.now() + clocks.WORST_SKEW).year + 1)]
    query = _WALKS[listing_rows.OLDEST_FIRST if oldest_first else listing_rows.NEWEST_FIRST]
    rows = query.all(digests=list(map(_digest_of, terms)), years=years, after=after, before=before, limit=limit + 1)
    entries = [listing_rows.Entry(row.position, row.key) for row in rows[:limit]]
    return listing_rows.Walk(entries, entries[-1].position if len(rows) > limit else None)
