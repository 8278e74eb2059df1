"""Orders after they were placed: read, change, pay, fulfil, cancel.

A conditional write of the new status decides. Then the order is *settled*: the status is applied to the stock of its
products, and its payments and refunds to the gift cards, the till and the journal, each exactly once. Settling is
idempotent, so any process can finish it after a crash. Each call settles an order before it changes it, so that only
the last change can be missing anywhere.
"""

from __future__ import annotations

import time
from contextlib import contextmanager
from dataclasses import replace
from datetime import datetime, timedelta
from functools import partial
from typing import TYPE_CHECKING, Any

from store_manager.dao import conditional, listings, order_numbers, orders
from store_manager.dao import recovery as checkpoints
from store_manager.dao.listings import MAX_USERS
from store_manager.errors import (
    Conflict,
    Contended,
    FieldError,
    InsufficientBalance,
    OrderNotFound,
    OrderStateConflict,
    ReferenceInvalid,
    RequestInvalid,
)
from store_manager.models.handovers import GIVEN_UP, HANDED_OVER, Handover
from store_manager.models.orders import (
    CANCELLED,
    CONFIRMED,
    FLAGGED,
    FULFILLED,
    OPEN_STATUSES,
    PAID,
    PENDING,
    REJECTED,
    STATUSES_LISTED_APART,
    TRANSITIONS,
    VOID,
    Order,
)
from store_manager.services.access import callers
from store_manager.services.common import clocks, outcomes, parallel
from store_manager.services.common.pages import Page, read_page
from store_manager.services.common.versions import check_version
from store_manager.services.customers.users import find_users
from store_manager.services.indexes import changes, order_listings, sales_sums
from store_manager.services.orders import entries
from store_manager.services.orders.baskets import FIRST_VERSION
from store_manager.services.orders.entries import Tender
from store_manager.services.orders.intents import ADVANCING, CHANGING, Intent
from store_manager.services.orders.numbers import read_id, read_number
from store_manager.services.stock import reservations

if TYPE_CHECKING:
    from collections.abc import Callable, Iterable, Iterator, Sequence
    from uuid import UUID

    from store_manager.dao.listings import ListingTable
    from store_manager.database.queries import BatchPart
    from store_manager.models.order_money import Entry
    from store_manager.models.tills import Posting
    from store_manager.services.common.idempotency_keys import IdempotencyKey

POLITENESS = timedelta(seconds=1)
"""How long a change of a confirmed order waits for another one that is under way. It only spares both a repetition."""

UNCHANGED_AND_FULFILLED = FIRST_VERSION + 3
"""The version of an order that was only confirmed, paid and fulfilled. Each change of its items would add to it."""

MAX_CARD_DEBITS = 100
"""How many debits of cards an order can attempt, including those that failed."""


def get(order_id: UUID, *, serial: bool = False) -> Order:
    """Return an order; with `serial`, including every change that was decided. Raises `OrderNotFound`."""
    order = orders.find(order_id, serial=serial)
    if order is None or order.head.status == VOID:
        raise OrderNotFound(f"There is no order {order_id}.", order_id=str(order_id))
    return order


def _read_for(status: str, order_id: UUID, version: int | None) -> Order | None:
    """Return the order by a plain read, if that shows it ready for this status. This saves a round of Paxos.

    The read may be outdated; then the write on its version fails. So nothing may be refused because of this read.
    """
    order = orders.find(order_id)
    if order is None or not order.head.settled or status not in TRANSITIONS.get(order.head.status, ()):
        return None
    return order if version in (None, order.head.version) else None


def change(order_id: UUID, values: dict[str, Any], version: int | None = None) -> Order:
    """Change the note or the pick-up time of an open order. A note may hold personal data, so it can always be cleared.

    Raises `OrderNotFound`, `OrderStateConflict`, `VersionStale`.
    """
    for _ in conditional.attempts():
        order = get(order_id, serial=True)
        check_version(order.head.version, version)
        clears_note = values == {"note": None} and order.head.status != PENDING
        if order.head.status not in OPEN_STATUSES and not clears_note:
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


