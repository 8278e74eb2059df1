"""The excess of a voucher: what it was worth beyond the amount that was due. These functions read nothing.

Invariant: the shop keeps the excess. No refund pays it out, and it earns no points.

An entry with an excess names the face value as `tendered`, which otherwise only cash has. A voucher of 10.00 for 8.50
has the `amount` 8.50 and the `rounding` 1.50. A correction takes one face value off, and may put another one on.
"""

from __future__ import annotations

from decimal import Decimal
from typing import TYPE_CHECKING

from store_manager.models.order_money import EntryKind, FlagKind
from store_manager.money import ZERO
from store_manager.services.money import methods

if TYPE_CHECKING:
    from collections.abc import Iterable

    from store_manager.models.order_money import Entry
    from store_manager.models.orders import Order


def sum_in(order: Order, entries: Iterable[Entry]) -> Decimal:
    """Return the excess in these entries of an order, as they were booked. A correction can take it off."""
    numbers = {entry.number for entry in entries}
    return sum((of_entry(order, entry) for entry in order.entries if entry.number in numbers), ZERO)


def of_entry(order: Order, entry: Entry) -> Decimal:
    """Return the excess in one of `order.entries`; negative if a correction takes it off."""
    return _find_in(order, entry) if _has_face_value(entry) else ZERO


def of_payment(order: Order, number: int) -> Decimal:
    """Return the excess that a payment has after its corrections."""
    return sum_in(order, _list_with_corrections(order, number))


def find_latest(order: Order, number: int) -> Decimal:
    """Return the excess that a payment had when it last had a face value."""
    with_face_value = [one for one in _list_with_corrections(order, number) if _has_face_value(one)]
    return abs(sum_in(order, with_face_value[-1:]))


def _list_with_corrections(order: Order, number: int) -> list[Entry]:
    corrections = [one for one in order.entries if one.kind == EntryKind.CORRECTION and one.payment == number]
    return [order.entries[number - 1], *corrections]


def _has_face_value(entry: Entry) -> bool:
    return entry.tendered is not None and not methods.is_cash(entry.method)


def _find_in(order: Order, entry: Entry) -> Decimal:
    """Return the excess in an entry with a face value; negative if a correction takes it off."""
    payment = order.entries[(entry.payment or entry.number) - 1]
    difference = _find_difference(order, payment)
    return entry.rounding - difference if entry.collected > 0 else entry.rounding + difference


def _find_difference(order: Order, payment: Entry) -> Decimal:
    """Return the part of a payment's rounding that is no excess, but what an offline till charged beyond its amount."""
    flags = {flag.kind: flag for flag in order.terms.flags}
    if not _has_face_value(payment):
        return payment.rounding if flags.keys() & {FlagKind.TOTAL, FlagKind.CARD} else ZERO
    charged = flags[FlagKind.TOTAL].actual if FlagKind.TOTAL in flags else None
    if charged is None:
        return ZERO
    collected = sum((entry.collected for entry in order.entries if entry.kind == EntryKind.PAYMENT), ZERO)
    return payment.rounding - (collected - Decimal(charged))
