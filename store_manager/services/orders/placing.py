"""Placing an order: either every product is reserved, or none is.

A conditional write covers one partition, so an order of several products is a saga. `submit` shows its four steps.
After a crash before the last step the order is PENDING, and recovery rejects it. A sale in one call takes the same
steps: it also debits its cards in step 3, and step 4 makes it paid and FULFILLED.
"""

from __future__ import annotations

import json
from dataclasses import replace
from datetime import UTC
from functools import partial
from typing import TYPE_CHECKING, Any
from uuid import UUID, uuid4

from store_manager.dao import orders as order_rows
from store_manager.dao import products
from store_manager.errors import (
    InsufficientBalance,
    OrderGivenUp,
    ReferenceInvalid,
    StockShort,
    StoreError,
)
from store_manager.models.orders import CONFIRMED, FINAL_STATUSES, PENDING, REJECTED, VOID, Order
from store_manager.services.common import clocks, outcomes, parallel
from store_manager.services.common.idempotency_keys import IdempotencyKey, key_spent_error
from store_manager.services.indexes import order_listings, sales_sums
from store_manager.services.orders import baskets, entries, lifecycle, offline, settling
from store_manager.services.orders.baskets import FIRST_VERSION, Basket, Draft, Item
from store_manager.services.orders.intents import PLACING, Intent
from store_manager.services.stock import reservations

if TYPE_CHECKING:
    from collections.abc import Callable
    from datetime import datetime, tzinfo

    from store_manager.models.products import Product

__all__ = ["FIRST_VERSION", "Item", "place", "repeat", "resume", "resume_first_call", "submit"]


def place(
    user_id: UUID | None, items: list[Item], currency: str, key: IdempotencyKey | None = None, **details: Any
) -> Order:
    """Place an order and return it, CONFIRMED. `details` are the other fields of a `Basket`.

    Raises as `baskets.draft` and `submit`.
    """
    return submit(partial(baskets.draft, Basket(items, currency, user_id=user_id, **details)), key)


def repeat(order_id: UUID, currency: str, key: IdempotencyKey | None = None, timezone: tzinfo = UTC) -> Order:
    """Place an order of the same customer and products at present prices. Raises `OrderNotFound`, and as `place`.

    A product whose price is open now gets the price that it had in the former order.
    """
    former = lifecycle.get(order_id)
    of_cards = (baskets.NO_PRODUCT, baskets.CARD_NOT_LOADED)
    lines = [one for one in former.present_lines if one.row.quantity > 0 and one.row.product_id not in of_cards]
    if not lines:
        raise ReferenceInvalid("The order has sold no products.", [])
    found = products.find_many(line.row.product_id for line in lines)
    with_open_price = {product_id for product_id, product in found.items() if product.open_price}
    items = [
        Item(row.product_id, row.quantity, row.unit_price if row.product_id in with_open_price else None, pricing.unit)
        for row, *_, pricing in lines
    ]
    return place(former.head.user_id, items, currency, key, timezone=timezone, location=former.location)


def submit(make_draft: Callable[[UUID, datetime], Draft], key: IdempotencyKey | None) -> Order:
    """Write the order that `make_draft` returns for an id and a time, once for each key, and return it decided.

    Raises `StockShort` with each short line, `InsufficientBalance`, `OrderGivenUp`, `OutcomeUnknown` with the address
    of the order; with an idempotency key also `KeyReused`, `KeyInUse` and `KeySpent`.
    """
    if key:
        key.recall(lambda former_id: order_rows.find(former_id, serial=True) is not None)
    intent = Intent(PLACING, key.resource_id if key else uuid4(), clocks.now())
    try:
        # 1. Write the intent, so that recovery finds the order; in parallel, read everything that the order names.
        draft: Draft = parallel.run(partial(make_draft, intent.order_id, intent.at), intent.write)[0]
    except StoreError:
        parallel.run_in_background(intent.withdraw)
        # What is wrong now, such as a price or a balance, may have been right for the key's first call.
        if key and (first_order := order_rows.find(key.resource_id, serial=True)):
            return resume_first_call(first_order, key)
        raise
    order = draft.order
    order.head.request_digest = key.digest if key else None
    with outcomes.unknown_at(f"/orders/{intent.order_id}"):
        # 2. Write the order, with all its lines; in parallel, read the stocks.
        is_written, seems_available = parallel.run(
            partial(order_rows.insert, order), partial(reservations.prefetch_stocks, order.stock_demand)
        )
        if is_written and order.head.status != PENDING:  # a return without an order reserves nothing
            return order
        if is_written:
            return _reserve_and_confirm(order, draft.products, seems_available=seems_available)
        if key and (first_order := order_rows.find(key.resource_id, serial=True)):
            return resume_first_call(first_order, key)
        raise _given_up_error()


