"""The books of all stocks together. Closed months come from their stored sums, and open days from every product.

Call it in a `long_reports.resumable` report.
"""

from __future__ import annotations

from contextlib import suppress
from typing import TYPE_CHECKING, NamedTuple

from store_manager.services.reports import closed_stock_sums
from store_manager.services.reports.whole_stock import PRODUCTS_AT_ONCE, ClosingsChanged
from store_manager.services.requests import long_reports
from store_manager.services.valuation import packing
from store_manager.services.valuation.packing import BookSums
from store_manager.services.valuation.rules import LOSSES

if TYPE_CHECKING:
    from collections.abc import Callable
    from uuid import UUID

    from store_manager.services.reports.whole_stock import WholeStock
    from store_manager.services.valuation.accounts import Accounts, Balances
    from store_manager.services.valuation.packing import Books
    from store_manager.services.valuation.rules import Entry


class Totals(NamedTuple):
    """What the `Account` of one stock has, for many."""

    openings: list[Balances]
    entries: list[tuple[Entry, bool]]
    closings: list[Balances]


def read(accounts: Accounts, stocks: WholeStock) -> Totals:
    """Return the totals of all stocks at the locations of a scope."""

    def read_parts() -> list[list[Books]]:
        with long_reports.step(0, 0.5):
            closed = closed_stock_sums.read_books(accounts.closed_months, stocks.scope.locations)
        if not accounts.has_open_days:
            return closed
        with long_reports.step(0.5, 1):
            return [*closed, _sum_open_days(accounts, stocks)]

    return join(accounts, _repeat_if_closings_change(read_parts))


def join(accounts: Accounts, parts: list[list[Books]]) -> Totals:
    """Return the totals of periods that follow each other. Each one opens with what the period before it has left."""
    joined = [[accounts.join([books]) for books in part] for part in parts] or [[]]
    return Totals(
        [account.opening for account in joined[0]],
        [entry for part in joined for account in part for entry in account.entries],
        [account.closing for account in joined[-1]],
    )


def _sum_open_days(accounts: Accounts, stocks: WholeStock) -> list[Books]:
    sums = BookSums()
    for number, (_, text) in enumerate(stocks.walk_open_books(accounts)):
        sums.add(text)
        if number % PRODUCTS_AT_ONCE == 0:
            long_reports.advance()
    locations = stocks.scope.locations
    return [books for location, books in sums.list_books() if location in locations]


def find_products_with_losses(accounts: Accounts, stocks: WholeStock) -> set[UUID]:
    """Return the products that may have a loss on these days."""

    def find() -> set[UUID]:
        with long_reports.step(0, 0.5):
            closed = closed_stock_sums.find(accounts.closed_months, [])
        with long_reports.step(0.5, 1):
            books = stocks.walk_open_books(accounts) if accounts.has_open_days else ()
            of_open_days = {product_id for product_id, text in books if packing.may_have_entries(text, LOSSES)}
        return of_open_days.union(*(sums.loss_product_ids for sums in closed))

    return _repeat_if_closings_change(find)


def _repeat_if_closings_change[T](read_once: Callable[[], T]) -> T:
    while True:
        with suppress(ClosingsChanged):
            return read_once()