def advance(
    order_id: UUID,
    version: int | None,
    key: IdempotencyKey | None,
    step: Callable[[Order], Order | None],
    first: Order | None = None,
) -> Order:
    """Apply a step to the settled order, once for each key, and return the order.

    The step returns None if another call has changed the order first. It is then tried on the new version.
    `first` is the order for the first attempt, if the caller has read it.
    Raises `OrderNotFound`, `OrderStateConflict`, `VersionStale`, `KeyReused`, and what the step raises.
    """
    for pause_s in conditional.attempts():
        order, first = first or get(order_id, serial=True), None
        head = order.head
        made = [
            *head.step_keys.values(),
            *(one.step_key for one in order.transfers),
            *(one.step_key for one in order.entries),
        ]
        if any(is_repeated(key, step_key) for step_key in made):
            return finish(order)
        check_version(head.version, version)
        if head.status == PENDING:
            raise OrderStateConflict("The order is PENDING; it is still being placed.", order_status=PENDING)
        if order.terms.imported_number:
            message = "This sale was imported, so the store has no payment of it. Take goods back with POST /returns."
            raise OrderStateConflict(message, order_status=head.status)
        if head.settled:
            try:
                if changed := step(order):
                    return changed
            except (Conflict, ReferenceInvalid, RequestInvalid):
                # Another call with this key may have used up a card or a stock. It has then changed the order first.
                if key is None or get(order_id, serial=True).head.version == head.version:
                    raise
        elif head.status != CONFIRMED or not head.card_debits or clocks.now() - head.updated_at > POLITENESS:
            finish(order)
            continue
        time.sleep(pause_s)
    raise Contended("Other requests keep changing this order; nothing was changed.")


@contextmanager
def changing(order: Order, at: datetime, others: Iterable[BatchPart] = ()) -> Iterator[None]:
    """Surround writes that leave an order unsettled: if the block does not end normally, recovery settles the order."""
    intent = Intent(CHANGING, order.head.order_id, at)
    intent.write(others=others)
    with outcomes.unknown_at(f"/orders/{order.head.order_id}"):
        yield
    parallel.run_in_background(intent.withdraw)


def pay(
    order_id: UUID,
    method: str | None,
    reference: str | None,
    version: int | None = None,
    key: IdempotencyKey | None = None,
    *,
    till: str | None = None,
    **details: Any,
) -> Order:
    """Record a payment of a confirmed order, which is PAID once nothing is due. `details` are fields of a `Tender`.

    Raises as `advance` and `entries.plan_payment`.
    """
    tender = Tender(method, reference, **details)

    def step(order: Order) -> Order | None:
        check_allowed(order, PAID)
        stamp = entries.make_stamp(clocks.now(), till, step_key_of(key))
        payment = entries.plan_payment(order, (), tender, stamp)
        if payment.card_id and len(order.head.card_debits) >= MAX_CARD_DEBITS:
            raise OrderStateConflict("Cards were tried too often; pay in another way.", order_status=CONFIRMED)
        with changing(order, stamp.at, changes.additions_of_order(order_id, stamp.at, stamp.by)):
            ready = _debit_card(order, payment) if payment.card_id else order
            paid = ready and _add_payment(ready, replace(payment, version=ready.head.version + 1))
            if ready and not paid:  # the call that came first may die before it undoes this debit, and has no intent
                entries.undo_unused_debits(ready)
            return paid

    # What is due can make a payment invalid only if it has an amount or a card.
    is_plain = tender == Tender(method, reference)
    return advance(order_id, version, key, step, _read_for(PAID, order_id, version) if is_plain else None)


def _debit_card(order: Order, payment: Entry) -> Order | None:
    """Note the attempt in the order, then debit the card. Settling undoes the debit unless a payment follows."""
    noted = orders.note_debit(order, payment)
    if noted is not None:
        try:
            entries.debit(noted, payment)
        except InsufficientBalance:  # the next attempt reads the balance again, and refuses if it is too low
            finish(noted)
            return None
    return noted


def _add_payment(order: Order, payment: Entry) -> Order | None:
    if not payment.completes:
        changed = orders.add_entries(order, [payment])
        return changed and finish(changed)
    order_listings.add_to_status(order, PAID)
    changed = orders.change_status(
        order, PAID, at=payment.at, by=payment.by, settled=False, entries=[payment], step_key=payment.step_key
    )
    return changed and finish(changed)


