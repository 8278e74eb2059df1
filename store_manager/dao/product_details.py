"""Copies the JSON that a server of version 1.0.0 has stored for a product into the product's columns."""

from __future__ import annotations

from functools import partial

from cassandra.query import UNSET_VALUE

from store_manager.dao import conditional
from store_manager.database.queries import param, params, prepare
from store_manager.models.product_details import COPIED, NO_DETAILS
from store_manager.models.products import Product

_UNCHANGED = Product.objects.filter(product_id=param()).iff(version=param())
_COPY = prepare(_UNCHANGED.update(**params(*COPIED, "copied_json")))


def copy_details(product: Product) -> bool:
    """Write the details of the JSON to their columns; return False if the product has changed since it was read.

    The version stays, because nothing changes for callers. So a copy that is applied late does no harm.

    Consistency: LWT on `version`. Safe to send again. Partition: (product_id).
    """
    outdated = product.list_outdated_columns()
    if not outdated:
        return True
    values = {name: UNSET_VALUE for name in COPIED if name not in outdated}
    values |= {"copied_json": product.details_json or NO_DETAILS, "if_version": product.version}
    return conditional.apply(partial(_COPY.run, product, **values), lambda: False)
