"""What becomes of the deposits when a change of the items brings the total down to them, or below.

Only a payment makes an order PAID. So the write that changes the lines refunds the excess, and then adds a payment of
0.00. Together they are one booking: the sale. That refund is no return, so it has no taxes and reverses no points.

With deposits of 100.00:

    new total  refund  the order is
       120.00          CONFIRMED, and 20.00 are due
       100.00          PAID
        60.00   40.00  PAID
"""

from __future__ import annotations

from dataclasses import dataclass, replace
from typing import TYPE_CHECKING

from store_manager.errors import TotalChanged
from store_manager.models.order_money import EntryKind
from store_manager.money import ZERO, round_amount
from store_manager.services.money import pricing
from store_manager.services.orders import payment_entries

if TYPE_CHECKING:
    from collections.abc import Sequence
    from decimal import Decimal

    from store_manager.models.order_money import Entry
    from store_manager.models.orders import Order
    from store_manager.services.orders.payment_entries import Stamp, Tender


@dataclass(frozen=True)
class ExpectedRefund:
    """The refund that a caller expects of a change, before cash rounding, and how it is paid out."""

    amount: Decimal = ZERO
    methods: Sequence[Tender] = ()
    till: str | None = None
    fulfils: bool = False
    """Whether the same write makes the order FULFILLED, because nobody picks its new items up."""


def are_enough(order: Order, total: Decimal) -> bool:
    """Tell whether a confirmed order has deposits, and they cover this total."""
    return bool(order.paid) and total <= order.paid


def check_refund(order: Order, total: Decimal, expected: ExpectedRefund) -> None:
    """Raise `TotalChanged` unless the deposits exceed this total by just what the caller expects."""
    refund = round_amount(max(order.paid - total, ZERO), order.head.currency)
    if refund != expected.amount:
        message = (
            f"The new total is {total}, and {order.paid} is paid. "
            f"So `refund` must be {refund}, not {expected.amount}; nothing was changed."
        )
        raise TotalChanged(message, total=str(total), refund=str(refund))


def plan_entries(order: Order, total: Decimal, refund_methods: Sequence[Tender], stamp: Stamp) -> list[Entry]:
    """Return the refunds of the excess and the payment of 0.00, for deposits that cover this total.

    Raises `RequestInvalid` and `GiftCardNotFound` for the `refund_methods`.
    """
    excess = order.paid - total
    payment_entries.require_way_used(order, excess, refund_methods)
    refunds = payment_entries.plan_refunds(order, pricing.Refund(excess, {}), refund_methods, stamp)
    payment = stamp.entry(order, refunds, EntryKind.PAYMENT, round_amount(ZERO, order.head.currency))
    return [*refunds, replace(payment, completes=True)]
