"""The initial stock of a location without a last day of set-up, as the order of a stock's first movements suggests it.

These rules are frozen: shops have exported their periods by them. Mend a wrong guess by naming the day.

Invariant: only a movement and those before it decide whether it is initial stock. So a later booking never changes an
earlier period, and the periods add up.
"""

from __future__ import annotations

from dataclasses import dataclass, field
from datetime import timedelta
from functools import cached_property
from typing import TYPE_CHECKING

from store_manager.models.stocks import Action, MovementReason
from store_manager.services.stock import flows
from store_manager.services.stock.flows import Flow

if TYPE_CHECKING:
    from collections.abc import Iterator
    from datetime import datetime
    from uuid import UUID

    from store_manager.services.reports.stock_history import Movement, StockHistory

CORRECTION_PERIOD = timedelta(days=7)
"""How long a first count or a first value can be corrected, if no units have moved since."""

MAX_MOVEMENTS = 2_000
"""How far a report searches a stock's oldest movements for its first count."""


@dataclass
class _Beginning:
    """The movements that have brought in a stock's first units, or corrected them."""

    versions: set[int] = field(default_factory=set)
    undo_ids: set[UUID] = field(default_factory=set)
    count_times: set[datetime] = field(default_factory=set)
    """An offline sale that arrives after a count finds its units as of that count."""
    units: int = 0
    lacks_value: bool = False
    first_count: Movement | None = None

    def add(self, movement: Movement) -> None:
        self.versions.add(movement.sequence)
        self.undo_ids.add(flows.undo_id_of(movement.movement_id))
        self.units += movement.delta
        self.lacks_value |= movement.delta > 0 and movement.value_delta is None
        if movement.reason == Action.COUNT:
            self.count_times.add(movement.dated_at)
        count = self.first_count
        if not self.units or (count and movement.movement_id == flows.undo_id_of(count.movement_id)):
            self.first_count = None  # a count of nothing, as from an imported catalogue, is no first count either
        elif count is None and movement.reason == Action.COUNT:
            self.first_count = movement

    def includes(self, movement: Movement) -> bool:
        """Tell whether a movement is one of these, their undo, or finds units that were sold before the first count."""
        is_sold_before = movement.reason == MovementReason.FOUND and movement.happened_at in self.count_times
        return is_sold_before or movement.sequence in self.versions or movement.operation_id in self.undo_ids


def _read_beginning(oldest_first: Iterator[Movement]) -> _Beginning:
    """Read movements only until no later one can add to the beginning."""
    beginning = _Beginning()
    changed_at: datetime | None = None
    for one in oldest_first:
        count = beginning.first_count
        if count:
            is_initial = one.reason in (Action.COUNT, Action.REVALUE, MovementReason.CORRECTION) and _is_soon(
                one, count.created_at
            )
        elif one.reason == Action.REVALUE:
            is_initial = changed_at is not None and _is_soon(one, changed_at)
        else:
            is_initial = one.reason in (Action.COUNT, MovementReason.CORRECTION, MovementReason.FOUND, *flows.SETTLING)
        if is_initial or beginning.includes(one):
            beginning.add(one)
            changed_at = one.created_at
        elif count and (one.delta or one.reason == Action.COUNT):
            break
        elif _is_delivery(one) or (one.consignment_id and one.delta):
            if not _follow_delivery(beginning, one, oldest_first):
                break
        elif one.delta:
            changed_at = None
    return beginning


def _follow_delivery(beginning: _Beginning, first: Movement, later: Iterator[Movement]) -> bool:
    """Follow an uncounted stock while it has sold more than was delivered. What a delivery covers was not initial.

    Return True if the first delivery is undone meanwhile, so that the first count may still come.
    """
    delivered, undo_id = first.delta, flows.undo_id_of(first.movement_id)
    for one in later:
        if one.movement_id == undo_id:
            return True
        if one.reason == MovementReason.ALREADY_SOLD or one.operation_id == undo_id:
            beginning.add(one)
            delivered += one.delta
        elif not one.delta and one.reason != Action.COUNT:
            continue
        elif delivered or beginning.units <= 0 or one.reason == Action.COUNT:
            break
        elif one.reason in (MovementReason.FOUND, *flows.SETTLING):
            beginning.add(one)
        elif _is_delivery(one):
            delivered = one.delta
    return False


def _is_delivery(movement: Movement) -> bool:
    return bool(movement.delta > 0 and movement.reason in (MovementReason.RECEIVED, Action.RECEIVE))


def _is_soon(movement: Movement, after: datetime) -> bool:
    return bool(movement.created_at - after <= CORRECTION_PERIOD)


class Guess:
    """The rule for one stock. It usually reads one page, of the oldest movements."""

    def __init__(self, history: StockHistory) -> None:
        self._history = history

    @property
    def has_the_estimate(self) -> bool:
        """Whether the first units had no cost. The stock's estimate and its first value are then initial stock."""
        return self._beginning.lacks_value

    def includes(self, _movement: Movement) -> bool:
        """Without a day, no movement is of the set-up. So a revaluation leaves the earlier sales as they are."""
        return False

    def is_initial(self, movement: Movement, flow: Flow) -> bool:
        """Tell whether a surplus, a difference of a count or a revaluation is initial stock."""
        if flow is not Flow.REVALUATIONS:
            return self._beginning.includes(movement)
        if movement.reason in flows.SETTLING:  # the difference to the cost of what came belongs to the sales
            return False
        return self._beginning.includes(movement) or (self.has_the_estimate and self._gives_first_value(movement))

    def _gives_first_value(self, movement: Movement) -> bool:
        """Tell whether a movement values units of unknown value, or corrects such a revaluation at once."""
        first = movement
        while first.reason == Action.REVALUE and first.opening_value is None and first.sequence > 1:
            first = self._find_previous(first)
            if first.reason != Action.REVALUE or not _is_soon(movement, first.created_at):
                return False
        return first.opening_value is not None or _is_delivery(first)

    def _find_previous(self, movement: Movement) -> Movement:
        """Return the movement before. The replay of a revaluation belongs to that revaluation."""
        previous = self._history.get(movement.sequence - 1)
        cause = self._history.get(previous.sequence - 1) if previous.reason == Action.RECOST else previous
        return cause if cause.reason == Action.REVALUE and cause.late_costs else previous

    @cached_property
    def _beginning(self) -> _Beginning:
        return _read_beginning(map(self._history.get, range(1, min(self._history.stock.version, MAX_MOVEMENTS) + 1)))
