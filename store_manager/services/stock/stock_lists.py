"""Lists stocks, low stock and movements."""

from __future__ import annotations

import re
from dataclasses import dataclass
from functools import partial
from typing import TYPE_CHECKING

from store_manager.dao import listings, products, stocks
from store_manager.dao import low_stock as low_stock_rows
from store_manager.models.locations import MAIN
from store_manager.models.products import Product
from store_manager.models.stocks import LedgerMovement, Stock, StockMovement, StockPlace
from store_manager.services.catalogue.products import is_on_sale
from store_manager.services.common import clocks, pages, parallel
from store_manager.services.common.pages import Page
from store_manager.services.indexes import low_stock
from store_manager.services.stock import balances
from store_manager.services.stock.rules import Balance
from store_manager.services.stock.writers import build_head

if TYPE_CHECKING:
    from collections.abc import Callable
    from uuid import UUID


VERSION = re.compile(r"[1-9]\d{0,17}")


@dataclass(frozen=True)
class StockLine:
    """A product and its stock, for reports; one that was never `counted` has no units."""

    product: Product
    stock: Stock
    counted: bool = True


def find_page(*, limit: int, cursor: str | None, location: str = MAIN) -> Page[Stock]:
    """Return a page of the stocks of products on sale that were ever counted, newest product first."""
    page = _find_lines(location, limit=limit, cursor=cursor, keep=lambda line: line.counted)
    return Page([line.stock for line in page.items], page.next)


def overview(*, limit: int, cursor: str | None, location: str = MAIN) -> Page[StockLine]:
    """Return a page of the products on sale, each with its stock, newest first."""
    return _find_lines(location, limit=limit, cursor=cursor, keep=lambda _: True)


def find_low(*, below: int | None, limit: int, cursor: str | None, location: str = MAIN) -> Page[StockLine]:
    """Return a page of the products on sale with fewer than `below` available units, newest first.

    Without `below`, each product's own minimum counts, or `low_stock.DEFAULT_LOW`. Only the main location has lists
    of such products, so the report of another one reads all products.
    """
    scope = low_stock.find_list(below) if location == MAIN else None
    at, outdated = clocks.now(), list[Product]()

    def keep(line: StockLine) -> bool:
        available = line.stock.available
        if scope is not None and not low_stock.belongs(line.product, scope, available):
            outdated.append(line.product)
        minimum = low_stock.minimum_of(line.product) if below is None else below
        return available < minimum and bool(line.product.tracked)

    if scope is None:
        return _find_lines(location, limit=limit, cursor=cursor, keep=keep)
    page = _find_lines(location, limit=limit, cursor=cursor, keep=keep, walk=partial(low_stock_rows.walk, scope))
    low_stock.remove_outdated(outdated, scope, at)
    return page


def _find_lines(
    location: str,
    *,
    limit: int,
    cursor: str | None,
    keep: Callable[[StockLine], bool],
    walk: Callable[..., listings.Walk] | None = None,
) -> Page[StockLine]:
    """Return a page of the products on sale that `keep` accepts, which sees those that were retired, too."""
    return pages.read_page(
        walk or partial(listings.walk, listings.PRODUCTS, listings.ALL),
        partial(_read_lines, location),
        cursor=cursor,
        limit=limit,
        keep=lambda line: keep(line) and is_on_sale(line.product),
    )


def _read_lines(location: str, product_ids: list[UUID]) -> dict[UUID, StockLine]:
    found, counted = parallel.run(
        partial(products.find_many, product_ids), partial(balances.find_many, product_ids, location)
    )
    return {
        key: StockLine(
            product, counted.get(key) or build_head(StockPlace(key, location), Balance(), None), key in counted
        )
        for key, product in found.items()
    }


def find_movements(
    product_id: UUID, *, limit: int, cursor: str | None, location: str = MAIN
) -> Page[StockMovement | LedgerMovement]:
    """Return a page of the movements of a product's stock, newest first. Raises `StockNotFound`."""
    position = pages.decode_cursor(cursor, VERSION)
    stock = balances.get(product_id, location)
    newest = int(stock.version)
    before = newest + 1 if position is None else min(int(position), newest + 1)
    found = stocks.list_movements(stock, before=before, limit=limit)
    has_more = len(found) == limit and found[-1].sequence > 1
    shown = [movement.replace(product_id=product_id) for movement in found]
    return Page(shown, pages.encode_cursor(str(found[-1].sequence)) if has_more else None)
