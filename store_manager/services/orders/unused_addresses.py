"""Deletes the addresses that their order does not name, and never will: replaced ones, and those of failed calls."""

from __future__ import annotations

from datetime import timedelta
from typing import TYPE_CHECKING

from store_manager import clocks
from store_manager.dao import order_addresses as address_rows

if TYPE_CHECKING:
    from uuid import UUID

    from store_manager.models.order_addresses import OrderAddress
    from store_manager.models.orders import Order

MAX_WAIT_FOR_ORDER = timedelta(days=1)
"""No call writes an order this long after its address. A restore can leave an address without its order."""


def is_unused(address: OrderAddress, order: Order | None) -> bool:
    """Tell whether an address can be deleted. `order` is None if it does not exist."""
    if order and order.has_address and order.head.address_id == address.address_id:
        return False
    is_overtaken = order is not None and address.order_version <= order.head.version
    return bool(is_overtaken or address.created_at < clocks.now() - MAX_WAIT_FOR_ORDER)


def delete(order_id: UUID, order: Order | None) -> None:
    """Delete the unused addresses of an order. Idempotent."""
    for address in address_rows.list_all(order_id):
        if is_unused(address, order):
            address_rows.delete(address)
