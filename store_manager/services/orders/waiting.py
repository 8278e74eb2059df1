"""Which open orders wait for their goods. Nothing stores that: the units on hand serve the oldest orders (ADR 053)."""

from __future__ import annotations

from collections import defaultdict
from dataclasses import dataclass
from typing import TYPE_CHECKING, NamedTuple

from store_manager.dao import orders as order_rows
from store_manager.dao import scans as scanned_rows
from store_manager.dao import stocks as stock_rows
from store_manager.errors import StockShort
from store_manager.models.orders import OPEN_STATUSES, Order, OrderStatus
from store_manager.models.stocks import HEAD, OperationState, stock_id_of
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


class LackingItem(NamedTuple):
    """Units for which an order waits. For a pack, they are units of its base product."""

    product_id: UUID
    quantity: int
    sku: str
    name: str
    unit: str | None


def list_lacking(order: Order) -> list[LackingItem]:
    """Return the units for which an order waits, with the names that their products had when they were ordered."""
    lines = {line.row.product_id: line for line in order.present_lines}
    items = []
    for product_id, units in find(order).items():
        line = lines[product_id]
        sku, name = line.pricing.base_label or (line.row.sku, line.row.name)
        items.append(LackingItem(product_id, units, sku, name, line.pricing.unit))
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
    served = {key: _serve(key) if head.on_hand else {} for key, head in short.items()}
    lacking = defaultdict["UUID", dict["UUID", int]](dict)
    for order_id, units_by_stock in promised.items():
        for key, units in units_by_stock.items():
            if key in short and (missing := units - served[key].get(order_id, 0)) > 0:
                lacking[order_id][short[key].place.product_id] = missing
    return lacking


def _serve(stock_id: StockId) -> dict[UUID, int]:
    """Return how many units on hand each order gets. Those that are just being taken from the stock come first."""
    rows = [row for page in scanned_rows.scan_stock(stock_id) for row in page.entries]
    left = sum(row.on_hand for row in rows if row.kind == HEAD)
    held = {row.order_id: row.held for row in rows if row.operation_state == OperationState.HELD}
    queue = sorted(
        (not (order.terms.is_sale or order.head.status == OrderStatus.FULFILLED), order.head.created_at, order_id)
        for order_id, order in order_rows.find_many(held).items()
        if order.head.status not in (OrderStatus.CANCELLED, OrderStatus.REJECTED, OrderStatus.VOID)
    )
    served = {}
    for *_, order_id in queue:
        served[order_id] = min(held[order_id], left)
        left -= served[order_id]
    return served
