"""Converts what older releases have stored for a product. Only migrations and upgrades use it."""

from __future__ import annotations

from functools import partial
from itertools import groupby
from typing import TYPE_CHECKING, Any

from cassandra.query import UNSET_VALUE

from store_manager.dao import conditional
from store_manager.dao import indexes as index_rows
from store_manager.dao import listings as listing_rows
from store_manager.dao import product_lookups as product_lookup_rows
from store_manager.dao import products as product_rows
from store_manager.dao import scans as scanned_rows
from store_manager.database.queries import param, params, prepare
from store_manager.errors import Contended
from store_manager.models.product_details import NO_DETAILS, ProductDetails
from store_manager.models.products import Product, list_option_names
from store_manager.schema.errors import TRANSIENT_ERRORS
from store_manager.services.catalogue import products
from store_manager.services.indexes import indexed_resources

if TYPE_CHECKING:
    from collections.abc import Iterable
    from datetime import datetime
    from uuid import UUID

_COPIED = (*vars(ProductDetails()), "option_names", "copied_json")
_UNCHANGED = Product.objects.filter(product_id=param()).iff(version=param())
_COPY = prepare(_UNCHANGED.update(**params(*_COPIED)), at_start=False)


def copy_details(product_id: UUID) -> None:
    """Write the details of a product from their JSON text to their columns, if the text is newer. Idempotent.

    The version stays, and is the condition of the write. So a copy that is applied late undoes no change.

    Consistency: LWT on `version`. Safe to send again. Partition: (product_id).
    """
    for _ in conditional.attempts():
        product = product_rows.find(product_id)
        if product is None or not _has_newer_json(product) or _try_to_copy(product):
            return
    raise Contended(f"Other requests keep changing the product {product_id}.")


def _has_newer_json(product: Product) -> bool:
    """Version 1.0.0 writes only `details_json`. Versions 1.1.0 to 1.5.0 repeat it in `copied_json` with the columns."""
    if product.details_json == NO_DETAILS:  # those versions store null for a plain product
        return False
    return bool(product.copied_json != (product.details_json or NO_DETAILS))


def _try_to_copy(product: Product) -> bool:
    values = _decode(product.details_json or NO_DETAILS)
    # A null over a null would be a tombstone.
    values |= {name: UNSET_VALUE for name in values if values[name] is None and getattr(product, name) is None}
    return conditional.apply(partial(_COPY.run, product, **values, if_version=product.version), lambda: False)


def _decode(text: str) -> dict[str, Any]:
    """Return the columns that a JSON text stands for."""
    values = vars(ProductDetails.decode(text))
    values |= {name: values[name] or None for name in ("options", "barcodes", "requested_claims")}
    return values | {"option_names": list_option_names(values["options"]), "copied_json": text}


def list_changed_since(moment: datetime) -> None:
    """Do as `list_by_supplier_or_state` for the products that were changed since a time (naive UTC).

    Consistency: the read and write levels. Idempotent. Partitions: all of `products`, and those of the rows.
    """
    for page in scanned_rows.scan_products():
        for product in page.items:
            if product.updated_at and product.updated_at >= moment:
                conditional.retry_until_response(partial(list_by_supplier_or_state, product), TRANSIENT_ERRORS)


def list_by_supplier_or_state(product: Product) -> None:
    """Write the rows that list a product under its supplier, or as retired.

    Consistency: the write level. Idempotent. Partitions: those of the rows.
    """
    if products.INDEXED.can_check(product) and product.updated_at:
        for table in (listing_rows.FACETS, product_lookup_rows.FACET_NAMES):
            if rows := products.INDEXED.rows_of(product, table):
                indexed_resources.restore(rows)


def complete_indexes(found: Iterable[Product]) -> None:
    """Write the index rows that these products lack because version 1.3.0 or older has written them.

    Consistency: the write level. Idempotent. Partitions: those of the rows.
    """
    rows: list[index_rows.IndexRow] = []
    for product in filter(products.INDEXED.can_check, found):
        has_new_terms = product.options or product.supplier_sku
        for table in (None,) if has_new_terms else (product_lookup_rows.TABLE, product_lookup_rows.FACET_NAMES):
            rows += products.INDEXED.rows_of(product, table)
    for _, own in groupby(index_rows.find_missing(rows), key=lambda row: row.key):
        indexed_resources.restore(list(own))
