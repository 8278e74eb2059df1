"""Gives an order the customer whom nobody named when it was placed.

Invariant: the customer is set once, and no price, tax or earlier booking changes. So the points of a paid order get a
booking of their own (`bookings.of_late_points`). After a mistake, a manager voids the points.
"""

from __future__ import annotations

from dataclasses import replace
from functools import partial
from typing import TYPE_CHECKING

from store_manager import clocks
from store_manager.dao import orders as order_rows
from store_manager.dao import users as user_rows
from store_manager.errors import FieldError, OrderStateConflict, ReferenceInvalid
from store_manager.models.changes import CHANGED
from store_manager.models.claims import ResourceState
from store_manager.models.order_money import AppliedLoyaltyRule
from store_manager.models.orders import SALE_STATUSES
from store_manager.services.access import callers
from store_manager.services.indexes import change_log, change_plans
from store_manager.services.orders import invoices, lifecycle, settling
from store_manager.services.shop import shop
from store_manager.services.system import upgrades

if TYPE_CHECKING:
    from collections.abc import Callable
    from uuid import UUID

    from store_manager.models.orders import Order


def set_customer(order_id: UUID, user_id: UUID, version: int | None, require_right: Callable[[], None]) -> Order:
    """Set the customer of an order. Idempotent. `require_right` may refuse an order that has a payment.

    Raises `ReferenceInvalid`, `OrderStateConflict`, `UpgradeUnfinished`, and as `lifecycle.advance`.
    """
    upgrades.TO_1_4.require_finished("Naming the customer afterwards")

    def step(order: Order) -> Order | None:
        if order.head.user_id == user_id:
            return order
        _require_possible(order, user_id)
        if order.entries:
            require_right()
        rule = shop.at_version(order.terms.shop_version).at(order.location).loyalty
        terms = replace(order.terms, points_rule=AppliedLoyaltyRule(rule.points, rule.per) if rule else None)
        # The time tells the points from the last payment, so it must be later, whatever this server's clock says.
        at = max([clocks.now(), *(entry.at + clocks.TICK for entry in order.entries)])
        listed = change_log.describe_order(order, at, CHANGED, callers.caller_name(), details="customer")
        with lifecycle.changing(order, at):
            write = partial(order_rows.set_customer, order, user_id, terms, at=at)
            if changed := change_plans.make_edit(listed, order.head.edit_id, write):
                settling.apply_last_change(changed, product_ids=())
                order_rows.mark_settled(changed)
            return changed

    return lifecycle.advance(order_id, version, None, step)


def _require_possible(order: Order, user_id: UUID) -> None:
    if obstacle := _find_obstacle(order):
        raise OrderStateConflict(f"The order {obstacle}, so its customer can't be set.", order_status=order.head.status)
    user = user_rows.find(user_id)
    if user is None or user.state != ResourceState.ACTIVE:
        unknown = FieldError("user_id", f"no such user, or the user was deleted: {user_id}")
        raise ReferenceInvalid("The customer does not exist.", [unknown])


def _find_obstacle(order: Order) -> str | None:
    if order.head.status not in SALE_STATUSES:
        return f"is {order.head.status}"
    if order.head.user_id:
        return "has another customer"
    if order.returns:
        return "has a refund"
    return "has an invoice" if invoices.standing(order.head.order_id, serial=True) else None
