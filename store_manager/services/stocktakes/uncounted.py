"""The products of a stocktake that have stock, and that nobody has counted."""

from __future__ import annotations

from typing import TYPE_CHECKING, NamedTuple

from store_manager.dao import listings as listing_rows
from store_manager.dao import products as product_rows
from store_manager.dao import stocktakes as stocktake_rows
from store_manager.services.catalogue.products import is_on_sale
from store_manager.services.requests import paging
from store_manager.services.stock import balances
from store_manager.services.stocktakes import stocktakes

if TYPE_CHECKING:
    from uuid import UUID

    from store_manager.models.products import Product
    from store_manager.models.stocks import Stock
    from store_manager.models.stocktakes import Stocktake
    from store_manager.services.catalogue.selections import Selection

MAX_PORTIONS = 5
"""How many portions of the catalogue one page examines. So a page may be empty, and still have a `next`."""


class Uncounted(NamedTuple):
    """A product without a count, and its stock."""

    product: Product
    stock: Stock
    has_moved: bool
    """Whether its stock has changed since the stocktake began. Its units may then have come after the counters."""

    @property
    def may_be_zeroed(self) -> bool:
        """Whether a booking may take it as gone. Reserved units often wait where nobody counts."""
        return not (self.has_moved or self.stock.reserved)


def find_page(stocktake: Stocktake, *, limit: int, cursor: str | None) -> paging.Page[Uncounted]:
    """Return a page of the uncounted products on sale that have units on hand, newest first."""
    selection = stocktakes.select_products(stocktake)
    walk = selection.choose_walk()
    position: str | None = paging.decode_cursor(cursor) or listing_rows.AFTER_ALL
    items: list[Uncounted] = []
    for _ in range(MAX_PORTIONS):
        entries, position = walk(before=position, limit=paging.MAX_PORTION)
        found = _read(stocktake, selection, [entry.key for entry in entries])
        for entry in entries:
            if entry.key in found:
                items.append(found.pop(entry.key))
            if len(items) == limit:
                has_more = bool(found or position)
                return paging.Page(items, paging.encode_cursor(entry.position) if has_more else None)
        if position is None:
            break
    return paging.Page(items, position and paging.encode_cursor(position))


def _read(stocktake: Stocktake, selection: Selection, product_ids: list[UUID]) -> dict[UUID, Uncounted]:
    """Return the uncounted ones of these products. Each read narrows the next one."""
    counted_ids = {count.product_id for count in stocktake_rows.find_counts(stocktake.stocktake_id, product_ids)}
    stocks = balances.find_many((key for key in product_ids if key not in counted_ids), stocktake.location)
    found = product_rows.find_many(key for key, stock in stocks.items() if stock.on_hand)
    return {
        key: Uncounted(product, stocks[key], has_moved=stocks[key].updated_at > stocktake.created_at)
        for key, product in found.items()
        if is_on_sale(product) and product.tracked and selection.matches(product)
    }
