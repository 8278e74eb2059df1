"""The average cost of units that come without a cost, also if their stock is empty or new."""

from __future__ import annotations

from collections import Counter
from typing import TYPE_CHECKING

from store_manager.dao import stocks
from store_manager.models.stocks import stock_id_of
from store_manager.services.shop import shop
from store_manager.services.stock.flows import ALREADY_SOLD, Flow, undo_id_of
from store_manager.services.stock.values import Lot

if TYPE_CHECKING:
    from store_manager.models.stocks import Stock, StockPlace

MOVEMENTS_READ = 100


def find(place: StockPlace, head: Stock | None) -> Lot | None:
    """Return some units with their value at the average that a stock has or last had; None if that is unknown.

    An empty stock that never had one takes that of the first other location that knows one.
    """
    if head is not None and ((own := _find_own(head)) or head.on_hand):
        return own
    codes = [one.location for one in shop.current().all_locations if one.location != place.location]
    stock_ids = [stock_id_of(place.product_id, code) for code in codes]
    found = stocks.find_many(stock_ids) if stock_ids else {}
    others = sorted((found[key] for key in stock_ids if key in found), key=lambda one: not one.on_hand)
    return next(filter(None, map(_find_own, others)), None)


def _find_own(head: Stock) -> Lot | None:
    """Add up what has left an empty stock since units last came: a single gram is worth too little to tell."""
    if head.value is None:
        return None
    if head.on_hand:
        return Lot(head.on_hand, head.value)
    movements = stocks.list_movements(head, before=head.version + 1, limit=MOVEMENTS_READ)
    ids, left = {one.movement_id for one in movements}, Lot()
    added, taken_back = Counter[int](), set[int]()
    for one in movements:
        added.update({version: value for version, flow, _, value in one.late_costs if flow != Flow.REVALUATIONS})
        # A replay takes an ALREADY_SOLD back, and gives the delivery's cost to the sales themselves.
        taken_back.update(version for version, _, units, _ in one.late_costs if units)
        is_undo = one.flows and one.reason != ALREADY_SOLD
        if (
            undo_id_of(one.movement_id) in ids
            or ((is_undo or one.sequence in taken_back) and one.delta < 0)
            or one.late_costs
            or not (one.delta or one.value_delta)
        ):
            continue
        if one.delta < 0 and one.moved_value is not None:
            left = left.plus(Lot(-one.delta, one.moved_value - added[one.sequence]))
        elif left.units:
            break
    return left if left.units else None
