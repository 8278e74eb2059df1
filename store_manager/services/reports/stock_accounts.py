"""The accounts of the stocks in a report on some days, each with its product."""

from __future__ import annotations

from functools import partial
from typing import TYPE_CHECKING, NamedTuple

from store_manager.models.stocks import StockPlace
from store_manager.services.reports import stock_scans
from store_manager.services.valuation.accounts import Accounts

if TYPE_CHECKING:
    from collections.abc import Callable, Iterator
    from decimal import Decimal
    from uuid import UUID

    from store_manager.models.products import Product
    from store_manager.services.reports.stock_scans import Scope
    from store_manager.services.valuation.accounts import Account


class Valued(NamedTuple):
    """Units and their value, which is None while their product has no cost."""

    units: int
    value: Decimal | None

    @property
    def is_estimated(self) -> bool:
        """Whether the value is unknown."""
        return self.value is None


class StockAccount(NamedTuple):
    """The account of a product at a location."""

    product: Product
    location: str
    account: Account


class StockAccounts(Accounts):
    """The accounts of a report, in pages."""

    def read_lines(
        self, scope: Scope, keep: Callable[[Account], bool], *, after: str | None, limit: int
    ) -> tuple[list[StockAccount], str | None]:
        """Return the next accounts that `keep` accepts, as `stock_scans.read_lines` does."""
        return stock_scans.read_lines(scope, partial(self._describe, keep), after=after, limit=limit)

    def _describe(
        self, keep: Callable[[Account], bool], product_ids: list[UUID], locations: list[str]
    ) -> Iterator[tuple[StockPlace, StockAccount]]:
        found = self.read(product_ids, locations)
        kept = [
            (StockPlace(product_id, location), account)
            for product_id in product_ids
            for location in locations
            if (account := found[product_id].get(location)) and keep(account)
        ]
        products = stock_scans.find_products({place.product_id for place, _ in kept})
        for place, account in kept:
            if product := products.get(place.product_id):
                yield place, StockAccount(product, place.location, account)

    def value(self, units: int, cents: int, *, has_cost: bool) -> Valued:
        """Return units with their value in the currency."""
        return Valued(units, self.basis.to_money(cents) if has_cost or not units else None)
