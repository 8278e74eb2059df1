"""Erases a customer.

1. Write an intent, and mark the customer's row. From here on, any process can finish the erasure.
2. Stop the payments of open orders that are under way; later ones see the mark. Then close the account, so that no till
   can charge it. If a payment or a sale came first, remove the mark and stop: the limit stays.
3. Make the row DELETED, which hides the customer.
4. Take the steps of `personal_data.ERASED`. The last one empties the row, and removes the mark.

The intent is never withdrawn. So recovery also removes a mail or a limit that a colleague added at the same moment.
An older release may have left a marked row without an intent. A repeated request or the audit's repair finishes it.
"""

from __future__ import annotations

from contextlib import contextmanager
from typing import TYPE_CHECKING

from store_manager import clocks
from store_manager.dao import conditional
from store_manager.dao import orders as order_rows
from store_manager.dao import users as user_rows
from store_manager.errors import Contended, CustomerOwes, OrderStateConflict, OutcomeUnknown
from store_manager.models.claims import ResourceState
from store_manager.models.intents import Scope
from store_manager.models.orders import OPEN_STATUSES
from store_manager.models.users import ERASURE_MARK
from store_manager.services.access import callers
from store_manager.services.customers import personal_data
from store_manager.services.customers.users import USERS
from store_manager.services.documents import open_orders
from store_manager.services.documents.intents import Intent
from store_manager.services.money import accounts
from store_manager.services.requests import outcomes
from store_manager.services.requests.optimistic_locking import check_version
from store_manager.services.system import leases
from store_manager.services.unique_values import lookups

if TYPE_CHECKING:
    from collections.abc import Iterator
    from uuid import UUID

    from store_manager.models.orders import Order

ANNOUNCEMENT_S = 60
"""How long a request that has died keeps the erasure waiting of a customer to whom it was giving an order."""


def erase(user_id: UUID, version: int | None) -> None:
    """Erase a customer who still has this version; None accepts any. It also finishes an interrupted erasure.

    Raises `CustomerOwes`, `OrdersOpen`, `UserNotFound`, `VersionStale`.
    """
    outcomes.locate(f"/users/{user_id}")
    _mark(user_id, version)
    finish(user_id)
    if USERS.read(user_id).state != ResourceState.DELETED:
        _require_no_money_held(user_id)
        raise CustomerOwes("The customer's debt has just changed.")


def is_unfinished(user_id: UUID) -> bool:
    """Tell whether the erasure of a customer has begun and not ended."""
    user = user_rows.find(user_id, serial=True)
    return bool(user and user.erasure_begun_at)


def _mark(user_id: UUID, version: int | None) -> None:
    for _ in conditional.attempts():
        if is_unfinished(user_id):
            return
        user = lookups.get(USERS, user_id)
        check_version(user.version, version)
        accounts.require_settled(accounts.find(user_id, serial=True))
        _require_no_money_held(user_id)
        Intent(Scope.ERASING, user_id, clocks.now()).write()
        if user_rows.change(user, {"erasure_begun_at": clocks.now(), "erasure_begun_by": callers.caller_name()}):
            return
    raise Contended("Other requests keep changing this user; nothing was changed.")


def _require_no_money_held(user_id: UUID) -> None:
    """Raise `OrdersOpen` if the customer has paid for goods that have not left. Nobody could tell whose they are."""
    if paid := [order for order in open_orders.find_of_customer(user_id) if _holds_money(order)]:
        raise open_orders.orders_open_error("The shop holds this customer's money for open orders.", paid)


def _holds_money(order: Order) -> bool:
    return order.paid > order.paid_back


def require_payable(order: Order) -> None:
    """Raise `OrderStateConflict` if the erasure of an order's customer has begun. Ask after reading the order."""
    if order.head.user_id and _has_begun(order.head.user_id):
        message = (
            "The customer of this order is erased, so it takes no payment. "
            "Remove or replace the customer with PUT /orders/{order_id}/customer, or cancel the order."
        )
        raise OrderStateConflict(message, order_status=order.head.status)


@contextmanager
def giving_order(order: Order, user_id: UUID | None) -> Iterator[None]:
    """Surround the writes that give an order this customer. Raises `OrderStateConflict` if the erasure has begun.

    An erasure finds only the orders that are listed under the customer. So one that holds money announces itself.
    """
    if user_id is None or order.head.status not in OPEN_STATUSES or not _holds_money(order):
        yield
        return
    name = _name_announcement(user_id)
    is_new = leases.announce(name, ANNOUNCEMENT_S)
    is_erased = _has_begun(user_id)
    if not is_erased:
        yield
    if is_new:
        leases.withdraw(name)
    if is_erased:
        message = "This customer is being erased, and can't get an order that has a payment."
        raise OrderStateConflict(message, order_status=order.head.status)


def _name_announcement(user_id: UUID) -> str:
    return f"order for {user_id}"


def _has_begun(user_id: UUID) -> bool:
    user = user_rows.find(user_id)  # the mark is on a quorum before the erasure looks at any order
    return bool(user and (user.erasure_begun_at or user.state == ResourceState.DELETED))


def _stop_payments(user_id: UUID) -> bool:
    """Make the payments fail that have not seen a customer's mark; return False if an open order holds money."""
    if leases.is_any_announced([_name_announcement(user_id)]):
        raise OutcomeUnknown("The erasure has begun, and waits for a change of an order; send the request again.")
    return all(_fence_unpaid(order.head.order_id, user_id) for order in open_orders.find_of_customer(user_id))


def _fence_unpaid(order_id: UUID, user_id: UUID) -> bool:
    """Move the version of a customer's unpaid order on; return False if the order is open and holds money."""
    for _ in conditional.attempts():
        order = order_rows.find(order_id, serial=True)
        if order is None or order.head.user_id != user_id or order.head.status not in OPEN_STATUSES:
            return True
        if order.entries:
            return not _holds_money(order)
        if not order.head.settled:  # the call that was to settle it can't do that after the fence
            Intent(Scope.CHANGING, order_id, clocks.now()).write()
        if order_rows.fence(order):
            return True
    raise OutcomeUnknown("The erasure has begun, but is not finished; send the request again.")


def finish(user_id: UUID) -> bool:
    """Take the remaining steps of an erasure, or make sure that it never happens. Returns true. Idempotent."""
    for _ in conditional.attempts(pause=False):
        user = user_rows.find(user_id, serial=True)
        if user is None:  # a backup can have the intent without the customer
            return True
        if user.state == ResourceState.DELETED:
            _close_account(user_id)
            for erase_from_tables in personal_data.ERASED.values():
                erase_from_tables(user)
            return True
        with callers.acting_for(user.erasure_begun_by):
            if user.erasure_begun_at and _stop_payments(user_id) and _close_account(user_id):
                USERS.update(user, {"state": ResourceState.DELETED})
            elif user_rows.change(user, dict.fromkeys(ERASURE_MARK)):  # the new version also keeps a late mark out
                return True
    raise OutcomeUnknown("The erasure has begun, but is not finished; send the request again.")


def _close_account(user_id: UUID) -> bool:
    """Take the credit limit away; return False if the account is not settled."""
    try:
        accounts.close(user_id)
    except CustomerOwes:
        return False
    return True
