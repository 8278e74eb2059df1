"""Sales reports on any range of days, made of sums (`store_manager.services.indexes.sales_sums`)."""

from __future__ import annotations

from dataclasses import dataclass
from datetime import datetime
from heapq import nsmallest
from typing import TYPE_CHECKING
from uuid import UUID

from store_manager import clocks
from store_manager.dao import listings as listing_rows
from store_manager.dao import sales_sums as sum_rows
from store_manager.dao import users as user_rows
from store_manager.errors import FieldError, RequestInvalid
from store_manager.models.locations import ALL
from store_manager.models.orders import OrderStatus
from store_manager.services.indexes import sales_sums, sales_totals
from store_manager.services.indexes.sales_totals import EPOCH, Dimension, Sold, to_money, to_time
from store_manager.services.requests import long_reports, paging

if TYPE_CHECKING:
    from datetime import date, tzinfo
    from decimal import Decimal

    from store_manager.services.indexes.sales_totals import Totals


@dataclass(frozen=True)
class DayRange:
    """The days from `start` to `end`, both included, of a time zone, at one location or in the whole chain.

    Raises `RequestInvalid` if there are none.
    """

    start: date
    end: date
    timezone: tzinfo
    location: str = ALL

    def __post_init__(self) -> None:
        """Refuse an empty range."""
        if self.end < self.start:
            problem = FieldError("to", f"is before `from` ({self.start.isoformat()})")
            raise RequestInvalid("The range is empty.", [problem])

    @property
    def bounds(self) -> tuple[datetime, datetime]:
        """When the first day begins, and when the last one ends (naive UTC)."""
        return clocks.bounds_of_day(self.start, self.timezone)[0], clocks.bounds_of_day(self.end, self.timezone)[1]

    def is_late(self, at: datetime, booked_at: datetime | None, after: datetime) -> bool:
        """Tell whether an event was booked on a later day than its own, and after a time. All are naive UTC."""
        is_after = booked_at is not None and booked_at > after
        return is_after and clocks.day_of(booked_at or at, self.timezone) > clocks.day_of(at, self.timezone)


@dataclass(frozen=True)
class DaySales:
    """What was sold on a day."""

    day: date
    orders: int
    quantity: int
    revenue: Decimal


@dataclass(frozen=True)
class BestSeller:
    """A product with the units sold and the revenue; `sku` and `name` are those of its latest order."""

    product_id: UUID
    sku: str
    name: str
    quantity: int
    revenue: Decimal
    unit: str | None = None


@dataclass(frozen=True)
class Spender:
    """A user with the number and the total of the orders; `name` is None once the user is deleted."""

    user_id: UUID
    name: str | None
    orders: int
    total: Decimal


def sum_by_day(days: DayRange, *, paid: bool | None = None) -> list[DaySales]:
    """Return what was sold on each day that has sales, the first day first.

    Each report counts confirmed, paid and fulfilled orders, on the day on which they were placed.
    """
    found: dict[date, Sold] = {}
    end_of_day, of_day = EPOCH, Sold(0, 0, 0)
    for number, sold in sorted(sum_by_time(days, paid=paid).items()):
        start = to_time(number)
        if start >= end_of_day:
            day = clocks.day_of(start, days.timezone)
            end_of_day = clocks.bounds_of_day(day, days.timezone)[1]
            of_day = found[day] = Sold(0, 0, 0)
        of_day.add(sold)
    return [DaySales(day, sold.orders, sold.units, to_money(sold.revenue)) for day, sold in found.items()]


def find_best_sellers(days: DayRange, *, limit: int) -> list[BestSeller]:
    """Return the products with the most units sold. A weighed or measured product ranks by its number of orders."""
    totals = sum_sales(Dimension.PRODUCT, days)

    def rank(key: str) -> tuple[int, list[str]]:
        sold = totals[key]
        _sku, _name, *unit = sold.label
        return -(sold.orders if unit else sold.units), sold.label

    found = []
    for key in nsmallest(limit, totals, key=rank):
        sku, name, *unit = totals[key].label
        found.append(BestSeller(UUID(key), sku, name, totals[key].units, to_money(totals[key].revenue), *unit))
    return found


def find_highest_spenders(days: DayRange, *, limit: int) -> list[Spender]:
    """Return the users who spent the most."""
    top = nsmallest(limit, sum_sales(Dimension.CUSTOMER, days).items(), key=lambda item: (-item[1].revenue, item[0]))
    people = user_rows.find_many(UUID(key) for key, _ in top)
    names = {user_id.hex: user.name for user_id, user in people.items()}
    return [Spender(UUID(key), names.get(key), sold.orders, to_money(sold.revenue)) for key, sold in top]


def sum_by_time(days: DayRange, *, paid: bool | None = None) -> Totals:
    """Return what was sold in each quarter-hour: by all orders, or by those that are fully `paid` now, or are not."""
    if paid is None:
        return sum_sales(Dimension.TIME, days)
    unpaid = sum_unpaid(days)[Dimension.TIME]
    return take_off(sum_sales(Dimension.TIME, days), unpaid) if paid else unpaid


def take_off(whole: Totals, part: Totals) -> Totals:
    """Return what was sold besides a part."""
    totals = {key: sold.copy() for key, sold in whole.items()}
    sales_totals.add(totals, {key: sold.reversed() for key, sold in part.items() if key in totals})
    return drop_empty(totals)


def sum_unpaid(days: DayRange) -> dict[Dimension, Totals]:
    """Return the sales by `TIME` and the `LINES` of the orders that are not fully paid. No stored sum knows these."""
    after, last = map(listing_rows.time_of, days.bounds)
    totals: dict[Dimension, Totals] = {Dimension.TIME: {}, Dimension.LINES: {}}
    before: str | None = last
    while before:
        entries, before = listing_rows.walk(
            listing_rows.OPEN_ORDERS, OrderStatus.CONFIRMED, after=after, before=before, limit=paging.MAX_PORTION
        )
        placed_at = {key: datetime.fromisoformat(position[: sum_rows.TIME_LENGTH]) for position, key in entries}
        for order in sum_rows.find_orders(placed_at):
            if order.head.status == OrderStatus.CONFIRMED and days.location in (ALL, order.location):
                of_order = sales_totals.total_order(order, placed_at[order.head.order_id])
                for dimension, so_far in totals.items():
                    sales_totals.add(so_far, of_order[dimension])
    return totals


def drop_empty(totals: Totals) -> Totals:
    """Return the entries that have orders, units or revenue."""
    return {key: sold for key, sold in totals.items() if sold.orders or sold.units or sold.revenue}


def sum_sales(dimension: Dimension, days: DayRange) -> Totals:
    """Return what was sold on these days, without the entries that have nothing but a write-off."""
    return drop_empty(sum_with_write_offs(dimension, days))


@long_reports.resumable
def sum_with_write_offs(dimension: Dimension, days: DayRange) -> Totals:
    """Return what was sold on these days, or sold and then written off. Raises `ReportNotReady`."""
    return sales_sums.find(dimension, *days.bounds, days.location, days.timezone)
