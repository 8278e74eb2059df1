"""Transfers of an order's units: they are handed over in parts, and come back.

A conditional write notes a transfer in the order, and so decides it. Then the stock follows, exactly once. Any process
can finish that after a crash, because the order is not settled until it is done.

Invariant: of no line more units are handed over than were ordered, nor come back than were handed over, and no more
money comes back than they had cost. What is ordered and not handed over stays reserved.
"""

from __future__ import annotations

from contextlib import suppress
from dataclasses import dataclass
from decimal import Decimal
from typing import TYPE_CHECKING

from store_manager.dao import conditional
from store_manager.dao import orders as order_rows
from store_manager.errors import (
    Contended,
    FieldError,
    OrderStateConflict,
    ReferenceInvalid,
    RequestInvalid,
    VersionStale,
)
from store_manager.models.handovers import HANDED_OVER, RETURNED, Handover, HandoverItem
from store_manager.models.orders import FULFILLED
from store_manager.money import line_total, split_refund
from store_manager.services.access import callers
from store_manager.services.common import clocks, outcomes, parallel
from store_manager.services.common.versions import check_version
from store_manager.services.indexes import changes
from store_manager.services.orders import lifecycle
from store_manager.services.orders.intents import CHANGING, Intent

if TYPE_CHECKING:
    from collections.abc import Callable
    from uuid import UUID

    from store_manager.models.orders import Order, OrderLine
    from store_manager.services.common.idempotency_keys import IdempotencyKey
    from store_manager.services.orders.placing import Item

MAX_TRANSFERS = 100
"""How many hand-overs in parts and returns one order can have, because each reader gets them all."""


@dataclass(frozen=True)
class ReturnedItem:
    """Units of a product that came back; without `restock` they are written off."""

    product_id: UUID
    quantity: int
    restock: bool = True


def hand_over(
    order_id: UUID, items: list[Item], version: int | None = None, key: IdempotencyKey | None = None
) -> Order:
    """Hand over some units of a paid order, and return it. It is FULFILLED once nothing is left.

    Raises `OrderNotFound`, `OrderStateConflict` also for more units than are left, `ReferenceInvalid` for a product
    that is not in the order, `VersionStale`; with an idempotency key also `KeyReused`.
    """

    def plan(order: Order) -> Handover | None:
        lifecycle.check_allowed(order, FULFILLED)
        wanted = [(item.product_id, item.quantity) for item in items]
        chosen = _choose(order, wanted, lambda line: line.row.quantity - line.handed_over, "be handed over")
        if sum(quantity for *_, quantity in chosen) == sum(order.remaining.values()):
            return None
        moved = [HandoverItem(line.row.line, line.row.product_id, quantity) for _, line, quantity in chosen]
        return _make_transfer(order, HANDED_OVER, moved, None, key)

    return _transfer(order_id, plan, version, key)


def return_items(
    order_id: UUID,
    items: list[ReturnedItem],
    *,
    refund: Decimal | None = None,
    note: str | None = None,
    version: int | None = None,
    key: IdempotencyKey | None = None,
) -> Order:
    """Take back units that were handed over, and return the order. By default, the refund is what they had cost.

    Raises `OrderNotFound`, `OrderStateConflict` for more units than the customer has, `ReferenceInvalid` for a product
    that is not in the order, `RequestInvalid` for too large a refund, `VersionStale`; with an idempotency key also
    `KeyReused`.
    """

    def plan(order: Order) -> Handover:
        return _make_transfer(order, RETURNED, _choose_returned(order, items, refund), note, key)

    return _transfer(order_id, plan, version, key)


