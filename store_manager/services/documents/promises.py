"""The queue of a stock: its units on hand serve the open orders by the time at which each unit was promised (ADR 053).

The units with which an order was placed date from its `created_at`. Those that a change adds date from that change.
A handover takes an order's oldest units, and a decrease or a cancellation takes its newest ones.
A swap passes the times of the cancelled units on to the new order.

Order A is placed with 1 unit on Monday, order B with 2 on Tuesday, and A gets 2 more on Wednesday:

    units on hand  A gets  B gets
    1              1       0
    3              1       2
    4              2       2
"""

from __future__ import annotations

from collections import Counter
from dataclasses import dataclass
from datetime import datetime
from typing import TYPE_CHECKING, NamedTuple

from store_manager.dao import orders as order_rows
from store_manager.dao import scans as scanned_rows
from store_manager.models.orders import OrderStatus
from store_manager.models.stocks import HEAD, OperationState

if TYPE_CHECKING:
    from collections.abc import Collection, Iterator, Mapping
    from uuid import UUID

    from store_manager.models.orders import Order
    from store_manager.models.stocks import StockPlace

_LEAVING = datetime.min  # noqa: DTZ901 - naive UTC, as every stored time
"""Stands for the time of units that are just being taken from the stock. They come first."""


class Promise(NamedTuple):
    """An order's units of a product beyond its first `units_before` were promised `at` this time (naive UTC).

    It says nothing once the order has no more than `units_before`, so a decrease need not change it.
    """

    product_id: UUID
    at: datetime
    units_before: int


class _Turn(NamedTuple):
    """Units of an order that stand together in the queue."""

    promised_at: datetime
    order_id: UUID
    units: int


@dataclass(frozen=True)
class Queue:
    """The units on hand of a stock, the orders that hold some of it by id, and their turns from the first on."""

    on_hand: int
    orders: dict[UUID, Order]
    turns: list[_Turn]

    def serve(self, units: int) -> Counter[UUID]:
        """Return how many of this many units each open order gets, in the order of the queue."""
        served: Counter[UUID] = Counter()
        for turn in self.turns:
            share = min(turn.units, units)
            units -= share
            if turn.promised_at != _LEAVING:
                served[turn.order_id] += share
        return served

    def list_waiting(self) -> list[Order]:
        """Return the orders that do not get all their units."""
        lacking = self.serve(sum(turn.units for turn in self.turns)) - self.serve(self.on_hand)
        return [self.orders[order_id] for order_id in lacking]


def add(order: Order, product_ids: Collection[UUID], at: datetime) -> list[Promise]:
    """Return the promises of an order that gets more units of these products at a time (naive UTC)."""
    demand = order.demand
    kept = [one for one in _list_stored(order) if one.units_before < demand.get(one.product_id, 0)]
    return kept + [Promise(product_id, at, demand.get(product_id, 0)) for product_id in product_ids]


def take_over(order: Order, old_order: Order, freed: Mapping[UUID, int]) -> list[Promise]:
    """Return the promises of an order whose first units get the times of those that another order is about to free.

    Its further units keep their times.
    """
    renewed = [promise for promise in _list_stored(order) if promise.product_id not in freed]
    for product_id, units in freed.items():
        times: dict[int, datetime] = {}  # by the number of units before
        taken = 0
        for turn in _list_newest_turns(old_order, product_id, units):
            times[taken] = min(turn.promised_at, order.head.created_at)
            taken += turn.units
        for promise in _list_promises(order, product_id):
            times[max(promise.units_before, taken)] = promise.at
        renewed += [Promise(product_id, at, units_before) for units_before, at in sorted(times.items())]
    return renewed


def read_queue(place: StockPlace) -> Queue:
    """Return the queue of a stock. It reads every order that holds some of its units."""
    rows = [row for page in scanned_rows.scan_stock(place.stock_id) for row in page.entries]
    on_hand = sum(row.on_hand for row in rows if row.kind == HEAD)
    held = {row.order_id: row.held for row in rows if row.operation_state == OperationState.HELD}
    orders = order_rows.find_many(held)
    turns = [turn for key, order in orders.items() for turn in _list_turns(order, place.product_id, held[key])]
    return Queue(on_hand, orders, sorted(turns))


def _list_stored(order: Order) -> list[Promise]:
    return [Promise(*stored) for stored in order.head.promises or ()]


def _list_promises(order: Order, product_id: UUID) -> list[Promise]:
    """Return all promises of a product, beginning with that of the order's placing."""
    added = [one for one in _list_stored(order) if one.product_id == product_id]
    return [Promise(product_id, order.head.created_at, 0), *added]


def _list_newest_turns(order: Order, product_id: UUID, units: int) -> list[_Turn]:
    """Return the turns of an open order's newest units, oldest first."""
    newest: list[_Turn] = []
    for turn in _list_turns(order, product_id, order.remaining[product_id]):
        if share := min(turn.units, units):
            newest.insert(0, turn._replace(units=share))
            units -= share
    return newest


def _list_turns(order: Order, product_id: UUID, held: int) -> Iterator[_Turn]:
    """Yield the turns of an order for which the stock holds this many units. The stock may lag behind the order."""
    head = order.head
    if head.status in (OrderStatus.CANCELLED, OrderStatus.REJECTED, OrderStatus.VOID):
        return
    if order.terms.is_sale or head.status == OrderStatus.FULFILLED:
        yield _Turn(_LEAVING, head.order_id, held)
        return
    handed_over = sum(line.handed_over for line in order.present_lines if line.row.product_id == product_id)
    remaining = order.remaining.get(product_id, 0)
    if held > remaining:
        yield _Turn(_LEAVING, head.order_id, min(held - remaining, handed_over))
    # Count the order's units from its first one. Those from `handed_over` to `end` are still promised.
    end = handed_over + min(held, remaining)
    for promise in reversed(_list_promises(order, product_id)):
        start = max(promise.units_before, handed_over)
        if start < end:
            yield _Turn(promise.at, head.order_id, end - start)
            end = start
