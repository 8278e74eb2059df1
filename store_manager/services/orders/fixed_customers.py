"""When the customer of an order can't change any more."""

from __future__ import annotations

from typing import TYPE_CHECKING

from store_manager.errors import OrderStateConflict
from store_manager.models.gift_cards import CustomerAccount, PointsBalance
from store_manager.models.orders import SALE_STATUSES
from store_manager.services.money import gift_cards

if TYPE_CHECKING:
    from store_manager.models.orders import Order

MAX_CHANGES = 20
"""How often the customer of one order can change, because each reader gets all changes."""

_SELL_AGAIN = (
    "Cancel it with POST /orders/{order_id}/cancellations, or take its goods back with "
    "POST /orders/{order_id}/returns. Then sell them to the right customer."
)


def require_changeable(order: Order) -> None:
    """Raise `OrderStateConflict` if the order itself rules out another customer. It reads nothing."""
    head = order.head
    if head.status not in SALE_STATUSES:
        message = f"The order is {head.status}, so its customer can't be set. Use POST /orders/{{order_id}}/repeat."
    elif order.returns:
        message = f"The order has a refund, so its customer can't change. {_SELL_AGAIN}"
    elif len(order.customer_changes) >= MAX_CHANGES:
        message = f"The customer of this order was changed too often. {_SELL_AGAIN}"
    elif _has_used_balances(order):
        message = f"The order has used the points, the store credit or the account of its customer. {_SELL_AGAIN}"
    else:
        return
    raise OrderStateConflict(message, order_status=head.status)


def _has_used_balances(order: Order) -> bool:
    owner_id = order.head.user_id
    used = {entry.card_id for entry in order.entries if entry.card_id}
    if owner_id is None or not used:
        return False
    balances = {gift_cards.credit_id(owner_id), PointsBalance.id_for(owner_id), CustomerAccount.id_for(owner_id)}
    return not used.isdisjoint(balances)
