"""The lists in which an order is found: all orders, those of its user, those with its status, its number.

A row is written before the order needs it, and removed after, for good: an order never has the same status twice. So a
crash leaves a row too many, never one too few. Readers check each order itself, and the audit removes the row. Only a
cancelled or rejected order is listed as such afterwards, while it is settled, which recovery does if the call can't.

An order that was refused for want of stock is in no list: of a product that is sold out, there may be thousands.
"""

from __future__ import annotations

from contextlib import suppress
from typing import TYPE_CHECKING

from store_manager.dao import listings, order_numbers
from store_manager.database import context
from store_manager.errors import DatabaseUnavailable, OutcomeUnknown
from store_manager.models.orders import CONFIRMED, OPEN_STATUSES, PENDING, REJECTED
from store_manager.services.common import outcomes
from store_manager.services.indexes import changes

if TYPE_CHECKING:
    from collections.abc import Iterable

    from store_manager.dao.listings import BatchPart, Place
    from store_manager.models.orders import Order

REMOVAL_TIMEOUT_S = 10.0
"""A removal that takes longer is left to the audit."""


def _places_of(order: Order, status: str = CONFIRMED) -> tuple[Place, ...]:
    """Return each listing that contains an order with this status, with the scope."""
    buyer = order.head.user_id
    mine = ((listings.USER_ORDERS, str(buyer)),) if buyer else ()
    of_status = () if status == CONFIRMED and order.terms.is_sale else ((listings.OPEN_ORDERS, status),)
    return (listings.ORDERS, listings.ALL), *mine, *of_status


def add(order: Order) -> None:
    """List an order that is about to be CONFIRMED, and this change, by one statement."""
    head = order.head
    number = order_numbers.addition_of(head.order_id)
    change = changes.additions_of_order(head.order_id, head.created_at, order.name_for(PENDING))
    listings.add_to_all(_places_of(order), head.order_id, head.created_at, others=[number, *change])


def add_interrupted(order: Order) -> None:
    """List an order that a crash interrupted and recovery has rejected, wherever the crash was. Idempotent."""
    head = order.head
    number = order_numbers.addition_of(head.order_id)
    listings.add_to_all(_places_of(order, REJECTED), head.order_id, head.created_at, others=[number])


def remove(order: Order) -> None:
    """Take a refused order off its listings; without an answer of the database, they show it as REJECTED."""
    head = order.head
    number = order_numbers.removal_of(head.order_id)
    with suppress(DatabaseUnavailable, OutcomeUnknown):
        listings.remove_from_all(_places_of(order), head.order_id, head.created_at, for_good=True, others=[number])


def add_to_status(order: Order, status: str, *, others: Iterable[BatchPart] = ()) -> None:
    """List an order among those with a status, by a statement that makes `others`. Idempotent.

    Raises `DatabaseUnavailable`.
    """
    with outcomes.nothing_follows():
        places = [(listings.OPEN_ORDERS, status)]
        listings.add_to_all(places, order.head.order_id, order.head.created_at, others=others)


def remove_from_statuses(order: Order, *statuses: str) -> None:
    """Take an order off the lists of open statuses that it has left, if the database answers."""
    places = [(listings.OPEN_ORDERS, status) for status in statuses]
    with suppress(DatabaseUnavailable, OutcomeUnknown), context.deadline(REMOVAL_TIMEOUT_S):
        listings.remove_from_all(places, order.head.order_id, order.head.created_at, for_good=True)


def forget_past_days() -> None:
    """Let the listings of open orders forget the past days that have none."""
    for status in OPEN_STATUSES:
        listings.forget_done_days(status)
