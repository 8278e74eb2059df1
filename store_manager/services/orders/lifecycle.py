"""Orders after they were placed: read, change, pay, fulfil, cancel.

A conditional write of the new status decides. Then the order is *settled*: the status is applied to the stock of its
products, each reservation exactly once. Settling is idempotent, so any process can finish it after a crash. Each call
settles an order before it changes it, so that only the last change can be missing in the stock.
"""

from __future__ import annotations

from dataclasses import dataclass
from datetime import datetime
from functools import partial
from typing import TYPE_CHECKING, Any

from store_manager.dao import conditional, listings, order_numbers, orders
from store_manager.dao import recovery as checkpoints
from store_manager.dao.listings import MAX_USERS
from store_manager.errors import Contended, FieldError, OrderNotFound, OrderStateConflict, RequestInvalid
from store_manager.models.handovers import HANDED_OVER
from store_manager.models.orders import (
    CANCELLED,
    CONFIRMED,
    FULFILLED,
    OPEN_STATUSES,
    PAID,
    PENDING,
    REJECTED,
    STATUSES_LISTED_APART,
    TRANSITIONS,
    VOID,
    Order,
    OrderRow,
)
from store_manager.services.access import callers
from store_manager.services.common import clocks, outcomes, parallel
from store_manager.services.common.pages import Page, read_page
from store_manager.services.common.versions import check_version
from store_manager.services.indexes import changes, order_listings, sales_sums
from store_manager.services.indexes.search import find_users
from store_manager.services.orders.intents import ADVANCING, Intent
from store_manager.services.orders.numbers import read_id, read_number
from store_manager.services.stock import reservations

if TYPE_CHECKING:
    from collections.abc import Iterable
    from uuid import UUID

    from store_manager.dao.listings import ListingTable
    from store_manager.services.common.idempotency_keys import IdempotencyKey


def get(order_id: UUID, *, serial: bool = False) -> Order:
    """Return an order; with `serial`, including every change that was decided. Raises `OrderNotFound`."""
    order = orders.find(order_id, serial=serial)
    if order is None or order.head.status == VOID:
        raise OrderNotFound(f"There is no order {order_id}.", order_id=str(order_id))
    return order


def change(order_id: UUID, values: dict[str, Any], version: int | None = None) -> Order:
    """Change the note or the pick-up time of an open order.

    Raises `OrderNotFound`, `OrderStateConflict`, `VersionStale`.
    """
    for _ in conditional.attempts():
        order = get(order_id, serial=True)
        check_version(order.head.version, version)
        if order.head.status not in OPEN_STATUSES:
            present = order.head.status
            message = f"The order is {present}; it can only be changed while it is {' or '.join(OPEN_STATUSES)}."
            raise OrderStateConflict(message, order_status=present)
        changed = orders.change(finish(order), values)
        if changed is not None:
            names = [name for name, value in values.items() if value != getattr(order.head, name)]
            if names:
                changes.add_fields_of_order(changed, *names, at=clocks.now(), made_by=callers.caller_name())
            return changed
    raise Contended("Other requests keep changing this order; nothing was changed.")


def pay(
    order_id: UUID,
    method: str | None,
    reference: str | None,
    version: int | None = None,
    key: IdempotencyKey | None = None,
) -> Order:
    """Record the payment of a confirmed order.

    Raises `OrderNotFound`, `OrderStateConflict`, `VersionStale`; with an idempotency key also `KeyReused`.
    """
    return _change_status(_Transition(order_id, PAID, version, key, method, reference))


def fulfil(order_id: UUID, version: int | None = None, key: IdempotencyKey | None = None) -> Order:
    """Hand over a paid order: its units leave the stock. Raises as `pay`."""
    return _change_status(_Transition(order_id, FULFILLED, version, key))


def cancel(order_id: UUID, version: int | None = None) -> Order:
    """Cancel an order that is not fulfilled, and release its reservations. Raises as `pay`.

    An order that is already cancelled is returned as it is.
    """
    return _change_status(_Transition(order_id, CANCELLED, version))


@dataclass(frozen=True)
class _Transition:
    """A request to move an order to a status."""

    order_id: UUID
    status: str
    version: int | None
    key: IdempotencyKey | None = None
    method: str | None = None
    reference: str | None = None


