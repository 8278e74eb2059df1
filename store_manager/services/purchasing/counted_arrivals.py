"""Keeps goods from being added twice, if somebody counted them before their arrival was booked.

For example, a branch has 1 unit, and 5 come. Staff count 6, and then book the arrival. Only they know whether the count
included the 5. So the arrival is refused until it says how many of its units were `already_counted`. These units arrive
at their cost, and leave again as a correction of that count.

An order may be open for months, and counts often find a unit too many. So an old surplus asks only if it could be
most of the goods.
"""

from __future__ import annotations

from collections import Counter
from dataclasses import replace
from datetime import timedelta
from typing import TYPE_CHECKING, NamedTuple
from uuid import UUID

from store_manager import clocks
from store_manager.dao import listings as listing_rows
from store_manager.dao import stocks as stock_rows
from store_manager.errors import ArrivalMayBeCounted, field_error
from store_manager.models.stocks import Action, MovementReason
from store_manager.services.stock import balances, later_movements
from store_manager.services.stock.flows import sold_ahead_of
from store_manager.services.system import upgrades
from store_manager.utils import parallel

if TYPE_CHECKING:
    from collections.abc import Iterable, Sequence
    from datetime import datetime

    from store_manager.models.consignments import Consignment
    from store_manager.models.stocks import Stock
    from store_manager.services.purchasing.steps import Item, Plan

USUAL_BOOKING_DELAY = timedelta(days=14)
"""How long goods may be in the shop before somebody books their arrival. An earlier surplus is an old one."""


class Surplus(NamedTuple):
    """The units that counts have added, and that no arrival has explained yet. The time is when the last were found."""

    product_id: UUID
    quantity: int
    counted_at: datetime


def apply(consignment: Consignment, items: Sequence[Item], plan: Plan) -> Plan:
    """Return the plan of an arrival with the units that were already counted.

    Raises `ArrivalMayBeCounted` if an item must say that and does not, and `RequestInvalid` if it can't be true.
    """
    said = Counter[UUID]()
    for item in items:
        if item.already_counted is not None:
            said[item.product_id] += item.already_counted
    if said.total():
        upgrades.require_finished("An arrival that was already counted")
    if not upgrades.is_finished():
        return plan
    arriving = {row.product_id: row.quantity for row in plan.items if row.quantity}
    in_question = (key for key in arriving if said.get(key) != 0)
    surpluses = _find_surpluses(in_question, str(plan.location), consignment.steps[0].row.made_at)
    for number, item in enumerate(items):
        param = f"items[{number}].already_counted"
        if said[item.product_id] > arriving.get(item.product_id, 0):
            raise field_error(param, "must not be more than the units that arrive")
        if item.already_counted and item.product_id not in surpluses:
            raise field_error(param, "must be 0: no count since the dispatch has found a surplus of this product")
    unanswered = [surplus for key, surplus in surpluses.items() if key not in said and _may_be(surplus, arriving[key])]
    if unanswered:
        message = (
            "A count since the dispatch found a surplus. Say whether it included these goods; nothing has arrived."
        )
        raise ArrivalMayBeCounted(message, surpluses=list(map(_describe, unanswered)))
    return replace(plan, items=[row.replace(already_counted=said[row.product_id] or None) for row in plan.items])


def _may_be(surplus: Surplus, arriving: int) -> bool:
    """Tell whether a surplus may be these arriving units. A loss in the same count may have made it smaller."""
    is_recent = surplus.counted_at > clocks.now() - USUAL_BOOKING_DELAY
    return is_recent or 2 * surplus.quantity > arriving


def _describe(surplus: Surplus) -> dict[str, object]:
    counted_at = listing_rows.time_of(surplus.counted_at)
    return {"product_id": str(surplus.product_id), "quantity": surplus.quantity, "counted_at": counted_at}


def _find_surpluses(product_ids: Iterable[UUID], location: str, since: datetime) -> dict[UUID, Surplus]:
    """Return the surpluses that were counted after a time. Only a stock with such a count is read by itself."""
    stocks = balances.find_many(product_ids, location).values()
    moved = [stock for stock in stocks if stock.counted and stock.updated_at > since]
    counted_before = {key for key, count in stock_rows.find_last_counts(moved).items() if count.created_at <= since}
    counted_since = [stock for stock in moved if stock.stock_id not in counted_before]
    found = (surplus for _, surplus in parallel.read_each(lambda stock: _find_surplus(stock, since), counted_since))
    return {surplus.product_id: surplus for surplus in found if surplus}


def _find_surplus(stock: Stock, since: datetime) -> Surplus | None:
    _, later = later_movements.read(stock.place, since)
    units = 0
    counted_at = since
    for movement in reversed(later):
        is_count = movement.reason == Action.COUNT and movement.dated_at > since
        if is_count or movement.reason == MovementReason.ALREADY_COUNTED:
            added = movement.delta - sold_ahead_of(movement)
            units = max(units + added, 0)  # a loss takes from an earlier surplus, but not from a later one
            if added > 0:
                counted_at = movement.dated_at
    return Surplus(stock.place.product_id, units, counted_at) if units else None
