"""The stock in the journal: what each day's movements debit and credit at each location.

Invariant: over all days, `inventory` is the value on hand, and `goods_in_transit` the value in transit.
"""

from __future__ import annotations

import time
from collections import defaultdict
from decimal import Decimal
from typing import TYPE_CHECKING

from store_manager import clocks
from store_manager.database import context
from store_manager.errors import field_error
from store_manager.services.reports import stock_scans
from store_manager.services.reports.stock_books import StockBooks
from store_manager.services.reports.stock_scans import Scope

if TYPE_CHECKING:
    from datetime import date

    from store_manager.models.products import Product
    from store_manager.models.stocks import Stock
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

STOCKS_PER_PAGE = 500
MAX_READING_S = 600
"""A file has no pages. So each page of stocks gets the time of a request, and all of them together get this."""

_Debits = dict[tuple["date", str], Decimal]


def sum_debits(days: DayRange) -> dict[tuple[date, str], dict[str, Decimal]]:
    """Return by day and location what the stock debits to each account. A credit is negative.

    It may outlast the request's deadline, so call it last. Raises `RequestInvalid` if it takes too long.
    """
    allowed_s, started_s = context.require_time(), time.monotonic()
    books, after = StockBooks(days), None

    def describe(stock: Stock, product: Product) -> tuple[str, _Debits]:
        debits = defaultdict[tuple["date", str], Decimal](Decimal)
        for entry in books.read(stock, product).entries:
            if entry.value:
                day = clocks.day_of(entry.at, days.timezone)
                debits[day, GOODS_IN_TRANSIT if entry.is_in_transit else INVENTORY] += entry.value
                debits[day, _OTHER_SIDE[entry.figure]] -= entry.value
        return stock.place.location, debits

    sums = defaultdict[tuple["date", str], dict[str, Decimal]](lambda: dict.fromkeys(ACCOUNTS, Decimal(0)))
    while True:
        with context.statements(end_s=time.monotonic() + allowed_s):
            found, after = stock_scans.read_lines(Scope(days.location), describe, after=after, limit=STOCKS_PER_PAGE)
        for location, debits in found:
            for (day, account), debit in debits.items():
                sums[day, location][account] += debit
        if after is None:
            return {key: {name: debit for name, debit in debits.items() if debit} for key, debits in sums.items()}
        if time.monotonic() - started_s > MAX_READING_S:
            raise field_error("include", "reads too many movements: choose one location, or a later first day")
