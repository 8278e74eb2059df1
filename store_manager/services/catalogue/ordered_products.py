"""The changes of a product that would break a promise to a customer."""

from __future__ import annotations

from typing import TYPE_CHECKING

from store_manager.dao import stocks as stock_rows
from store_manager.models.stocks import stock_id_of
from store_manager.services.documents import open_orders, promises
from store_manager.services.shop import shop

if TYPE_CHECKING:
    from collections.abc import Collection
    from uuid import UUID

    from store_manager.errors import OrdersOpen
    from store_manager.models.orders import Order


def find_tracking_errors(product_ids: Collection[UUID]) -> dict[UUID, OrdersOpen]:
    """Return the refusal for each of these products whose tracking can't be switched now.

    An order keeps the tracking that its products had. After a switch, its handover would not match the stock.
    """
    reason = "The tracking of a product can't be switched while open orders have it."
    found = open_orders.find_by_product(product_ids)
    return {product_id: open_orders.orders_open_error(reason, orders) for product_id, orders in found.items()}


def find_retirement_errors(product_ids: Collection[UUID]) -> dict[UUID, OrdersOpen]:
    """Return the refusal for each of these products for which orders wait, at any location.

    A retired product is neither reordered nor received, so they would wait for ever. Orders that have their units can
    be completed.
    """
    reason = "A product can't be retired while open orders wait for it."
    locations = [one.location for one in shop.current().all_locations]
    stocks = stock_rows.find_many(stock_id_of(key, location) for key in product_ids for location in locations)
    found: dict[UUID, list[Order]] = {}
    for stock in stocks.values():
        if stock.reserved > stock.on_hand and (waiting := promises.read_queue(stock.place).list_waiting()):
            found.setdefault(stock.place.product_id, []).extend(waiting)
    return {product_id: open_orders.orders_open_error(reason, orders) for product_id, orders in found.items()}


def require_switchable(product_id: UUID) -> None:
    """Raise `OrdersOpen` if the tracking of a product can't be switched now."""
    if errors := find_tracking_errors([product_id]):
        raise errors[product_id]


def require_retirable(product_id: UUID) -> None:
    """Raise `OrdersOpen` if orders wait for a product."""
    if errors := find_retirement_errors([product_id]):
        raise errors[product_id]
