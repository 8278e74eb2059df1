"""Audit of the sums of sales: each against the orders, or the sums of shorter periods, of which it is made."""

from __future__ import annotations

from functools import partial
from typing import TYPE_CHECKING, TypeAlias

from store_manager.audit.findings import Check, Code, Finding
from store_manager.dao import listings, scans
from store_manager.dao.scans import ScanPage
from store_manager.models.locations import ALL
from store_manager.services.indexes import sales_sums
from store_manager.services.indexes.periods import Length

if TYPE_CHECKING:
    from collections.abc import Iterator
    from datetime import date

Place: TypeAlias = "tuple[str, str, date]"
"""A location, the length of some periods, and the first day of the partition that has their sums."""


class SalesSumCheck(Check[Place, Place]):
    """Checks every valid sum. One that lacks a change is not valid, and a missing one is made when it is needed."""

    name = "sales_sums"

    def pages(self) -> Iterator[ScanPage[Place]]:
        """Yield the partitions. One stands for the quarter-hours of a day at all locations."""
        for page in scans.scan_sales_sums():
            places = [place for place in page.items if place[0] == ALL or place[1] != Length.QUARTER_HOUR]
            yield ScanPage(places, page.reached)

    def select_suspects(self, items: list[Place]) -> list[Place]:
        """Return the partitions with a wrong sum."""
        return [place for place in items if self.inspect(place)]

    def inspect(self, key: Place) -> list[Finding]:
        """Return a finding for each wrong sum of a partition."""
        location, length, span = key
        return [
            Finding(
                Code.SALES_SUM_WRONG,
                "The stored sum differs from the sum of its orders",
                f"sales_sums of {code} by {dimension}, {period.length} from {listings.time_of(period.start)}",
                repair=partial(sales_sums.note_change, period.start),
            )
            for (code, dimension), period in sales_sums.find_wrong(location, Length(length), span)
        ]
