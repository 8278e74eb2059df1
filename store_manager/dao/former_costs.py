"""The rows of the former costs."""

from __future__ import annotations

from typing import TYPE_CHECKING

from store_manager.database.queries import param, prepare
from store_manager.models.former_costs import FormerCost

if TYPE_CHECKING:
    from uuid import UUID

_LIST = prepare(FormerCost.objects.filter(product_id=param()))
_INSERT = prepare(FormerCost.objects.insert())


def list_all(product_id: UUID) -> list[FormerCost]:
    """Return the former costs of a product, oldest first.

    Consistency: the read level. Idempotent. Partition: (product_id).
    """
    return _LIST.all(product_id=product_id)


def insert(row: FormerCost) -> None:
    """Store a former cost.

    Consistency: the write level. Idempotent. Partition: (product_id).
    """
    _INSERT.run(row)
