"""Tells the paid orders in the sums of sales from the unpaid ones.

The stored sums have both, because a payment changes no sum. So a report reads the unpaid orders, and takes them off.
"""

from __future__ import annotations

from collections import defaultdict
from functools import cached_property
from typing import TYPE_CHECKING

from store_manager.dao import listings as listing_rows
from store_manager.dao import sales_sums as sum_rows
from store_manager.models.locations import ALL
from store_manager.models.orders import OrderStatus
from store_manager.services.indexes import sales_totals
from store_manager.services.indexes.sales_sums import Reading, Subject
from store_manager.services.money import key_figures
from store_manager.services.requests import long_reports, paging

if TYPE_CHECKING:
    from collections.abc import Iterator
    from datetime import datetime, tzinfo

    from store_manager.models.orders import Order
    from store_manager.services.indexes.sales_totals import Totals


class PaidReading(Reading):
    """A reading of the sums that also knows which of their orders are unpaid. It reads those once."""

    def find_paid(self, subject: Subject, timezone: tzinfo) -> Totals:
        """Return what the paid orders sold. The cost fields of `Sold` still include the unpaid orders."""
        totals = self.find(subject, timezone)
        for key, unpaid in self.find_unpaid(subject).items():
            if key in totals:
                totals[key].take_off(unpaid)
        return totals

    def find_unpaid(self, subject: Subject) -> Totals:
        """Return what the unpaid orders will sell."""
        return self._unpaid.get(subject, {})

    @cached_property
    def _unpaid(self) -> dict[Subject, Totals]:
        found = defaultdict[Subject, "Totals"](dict)
        for order, placed_at in (*self._walk_older_orders(), *self.last_orders):
            if not key_figures.is_unpaid(order):
                continue
            for dimension, totals in sales_totals.total_order(order, placed_at).items():
                for location in (order.location, ALL):
                    sales_totals.add(found[Subject(location, dimension)], totals)
        return found

    def _walk_older_orders(self) -> Iterator[tuple[Order, datetime]]:
        """Yield the orders of the closed periods that are listed as unpaid, each with its time."""
        end = min(self.end, self.closed)
        after = listing_rows.time_of(self.start)
        before = listing_rows.time_of(end) if self.days and self.start < end else None
        while before:
            entries, before = listing_rows.walk(
                listing_rows.OPEN_ORDERS, OrderStatus.CONFIRMED, after=after, before=before, limit=paging.MAX_PORTION
            )
            placed_at = {key: listing_rows.moment_of(position) for position, key in entries}
            for order in sum_rows.find_orders(placed_at) if placed_at else ():
                yield order, placed_at[order.head.order_id]
            long_reports.advance()
