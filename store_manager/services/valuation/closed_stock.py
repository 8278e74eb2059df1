"""The stock's part of a closing: each product's books of each month, which no later fact changes."""

from __future__ import annotations

from datetime import date, timedelta
from typing import TYPE_CHECKING

from store_manager.dao import valuations as valuation_rows
from store_manager.models.month_closings import next_month
from store_manager.models.valuations import ClosedStock
from store_manager.services.valuation import packing
from store_manager.services.valuation.rules import Costs

if TYPE_CHECKING:
    from collections.abc import Iterator
    from uuid import UUID

    from store_manager.models.month_closings import MonthClosing
    from store_manager.services.valuation.valuations import Valued


def list_rows(valued: Valued, closing_id: UUID, former: MonthClosing | None, month: date) -> Iterator[ClosedStock]:
    """Yield a product's months after the `former` closing, up to this one, oldest first. Empty months have no row."""
    costs, entries = valued.result
    totals = dict(valued.closed)
    first = (
        next_month(former.month) if former else min((entry.day for entry in entries), default=date.max).replace(day=1)
    )
    while first <= month:
        end = next_month(first)
        of_month = [entry for entry in entries if first <= entry.day < end]
        books = packing.pack_books(totals, of_month, has_cost=costs.first is not None)
        for entry in of_month:
            units, cents = totals.get((entry.place, entry.figure), (0, 0))
            totals[entry.place, entry.figure] = units + entry.units, cents + entry.value
        changes = [change for change in costs.changes if first <= change[0] < end]
        if totals:
            yield ClosedStock(
                closing_id=closing_id,
                month=first,
                product_id=valued.row.product_id,
                versions=valued.row.versions,
                product_costs=len(valued.facts.product_costs),
                costs=packing.pack_costs(Costs(costs.after(first - timedelta(days=1)), costs.first_day, changes)),
                books=books,
                totals=packing.pack_totals(totals) if first == month else None,
            )
        first = end


def store(valued: Valued, closing_id: UUID, former: MonthClosing | None, month: date) -> date:
    """Store the rows of `list_rows`, and return the earliest month among them, or else this one."""
    earliest = month
    for row in list_rows(valued, closing_id, former, month):
        valuation_rows.insert_closed(row)
        earliest = min(earliest, row.month)
    return earliest
