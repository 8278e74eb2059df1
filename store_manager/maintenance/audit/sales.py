"""Audit of the sums of sales: each against the orders, or the sums of shorter periods, of which it is made."""

from __future__ import annotations

from calendar import monthrange
from datetime import date
from functools import partial
from typing import TYPE_CHECKING

from store_manager.dao import listings as listing_rows
from store_manager.dao import scans as scanned_rows
from store_manager.dao.scans import ScanPage
from store_manager.maintenance.audit.findings import Check, Code, Finding, GracePeriod, inspect_repeatedly
from store_manager.models.locations import ALL
from store_manager.models.sales import LocationSum
from store_manager.services.indexes import sales_sums
from store_manager.services.indexes.periods import Length

if TYPE_CHECKING:
    from collections.abc import Iterator

type SumGroup = tuple[str, str, date]
"""A location's months and the first day of their year, or `ALL`, the length `DAY` and a day."""


class SalesSumCheck(Check[SumGroup, SumGroup]):
    """Checks every valid sum. One that lacks a change is not valid, and a missing one is made when it is needed."""

    name = "sales_sums"

    def __init__(self, grace: GracePeriod) -> None:
        super().__init__(grace)
        self._locations = {ALL}

    def pages(self) -> Iterator[ScanPage[SumGroup]]:
        """Yield each day that may have sums at any location, then the months of each location."""
        days, months = set[date](), list[SumGroup]()
        for row in (row for page in scanned_rows.scan_keys(LocationSum) for row in page.items):
            self._locations.add(row.location)
            if row.length == Length.MONTH:
                months.append((row.location, row.length, row.span))
            elif row.length == Length.DAY:
                days.update(row.span.replace(day=n + 1) for n in range(monthrange(row.span.year, row.span.month)[1]))
            else:
                days.add(row.span)
        groups = [*((ALL, Length.DAY, day) for day in sorted(days)), *months]
        yield from (ScanPage([group], number / len(groups)) for number, group in enumerate(groups, start=1))

    def select_suspects(self, items: list[SumGroup]) -> list[SumGroup]:
        """Return all of them, because an inspection of right sums reads them only once."""
        return items

    def inspect(self, key: SumGroup) -> list[Finding]:
        """Return a finding for each wrong sum."""
        return inspect_repeatedly(partial(self._judge, *key))  # a return may change an order during one reading

    def _judge(self, location: str, length: str, day: date) -> list[Finding]:
        if length == Length.MONTH:
            wrong = sales_sums.find_wrong_months(location, day)
        else:
            wrong = sales_sums.find_wrong_of_day(sorted(self._locations), day)
        return [
            Finding(
                Code.SALES_SUM_WRONG,
                "The stored sum differs from the sum of its orders",
                f"sales_sums of {code} by {dimension}, {period.length} from {listing_rows.time_of(period.start)}",
                repair=partial(sales_sums.note_change, period.start),
            )
            for (code, dimension), period in wrong
        ]
