"""Why the status of an order refuses a step, and the way that works instead.

The first sentence of a message says why. By that sentence, the pages find their own text in the area `refusals`.
"""

from __future__ import annotations

from enum import Enum, auto
from typing import TYPE_CHECKING

from store_manager.errors import OrderStateConflict
from store_manager.models.orders import OrderStatus

if TYPE_CHECKING:
    from store_manager.models.orders import Order


class Step(Enum):
    """What a caller wants to do with an order."""

    CHANGE_ITEMS = auto()
    PAY = auto()
    HAND_OVER = auto()
    CANCEL = auto()
    CANCEL_UNITS = auto()
    KEEP_FEE = auto()
    REFUND = auto()
    INVOICE = auto()


_PAY_FIRST = "First pay with POST /orders/{order_id}/payment, if need be on the customer's account."
_ORDER_AGAIN = "To order the same again, use POST /orders/{order_id}/repeat."
_ALREADY_PAID = "Nothing is left to pay. To correct the method of a payment, use PATCH /orders/{order_id}/payment."
_GOODS_HAVE_LEFT = "The goods have left the shop. Take them back with POST /orders/{order_id}/returns."

_FOR_EVERY_STEP: dict[str, str] = {
    OrderStatus.PENDING: "The order is PENDING; it is still being placed.",
    OrderStatus.REJECTED: f"The order could not be placed. {_ORDER_AGAIN}",
    OrderStatus.CANCELLED: f"The order is cancelled, and nothing is left to refund. {_ORDER_AGAIN}",
}
_BY_STEP: dict[tuple[str, Step], str] = {
    (OrderStatus.CONFIRMED, Step.HAND_OVER): f"Only a fully paid order can be handed over. {_PAY_FIRST}",
    (OrderStatus.CONFIRMED, Step.INVOICE): f"Only a fully paid order has an invoice. {_PAY_FIRST}",
    (OrderStatus.CONFIRMED, Step.CANCEL_UNITS): (
        "Only a fully paid order can have some of its units cancelled. Leave them out with "
        "PUT /orders/{order_id}/items, or with POST /orders/{order_id}/changes if a deposit then exceeds the total."
    ),
    (OrderStatus.CONFIRMED, Step.REFUND): (
        "Only a fully paid order can have a refund. Lower its prices with PUT /orders/{order_id}/items, or refund "
        "its deposit with POST /orders/{order_id}/cancellations."
    ),
    (OrderStatus.PAID, Step.CHANGE_ITEMS): (
        "The items of a paid order can't change. Order others with POST /orders, cancel or swap units with "
        "POST /orders/{order_id}/cancellations, or refund a part of the price with POST /orders/{order_id}/returns."
    ),
    (OrderStatus.PAID, Step.KEEP_FEE): (
        "A fee can be kept only from a deposit. Swap the paid goods for a product with an open price, by `swap_to` of "
        "POST /orders/{order_id}/cancellations."
    ),
    (OrderStatus.PAID, Step.PAY): _ALREADY_PAID,
    (OrderStatus.PAID, Step.CANCEL): (
        "A part of the order was handed over. Cancel the rest with POST /orders/{order_id}/cancellations."
    ),
    (OrderStatus.FULFILLED, Step.CHANGE_ITEMS): (
        "The items of an order that was handed over can't change. Use POST /orders/{order_id}/exchanges or "
        "POST /orders/{order_id}/returns, or order more with POST /orders."
    ),
    (OrderStatus.FULFILLED, Step.PAY): _ALREADY_PAID,
    (OrderStatus.FULFILLED, Step.HAND_OVER): f"Nothing is left to hand over. {_ORDER_AGAIN}",
    (OrderStatus.FULFILLED, Step.CANCEL): _GOODS_HAVE_LEFT,
    (OrderStatus.FULFILLED, Step.CANCEL_UNITS): _GOODS_HAVE_LEFT,
    (OrderStatus.FULFILLED, Step.KEEP_FEE): _GOODS_HAVE_LEFT,
}


def step_error(order: Order, step: Step) -> OrderStateConflict:
    """Return the error for a step that the order's status does not allow."""
    status = order.head.status
    message = _FOR_EVERY_STEP.get(status) or _BY_STEP.get((status, step), f"The order is {status}.")
    return OrderStateConflict(message, order_status=status)
