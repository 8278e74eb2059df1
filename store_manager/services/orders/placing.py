"""Placing an order: either every product is reserved, or none is.

A conditional write covers one partition, so an order of several products is a saga. `place` shows its four steps. After
a crash before the last step the order is PENDING, and recovery rejects it.
"""

from __future__ import annotations

import json
from dataclasses import dataclass
from decimal import Decimal
from functools import partial
from typing import TYPE_CHECKING, Any
from uuid import UUID, uuid4

from store_manager.dao import orders as order_rows
from store_manager.dao import products, users
from store_manager.errors import (
    FieldError,
    OrderGivenUp,
    ReferenceInvalid,
    StockShort,
    StoreError,
)
from store_manager.models.base import MAX_QUANTITY
from store_manager.models.claims import ACTIVE
from store_manager.models.orders import CONFIRMED, FINAL_STATUSES, PENDING, REJECTED, VOID, Order, OrderRow
from store_manager.money import line_total
from store_manager.services.access import callers
from store_manager.services.catalogue.products import is_on_sale
from store_manager.services.common import clocks, outcomes, parallel
from store_manager.services.common.idempotency_keys import IdempotencyKey, key_spent_error
from store_manager.services.indexes import order_listings, sales_sums
from store_manager.services.orders import lifecycle
from store_manager.services.orders.intents import PLACING, Intent
from store_manager.services.stock import reservations

if TYPE_CHECKING:
    from datetime import datetime

    from store_manager.models.products import Product
    from store_manager.models.users import User

FIRST_VERSION = 1
"""An order with this version was changed by no other call than the one that wrote it."""


@dataclass(frozen=True)
class Item:
    """A product to order, and how many units: 1 to `MAX_QUANTITY`; in a new order perhaps at a price of its own."""

    product_id: UUID
    quantity: int
    price: Decimal | None = None

    def __post_init__(self) -> None:
        """Refuse any other quantity before something is written."""
        if not 1 <= self.quantity <= MAX_QUANTITY:
            raise ValueError(f"an order of {self.quantity} units")


def place(
    user_id: UUID | None,
    items: list[Item],
    currency: str,
    key: IdempotencyKey | None = None,
    *,
    note: str | None = None,
    pickup_at: datetime | None = None,
) -> Order:
    """Place an order and return it, CONFIRMED. A sale without a customer has no `user_id`; `pickup_at` is naive UTC.

    Raises `ReferenceInvalid`, `StockShort` with each short line, `OrderGivenUp`, `OutcomeUnknown` with the address of
    the order; with an idempotency key also `KeyReused`, `KeyInUse` and `KeySpent`.
    """
    if key:
        key.recall(lambda former_id: order_rows.find(former_id, serial=True) is not None)
    intent = Intent(PLACING, key.resource_id if key else uuid4(), clocks.now())
    # 1. Write the intent, so that recovery finds the order; in parallel, read everything that the order names.
    found, first_order = _read_references(user_id, items, key, intent)
    if first_order and key:
        return _resume_first_call(first_order, key)
    order = _build_order(intent, user_id, items, found, currency, key.digest if key else None)
    order.head.note, order.head.pickup_at = note, pickup_at
    with outcomes.unknown_at(f"/orders/{intent.order_id}"):
        # 2. Write the order as PENDING, with all its lines; in parallel, read the stocks.
        is_written, seems_available = parallel.run(
            partial(order_rows.insert, order), partial(reservations.prefetch_stocks, order.demand)
        )
        if is_written:
            return _reserve_and_confirm(order, found, seems_available=seems_available)
        if key and (first_order := order_rows.find(key.resource_id, serial=True)):
            return _resume_first_call(first_order, key)
        raise _given_up_error()


def repeat(order_id: UUID, currency: str, key: IdempotencyKey | None = None) -> Order:
    """Place an order of the same customer and products at present prices. Raises `OrderNotFound`, and as `place`."""
    former = lifecycle.get(order_id)
    items = [Item(line.product_id, line.quantity) for line in former.lines if line.quantity]
    return place(former.head.user_id, items, currency, key)


def _reserve_and_confirm(
    order: Order, found: dict[UUID, Product] | None = None, *, seems_available: bool = False
) -> Order:
    """Do steps 3 and 4. Several calls may do so at the same time; the first conditional write decides."""
    head, made_by = order.head, order.name_for(PENDING)
    reserve = partial(reservations.reserve, head.order_id, order.demand, made_by, found=found)
    add_to_listings = partial(order_listings.add, order)
    # 3. Reserve every product; in parallel, add the order to its listings, unless it will probably be rejected.
    short = parallel.run(reserve, add_to_listings)[0] if seems_available else reserve()
    if short:
        return _reject(order, short, is_listed=seems_available)
    if not seems_available:
        add_to_listings()
    sales_sums.note_change(head.created_at)  # sends nothing, unless this has taken minutes
    # 4. Confirm the order. From here on it is placed.
    confirmed = order_rows.change_status(order, CONFIRMED, at=clocks.now(), by=made_by, settled=True)
    return confirmed or _continue_after_conflict(order)


