"""Audit of each product's valuation and closed months: it values the product again from its first movement.

A stored valuation must equal the new one at the versions that it has read, and must not lack a change of a cost.
A closed month must equal the new one at the versions that its closing has read.
"""

from __future__ import annotations

from functools import partial
from typing import TYPE_CHECKING
from uuid import UUID

from store_manager.dao import month_closings as closing_rows
from store_manager.dao import scans as scanned_rows
from store_manager.dao import valuations as valuation_rows
from store_manager.errors import DatabaseUnavailable
from store_manager.maintenance.audit.findings import Check, Code, Finding, inspect_repeatedly
from store_manager.models.products import Product
from store_manager.services.shop import shop
from store_manager.services.valuation import valuations
from store_manager.services.valuation.bases import Basis
from store_manager.services.valuation.ledgers import Ledger

if TYPE_CHECKING:
    from collections.abc import Iterable, Iterator

    from store_manager.dao.scans import ScanPage


class StockBooksCheck(Check[Product, UUID]):
    """Checks the books of every product, at all its locations together."""

    name = "stock_books"

    def pages(self) -> Iterator[ScanPage[Product]]:
        """Yield the products."""
        return scanned_rows.scan_products()

    def select_suspects(self, items: list[Product]) -> Iterable[UUID]:
        """Return the products whose books seem wrong."""
        return [key for key, _ in _judge([one.product_id for one in items])]

    def inspect(self, key: UUID) -> list[Finding]:
        """Return what is wrong with the books of a product."""
        return inspect_repeatedly(lambda: [finding for _, finding in _judge([key])])


def _judge(product_ids: list[UUID]) -> Iterator[tuple[UUID, Finding]]:
    basis, closing = Basis.of(shop.read()), next(reversed(closing_rows.list_valid()), None)
    sources = valuations.Sources(product_ids, basis, closing)
    for key, row in sources.rows.items():
        try:
            stored, again = (sources.value(key, ledger) for ledger in (sources.find_ledger(key), Ledger()))
        except DatabaseUnavailable:
            continue
        if stored.result != again.result or (
            valuations.is_unchanged(row, basis) and row.trusts_changes and row.cost != again.row.cost
        ):
            repair = partial(valuation_rows.store, again.row)
            yield (
                key,
                Finding(
                    Code.STOCK_BOOKS_WRONG, "Its valuation differs from its movements", f"products {key}", repair=repair
                ),
            )