def _change_status(transition: _Transition) -> Order:
    for _ in conditional.attempts():
        order = get(transition.order_id, serial=True)
        if _is_already_done(order, transition):
            return finish(order)
        check_version(order.head.version, transition.version)
        check_allowed(order, transition.status)
        if not order.head.settled:
            finish(order)
            continue
        at, made_by = clocks.now(), callers.caller_name()
        change = changes.additions_of_order(transition.order_id, at, made_by)
        if transition.status == PAID:  # it does not change the stock, so a crash leaves nothing to finish
            order_listings.add_to_status(order, PAID, others=change)
        else:
            Intent(ADVANCING, transition.order_id, at).write(others=change)
        with outcomes.unknown_at(f"/orders/{transition.order_id}"):
            changed = orders.change_status(
                order,
                transition.status,
                at=at,
                by=made_by,
                settled=transition.status == PAID,
                method=transition.method,
                reference=transition.reference,
                step_key=step_key_of(transition.key),
            )
        if changed is not None:
            if transition.status == PAID:
                parallel.run_in_background(partial(order_listings.remove_from_statuses, changed, CONFIRMED))
            return finish(changed)
    raise Contended("Other requests keep changing this order; nothing was changed.")


def _is_already_done(order: Order, transition: _Transition) -> bool:
    """Tell whether the order made this transition for the same request, or for one that a crash interrupted.

    An order that is already cancelled counts as done for every request to cancel it. A request for a version of the
    order is for no later one.
    """
    if is_repeated(transition.key, order.head.step_keys.get(transition.status)):
        return True
    is_interrupted = transition.version is None and not order.head.settled and order.unsettled_transfer is None
    return bool(order.head.status == transition.status and (transition.status == CANCELLED or is_interrupted))


def step_key_of(key: IdempotencyKey | None) -> str:
    """Return what the order stores to recognise the request: its idempotency key and digest, or nothing."""
    return f"{key.resource_id} {key.digest}" if key else ""


def is_repeated(key: IdempotencyKey | None, step_key: str | None) -> bool:
    """Tell whether the step with this stored key was made by an earlier call with the same idempotency key.

    Raises `KeyReused` if that was another request.
    """
    resource_id, _, digest = (step_key or "").partition(" ")
    if key is None or resource_id not in key.ids:
        return False
    key.require_same_request(digest)
    key.mark_replayed()
    return True


def check_allowed(order: Order, status: str) -> None:
    """Raise `OrderStateConflict` if the order can't have this status next."""
    present = order.head.status
    if status not in TRANSITIONS[present]:
        allowed = " or ".join(sorted(TRANSITIONS[present]))
        rest = f"it can only become {allowed}" if allowed else "this status is final"
        raise OrderStateConflict(f"The order is {present}; {rest}.", order_status=present)
    if status == CANCELLED and order.remaining != order.demand:
        message = "A part of the order was handed over. Hand over the rest, then take back what the customer returns."
        raise OrderStateConflict(message, order_status=present)


def finish(order: Order) -> Order:
    """Settle the order unless it is settled, and return it. Raises `OutcomeUnknown`."""
    if not order.head.settled:
        with outcomes.unknown_at(f"/orders/{order.head.order_id}"):
            settle(order, order.demand)
    return order


