"""Reads the movements for a replay, each with the cost adjustments that name it, and without what was reversed.

The reading walks back from a stock's newest movement. An undo of a delivery, or the settling of units that were sold
ahead, starts a search for the units that it reverses. The replay then sees neither those units nor their reversal.

`upgraded_at` is when the last server of 1.4.0 had stopped. What was booked until then is read as that version does.
"""

from __future__ import annotations

from collections import defaultdict
from dataclasses import dataclass, field
from heapq import merge
from itertools import chain, islice
from operator import itemgetter
from typing import TYPE_CHECKING

from store_manager.models.stocks import Action, MovementReason
from store_manager.money import ZERO
from store_manager.services.stock import averages, flows
from store_manager.services.stock.cost_replay import Booked, Window
from store_manager.services.stock.flows import CostAdjustment, Flow
from store_manager.services.stock.moving_average import Lot

if TYPE_CHECKING:
    from collections.abc import Callable, Iterable
    from datetime import datetime
    from uuid import UUID

    from store_manager.models.stocks import LedgerMovement, Stock, StockMovement
    from store_manager.services.stock.flows import Parts

MAX_MOVEMENTS = 10_000
"""How many movements of a product a cost adjustment may be propagated through."""


@dataclass(eq=False)
class _Search:
    """The search for the units that a movement reverses: a batch's line, the latest arrivals, or units sold ahead."""

    undo: Booked
    wanted: Lot
    """The units that are not found yet, with their value if the undo names it."""
    upgraded_at: datetime
    found: list[tuple[Booked, Parts]] = field(default_factory=list)

    def look_at(self, earlier: Booked, unclaimed: Parts) -> None:
        """Claim what a movement has of the wanted units. `unclaimed` has its parts that no other search has claimed."""
        undo = self.undo.movement
        movement = earlier.movement
        if undo.reason in flows.SETTLING or _takes_off_unsold(undo):
            if _finds_for_sale(movement, self.upgraded_at):
                self._claim(earlier, Flow.SURPLUSES, unclaimed)
        elif undo.consignment_id:
            if movement.consignment_id == undo.consignment_id:
                self._claim(earlier, Flow.PURCHASES, unclaimed)
        elif flows.undo_id_of(movement.movement_id) == undo.movement_id:
            self.found = [(earlier, earlier.standing)]
            self.wanted = Lot()

    def _claim(self, earlier: Booked, flow: Flow, unclaimed: Parts) -> None:
        available = unclaimed.get(flow, Lot())
        if available.units <= 0:
            return
        claimed = available.part(min(available.units, self.wanted.units))
        if claimed.units == self.wanted.units and self.wanted.value is not None:
            claimed = self.wanted  # the last units take the rest of the undo's value
        self.found.append((earlier, {flow: claimed}))
        self.wanted = self.wanted.minus(claimed)
        unclaimed[flow] = available.minus(claimed)

    def finish(self) -> None:
        """Take the units out of the movements that brought them. The undo then stands for nothing but a loss."""
        is_correction = _takes_off_unsold(self.undo.movement)
        self.undo.standing = {
            flow: part for flow, part in self.undo.standing.items() if is_correction and flow in flows.LOSSES
        }
        for earlier, parts in self.found:
            earlier.standing = flows.add_parts(earlier.standing, flows.negate(parts))


def _finds_for_sale(movement: StockMovement | LedgerMovement, upgraded_at: datetime) -> bool:
    """Tell whether a movement has brought in units that were sold ahead. Version 1.4.0 takes any found ones."""
    return movement.reason == MovementReason.FOUND and bool(movement.sold_ahead or movement.created_at <= upgraded_at)


def _takes_off_unsold(movement: StockMovement | LedgerMovement) -> bool:
    """Tell whether a correction removes units that were found for a sale, and then not sold."""
    is_correction = movement.reason not in (*flows.SETTLING, Action.COUNT) and not flows.is_undo(movement)
    return is_correction and flows.sold_ahead_of(movement).units < 0


