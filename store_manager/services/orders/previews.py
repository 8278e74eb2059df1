"""What a return, an exchange, a cancellation, a swap or a change of the items would pay back now. Nothing is written.

Invariant: each preview calls the planner of the real request. So their figures are equal while nothing else changes.
"""

from __future__ import annotations

from dataclasses import dataclass, replace
from typing import TYPE_CHECKING, NamedTuple
from uuid import uuid4

from store_manager.models.handovers import HandoverKind
from store_manager.models.order_money import EntryKind, Link, Purpose
from store_manager.money import ZERO
from store_manager.services.money import loyalty, methods
from store_manager.services.orders import (
    baskets,
    cancellation_fees,
    cancellations,
    excess_deposits,
    exchanges,
    fulfilments,
    items,
    lifecycle,
    money_taken,
    refunds,
    swaps,
)

if TYPE_CHECKING:
    from collections.abc import Callable, Sequence
    from decimal import Decimal
    from uuid import UUID

    from store_manager.models.order_money import Entry
    from store_manager.models.orders import LostSaving, Order
    from store_manager.services.orders.payment_entries import Stamp, Tender
    from store_manager.services.orders.refunds import ReturnedItem


class Payout(NamedTuple):
    """The money that goes back by one method, after cash rounding."""

    method: str | None
    amount: Decimal


@dataclass(frozen=True)
class Preview:
    """The figures of a request. `refund` is before cash rounding, and `total` is that of what is sold instead."""

    refund: Decimal
    payouts: list[Payout]
    kept_for_points: Decimal
    total: Decimal | None = None
    due: Decimal = ZERO
    priced: Order | None = None
    """The order with its new lines, for a change or a fee."""
    lost_saving: LostSaving | None = None


def of_return(
    order_id: UUID, returned: Sequence[ReturnedItem], refund: Decimal | None, refund_methods: Sequence[Tender]
) -> Preview:
    """Preview `fulfilments.return_items`, and raise as it does."""
    order = _read(order_id, lifecycle.require_changeable)
    moved = fulfilments.choose_returned(order, returned, refund)
    _, entries = fulfilments.plan_handover(order, HandoverKind.RETURNED, moved, _stamp(), refund_methods, refund)
    return summarise(order, refunds.money_for(order, moved) if refund is None else refund, entries)


def of_exchange(
    order_id: UUID, returned: Sequence[ReturnedItem], total: Decimal, refund_methods: Sequence[Tender]
) -> Preview:
    """Preview `exchange_requests.exchange` for new goods of this total."""
    order, stamp = _read(order_id, lifecycle.require_changeable), _stamp()
    moved = refunds.for_return(order, returned, None)
    to_sale = Link(Purpose.EXCHANGE, uuid4())
    paid_by_return, for_goods = exchanges.plan_credit(order, moved, total, stamp, to_sale, order.head.user_id)
    _, entries = fulfilments.plan_handover(order, HandoverKind.RETURNED, moved, stamp, [*for_goods, *refund_methods])
    paid_back = [entry for entry in entries if entry.link != to_sale]
    return summarise(order, refunds.money_for(order, moved), paid_back, total, total - paid_by_return)


def of_cancellation(
    order_id: UUID, cancelled: Sequence[ReturnedItem], refund_methods: Sequence[Tender], *, undeliverable: bool | None
) -> Preview:
    """Preview `fulfilments.give_up`, and raise as it does."""
    order = _read(order_id, lifecycle.require_changeable)
    planned = cancellations.plan(order, fulfilments.choose_cancelled(order, cancelled), undeliverable=undeliverable)
    entries = fulfilments.plan_giving_up(order, planned, _stamp(), refund_methods)
    return replace(summarise(order, _sum_refunds(order, entries), entries), lost_saving=planned.lost)


def of_swap(
    order_id: UUID,
    cancelled: Sequence[ReturnedItem],
    total: Decimal,
    refund_methods: Sequence[Tender],
    *,
    undeliverable: bool | None,
    goods: baskets.Basket | None,
) -> Preview:
    """Preview `swap_requests.swap` for new goods of this total. Only named `goods` count for the offers of the rest."""
    order = _read(order_id, swaps.require_paid)
    stamp = _stamp()
    chosen = fulfilments.choose_cancelled(order, cancelled)
    with exchanges.naming_items("swap_items"):
        instead = baskets.quote(replace(goods, location=order.location)) if goods else None
    planned = cancellations.plan(order, chosen, undeliverable=undeliverable, instead=instead)
    to_new_order = Link(Purpose.SWAP, uuid4())
    credit, for_goods = exchanges.plan_credit(order, planned.items, total, stamp, to_new_order, order.head.user_id)
    entries = fulfilments.plan_giving_up(order, planned, stamp, [*for_goods, *refund_methods])
    paid_back = [entry for entry in entries if entry.link is None]
    preview = summarise(order, _sum_refunds(order, entries), paid_back, total, total - credit)
    return replace(preview, lost_saving=planned.lost)


def _sum_refunds(order: Order, entries: Sequence[Entry]) -> Decimal:
    return money_taken.money_for(order, sum((entry.amount for entry in entries), ZERO))


def of_fee(order_id: UUID, fee: cancellation_fees.Fee, refund_methods: Sequence[Tender]) -> Preview:
    """Preview `cancellation_fees.cancel` for the nearest fee that its taxes allow, which is the `total`."""
    order = _read(order_id, cancellation_fees.require_deposit)
    return _of_new_lines(order, cancellation_fees.plan(order, fee), refund_methods)


def of_change(order_id: UUID, plan: Callable[[Order], Order], refund_methods: Sequence[Tender]) -> Preview:
    """Preview `items.change`. `plan` is `items.plan` with the wanted items."""
    order = _read(order_id, items.require_confirmed)
    return _of_new_lines(order, plan(order), refund_methods)


def _of_new_lines(order: Order, priced: Order, refund_methods: Sequence[Tender]) -> Preview:
    priced = priced.replace(currency=order.head.currency)  # its first line may be a new one
    total = priced.head.order_total
    if not excess_deposits.are_enough(order, total):
        return Preview(ZERO, [], ZERO, total, total - order.paid, priced)
    entries = excess_deposits.plan_entries(order, total, refund_methods, _stamp())
    return replace(summarise(order, order.paid - total, entries, total), priced=priced)


def summarise(
    order: Order, refund: Decimal, entries: Sequence[Entry], total: Decimal | None = None, due: Decimal = ZERO
) -> Preview:
    """Return the preview of these planned entries, with what the customer gets by each method."""
    payments = money_taken.present_payments(order)
    by_method: dict[str, Payout] = {}
    kept_for_points = ZERO
    for entry in entries:
        payment = payments.get(entry.payment or 0)
        if entry.kind != EntryKind.REFUND or (payment and money_taken.is_uncovered(order, payment)):
            continue
        if loyalty.is_in_points(entry) and not (payment and loyalty.is_in_points(payment)):
            kept_for_points -= entry.collected
        elif entry.collected:
            so_far = by_method.get(methods.key(entry.method), Payout(entry.method, ZERO))
            by_method[methods.key(entry.method)] = so_far._replace(amount=so_far.amount - entry.collected)
    return Preview(refund, list(by_method.values()), kept_for_points, total, due)


def _read(order_id: UUID, check: Callable[[Order], None]) -> Order:
    order = lifecycle.get(order_id, serial=True)
    check(order)
    return order


def _stamp() -> Stamp:
    return fulfilments.make_stamp(None, None)
