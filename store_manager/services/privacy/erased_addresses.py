"""Deletes the delivery addresses of an erased customer, also those of open orders."""

from __future__ import annotations

from typing import TYPE_CHECKING

from store_manager import clocks
from store_manager.dao import conditional
from store_manager.dao import listings as listing_rows
from store_manager.dao import order_addresses as address_rows
from store_manager.dao import orders as order_rows
from store_manager.errors import OutcomeUnknown
from store_manager.models.intents import Scope
from store_manager.services.documents.intents import Intent

if TYPE_CHECKING:
    from uuid import UUID

    from store_manager.models.users import User

ORDERS_PER_PAGE = 500


def delete_all_of(user: User) -> None:
    """Delete the address of each order of a customer. Idempotent."""
    before: str | None = listing_rows.AFTER_ALL
    while before:
        walk = listing_rows.walk(listing_rows.USER_ORDERS, str(user.user_id), before=before, limit=ORDERS_PER_PAGE)
        for order_id in order_rows.select_with_address(entry.key for entry in walk.entries):
            _delete(order_id, user.user_id)
        before = walk.next


def _delete(order_id: UUID, user_id: UUID) -> None:
    """Delete the rows first, because a repeated erasure finds them only while the order names one.

    An unsettled order takes no change. It names its deleted address until recovery repeats the erasure.
    """
    for _ in conditional.attempts():
        order = order_rows.find(order_id, serial=True)
        if order is None or order.head.user_id != user_id:
            return
        for address in address_rows.list_all(order_id):
            address_rows.delete(address)
        if not (order.has_address and order.head.settled):
            return
        with Intent(Scope.CHANGING, order_id, clocks.now()).around(f"/users/{user_id}"):
            if order_rows.change(order, {"address_id": None}, order.head.edit_id, notes={}):
                return
    raise OutcomeUnknown("The erasure has begun, but is not finished; send the request again.")
