"""Keeps late writes out of products, customers and stocks.

Their intents name the version that a write replaces. If the row still has that version, the write may be on its way.
"""

from __future__ import annotations

from typing import TYPE_CHECKING

from store_manager.dao import intents as intent_rows
from store_manager.dao import stocks as stock_rows
from store_manager.models.claims import ResourceState
from store_manager.models.stocks import StockPlace
from store_manager.services.stock import balances
from store_manager.services.unique_values import lookups

if TYPE_CHECKING:
    from store_manager.models.base import UniqueModel
    from store_manager.models.orders import OrderIntent
    from store_manager.services.unique_values.resources import UniqueResource

MAX_REPEATS = 20
"""How often the intent of a first count is written again while there is no stock: for ten minutes or more."""


def fence_resources[RowT: UniqueModel](resource: UniqueResource[RowT], found: list[OrderIntent]) -> None:
    """Give each product or customer a new version if it still has that of its intent."""
    rows = resource.rows.find_many({one.key for one in found})
    for intent in (one for one in found if one.key not in rows or rows[one.key].version <= one.version):
        row = resource.rows.find(intent.key, serial=True)
        if row is None or row.version > intent.version:
            continue
        if row.state == ResourceState.DRAFT:  # its intent was written after its last claim, so this finishes it
            lookups.find(resource, intent.key)
        else:
            resource.rows.change(row, {})


def fence_stocks(found: list[OrderIntent]) -> None:
    """Give each stock a new version if it still has that of its intent."""
    places = [StockPlace(one.key, one.location) for one in found]
    heads = stock_rows.find_many({place.stock_id for place in places})
    for intent, place in zip(found, places, strict=True):
        head = heads.get(place.stock_id)
        if head is None or head.version <= intent.version:
            head = stock_rows.find(place.stock_id, serial=True)
        if head is None and (intent.repeats or 0) < MAX_REPEATS:
            # A fence would create the stock, and the repeated first count would then be refused.
            intent_rows.repeat(intent)
        elif head is not None and head.version <= intent.version:
            balances.fence(head)
