"""The steps from the sales report's revenue to the journal's. Each is a sum over the orders, and none is a remainder.

The sales report counts an order where and when it was placed, less all its returns. The journal counts it where and
when it was fully paid, and each refund apart.
"""

from __future__ import annotations

from collections import Counter
from itertools import chain, takewhile
from typing import TYPE_CHECKING
from uuid import UUID

from store_manager import clocks
from store_manager.dao import chunks
from store_manager.dao import listings as listing_rows
from store_manager.dao import orders as order_rows
from store_manager.dao import sales_sums as sum_rows
from store_manager.models.handovers import NOTHING, HandoverKind, sum_by_line
from store_manager.models.journal import Figure
from store_manager.models.locations import ALL
from store_manager.models.orders import FINAL_STATUSES, SALE_STATUSES, OrderStatus
from store_manager.money import ZERO, round_amount
from store_manager.services.money import bookings, journal
from store_manager.services.reports import stock_scans
from store_manager.services.reports.stock_scans import Scope
from store_manager.services.requests import long_reports, paging

if TYPE_CHECKING:
    from collections.abc import Iterator
    from datetime import datetime
    from decimal import Decimal

    from store_manager.models.journal import Figures
    from store_manager.models.orders import Order
    from store_manager.models.stocks import Stock
    from store_manager.services.reports.sales import DayRange

STEPS = (
    "imported_sales",
    "not_yet_paid",
    "placed_earlier",
    "refunded_later",
    "refunds_of_earlier_sales",
    "other_locations",
)
NOTES = ("not_handed_over", "late_revenue")


def revenue_of(figures: Figures) -> Decimal:
    """Return the sales less the refunds, without taxes."""
    return figures.of(Figure.SALES) - figures.of(Figure.RETURNS)


def sum_orders(days: DayRange) -> dict[str, Decimal]:
    """Return the `STEPS` and `NOTES`. It reads every order that was placed, paid, refunded or waiting on these days."""
    sums, order_ids = dict.fromkeys((*STEPS, *NOTES), ZERO), {*_list_order_ids(days), *_list_waiting_ids(days)}
    for done, some in enumerate(chunks.split(order_ids, sum_rows.MAX_KEYS)):
        long_reports.advance(done * sum_rows.MAX_KEYS / len(order_ids))
        for order in order_rows.find_many(some).values():
            for name, amount in _list_amounts(order, days):
                sums[name] += amount
    return sums


def _list_order_ids(days: DayRange) -> set[UUID]:
    (start, end), found = days.bounds, set[UUID]()
    for day in sum_rows.find_days(start.date(), end.date()):
        long_reports.advance()
        found.update(key for key, _ in sum_rows.list_orders([day], start, end, sum_rows.NO_LIMIT))
    for position, figures in journal.walk(start, end):
        long_reports.advance()
        if position.source == bookings.ORDER and days.location in (ALL, figures.location):
            found.add(UUID(position.source_id))
    return found


def _list_waiting_ids(days: DayRange) -> Iterator[UUID]:
    """Yield the earlier orders that still wait for their goods, then those whose units were reserved at the end."""
    (start, end), after = days.bounds, None

    def list_ended(stock: Stock, _: object) -> list[UUID]:
        reserved = Counter[UUID]()
        for one in takewhile(lambda one: one.created_at >= end, stock_scans.walk_back(stock)):
            reserved[one.order_id] += one.reserved_delta or 0
        return [key for key, units in reserved.items() if key and units < 0]

    before: str | None = listing_rows.time_of(start)
    while before:
        entries, before = listing_rows.walk(
            listing_rows.OPEN_ORDERS, OrderStatus.PAID, before=before, limit=paging.MAX_PORTION
        )
        yield from (one.key for one in entries)
    while end < clocks.now():
        long_reports.advance()
        found, after = stock_scans.read_lines(
            Scope(days.location), list_ended, after=after, limit=None, keep=lambda one: one.updated_at >= end
        )
        yield from chain.from_iterable(found)
        if after is None:
            return


def _list_amounts(order: Order, days: DayRange) -> Iterator[tuple[str, Decimal]]:
    (start, end), head, booked = days.bounds, order.head, bookings.of_order(order)
    is_placed_here = days.location in (ALL, order.location)
    is_reported = is_placed_here and start <= head.created_at < end
    if is_reported and head.status in SALE_STATUSES and all(one.kind != bookings.SALE for one in booked):
        revenue = head.order_total - sum(order.taxes.values()) - order.cards_sold
        yield "imported_sales" if order.terms.imported_number else "not_yet_paid", -revenue
    if is_placed_here and any(one.kind == bookings.SALE and one.position.at < end for one in booked):
        yield "not_handed_over", _sum_waiting(order, end)
    for one in booked:
        revenue, is_sale, is_in_period = (
            revenue_of(one.figures),
            one.kind == bookings.SALE,
            start <= one.position.at < end,
        )
        if not is_in_period:
            if is_reported:
                yield "not_yet_paid" if is_sale else "refunded_later", -revenue
        elif days.location not in (ALL, one.figures.location):
            if is_reported:
                yield "other_locations", -revenue
        else:
            if not is_reported:
                earlier = "placed_earlier" if is_sale else "refunds_of_earlier_sales"
                yield earlier if is_placed_here else "other_locations", revenue
            if is_sale:
                yield "late_revenue", revenue if (order.terms.received_at or start) >= end else ZERO


def _sum_waiting(order: Order, before: datetime) -> Decimal:
    """Return the revenue of a paid order's units that were neither handed over nor refunded before a time."""
    if order.terms.is_sale or any(one.status in FINAL_STATUSES and one.at < before for one in order.history):
        return ZERO
    gone = sum_by_line(one for one in order.handovers if one.kind != HandoverKind.RETURNED and one.at < before)
    waiting = ZERO
    for line in order.present_lines:
        if not line.pricing.card_id:
            units = line.row.quantity - gone.get(line.row.line, NOTHING)[0]
            waiting += (line.payable - sum(line.pricing.taxes.values())) * units / line.row.quantity
    return round_amount(waiting, order.head.currency)
