"""The points that an order earns, and those that its refunds reverse. These functions read and write nothing.

A point is worth one minor unit of the currency, so the amounts here are money. Entries and terms never change, so every
process derives the same points at any time.

Invariant: only money that was paid for goods earns points, and once that money is refunded, all of them are reversed.
"""

from __future__ import annotations

from dataclasses import replace
from fractions import Fraction
from itertools import groupby
from operator import attrgetter
from typing import TYPE_CHECKING, NamedTuple

from store_manager.models.order_money import AppliedLoyaltyRule, Entry, EntryKind, FlagKind
from store_manager.models.orders import CARD_NOT_LOADED
from store_manager.money import ZERO, minor_unit, round_amount
from store_manager.services.money import excess, methods

if TYPE_CHECKING:
    from collections.abc import Container, Iterable, Iterator, Mapping, Sequence
    from decimal import Decimal
    from uuid import UUID

    from store_manager.models.orders import Order


class Change(NamedTuple):
    """The value of the points that a booking earns; negative if it reverses them. `entry` is its last entry."""

    entry: Entry
    amount: Decimal
    user_id: UUID
    """Who was the customer at that time."""


class Move(NamedTuple):
    """The value of the points that a change of the customer passes on. `entry` has its time and its caller.

    `number` counts the moves of an order from 1. Without a `from_id` or a `to_id`, the shop gives or takes the points.
    """

    number: int
    entry: Entry
    amount: Decimal
    from_id: UUID | None
    to_id: UUID | None


class Summary(NamedTuple):
    """What an order has done with its customer's points, in whole points."""

    earned: int = 0
    taken_back: int = 0
    spent: int = 0
    refunded: int = 0


def count(amount: Decimal, currency: str) -> int:
    """Return how many points an amount of money is."""
    return int(amount / minor_unit(currency))


def is_in_points(entry: Entry) -> bool:
    """Tell whether a payment takes points from the customer, or a refund gives points."""
    return entry.card_kind == methods.POINTS


def sum_in_points(entries: Iterable[Entry], kind: EntryKind) -> Decimal:
    """Return the value of the points in the payments, or in the refunds."""
    return sum((abs(one.collected) for one in entries if one.kind == kind and is_in_points(one)), ZERO)


def list_changes(order: Order, planned: Sequence[Entry] = ()) -> list[Change]:
    """Return what the sale has earned, then what each refund reverses. `planned` are refunds that are not stored.

    A change of nothing is left out. With 1 point for each 1.00, and without taxes:

        booking            goods that are kept  points that these earn  change
        a sale of 10.50                  10.50                      10    0.10
        a refund of 2.60                  7.90                       7   -0.03
        a refund of 0.40                  7.50                       7
        a refund of 7.50                  0.00                       0   -0.07
    """
    rule = order.terms.points_rule
    currency = order.head.currency
    if rule is None:
        return []
    last_payment = next((entry for entry in order.entries if entry.completes), None)
    if last_payment is None:
        return []
    if order.head.has_late_points:  # this copy is in no booking of the order's entries, and at no till
        last_payment = replace(last_payment, at=order.head.customer_set_at, till=None, shift=None)
    earning_payments = {entry.number: entry for entry in order.entries if _earns(entry)}
    paid, paid_net = _find_paid_for_goods(order, earning_payments)
    earned = _value_of_points(paid_net, rule, currency)
    earner_id = next((one.former_id for one in order.customer_changes if one.moves_points), order.head.user_id)
    changes = [Change(last_payment, earned, earner_id)]
    kept = earned
    for so_far in _sum_refunds((*order.entries[last_payment.number :], *planned), earning_payments):
        if so_far.amount >= paid:
            still_earned = ZERO
        elif order.head.points_follow_kept:
            kept_net = round_amount(paid_net, currency) - so_far.net  # rounded as the taxes of the refunds are
            still_earned = _value_of_points(Fraction(kept_net), rule, currency)
        else:  # the rule of 1.5.0, by which the cards and the journal have this order's points
            still_earned = earned - _value_of_points(Fraction(so_far.net), rule, currency)
        still_earned = min(max(still_earned, ZERO), kept)
        changes.append(Change(so_far.last_entry, still_earned - kept, order.head.user_id))
        kept = still_earned
    return [change for change in changes if change.amount and change.user_id]


