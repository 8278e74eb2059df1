"""The stock in the journal: what each day's movements debit and credit at each location.

Invariant: over all days, `inventory` is the value on hand, and `goods_in_transit` the value in transit. The account
`sold_ahead` is what the shop owes for its shortages.
"""

from __future__ import annotations

from collections import defaultdict
from decimal import Decimal
from typing import TYPE_CHECKING, NamedTuple

from store_manager import clocks
from store_manager.services.reports import stock_scans
from store_manager.services.reports.initial_stock import INITIAL_STOCK
from store_manager.services.reports.stock_books import StockBooks
from store_manager.services.reports.stock_scans import Scope
from store_manager.services.requests import long_reports
from store_manager.services.shop.values import SOLD_AHEAD

if TYPE_CHECKING:
    from datetime import date, datetime

    from store_manager.models.stocks import Stock
    from store_manager.services.reports.estimates import Estimator
    from store_manager.services.reports.sales import DayRange

INVENTORY, GOODS_IN_TRANSIT = "inventory", "goods_in_transit"
_OTHER_SIDE = {
    "purchases": "goods_received",
    "supplier_returns": "goods_received",
    "transfers": "stock_transfers",
    "cost_of_sales": "cost_of_goods_sold",
    "losses": "stock_losses",
    "surpluses": "stock_surpluses",
    "revaluations": "stock_revaluations",
    INITIAL_STOCK: INITIAL_STOCK,
    SOLD_AHEAD: SOLD_AHEAD,
}
ACCOUNTS = (INVENTORY, GOODS_IN_TRANSIT, *dict.fromkeys(_OTHER_SIDE.values()))


class Document(NamedTuple):
    """The movements of a day at a location that were booked on one day."""

    day: date
    location: str
    booked_on: date


_Debits = dict[tuple[Document, str], Decimal]


@long_reports.resumable
def sum_debits(days: DayRange, late_after: datetime | None = None) -> dict[Document, dict[str, Decimal]]:
    """Return what each document debits to each account. A credit is negative.

    With `late_after`, only what was booked late and after that time counts. Raises `ReportNotReady`.
    """
    books, after = StockBooks(days, by_event=True), None

    def describe(stock: Stock, estimator: Estimator) -> _Debits:
        debits: _Debits = defaultdict(Decimal)
        for entry in books.read(stock, estimator).entries:
            if entry.value and (late_after is None or days.is_late(entry.at, entry.booked_at, late_after)):
                day, booked_on = (clocks.day_of(at or entry.at, days.timezone) for at in (entry.at, entry.booked_at))
                document = Document(day, stock.place.location, booked_on)
                debits[document, GOODS_IN_TRANSIT if entry.is_in_transit else INVENTORY] += entry.value
                debits[document, _OTHER_SIDE[SOLD_AHEAD if entry.is_sold_ahead else entry.figure]] -= entry.value
        return debits

    sums = defaultdict[Document, dict[str, Decimal]](lambda: dict.fromkeys(ACCOUNTS, Decimal(0)))
    while True:
        found, after = stock_scans.read_lines(Scope(days.location), describe, after=after, limit=None)
        for debits in found:
            for (document, account), debit in debits.items():
                sums[document][account] += debit
        if after is None:
            return {key: {name: debit for name, debit in debits.items() if debit} for key, debits in sums.items()}
        long_reports.advance(stock_scans.estimate_share(after))
