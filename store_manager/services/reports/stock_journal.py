"""The stock in the journal: what each day's movements debit and credit at each location.

Invariant: over all days, `inventory` is the value on hand, and `goods_in_transit` the value in transit. The account
`sold_ahead` is what the shop owes for its shortages.
"""

from __future__ import annotations

from collections import Counter, defaultdict
from typing import TYPE_CHECKING, NamedTuple

from store_manager.services.reports import stock_totals
from store_manager.services.reports.roll_forward import AMOUNTS
from store_manager.services.reports.stock_scans import Scope
from store_manager.services.reports.whole_stock import WholeStock
from store_manager.services.requests import long_reports
from store_manager.services.shop.values import SOLD_AHEAD
from store_manager.services.valuation.accounts import Accounts
from store_manager.services.valuation.rules import Figure

if TYPE_CHECKING:
    from datetime import date
    from decimal import Decimal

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
    "initial_stock": "initial_stock",
}
_ACCOUNT_OF = {figure: _OTHER_SIDE[amount] for figure, amount in AMOUNTS.items()} | {Figure.SOLD_AHEAD: SOLD_AHEAD}
ACCOUNTS = (INVENTORY, GOODS_IN_TRANSIT, *dict.fromkeys(_OTHER_SIDE.values()), SOLD_AHEAD)


class Document(NamedTuple):
    """The movements of a day at a location, or the corrections of closed months that show on that day."""

    day: date
    location: str
    is_correction: bool


@long_reports.resumable
def sum_debits(days: DayRange) -> dict[Document, dict[str, Decimal]]:
    """Return what each document debits to each account. A credit is negative. Raises `ReportNotReady`."""
    accounts = Accounts(days.start, days.end)
    sums = defaultdict[Document, Counter[str]](Counter)
    stocks = WholeStock(Scope(days.location))  # what leaves for an accounting program rests on no digest
    for entry, _ in stock_totals.read(accounts, stocks).entries:
        debits = sums[Document(entry.day, entry.place.location, entry.is_correction)]
        debits[GOODS_IN_TRANSIT if entry.place.is_transit else INVENTORY] += entry.value
        debits[_ACCOUNT_OF[entry.figure]] -= entry.value
    to_money = accounts.basis.to_money
    return {key: {name: to_money(of[name]) for name in ACCOUNTS if of[name]} for key, of in sums.items()}
