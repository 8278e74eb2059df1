"""The sales of some days beside those of the same dates a year before."""

from __future__ import annotations

from calendar import monthrange
from dataclasses import dataclass, replace
from datetime import MINYEAR, date
from decimal import Decimal
from typing import TYPE_CHECKING

from store_manager.errors import field_error
from store_manager.money import ZERO, round_to_step
from store_manager.services.reports import margins
from store_manager.services.reports.cost_of_sales import CostOfSales
from store_manager.services.requests import long_reports

if TYPE_CHECKING:
    from store_manager.services.reports.sales import DayRange


@dataclass
class TwoYears:
    """The sales of one group in both periods. A day or a month has the name of the later one."""

    name: str | None
    sku: str | None = None
    revenue: Decimal = ZERO
    margin: Decimal = ZERO
    last_year_revenue: Decimal = ZERO
    last_year_margin: Decimal = ZERO
    assumed_revenue: Decimal = ZERO
    """That of both periods."""

    @property
    def change_percent(self) -> Decimal | None:
        """By how much the revenue has grown; None unless last year had some."""
        before = self.last_year_revenue
        return round_to_step(100 * (self.revenue - before) / before, Decimal("0.1")) if before > 0 else None


def days_before(days: DayRange) -> DayRange:
    """Return the same dates a year before. The end of February stays its end. Raises `RequestInvalid`."""
    if days.start.year == MINYEAR:
        raise field_error("from", "has no year before it")
    end = _add_years(days.end, -1)
    if days.end.day == _length_of_month(days.end):
        end = end.replace(day=_length_of_month(end))
    return replace(days, start=_add_years(days.start, -1), end=end)


@long_reports.resumable
def compare(days: DayRange, by: str) -> list[TwoYears]:
    """Return both years by one of `margins.GROUPS`: periods in their order, others with the highest revenue first."""
    costs = CostOfSales()
    with long_reports.step(0, 0.5):
        earlier = margins.group_margins(days_before(days), by, costs).groups
    with long_reports.step(0.5, 1):
        later = margins.group_margins(days, by, costs).groups
    groups = {
        key: TwoYears(one.name, one.sku, one.revenue, one.margin, assumed_revenue=one.assumed_revenue)
        for key, one in later.items()
    }
    for key, one in earlier.items():
        if by in margins.PERIODS:
            name = _name_a_year_later(key, by, days)
            group = groups.setdefault(name, TwoYears(name))
        else:
            group = groups.setdefault(key, TwoYears(one.name, one.sku))
        group.last_year_revenue += one.revenue
        group.last_year_margin += one.margin
        group.assumed_revenue += one.assumed_revenue
    return sorted(groups.values(), key=lambda one: (0 if by in margins.PERIODS else -one.revenue, one.name or ""))


def _name_a_year_later(name: str, by: str, days: DayRange) -> str:
    """Return the day or month of `days` beside which one of last year stands. A 29 February counts with the 28th."""
    day = _add_years(date.fromisoformat(name if by == "day" else f"{name}-01"), 1)
    return max(day, days.start).isoformat()[: len(name)]


def _add_years(day: date, years: int) -> date:
    first = date(day.year + years, day.month, 1)
    return first.replace(day=min(day.day, _length_of_month(first)))


def _length_of_month(day: date) -> int:
    return monthrange(day.year, day.month)[1]
