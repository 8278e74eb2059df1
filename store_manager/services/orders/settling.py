"""Settles an order: applies its last change to the stock, the gift cards, the till and the journal, each exactly once.

Settling is idempotent, so any process can finish it after a crash.
"""

from __future__ import annotations

from dataclasses import replace
from functools import partial
from typing import TYPE_CHECKING

from store_manager.dao import orders
from store_manager.models.handovers import GIVEN_UP, HANDED_OVER, Handover
from store_manager.models.orders import (
    CANCELLED,
    CONFIRMED,
    FLAGGED,
    FULFILLED,
    OPEN_STATUSES,
    PAID,
    REJECTED,
    Order,
)
from store_manager.services.access import callers
from store_manager.services.common import outcomes, parallel
from store_manager.services.indexes import order_listings, sales_sums
from store_manager.services.orders import entries
from store_manager.services.orders.baskets import FIRST_VERSION
from store_manager.services.stock import reservations

if TYPE_CHECKING:
    from collections.abc import Callable, Iterable, Iterator
    from uuid import UUID

    from store_manager.models.tills import Posting

UNCHANGED_AND_FULFILLED = FIRST_VERSION + 3
"""The version of an order that was only confirmed, paid and fulfilled. Each change of its items would add to it."""


def ensure_settled(order: Order) -> Order:
    """Settle the order unless it is settled, and return it. Raises `OutcomeUnknown`."""
    if not order.head.settled:
        with outcomes.unknown_at(f"/orders/{order.head.order_id}"):
            apply_effects(order, order.demand)
    return order


def apply_effects(order: Order, product_ids: Iterable[UUID]) -> bool:
    """Apply the order's last change to the stock of these products, to its money and to the listings. Idempotent.

    Then the order is marked as settled. Returns whether it was, and not changed meanwhile.
    """
    head, tracked = order.head, order.stock_demand
    demand = {product_id: tracked[product_id] for product_id in product_ids if product_id in tracked}
    money: list[Callable[[], object]] = [partial(entries.apply, order)] if order.latest_entries else []
    if handover := order.unsettled_handover:
        parallel.run(partial(_apply_handover, order, handover), *money)
    elif order.terms.imported_number:
        order_listings.SOURCE.add(order)
        sales_sums.note_change(head.created_at)
    elif is_just_sold(order):
        apply_sale(order)
    elif head.status == CONFIRMED and not money:
        # A call was changing the items or debiting a card, and may still be. Once the version has moved on, that call
        # can't change the order any more. Only then is it safe to undo what the call has done so far.
        if not orders.fence(order):
            return False
        order = order.replace(version=head.version + 1)
        parallel.run(
            partial(reservations.change, order, demand, callers.caller_name()),
            partial(sales_sums.note_change, head.created_at),
            partial(entries.undo_unused_debits, order),
        )
    elif work := [*_work_of_status(order, demand), *money]:
        parallel.run(*work)
    return orders.mark_settled(order)


def _work_of_status(order: Order, product_ids: Iterable[UUID]) -> Iterator[Callable[[], object]]:
    """Yield what has to follow the status of an order; the parts can run in parallel."""
    head, made_by = order.head, order.name_for(order.head.status)
    if head.status == REJECTED:
        yield partial(reservations.release, head.order_id, product_ids, made_by)
        yield partial(entries.undo_unused_debits, order)
        if not order.was_refused:
            yield partial(order_listings.add_interrupted, order)
    elif head.status == CANCELLED:
        yield partial(reservations.release, head.order_id, product_ids, made_by)
        yield partial(order_listings.remove_from_statuses, order, *OPEN_STATUSES)
        yield partial(order_listings.add_to_status, order, CANCELLED)
        yield partial(sales_sums.note_change, head.created_at)
    elif head.status == PAID:
        yield partial(order_listings.remove_from_statuses, order, CONFIRMED)
    elif order.terms.review:
        yield partial(order_listings.remove_from_statuses, order, FLAGGED)
    elif head.status == FULFILLED:
        yield partial(_take_units, order, product_ids, made_by)
        yield partial(order_listings.remove_from_statuses, order, *OPEN_STATUSES)


def _take_units(order: Order, product_ids: Iterable[UUID], made_by: str | None) -> None:
    """Take the reserved units. An order that was never changed holds the units of its lines, which saves the reads."""
    if order.head.version != UNCHANGED_AND_FULFILLED or order.terms.is_sale or order.handovers:
        reservations.fulfil(order.head.order_id, product_ids, made_by)
        return
    tracked = order.stock_demand
    demand = {product_id: tracked[product_id] for product_id in product_ids}
    reservations.prefetch_stocks(demand)
    reservations.take_sold(order.head.order_id, demand, made_by)


def _apply_handover(order: Order, handover: Handover) -> None:
    head, tracked, remaining = order.head, order.stock_demand, order.remaining
    handover = replace(handover, items=tuple(item for item in handover.items if item.product_id in tracked))
    if handover.kind == HANDED_OVER:
        reservations.hand_over(head.order_id, handover, remaining)
        return
    if handover.kind == GIVEN_UP:
        reservations.change(
            order, {item.product_id: remaining[item.product_id] for item in handover.items}, handover.by
        )
        if head.status == FULFILLED:
            parallel.run(*_work_of_status(order, tracked))
    else:
        reservations.return_items(head.order_id, handover)
    if handover.version == FIRST_VERSION:  # a return without an order: it was never placed, so it is not listed yet
        order_listings.add(order)
    sales_sums.note_change(head.created_at)


def is_just_sold(order: Order) -> bool:
    """Tell whether an order is a sale in one call that was decided and is not settled yet."""
    return order.terms.is_sale and not order.head.settled and any(entry.completes for entry in order.latest_entries)


def apply_sale(order: Order) -> Posting | None:
    """Take the units of a sale and book its money; return its posting at the till. Idempotent."""
    take = partial(reservations.take_sold, order.head.order_id, order.stock_demand, order.name_for(FULFILLED))
    posting: Posting | None = parallel.run(partial(entries.apply, order), take)[0]
    if order.terms.flags:
        entries.undo_unused_debits(order)
        order_listings.add_to_status(order, FLAGGED)
    return posting
