"""Sales by the hour of the day, and by clerk."""

from __future__ import annotations

from dataclasses import dataclass
from datetime import UTC
from typing import TYPE_CHECKING, Any

from store_manager.money import round_amount
from store_manager.services.indexes import tallies
from store_manager.services.indexes.tallies import COSTS, Dimension, to_money, to_time
from store_manager.services.reports.sales import DayRange, sum_sales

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


def sum_by_hour(days: DayRange, currency: str, until: time | None = None) -> list[Share]:
    """Return what was sold in each hour that has sales, before the time `until` on each day.

    The hours are those of the local clock. An hour that a change of the clock repeats has both its parts.
    """
    hours: tallies.Tally = {}
    for number, sold in sum_sales(Dimension.TIME, days).items():
        clock = to_time(number).replace(tzinfo=UTC).astimezone(days.timezone).time()
        if until is None or clock < until:
            tallies.add(hours, {clock.hour: sold})
    return [_share_of(hour, sold, currency) for hour, sold in sorted(hours.items())]


def sum_by_clerk(days: DayRange, currency: str) -> list[Share]:
    """Return what each clerk sold, the highest revenue first. The sales without a clerk have no name."""
    shares = [_share_of(sold[3], sold, currency) for sold in sum_sales(Dimension.CLERK, days).values()]
    return sorted(shares, key=lambda share: (-share.revenue, share.name or ""))


def _share_of(name: int | str | None, sold: list[Any], currency: str) -> Share:
    costed_revenue, cost = map(to_money, sold[COSTS : COSTS + 2] or (0, 0))
    margin = costed_revenue - round_amount(cost, currency)
    return Share(name, sold[0], sold[1], to_money(sold[2]), costed_revenue, margin)
