"""Placing an order: either every product is reserved, or none is.

A conditional write covers one partition, so an order of several products is a saga. `submit` shows its four steps.
After a crash before the last step the order is PENDING, and recovery rejects it.
"""

from __future__ import annotations

from functools import partial
from typing import TYPE_CHECKING

from store_manager import clocks
from store_manager.dao import orders as order_rows
from store_manager.errors import OrderGivenUp
from store_manager.models.orders import Order, OrderStatus
from store_manager.services.catalogue import ordered_products
from store_manager.services.indexes import order_listings, sales_sums
from store_manager.services.orders import (
    addresses,
    pending,
    quoted_baskets,
    unused_addresses,
)
from store_manager.services.orders.baskets import FIRST_VERSION, Basket, Draft, Item
from store_manager.services.requests import outcomes
from store_manager.services.stock import reservations
from store_manager.utils import parallel

if TYPE_CHECKING:
    from collections.abc import Callable
    from datetime import datetime
    from uuid import UUID

    from store_manager.models.order_addresses import OrderAddress
    from store_manager.models.products import Product
    from store_manager.services.requests.idempotency_keys import IdempotencyKey

__all__ = ["FIRST_VERSION", "Item", "place", "submit"]


def place(basket: Basket, key: IdempotencyKey | None = None, address: OrderAddress | None = None) -> Order:
    """Place an order of a basket and return it, CONFIRMED. Raises as `quoted_baskets.draft` and `submit`."""
    return submit(partial(quoted_baskets.draft, basket), key, allow_short=basket.allow_short, address=address)


def submit(
    make_draft: Callable[[UUID, datetime], Draft],
    key: IdempotencyKey | None,
    *,
    allow_short: bool = False,
    address: OrderAddress | None = None,
    own_decide: pending.Decide | None = None,
) -> Order:
    """Write the order that `make_draft` returns for an id and a time, once for each key, and return it decided.

    Raises `StockShort` with each short line, `OrderGivenUp`; with an idempotency key also
    `KeyReused`, `KeyInUse` and `KeySpent`. `own_decide` takes the place of steps 3 and 4.
    """
    decide = own_decide or partial(_reserve_and_confirm, allow_short=allow_short)
    # 1. Write the intent, so that recovery finds the order; in parallel, read everything that the order names.
    draft = pending.prepare(make_draft, key)
    if draft is None:
        return pending.take_over(key, decide)
    order = draft.order
    if address:  # first, so that no order lacks its address
        order = order.replace(address_id=addresses.store(address, order.head.order_id, FIRST_VERSION))
    outcomes.locate(f"/orders/{order.head.order_id}")
    # 2. Write the order, with all its lines; in parallel, read the stocks.
    prefetch = partial(reservations.prefetch_stocks, order.stock_demand, order.location)
    is_written, seems_available = parallel.run(partial(order_rows.insert, order), prefetch)
    if not is_written:
        if address:
            unused_addresses.delete(order.head.order_id, order_rows.find(order.head.order_id, serial=True))
        return pending.take_over(key, decide)
    if order.head.status != OrderStatus.PENDING:  # a return without an order, or an imported sale, reserves nothing
        return order
    if own_decide:
        return own_decide(order)
    return _reserve_and_confirm(order, draft.products, seems_available=seems_available, allow_short=allow_short)


def _reserve_and_confirm(
    order: Order, found: dict[UUID, Product] | None = None, *, seems_available: bool = False, allow_short: bool = False
) -> Order:
    """Do steps 3 and 4. Several calls may do so at the same time; the first conditional write decides."""
    head, made_by = order.head, order.name_for(OrderStatus.PENDING)
    again = partial(_reserve_and_confirm, allow_short=allow_short)
    if decided := pending.claim_quote(order, again):
        return decided
    reserve = partial(
        reservations.reserve,
        head.order_id,
        order.stock_demand,
        made_by,
        found=found,
        location=order.location,
        allow_short=allow_short,
    )
    add_to_listings = partial(order_listings.add, order)
    # 3. Reserve every product; in parallel, add the order to its listings, unless it will probably be rejected.
    short = parallel.run(reserve, add_to_listings)[0] if seems_available else reserve()
    if short:
        return pending.reject(order, short, again, is_listed=seems_available)
    if not seems_available:
        add_to_listings()
    if ordered_products.has_switch(order.lines, may_be_old=found is None):
        error = OrderGivenUp("The tracking of a product has just been switched; nothing was ordered.")
        return pending.give_up(order, error, again)
    sales_sums.note_change(head.created_at)  # sends nothing, unless this has taken minutes
    # 4. Confirm the order. From here on it is placed.
    confirmed = order_rows.change_status(order, OrderStatus.CONFIRMED, at=clocks.now(), by=made_by, settled=True)
    return confirmed or pending.resume(order, again)
