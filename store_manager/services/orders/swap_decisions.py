"""Decides a swap or an exchange: it reserves the new goods, and then gives the old ones up by one write.

Several calls may do so at the same time; the first write to the old order decides. `swap_endings` does the rest.
"""

from __future__ import annotations

from datetime import datetime
from functools import partial
from typing import TYPE_CHECKING, NamedTuple

from store_manager.errors import DatabaseUnavailable, OrderGivenUp, OutcomeUnknown, StockShort, StoreError
from store_manager.models.orders import OrderStatus
from store_manager.services.catalogue import ordered_products
from store_manager.services.indexes import order_listings, sales_sums
from store_manager.services.orders import crash_recovery, lifecycle, pending, swap_endings
from store_manager.services.orders.baskets import FIRST_VERSION
from store_manager.services.requests.optimistic_locking import check_version
from store_manager.services.stock import balances, reservations
from store_manager.services.stock.operations import Balance

if TYPE_CHECKING:
    from collections.abc import Callable, Collection, Mapping
    from uuid import UUID

    from store_manager.models.orders import Order
    from store_manager.services.requests.idempotency_keys import IdempotencyKey


class Steps(NamedTuple):
    """What a swap and an exchange do differently. Each step gets the new order and the old one, and is idempotent."""

    reserve: Callable[[Order, Order], list[reservations.ShortProduct]]
    """Reserves the new goods, and returns the short ones."""
    change_old_order: Callable[[Order, Order], object]
    """Cancels or returns the old units, only on the new order's `old_version`."""


def decide(steps: Steps, key: IdempotencyKey, new_order: Order) -> Order:
    """Return the new order once the old one has its change. Otherwise reject it, and raise the reason."""
    head = new_order.head
    again = partial(decide, steps, key)
    old_order = lifecycle.get(head.old_order_id, serial=True)
    if swap_endings.is_decided(old_order, new_order):
        key.mark_replayed()
        return new_order
    is_only_call = head.version == FIRST_VERSION  # a call that takes over moves the version on
    try:
        check_version(old_order.head.version, head.old_version)
        # 2. Reserve the new goods, and list their order.
        short = steps.reserve(new_order, old_order)
        if not short:
            order_listings.add(new_order)
        may_decide = not short and not ordered_products.has_switch(new_order.lines, may_be_old=not is_only_call)
        if may_decide:
            sales_sums.note_change(head.created_at)  # sends nothing, unless this has taken minutes
            # 3. Change the old order. From here on its units are replaced.
            steps.change_old_order(new_order, old_order)
            return new_order
    except DatabaseUnavailable, OutcomeUnknown:
        raise
    except StoreError as refusal:
        crash_recovery.finish_placing(head.order_id, pending_before=datetime.max)  # noqa: DTZ901 - naive UTC
        try:
            return pending.resume(new_order, again)
        except OrderGivenUp:
            raise refusal from None
    if not (is_only_call or swap_endings.prevent(new_order)):
        return new_order
    if short:
        return pending.reject(new_order, short, again)
    error = OrderGivenUp("The tracking of a product has just been switched; nothing was changed.")
    return pending.give_up(new_order, error, again)


def reserve(new_order: Order, covered: Collection[UUID], *, allow_short: bool) -> list[reservations.ShortProduct]:
    """Reserve the new goods, and return the short ones. The `covered` products may wait for the old order's units."""
    demand = new_order.stock_demand
    reserve_some = partial(
        reservations.reserve,
        new_order.head.order_id,
        made_by=new_order.name_for(OrderStatus.PENDING),
        location=new_order.location,
    )
    others = {product_id: units for product_id, units in demand.items() if product_id not in covered}
    short = reserve_some(others, allow_short=allow_short)
    return short or reserve_some({product_id: demand[product_id] for product_id in covered}, allow_short=True)


def require_still_covered(new_order: Order, freed: Mapping[UUID, int]) -> None:
    """Raise `StockShort` if the freed units won't end a reservation's shortage: another sale came just before it."""
    demand = new_order.stock_demand
    stocks = balances.find_many(freed, new_order.location) if freed else {}
    short = [
        reservations.ShortProduct(product_id, demand[product_id], max(demand[product_id] - missing, 0))
        for product_id, units in freed.items()
        if (missing := Balance.of(stocks.get(product_id)).short - units) > 0
    ]
    if short:
        message = "There is not enough stock for the new goods; nothing was changed."
        raise StockShort(message, lines=pending.describe_short_lines(short, new_order))
