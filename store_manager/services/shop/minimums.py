"""With how many available units a product's stock is not low. Zero is no minimum, so such a stock is never low.

The first of these that is set applies. Only the product's own counts grams or millimetres. The others count the
quantity that a price is for, so 3 means 3 pieces, or 3 kilograms.

| Minimum of | Warns | Is reordered |
|---|---|---|
| the product | yes | yes |
| its category | yes | yes |
| the shop | yes | no: it would order the whole catalogue |
"""

from __future__ import annotations

from dataclasses import replace
from typing import TYPE_CHECKING

from store_manager import clocks
from store_manager.dao import metadata as metadata_rows
from store_manager.dao.caches import StoreCache
from store_manager.database import context
from store_manager.services.shop import facets, shop
from store_manager.services.shop.former_names import is_same

if TYPE_CHECKING:
    from store_manager.models.products import Product
    from store_manager.services.shop.former_names import Renaming
    from store_manager.services.shop.values import Shop

FORMER_MINIMUM = 10
MIGRATION = "0019_keep_the_minimum_stock"
"""A store that is older than this migration has given every product that minimum."""

_usual = StoreCache[int | None](lambda: None)


def of_product(product: Product) -> int:
    """Return the minimum below which a product is low."""
    settings = shop.current()
    particular = find_particular(product, settings)
    return of_shop(settings) * product.price_per if particular is None else particular


def find_particular(product: Product, settings: Shop) -> int | None:
    """Return a product's own minimum, or else that of its category."""
    if product.low_stock_at is not None:
        return int(product.low_stock_at)
    for name in settings.names_of(facets.CATEGORY, product) if settings.category_minimums else ():
        if (minimum := settings.minimums_by_category.get(facets.key_of(name))) is not None:
            return int(minimum * product.price_per)
    return None


def of_shop(settings: Shop) -> int:
    """Return the shop's minimum. Until the owner sets it, a store of an earlier release keeps the one that it had."""
    if settings.minimum_stock is not None:
        return settings.minimum_stock
    if (usual := _usual.value) is None:
        with context.statements(stats=None):  # the read serves the process, so it is no cost of this request
            usual = _usual.value = 0 if metadata_rows.was_created_after(MIGRATION) else FORMER_MINIMUM
    return usual


def follow(settings: Shop, renaming: Renaming) -> Shop:
    """Return the settings in which a renamed category keeps its minimum, unless it joins one that has its own."""
    if renaming.subject != facets.CATEGORY.name or not renaming.name:
        return settings
    named = settings.category_minimums
    if not any(renaming.concerns(one.category) for one in named):
        return settings
    joins_own = not renaming.only_respells and any(is_same(one.category, renaming.name) for one in named)
    kept = (one for one in named if not (joins_own and is_same(one.category, renaming.former)))
    renamed = (replace(one, category=renaming.name) if renaming.concerns(one.category) else one for one in kept)
    return replace(settings, category_minimums=tuple(renamed), minimums_changed_at=clocks.now())