def settle(order: Order, product_ids: Iterable[UUID]) -> bool:
    """Apply the order's status to the stock of these products and to the listings by status. Idempotent.

    If its last change was a transfer, apply that instead. Then the order is marked as settled. Returns whether it was,
    and not changed meanwhile.
    """
    head, made_by = order.head, order.name_for(order.head.status)
    transfer = order.unsettled_transfer
    if transfer is not None and transfer.kind == HANDED_OVER:
        reservations.hand_over(head.order_id, transfer, order.remaining)
    elif transfer is not None:
        parallel.run(
            partial(reservations.return_items, head.order_id, transfer),
            partial(sales_sums.note_change, head.created_at),
        )
    elif order.was_refused:
        reservations.release(head.order_id, product_ids, made_by)
    elif head.status == REJECTED:
        parallel.run(
            partial(reservations.release, head.order_id, product_ids, made_by),
            partial(order_listings.add_interrupted, order),
        )
    elif head.status == CANCELLED:
        parallel.run(
            partial(reservations.release, head.order_id, product_ids, made_by),
            partial(order_listings.remove_from_statuses, order, *OPEN_STATUSES),
            partial(order_listings.add_to_status, order, CANCELLED),
            partial(sales_sums.note_change, head.created_at),
        )
    elif head.status == FULFILLED:
        parallel.run(
            partial(reservations.fulfil, head.order_id, product_ids, made_by),
            partial(order_listings.remove_from_statuses, order, *OPEN_STATUSES),
        )
    elif head.status == CONFIRMED:
        # A call was changing the items, and may still be. Once the version has moved on, it can't change the lines any
        # more. Then the order holds what its lines say, whatever that call still asks for.
        if not orders.fence(order):
            return False
        order = Order((OrderRow(**vars(head) | {"version": head.version + 1}), *order.lines[1:]))
        demand = {product_id: order.demand[product_id] for product_id in product_ids}
        parallel.run(
            partial(reservations.change, order, demand, callers.caller_name()),
            partial(sales_sums.note_change, head.created_at),
        )
    return orders.settle(order)


def find_page(
    *,
    search: str | None = None,
    user_id: UUID | None = None,
    placed: tuple[datetime, datetime] | None = None,
    status: str | None = None,
    oldest_first: bool = False,
    limit: int,
    cursor: str | None,
) -> Page[Order]:
    """Return a page of the orders that all filters accept, newest first or oldest first.

    `search` is the number or id of an order, or words of its buyer. `placed` is from when on and before when it was
    placed (naive UTC). Raises `RequestInvalid` if the words fit too many users, or if there are none.
    """

    def has_status(order: Order) -> bool:
        return bool(order.head.status == status if status else order.head.status != VOID)

    if search is not None:
        numbered = _find_by_number(search)
        if numbered:
            first, last = placed or (datetime.min, datetime.max)  # noqa: DTZ901 - naive UTC, too
            found = [
                order
                for order in numbered
                if has_status(order) and user_id in (None, order.head.user_id) and first <= order.head.created_at < last
            ]
            return Page(found, None)
    buyers = [] if search is None else _find_buyers(search)
    if search is not None and (not buyers or user_id not in (None, *buyers)):
        return Page([], None)
    if status == PENDING:  # only calls that are under way and crashes of late have left any
        first, last = placed or (datetime.min, datetime.max)  # noqa: DTZ901 - naive UTC, too
        placed = max(first, checkpoints.find_finished_until(checkpoints.PENDING)), last
    table, scope = _listing_of(user_id, buyers, status)
    return read_page(
        partial(listings.walk, table, scope, oldest_first=oldest_first),
        orders.find_many,
        cursor=cursor,
        limit=limit,
        keep=has_status,
        between=placed,
        oldest_first=oldest_first,
    )


def _listing_of(user_id: UUID | None, buyers: list[UUID], status: str | None) -> tuple[ListingTable, str | list[str]]:
    """Return the smallest listing that has all these orders, and the scope."""
    if user_id is not None:
        return listings.USER_ORDERS, str(user_id)
    if buyers:
        return listings.USER_ORDERS, list(map(str, buyers))
    if status in STATUSES_LISTED_APART:
        return listings.OPEN_ORDERS, status
    return listings.ORDERS, listings.ALL


def _find_by_number(typed: str) -> list[Order]:
    """Return the order whose number or id was typed; two orders may have the same number."""
    order_id, number = read_id(typed), read_number(typed)
    if order_id is not None:
        return list(orders.find_many([order_id]).values())
    rows = order_numbers.find([number]) if number else []
    return list(orders.find_many(row.order_id for row in rows).values())


def _find_buyers(typed: str) -> list[UUID]:
    """Return the users who have all typed words."""
    found = find_users(typed, MAX_USERS + 1)
    if len(found) > MAX_USERS:
        message = f"fits more than {MAX_USERS} users; add a word of the name, or use `user_id`"
        raise RequestInvalid("The search fits too many users.", [FieldError("search", message)])
    return [user.user_id for user in found]
