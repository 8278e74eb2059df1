"""Takings: what was paid on a day by each method, and so what must be in the till when the shop closes.

The sales reports count an order on the day on which it was placed, paid or not. Here, money counts on the day on which
it was paid or paid back. The list of changes names the orders of that day, and their own history tells the rest.
"""

from __future__ import annotations

from dataclasses import dataclass
from decimal import Decimal
from typing import TYPE_CHECKING

from store_manager.dao import orders
from store_manager.models.orders import CANCELLED, PAID
from store_manager.services.common import clocks
from store_manager.services.indexes import changes

if TYPE_CHECKING:
    from datetime import date, datetime
    from zoneinfo import ZoneInfo

    from store_manager.models.orders import Order


@dataclass
class Takings:
    """What was paid by one method, which is None where the payments named none."""

    method: str | None
    payments: int = 0
    paid: Decimal = Decimal(0)
    refunded: Decimal = Decimal(0)

    @property
    def total(self) -> Decimal:
        """What is left; below zero if more was paid back than paid."""
        return self.paid - self.refunded


def sum_by_method(day: date, timezone: ZoneInfo) -> list[Takings]:
    """Return what was paid and paid back on a day. A refund counts for the method of the order's payment."""
    start, end = clocks.bounds_of_day(day, timezone)
    found: dict[str, Takings] = {}
    for order in orders.find_many(changes.find_changed_orders(start, end)).values():
        method = order.head.payment_method
        paid_at = order.head.reached.get(PAID)
        refunded = _sum_refunds(order, start, end) if paid_at else Decimal(0)
        is_paid_now = paid_at is not None and start <= paid_at < end
        if is_paid_now or refunded:
            sums = found.setdefault(method or "", Takings(method))
            sums.refunded += refunded
            if is_paid_now:
                sums.payments += 1
                sums.paid += order.head.order_total
    return [found[method] for method in sorted(found)]


def _sum_refunds(order: Order, start: datetime, end: datetime) -> Decimal:
    """Return what was paid back of a paid order between two times: for returned units, or because it was cancelled."""
    refunded = sum((one.refund for one in order.returns if start <= one.at < end), Decimal(0))
    cancelled_at = order.head.reached.get(CANCELLED)
    if cancelled_at and start <= cancelled_at < end:
        refunded += order.head.order_total
    return refunded