def _transfer(
    order_id: UUID, plan: Callable[[Order], Handover | None], version: int | None, key: IdempotencyKey | None
) -> Order:
    """Note the planned transfer in the order, let the stock follow, and return the order.

    If the plan is None, hand over all that is left.
    """
    for _ in conditional.attempts():
        order = lifecycle.get(order_id, serial=True)
        step_keys = [transfer.step_key for transfer in order.transfers]
        if any(lifecycle.is_repeated(key, step_key) for step_key in (*step_keys, order.head.step_keys.get(FULFILLED))):
            return lifecycle.finish(order)
        check_version(order.head.version, version)
        transfer = plan(order)
        if transfer is None:
            with suppress(VersionStale):  # then what is left may have changed
                return lifecycle.fulfil(order_id, order.head.version, key)
            continue
        if not order.head.settled:
            lifecycle.finish(order)
            continue
        intent = Intent(CHANGING, order_id, transfer.at)
        intent.write(others=changes.additions_of_order(order_id, transfer.at, transfer.by))
        with outcomes.unknown_at(f"/orders/{order_id}"):
            changed = order_rows.add_transfer(order, transfer)
        if changed is not None:
            lifecycle.finish(changed)
        parallel.run_in_background(intent.withdraw)
        if changed is not None:
            return changed
    raise Contended("Other requests keep changing this order; nothing was changed.")


def _make_transfer(
    order: Order, kind: str, items: list[HandoverItem], note: str | None, key: IdempotencyKey | None
) -> Handover:
    """Return the transfer that makes the order's next version."""
    number = len(order.transfers) + 1
    if number > MAX_TRANSFERS:
        message = f"The order has {MAX_TRANSFERS} hand-overs and returns, and can't have more."
        raise OrderStateConflict(message, order_status=order.head.status)
    return Handover(
        number=number,
        kind=kind,
        version=order.head.version + 1,
        at=clocks.now(),
        by=callers.caller_name(),
        items=tuple(items),
        note=note,
        step_key=lifecycle.step_key_of(key),
    )


def _choose_returned(order: Order, items: list[ReturnedItem], refund: Decimal | None) -> list[HandoverItem]:
    """Return the lines from which the units come back, with their parts of the refund."""
    chosen = _choose(order, [(item.product_id, item.quantity) for item in items], _count_returnable, "be returned")
    prices = [line_total(line.row.unit_price, quantity) for _, line, quantity in chosen]
    price = sum(prices, Decimal(0))
    if refund is not None and refund > price:
        raise RequestInvalid("The refund is too large.", [FieldError("refund", f"must be at most {price}")])
    parts = split_refund(price if refund is None else refund, prices)
    return [
        HandoverItem(line.row.line, line.row.product_id, quantity, items[number].restock, part)
        for (number, line, quantity), part in zip(chosen, parts, strict=True)
    ]


def _count_returnable(line: OrderLine) -> int:
    return line.handed_over - line.returned


def _choose(
    order: Order, wanted: list[tuple[UUID, int]], count_free: Callable[[OrderLine], int], verb: str
) -> list[tuple[int, OrderLine, int]]:
    """Return the lines that give the wanted units: for each the number of the item, the line and its units.

    A product may have several lines. Raises `ReferenceInvalid` for products that the order has not, and
    `OrderStateConflict` if the lines have too few units.
    """
    lines = order.present_lines
    ordered = {line.row.product_id for line in lines}
    unknown = [
        FieldError(f"items[{number}].product_id", f"is not in the order: {product_id}")
        for number, (product_id, _) in enumerate(wanted)
        if product_id not in ordered
    ]
    if unknown:
        raise ReferenceInvalid("The order does not have these products.", unknown)
    free = {line.row.line: count_free(line) for line in lines}
    chosen = []
    for number, (product_id, quantity) in enumerate(wanted):
        missing = quantity
        for line in lines:
            units = min(missing, free[line.row.line]) if line.row.product_id == product_id else 0
            if units:
                chosen.append((number, line, units))
                free[line.row.line] -= units
                missing -= units
        if missing:
            message = f"Only {quantity - missing} of product {product_id} can {verb}."
            raise OrderStateConflict(message, order_status=order.head.status)
    return chosen
