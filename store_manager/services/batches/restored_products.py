"""A line with a name and an unknown SKU restores the retired product with that SKU, so that no stock is stranded.

Only a product that has units, or has had an order, comes back. An undone import leaves neither, so the corrected file
creates its products anew, without the values of the wrong one.
"""

from __future__ import annotations

from operator import attrgetter
from typing import TYPE_CHECKING, Any

from store_manager.dao import product_lookups as product_lookup_rows
from store_manager.errors import OperationNotAllowed
from store_manager.models.batches import LineOutcome
from store_manager.models.claims import ResourceState
from store_manager.models.products import FIXED
from store_manager.services.batches.kinds import ProductName, find_named
from store_manager.services.batches.resources import changed_since_error, has_values
from store_manager.services.catalogue import products
from store_manager.services.shop import locations, shop
from store_manager.services.stock import balances
from store_manager.services.text.normalization import normalize_code
from store_manager.services.unique_values import lookups
from store_manager.utils import parallel

if TYPE_CHECKING:
    from collections.abc import Iterable
    from uuid import UUID

    from store_manager.models.products import Product
    from store_manager.models.stocks import Stock
    from store_manager.services.batches.lines import Line


def find(lines: Iterable[dict[str, Any]]) -> dict[str, Product]:
    """Return the products that lines with unknown SKUs restore, by the given SKU. The last retired one wins."""
    wanted = {normalize_code(one["sku"]): one for one in lines if one.get("name")}
    found = products.PRODUCTS.rows.find_many(product_lookup_rows.find(product_lookup_rows.RETIRED_SKU, wanted))
    retired = [
        one for one in found.values() if one.state == ResourceState.RETIRED and normalize_code(one.sku) in wanted
    ]
    used = _find_used([one.product_id for one in retired]) if retired else set()
    restored = {}
    for product in sorted(retired, key=attrgetter("updated_at")):
        given = wanted[normalize_code(product.sku)]
        # Retiring a product and creating another one is the way to change these.
        if product.product_id in used and has_values(product, {name: given[name] for name in FIXED if name in given}):
            restored[given["sku"]] = product
    return restored


def would_restore(lines: list[dict[str, Any]]) -> bool:
    """Tell whether any of these lines restores a product."""
    on_sale = find_named(ProductName(sku=values["sku"]) for values in lines)
    return bool(find(values for values, found in zip(lines, on_sale, strict=True) if not found))


def _find_used(product_ids: list[UUID]) -> set[UUID]:
    def is_used(stock: Stock) -> bool:
        return bool(stock.on_hand) or any(one.order_id for one in balances.read_back(stock, since=None))

    stocks = [
        one for at in shop.current().all_locations for one in balances.find_many(product_ids, at.location).values()
    ]
    return {stock.place.product_id for stock, was_used in parallel.read_each(is_used, stocks) if was_used}


def plan(line: Line, product: Product) -> None:
    """Add the restoration to the planned changes of a line, and note why it can't be done."""
    line.before, line.after = (
        {"state": ResourceState.RETIRED, **(line.before or {})},
        {"state": ResourceState.ACTIVE, **(line.after or {})},
    )
    try:
        locations.require_everywhere()
    except OperationNotAllowed as error:
        line.note_error(error)
    if taken := lookups.find_taken(products.PRODUCTS, [product.replace(**line.after)])[0]:
        line.note_error(taken)


def is_planned(line: Line) -> bool:
    """Tell whether a planned or recorded line restores its product."""
    return (line.before or {}).get("state") == ResourceState.RETIRED


def do(line: Line) -> str:
    """Restore the product of a line and give it the new values, by one write; return the outcome."""
    was_retired = products.PRODUCTS.read(line.planned_id).state == ResourceState.RETIRED
    if not has_values(products.restore(line.planned_id, line.after), line.after or {}):
        raise changed_since_error()
    return LineOutcome.CHANGED if was_retired or line.was_tried else LineOutcome.UNCHANGED
