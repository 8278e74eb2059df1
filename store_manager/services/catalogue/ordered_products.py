"""Refuses to switch the tracking of a product that open orders have."""

from __future__ import annotations

from typing import TYPE_CHECKING

from store_manager.services.documents import open_orders

if TYPE_CHECKING:
    from collections.abc import Collection
    from uuid import UUID

    from store_manager.errors import OrdersOpen


def find_tracking_errors(product_ids: Collection[UUID]) -> dict[UUID, OrdersOpen]:
    """Return the refusal for each of these products whose tracking can't be switched now.

    An order keeps the tracking that its products had. After a switch, its handover would not match the stock.
    """
    reason = "The tracking of a product can't be switched while open orders have it."
    found = open_orders.find_by_product(product_ids)
    return {product_id: open_orders.orders_open_error(reason, orders) for product_id, orders in found.items()}


def require_switchable(product_id: UUID) -> None:
    """Raise `OrdersOpen` if the tracking of a product can't be switched now."""
    if errors := find_tracking_errors([product_id]):
        raise errors[product_id]
