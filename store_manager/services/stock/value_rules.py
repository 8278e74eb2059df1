"""What an accepted operation does to the value of a stock. Pure functions."""

from __future__ import annotations

from dataclasses import replace
from typing import TYPE_CHECKING

from store_manager.models.stocks import MovementReason
from store_manager.money import ZERO
from store_manager.services.stock import flows, moving_average, recounts
from store_manager.services.stock.flows import Flow, Parts
from store_manager.services.stock.moving_average import Lot
from store_manager.services.stock.operations import BY_HAND, NO_UNITS, Action, Balance, Decision, Finds, Operation, Undo

if TYPE_CHECKING:
    from decimal import Decimal


def with_value(before: Balance, decision: Decision) -> Decision:
    """Return an accepted decision with what it does to the value. Every action passes here."""
    operation, delta = decision.operation, decision.delta
    parts: Parts | None = None
    if operation.undo is not None:
        valued, parts = _value_undo(before, decision, operation.undo), operation.undo.parts
    elif operation.action in (Action.ADD_FREIGHT, Action.CORRECT_COST):
        valued = moving_average.add_freight(before.value, before.on_hand, Lot(operation.quantity, operation.value))
        parts = flows.sum_cost_adjustments(operation.late_costs) or {Flow.PURCHASES: Lot(0, operation.value)}
    elif _count_unsold(before, decision):
        valued, parts = _value_not_found(replace(before, found=before.sold_ahead), decision)
    elif _finds_units(decision) or (delta < 0 and _is_recount(operation)):
        valued, parts = _value_recount(before, decision)
    else:
        valued = _value_units(before, operation, delta)
        if delta > 0 and operation.unit_cost is not None and before.on_hand and not before.is_plain:
            parts = _tell_from_average(before, operation, Lot(delta, valued.moved))
    if operation.flow and not (parts or before.is_plain):
        parts = {operation.flow: _signed(delta, valued.moved)}
    if valued.after is not None or before.value is not None:
        is_forgotten = valued.after is None and valued.opening is None
        value_delta = None if is_forgotten else (valued.after or ZERO) - (before.value or ZERO)
        own = _signed(delta, valued.moved).value
        correction = None if value_delta is None or own is None else value_delta - own - (valued.opening or ZERO)
        decision = replace(
            decision,
            after=replace(decision.after, value=valued.after),
            value=valued.moved,
            value_delta=value_delta,
            opening_value=valued.opening,
            correction_value=correction or None,
        )
    decision = _with_sold_ahead(before, _with_missing(before, replace(decision, parts=parts) if parts else decision))
    if _count_unsold(before, decision):
        return decision
    return _with_recounted(before, _with_found(before, decision))


def _tell_from_average(before: Balance, operation: Operation, came: Lot) -> Parts | None:
    """Return the flow of units whose own cost equals the average. A replay would otherwise give them another one."""
    is_equal = came == Lot(before.on_hand, before.value).part(came.units)
    return {flows.flow_of(operation.reason, came.units): came} if is_equal else None


def _signed(delta: int, moved: Decimal | None) -> Lot:
    return Lot(-delta, moved).negated() if delta < 0 else Lot(delta, moved)


def _value_units(before: Balance, operation: Operation, delta: int) -> moving_average.Valuation:
    product, given = operation.product, operation.value
    if product is not None and operation.unit_cost is not None:
        units = before.on_hand if operation.action is Action.REVALUE else delta
        given = moving_average.at_unit_cost(product, units, operation.unit_cost)
    elif given is None and operation.action is Action.RECEIVE and (before.value is not None or not before.on_hand):
        given = moving_average.at_product_cost(product, delta)
    if operation.action is Action.REVALUE:
        return moving_average.Valuation(after=given, opening=given if before.value is None else None)
    if delta > 0:
        if given is None and not before.on_hand and operation.average:
            given = operation.average.part(delta).value
        return moving_average.add(before.value, before.on_hand, delta, given, product)
    if before.is_plain and given is not None and before.value is not None:
        given = None if -delta == before.on_hand else min(given, before.value)
    return moving_average.take(before.value, before.on_hand, -delta, given if delta else None)


def _value_undo(before: Balance, decision: Decision, undo: Undo) -> moving_average.Valuation:
    moved = decision.operation.value
    if undo.value_after is None and before.value is not None and decision.delta <= 0:
        return moving_average.Valuation(moved, None, opening=(moved or ZERO) - before.value)
    return moving_average.Valuation(moved, undo.value_after)


