"""Finds the open orders that depend on a product or a customer, and names them in a refusal.

These reads take no lock. An order that is placed at the same moment as the change is not seen.
"""

from __future__ import annotations

from typing import TYPE_CHECKING

from store_manager.dao import listings as listing_rows
from store_manager.dao import orders as order_rows
from store_manager.errors import OrdersOpen
from store_manager.models.orders import OPEN_STATUSES

if TYPE_CHECKING:
    from collections.abc import Collection, Iterable, Iterator
    from uuid import UUID

    from store_manager.models.orders import Order

ORDERS_PER_READ = 200

MAX_NAMED = 20
"""How many orders a refusal names."""


def find_by_product(product_ids: Collection[UUID]) -> dict[UUID, list[Order]]:
    """Return the open orders that have yet to hand over each of these products. No index has that, so it reads all."""
    found: dict[UUID, list[Order]] = {}
    if not product_ids:
        return found
    for order in _read_all():
        for product_id, units in order.remaining.items():
            if units and product_id in product_ids:
                found.setdefault(product_id, []).append(order)
    return found


def find_of_customer(user_id: UUID) -> list[Order]:
    """Return the open orders of a customer. If the customer has had many orders, it reads all open ones instead."""
    own = listing_rows.walk(
        listing_rows.USER_ORDERS, str(user_id), before=listing_rows.AFTER_ALL, limit=ORDERS_PER_READ
    )
    orders = _read_all() if own.next else _read_open(own)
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


def _read_all() -> Iterator[Order]:
    for status in OPEN_STATUSES:  # an order that is paid between the two walks is in the second
        before: str | None = listing_rows.AFTER_ALL
        while before:
            walk = listing_rows.walk(listing_rows.OPEN_ORDERS, status, before=before, limit=ORDERS_PER_READ)
            yield from _read_open(walk)
            before = walk.next


def _read_open(walk: listing_rows.Walk) -> list[Order]:
    found = order_rows.find_many(entry.key for entry in walk.entries)
    return [order for order in found.values() if order.head.status in OPEN_STATUSES]
