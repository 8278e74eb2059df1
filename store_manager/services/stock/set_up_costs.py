"""A revaluation during a location's set-up says what its counted goods have cost all along. So it is a late cost.

For example, 10 units are counted at a mistyped cost of 40.00, and 1 is sold. A revaluation at 4.00 takes 360.00 off the
count. A replay then gives the sale 4.00, and leaves nothing to revalue. Deliveries keep their own cost.

The owner may name the last day of set-up afterwards. The reports then find the same correction by `find_unbooked`.
If the day is moved back or cleared, they take back what `find_booked` shows. Margins stay as booked.

The revaluation also values bought goods that are on hand. That difference is initial stock too, and not in the result.
"""

from __future__ import annotations

from contextlib import suppress
from dataclasses import replace
from itertools import chain
from typing import TYPE_CHECKING

import structlog

from store_manager import clocks
from store_manager.dao import conditional
from store_manager.dao import products as product_rows
from store_manager.errors import Contended, OutcomeUnknown, VersionStale
from store_manager.models.stocks import Action
from store_manager.money import ZERO
from store_manager.services.stock import balances, cost_adjustments, flows, moving_average, replay_windows
from store_manager.services.stock.flows import CostAdjustment, Flow
from store_manager.services.stock.moving_average import Lot

if TYPE_CHECKING:
    from collections.abc import Callable, Iterator, Sequence
    from datetime import datetime

    from store_manager.models.stocks import LedgerMovement, Stock, StockMovement, StockPlace
    from store_manager.services.requests.idempotency_keys import IdempotencyKey
    from store_manager.services.stock.balances import Revaluation
    from store_manager.services.stock.flows import Parts

_CORRECTED = (Flow.COST_OF_SALES, Flow.DAMAGED, Flow.LOST)
"""What the counted goods have become, apart from initial stock."""

log = structlog.get_logger(__name__)


def revalue(
    place: StockPlace,
    revaluation: Revaluation,
    version: int | None,
    key: IdempotencyKey | None,
    set_up_ends_at: datetime | None,
) -> StockMovement | LedgerMovement:
    """Do what `balances.revalue` does. Before the set-up ends (naive UTC), also correct the counts and the sales."""
    if set_up_ends_at is None or clocks.now() >= set_up_ends_at:
        return balances.revalue(place.product_id, revaluation, version, key, place.location)
    for _ in conditional.attempts():
        stock = balances.find(*place, serial=True) or balances.get(*place)
        correcting = replace(revaluation, late_costs=_plan_late_costs(stock, revaluation))
        expected_version = stock.version if version is None else version
        try:
            movement = balances.revalue(place.product_id, correcting, expected_version, key, place.location)
        except VersionStale:
            if version is None:
                continue
            raise
        with suppress(OutcomeUnknown):  # recovery finishes it
            cost_adjustments.propagate(place, movement)
        return movement
    raise Contended("Other requests keep changing the stock of this product; nothing was changed.")


def _plan_late_costs(stock: Stock, revaluation: Revaluation) -> tuple[CostAdjustment, ...]:
    product = product_rows.find(stock.place.product_id)
    if product is None or not stock.on_hand:
        return ()
    if stock.version >= replay_windows.MAX_MOVEMENTS:
        log.warning("late_cost_out_of_reach", product_id=str(product.product_id), location=stock.place.location)
        return ()
    value = moving_average.at_unit_cost(product, stock.on_hand, revaluation.unit_cost)
    newest_first = list(balances.read_back(stock, since=None))
    late_costs = _list_late_costs(stock, newest_first, Lot(stock.on_hand, value))
    previous = next((movement for movement in newest_first if movement.reason == Action.REVALUE), None)
    if not late_costs or previous is None or previous.late_costs:
        return late_costs
    # The reports add the previous one's correction on reading. This name tells them to take it off again.
    return (*late_costs, CostAdjustment(previous.sequence, Flow.REVALUATIONS.value, 0, ZERO))


