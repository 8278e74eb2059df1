"""Fills the list `low_stock.OWN` after the minimum of a category or of the shop has changed.

Such a change concerns any number of products, and other servers hear of it some seconds later. So a background job
lists the products once no request can have the former minimums. Until then, the report reads all products.
"""

from __future__ import annotations

from datetime import timedelta
from typing import TYPE_CHECKING

from store_manager import clocks
from store_manager.dao import metadata as metadata_rows
from store_manager.dao import scans as scanned_rows
from store_manager.dao.indexes import SETTLED_S
from store_manager.models.products import Product
from store_manager.services.catalogue import low_stock
from store_manager.services.shop import shop
from store_manager.services.system import leases

if TYPE_CHECKING:
    from store_manager.services.shop.values import Shop

INTERVAL_S = 30.0

_PRODUCTS_AT_ONCE = 200


def catch_up() -> None:
    """List the products that the present minimums have made low, unless that is done."""
    settings = shop.current()
    if not _is_known_everywhere(settings) or low_stock.has_all_own(settings):
        return
    with leases.hold("minimums") as is_mine:
        if is_mine:
            mark = low_stock.describe_filling(settings)
            for page in scanned_rows.scan_keys(Product, size=_PRODUCTS_AT_ONCE):
                low_stock.fill_own(product.product_id for product in page.items)
            metadata_rows.record(low_stock.FILLED_FOR, mark)


def _is_known_everywhere(settings: Shop) -> bool:
    """Tell whether the last change is two minutes away. It lies ahead if the clock was set back."""
    changed_at = settings.minimums_changed_at
    return changed_at is not None and abs(clocks.now() - changed_at) > timedelta(seconds=SETTLED_S)
