"""What a delivery has cost, after freight and corrections that came later. They name the movement that they correct."""

from __future__ import annotations

from itertools import takewhile
from typing import TYPE_CHECKING
from uuid import uuid4

from store_manager.dao import conditional
from store_manager.errors import Contended
from store_manager.models.consignments import StepAction
from store_manager.models.stocks import Action
from store_manager.money import ZERO
from store_manager.services.access import callers
from store_manager.services.stock import balances, flows
from store_manager.services.stock.flows import CostAdjustment, Flow
from store_manager.services.stock.lots import Lot, sum_lots
from store_manager.services.stock.operations import Operation
from store_manager.services.system import upgrades

if TYPE_CHECKING:
    from collections.abc import Iterable, Iterator
    from decimal import Decimal
    from uuid import UUID

    from store_manager.models.consignments import Consignment, ConsignmentRow
    from store_manager.models.stocks import Movement, Stock, StockPlace


# Deliveries without a purchase order


def find_paid(delivery: Movement, later: Iterable[Movement], *, is_at_average: bool = False) -> Decimal | None:
    """Return what a delivery has cost after these movements, oldest first; None if nobody has said.

    With `is_at_average`, the value that version 1.5.0 has stored for it is not a cost that anybody has named.
    """
    stored = flows.paid_of(delivery)
    paid = None if is_at_average else stored
    for movement in later:
        for version, flow, units, difference in movement.late_costs:
            if (version, flow, units) == (delivery.sequence, Flow.PURCHASES, 0):
                # Up to 1.5.0, a correction had only its difference to the value, which a replay may have changed.
                stored = movement.cost_named[1] if movement.cost_named else (stored or ZERO) + difference
                paid = stored if movement.reason == Action.CORRECT_COST else paid
    return paid


def read_paid(stock: Stock, delivery: Movement) -> Decimal | None:
    """Return what a delivery has cost as of a version of its stock."""
    return find_paid(delivery, _read_later(stock, delivery))


def _read_later(stock: Stock, delivery: Movement) -> list[Movement]:
    newest_first = balances.read_back(stock, since=None)
    return list(takewhile(lambda movement: movement.sequence > delivery.sequence, newest_first))[::-1]


def correct_delivery(place: StockPlace, delivery: Movement, value: Decimal | None) -> None:
    """Name what the units of an adjustment have cost, unless they were undone. Idempotent. Raises `Contended`."""
    upgrades.require_finished("Correcting a cost")
    for _ in conditional.attempts():
        stock = balances.find(*place, serial=True) or balances.get(*place)
        later = _read_later(stock, delivery)
        paid = find_paid(delivery, later)
        if paid == value or any(one.movement_id == flows.undo_id_of(delivery.movement_id) for one in later):
            return
        operation = Operation(
            Action.CORRECT_COST,
            uuid4(),
            place=place,
            made_by=callers.caller_name(),
            expected_version=stock.version,
            cost_named=Lot(delivery.delta, value),
            late_costs=(CostAdjustment(delivery.sequence, Flow.PURCHASES.value, 0, (value or ZERO) - (paid or ZERO)),),
        )
        if balances.run_together({place.product_id: operation})[place.product_id].movement:
            return
    raise Contended("Other requests keep changing the stock of this product; nothing was changed.")


# Purchase orders


def list_of_last_step(order: Consignment, item: ConsignmentRow) -> Iterator[CostAdjustment]:
    """Yield what an item of the last step adds to earlier movements.

    | The last step | It adds |
    |---|---|
    | bills freight, and has no amendments | the item's value, which the arrivals share |
    | amends a bill for freight | the difference, which the arrivals share |
    | amends an arrival | the difference, to that purchase |
    | amends a return | the difference, to what left for the supplier |
    """
    last_step = order.steps[-1]
    differences = {row.corrects: row.value for row in last_step.amendments if row.product_id == item.product_id}
    freight = ZERO if differences else item.value
    for step, earlier in order.list_items(item.product_id):
        difference = differences.get(earlier.step, ZERO)
        if step.row.action == StepAction.FREIGHT:
            freight += difference
        elif difference and step.is_outflow:
            yield CostAdjustment(earlier.stock_version, Flow.SUPPLIER_RETURNS.value, 0, -difference)
        elif difference:
            yield CostAdjustment(earlier.stock_version, Flow.PURCHASES.value, 0, difference)
    if freight:
        yield from _share_late_freight(order.list_arrivals(item.product_id), freight)


def _share_late_freight(arrivals: list[tuple[ConsignmentRow, int]], freight: Decimal) -> Iterator[CostAdjustment]:
    """Share freight among arrivals by their units. Three equal arrivals share 10.00 as 3.33, 3.34 and 3.33."""
    unshared = Lot(sum(units for _, units in arrivals), freight)
    for arrival, units in arrivals:
        share = unshared.part(units)
        yield CostAdjustment(arrival.stock_version, Flow.PURCHASES.value, 0, share.value or ZERO)
        unshared = unshared.minus(share)


def value_arrivals(order: Consignment, product_id: UUID) -> dict[int, Lot]:
    """Return the units that each arrival has kept and what they cost, by the version of its movement."""
    arrivals: dict[int, Lot] = {}
    for step in order.steps:
        for item in (item for item in step.items if item.product_id == product_id and item.quantity):
            if step.row.action == StepAction.ARRIVAL:
                arrivals[item.stock_version] = Lot(item.quantity, item.value)
            elif step.is_reversal:
                arrivals = _reverse(arrivals, order.until(item.step), item)
            elif not step.is_outflow:
                for cost in list_of_last_step(order.until(item.step), item):
                    if cost.flow == Flow.PURCHASES:
                        arrivals[cost.version] = arrivals[cost.version].plus(Lot(0, cost.value))
    return arrivals


def _reverse(arrivals: dict[int, Lot], order: Consignment, item: ConsignmentRow) -> dict[int, Lot]:
    """Return the arrivals after a reversal. What it takes beyond its share, or leaves, goes to the latest one left."""
    units = {arrival.stock_version: left for arrival, left in order.list_arrivals(item.product_id)}
    kept = {version: arrival.part(units.get(version, 0)) for version, arrival in arrivals.items()}
    share = sum_lots(arrivals.values()).minus(sum_lots(kept.values())).value or ZERO
    rest = ZERO if item.value is None else share - item.value
    for version in reversed(units or kept):
        added = max(rest, -(kept[version].value or ZERO)) if units else rest
        kept[version] = kept[version].plus(Lot(0, added))
        rest -= added
    return kept
