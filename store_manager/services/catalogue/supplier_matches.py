"""What the items of a supplier's documents are in the shop: the matches that people have made, and the products' codes.

Invariant: an item has one match, and one write replaces it. A wrong match is corrected by the next one, or forgotten.
"""

from __future__ import annotations

import re
from contextlib import suppress
from typing import TYPE_CHECKING, Any

from store_manager.dao import scans as scanned_rows
from store_manager.dao import suppliers as supplier_rows
from store_manager.errors import FieldError, ReferenceInvalid, SupplierExists
from store_manager.models.products import Product
from store_manager.models.suppliers import SupplierMatch
from store_manager.services.catalogue import products, suppliers
from store_manager.services.requests.paging import Page, decode_cursor, encode_cursor
from store_manager.services.text.normalization import normalize_code

if TYPE_CHECKING:
    from collections.abc import Container
    from uuid import UUID

_CURSOR = re.compile(r"\d{1,9}")


def remember(supplier: str, values: dict[str, Any]) -> None:
    """Store a match, and create its supplier if that is new. Raises `ReferenceInvalid`."""
    if values.get("product_id") and not products.find_named([{"product_id": values["product_id"]}])[0]:
        raise ReferenceInvalid("There is no such product.", [FieldError("product_id", "names no product on sale")])
    if not suppliers.find_named([supplier]):
        with suppress(SupplierExists):
            suppliers.create({"name": supplier})
    supplier_rows.save_match(
        SupplierMatch(supplier_id=_id_of(supplier), identity=normalize_code(values["code"]), **values)
    )


def forget(supplier: str, code: str) -> None:
    """Remove a match, if there is one."""
    supplier_rows.delete_match(_id_of(supplier), normalize_code(code))


def recall(supplier: str) -> dict[str, SupplierMatch]:
    """Return all matches of a supplier by the normalized form of their code, in its order."""
    return {match.identity: match for match in supplier_rows.list_matches(_id_of(supplier))}


def find_page(supplier: str, *, limit: int, cursor: str | None) -> Page[tuple[SupplierMatch, Product | None]]:
    """Return a page of a supplier's matches, each with its product if that is on sale."""
    start, matches = int(decode_cursor(cursor, _CURSOR) or 0), list(recall(supplier).values())
    shown = matches[start : start + limit]
    found = products.find_named([{"product_id": match.product_id} for match in shown])
    items = [(match, next(iter(named), None)) for match, named in zip(shown, found, strict=True)]
    return Page(items, encode_cursor(str(start + limit)) if len(matches) > start + limit else None)


def find_by_supplier_skus(normalized_skus: Container[str]) -> list[Product]:
    """Return the SKU, the supplier and its code of each product with one of these codes. It reads the catalogue."""
    pages = scanned_rows.scan_table(Product, ("product_id", "state", "sku", "supplier", "supplier_sku"))
    coded = (product for page in pages for product in page.items if product.supplier_sku)
    return [one for one in coded if products.is_on_sale(one) and normalize_code(one.supplier_sku) in normalized_skus]


def _id_of(name: str) -> UUID:
    supplier = suppliers.find_named([name]).get(name)
    return supplier.supplier_id if supplier else suppliers.id_of(name)
