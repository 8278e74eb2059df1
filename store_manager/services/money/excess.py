"""The excess of a voucher: what it was worth beyond the amount that was due. These functions read nothing.

Invariant: the shop keeps the excess. No refund pays it out, and it earns no points.

Only the payment that completes an order can have one. Its entry names the face value as `tendered`, which otherwise
only cash has. A voucher of 10.00 for 8.50 has the `amount` 8.50 and the `rounding` 1.50.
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
    booked = [entry for entry in order.entries if entry.number in numbers]
    signs = [1 if entry.collected > 0 else -1 for entry in booked if _has_face_value(entry)]
    return sum(signs) * _find_first(order) if signs else ZERO


def of_payment(order: Order, number: int) -> Decimal:
    """Return the excess that a payment has after its corrections."""
    corrections = [one for one in order.entries if one.kind == EntryKind.CORRECTION and one.payment == number]
    return sum_in(order, [order.entries[number - 1], *corrections])


def _has_face_value(entry: Entry) -> bool:
    return entry.tendered is not None and not methods.is_cash(entry.method)


def _find_first(order: Order) -> Decimal:
    """Return the excess before any correction. If an offline till charged another total, that one was due."""
    payments = [entry for entry in order.entries if entry.kind == EntryKind.PAYMENT]
    charged = next((flag.actual for flag in order.terms.flags if flag.kind == FlagKind.TOTAL), None)
    if charged is None:
        return payments[-1].rounding
    return sum((payment.collected for payment in payments), ZERO) - Decimal(charged)
