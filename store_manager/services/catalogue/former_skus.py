"""The SKUs that a product had before. Its old labels show them, so they still scan.

Invariant: a SKU means the product that had it last. While a product has the SKU, readers find that product first.
Before it gives the SKU up, every other product forgets it. The undo of its creation is no such case.
"""

from __future__ import annotations

from typing import TYPE_CHECKING, Any

from store_manager.dao import conditional
from store_manager.dao import product_lookups as product_lookup_rows
from store_manager.dao import products as product_rows
from store_manager.errors import Contended
from store_manager.models.claims import ResourceState
from store_manager.services.text.normalization import normalize_code

if TYPE_CHECKING:
    from collections.abc import Callable, Iterable

    from store_manager.dao.indexes import IndexRow
    from store_manager.models.products import Product

MAX_KEPT = 20
"""How many former SKUs a product keeps. It forgets the oldest first."""


def rows_of(product: Product) -> list[IndexRow]:
    """Return the rows by which a product's former SKUs find it."""
    kind = product_lookup_rows.FORMER_SKU
    skus = product.former_skus or ()
    return [product_lookup_rows.row_of(kind, normalize_code(sku), product.product_id) for sku in skus]


def find(sku: str) -> list[Product]:
    """Return the products on sale that have this former SKU."""
    code = normalize_code(sku)
    product_ids = product_lookup_rows.find(product_lookup_rows.FORMER_SKU, [code]) if code else []
    return [product for product in product_rows.find_many(product_ids).values() if _still_scans(product, code)]


def find_each(skus: Iterable[str]) -> dict[str, Product]:
    """Return the product on sale for each of these SKUs that is a former one."""
    codes = {sku: normalize_code(sku) for sku in skus}
    product_ids = product_lookup_rows.find(product_lookup_rows.FORMER_SKU, set(filter(None, codes.values())))
    found = product_rows.find_many(product_ids).values()
    return {sku: product for product in found for sku, code in codes.items() if _still_scans(product, code)}


def prepare(before: Product, after: Product, update: Callable[[Product, dict[str, Any]], bool]) -> dict[str, Any]:
    """Prepare a change of a product, and return the further values that it has to write.

    `update` changes another product, and returns False if that has changed meanwhile. Raises `Contended`.
    """
    if (before.sku, before.state) == (after.sku, after.state):
        return {}
    old, new = normalize_code(before.sku), normalize_code(after.sku)
    gives_up = old != new or after.state == ResourceState.RETIRED
    if before.state == ResourceState.ACTIVE and gives_up:
        _make_others_forget(old, update)
    skus = _without([*(before.former_skus or ()), before.sku], new)
    if before.state == ResourceState.RETIRED:
        skus = [sku for sku in skus if not _was_used_by_another(before, sku)]
    return {"former_skus": skus[-MAX_KEPT:] or None}


def _still_scans(product: Product, code: str) -> bool:
    return product.state == ResourceState.ACTIVE and code in map(normalize_code, product.former_skus or ())


def _without(skus: list[str], code: str) -> list[str]:
    return [sku for sku in skus if normalize_code(sku) != code]


def _make_others_forget(code: str, update: Callable[[Product, dict[str, Any]], bool]) -> None:
    for _ in conditional.attempts():
        if all(update(other, {"former_skus": _without(other.former_skus, code) or None}) for other in find(code)):
            return
    raise Contended("Other requests keep changing the product that had this SKU before.")


def _was_used_by_another(retired: Product, sku: str) -> bool:
    """Tell whether another product has had a SKU. A retired product is not made to forget any."""
    kinds = (product_lookup_rows.FORMER_SKU, product_lookup_rows.RETIRED_SKU)
    users = {key for kind in kinds for key in product_lookup_rows.find(kind, [normalize_code(sku)])}
    return bool(users - {retired.product_id})
