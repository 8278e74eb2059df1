"""Audits the stock's values in the digest against the stocks and the valuations, which other checks audit."""

from __future__ import annotations

from functools import partial
from typing import TYPE_CHECKING

from store_manager.dao import product_digests as digest_rows
from store_manager.dao import scans as scanned_rows
from store_manager.dao import valuations as valuation_rows
from store_manager.dao.scans import ScanPage
from store_manager.maintenance.audit.findings import Check, Code, Finding
from store_manager.models.product_digests import ProductDigest
from store_manager.models.products import Product
from store_manager.services.reports import digest_entries, stock_scans
from store_manager.services.reports.product_digests import Digest
from store_manager.services.shop import shop
from store_manager.services.valuation import valuations
from store_manager.services.valuation.bases import Basis

if TYPE_CHECKING:
    from collections.abc import Iterator
    from typing import Any
    from uuid import UUID

TABLE = ProductDigest.__table_name__


class StockDigestCheck(Check[str, str]):
    """Checks the holdings and the open books of the digest, if reports would use them."""

    name = "stock_digest"

    def pages(self) -> Iterator[ScanPage[str]]:
        """Yield the digest as a whole."""
        yield ScanPage([TABLE], 1.0)

    def select_suspects(self, items: list[str]) -> list[str]:
        """Return the digest."""
        return items

    def inspect(self, key: str) -> list[Finding]:
        """Return a finding if it is wrong about a product that the event feed has not named since."""
        basis = Basis.of(shop.read())
        digest = Digest()
        holdings, books = digest.read_stored("holdings"), digest.read_stored("books")
        if holdings is None or books is None or not digest.has_values:
            return []
        wrong = set(_find_wrong(holdings, books, basis)) - digest.changes.all  # the changes are read last
        if not wrong:
            return []
        what = f"The digest has other units or values than the product {min(wrong)} has"
        discard = partial(digest_rows.store, ProductDigest(shard=0, basis="discarded"))
        return [Finding(Code.VALUATION_WRONG, what, key, repair=discard)]


def _find_wrong(holdings: dict[str, Any], books: dict[str, Any], basis: Basis) -> Iterator[UUID]:
    for page in scanned_rows.scan_table(Product, digest_entries.COLUMNS):
        products = stock_scans.keep_reported(page.items)
        rows = valuation_rows.find_many(products, "books")
        for product_id, stocks in valuations.read_stocks(products, basis.locations).items():
            row, key = rows.get(product_id), product_id.hex
            if row is None or not valuations.is_unchanged(row, basis):
                continue
            if holdings.get(key) != list(digest_entries.describe_holdings(products[product_id], stocks, row)):
                yield product_id
            own, stored = digest_entries.describe_open_books(row), books.get(key)
            has_read_all = all(stock.version == row.versions.get(stock.place.location) for stock in stocks)
            if stored is None or (has_read_all and stored[0] == own.closing_id and stored[1] != own.books):
                yield product_id
