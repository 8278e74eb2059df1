"""An undo leaves the stock, and the cost of later sales, as if the undone movements had never been booked.

It takes its units out, and is then propagated like any cost adjustment. Servers of 1.2.0 do not know the column
`late_costs`. While they may run, the undo's own movement has all that a replay of its stock finds, and its part
`cost_of_sales` is what the margins change by.
"""

from __future__ import annotations

from dataclasses import replace
from itertools import chain
from typing import TYPE_CHECKING

from store_manager import clocks
from store_manager.models.order_values import value_goods
from store_manager.money import ZERO
from store_manager.services.stock import balances, cost_adjustments, flows, group_commit, rules
from store_manager.services.stock.flows import Flow
from store_manager.services.stock.moving_average import Lot
from store_manager.services.stock.operations import Balance, Operation, Undo
from store_manager.services.system import upgrades

if TYPE_CHECKING:
    from decimal import Decimal
    from uuid import UUID

    from store_manager.models.orders import Order
    from store_manager.models.stocks import MovementColumns, Stock, StockPlace


def plan(stock: Stock, operation: Operation) -> Operation:
    """Return an operation that takes units out again. Beside servers of 1.2.0, it gets an `undo` for this version."""
    if upgrades.TO_1_3.is_finished() or not upgrades.TO_1_2.is_finished() or stock.available < abs(operation.quantity):
        return operation
    decision, product_id = rules.decide(Balance.of(stock), operation, None), stock.place.product_id
    if decision.reserving:
        return operation
    undo = group_commit.build_change(stock.stock_id, decision, clocks.now(), {}).movement
    after = stock.replace(on_hand=decision.after.on_hand, value=decision.after.value, version=undo.sequence)
    replay = cost_adjustments.replay_from(after, lambda _: chain([undo], balances.read_back(stock, since=None)), undo)
    [window] = replay.windows
    parts = flows.add_parts(flows.split(undo), flows.sum_cost_adjustments(window.list_cost_adjustments()))
    less = (
        _cost_of(one, product_id) - _cost_of(replay.correct_order(one), product_id) for one in replay.orders.values()
    )
    parts = flows.add_parts(parts | {Flow.COST_OF_SALES: Lot(0, sum(less, ZERO)), Flow.REVALUATIONS: Lot()})
    value = window.end.value if after.on_hand else after.value
    return replace(operation, undo=Undo(parts, value), expected_version=stock.version)


def plan_reversal(stock: Stock, operation: Operation, original: MovementColumns) -> Operation:
    """Return an operation that reverses each flow of a recount, so that earlier losses and surpluses hold again."""
    if not any(flow in original.flows for flow in (Flow.SURPLUSES, Flow.TURNED_UP, *flows.RECOUNTED)):
        return operation
    after = rules.decide(Balance.of(stock), operation, None).after
    return replace(operation, undo=Undo(flows.negate(flows.split(original)), after.value))


def _cost_of(order: Order, product_id: UUID) -> Decimal:
    goods = value_goods(order).get(product_id)
    return (goods.value or ZERO) + goods.written_off if goods else ZERO


def book(place: StockPlace, operation: Operation) -> None:
    """Write the undo of a batch's line, and propagate it. Raises as `balances.change_units`, and `VersionStale`."""
    balances.change_units(place.product_id, operation, place.location)
    if operation.quantity < 0:
        cost_adjustments.propagate(place, balances.find_last_movement(place, operation.operation_id))
