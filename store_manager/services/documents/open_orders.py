"""Finds the open orders that depend on a product or a customer, and names them in a refusal.

An order counts from the moment at which it is listed, while it is still being placed. These reads take no lock, so a
guard first makes itself known to the orders that come later: see `catalogue.ordered_products` and `privacy.erasures`.
"""

from __future__ import annotations

from typing import TYPE_CHECKING

from store_manager.dao import listings as listing_rows
from store_manager.dao import orders as order_rows
from store_manager.errors import OrdersOpen
from store_manager.models.orders import OPEN_STATUSES, OrderStatus

if TYPE_CHECKING:
    from collections.abc import Iterable, Iterator
    from uuid import UUID

    from store_manager.models.orders import Order

ORDERS_PER_READ = 200

MAX_NAMED = 20
"""How many orders a refusal names."""


def find_of_customer(user_id: UUID) -> list[Order]:
    """Return the open orders of a customer. If the customer has had many orders, it reads all open ones instead."""
    own = listing_rows.walk(
        listing_rows.USER_ORDERS, str(user_id), before=listing_rows.AFTER_ALL, limit=ORDERS_PER_READ
    )
    orders = read_all() if own.next else _read_open(own)
    return [order for order in orders if order.head.user_id == user_id]


def orders_open_error(reason: str, orders: Iterable[Order]) -> OrdersOpen:
    """Return the refusal that gives a reason, which is a sentence, and then the numbers of the oldest orders."""
    distinct = {order.head.order_id: order for order in orders}
    oldest = sorted(distinct.values(), key=lambda order: order.head.created_at)[:MAX_NAMED]
    numbers = ", ".join(order.number for order in oldest)
    if len(distinct) > MAX_NAMED:
        numbers += f" and {len(distinct) - MAX_NAMED} more"
    named = [{"order_id": str(order.head.order_id), "number": order.number} for order in oldest]
    return OrdersOpen(f"{reason} First hand over or cancel {numbers}.", orders=named)


def read_all() -> Iterator[Order]:
    """Yield every open order."""
    for status in OPEN_STATUSES:  # an order that is paid between the two walks is in the second
        before: str | None = listing_rows.AFTER_ALL
        while before:
            walk = listing_rows.walk(listing_rows.OPEN_ORDERS, status, before=before, limit=ORDERS_PER_READ)
            yield from _read_open(walk)
            before = walk.next


def _read_open(walk: listing_rows.Walk) -> list[Order]:
    found = order_rows.find_many(entry.key for entry in walk.entries)
    return [order for order in found.values() if order.head.status in (OrderStatus.PENDING, *OPEN_STATUSES)]
