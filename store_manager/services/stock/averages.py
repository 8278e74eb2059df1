"""The average cost of units that come without a cost, also if their stock is empty or new."""

from __future__ import annotations

from collections import defaultdict
from itertools import islice
from typing import TYPE_CHECKING

from store_manager.dao import stocks as stock_rows
from store_manager.models.stocks import stock_id_of
from store_manager.money import ZERO
from store_manager.services.shop import shop
from store_manager.services.stock import flows
from store_manager.services.stock.flows import CostAdjustment, Flow, Parts
from store_manager.services.stock.moving_average import Lot

if TYPE_CHECKING:
    from collections.abc import Iterable

    from store_manager.models.stocks import LedgerMovement, MovementColumns, Stock, StockMovement, StockPlace

MOVEMENTS_READ = 100


def find(place: StockPlace, head: Stock | None) -> Lot | None:
    """Return some units with their value at the average that a stock has or last had; None if that is unknown.

    An empty stock that never had one takes that of the first other location that knows one.
    """
    if head is not None and ((own := _find_own(head)) or head.on_hand):
        return own
    codes = [one.location for one in shop.current().all_locations if one.location != place.location]
    stock_ids = [stock_id_of(place.product_id, code) for code in codes]
    found = stock_rows.find_many(stock_ids) if stock_ids else {}
    others = sorted((found[key] for key in stock_ids if key in found), key=lambda one: not one.on_hand)
    return next(filter(None, map(_find_own, others)), None)


def _find_own(head: Stock) -> Lot | None:
    if head.value is None:
        return None
    if head.on_hand:
        return Lot(head.on_hand, head.value)
    return sum_last_outflows(stock_rows.list_movements(head, before=head.version + 1, limit=MOVEMENTS_READ))


def sum_last_outflows(
    newest_first: Iterable[StockMovement | LedgerMovement], later_costs: Iterable[CostAdjustment] = ()
) -> Lot | None:
    """Add up what has left an empty stock since units last came: a single gram is worth too little to tell.

    `later_costs` are the cost adjustments that were booked after all these movements.
    """
    ids = set()
    left = Lot()
    adjustments = defaultdict[int, list[CostAdjustment]](list)
    for cost in later_costs:
        adjustments[cost.version].append(cost)
    for one in islice(newest_first, MOVEMENTS_READ):
        ids.add(one.movement_id)
        for cost in map(CostAdjustment._make, one.late_costs):
            adjustments[cost.version].append(cost)
        is_ignored = not one.delta and (one.late_costs or not one.value_delta)
        if is_ignored or flows.undo_id_of(one.movement_id) in ids:
            continue
        gone = _left_at_average(one, flows.sum_cost_adjustments(adjustments[one.sequence])) if one.delta < 0 else None
        if gone is not None and gone.value is not None:
            left = left.plus(gone)
        elif left.units:
            break
    return left if left.units else None


def _left_at_average(one: MovementColumns, adjustments: Parts) -> Lot:
    """Return the units that a movement took at the average, with their `adjustments`. A reversal has its own value."""
    if one.flows and one.reason not in flows.SETTLING:
        moved = flows.total(flows.add_parts(flows.split(one), adjustments), flows.MAY_TURN_UP)
    else:
        added = flows.total(adjustments, set(Flow) - {Flow.REVALUATIONS})
        has_only_late_cost = one.moved_value is None and added.value
        moved = added.minus(Lot(-one.delta, ZERO if has_only_late_cost else one.moved_value))
    return moved.negated() if moved.units < 0 else Lot()