def fulfil(order_id: UUID, version: int | None = None, key: IdempotencyKey | None = None) -> Order:
    """Hand over a paid order: its units leave the stock. Raises as `pay`."""
    return _end_once(order_id, FULFILLED, version, key)


def cancel(order_id: UUID, version: int | None = None, key: IdempotencyKey | None = None) -> Order:
    """Cancel an order that is not fulfilled: release its reservations and refund its payments. Raises as `pay`.

    An order that is already cancelled is returned as it is.
    """
    return _end_once(order_id, CANCELLED, version, key)


def _end_once(order_id: UUID, status: str, version: int | None, key: IdempotencyKey | None) -> Order:
    first = _read_for(status, order_id, version) if status == FULFILLED else None
    for _ in conditional.attempts():
        order, first = first or get(order_id, serial=True), None
        if is_repeated(key, order.head.step_keys.get(status)) or _is_already_done(order, status, version, key):
            return finish(order)
        check_version(order.head.version, version)
        check_allowed(order, status)
        if not order.head.settled:
            finish(order)
        elif ended := end(order, status, entries.make_stamp(clocks.now(), None, step_key_of(key))):
            return ended
    raise Contended("Other requests keep changing this order; nothing was changed.")


def end(order: Order, status: str, stamp: entries.Stamp, ways: Sequence[Tender] = ()) -> Order | None:
    """Fulfil or cancel a settled order. Return None if it has changed. `ways` are those of `entries.plan_refunds`."""
    order_id = order.head.order_id
    refunds = entries.plan_cancellation(order, ways, stamp) if status == CANCELLED else []
    Intent(ADVANCING, order_id, stamp.at).write(others=changes.additions_of_order(order_id, stamp.at, stamp.by))
    with outcomes.unknown_at(f"/orders/{order_id}"):
        changed = orders.change_status(
            order, status, at=stamp.at, by=stamp.by, settled=False, entries=refunds, step_key=stamp.step_key
        )
    return changed and finish(changed)


def _is_already_done(order: Order, status: str, version: int | None, key: IdempotencyKey | None) -> bool:
    """Tell whether the order got this status by a request that a crash interrupted.

    An order that is already cancelled counts as done for every request to cancel it. A request for a version of the
    order is for no later one. If either request has a key, only `is_repeated` can tell that they are the same.
    """
    may_be_same = version is None and key is None and not order.head.step_keys.get(status)
    is_interrupted = may_be_same and not order.head.settled and order.unsettled_transfer is None
    return bool(order.head.status == status and (status == CANCELLED or is_interrupted))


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
    if status == CANCELLED and any(line.handed_over for line in order.present_lines):
        message = "A part of the order was handed over. Cancel the rest with POST /orders/{order_id}/cancellations."
        raise OrderStateConflict(message, order_status=present)


def finish(order: Order) -> Order:
    """Settle the order unless it is settled, and return it. Raises `OutcomeUnknown`."""
    if not order.head.settled:
        with outcomes.unknown_at(f"/orders/{order.head.order_id}"):
            settle(order, order.demand)
    return order


def settle(order: Order, product_ids: Iterable[UUID]) -> bool:
    """Apply the order's last change to the stock of these products, to its money and to the listings. Idempotent.

    Then the order is marked as settled. Returns whether it was, and not changed meanwhile.
    """
    head, tracked = order.head, order.stock_demand
    demand = {product_id: tracked[product_id] for product_id in product_ids if product_id in tracked}
    money: list[Callable[[], object]] = [partial(entries.apply, order)] if order.latest_entries else []
    if transfer := order.unsettled_transfer:
        parallel.run(partial(_apply_transfer, order, transfer), *money)
    elif order.terms.imported_number:
        order_listings.SOURCE.add(order)
        sales_sums.note_change(head.created_at)
    elif is_just_sold(order):
        apply_sale(order)
    elif head.status == CONFIRMED and not money:
        # A call was changing the items or debiting a card, and may still be. Once the version has moved on, that call
        # can't change the order any more. Only then is it safe to undo what the call has done so far.
        if not orders.fence(order):
            return False
        order = order.replace(version=head.version + 1)
        parallel.run(
            partial(reservations.change, order, demand, callers.caller_name()),
            partial(sales_sums.note_change, head.created_at),
            partial(entries.undo_unused_debits, order),
        )
    elif work := [*_work_of_status(order, demand), *money]:
        parallel.run(*work)
    return orders.settle(order)