def _list_late_costs(
    stock: Stock, newest_first: Sequence[StockMovement | LedgerMovement], revalued: Lot
) -> tuple[CostAdjustment, ...]:
    """Return what gives counted units the average of the `revalued` ones. The replay values those without a cost."""
    has_any_left = any(movement.delta < 0 for movement in newest_first)
    if not revalued.units or not has_any_left:
        return ()
    window = cost_adjustments.read_window(stock, newest_first, 1)
    late_costs = []
    for booked in window.movements:
        counted = booked.standing.get(Flow.SURPLUSES, Lot())
        if counted.units <= 0:
            continue
        has_own_cost = booked.movement.value_delta is not None and not booked.is_at_average
        more = revalued.part(counted.units).minus(counted).value if has_own_cost else ZERO
        late_costs.append(CostAdjustment(booked.movement.sequence, Flow.SURPLUSES.value, 0, more or ZERO))
    return tuple(late_costs)


def find_booked(
    movement: StockMovement | LedgerMovement, get: Callable[[int], StockMovement | LedgerMovement]
) -> StockMovement | LedgerMovement | None:
    """Return the revaluation that has corrected the counts, if a movement is that one or the result of its replay.

    `get` returns the stock's movement of a version. A first value is none of these, because it needs no set-up.
    """
    named = _list_revalued_versions(movement) if movement.reason == Action.RECOST else []
    revaluation = get(max(named)) if named else movement
    if revaluation.reason != Action.REVALUE or not revaluation.late_costs or revaluation.opening_value is not None:
        return None
    between = map(get, range(revaluation.sequence + 1, movement.sequence))
    has_another_cause = any(one.late_costs or flows.needs_replay(one) for one in between)
    return None if has_another_cause else revaluation


def _list_revalued_versions(movement: StockMovement | LedgerMovement) -> list[int]:
    return [version for version, flow, *_ in movement.late_costs if flow == Flow.REVALUATIONS]


def find_unbooked(stock: Stock, movements: Iterator[StockMovement | LedgerMovement]) -> Parts:
    """Return what a revaluation adds to earlier sales and losses, if that is not booked. Nothing is written.

    `movements` yields the revaluation, and then all before it. These are read only if something may be unbooked.
    """
    revaluation = next(movements)
    is_booked = revaluation.late_costs and not _list_revalued_versions(revaluation)
    if is_booked or revaluation.opening_value is not None or revaluation.sequence > replay_windows.MAX_MOVEMENTS:
        return {}
    newest_first = [revaluation, *movements]
    positions = [number for number, movement in enumerate(newest_first) if movement.reason == Action.REVALUE]
    corrected = _replay_revaluation(stock, newest_first)
    if len(positions) == 1:
        return corrected
    corrected_before = _replay_revaluation(stock, newest_first[positions[1] :])
    return flows.add_parts(corrected, flows.negate(corrected_before))


def _replay_revaluation(stock: Stock, newest_first: Sequence[StockMovement | LedgerMovement]) -> Parts:
    """Return what the sales and losses would gain if the newest movement, a revaluation, had its late costs."""
    revaluation, *earlier = newest_first
    if revaluation.late_costs:
        return {}
    on_hand = sum(movement.delta for movement in newest_first)
    value = sum((movement.value_delta or ZERO for movement in newest_first), ZERO)
    after = stock.replace(on_hand=on_hand, value=value, version=revaluation.sequence)
    late_costs = _list_late_costs(after, newest_first, Lot(on_hand, value))
    if not late_costs:
        return {}
    parts = {flow.value: tuple(part) for flow, part in flows.sum_cost_adjustments(late_costs).items()}
    cause = revaluation.replace(late_costs=list(late_costs), flows=parts)
    replay = cost_adjustments.replay_from(after, lambda _: chain([cause], earlier), cause, follows_transfers=False)
    [window] = replay.windows
    return flows.sum_cost_adjustments(one for one in window.list_cost_adjustments() if one.flow in _CORRECTED)
