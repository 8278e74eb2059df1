"""What a manager puts right after a sale: the method of a payment, and the flags of an offline sale."""

from __future__ import annotations

from dataclasses import replace
from functools import partial
from typing import TYPE_CHECKING

from store_manager.dao import listings
from store_manager.dao import orders as order_rows
from store_manager.errors import OrderStateConflict
from store_manager.models.order_money import CORRECTION, Review
from store_manager.models.orders import FLAGGED
from store_manager.money import ZERO
from store_manager.services.access import callers
from store_manager.services.common import clocks
from store_manager.services.common.pages import Page, read_page
from store_manager.services.indexes import changes
from store_manager.services.money import methods
from store_manager.services.orders import entries, lifecycle, settling
from store_manager.services.orders.baskets import field_error

if TYPE_CHECKING:
    from uuid import UUID

    from store_manager.models.order_money import Entry
    from store_manager.models.orders import Order

MAX_CORRECTIONS = 20


def correct_method(order_id: UUID, method: str, number: int | None = None, version: int | None = None) -> Order:
    """Move a payment to another method, in the present shift of its till. Idempotent.

    `number` is that of the payment's entry, and only needed if there are several. Raises as `lifecycle.advance`.
    """

    def step(order: Order) -> Order | None:
        first, wrong = _find_payment(order, number)
        if methods.key(wrong.method) == methods.key(method):
            return order
        if sum(entry.kind == CORRECTION for entry in order.entries) >= 2 * MAX_CORRECTIONS:
            message = f"The order has {MAX_CORRECTIONS} corrections, and can't have more."
            raise OrderStateConflict(message, order_status=order.head.status)
        stamp = entries.make_stamp(clocks.now(), first.till, allows_removed=True)
        off = replace(stamp.entry(order, [], CORRECTION, -wrong.amount), method=wrong.method, rounding=-wrong.rounding)
        # The rounding of tendered cash does not apply to another method.
        rounding = first.rounding if first.tendered is None or methods.is_cash(method) else ZERO
        onto = replace(stamp.entry(order, [off], CORRECTION, wrong.amount), method=method, rounding=rounding)
        off.payment = onto.payment = first.number
        shown = method if first.completes else order.head.payment_method
        with lifecycle.changing(order, stamp.at, changes.additions_of_order(order_id, stamp.at, stamp.by)):
            changed = order_rows.add_entries(order, [off, onto], payment_method=shown)
            return changed and settling.ensure_settled(changed)

    return lifecycle.advance(order_id, version, None, step)


def _find_payment(order: Order, number: int | None) -> tuple[Entry, Entry]:
    """Return a payment as it was made, and as it stands after its corrections."""
    payments = entries.present_payments(order)
    if not payments:
        raise OrderStateConflict("The order has no payment.", order_status=order.head.status)
    if number is None and len(payments) == 1:
        [number] = payments
    if number is None or number not in payments:
        raise field_error("entry", f"must be the number of a payment: {', '.join(map(str, payments))}")
    if payments[number].card_id:
        message = "This payment was taken from a gift card or from store credit, so it can only be refunded."
        raise OrderStateConflict(message, order_status=order.head.status)
    return order.entries[number - 1], payments[number]


def find_flagged(*, limit: int, cursor: str | None) -> Page[Order]:
    """Return a page of the offline sales whose flags are not cleared, oldest first."""
    return read_page(
        partial(listings.walk, listings.OPEN_ORDERS, FLAGGED, oldest_first=True),
        order_rows.find_many,
        cursor=cursor,
        limit=limit,
        keep=lambda order: order.terms.review is None,
        oldest_first=True,
    )


def clear_flags(order_id: UUID, note: str | None = None) -> Order:
    """Record who has dealt with the flags of a sale; they stay in the order. Raises as `lifecycle.advance`."""

    def step(order: Order) -> Order | None:
        known, review = order.terms.review, Review(clocks.now(), callers.caller_name(), note)
        if known and (known.by, known.note) == (review.by, note):
            return order
        if known or not order.terms.flags:
            raise OrderStateConflict("The order has no flags to clear.", order_status=order.head.status)
        with lifecycle.changing(order, review.at, changes.additions_of_order(order_id, review.at, review.by)):
            changed = order_rows.change_terms(order, replace(order.terms, review=review))
            return changed and settling.ensure_settled(changed)

    return lifecycle.advance(order_id, None, None, step)
