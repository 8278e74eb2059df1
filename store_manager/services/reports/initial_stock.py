"""The initial stock: goods that a shop owned before the store knew of them. They are no profit.

The ledger has them as surpluses, losses and revaluations. The reports tell them apart on reading: by the location's
last day of set-up (`SetUp`), or without one by `guessed_initial_stock`.
"""

from __future__ import annotations

from datetime import timedelta
from itertools import islice
from typing import TYPE_CHECKING

from store_manager.models.stocks import Action, MovementReason
from store_manager.services.reports import stock_history
from store_manager.services.reports.guessed_initial_stock import Guess
from store_manager.services.shop import locations, shop
from store_manager.services.stock import flows, set_up_costs
from store_manager.services.stock.flows import CostAdjustment, Flow, Parts
from store_manager.services.stock.moving_average import Lot
from store_manager.services.stock.replay_windows import MAX_MOVEMENTS
from store_manager.services.system import past_upgrades

if TYPE_CHECKING:
    from datetime import datetime, tzinfo

    from store_manager.services.reports.stock_history import Movement, StockHistory

INITIAL_STOCK = "initial_stock"
"""The name of its figure in the reports, and of its account."""

BOOKING_PERIOD = timedelta(days=7)
"""How long after the set-up its counts can be entered. A count that is dated further back could hide a theft."""

_FLOWS = {*flows.ALL_SURPLUSES, *flows.ALL_MISSING, Flow.REVALUATIONS} - {Flow.LOST}
"""The flows in which the ledger may have initial stock."""


class Dates:
    """The dates by which a report reads all stocks (naive UTC). They are read anew, so a change applies at once."""

    def __init__(self, timezone: tzinfo) -> None:
        settings = shop.read()
        self.set_up_ends = {code: locations.find_set_up_end(settings, code, timezone) for code in settings.set_up_days}
        self.upgraded_at = past_upgrades.TO_1_5.find_finish_time()
        """When the account for goods sold ahead began."""


class SetUp:
    """The rule for one stock at a location whose set-up ends at a known time.

    | A movement | Is initial stock |
    |---|---|
    | a count, a correction or a revaluation | if it is dated before that time, and booked within `BOOKING_PERIOD` |
    | a count before which nothing has moved | always |
    | a first value, or an estimate | always |
    | an undo, or units that a count had wrongly taken off | as the movement that it corrects |
    """

    has_the_estimate = True

    def __init__(self, history: StockHistory, ends_at: datetime) -> None:
        self._history = history
        self._ends_at = ends_at

    def is_initial(self, movement: Movement, flow: Flow) -> bool:
        """Tell whether a surplus, a difference of a count or a revaluation is initial stock."""
        if flow is Flow.REVALUATIONS and movement.reason not in (Action.COUNT, Action.REVALUE):
            return movement.opening_value is not None or movement.delta > 0  # new units revalue only by a first value
        if flow is Flow.REVALUATIONS and movement.opening_value is not None:
            return True
        if self.includes(movement):
            return True
        original = self._find_corrected(movement) or movement
        return self.includes(original) or self._is_first_count(original)

    def includes(self, movement: Movement) -> bool:
        """Tell whether a movement is dated within the set-up, and was booked in time."""
        return bool(movement.dated_at < self._ends_at and movement.created_at < self._ends_at + BOOKING_PERIOD)

    def _find_corrected(self, movement: Movement) -> Movement | None:
        """Return what a movement undoes, or the count that has taken off the units which it finds again."""
        earlier = islice(self._history.walk_back_from(movement.sequence - 1), MAX_MOVEMENTS)
        if flows.is_undo(movement):
            return next((one for one in earlier if flows.undo_id_of(one.movement_id) == movement.movement_id), None)
        if movement.reason != MovementReason.FOUND or movement.sold_ahead:
            return None
        counts = (one for one in earlier if one.reason == Action.COUNT)
        if movement.order_id and movement.happened_at:  # an offline sale from before the count of that time
            return next((count for count in counts if count.dated_at <= movement.happened_at), None)
        corrects_an_arrival = movement.movement_id == self._find_next_operation(movement)
        return next(counts, None) if corrects_an_arrival else None

    def _find_next_operation(self, movement: Movement) -> object:
        is_last = movement.sequence == self._history.stock.version
        following = None if is_last else self._history.get(movement.sequence + 1)
        return following.operation_id if following and following.consignment_id else None

    def _is_first_count(self, movement: Movement) -> bool:
        """Tell whether a movement is a count that follows only reservations, counts of nothing, and what was undone."""
        if movement.reason != Action.COUNT or movement.sequence > stock_history.PAGE_SIZE:
            return False
        earlier = flows.without_undone(list(self._history.walk_back_from(movement.sequence - 1)))
        has_begun = any(one.delta and one.reason in (Action.COUNT, Action.RETURN) for one in earlier)
        return not has_begun and not any(_list_net_parts(earlier))