def _finds_units(decision: Decision) -> bool:
    """Tell whether an operation finds units that came without a document or a cost."""
    operation = decision.operation
    if decision.delta < 0 or operation.unit_cost is not None or operation.value is not None:
        return False
    if operation.action is Action.ADJUST:
        return operation.reason in (MovementReason.FOUND, MovementReason.CORRECTION) and operation.finds is None
    return operation.action is Action.COUNT or operation.finds is Finds.COUNTED_OFF


def _value_recount(before: Balance, decision: Decision) -> tuple[moving_average.Valuation, Parts | None]:
    """Value units that were found, or are not there. They first reverse what the latest recounts have changed."""
    stock, back = before, Parts()
    for flow, (units, value) in sorted(recounts.reverse(before.recounted or (), decision.delta).items()):
        if units > 0:
            valued = moving_average.add(stock.value, stock.on_hand, units, value, None)
        else:
            valued = moving_average.reverse(stock.value, stock.on_hand, -units, value and -value)
        back[flow] = _signed(units, valued.moved)
        stock = replace(stock, on_hand=stock.on_hand + units, value=valued.after)
    stock = replace(stock, missing=_add_missing(stock.missing, back), found=_add_found(stock.found, back))
    rest = replace(decision, delta=decision.delta - flows.total(back).units)
    if decision.delta >= 0 and (back or stock.missing.units):
        valued, parts = _value_found(stock, rest)
    elif decision.delta < 0 and (back or stock.found.units):
        valued, parts = _value_not_found(stock, rest)
    else:
        return _value_units(before, decision.operation, decision.delta), None
    moved = flows.total(back).plus(_signed(rest.delta, valued.moved)).value
    return valued._replace(moved=moved and abs(moved)), back | parts


def _value_found(before: Balance, decision: Decision) -> tuple[moving_average.Valuation, Parts]:
    """Value units that were found. Missing ones come back at the value that left, and the others are a surplus.

    A count also shows that units which were sold ahead had been missing ones.
    """
    operation, delta = decision.operation, decision.delta
    back = before.missing.part(min(delta, before.missing.units))
    first = _value_units(before, replace(operation, value=back.value), back.units)
    between = replace(before, on_hand=before.on_hand + back.units, value=first.after)
    second = _value_units(between, operation, delta - back.units)
    turned_up, surplus = Lot(back.units, first.moved), Lot(delta - back.units, second.moved)
    valued = moving_average.Valuation(turned_up.plus(surplus).value, second.after, first.opening)
    parts = flows.add_parts({Flow.TURNED_UP: turned_up, Flow.SURPLUSES: surplus})
    if operation.action is Action.COUNT:
        rest = before.missing.plus(back.negated())
        sold = before.sold_ahead.part(min(before.sold_ahead.units, rest.units))
        moved = {Flow.TURNED_UP: sold if rest.value is None else rest.part(sold.units), Flow.SURPLUSES: sold.negated()}
        parts = flows.add_parts(parts, moved)
    return valued, parts


def _is_recount(operation: Operation) -> bool:
    """Tell whether an operation only says that the stock had the wrong number of units."""
    is_correction = operation.action is Action.ADJUST and operation.reason in (
        MovementReason.FOUND,
        MovementReason.CORRECTION,
    )
    has_cause = operation.finds or operation.flow or operation.unit_cost is not None
    return operation.action is Action.COUNT or (is_correction and not has_cause)


def _count_unsold(before: Balance, decision: Decision) -> int:
    """Return how many units a correction removes that were found for a sale, and then not sold."""
    is_correction = (
        decision.delta < 0 and decision.operation.action is Action.ADJUST and _is_recount(decision.operation)
    )
    return min(-decision.delta, before.sold_ahead.units) if is_correction else 0


def _value_not_found(before: Balance, decision: Decision) -> tuple[moving_average.Valuation, Parts]:
    """Value units that are not there. Those of a surplus leave at the value that came, and the others are a loss."""
    operation, units = decision.operation, -decision.delta
    back = before.found.part(min(units, before.found.units))
    first = moving_average.reverse(before.value, before.on_hand, back.units, back.value)
    second = moving_average.take(first.after, before.on_hand - back.units, units - back.units)
    surplus, loss = Lot(back.units, first.moved), Lot(units - back.units, second.moved)
    parts = {Flow.SURPLUSES: surplus, flows.flow_of(operation.reason or operation.action, -units): loss}
    return moving_average.Valuation(surplus.plus(loss).value, second.after), flows.add_parts(flows.negate(parts))