def _read_references(
    user_id: UUID | None, items: list[Item], key: IdempotencyKey | None, intent: Intent
) -> tuple[dict[UUID, Product], Order | None]:
    """Return the products by id, and the order of the key's first call if there is one; write the intent in parallel.

    Raises `ReferenceInvalid` that names the user and each product that can't be ordered. After any error the intent is
    withdrawn: no order was changed.
    """
    try:
        found, user, first_order, intent_error = parallel.run(
            partial(products.find_many, [item.product_id for item in items]),
            partial(users.find, user_id) if user_id else lambda: None,
            partial(order_rows.find, key.resource_id) if key else lambda: None,
            intent.try_to_write,
        )
        invalid = _find_invalid_references(user_id, user, items, found)
        if key and (invalid or first_order or intent_error):
            # The plain read above may have missed the order or its latest change, and an error depends on it.
            first_order = order_rows.find(key.resource_id, serial=True)
        if invalid and not first_order:
            raise ReferenceInvalid("The order names a user or products that don't exist.", invalid)
        if intent_error and not first_order:
            raise intent_error
    except StoreError:
        parallel.run_in_background(intent.withdraw)
        raise
    return found, first_order


def _find_invalid_references(
    user_id: UUID | None, user: User | None, items: list[Item], found: dict[UUID, Product]
) -> list[FieldError]:
    invalid = []
    if user_id and (user is None or user.state != ACTIVE):
        invalid.append(FieldError("user_id", f"no such user, or the user was deleted: {user_id}"))
    invalid += [
        FieldError(f"items[{number}].product_id", f"no such product, or it is retired: {item.product_id}")
        for number, item in enumerate(items)
        if not is_on_sale(found.get(item.product_id))
    ]
    return invalid


def _build_order(
    intent: Intent,
    user_id: UUID | None,
    items: list[Item],
    found: dict[UUID, Product],
    currency: str,
    digest: str | None,
) -> Order:
    """Return the order to write, PENDING, at the present prices where the items name none."""
    lines = []
    for number, item in enumerate(items):
        product = found[item.product_id]
        price = product.price if item.price is None else item.price
        line = OrderRow(
            order_id=intent.order_id,
            line=number,
            product_id=product.product_id,
            sku=product.sku,
            name=product.name,
            quantity=item.quantity,
            unit_price=price,
            total=line_total(price, item.quantity),
        )
        lines.append(line)
    head = lines[0]
    head.user_id = user_id
    head.status = PENDING
    head.order_total = sum((line.total for line in lines), Decimal(0))
    head.currency = currency
    head.created_at = head.updated_at = intent.at
    head.reached = {PENDING: intent.at}
    made_by = callers.caller_name()
    head.reached_by = {PENDING: made_by} if made_by else {}
    head.version = FIRST_VERSION
    head.change_id = uuid4()
    head.settled = False
    head.request_digest = digest
    return Order(tuple(lines))


# When another call with the same key, or recovery, works on the same order


def _resume_first_call(order: Order, key: IdempotencyKey) -> Order:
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
            return _continue_after_conflict(order)
    if head.status == REJECTED and not head.short_lines:  # by recovery, not for want of stock
        raise key_spent_error()
    key.mark_replayed()
    if head.status == REJECTED:
        lifecycle.finish(order)  # the first call may have crashed before it released its reservations
        raise _stock_short_error(json.loads(head.short_lines))
    return order


def _continue_after_conflict(order: Order) -> Order:
    """Continue with an order that another call or recovery has changed meanwhile."""
    present = lifecycle.get(order.head.order_id, serial=True)
    if present.head.status == PENDING:
        return _reserve_and_confirm(present)
    if present.head.status in FINAL_STATUSES:
        lifecycle.finish(present)
        # This reservation may be a second one: after a long sleep, the row that ended the first has been moved to the
        # ledger.
        with outcomes.unknown_at(f"/orders/{present.head.order_id}"):
            reservations.release(present.head.order_id, present.demand, present.name_for(present.head.status))
    if present.head.status != REJECTED:
        return present
    short_lines = present.head.short_lines
    raise _stock_short_error(json.loads(short_lines)) if short_lines else _given_up_error()


def _reject(order: Order, short: list[reservations.ShortProduct], *, is_listed: bool = False) -> Order:
    """Reject a pending order, release its reservations, and raise `StockShort`."""
    lines = _describe_short_lines(short, order)
    rejected = order_rows.change_status(
        order, REJECTED, at=clocks.now(), by=order.name_for(PENDING), settled=False, short_lines=json.dumps(lines)
    )
    if rejected is None:
        return _continue_after_conflict(order)
    if is_listed or order.head.version != FIRST_VERSION:  # then another call may have listed it
        order_listings.remove(rejected)  # only now: until the rejection was decided, that call could have confirmed it
    # A short product has no reservation, so there is none to release. But if several calls have worked on the order,
    # another one may have reserved it, or still may: then a release also keeps a late reservation out.
    unreserved = {one.product_id for one in short} if order.head.version == FIRST_VERSION else set()
    lifecycle.settle(rejected, [product_id for product_id in order.demand if product_id not in unreserved])
    raise _stock_short_error(lines)


def _describe_short_lines(short: list[reservations.ShortProduct], order: Order) -> list[dict[str, Any]]:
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


def _stock_short_error(lines: list[dict[str, Any]]) -> StockShort:
    return StockShort("There is not enough stock for this order; nothing was reserved.", lines=lines)


def _given_up_error() -> OrderGivenUp:
    return OrderGivenUp("The order took too long and was abandoned; nothing was ordered.")
