"""The rows of the products. The services decide which state may follow which."""

from __future__ import annotations

from typing import TYPE_CHECKING, Any
from uuid import UUID, uuid4

from cassandra import ConsistencyLevel

from store_manager.dao import chunks, conditional
from store_manager.database.statements import declare
from store_manager.models.exposure import changeable_columns
from store_manager.models.products import Product

if TYPE_CHECKING:
    from collections.abc import Iterable

MAX_KEYS = 100
"""How many products one statement reads."""

CHANGEABLE = (*changeable_columns(Product), "pending_barcode", "state", "updated_at", "updated_by")
"""Every column that can change; each change writes all of them, so that there is only one statement."""

_FIND = declare(Product, "SELECT {columns} FROM {table} WHERE product_id = ?")
_FIND_MANY = declare(
    Product,
    "SELECT {columns} FROM {table} WHERE product_id IN ?",
    columns=Product.columns_except("change_id", "request_digest"),
)
_INSERT = declare(Product, "INSERT INTO {table} ({columns}) VALUES ({markers}) IF NOT EXISTS")
_CHANGE = declare(
    Product,
    "UPDATE {table} SET {assignments}, version = ?, change_id = ? WHERE product_id = ? IF version = ?",
    columns=CHANGEABLE,
)
_TOUCH = declare(Product, "UPDATE {table} SET updated_at = ? WHERE product_id = ? IF version = ?")


def insert(product: Product) -> bool:
    """Write a new product; return whether the product under this id is the new one.

    Consistency: LWT. Safe to send again. Partition: (product_id).
    """
    return conditional.apply(
        lambda: _INSERT.run(*product.values_to_insert()), lambda: _wrote(product.product_id, product.change_id, 1)
    )


def find(product_id: UUID, *, serial: bool = False) -> Product | None:
    """Return the product in any state, or None.

    Consistency: the read level, or SERIAL when asked. Idempotent. Partition: (product_id).
    """
    return _FIND.one(product_id, level=conditional.SERIAL if serial else None)


def find_many(product_ids: Iterable[UUID]) -> dict[UUID, Product]:
    """Return those of these products that exist, in any state, by id; without what only changes need.

    Consistency: the read level. Idempotent. Partitions: each (product_id), `MAX_KEYS` a statement.
    """
    return {row.product_id: row for ids in chunks.split(product_ids, MAX_KEYS) for row in _FIND_MANY.all(ids)}


def find_at(product_id: UUID, level: str) -> Product | None:
    """Return the product in any state as the replicas at this level know it, or None.

    Consistency: `level`, so the row may be stale. Idempotent. Partition: (product_id).
    """
    return _FIND.one(product_id, level=ConsistencyLevel.name_to_value[level])


def touch(product: Product, level: str) -> bool:
    """Write `updated_at` back as it was read, if the product still has the same version; return whether it was applied.

    This is a complete conditional write that changes nothing, so it does no harm if it is applied late.

    Consistency: LWT on `version`, committed at `level`. Safe to send again. Partition: (product_id).
    """
    return _TOUCH.run(
        product.updated_at, product.product_id, product.version, level=ConsistencyLevel.name_to_value[level]
    )


def change(product: Product, values: dict[str, Any]) -> bool:
    """Change a product if it still has the version that was read; return whether it had.

    Consistency: LWT on `version`. Safe to send again. Partition: (product_id).
    """
    change_id, version = uuid4(), product.version + 1
    changed = [values.get(name, getattr(product, name)) for name in CHANGEABLE]
    return conditional.apply(
        lambda: _CHANGE.run(*changed, version, change_id, product.product_id, product.version),
        lambda: _wrote(product.product_id, change_id, version),
    )


def _wrote(product_id: UUID, change_id: UUID, version: int) -> bool:
    return conditional.has_written(find(product_id, serial=True), change_id, version)
