"""Finds the products that may need a reorder, so that the suggestions read no other stock.

A product without demand and without a reorder point has levels of zero. It needs a reorder only while it is short.
"""

from __future__ import annotations

from typing import TYPE_CHECKING

from store_manager.dao import listings as listing_rows
from store_manager.dao import low_stock as low_stock_rows
from store_manager.dao import scans as scanned_rows
from store_manager.models.products import Product
from store_manager.services.catalogue import low_stock
from store_manager.services.requests import long_reports, paging

if TYPE_CHECKING:
    from collections.abc import Collection, Container, Iterator
    from uuid import UUID

_COLUMNS = (
    *("product_id", "created_at", "state", "tracked", "supplier"),
    *("pack_size", "reorder_points", "reorder_targets"),
)


class Candidates:
    """Some products, newest first. They have only the columns that decide a reorder."""

    def __init__(self, products: Collection[Product]) -> None:
        self.products = {product.product_id: product for product in products}
        positions = ((listing_rows.position_of(one.product_id, one.created_at), one.product_id) for one in products)
        self._entries = [listing_rows.Entry(*entry) for entry in sorted(positions, reverse=True)]

    def walk(self, *, after: str, before: str, limit: int) -> listing_rows.Walk:
        """Return up to `limit` entries between two positions, as a listing does."""
        entries = [entry for entry in self._entries if after < entry.position < before]
        return listing_rows.Walk(entries[:limit], entries[limit - 1].position if len(entries) > limit else None)


def read(locations: Collection[str], demanded: Container[str]) -> Candidates:
    """Return the products that are short at these locations, have a reorder point there, or are `demanded`.

    `demanded` has ids as 32 digits. Raises `ReportNotReady`.
    """
    short = {product_id for location in locations for product_id in _list_short(location)}
    found = []
    for page in scanned_rows.scan_table(Product, _COLUMNS):
        for product in page.items:
            has_point = any(location in (product.reorder_points or ()) for location in locations)
            may_be_needed = has_point or product.product_id in short or product.product_id.hex in demanded
            if may_be_needed and product.created_at:
                found.append(product)
        long_reports.advance(page.reached)
    return Candidates(found)


def _list_short(location: str) -> Iterator[UUID]:
    scope = low_stock.scope_of(low_stock.SHORT, location)
    before: str | None = listing_rows.AFTER_ALL
    while before:
        entries, before = low_stock_rows.walk(
            scope, after=listing_rows.BEFORE_ALL, before=before, limit=paging.MAX_PORTION
        )
        yield from (entry.key for entry in entries)
