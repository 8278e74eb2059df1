"""A swap: paid units that have not left are cancelled, and their refund pays for another order.

The caller places the new order first, and pays it afterwards. In between, the refund is the customer's store credit,
points or account. So wherever the caller stops, the customer has the old goods, the new ones, or their value.
"""

from __future__ import annotations

from functools import partial
from typing import TYPE_CHECKING

from store_manager.dao import orders as order_rows
from store_manager.errors import FieldError, OrderStateConflict, ReferenceInvalid, field_error
from store_manager.models.order_money import SWAP_TO
from store_manager.models.orders import OrderStatus
from store_manager.services.orders import exchanges, fulfilments, refunds
from store_manager.services.shop import locations

if TYPE_CHECKING:
    from collections.abc import Sequence
    from uuid import UUID

    from store_manager.models.orders import Order
    from store_manager.services.orders.payment_entries import Stamp, Tender


def refund_towards(new_order_id: UUID) -> fulfilments.RefundPlanner:
    """Return the planner by which a cancellation first refunds what a new order has due, in ways that can pay it.

    The planner raises `OrderStateConflict`, `ReferenceInvalid`, `RequestInvalid` and `OperationNotAllowed`.
    """
    return partial(_plan_refunds, new_order_id)


def _plan_refunds(new_order_id: UUID, order: Order, chosen: Sequence[refunds.Units], stamp: Stamp) -> list[Tender]:
    if order.head.status != OrderStatus.PAID:
        message = "Only a PAID order has goods to swap. Change this one with PUT /orders/{order_id}/items."
        raise OrderStateConflict(message, order_status=order.head.status)
    new_order = _get_payable(new_order_id, order)
    personal, in_money = exchanges.find_spendable(order, refunds.for_units(order, chosen), stamp)
    if new_order.head.user_id is None:  # neither points nor an account can pay for it
        personal = {}
    amount = min(new_order.due, sum(personal.values(), in_money))
    return exchanges.plan_refunds_for_goods(amount, personal, SWAP_TO + new_order.number)


def _get_payable(new_order_id: UUID, old_order: Order) -> Order:
    """Return the new order, if the old order's refund can pay for it."""
    new_order = order_rows.find(new_order_id, serial=True)
    if new_order is None or new_order.head.status == OrderStatus.VOID:
        fault = FieldError("swap_to", f"no such order: {new_order_id}")
        raise ReferenceInvalid("The new order does not exist; nothing was cancelled.", [fault])
    locations.require_allowed(new_order.location)
    if new_order.head.status != OrderStatus.CONFIRMED:
        raise field_error("swap_to", f"must be a CONFIRMED order, and {new_order.number} is {new_order.head.status}")
    if old_order.head.user_id and new_order.head.user_id not in (None, old_order.head.user_id):
        raise field_error("swap_to", "must be an order of the same customer, or of none")
    return new_order
