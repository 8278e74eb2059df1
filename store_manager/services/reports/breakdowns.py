"""Sales by the hour of the day, and by clerk."""

from __future__ import annotations

from collections import defaultdict
from dataclasses import dataclass
from datetime import UTC
from typing import TYPE_CHECKING

from store_manager.services.indexes.sales_sums import Subject
from store_manager.services.indexes.sales_totals import Dimension, Sold, Totals, to_money, to_time
from store_manager.services.reports import sales
from store_manager.services.reports.cost_of_sales import Costed, CostOfSales, Groups
from store_manager.services.reports.paid_sales import PaidReading
from store_manager.services.requests import long_reports

if TYPE_CHECKING:
    from datetime import time
    from decimal import Decimal

    from store_manager.services.reports.sales import DayRange


@dataclass(frozen=True)
class Share:
    """The sales of an hour or of a clerk. `margin` is that of `costed_revenue`, whose cost is known."""

    name: int | str | None
    orders: int
    quantity: int
    revenue: Decimal
    costed_revenue: Decimal
    margin: Decimal


@long_reports.resumable
def sum_by_hour(days: DayRange, until: time | None = None, *, paid: bool = True) -> list[Share]:
    """Return what was sold in each hour that has sales, before the time `until` on each day.

    The hours are those of the local clock. An hour that a change of the clock repeats has both its parts.
    """
    costs = CostOfSales()
    totals, costed = _sum_paid(days, Dimension.TIME, costs) if paid else _sum_unpaid(days, costs)
    hours = defaultdict[int, tuple[Sold, Costed]](lambda: (Sold(0, 0, 0), Costed()))
    for number, sold in totals.items():
        clock = to_time(number).replace(tzinfo=UTC).astimezone(days.timezone).time()
        if until is None or clock < until:
            sold_in_hour, costed_in_hour = hours[clock.hour]
            sold_in_hour.add(sold)
            costed_in_hour.add(costed[number])
    return [_share_of(hour, *hours[hour], costs) for hour in sorted(hours)]


@long_reports.resumable
def sum_by_clerk(days: DayRange) -> list[Share]:
    """Return what each clerk sold, the highest revenue first. The sales without a clerk have no name."""
    costs = CostOfSales()
    totals, costed = _sum_paid(days, Dimension.CLERK, costs)
    shares = [_share_of(sold.label, sold, costed[key], costs) for key, sold in totals.items()]
    return sorted(shares, key=lambda share: (-share.revenue, share.name or ""))


def _sum_unpaid(days: DayRange, costs: CostOfSales) -> tuple[Totals, Groups]:
    reading = PaidReading(*days.bounds)
    lines = reading.find_unpaid(Subject(days.location, Dimension.LINES))
    return reading.find_unpaid(Subject(days.location, Dimension.TIME)), costs.sum_lines(lines, Dimension.TIME)


def _sum_paid(days: DayRange, by: Dimension, costs: CostOfSales) -> tuple[Totals, Groups]:
    reading = PaidReading(*days.bounds)  # so that both have the same orders of the last minutes
    with long_reports.step(0, 0.3):
        totals = sales.drop_empty(reading.find_paid(Subject(days.location, by), days.timezone))
    with long_reports.step(0.3, 1):
        return totals, costs.sum_days(days, by, reading)


def _share_of(name: int | str | None, sold: Sold, costed: Costed, costs: CostOfSales) -> Share:
    costed_revenue = to_money(costed.costed_revenue)
    return Share(name, sold.orders, sold.units, to_money(sold.revenue), costed_revenue, costs.find_margin(costed))