def list_moves(order: Order) -> list[Move]:
    """Return how the earned points have followed the customer, oldest first. No refund comes before a move."""
    moving = [change for change in order.customer_changes if change.moves_points]
    earned = list_changes(order)[:1] if moving else []
    if not earned:
        return []
    last_payment, amount, _ = earned[0]
    successors = [*(change.former_id for change in moving[1:]), order.head.user_id]
    return [
        Move(
            number,
            replace(last_payment, at=change.at, by=change.made_by, till=None, shift=None),
            amount,
            change.former_id,
            to_id,
        )
        for number, (change, to_id) in enumerate(zip(moving, successors, strict=True), start=1)
    ]


def _value_of_points(net: Fraction, rule: AppliedLoyaltyRule, currency: str) -> Decimal:
    """Return the value of the points that an amount without taxes earns. Only each full `per` counts."""
    return net // Fraction(rule.per) * rule.points * minor_unit(currency)


class _RefundedSoFar(NamedTuple):
    """What the refunds up to a booking have paid back, with taxes and without. `last_entry` ends that booking."""

    last_entry: Entry
    amount: Decimal
    net: Decimal


def _sum_refunds(entries: Iterable[Entry], payment_numbers: Container[int | None]) -> Iterator[_RefundedSoFar]:
    """Yield a running sum for each booking of refunds. It counts only the refunds of these payments."""
    amount = ZERO
    net = ZERO
    refunds = (entry for entry in entries if entry.kind == EntryKind.REFUND)
    for _, group in groupby(refunds, key=attrgetter("version")):
        of_booking = list(group)
        for refund in of_booking:
            if refund.payment in payment_numbers:
                amount += refund.amount
                net += refund.amount - sum(refund.taxes.values())
        yield _RefundedSoFar(of_booking[-1], amount, net)


def _earns(entry: Entry) -> bool:
    """Tell whether an entry is a payment that earns points. Points earn none, nor does a card that gave nothing."""
    is_unverified = entry.card_id is None and methods.claims_card(entry.method)
    return entry.kind == EntryKind.PAYMENT and not is_unverified and not is_in_points(entry)


def _find_paid_for_goods(order: Order, payments: Mapping[int, Entry]) -> tuple[Decimal, Fraction]:
    """Return what these payments have paid for goods, with taxes and without. They pay for gift cards first."""
    goods = price_of_goods(order)
    may_differ = any(flag.kind == FlagKind.TOTAL for flag in order.terms.flags)  # an offline till may have taken less
    taken = sum((one.collected if may_differ else one.amount for one in payments.values()), ZERO)
    taken -= sum(one.amount for one in order.excess_deposit_refunds if one.payment in payments)
    taken -= excess.sum_in(order, payments.values()) if may_differ else ZERO
    paid = min(taken - (order.head.order_total - goods), goods)
    if paid <= 0:
        return ZERO, Fraction()
    return paid, Fraction(goods - sum(order.taxes.values())) * Fraction(paid) / Fraction(goods)


def price_of_goods(order: Order) -> Decimal:
    """Return the total without gift cards, including those that an offline till could not load."""
    goods = (one for one in order.present_lines if not one.pricing.card_id and one.row.product_id != CARD_NOT_LOADED)
    return sum((line.payable for line in goods), ZERO)


def summarise(order: Order) -> Summary:
    """Return the points of an order."""
    if order.head.user_id is None:
        return Summary()
    if order.terms.points_rule is None and not any(map(is_in_points, order.entries)):
        return Summary()
    changes = [one.amount for one in list_changes(order)]
    amounts = (
        sum((one for one in changes if one > 0), ZERO),
        sum((-one for one in changes if one < 0), ZERO),
        sum_in_points(order.entries, EntryKind.PAYMENT),
        sum_in_points(order.entries, EntryKind.REFUND),
    )
    return Summary(*(count(one, order.head.currency) for one in amounts))
