"""Audit of the lists of low stock: whether each product is in those in which it belongs.

Rows too many are no finding: the report takes them off.
"""

from __future__ import annotations

from functools import partial
from typing import TYPE_CHECKING
from uuid import UUID

from store_manager.audit.findings import Check, Code, Finding
from store_manager.dao import products, scans, stocks
from store_manager.models import Product
from store_manager.services.catalogue.products import is_on_sale
from store_manager.services.indexes import low_stock

if TYPE_CHECKING:
    from collections.abc import Iterator

    from store_manager.dao.scans import ScanPage


class LowStockCheck(Check[Product, UUID]):
    """Checks the lists of every product on sale."""

    name = "low_stock"

    def pages(self) -> Iterator[ScanPage[Product]]:
        """Yield the products."""
        return scans.scan_products()

    def select_suspects(self, items: list[Product]) -> Iterator[UUID]:
        """Return the products that a list lacks."""
        on_sale = [product for product in items if is_on_sale(product) and product.created_at is not None]
        heads = stocks.find_many(product.product_id for product in on_sale)
        yield from (key for _, key in low_stock.find_missing(on_sale, heads))

    def inspect(self, key: UUID) -> list[Finding]:
        """Return a finding for each list that lacks a product."""
        product, stock = products.find(key, serial=True), stocks.find(key, serial=True)
        if product is None or not is_on_sale(product):
            return []
        severity = self.grace.judge_severity(product.updated_at, stock and stock.updated_at)
        return [
            Finding(
                Code.LISTING_MISSING,
                "The list lacks a product with low stock",
                f"low_stock {scope}, product {key}",
                severity,
                repair=partial(low_stock.add, product, [scope]),
            )
            for scope, _ in low_stock.find_missing([product], {} if stock is None else {key: stock})
        ]
