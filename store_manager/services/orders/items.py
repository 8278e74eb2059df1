"""Changing the items of a confirmed order: a customer never loses what was reserved for the order.

`_change_lines` shows the steps. Every additional unit is reserved before a line changes, and nothing is released before
all lines have changed. If the process dies, or another call is faster, the order is not settled. Then the next call or
recovery moves its version on, so that this change can't continue, and lets it hold just what its lines say
(`orders.settle`).

Invariant: a settled order has reserved the units of its lines, no more and no less. One that is not settled has
reserved at least these.
"""

from __future__ import annotations

import copy
import time
from datetime import timedelta
from functools import partial
from typing import TYPE_CHECKING

from store_manager.dao import conditional, products
from store_manager.dao import orders as order_rows
from store_manager.errors import Contended, FieldError, OrderStateConflict, ReferenceInvalid, StockShort
from store_manager.models.orders import CONFIRMED, MAX_ROWS, Order, OrderRow
from store_manager.money import line_total
from store_manager.services.access import callers
from store_manager.services.catalogue.products import is_on_sale
from store_manager.services.common import clocks, outcomes, parallel
from store_manager.services.common.versions import check_version
from store_manager.services.indexes import changes, sales_sums
from store_manager.services.orders import lifecycle
from store_manager.services.orders.intents import CHANGING, Intent
from store_manager.services.stock import reservations

if TYPE_CHECKING:
    from uuid import UUID

    from store_manager.models.products import Product
    from store_manager.services.orders.placing import Item

POLITENESS = timedelta(seconds=1)
"""How long one change of an order's items leaves another one alone. It only spares both a repetition."""


def change(order_id: UUID, items: list[Item], version: int | None = None) -> Order:
    """Give a confirmed order exactly these items, and return it. Additional units have the present prices.

    Raises `OrderNotFound`, `OrderStateConflict`, `ReferenceInvalid`, `VersionStale`, and `StockShort` with each short
    item: then nothing was changed.
    """
    for pause_s in conditional.attempts():
        order = lifecycle.get(order_id, serial=True)
        check_version(order.head.version, version)
        _require_confirmed(order)
        if order.head.settled:
            lines = _plan_lines(order, items)
            if lines == list(order.lines):
                return order
            changed = _change_lines(order, lines, items)
            if changed is not None:
                return changed
        elif clocks.now() - order.head.updated_at > POLITENESS:
            lifecycle.finish(order)
        time.sleep(pause_s)
    raise Contended("Other requests keep changing this order; nothing was changed.")


def _change_lines(order: Order, lines: list[OrderRow], items: list[Item]) -> Order | None:
    """Change the lines and what is reserved for them; return the new order, None if another call has changed it."""
    head, made_by, at = order.head, callers.caller_name(), clocks.now()
    before, after = order.demand, Order(tuple(lines)).demand
    more = {product_id: quantity for product_id, quantity in after.items() if quantity > before.get(product_id, 0)}
    fewer = {product_id: after[product_id] for product_id, quantity in before.items() if after[product_id] < quantity}
    # 1. Write the intent, so that recovery finds the order.
    intent = Intent(CHANGING, head.order_id, at)
    intent.write()
    with outcomes.unknown_at(f"/orders/{head.order_id}"):
        if more:
            # 2. Begin the change: the order is not settled from now on. New lines have no units yet, but tell which
            # products may be reserved.
            new_lines = [_with_quantity(line, 0) for line in lines[len(order.lines) :]]
            begun = order_rows.change_lines(order, [*order.lines, *new_lines], at=at)
            if begun is None:
                parallel.run_in_background(intent.withdraw)
                return None
            # 3. Reserve the additional units.
            if short := reservations.change(begun, more, made_by):
                if lifecycle.settle(begun, more):
                    parallel.run_in_background(intent.withdraw)
                raise _stock_short_error(short, items, before)
            order = begun
        # 4. Change the lines. From here on the order has the new items.
        changed = order_rows.change_lines(order, lines, at=at)
        if changed is None:
            return None
        # 5. Release the units that are not needed any more.
        parallel.run(
            partial(reservations.change, changed, fewer, made_by), partial(sales_sums.note_change, head.created_at)
        )
        order_rows.settle(changed)
    parallel.run_in_background(intent.withdraw)
    changes.add_fields_of_order(changed, "items", at=at, made_by=made_by)
    return changed


