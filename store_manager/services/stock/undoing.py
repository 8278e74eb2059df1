"""An undo leaves the stock, and the cost of later sales, as if the undone movements had never been booked.

It takes its units out, and is then propagated like any cost adjustment.
"""

from __future__ import annotations

from dataclasses import replace
from itertools import islice
from typing import TYPE_CHECKING

from store_manager.money import ZERO
from store_manager.services.stock import balances, cost_adjustments, flows, rules
from store_manager.services.stock.flows import CostAdjustment, Flow
from store_manager.services.stock.moving_average import Lot
from store_manager.services.stock.operations import Balance, Operation, Undo
from store_manager.services.stock.replay_windows import MAX_MOVEMENTS

if TYPE_CHECKING:
    from collections.abc import Iterable

    from store_manager.models.stocks import LedgerMovement, MovementColumns, Stock, StockMovement, StockPlace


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


def book(place: StockPlace, operation: Operation) -> None:
    """Write the undo of a batch's line, and propagate it. Raises as `balances.change_units`, and `VersionStale`."""
    balances.change_units(place.product_id, operation, place.location)
    if operation.quantity < 0:
        cost_adjustments.propagate(place, balances.find_last_movement(place, operation.operation_id))
