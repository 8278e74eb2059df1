"""The rows of the products. The services decide which state may follow which."""

from __future__ import annotations

from typing import TYPE_CHECKING, Any

from cassandra import ConsistencyLevel

from store_manager.dao.versioned import VersionedRows
from store_manager.database.queries import param, prepare
from store_manager.models.product_details import to_columns
from store_manager.models.products import Product

if TYPE_CHECKING:
    from uuid import UUID


ROWS = VersionedRows(
    Product,
    also_changes=("pending_barcode", "details_json", "state", "updated_at", "updated_by"),
    unlisted=("change_id", "request_digest"),
)

insert, find, find_many = ROWS.insert, ROWS.find, ROWS.find_many

_TOUCH = prepare(Product.objects.filter(product_id=param()).iff(version=param()).update(updated_at=param()))


def change(product: Product, values: dict[str, Any]) -> bool:
    """Change columns and details of a product if it still has the version that was read; return whether it had.

    Consistency: LWT on `version`. Safe to send again. Partition: (product_id).
    """
    return ROWS.change(product, to_columns(values, product.details_json))


def find_at(product_id: UUID, level: str) -> Product | None:
    """Return the product in any state as the replicas at this level know it, or None.

    Consistency: `level`, so the row may be stale. Idempotent. Partition: (product_id).
    """
    return ROWS.find_query.one(product_id=product_id, level=ConsistencyLevel.name_to_value[level])


def touch(product: Product, level: str) -> bool:
    """Write `updated_at` back as it was read, if the product still has the same version; return whether it was applied.

    This is a complete conditional write that changes nothing, so it does no harm if it is applied late.

    Consistency: LWT on `version`, committed at `level`. Safe to send again. Partition: (product_id).
    """
    return _TOUCH.run(product, if_version=product.version, level=ConsistencyLevel.name_to_value[level])