def _require_confirmed(order: Order) -> None:
    if order.head.status != CONFIRMED:
        present = order.head.status
        message = f"The order is {present}; its items can only be changed while it is {CONFIRMED}."
        raise OrderStateConflict(message, order_status=present)


def _plan_lines(order: Order, items: list[Item]) -> list[OrderRow]:
    """Return all lines of the order with the wanted units; those that don't change are the same objects.

    Raises `ReferenceInvalid` for products that are not on sale, unless the order keeps them or has fewer.
    """
    wanted: dict[UUID, int] = {}
    for item in items:
        wanted[item.product_id] = wanted.get(item.product_id, 0) + item.quantity
    present = order.demand
    found = products.find_many(key for key, quantity in wanted.items() if quantity > present.get(key, 0))
    lines = list(order.lines)
    for product_id, quantity in present.items():
        _take_off(lines, product_id, quantity - wanted.get(product_id, 0))
    invalid = []
    for product_id, quantity in wanted.items():
        more, product = quantity - present.get(product_id, 0), found.get(product_id)
        if more > 0 and product is not None and is_on_sale(product):
            _add(lines, product, more)
        elif more > 0:
            number = [item.product_id for item in items].index(product_id)
            message = f"no such product, or it is retired: {product_id}"
            invalid.append(FieldError(f"items[{number}].product_id", message))
    if invalid:
        raise ReferenceInvalid("The order names products that don't exist.", invalid)
    if len(lines) > MAX_ROWS:
        message = "The items of this order were changed too often. Cancel it, and place another one."
        raise OrderStateConflict(message, order_status=order.head.status)
    return lines


def _take_off(lines: list[OrderRow], product_id: UUID, quantity: int) -> None:
    """Take this many units of a product off the lines, the last ones first; nothing if there are to be more."""
    for number, line in reversed(list(enumerate(lines))):
        if line.product_id == product_id and quantity > 0 and line.quantity:
            units = min(quantity, line.quantity)
            lines[number] = _with_quantity(line, line.quantity - units)
            quantity -= units


def _add(lines: list[OrderRow], product: Product, quantity: int) -> None:
    """Add units at the present price: to a line that has this price or no units, else as a new line."""
    of_product = [line for line in lines if line.product_id == product.product_id]
    fitting = [line for line in of_product if line.unit_price == product.price or not line.quantity]
    if not fitting:
        line = OrderRow(order_id=lines[0].order_id, line=len(lines), product_id=product.product_id, quantity=0)
        lines.append(line)
        fitting.append(line)
    line = copy.copy(fitting[0])
    line.sku, line.name, line.unit_price = product.sku, product.name, product.price
    lines[line.line] = _with_quantity(line, line.quantity + quantity)


def _with_quantity(line: OrderRow, quantity: int) -> OrderRow:
    changed = copy.copy(line)
    changed.quantity, changed.total = quantity, line_total(line.unit_price, quantity)
    return changed


def _stock_short_error(short: list[reservations.ShortProduct], items: list[Item], held: dict[UUID, int]) -> StockShort:
    """Return the error that names each short item. What the order has reserved already is available to it."""
    by_product = {one.product_id: one for one in short}
    lines = [
        {
            "line": number,
            "product_id": str(item.product_id),
            "requested": by_product[item.product_id].requested,
            "available": by_product[item.product_id].available + held.get(item.product_id, 0),
        }
        for number, item in enumerate(items)
        if item.product_id in by_product
    ]
    return StockShort("There is not enough stock for this change; the order stays as it was.", lines=lines)
