"""The stock in the journal: what each day's movements debit and credit at each location.

Invariant: over all days, `inventory` is the value on hand, and `goods_in_transit` the value in transit.
"""

from __future__ import annotations

from collections import defaultdict
from decimal import Decimal
from typing import TYPE_CHECKING

from store_manager import clocks
from store_manager.services.common import long_reports
from store_manager.services.reports import stock_scans
from store_manager.services.reports.stock_books import StockBooks
from store_manager.services.reports.stock_scans import Scope

if TYPE_CHECKING:
    from datetime import date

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
}
ACCOUNTS = (INVENTORY, GOODS_IN_TRANSIT, *dict.fromkeys(_OTHER_SIDE.values()))

_Debits = dict[tuple["date", str], Decimal]


@long_reports.resumable
def sum_debits(days: DayRange) -> dict[tuple[date, str], dict[str, Decimal]]:
    """Return by day and location what the stock debits to each account. A credit is negative.

    Raises `ReportNotReady`.
    """
    books, after = StockBooks(days), None

    def describe(stock: Stock, estimator: Estimator) -> tuple[str, _Debits]:
        debits = defaultdict[tuple["date", str], Decimal](Decimal)
        for entry in books.read(stock, estimator).entries:
            if entry.value:
                day = clocks.day_of(entry.at, days.timezone)
                debits[day, GOODS_IN_TRANSIT if entry.is_in_transit else INVENTORY] += entry.value
                debits[day, _OTHER_SIDE[entry.figure]] -= entry.value
        return stock.place.location, debits

    sums = defaultdict[tuple["date", str], dict[str, Decimal]](lambda: dict.fromkeys(ACCOUNTS, Decimal(0)))
    while True:
        found, after = stock_scans.read_lines(Scope(days.location), describe, after=after, limit=None)
        for location, debits in found:
            for (day, account), debit in debits.items():
                sums[day, location][account] += debit
        if after is None:
            return {key: {name: debit for name, debit in debits.items() if debit} for key, debits in sums.items()}
        long_reports.advance(stock_scans.estimate_share(after))
