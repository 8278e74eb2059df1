"""Which open orders wait for their goods. Nothing stores that: it follows from the queues of `promises` (ADR 053)."""

from __future__ import annotations

from collections import defaultdict
from dataclasses import dataclass
from typing import TYPE_CHECKING, NamedTuple

from store_manager.dao import orders as order_rows
from store_manager.dao import stocks as stock_rows
from store_manager.errors import OrderStateConflict, StockShort
from store_manager.models.orders import OPEN_STATUSES, Order
from store_manager.models.stocks import stock_id_of
from store_manager.services.documents import promises
from store_manager.services.stock import balances

if TYPE_CHECKING:
    from collections.abc import Mapping, Sequence
    from uuid import UUID

    from store_manager.models.stocks import Stock, StockId


@dataclass(frozen=True)
class ListedOrder(Order):
    """An order, and whether some of its goods are not there."""

    is_waiting: bool


def mark(listed: Sequence[Order]) -> list[ListedOrder]:
    """Return these orders, each with whether it waits. Only open orders that have no mark yet cost a read."""
    promised = {order.head.order_id: _list_promised(order) for order in listed if not isinstance(order, ListedOrder)}
    lacking = _find_lacking(promised, stock_rows.find_many(key for units in promised.values() for key in units))
    return [
        order if isinstance(order, ListedOrder) else ListedOrder(order.lines, order.head.order_id in lacking)
        for order in listed
    ]


class OrderedUnits(NamedTuple):
    """Some of an order's units of a product. For a pack, they are units of its base product."""

    product_id: UUID
    quantity: int
    sku: str
    name: str
    unit: str | None


def list_lacking(order: Order) -> list[OrderedUnits]:
    """Return the units for which an order waits."""
    return name_units(order, find(order))


def name_units(order: Order, units_by_product: Mapping[UUID, int]) -> list[OrderedUnits]:
    """Return these units of an order, with the names that their products had when they were ordered."""
    lines = {line.row.product_id: line for line in order.present_lines}
    items = []
    for product_id, units in units_by_product.items():
        line = lines[product_id]
        sku, name = line.pricing.base_label or (line.row.sku, line.row.name)
        items.append(OrderedUnits(product_id, units, sku, name, line.pricing.unit))
    return items


def find(order: Order) -> dict[UUID, int]:
    """Return the units for which an order waits, by product. A handover's group commits start from this read."""
    order_id, promised = order.head.order_id, _list_promised(order)
    heads = balances.GROUP_COMMITS.prefetch_heads(promised, skips_busy=False)
    return _find_lacking({order_id: promised}, heads).get(order_id, {})


def require_ready(order: Order, units: Mapping[UUID, int]) -> None:
    """Raise `StockShort` if the order still waits for some of these units."""
    remaining = order.remaining
    ready = {key: max(remaining[key] - lacking, 0) for key, lacking in find(order).items()}
    lines = [
        {"line": row.line, "product_id": str(key), "requested": units[key], "available": ready[key]}
        for row in order.lines
        if row.quantity and (key := row.product_id) in ready and units.get(key, 0) > ready[key]
    ]
    # If the order has changed meanwhile, the write of the handover fails, and its caller reads the order again.
    if lines and (order_rows.find(order.head.order_id, serial=True) or order).head.version == order.head.version:
        message = (
            "The order still waits for its goods; nothing was handed over. First receive them with "
            "POST /stocks/{product_id}/adjustments, or send `allow_short`."
        )
        raise StockShort(message, lines=lines)


def require_open_and_ready(order: Order) -> None:
    """Raise `OrderStateConflict` unless the order is open, and all that it has yet to hand over is in stock."""
    status = order.head.status
    if status not in OPEN_STATUSES:
        raise OrderStateConflict(f"The order is {status}, so nothing is left to pick up.", order_status=status)
    if lacking := list_lacking(order):
        names = ", ".join(item.name for item in lacking)
        raise OrderStateConflict(f"The order still waits for {names}. First receive the goods.", order_status=status)


def _list_promised(order: Order) -> dict[StockId, int]:
    if order.head.status not in OPEN_STATUSES:
        return {}
    remaining = order.remaining
    return {stock_id_of(key, order.location): remaining[key] for key in order.stock_demand if remaining[key]}


def _find_lacking(
    promised: Mapping[UUID, Mapping[StockId, int]], heads: Mapping[StockId, Stock]
) -> dict[UUID, dict[UUID, int]]:
    """Return those of the promised units that are not there, by order and product."""
    short = {key: head for key, head in heads.items() if head.reserved > head.on_hand}
    served = {key: _serve(head) for key, head in short.items()}
    lacking = defaultdict["UUID", dict["UUID", int]](dict)
    for order_id, units_by_stock in promised.items():
        for key, units in units_by_stock.items():
            if key in short and (missing := units - served[key].get(order_id, 0)) > 0:
                lacking[order_id][short[key].place.product_id] = missing
    return lacking


def _serve(head: Stock) -> Mapping[UUID, int]:
    """Return how many units on hand each order gets."""
    if not head.on_hand:
        return {}
    queue = promises.read_queue(head.place)
    return queue.serve(queue.on_hand)
