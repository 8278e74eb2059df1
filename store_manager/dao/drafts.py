"""Writes the draft of a product and its first stock without a condition, at the oldest timestamp (ADR 006).

Every conditional write and every deletion overrides such a write, in any order of arrival and whatever the clocks say.
Two copies of it are merged cell by cell, so the caller must give the same values each time.
"""

from __future__ import annotations

from typing import TYPE_CHECKING

from cassandra.cqlengine.connection import get_session

from store_manager.database.queries import param, prepare, run_batch
from store_manager.models.products import Product
from store_manager.models.stocks import DONE_TTL_S, Stock, StockMovement, StockOperation

if TYPE_CHECKING:
    from store_manager.dao.stocks import StockChange

OLDEST = 1
"""The timestamp of the write, in microseconds."""

_DRAFT = prepare(Product.objects.timestamp(param()).insert())
_HEAD = prepare(Stock.objects.timestamp(param()).insert())
_MOVEMENT = prepare(StockMovement.objects.timestamp(param()).insert())
_OPERATION = prepare(StockOperation.objects.timestamp(param()).ttl(param()).insert())


def are_possible() -> bool:
    """Tell whether the configured levels let every serial read see an acknowledged plain write."""
    return bool(get_session().serial_reads_see_writes)


def write(draft: Product, stock: tuple[Stock, StockChange] | None) -> Product:
    """Write a draft, and its balance with the count that made it; return the draft as a read would.

    Cassandra gives the items of a list new keys in each copy, so two copies double them. Readers drop the repetitions,
    and the write that activates the draft replaces its lists. A copy of version 1.5.0 has other JSON texts. The
    constant of this one wins, because it sorts after them.

    Consistency: the write level. Idempotent. Partition: (product_id) in both tables, so a replica has all or nothing.
    """
    parts = [_DRAFT.part(draft, timestamp=OLDEST)]
    if stock is not None:
        head, count = stock
        parts += [_HEAD.part(head, timestamp=OLDEST), _MOVEMENT.part(count.movement, timestamp=OLDEST)]
        parts.append(_OPERATION.part(count.operation, timestamp=OLDEST, ttl=DONE_TTL_S))
    run_batch(parts)
    return draft
