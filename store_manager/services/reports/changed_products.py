"""Which products may have changed after a position of the event feed, or whose stocks may have.

It reads the intents itself, and until now. The feed ends at its watermark, which is half a minute behind.
"""

from __future__ import annotations

from datetime import timedelta
from typing import TYPE_CHECKING, NamedTuple

from store_manager import clocks
from store_manager.dao import consignments as consignment_rows
from store_manager.dao import intents as intent_rows
from store_manager.dao import listings as listing_rows
from store_manager.dao import orders as order_rows
from store_manager.dao import recovery as checkpoint_rows
from store_manager.models.intents import Scope
from store_manager.models.orders import INTENT_TTL_S

if TYPE_CHECKING:
    from uuid import UUID

_OF_ORDERS = (Scope.PLACING, Scope.ADVANCING, Scope.CHANGING)
_OF_PRODUCTS = (Scope.STOCK, Scope.PRODUCT)
SCOPES = (*_OF_ORDERS, Scope.CONSIGNING, *_OF_PRODUCTS)
"""Those of the feed, without the customers."""

MAX_AGE = timedelta(seconds=INTENT_TTL_S / 2)
INTENTS_AT_ONCE = 100


class ChangedProducts(NamedTuple):
    """How many changes there were, the products whose stocks orders have changed, and those of other changes."""

    count_of_changes: int
    by_orders: set[UUID]
    otherwise: set[UUID]

    @property
    def all(self) -> set[UUID]:
        """The products that have changed, or whose stocks have."""
        return self.by_orders | self.otherwise


def find_position() -> str:
    """Return a position up to which no call can change anything more."""
    watermark = checkpoint_rows.find_checkpoint(checkpoint_rows.WATERMARK, 0)
    return max(watermark, listing_rows.time_of(clocks.now() - MAX_AGE / 2))


def has_expired(position: str) -> bool:
    """Tell whether a position is too old to go on from it."""
    return listing_rows.moment_of(position) < clocks.now() - MAX_AGE


def has_at_least(count: int, *, after: str, until: str) -> bool:
    """Tell whether there were so many changes between two positions. It reads no order."""
    return len(intent_rows.list_between(SCOPES, after=after, until=until, limit=count)) == count


def find_since(position: str) -> ChangedProducts:
    """Return what may have changed after a position."""
    until = listing_rows.time_of(clocks.now() + clocks.USUAL_SKEW)
    count, by_orders, otherwise = 0, set["UUID"](), set["UUID"]()
    while found := intent_rows.list_between(SCOPES, after=position, until=until, limit=INTENTS_AT_ONCE):
        for order in order_rows.find_many({one.subject for one in found if one.scope in _OF_ORDERS}).values():
            by_orders.update(() if order.terms.imported_number else order.stock_demand)
        consignment_ids = {one.subject for one in found if one.scope == Scope.CONSIGNING}
        for consignment in consignment_rows.find_many(consignment_ids).values():
            otherwise.update(consignment.product_ids)
        otherwise.update(one.key for one in found if one.scope in _OF_PRODUCTS)
        count += len(found)
        position = found[-1].position
        if len(found) < INTENTS_AT_ONCE:
            break
    return ChangedProducts(count, by_orders, otherwise)