def _list_net_parts(movements: list[Movement]) -> list[int]:
    """Return the units of each flow. A rejected sale and a corrected arrival leave none."""
    return [part.units for part in flows.add_parts(*map(flows.split, movements)).values()]


def _as_revaluation(parts: Parts) -> Parts:
    """Return the same amount as a revaluation. Transfers keep their part, because another stock has booked it."""
    transferred = flows.total(parts, {Flow.TRANSFERS})
    return flows.add_parts({Flow.TRANSFERS: transferred, Flow.REVALUATIONS: flows.total(parts).minus(transferred)})


class InitialStock:
    """Tells the initial stock in the movements of one stock. Plain sales and deliveries need no further read."""

    def __init__(self, history: StockHistory, dates: Dates) -> None:
        self._history = history
        self._upgraded_at = dates.upgraded_at
        ends_at = dates.set_up_ends.get(history.stock.place.location)
        self._rule = Guess(history) if ends_at is None else SetUp(history, ends_at)

    @property
    def has_the_estimate(self) -> bool:
        """Whether the changes of the stock's estimate are initial stock."""
        return self._rule.has_the_estimate

    def split(self, movement: Movement, parts: Parts) -> tuple[Parts, Parts]:
        """Return the parts of a movement that are initial stock, and the others.

        A cost adjustment counts as the movement that it names.
        """
        if not parts and movement.created_at <= self._upgraded_at:  # 1.4.0 skips adjustments that cancel out
            return {}, {}
        if self._is_taken_back(movement):
            movement = movement.replace(late_costs=[])
            parts = _as_revaluation(parts)
        if not movement.late_costs and movement.reason != Action.REVALUE:
            initial = self._select_initial(movement, parts)
            return initial, {flow: part for flow, part in parts.items() if flow not in initial}
        initial = flows.sum_cost_adjustments(
            cost
            for cost in map(CostAdjustment._make, movement.late_costs)
            if cost.flow in _FLOWS and (cost.units or cost.value) and self._corrects_initial(movement, cost)
        )
        if movement.delta or movement.reason == Action.REVALUE:
            unbooked = self._find_unbooked(movement)
            parts = flows.add_parts(parts, unbooked, {Flow.REVALUATIONS: flows.total(unbooked).negated()})
            own = flows.add_parts(parts, flows.negate(flows.sum_cost_adjustments(movement.late_costs)))
            initial = flows.add_parts(initial, self._select_initial(movement, own))
        return initial, flows.add_parts(parts, flows.negate(initial))

    def _find_unbooked(self, movement: Movement) -> Parts:
        """Return what a revaluation adds to earlier sales and losses, if the day was named only after it."""
        if movement.reason != Action.REVALUE or not self._rule.includes(movement):
            return {}
        return set_up_costs.find_unbooked(self._history.stock, self._history.walk_back_from(movement.sequence))

    def _is_taken_back(self, movement: Movement) -> bool:
        """Tell whether a movement has booked a revaluation as a late cost, and the set-up no longer includes that."""
        revaluation = set_up_costs.find_booked(movement, self._history.get)
        return revaluation is not None and not self._rule.includes(revaluation)

    def _select_initial(self, movement: Movement, parts: Parts) -> Parts:
        return {flow: part for flow, part in parts.items() if flow in _FLOWS and self._rule.is_initial(movement, flow)}

    def _corrects_initial(self, movement: Movement, cost: CostAdjustment) -> bool:
        """Tell whether a movement's cost adjustment names initial stock."""
        named = self._history.get(cost.version)
        if movement.created_at > self._upgraded_at:
            may_give_first_value = named.delta > 0 or (named.delta and named.value_delta is None)
            if cost.flow == Flow.REVALUATIONS and may_give_first_value:
                return self.has_the_estimate  # the amount replaces an estimate
            if cost.flow == Flow.SURPLUSES and flows.sold_ahead_of(named) != Lot():
                return self._became_initial(named, movement)
        return self._rule.is_initial(named, Flow(cost.flow))

    def _became_initial(self, sold_ahead: Movement, now: Movement) -> bool:
        """Tell whether a count has since turned units that were sold ahead into initial stock."""
        versions = range(sold_ahead.sequence, now.sequence)
        counts = (one for one in map(self._history.get, versions) if one.reason == Action.COUNT)
        count = next((one for one in counts if not self._was_undone(one, now)), None)
        return count is not None and bool(count.sold_ahead) and self._rule.is_initial(count, Flow.SURPLUSES)

    def _was_undone(self, count: Movement, now: Movement) -> bool:
        undo_id = flows.undo_id_of(count.movement_id)
        return any(one.movement_id == undo_id for one in map(self._history.get, range(count.sequence, now.sequence)))
