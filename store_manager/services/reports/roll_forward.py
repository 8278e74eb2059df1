"""The roll-forward: from the stock's opening value to its closing value, in total and by stock."""

from __future__ import annotations

from collections import Counter
from dataclasses import dataclass
from typing import TYPE_CHECKING

from store_manager.database import context
from store_manager.services.reports import stock_scans
from store_manager.services.reports.stock_accounts import StockAccounts
from store_manager.services.reports.stock_scans import Scope
from store_manager.services.requests import long_reports, paging
from store_manager.services.shop.values import SOLD_AHEAD
from store_manager.services.valuation.rules import Figure

if TYPE_CHECKING:
    from decimal import Decimal
    from uuid import UUID

    from store_manager.models.products import Product
    from store_manager.services.reports.sales import DayRange
    from store_manager.services.valuation.accounts import Account
    from store_manager.services.valuation.bases import Basis

AMOUNTS = {
    Figure.INITIAL_STOCK: "initial_stock",
    Figure.PURCHASES: "purchases",
    Figure.SUPPLIER_RETURNS: "supplier_returns",
    Figure.TRANSFERS: "transfers",
    Figure.SALES: "cost_of_sales",
    Figure.PRICE_DIFFERENCES: "cost_of_sales",
    Figure.DAMAGED: "losses",
    Figure.LOST: "losses",
    Figure.MISSING: "losses",
    Figure.CORRECTED: "losses",
    Figure.SURPLUSES: "surpluses",
    Figure.SOLD_AHEAD: "surpluses",
    Figure.REVALUATIONS: "revaluations",
}
"""The amount to which each figure adds."""

CHANGES = tuple(dict.fromkeys(AMOUNTS.values()))
SHOWN = ("opening", *CHANGES, "closing", SOLD_AHEAD)
"""What the shortages have grown by is a part of the surpluses, and is also shown alone."""

_CORRECTIONS, _OWED = "corrections", "owed"


@dataclass(frozen=True)
class Figures:
    """Each of `SHOWN` as an amount, and with its units of unknown value."""

    amounts: dict[str, Decimal]
    unknown_units: dict[str, int]
    price_differences: Decimal
    corrections: Decimal
    """The part of the changes that corrects closed months."""
    closing_sold_ahead: Decimal
    """What the shop owes at the end for goods that it has sold ahead."""


@dataclass(frozen=True)
class StockFigures:
    """The figures of one stock."""

    product: Product
    location: str
    figures: Figures


class _Sums:
    """Adds up accounts."""

    def __init__(self, *accounts: Account) -> None:
        self.cents = Counter[str]()
        self.unknown_units = Counter[str]()
        for account in accounts:
            self.add(account)

    def add(self, account: Account) -> None:
        for name, balances in (("opening", account.opening), ("closing", account.closing)):
            for units, cents in (balances.on_hand, balances.in_transit):
                self._add(name, units, cents, has_cost=balances.has_cost)
        self.cents[_OWED] += account.closing.sold_ahead[1]
        for entry, has_cost in account.entries:
            self._add(AMOUNTS[entry.figure], entry.units, entry.value, has_cost=has_cost)
            if entry.figure in (Figure.SOLD_AHEAD, Figure.PRICE_DIFFERENCES):
                self._add(entry.figure.value, entry.units, entry.value, has_cost=has_cost)
            if entry.is_correction:
                self.cents[_CORRECTIONS] += entry.value

    def _add(self, name: str, units: int, cents: int, *, has_cost: bool) -> None:
        self.cents[name] += cents
        if not has_cost:
            self.unknown_units[name] += units

    def to_figures(self, basis: Basis) -> Figures:
        return Figures(
            {name: basis.to_money(self.cents[name]) for name in SHOWN},
            {name: self.unknown_units[name] for name in SHOWN},
            *(basis.to_money(self.cents[name]) for name in (Figure.PRICE_DIFFERENCES.value, _CORRECTIONS, _OWED)),
        )


def sum_stocks(days: DayRange, product_id: UUID | None, cursor: str | None) -> tuple[Figures, str | None]:
    """Return the figures of all stocks. If the time runs out, the cursor leads to the figures of the others."""
    allowed_s, sums = context.require_time(), _Sums()
    first = after = paging.decode_cursor(cursor, stock_scans.CURSOR)
    accounts, scope = StockAccounts(days.start, days.end), Scope(days.location, product_id)
    with stock_scans.stopping_at_deadline(lambda: after != first):
        while True:
            found, after = accounts.read_lines(scope, lambda _: True, after=after, limit=None)
            for stock in found:
                sums.add(stock.account)
            if after is None or context.require_time() < allowed_s / 4:
                break
            long_reports.advance(stock_scans.estimate_share(after))
    return sums.to_figures(accounts.basis), after and paging.encode_cursor(after)


def find_stocks(
    days: DayRange, product_id: UUID | None, figure: str | None, *, limit: int, cursor: str | None
) -> paging.Page[StockFigures]:
    """Return a page of the stocks that add to this figure, or to any."""

    def is_wanted(account: Account) -> bool:
        sums = _Sums(account)
        return any(sums.cents[name] or sums.unknown_units[name] for name in ((figure,) if figure else SHOWN))

    accounts, after = StockAccounts(days.start, days.end), paging.decode_cursor(cursor, stock_scans.CURSOR)
    found, last = accounts.read_lines(Scope(days.location, product_id), is_wanted, after=after, limit=limit)
    lines = [StockFigures(product, at, _Sums(account).to_figures(accounts.basis)) for product, at, account in found]
    return paging.Page(lines, last and paging.encode_cursor(last))
