"""The rows of the delivery addresses."""

from __future__ import annotations

from typing import TYPE_CHECKING

from store_manager.database.queries import param, params, prepare
from store_manager.models.order_addresses import OrderAddress

if TYPE_CHECKING:
    from uuid import UUID

    from store_manager.models.orders import Order

_ONE = OrderAddress.objects.filter(**params("order_id", "address_id"))
_FIND = prepare(_ONE)
_DELETE = prepare(_ONE.delete())
_LIST = prepare(OrderAddress.objects.filter(order_id=param()))
_INSERT = prepare(OrderAddress.objects.timestamp(param()).insert())


def insert(address: OrderAddress) -> None:
    """Write a new address. It writes at timestamp 1, so that a deletion overrides it, whatever the clocks say.

    Consistency: the write level. Idempotent. Partition: (order_id).
    """
    _INSERT.run(address, timestamp=1)


def find_of(order: Order) -> OrderAddress | None:
    """Return the address that an order names, or None. An order that names none costs no statement.

    Consistency: the read level. Idempotent. Partition: (order_id).
    """
    return _FIND.one(order_id=order.head.order_id, address_id=order.head.address_id) if order.has_address else None


def list_all(order_id: UUID) -> list[OrderAddress]:
    """Return every address that is stored for an order, whether the order names it or not.

    Consistency: the read level. Idempotent. Partition: (order_id).
    """
    return _LIST.all(order_id=order_id)


def delete(address: OrderAddress) -> None:
    """Delete an address.

    Consistency: the write level. Idempotent. Partition: (order_id).
    """
    _DELETE.run(order_id=address.order_id, address_id=address.address_id)
