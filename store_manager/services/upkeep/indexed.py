"""Every kind of resource that has indexes. The audit checks these, and a migration rebuilds their indexes."""

from __future__ import annotations

from typing import TYPE_CHECKING, Any

from store_manager.services.catalogue import low_stock, products, suppliers
from store_manager.services.customers import users
from store_manager.services.indexes import consignment_listings, order_listings
from store_manager.services.money import account_listing
from store_manager.services.orders import quotes
from store_manager.services.stocktakes import stocktakes

if TYPE_CHECKING:
    from store_manager.services.indexes.indexed_resources import IndexedResource

INDEXED_RESOURCES: tuple[IndexedResource[Any], ...] = (
    account_listing.INDEXED,
    consignment_listings.INDEXED,
    order_listings.INDEXED,
    products.INDEXED,
    low_stock.INDEXED,
    quotes.INDEXED,
    stocktakes.INDEXED,
    suppliers.INDEXED,
    users.INDEXED,
)