def _work_of_status(order: Order, product_ids: Iterable[UUID]) -> Iterator[Callable[[], object]]:
    """Yield what has to follow the status of an order; the parts can run in parallel."""
    head, made_by = order.head, order.name_for(order.head.status)
    if head.status == REJECTED:
        yield partial(reservations.release, head.order_id, product_ids, made_by)
        yield partial(entries.undo_unused_debits, order)
        if not order.was_refused:
            yield partial(order_listings.add_interrupted, order)
    elif head.status == CANCELLED:
        yield partial(reservations.release, head.order_id, product_ids, made_by)
        yield partial(order_listings.remove_from_statuses, order, *OPEN_STATUSES)
        yield partial(order_listings.add_to_status, order, CANCELLED)
        yield partial(sales_sums.note_change, head.created_at)
    elif head.status == PAID:
        yield partial(order_listings.remove_from_statuses, order, CONFIRMED)
    elif order.terms.review:
        yield partial(order_listings.remove_from_statuses, order, FLAGGED)
    elif head.status == FULFILLED:
        yield partial(_take_units, order, product_ids, made_by)
        yield partial(order_listings.remove_from_statuses, order, *OPEN_STATUSES)


def _take_units(order: Order, product_ids: Iterable[UUID], made_by: str | None) -> None:
    """Take the reserved units. An order that was never changed holds the units of its lines, which saves the reads."""
    if order.head.version != UNCHANGED_AND_FULFILLED or order.terms.is_sale or order.transfers:
        reservations.fulfil(order.head.order_id, product_ids, made_by)
        return
    tracked = order.stock_demand
    demand = {product_id: tracked[product_id] for product_id in product_ids}
    reservations.prefetch_stocks(demand)
    reservations.take_sold(order.head.order_id, demand, made_by)


def _apply_transfer(order: Order, transfer: Handover) -> None:
    head, tracked, remaining = order.head, order.stock_demand, order.remaining
    transfer = replace(transfer, items=tuple(item for item in transfer.items if item.product_id in tracked))
    if transfer.kind == HANDED_OVER:
        reservations.hand_over(head.order_id, transfer, remaining)
        return
    if transfer.kind == GIVEN_UP:
        reservations.change(
            order, {item.product_id: remaining[item.product_id] for item in transfer.items}, transfer.by
        )
        if head.status == FULFILLED:
            parallel.run(*_work_of_status(order, tracked))
    else:
        reservations.return_items(head.order_id, transfer)
    if transfer.version == FIRST_VERSION:  # a return without an order: it was never placed, so it is not listed yet
        order_listings.add(order)
    sales_sums.note_change(head.created_at)


def is_just_sold(order: Order) -> bool:
    """Tell whether an order is a sale in one call that was decided and is not settled yet."""
    return order.terms.is_sale and not order.head.settled and any(entry.completes for entry in order.latest_entries)


def apply_sale(order: Order) -> Posting | None:
    """Take the units of a sale and book its money; return its posting at the till. Idempotent."""
    take = partial(reservations.take_sold, order.head.order_id, order.stock_demand, order.name_for(FULFILLED))
    posting: Posting | None = parallel.run(partial(entries.apply, order), take)[0]
    if order.terms.flags:
        entries.undo_unused_debits(order)
        order_listings.add_to_status(order, FLAGGED)
    return posting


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
    rows = order_numbers.find({one for one in (number, typed.strip().upper()) if one})  # an imported one has any form
    return list(orders.find_many(row.order_id for row in rows).values())


def _find_buyers(typed: str) -> list[UUID]:
    """Return the users who have all typed words."""
    found = find_users(typed, MAX_USERS + 1)
    if len(found) > MAX_USERS:
        message = f"matches more than {MAX_USERS} users; add a word of the name, or use `user_id`"
        raise RequestInvalid("The search matches too many users.", [FieldError("search", message)])
    return [user.user_id for user in found]
