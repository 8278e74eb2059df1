"""Reads the movements for a replay, each with the cost adjustments that name it, and without what was reversed."""

from __future__ import annotations

from collections import defaultdict
from dataclasses import dataclass, field
from heapq import merge
from itertools import islice
from typing import TYPE_CHECKING

from store_manager.models.stocks import MovementReason
from store_manager.money import ZERO
from store_manager.services.stock import flows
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
    left: Lot
    found: list[tuple[Booked, Parts]] = field(default_factory=list)

    def take(self, one: Booked, unclaimed: Parts) -> None:
        """Claim what a movement has of these units, as far as no other search has."""
        undo, movement = self.undo.movement, one.movement
        if undo.reason == MovementReason.ALREADY_SOLD:
            flow, is_mine = Flow.SURPLUSES, movement.reason == MovementReason.FOUND
        elif undo.consignment_id:
            flow, is_mine = Flow.PURCHASES, movement.consignment_id == undo.consignment_id
        else:
            if flows.undo_id_of(movement.movement_id) == undo.movement_id:
                self.found, self.left = [(one, one.standing)], Lot()
            return
        has = unclaimed.get(flow, Lot())
        if is_mine and has.units > 0:
            part = has.part(min(has.units, self.left.units))
            if part.units == self.left.units and self.left.value is not None:
                part = self.left
            self.found.append((one, {flow: part}))
            self.left, unclaimed[flow] = self.left.plus(part.negated()), has.plus(part.negated())

    def finish(self) -> None:
        """Take the units out of the movements that brought them. The undo then stands for nothing."""
        self.undo.standing = {}
        for one, parts in self.found:
            one.standing = flows.add_parts(one.standing, flows.negate(parts))


def reaches_its_sales(
    taken_off: StockMovement | LedgerMovement,
    own: Iterable[StockMovement | LedgerMovement],
    elsewhere: Iterable[Iterable[StockMovement | LedgerMovement]],
) -> bool:
    """Tell whether the units of an `ALREADY_SOLD` were sold within the product's last `MAX_MOVEMENTS` before it.

    The movements of its `own` stock, and of each other one, are newest first. Later ones never change the result.
    A `SETTLED` in between hides the sales too: a replay would take their cost from their own returns.
    """
    here = ((one.created_at, one) for one in own if one.sequence <= taken_off.sequence)
    there = [((one.created_at, None) for one in some if one.created_at < taken_off.created_at) for some in elsewhere]
    units = 0
    for _, one in islice(merge(here, *there, key=lambda each: each[0], reverse=True), MAX_MOVEMENTS):
        if one and one.reason == MovementReason.SETTLED:
            return False
        if one and one.reason in (MovementReason.ALREADY_SOLD, MovementReason.FOUND):
            units += flows.split(one).get(Flow.SURPLUSES, Lot()).units
            if units >= 0:
                return True
    return False


def read(
    stock: Stock,
    newest_first: Iterable[StockMovement | LedgerMovement],
    since: datetime,
    cause: int | None,
    is_transfer: Callable[[UUID], bool],
    is_in_reach: Callable[[StockMovement | LedgerMovement], bool],
) -> Window:
    """Return the movements since a time (naive UTC), and before it as far as these have reversed units.

    The window also has all that the movements from the version `cause` on have corrected.
    An `ALREADY_SOLD` reverses nothing unless it `is_in_reach` of its sales.
    """
    booked = right = Lot(stock.on_hand, stock.value or ZERO)
    first, is_unknown = cause or stock.version + 1, stock.value is None
    window, searches, adjustments = list[Booked](), list[_Search](), defaultdict[int, list[CostAdjustment]](list)
    was_forgotten = False
    for movement in newest_first:
        is_possible = right.units >= 0 and (right.value or ZERO) >= 0 and (right.units or not right.value)
        if movement.created_at < since and movement.sequence < first and is_possible and not searches:
            break
        is_unknown = movement.value_delta is None or (
            movement.opening_value is not None and movement.leaves_known_value
        )
        was_forgotten |= movement.value_delta is not None and not movement.leaves_known_value
        booked = booked.plus(Lot(movement.delta, movement.value_delta or ZERO).negated())
        for cost in map(CostAdjustment._make, movement.late_costs):
            adjustments[cost.version].append(cost)
            first = min(first, cost.version) if cause and movement.sequence >= cause else first
        transfer_ids = [key for key in [movement.consignment_id] if key and is_transfer(key)]
        parts = flows.add_parts(
            {flow: Lot(units, value or ZERO) for flow, (units, value) in flows.split(movement, transfer_ids).items()},
            flows.sum_cost_adjustments(adjustments.pop(movement.sequence, ())),
            flows.negate(flows.sum_cost_adjustments(movement.late_costs)),
        )
        before = Lot(booked.units, None if is_unknown else booked.value)
        window.append(one := Booked(movement, before, parts, {} if movement.late_costs else parts))
        right = right.plus(flows.total(parts).negated())
        unclaimed = dict(one.standing)
        searches = [search for search in searches if _goes_on(search, one, unclaimed)]
        reverses = is_in_reach if movement.reason == MovementReason.ALREADY_SOLD else flows.is_undo_of_inflow
        if flows.total(parts).units < 0 and reverses(movement):
            value = movement.moved_value if movement.consignment_id else None
            searches.insert(0, _Search(one, Lot(-movement.delta, value)))  # the earlier one had the first choice
    is_unknown = (is_unknown or was_forgotten) and not right.value
    return Window(stock, Lot(right.units, None if is_unknown else right.value), window[::-1])


def _goes_on(search: _Search, one: Booked, unclaimed: Parts) -> bool:
    """Let a search look at a movement. One that gives up leaves its undo as it was booked."""
    search.take(one, unclaimed)
    if not search.left.units:
        search.finish()
    return bool(search.left.units) and search.undo.movement.sequence - one.movement.sequence < MAX_MOVEMENTS