def reaches_its_sales(
    taken_off: StockMovement | LedgerMovement,
    own: Iterable[StockMovement | LedgerMovement],
    elsewhere: Iterable[Iterable[StockMovement | LedgerMovement]],
    upgraded_at: datetime,
) -> bool:
    """Tell whether the units that a movement settles were sold within the product's last `MAX_MOVEMENTS` before it.

    The movements of its `own` stock, and of each other one, are newest first. Later ones never change the result.
    A `SETTLED` of version 1.4.0 hides the sales too, because it is not replayed.
    """
    # The movements of other stocks only count towards the limit, so they stand as None.
    here = ((movement.created_at, movement) for movement in own if movement.sequence <= taken_off.sequence)
    there = [
        ((movement.created_at, None) for movement in movements if movement.created_at < taken_off.created_at)
        for movements in elsewhere
    ]
    newest_first = merge(here, *there, key=itemgetter(0), reverse=True)
    surplus_units = 0  # negative while more units were taken off than were found for sales
    for _, movement in islice(newest_first, MAX_MOVEMENTS):
        if movement is None:
            continue
        if movement.reason == MovementReason.SETTLED and movement.created_at <= upgraded_at:
            return False
        if movement.reason in flows.SETTLING or _finds_for_sale(movement, upgraded_at):
            surplus_units += flows.split(movement).get(Flow.SURPLUSES, Lot()).units
            if surplus_units >= 0:
                return True
    return False


def read(
    stock: Stock,
    newest_first: Iterable[StockMovement | LedgerMovement],
    since: datetime,
    cause: int | None,
    is_transfer: Callable[[UUID], bool],
    is_in_reach: Callable[[StockMovement | LedgerMovement], bool],
    upgraded_at: datetime,
) -> Window:
    """Return the movements since a time (naive UTC), and the earlier ones that a replay of them needs.

    The window reaches back until all of these hold:

    - it has the version `cause`, and all that the movements from that version on have corrected;
    - it has the units that its movements reverse. A settling reverses none unless it `is_in_reach` of its sales;
    - it has the units without a cost that a first value in it corrects;
    - it starts with units and a value that a stock can have.

    For example, version 2 is a delivery, 3 and 4 are sales, and the cause 5 is freight for that delivery. The window
    then has the versions 2 to 5, even if `since` is the time of version 5.
    """
    walk = _WalkBack(stock, cause)
    unread = iter(newest_first)
    for movement in unread:
        if movement.created_at < since and walk.may_stop_at(movement):
            return walk.to_window(older=chain([movement], unread))
        has_transfer = movement.consignment_id and is_transfer(movement.consignment_id)
        booked = walk.step_over(movement, transfer_ids=[movement.consignment_id] if has_transfer else [])
        booked.is_of_1_4 = movement.created_at <= upgraded_at
        if _reverses_inflow(booked, is_in_reach):
            walk.start_search(booked, upgraded_at)
    return walk.to_window(older=())


def _reverses_inflow(booked: Booked, is_in_reach: Callable[[StockMovement | LedgerMovement], bool]) -> bool:
    """Tell whether a movement takes out units that a replay must treat as if they had never come."""
    if flows.total(booked.parts).units >= 0:
        return False
    if booked.movement.reason in flows.SETTLING:
        return is_in_reach(booked.movement)
    if _takes_off_unsold(booked.movement):
        return not booked.is_of_1_4 and booked.parts.get(Flow.SURPLUSES, Lot()).units < 0
    return flows.is_undo_of_inflow(booked.movement)