def _reserve_and_confirm(
    order: Order, found: dict[UUID, Product] | None = None, *, seems_available: bool = False
) -> Order:
    """Do steps 3 and 4. Several calls may do so at the same time; the first conditional write decides."""
    head, terms, made_by = order.head, order.terms, order.name_for(PENDING)
    if terms.received_at:
        return offline.complete(order) or resume(order)
    reserve = partial(
        reservations.reserve, head.order_id, order.stock_demand, made_by, found=found, is_sale=terms.is_sale
    )
    add_to_listings = partial(order_listings.add, order)
    # 3. Reserve every product; in parallel, add the order to its listings, unless it will probably be rejected.
    short = parallel.run(reserve, add_to_listings)[0] if seems_available else reserve()
    if short:
        return _reject(order, short, is_listed=seems_available)
    payments = [replace(entry, version=head.version + 1) for entry in order.stored_entries]
    try:
        for payment in payments:
            entries.debit(order, payment)
    except InsufficientBalance:
        return _reject(order, [], is_listed=seems_available)
    if not seems_available:
        add_to_listings()
    sales_sums.note_change(head.created_at)  # sends nothing, unless this has taken minutes
    # 4. Confirm the order. From here on it is placed.
    if terms.is_sale:
        return order_rows.complete_sale(order, payments, terms, at=clocks.now()) or resume(order)
    return order_rows.change_status(order, CONFIRMED, at=clocks.now(), by=made_by, settled=True) or resume(order)


# When another call with the same key, or recovery, works on the same order


def resume_first_call(order: Order, key: IdempotencyKey) -> Order:
    """Return the outcome of a key's first call; finish that call if it has been unfinished for too long."""
    head = order.head
    if head.status == VOID:
        raise key_spent_error()
    key.require_same_request(head.request_digest, by=order.name_for(PENDING))
    if head.status == PENDING:
        key.require_lease_over(head.created_at)
        with outcomes.unknown_at(f"/orders/{head.order_id}"):
            if head.version == FIRST_VERSION:
                order_rows.fence(order)
            return resume(order)
    if head.status == REJECTED and not head.short_lines:  # by recovery, not for want of stock
        raise key_spent_error()
    key.mark_replayed()
    if head.status == REJECTED:
        settling.ensure_settled(order)  # the first call may have crashed before it released its reservations
        raise _refusal_error(json.loads(head.short_lines))
    return order


def resume(order: Order) -> Order:
    """Continue with an order that another call or recovery has changed meanwhile."""
    present = lifecycle.get(order.head.order_id, serial=True)
    if present.head.status == PENDING:
        return _reserve_and_confirm(present)
    if present.head.status in FINAL_STATUSES:
        settling.ensure_settled(present)
        # This reservation may be a second one: after a long sleep, the row that ended the first has been moved to the
        # ledger.
        with outcomes.unknown_at(f"/orders/{present.head.order_id}"):
            reservations.release(present.head.order_id, present.stock_demand, present.name_for(present.head.status))
    if present.head.status != REJECTED:
        return present
    short_lines = present.head.short_lines
    raise _refusal_error(json.loads(short_lines)) if short_lines else _given_up_error()


def _reject(order: Order, short: list[reservations.ShortProduct], *, is_listed: bool = False) -> Order:
    """Reject a pending order, release its reservations, and raise `StockShort`, or `InsufficientBalance` for a card."""
    lines = describe_short_lines(short, order)
    rejected = order_rows.change_status(
        order, REJECTED, at=clocks.now(), by=order.name_for(PENDING), settled=False, short_lines=json.dumps(lines)
    )
    if rejected is None:
        return resume(order)
    if is_listed or order.head.version != FIRST_VERSION:  # then another call may have listed it
        order_listings.remove(rejected)  # only now: until the rejection was decided, that call could have confirmed it
    # A short product has no reservation, so there is none to release. But if several calls have worked on the order,
    # another one may have reserved it, or still may: then a release also keeps a late reservation out.
    unreserved = {one.product_id for one in short} if order.head.version == FIRST_VERSION else set()
    settling.apply_effects(rejected, [product_id for product_id in order.demand if product_id not in unreserved])
    raise _refusal_error(lines)


def describe_short_lines(short: list[reservations.ShortProduct], order: Order) -> list[dict[str, Any]]:
    """Return each line with a short product: the units that the whole order requests of it, and those available."""
    by_product = {one.product_id: one for one in short}
    return [
        {
            "line": line.line,
            "product_id": str(line.product_id),
            "requested": by_product[line.product_id].requested,
            "available": by_product[line.product_id].available,
        }
        for line in order.lines
        if line.product_id in by_product
    ]


def _refusal_error(lines: list[dict[str, Any]]) -> StoreError:
    if not lines:
        return InsufficientBalance("Another payment has just used the balance of a card; nothing was sold.")
    return StockShort("There is not enough stock for this order; nothing was reserved.", lines=lines)


def _given_up_error() -> OrderGivenUp:
    return OrderGivenUp("The order took too long and was abandoned; nothing was ordered.")
