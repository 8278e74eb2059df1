"""Sales by the hour of the day, and by clerk."""

from __future__ import annotations

from dataclasses import dataclass
from datetime import UTC
from typing import TYPE_CHECKING

from store_manager.money import round_amount
from store_manager.services.indexes import sales_totals
from store_manager.services.indexes.sales_totals import Dimension, Sold, to_money, to_time
from store_manager.services.reports.sales import DayRange, sum_by_time, sum_sales

if TYPE_CHECKING:
    from datetime import time
    from decimal import Decimal


@dataclass(frozen=True)
class Share:
    """The sales of an hour or of a clerk. `margin` is that of `costed_revenue`, whose cost is known."""

    name: int | str | None
    orders: int
    quantity: int
    revenue: Decimal
    costed_revenue: Decimal
    margin: Decimal


def sum_by_hour(days: DayRange, currency: str, until: time | None = None, *, paid: bool | None = None) -> list[Share]:
    """Return what was sold in each hour that has sales, before the time `until` on each day.

    The hours are those of the local clock. An hour that a change of the clock repeats has both its parts.
    """
    hours: sales_totals.Totals = {}
    for number, sold in sum_by_time(days, paid=paid).items():
        clock = to_time(number).replace(tzinfo=UTC).astimezone(days.timezone).time()
        if until is None or clock < until:
            sales_totals.add(hours, {clock.hour: sold})
    return [_share_of(hour, sold, currency) for hour, sold in sorted(hours.items())]


def sum_by_clerk(days: DayRange, currency: str) -> list[Share]:
    """Return what each clerk sold, the highest revenue first. The sales without a clerk have no name."""
    shares = [_share_of(sold.label, sold, currency) for sold in sum_sales(Dimension.CLERK, days).values()]
    return sorted(shares, key=lambda share: (-share.revenue, share.name or ""))


def _share_of(name: int | str | None, sold: Sold, currency: str) -> Share:
    costed_revenue = to_money(sold.costed_revenue)
    margin = costed_revenue - round_amount(to_money(sold.cost), currency)
    return Share(name, sold.orders, sold.units, to_money(sold.revenue), costed_revenue, margin)
