"""The initial stock: goods that a shop owned before the store knew of them. They are no profit.

The ledger has them as surpluses, losses and revaluations. The reports tell them apart on reading.

Invariant: only a movement and those before it decide whether it is initial stock. So a later booking never changes an
earlier period, and the periods add up.
"""

from __future__ import annotations

from dataclasses import dataclass, field
from datetime import timedelta
from functools import cached_property
from itertools import islice
from typing import TYPE_CHECKING

from store_manager.models.stocks import Action, MovementReason
from store_manager.services.reports import stock_scans
from store_manager.services.stock import flows
from store_manager.services.stock.flows import CostAdjustment, Flow, Parts

if TYPE_CHECKING:
    from collections.abc import Iterable, Iterator, Sequence
    from datetime import datetime
    from uuid import UUID

    from store_manager.models.stocks import LedgerMovement, Stock, StockMovement

    Movement = StockMovement | LedgerMovement

INITIAL_STOCK = "initial_stock"
"""The name of its figure in the reports, and of its account."""

CORRECTION_PERIOD = timedelta(days=7)
"""How long a first count or a first value can be corrected, if no units have moved since."""

MAX_MOVEMENTS = 2_000
"""How far a report searches a stock's oldest movements for its first count."""

_PAGE_SIZE = stock_scans.FIRST_MOVEMENTS
_FLOWS = {*flows.ALL_SURPLUSES, *flows.ALL_MISSING, Flow.REVALUATIONS} - {Flow.LOST}
"""The flows in which the ledger may have initial stock."""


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


class InitialStock:
    """Tells the initial stock in the movements of one stock, which are read unless all are `known` (newest first).

    Plain sales and deliveries need no further read. Other movements usually need one page, of the oldest movements.
    """

    def __init__(self, stock: Stock, known: Sequence[Movement] = ()) -> None:
        self._stock, self._known = stock, known
        self._by_version: dict[int, Movement] = {}

    def walk_back(self) -> Iterable[Movement]:
        """Return the movements, newest first and read on demand. A short history is read once for all uses."""
        if self._known or self._stock.version > _PAGE_SIZE:
            return self._known or stock_scans.walk_back(self._stock)
        return map(self._get, range(self._stock.version, 0, -1))

    @property
    def came_without_value(self) -> bool:
        """Whether the first units had no cost. The stock's estimate and its first value are then initial stock."""
        return self._beginning.lacks_value

    def split(self, movement: Movement, parts: Parts) -> tuple[Parts, Parts]:
        """Return the parts of a movement that are initial stock, and the others.

        A cost adjustment counts as the movement that it names.
        """
        if movement.late_costs:
            initial = flows.sum_cost_adjustments(
                cost
                for cost in map(CostAdjustment._make, movement.late_costs)
                if cost.flow in _FLOWS and self._is_initial(self._get(cost.version), Flow(cost.flow))
            )
            return initial, flows.add_parts(parts, flows.negate(initial))
        initial = {flow: part for flow, part in parts.items() if flow in _FLOWS and self._is_initial(movement, flow)}
        return initial, {flow: part for flow, part in parts.items() if flow not in initial}

    def _is_initial(self, movement: Movement, flow: Flow) -> bool:
        if flow is not Flow.REVALUATIONS:
            return self._beginning.includes(movement)
        if movement.reason in flows.SETTLING:  # the difference to the cost of what came belongs to the sales
            return False
        return self._beginning.includes(movement) or (self.came_without_value and self._gives_first_value(movement))

    def _gives_first_value(self, movement: Movement) -> bool:
        """Tell whether a movement values units of unknown value, or corrects such a revaluation at once."""
        first = movement
        while first.reason == Action.REVALUE and first.opening_value is None and first.sequence > 1:
            first = self._get(first.sequence - 1)
            if first.reason != Action.REVALUE or not _is_soon(movement, first.created_at):
                return False
        return first.opening_value is not None or _is_delivery(first)

    @cached_property
    def _beginning(self) -> _Beginning:
        return _read_beginning(map(self._get, range(1, min(self._stock.version, MAX_MOVEMENTS) + 1)))

    def _get(self, version: int) -> Movement:
        if self._known:
            return self._known[-version]
        if version not in self._by_version:
            last = min(version + -version % _PAGE_SIZE, self._stock.version)
            page = islice(stock_scans.walk_back(self._stock.replace(version=last)), _PAGE_SIZE)
            self._by_version |= {one.sequence: one for one in page}
        return self._by_version[version]
