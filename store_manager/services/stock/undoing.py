"""An undo leaves the stock, and the cost of later sales, as if the undone movements had never been booked.

It takes its units out, and is then propagated like any cost adjustment. Servers of 1.2.0 do not know the column
`late_costs`. While they may run, the undo's own movement has all that a replay of its stock finds, and its part
`cost_of_sales` is what the margins change by.
"""

from __future__ import annotations

from dataclasses import replace
from itertools import chain, islice
from typing import TYPE_CHECKING

from store_manager import clocks
from store_manager.models.order_values import value_goods
from store_manager.money import ZERO
from store_manager.services.stock import balances, cost_adjustments, flows, group_commit, rules
from store_manager.services.stock.flows import CostAdjustment, Flow
from store_manager.services.stock.moving_average import Lot
from store_manager.services.stock.operations import Balance, Decision, Operation, Undo
from store_manager.services.stock.replay_windows import MAX_MOVEMENTS
from store_manager.services.system import upgrades

if TYPE_CHECKING:
    from collections.abc import Iterable, Iterator
    from decimal import Decimal
    from uuid import UUID

    from store_manager.models.orders import Order
    from store_manager.models.stocks import LedgerMovement, MovementColumns, Stock, StockMovement, StockPlace
    from store_manager.services.stock.cost_replay import Replay


def plan(stock: Stock, operation: Operation) -> Operation:
    """Return an operation that takes units out again. Beside servers of 1.2.0, it gets an `undo` for this version."""
    oldest_server_is_1_2 = upgrades.TO_1_2.is_finished() and not upgrades.TO_1_3.is_finished()
    if not oldest_server_is_1_2 or stock.available < abs(operation.quantity):
        return operation
    decision = rules.decide(Balance.of(stock), operation, None)
    if decision.reserving:  # it must first find units, so one movement can't hold it
        return operation
    return replace(operation, undo=_replay_with_undo(stock, decision), expected_version=stock.version)


def _replay_with_undo(stock: Stock, decision: Decision) -> Undo:
    """Replay a stock as if an undo were written, and return all that the undo's own movement must then book."""
    undo = group_commit.build_change(stock.stock_id, decision, clocks.now(), {}).movement
    after = stock.replace(on_hand=decision.after.on_hand, value=decision.after.value, version=undo.sequence)

    def read_back(_: Stock) -> Iterator[StockMovement | LedgerMovement]:
        return chain([undo], balances.read_back(stock, since=None))

    replay = cost_adjustments.replay_from(after, read_back, undo, follows_transfers=False)
    [window] = replay.windows
    parts = flows.add_parts(flows.split(undo), flows.sum_cost_adjustments(window.list_cost_adjustments()))
    parts[Flow.COST_OF_SALES] = Lot(0, _sum_overstated_cost(replay, stock.place.product_id))
    parts.pop(Flow.REVALUATIONS, None)
    value_after = window.end.value if after.on_hand else after.value
    return Undo(flows.add_parts(parts), value_after)


def _sum_overstated_cost(replay: Replay, product_id: UUID) -> Decimal:
    """Return how much more a product costs in the stored orders than in the replayed ones."""
    overstated = ZERO
    for order in replay.orders.values():
        overstated += _cost_of(order, product_id) - _cost_of(replay.correct_order(order), product_id)
    return overstated


def with_late_costs(
    stock: Stock, original: StockMovement | LedgerMovement, movements: Iterable[StockMovement | LedgerMovement]
) -> StockMovement | LedgerMovement:
    """Return a movement with what later ones have added to all that its undo brings back: units, and a shortage.

    Units that it has added stay as they are, because their undo is replayed.
    """
    later = (movement for movement in movements if movement.sequence > original.sequence)
    late_costs = [CostAdjustment._make(cost) for movement in later for cost in movement.late_costs]
    if late_costs and flows.sold_ahead_of(original).units < 0:
        original = _with_present_shortage(stock, original, late_costs)
    if original.delta > 0 or original.value_delta is None:
        return original
    added = flows.sum_cost_adjustments(cost for cost in late_costs if cost.version == original.sequence)
    added.pop(Flow.REVALUATIONS, None)
    parts = flows.add_parts(flows.split(original), added) if original.flows else {}
    return original.replace(
        value_delta=original.value_delta + (flows.total(added).value or ZERO),
        flows={flow.value: tuple(part) for flow, part in parts.items()},
    )


def _with_present_shortage(
    stock: Stock, original: StockMovement | LedgerMovement, late_costs: list[CostAdjustment]
) -> StockMovement | LedgerMovement:
    """Return a movement that has ended a shortage, with the cost that the sales of that shortage have by now."""
    newest_first = islice(balances.read_back(stock, since=None), MAX_MOVEMENTS)
    earlier = [movement for movement in newest_first if movement.sequence < original.sequence]
    ended = flows.sold_ahead_of(original)
    change = flows.sum_shortage_change(earlier, -ended.units, late_costs)
    return original.replace(sold_ahead=tuple(ended.minus(Lot(0, change))))


def plan_reversal(stock: Stock, operation: Operation, original: MovementColumns) -> Operation:
    """Return an operation that reverses each flow of a recount, so that earlier losses and surpluses hold again."""
    if not any(flow in original.flows for flow in (Flow.SURPLUSES, Flow.TURNED_UP, *flows.RECOUNTED)):
        return operation
    after = rules.decide(Balance.of(stock), operation, None).after
    return replace(operation, undo=Undo(flows.negate(flows.split(original)), after.value))


def _cost_of(order: Order, product_id: UUID) -> Decimal:
    goods = value_goods(order).get(product_id)
    if not goods:
        return ZERO
    return (goods.value or ZERO) + goods.written_off


def book(place: StockPlace, operation: Operation) -> None:
    """Write the undo of a batch's line, and propagate it. Raises as `balances.change_units`, and `VersionStale`."""
    balances.change_units(place.product_id, operation, place.location)
    if operation.quantity < 0:
        cost_adjustments.propagate(place, balances.find_last_movement(place, operation.operation_id))