class _WalkBack:
    """A walk from a stock's newest movement to older ones. It knows the stock before the movements that it passed."""

    def __init__(self, stock: Stock, cause: int | None) -> None:
        self._stock = stock
        self._cause = cause
        self._oldest_needed_version = cause or stock.version + 1
        self._as_booked = Lot(stock.on_hand, stock.value or ZERO)
        self._as_corrected = self._as_booked
        """The same stock if each cost adjustment counts at the movement that it names."""
        self._is_value_unknown = stock.value is None
        self._was_value_forgotten = False
        """Whether one of the movements has taken the stock's first value back."""
        self._adjustments_by_version: defaultdict[int, list[CostAdjustment]] = defaultdict(list)
        self._adjusted_at: dict[int, datetime] = {}
        self._searches: list[_Search] = []
        self._newest_first: list[Booked] = []

    def may_stop_at(self, movement: StockMovement | LedgerMovement) -> bool:
        """Tell whether a replay can do without this movement and all older ones."""
        if self._searches or movement.sequence >= self._oldest_needed_version:
            return False
        return _is_possible_stock(self._as_corrected)

    def step_over(self, movement: StockMovement | LedgerMovement, transfer_ids: list[UUID]) -> Booked:
        """Add the next older movement to the window, and return it."""
        self._take_off_booked(movement)
        self._note_cost_adjustments(movement)
        parts = self._find_present_parts(movement, transfer_ids)
        self._as_corrected = self._as_corrected.minus(flows.total(parts))
        before = Lot(self._as_booked.units, None if self._is_value_unknown else self._as_booked.value)
        booked = Booked(movement, before, parts, standing={} if movement.late_costs and not movement.delta else parts)
        booked.adjusted_at = self._adjusted_at.get(movement.sequence)
        self._newest_first.append(booked)
        self._continue_searches(booked)
        return booked

    def start_search(self, undo: Booked, upgraded_at: datetime) -> None:
        """Look for the units that a movement reverses, from the next older one on."""
        movement = undo.movement
        value = movement.moved_value if movement.consignment_id else None
        units = flows.sold_ahead_of(movement).units if _takes_off_unsold(movement) else movement.delta
        search = _Search(undo, Lot(-units, value), upgraded_at)
        self._searches.insert(0, search)  # the earlier undo had the first choice

    def to_window(self, older: Iterable[StockMovement | LedgerMovement]) -> Window:
        """Return the movements so far, oldest first, with the stock before them. The `older` ones are newest first."""
        units, value = self._as_corrected
        may_be_unknown = self._is_value_unknown or self._was_value_forgotten
        if may_be_unknown and not value:
            value = None
        window = Window(self._stock, Lot(units, value), self._newest_first[::-1])
        if window.needs_former_average:
            later_costs = chain.from_iterable(self._adjustments_by_version.values())
            window.former_average = averages.sum_last_outflows(older, later_costs) or Lot()
        return window

    def _take_off_booked(self, movement: StockMovement | LedgerMovement) -> None:
        """Go back to the stock as it was booked before a movement."""
        self._as_booked = self._as_booked.minus(Lot(movement.delta, movement.value_delta or ZERO))
        gave_first_value = movement.opening_value is not None and movement.leaves_known_value
        self._is_value_unknown = movement.value_delta is None or gave_first_value
        if movement.value_delta is not None and not movement.leaves_known_value:
            self._was_value_forgotten = True

    def _note_cost_adjustments(self, movement: StockMovement | LedgerMovement) -> None:
        """Keep what a movement adds to earlier ones. The window must reach those of the causes and first values."""
        for adjustment in map(CostAdjustment._make, movement.late_costs):
            self._adjustments_by_version[adjustment.version].append(adjustment)
            self._adjusted_at.setdefault(adjustment.version, movement.created_at)
            if movement.delta or (self._cause and movement.sequence >= self._cause):
                self._oldest_needed_version = min(self._oldest_needed_version, adjustment.version)

    def _find_present_parts(self, movement: StockMovement | LedgerMovement, transfer_ids: list[UUID]) -> Parts:
        """Return a movement's parts with what later ones add to it, and without what it adds to earlier ones."""
        own = flows.split(movement, transfer_ids)
        unknown_as_zero = {flow: Lot(part.units, part.value or ZERO) for flow, part in own.items()}
        from_later = flows.sum_cost_adjustments(self._adjustments_by_version.pop(movement.sequence, ()))
        for_earlier = flows.sum_cost_adjustments(movement.late_costs)
        return flows.add_parts(unknown_as_zero, from_later, flows.negate(for_earlier))

    def _continue_searches(self, earlier: Booked) -> None:
        """Let each search look at a movement. One that gives up after `MAX_MOVEMENTS` leaves its undo as booked."""
        unclaimed = dict(earlier.standing)
        unfinished = []
        for search in self._searches:
            search.look_at(earlier, unclaimed)
            if not search.wanted.units:
                search.finish()
            elif search.undo.movement.sequence - earlier.movement.sequence < MAX_MOVEMENTS:
                unfinished.append(search)
        self._searches = unfinished


def _is_possible_stock(stock: Lot) -> bool:
    """Tell whether a stock can have these units and this value: neither is negative, and an empty one is worth 0."""
    value = stock.value or ZERO
    if stock.units == 0:
        return value == 0
    return stock.units > 0 and value >= 0
