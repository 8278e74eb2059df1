"""The known cost that a product had at a time. `Product.estimated_cost` is the present one."""

from __future__ import annotations

from threading import Lock
from typing import TYPE_CHECKING

from store_manager.dao import former_costs as former_cost_rows

if TYPE_CHECKING:
    from collections.abc import Iterable
    from datetime import datetime
    from decimal import Decimal
    from uuid import UUID

    from store_manager.models.former_costs import FormerCost
    from store_manager.models.products import Product


class FormerCosts:
    """The former costs of some products. All are read when an estimate first needs one, in whichever thread."""

    def __init__(self, product_ids: Iterable[UUID]) -> None:
        self._product_ids, self._lock = list(product_ids), Lock()
        self._found: dict[UUID, list[FormerCost]] | None = None

    def list_of(self, product_id: UUID) -> list[FormerCost]:
        """Return those of one of the products, oldest first."""
        with self._lock:
            if self._found is None:
                self._found = former_cost_rows.list_many(self._product_ids)
            return self._found.get(product_id, [])

    def find_cost(self, product: Product, at: datetime) -> Decimal | None:
        """Return the known cost of one of the products at a moment (naive UTC); None if it had none."""
        later = self.list_of(product.product_id) if product.updated_at > at else []
        return next((one.cost for one in later if one.held_until > at), product.estimated_cost)

    def find_first_cost_time(self, product: Product, after: datetime, until: datetime) -> datetime | None:
        """Return when a product got a cost, if it had none at the first moment and one at the second (naive UTC)."""
        if self.find_cost(product, after) is not None or self.find_cost(product, until) is None:
            return None
        changes = (one.held_until for one in self.list_of(product.product_id) if one.held_until > after)
        return next((at for at in changes if self.find_cost(product, at) is not None), None)
