"""Lists stocks, low stock and movements."""

from __future__ import annotations

import re
from dataclasses import dataclass, replace
from functools import partial
from typing import TYPE_CHECKING

from store_manager import clocks
from store_manager.dao import listings as listing_rows
from store_manager.dao import low_stock as low_stock_rows
from store_manager.dao import products as product_rows
from store_manager.dao import stocks as stock_rows
from store_manager.errors import ProductNotFound, StockNotFound
from store_manager.models.claims import ResourceState
from store_manager.models.locations import MAIN
from store_manager.models.products import Product
from store_manager.models.stocks import LedgerMovement, Stock, StockId, StockMovement, StockPlace, stock_id_of
from store_manager.services.catalogue import low_stock
from store_manager.services.catalogue import products as catalogue
from store_manager.services.requests import paging
from store_manager.services.requests.paging import Page
from store_manager.services.shop import minimums, shop
from store_manager.services.stock import balances
from store_manager.services.stock.group_commit import build_head
from store_manager.services.stock.operations import Balance
from store_manager.utils import parallel

if TYPE_CHECKING:
    from collections.abc import Callable
    from decimal import Decimal
    from uuid import UUID

    from store_manager.services.shop.values import Location


VERSION = re.compile(r"[1-9]\d{0,17}")


@dataclass(frozen=True)
class NamedProducts:
    """The filters that limit a list to some products. At most one of them may be given."""

    sku: str | None = None
    skus: list[str] | None = None
    ids: list[UUID] | None = None

    @property
    def is_given(self) -> bool:
        """Whether any product is named."""
        return bool(self.sku or self.skus or self.ids)


@dataclass(frozen=True)
class StockLine:
    """A product and its stock, for reports; one that was never `counted` has no units."""

    product: Product
    stock: Stock
    counted: bool = True
    in_packs: Stock | None = None
    """For a pack: the stock of its base product in whole packs, if that is counted. Sums must leave it out."""

    @property
    def available(self) -> int:
        """The units or packs that can be sold."""
        return (self.in_packs or self.stock).available

    @property
    def minimum(self) -> int:
        """With fewer available units, the stock is low. A pack has no stock of its own, and so no minimum."""
        return minimums.of_product(self.product) if self.product.tracked else 0

    @property
    def is_on_sale(self) -> bool:
        """Whether the product can be sold."""
        return catalogue.is_on_sale(self.product)


@dataclass(frozen=True)
class LocatedStock:
    """The stock of a product at one location."""

    location: Location
    product: Product
    stock: Stock
    average_cost: Decimal | None = None
    """The cost of the product's `price_per` units, for a caller who may see it."""


def find_stocks(product_id: UUID) -> tuple[Product, dict[StockId, Stock]]:
    """Return a product, also a retired one, with the stocks that it has ever had. Raises `ProductNotFound`."""
    stock_ids = [stock_id_of(product_id, one.location) for one in shop.current().all_locations]
    product, found = parallel.run(partial(product_rows.find, product_id), partial(stock_rows.find_many, stock_ids))
    if product is None or product.state not in (ResourceState.ACTIVE, ResourceState.RETIRED):
        raise ProductNotFound(f"There is no product {product_id}.")
    return product, found


def find_everywhere(product_id: UUID) -> list[LocatedStock]:
    """Return a product's stock at each open location, and at closed ones that have units. Raises `ProductNotFound`."""
    product, found = find_stocks(product_id)
    stock_ids = {stock_id_of(product_id, one.location): one for one in shop.current().all_locations}
    lines = (
        LocatedStock(one, product, found.get(key) or build_head(StockPlace(product_id, one.location), Balance(), None))
        for key, one in stock_ids.items()
    )
    return [line for line in lines if line.stock.on_hand or not line.location.closed]


def get(product_id: UUID, location: str = MAIN) -> Stock:
    """Return the stock of a product. That of a pack is derived from its base product. Raises `StockNotFound`."""
    try:
        return balances.get_shown(product_id, location)
    except StockNotFound:
        product = product_rows.find(product_id)
        if product and product.state == ResourceState.ACTIVE and (found := _count_packs([product], location)):
            return found[product_id]
        raise