def _with_found(before: Balance, decision: Decision) -> Decision:
    """Return a decision whose balance has the surplus that may still be a mistake.

    A count that agrees confirms the surplus. The first units of a stock are no surplus.
    """
    operation, found = decision.operation, before.found
    if not (found.units or operation.action in BY_HAND or operation.finds):
        return decision
    own = {Flow.SURPLUSES: Lot(decision.delta, decision.value)} if decision.delta > 0 else {}
    parts = decision.parts or own
    if operation.action is Action.COUNT and not decision.delta:
        found = NO_UNITS
    elif (
        (_is_recount(operation) and not before.is_new)
        or (operation.finds is Finds.COUNTED_OFF and before.recounted)  # it raises the latest count
        or operation.is_undo
        or (operation.action is Action.RECOST and not flows.total(parts, flows.ALL_SURPLUSES).units)
    ):
        found = _add_found(found, parts)
    return replace(decision, after=replace(decision.after, found=found))


def _add_found(found: Lot, parts: Parts) -> Lot:
    found = found.plus(flows.total(parts, flows.ALL_SURPLUSES))
    return NO_UNITS if found.units <= 0 or (found.value or ZERO) < 0 else found


def _add_missing(missing: Lot, parts: Parts) -> Lot:
    units, value = missing.plus(flows.total(parts, flows.ALL_MISSING).negated())
    return Lot(units, value and max(value, value * 0)) if units > 0 else NO_UNITS


def _split(decision: Decision) -> Parts:
    """Return the parts of a decision that no document has caused, without empty ones."""
    flow = flows.flow_of(decision.operation.reason or decision.operation.action, decision.delta)
    return flows.add_parts(decision.parts or {flow: _signed(decision.delta, decision.value)})


def _with_recounted(before: Balance, decision: Decision) -> Decision:
    """Return a decision whose balance has the changes that the next recount may reverse."""
    operation, delta, recounted = decision.operation, decision.delta, before.recounted
    if recounted is None or not (recounted or _is_recount(operation)):
        return decision
    parts = _split(decision)
    if decision.after.value is None or before.is_new:
        recounted = ()
    elif (operation.action is Action.COUNT and not parts) or (operation.finds is Finds.SOLD_AHEAD and delta > 0):
        recounted = tuple((flow, part) for flow, part in recounted if part.units < 0)  # these may still turn up
    elif _is_recount(operation) or operation.finds is Finds.COUNTED_OFF:
        is_reversible = all(part.value is not None and part.units * delta > 0 for part in parts.values())
        recounted = recounts.add(recounted, parts)[-recounts.MAX_CHANGES :] if is_reversible else ()
    elif not _is_trade(decision):
        recounted = ()
    return replace(decision, after=replace(decision.after, recounted=recounted))


def _is_trade(decision: Decision) -> bool:
    """Tell whether a decision only reserves, sells, restocks or sends away goods, or writes off damaged ones."""
    action, reason = decision.operation.action, decision.operation.reason
    has_document = action not in (*BY_HAND, Action.RECEIVE, Action.RECOST) and reason != MovementReason.FOUND
    return (has_document or reason == MovementReason.DAMAGED) and not decision.parts


def _with_missing(before: Balance, decision: Decision) -> Decision:
    """Return a decision whose balance has the units that are missing."""
    operation = decision.operation
    may_change = (
        operation.action in BY_HAND
        or (decision.delta > 0 and operation.reason == MovementReason.FOUND)
        or decision.parts
    )
    if not may_change or (before.is_plain and not before.missing.units):
        return decision
    return replace(decision, after=replace(decision.after, missing=_add_missing(before.missing, _split(decision))))


def _with_sold_ahead(before: Balance, decision: Decision) -> Decision:
    """Return a decision with what it adds to the units that were sold ahead, and with their sum in its balance."""
    operation = decision.operation
    if operation.action is Action.COUNT:
        added = before.sold_ahead.negated()
    elif operation.finds is Finds.SOLD_AHEAD and not before.is_plain:
        added = Lot(decision.delta, decision.value)
    elif units := _count_unsold(before, decision):
        added = before.sold_ahead.part(units).negated()
    else:
        added = operation.sold_ahead
    if not added.units:
        return decision
    total = before.sold_ahead.plus(added)
    return replace(
        decision, sold_ahead=added, after=replace(decision.after, sold_ahead=total if total.units else NO_UNITS)
    )


def needs_average(before: Balance, decision: Decision) -> bool:
    """Tell whether units without a value come into an empty stock, so that the operation must have its `average`."""
    operation = decision.operation
    return decision.delta > 0 and not before.on_hand and operation.value is None and operation.unit_cost is None


def may_need_cost(before: Balance, decision: Decision) -> bool:
    """Tell whether the value of a decision may depend on the product, which its operation must then have."""
    operation = decision.operation
    if decision.delta <= 0:
        return False
    if before.on_hand == 0 or operation.action is Action.RECEIVE:
        return True
    return before.value is None and (operation.value is not None or bool(before.missing.units))
