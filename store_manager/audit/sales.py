"""Audit of the sums of sales: each against the orders, or the sums of shorter periods, of which it is made."""

from __future__ import annotations

from functools import partial
from typing import TYPE_CHECKING, TypeAlias

from store_manager.audit.findings import Check, Code, Finding
from store_manager.dao import listings, scans
from store_manager.services.indexes import sales_sums
from store_manager.services.indexes.periods import Length

if TYPE_CHECKING:
    from collections.abc import Iterator
    from datetime import date

    from store_manager.dao.scans import ScanPage

Place: TypeAlias = "tuple[str, date]"
"""The length of some periods, and the first day of the partition that has their sums."""


class SalesSumCheck(Check[Place, Place]):
    """Checks every valid sum. One that lacks a change is not valid, and a missing one is made when it is needed."""

    name = "sales_sums"

    def pages(self) -> Iterator[ScanPage[Place]]:
        """Yield the partitions."""
        return scans.scan_sales_sums()

    def select_suspects(self, items: list[Place]) -> list[Place]:
        """Return the partitions with a wrong sum."""
        return [place for place in items if self.inspect(place)]

    def inspect(self, key: Place) -> list[Finding]:
        """Return a finding for each wrong sum of a partition."""
        length, span = key
        return [
            Finding(
                Code.SALES_SUM_WRONG,
                "The stored sum differs from the sum of its orders",
                f"sales_sums by {dimension}, {period.length} from {listings.time_of(period.start)}",
                repair=partial(sales_sums.note_change, period.start),
            )
            for dimension, period in sales_sums.find_wrong(Length(length), span)
        ]