def _count_packs(found: list[Product], location: str) -> dict[UUID, Stock]:
    """Return, for the packs among these products, the whole packs that the stocks of their base products fill."""
    bases = product_rows.find_many({one.pack_of for one in found if one.pack_of})
    heads = balances.find_many(
        (key for key, base in bases.items() if base.state == ResourceState.ACTIVE and base.tracked), location
    )
    derived = {}
    for pack in found:
        if head := heads.get(pack.pack_of):
            on_hand, available = head.on_hand // pack.pack_units, head.available // pack.pack_units
            short, sold = (-(-units // pack.pack_units) for units in (head.short, head.units_sold_ahead))
            balance = Balance(on_hand, on_hand - available + short - sold, head.version, sold_ahead=sold)
            derived[pack.product_id] = build_head(StockPlace(pack.product_id, location), balance, head.updated_at)
    return derived


def find_page(
    *, limit: int, cursor: str | None, location: str = MAIN, named: NamedProducts | None = None
) -> Page[Stock]:
    """Return a page of the stocks of products on sale that were ever counted, newest product first.

    With `sku`, `skus` or `ids`, return only the stocks of these products, which may be packs.
    """
    if named is not None and named.is_given:
        lines = overview(limit=limit, cursor=cursor, location=location, named=named).items
        return Page([line.in_packs or line.stock for line in lines if line.counted or line.in_packs], None)
    page = _find_lines(location, limit=limit, cursor=cursor, keep=lambda line: line.counted and line.is_on_sale)
    return Page([line.stock for line in page.items], page.next)


def overview(
    *, limit: int, cursor: str | None, location: str = MAIN, named: NamedProducts | None = None
) -> Page[StockLine]:
    """Return a page of the products on sale, each with its stock, newest first; or those of `sku`, `skus` or `ids`."""
    if named is not None and named.is_given:
        products = catalogue.find_page(limit=limit, cursor=cursor, sku=named.sku, skus=named.skus, ids=named.ids).items
        keys = [product.product_id for product in products]
        lines = _read_lines(location, keys)
        page = Page([lines[key] for key in keys if key in lines], None)
    else:
        page = _find_lines(location, limit=limit, cursor=cursor, keep=lambda line: line.is_on_sale)
    if packs := _count_packs([line.product for line in page.items], location):
        return Page([replace(line, in_packs=packs.get(line.product.product_id)) for line in page.items], page.next)
    return page


def find_low(
    *,
    below: int | None,
    limit: int,
    cursor: str | None,
    location: str = MAIN,
    counted: bool | None = None,
    short: bool | None = None,
) -> Page[StockLine]:
    """Return a page of the products on sale with fewer than `below` available units, newest first.

    Without `below`, each product's minimum counts. The lists of a branch have only the
    products that were `counted` there, so any other report on a branch reads all products.
    With `short`, the page has the products that are short, whatever their minimum, or only the others.
    The short ones include the retired products for which orders wait.
    """
    name = low_stock.find_list(below, location) if location == MAIN or counted else None
    if short:
        name = low_stock.SHORT
    at, outdated = clocks.now(), list[Product]()

    def keep(line: StockLine) -> bool:
        available = line.stock.available
        listed_with = available if line.counted or location == MAIN else None
        if name and not (line.stock.short if short else low_stock.belongs(line.product, name, listed_with)):
            outdated.append(line.product)
        is_low = available < below if below else short or available < line.minimum
        is_wanted = counted in (None, line.counted) and short in (None, bool(line.stock.short))
        is_shown = line.is_on_sale or (bool(short) and catalogue.is_awaited(line.product, line.stock))
        return is_low and is_wanted and is_shown and bool(line.product.tracked)

    if name is None:
        return _find_lines(location, limit=limit, cursor=cursor, keep=keep)
    scope = low_stock.scope_of(name, location)
    page = _find_lines(location, limit=limit, cursor=cursor, keep=keep, walk=partial(low_stock_rows.walk, scope))
    low_stock.remove_outdated(outdated, scope, at)
    return page


def _find_lines(
    location: str,
    *,
    limit: int,
    cursor: str | None,
    keep: Callable[[StockLine], bool],
    walk: Callable[..., listing_rows.Walk] | None = None,
) -> Page[StockLine]:
    """Return a page of the products that `keep` accepts, which sees those that were retired, too."""
    return paging.read_page(
        walk or partial(listing_rows.walk, listing_rows.PRODUCTS, listing_rows.ALL),
        partial(_read_lines, location),
        cursor=cursor,
        limit=limit,
        keep=keep,
    )


def _read_lines(location: str, product_ids: list[UUID]) -> dict[UUID, StockLine]:
    found, counted = parallel.run(
        partial(catalogue.read_for_lists, product_ids), partial(balances.find_many, product_ids, location)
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
    position = paging.decode_cursor(cursor, VERSION)
    stock = balances.get_shown(product_id, location)
    newest = stock.version
    before = newest + 1 if position is None else min(int(position), newest + 1)
    found = stock_rows.list_movements(stock, before=before, limit=limit)
    has_more = len(found) == limit and found[-1].sequence > 1
    shown = [movement.replace(product_id=product_id) for movement in found]
    return Page(shown, paging.encode_cursor(str(found[-1].sequence)) if has_more else None)
