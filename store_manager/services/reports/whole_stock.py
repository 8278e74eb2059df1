"""Reads all stocks for a report that adds them up or ranks them.

It scans tables, which takes a third of the time of reading by keys. Call it in a `long_reports.resumable` report.
"""

from __future__ import annotations

from functools import partial
from typing import TYPE_CHECKING

from store_manager import clocks
from store_manager.dao import chunks
from store_manager.dao import scans as scanned_rows
from store_manager.dao import valuations as valuation_rows
from store_manager.models.locations import ALL
from store_manager.models.products import Product
from store_manager.services.reports import stock_scans
from store_manager.services.reports.stock_accounts import StockAccount
from store_manager.services.reports.stock_scans import Scope
from store_manager.services.requests import long_reports
from store_manager.services.valuation import valuations
from store_manager.services.valuation.bases import Basis
from store_manager.services.valuation.valuations import Lookup
from store_manager.utils import parallel

if TYPE_CHECKING:
    from collections.abc import Callable, Collection, Iterable, Iterator, Mapping, Sequence
    from datetime import datetime
    from uuid import UUID

    from store_manager.models.stocks import Stock, StockPlace
    from store_manager.models.valuations import Valuation
    from store_manager.services.valuation.accounts import Account, Accounts

MAX_SCANNED_LOCATIONS = 3
"""A scan reads the stocks of all locations. In a larger chain, one location is read faster by its keys."""
PRODUCTS_AT_ONCE = 400
STOCKS_AT_ONCE = 2_000

STATES = ("product_id", "state")
NAMES = (*STATES, "name")
PRICES = (*STATES, "category", "price", "prices", "price_per", "updated_at")
"""Which columns of the products a report needs."""


def scan_products(columns: Sequence[str]) -> Iterator[Product]:
    """Yield these columns of the products in any state, in the order of their tokens."""
    for page in scanned_rows.scan_table(Product, columns):
        yield from page.items
        long_reports.advance()


def read_portions[T](read: Callable[[list[UUID]], T], product_ids: Collection[UUID], scope: Scope) -> Iterator[T]:
    """Yield what `read` returns for some products at a time. It reads the next ones ahead, and notes the progress."""
    size = max(min(PRODUCTS_AT_ONCE, STOCKS_AT_ONCE // len(scope.locations)), 1)
    for done, found in enumerate(parallel.read_ahead(map(read, chunks.split(product_ids, size))), 1):
        yield found
        long_reports.advance(done * size / len(product_ids))


def _is_small_chain() -> bool:
    return len(Scope(ALL).locations) <= MAX_SCANNED_LOCATIONS


class _RangeLookup(Lookup):
    """Reads the valuations of products that follow each other in a scan."""

    def find_rows(self, product_ids: Collection[UUID], column: str | None) -> dict[UUID, Valuation]:
        return valuation_rows.find_consecutive(list(product_ids), column)


class _ScannedLookup(_RangeLookup):
    """Has the versions of all stocks. A stock that moves after the scan is merely valued again."""

    def __init__(self, stocks: Iterable[Stock]) -> None:
        self._versions = {stock.place: stock.version for stock in stocks if stock.version}

    def find_versions(self, product_ids: Collection[UUID], locations: Sequence[str]) -> Mapping[StockPlace, int]:  # noqa: ARG002
        return self._versions


class ClosingsChanged(Exception):
    """A month was closed or reopened during a scan, so the caller begins again."""


class WholeStock:
    """Reads the stocks of a scope from their tables."""

    def __init__(self, scope: Scope) -> None:
        self.scope = scope

    def find_products(self, columns: Sequence[str]) -> dict[UUID, Product]:
        """Return at least these columns of the products that reports show."""
        if self.scope.product_id:
            return stock_scans.find_products([self.scope.product_id])
        return stock_scans.keep_reported(scan_products(columns))

    def find_products_and_costs(self, columns: Sequence[str]) -> tuple[dict[UUID, Product], dict[UUID, int | None]]:
        """Return `find_products`, and the present costs of most of them."""
        if self.scope.product_id:
            return self.find_products(columns), {}
        scan_costs = partial(valuations.scan_present_costs, Basis.of())
        return parallel.run(partial(self.find_products, columns), scan_costs, pool="whole stock")

    def walk_stocks(self, products: Collection[UUID], since: datetime) -> Iterator[list[Stock]]:  # noqa: ARG002
        """Yield the stocks of these products, some at a time, with their units, their version and its time.

        Those that have moved since a moment (naive UTC) have all that a `History` needs.
        """
        scope, locations = self.scope, self.scope.locations
        if scope.product_id or not (scope.location == ALL or _is_small_chain()):
            yield from read_portions(partial(stock_scans.list_stocks, locations=locations), products, scope)
            return
        for page in parallel.read_ahead(scanned_rows.scan_heads()):
            here = (stock for stock in page.items if stock.version and stock.place.location in locations)
            yield [stock for stock in here if stock.place.product_id in products]
            long_reports.advance(page.reached)

    def walk_accounts(self, accounts: Accounts, columns: Sequence[str]) -> Iterator[StockAccount]:
        """Yield the account of every stock that has books on these days, with these columns of its product."""
        products, lookup = self._prepare(accounts, columns)
        return self._list_accounts(partial(accounts.read, locations=self.scope.locations, lookup=lookup), products)

    def _list_accounts(
        self, read: Callable[[list[UUID]], dict[UUID, dict[str, Account]]], products: dict[UUID, Product]
    ) -> Iterator[StockAccount]:
        for found in read_portions(read, products, self.scope):
            for product_id, by_location in found.items():
                yield from (StockAccount(products[product_id], *one) for one in by_location.items())

    def walk_open_books(self, accounts: Accounts) -> Iterator[tuple[UUID, str]]:
        """Yield the packed books that each product has of the open days. Raises `ClosingsChanged`."""
        products, lookup = self._prepare(accounts, STATES)

        def read(product_ids: list[UUID]) -> dict[UUID, str]:
            found = accounts.read_open_books(product_ids, self.scope.locations, lookup)
            if found is None:
                raise ClosingsChanged
            return found

        for found in read_portions(read, products, self.scope):
            yield from found.items()

    def _prepare(self, accounts: Accounts, columns: Sequence[str]) -> tuple[dict[UUID, Product], Lookup]:
        """Return the products in the order of their tokens, which the lookup needs."""
        find_products = partial(WholeStock.find_products, self, columns)
        return parallel.run(find_products, partial(self._choose_lookup, accounts), pool="whole stock")

    def _choose_lookup(self, accounts: Accounts) -> Lookup:
        """Return the fastest lookup. A report with today must compare the version of every stock."""
        has_today = accounts.last >= accounts.basis.day_of(clocks.now())
        if has_today and not self.scope.product_id and _is_small_chain():
            return _ScannedLookup(stock for page in scanned_rows.scan_heads() for stock in page.items)
        return _RangeLookup()
