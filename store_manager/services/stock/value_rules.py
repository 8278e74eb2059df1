"""What an accepted operation does to the value of a stock. Pure functions.

`with_value` is the way in. The first case that fits an operation gives its units their value:

| Case | Its value |
|---|---|
| a replay has prepared its `undo` | what the replay has found |
| late freight, or a corrected cost | the share of the units that are still on hand |
| a recount removes units that were found for a sale | what these units brought |
| a recount finds more units | what earlier recounts took, then what the missing units took, then the average |
| a recount finds fewer units | what earlier recounts brought, then what the surplus brought, then the average |
| a revaluation | the given cost, for all units on hand |
| other units come | their own cost, else the average, else the product's cost |
| other units leave | their given value, else the average |

A *recount* is a count or a correction that only says that the stock had the wrong number of units. A `Lot` is some
units with their value. The *parts* of a movement are its lots by `Flow`, and are negative if they leave. A value of
None is unknown.

So that a mistake can be reversed at the value that it moved, a `Balance` remembers four things:

| Field | It holds | Kept by |
|---|---|---|
| `missing` | units that were written off and may turn up | `_update_missing` |
| `sold_ahead` | units that were sold although the stock did not have them | `_update_sold_ahead` |
| `found` | the surplus that no later count has confirmed | `_update_unconfirmed_surplus` |
| `recounted` | what the latest recounts have changed | `_update_reversible_recounts` |

For example, a stock has 10 units that are worth 100.00:

| Then | Units | Value | Because |
|---|---|---|---|
| 10 units come for 140.00 | 20 | 240.00 | they have their own cost |
| 5 are sold | 15 | 180.00 | they leave at the average of 12.00 |
| a count finds 12 | 12 | 144.00 | 3 are missing, and take 36.00 |
| 4 units come for 80.00 | 16 | 224.00 | they have their own cost |
| a count finds 20 | 20 | 273.68 | the 3 turn up at 36.00, and 1 is a surplus at the average of 260.00 / 19 |
| a count finds 19 | 19 | 260.00 | the surplus leaves at the 13.68 that it brought |
"""

from __future__ import annotations

from dataclasses import replace
from typing import TYPE_CHECKING

from store_manager.models.stocks import Action, MovementReason
from store_manager.money import ZERO
from store_manager.services.stock import flows, moving_average, recounts
from store_manager.services.stock.flows import Flow, Parts
from store_manager.services.stock.moving_average import Lot, Valuation, at_least_zero
from store_manager.services.stock.operations import BY_HAND, NO_UNITS, Balance, Decision, Finds, Operation, Undo

if TYPE_CHECKING:
    from decimal import Decimal

_RECOUNT_REASONS = (MovementReason.FOUND, MovementReason.CORRECTION)
"""The reasons of an adjustment that may be a recount."""


def with_value(before: Balance, decision: Decision) -> Decision:
    """Return an accepted decision with what it does to the value, and to what the balance remembers."""
    valuation, parts = _value_by_case(before, decision)
    decision = _record_valuation(before, decision, valuation)
    given_flow = decision.operation.flow
    if given_flow and not parts:
        parts = {given_flow: _signed_lot(decision.delta, valuation.moved)}
    if parts:
        decision = replace(decision, parts=parts)
    decision = _update_missing(before, decision)
    decision = _update_sold_ahead(before, decision)
    if _count_found_but_unsold(before, decision):
        return decision  # these units were no surplus, and no recount had brought them
    decision = _update_unconfirmed_surplus(before, decision)
    return _update_reversible_recounts(before, decision)


def _value_by_case(before: Balance, decision: Decision) -> tuple[Valuation, Parts | None]:
    """Value a decision by the first case that fits. The parts are None if the movement's reason tells them."""
    operation = decision.operation
    if operation.undo is not None:
        return _value_undo(before, decision, operation.undo), operation.undo.parts
    if operation.action in (Action.ADD_FREIGHT, Action.CORRECT_COST):
        return _value_late_cost(before, operation)
    if _count_found_but_unsold(before, decision):
        return _value_fewer_units(before, decision, surplus=before.sold_ahead)
    if _finds_units(decision) or _misses_units(decision):
        return _value_recount(before, decision)
    valuation = _value_units(before, operation, decision.delta)
    if operation.late_costs:  # a revaluation that corrects the counts
        return valuation, flows.sum_cost_adjustments(operation.late_costs)
    return valuation, _mark_own_cost(before, decision, valuation) or _mark_last_average(before, decision, valuation)


def _record_valuation(before: Balance, decision: Decision, valuation: Valuation) -> Decision:
    """Return a decision with the amounts that its movement stores.

    `value_delta` is the whole change of the stock's value. `correction_value` is the part of it that neither the moved
    units nor an opening value explain. If 2 units leave at 30.00 and the stock's value falls by 20.00, it is 10.00.
    """
    if before.value is None and valuation.after is None:
        return decision
    value_delta = None
    correction = None
    becomes_unknown = valuation.after is None and valuation.opening is None
    if not becomes_unknown:
        value_delta = (valuation.after or ZERO) - (before.value or ZERO)
        value_of_units = _signed_lot(decision.delta, valuation.moved).value
        if value_of_units is not None:
            correction = value_delta - value_of_units - (valuation.opening or ZERO)
    return replace(
        decision,
        after=replace(decision.after, value=valuation.after),
        value=valuation.moved,
        value_delta=value_delta,
        opening_value=valuation.opening,
        correction_value=correction or None,
    )


def _signed_lot(delta: int, moved: Decimal | None) -> Lot:
    """Return `delta` units with their value, which is negative if they leave."""
    return Lot(-delta, moved).negated() if delta < 0 else Lot(delta, moved)


# Which case an operation is.


def _is_recount(operation: Operation) -> bool:
    """Tell whether an operation only says that the stock had the wrong number of units."""
    if operation.action is Action.COUNT:
        return True
    if operation.action is not Action.ADJUST:
        return False
    has_cause = operation.finds or operation.flow or operation.unit_cost is not None
    return operation.reason in _RECOUNT_REASONS and not has_cause


def _finds_units(decision: Decision) -> bool:
    """Tell whether an operation finds units that came without a document or a cost. A count that agrees does too."""
    operation = decision.operation
    has_cost = operation.unit_cost is not None or operation.value is not None
    if decision.delta < 0 or has_cost:
        return False
    if operation.action is Action.ADJUST:
        return operation.reason in _RECOUNT_REASONS and operation.finds is None
    return operation.action is Action.COUNT or operation.finds is Finds.COUNTED_OFF


def _misses_units(decision: Decision) -> bool:
    """Tell whether a recount finds fewer units than the stock had."""
    return decision.delta < 0 and _is_recount(decision.operation)


def _count_found_but_unsold(before: Balance, decision: Decision) -> int:
    """Return how many units a recount removes that were found for a sale, and then not sold."""
    if _misses_units(decision):
        return min(-decision.delta, before.sold_ahead.units)
    return 0


def _is_trade(decision: Decision) -> bool:
    """Tell whether a decision only reserves, sells, restocks or sends away goods, or writes off damaged ones."""
    operation = decision.operation
    if decision.parts or operation.reason == MovementReason.FOUND:
        return False
    if operation.reason == MovementReason.DAMAGED:
        return True
    return operation.action not in (*BY_HAND, Action.RECEIVE, Action.RECOST)


# The value in each case.


def _value_undo(before: Balance, decision: Decision, undo: Undo) -> Valuation:
    """Give the stock the value that a replay has found. If that is unknown, the opening value is taken back."""
    moved = decision.operation.value
    forgets_value = undo.value_after is None and decision.delta <= 0
    if forgets_value and before.on_hand and before.value is not None:
        return Valuation(moved, after=None, opening=(moved or ZERO) - before.value)
    return Valuation(moved, after=undo.value_after)


def _value_late_cost(before: Balance, operation: Operation) -> tuple[Valuation, Parts]:
    """Value freight or a corrected cost of units that came earlier. It is a purchase, unless `late_costs` say more."""
    valuation = moving_average.add_freight(before.value, before.on_hand, Lot(operation.quantity, operation.value))
    parts = flows.sum_cost_adjustments(operation.late_costs)
    return valuation, parts or {Flow.PURCHASES: Lot(0, operation.value)}


def _value_units(before: Balance, operation: Operation, delta: int) -> Valuation:
    """Value a revaluation, or `delta` units that come or leave and reverse nothing."""
    given = _find_given_value(before, operation, delta)
    if operation.action is Action.REVALUE:
        return Valuation(after=given, opening=given if before.value is None else None)
    if delta <= 0:
        return moving_average.take(before.value, before.on_hand, -delta, given if delta else None)
    if given is None and not before.on_hand and operation.average:
        given = operation.average.part(delta).value
    return moving_average.add(before.value, before.on_hand, delta, given, operation.product)


def _find_given_value(before: Balance, operation: Operation, delta: int) -> Decimal | None:
    """Return what an operation says that its units are worth; None if it does not say.

    An arrival without a value comes at the product's cost, unless it joins units whose value is unknown.
    """
    product = operation.product
    if product is not None and operation.unit_cost is not None:
        units = before.on_hand if operation.action is Action.REVALUE else delta
        return moving_average.at_unit_cost(product, units, operation.unit_cost)
    is_arrival_without_value = operation.action is Action.RECEIVE and operation.value is None
    has_unvalued_units = before.on_hand and before.value is None
    if is_arrival_without_value and not has_unvalued_units:
        return moving_average.at_product_cost(product, delta)
    return operation.value


def _mark_own_cost(before: Balance, decision: Decision, valuation: Valuation) -> Parts | None:
    """Return parts for units that come at a `unit_cost` which happens to equal the stock's average; else None.

    Without stored parts, a replay would think that they came at the average, and would change their cost with it.
    """
    operation = decision.operation
    comes_at_own_cost = decision.delta > 0 and operation.unit_cost is not None
    if not comes_at_own_cost or not before.on_hand:
        return None
    came = Lot(decision.delta, valuation.moved)
    at_average = Lot(before.on_hand, before.value).part(came.units)
    if came != at_average:
        return None
    return {flows.flow_of(operation.reason, came.units): came}


def _mark_last_average(before: Balance, decision: Decision, valuation: Valuation) -> Parts | None:
    """Return parts for a delivery that comes into an empty stock at a former average, which a replay then follows."""
    operation = decision.operation
    is_delivery = operation.reason == MovementReason.RECEIVED
    if is_delivery and operation.average is not None and needs_average(before, decision):
        return {Flow.PURCHASES: Lot(decision.delta, valuation.moved)}
    return None


def _value_recount(before: Balance, decision: Decision) -> tuple[Valuation, Parts | None]:
    """Value units that were found, or are not there. They first reverse what the latest recounts have changed."""
    # A late sale corrects its count, whatever has come since.
    reversible = before.recounted or decision.operation.counted_off
    balance, reversals = _reverse_recounts(before, reversible, decision.delta)
    reversed_lot = flows.total(reversals)
    rest = replace(decision, delta=decision.delta - reversed_lot.units)
    if decision.delta >= 0 and (reversals or balance.missing.units):
        valuation, parts = _value_more_units(balance, rest)
    elif decision.delta < 0 and (reversals or balance.found.units):
        valuation, parts = _value_fewer_units(balance, rest, surplus=balance.found)
    else:  # there is nothing to reverse
        return _value_units(before, decision.operation, decision.delta), None
    moved = reversed_lot.plus(_signed_lot(rest.delta, valuation.moved)).value
    if moved is not None:
        moved = abs(moved)
    return valuation._replace(moved=moved), reversals | parts


def _reverse_recounts(before: Balance, reversible: recounts.Recounts, delta: int) -> tuple[Balance, Parts]:
    """Reverse up to `delta` units of these recounts. Return the balance afterwards, and the parts that did it."""
    balance = before
    reversals = Parts()
    for flow, lot in sorted(recounts.reverse(reversible, delta).items()):
        if lot.units > 0:
            valuation = moving_average.add(balance.value, balance.on_hand, lot.units, lot.value, product=None)
        else:
            leaving = lot.negated()
            valuation = moving_average.reverse(balance.value, balance.on_hand, leaving.units, leaving.value)
        reversals[flow] = _signed_lot(lot.units, valuation.moved)
        balance = replace(balance, on_hand=balance.on_hand + lot.units, value=valuation.after)
    missing = _add_to_missing(balance.missing, reversals)
    found = _add_to_surplus(balance.found, reversals)
    return replace(balance, missing=missing, found=found), reversals


def _value_more_units(before: Balance, decision: Decision) -> tuple[Valuation, Parts]:
    """Value units that were found. Missing ones turn up at the value that they took, and the others are a surplus."""
    operation = decision.operation
    was_missing = before.missing.part(min(decision.delta, before.missing.units))
    of_turned_up = _value_units(before, replace(operation, value=was_missing.value), was_missing.units)
    turned_up = Lot(was_missing.units, of_turned_up.moved)

    with_turned_up = replace(before, on_hand=before.on_hand + turned_up.units, value=of_turned_up.after)
    surplus_units = decision.delta - turned_up.units
    of_surplus = _value_units(with_turned_up, operation, surplus_units)
    surplus = Lot(surplus_units, of_surplus.moved)

    parts = flows.add_parts({Flow.TURNED_UP: turned_up, Flow.SURPLUSES: surplus})
    if operation.action is Action.COUNT:
        still_missing = before.missing.minus(was_missing)
        parts = flows.add_parts(parts, _match_sold_ahead_with_missing(before.sold_ahead, still_missing))
    return Valuation(turned_up.plus(surplus).value, of_surplus.after, of_turned_up.opening), parts


def _match_sold_ahead_with_missing(sold_ahead: Lot, missing: Lot) -> Parts:
    """Return the parts by which a count says that units which were sold ahead had been missing ones, and no surplus.

    If 2 units were sold ahead at 24.00 and 3 are missing at 30.00, then 2 turn up at 20.00, and the surpluses lose 2
    units and 24.00.
    """
    sold = sold_ahead.part(min(sold_ahead.units, missing.units))
    turned_up = sold if missing.value is None else missing.part(sold.units)
    return {Flow.TURNED_UP: turned_up, Flow.SURPLUSES: sold.negated()}


def _value_fewer_units(before: Balance, decision: Decision, *, surplus: Lot) -> tuple[Valuation, Parts]:
    """Value units that are not there. Those of the `surplus` leave at what they brought, and the others are a loss."""
    units = -decision.delta
    was_surplus = surplus.part(min(units, surplus.units))
    of_surplus = moving_average.reverse(before.value, before.on_hand, was_surplus.units, was_surplus.value)
    false_surplus = Lot(was_surplus.units, of_surplus.moved)

    lost_units = units - false_surplus.units
    of_loss = moving_average.take(of_surplus.after, before.on_hand - false_surplus.units, lost_units)
    loss = Lot(lost_units, of_loss.moved)

    parts = flows.negate({Flow.SURPLUSES: false_surplus, _flow_by_reason(decision): loss})
    return Valuation(false_surplus.plus(loss).value, of_loss.after), flows.add_parts(parts)


# What the balance remembers.


def _update_missing(before: Balance, decision: Decision) -> Decision:
    """Track the units that were written off and may turn up."""
    operation = decision.operation
    is_found = decision.delta > 0 and operation.reason == MovementReason.FOUND
    may_change = operation.action in BY_HAND or is_found or decision.parts
    if not may_change:
        return decision
    missing = _add_to_missing(before.missing, _parts_of(decision))
    return replace(decision, after=replace(decision.after, missing=missing))


def _add_to_missing(missing: Lot, parts: Parts) -> Lot:
    """Return what is missing after a movement. A loss adds to it, and units that turn up are taken off."""
    units, value = missing.minus(flows.total(parts, flows.ALL_MISSING))
    if units <= 0:
        return NO_UNITS
    return Lot(units, None if value is None else at_least_zero(value, places_of=value))


def _update_sold_ahead(before: Balance, decision: Decision) -> Decision:
    """Track the units that were sold although the stock did not have them. The decision also gets what it adds."""
    operation = decision.operation
    if operation.action is Action.COUNT:  # a count ends the shortage
        added = before.sold_ahead.negated()
    elif operation.finds is Finds.SOLD_AHEAD:
        added = Lot(decision.delta, _value_sold_ahead(decision))
    elif unsold := _count_found_but_unsold(before, decision):
        added = before.sold_ahead.part(unsold).negated()
    else:
        added = operation.sold_ahead
    if not (added.units or added.value):
        return decision
    total = before.sold_ahead.plus(added)
    after = replace(decision.after, sold_ahead=total if total.units else NO_UNITS)
    return replace(decision, sold_ahead=added, after=after)


def _value_sold_ahead(decision: Decision) -> Decimal | None:
    """Return what the shop owes for units that are found for a sale: nothing without any cost, as in the reports."""
    product = decision.operation.product
    has_no_cost = product is not None and product.estimated_cost is None
    return ZERO if decision.value is None and has_no_cost else decision.value


def _update_unconfirmed_surplus(before: Balance, decision: Decision) -> Decision:
    """Track the units that a recount has found and no later count has confirmed.

    If 10 units are worth 100.00 and a count finds 12, the surplus is 2 units at 20.00. If the next count finds 11, it
    is 1 unit at 10.00. If that count finds 12 again, the surplus is confirmed, and is forgotten.
    """
    operation = decision.operation
    may_change = before.found.units or operation.action in BY_HAND or operation.finds
    if not may_change:
        return decision
    parts = decision.parts or {}
    if not parts and decision.delta > 0:
        parts = {Flow.SURPLUSES: Lot(decision.delta, decision.value)}
    if confirms_surplus(operation.action, before.on_hand, decision.delta):
        found = NO_UNITS
    elif operation.undo and operation.undo.surplus_change is not None:
        found = _add_to_surplus(before.found, {Flow.SURPLUSES: Lot(0, operation.undo.surplus_change)})
    elif _changes_surplus(before, operation, parts):
        found = _add_to_surplus(before.found, parts)
    else:
        found = before.found
    return replace(decision, after=replace(decision.after, found=found))


def confirms_surplus(action: str, on_hand: int, delta: int, *, as_1_4: bool = False) -> bool:
    """Tell whether a change of the units `on_hand` ends the unconfirmed surplus.

    A count that agrees does. A revalued or empty stock no longer has the value that its surplus brought.
    With `as_1_4`, for a movement from before the upgrade to 1.5, only the count does.
    """
    if action == Action.COUNT and not delta:
        return True
    empties_stock = on_hand > 0 and on_hand + delta == 0
    return not as_1_4 and (action == Action.REVALUE or empties_stock)


def _changes_surplus(before: Balance, operation: Operation, parts: Parts) -> bool:
    """Tell whether the surpluses among an operation's parts count for the unconfirmed surplus."""
    if operation.is_undo:
        return True
    if _is_recount(operation) and not before.is_new:  # the first units of a stock are no surplus
        return True
    if operation.finds is Finds.COUNTED_OFF and before.recounted:  # it raises the latest count
        return True
    # A replay may change what the surplus is worth, but not its units.
    return operation.action is Action.RECOST and not flows.total(parts, flows.ALL_SURPLUSES).units


def _add_to_surplus(surplus: Lot, parts: Parts) -> Lot:
    """Return the surplus after a movement. One that has no units left, or a negative value, is forgotten."""
    surplus = surplus.plus(flows.total(parts, flows.ALL_SURPLUSES))
    has_negative_value = surplus.value is not None and surplus.value < 0
    return NO_UNITS if surplus.units <= 0 or has_negative_value else surplus


def _update_reversible_recounts(before: Balance, decision: Decision) -> Decision:
    """Track the changes that the next recount may reverse."""
    if not before.recounted and not _is_recount(decision.operation):
        return decision
    starts_anew = before.is_new or decision.after.value is None
    recounted = () if starts_anew else _list_reversible_recounts(before.recounted, decision)
    return replace(decision, after=replace(decision.after, recounted=recounted))


def _list_reversible_recounts(earlier: recounts.Recounts, decision: Decision) -> recounts.Recounts:
    """Return the changes that can still be reversed after a decision.

    | Decision | Reversible afterwards |
    |---|---|
    | a count that agrees, or units are sold ahead | the earlier losses, which may still turn up |
    | a recount whose parts all have a value, and go its way | the earlier changes and its own, up to `MAX_CHANGES` |
    | any other recount | none |
    | trade, such as a sale | the earlier changes |
    | anything else, such as a delivery | none |
    """
    operation = decision.operation
    parts = _parts_of(decision)
    is_agreeing_count = operation.action is Action.COUNT and not parts
    sells_ahead = operation.finds is Finds.SOLD_AHEAD and decision.delta > 0
    if is_agreeing_count or sells_ahead:
        return tuple((flow, change) for flow, change in earlier if change.units < 0)
    if _is_recount(operation) or operation.finds is Finds.COUNTED_OFF:
        if not _is_reversible(parts, decision.delta):
            return ()
        return recounts.add(earlier, parts)[-recounts.MAX_CHANGES :]
    return earlier if _is_trade(decision) else ()


def _is_reversible(parts: Parts, delta: int) -> bool:
    """Tell whether every part has a known value, and units with the sign of `delta`."""
    return all(part.value is not None and part.units * delta > 0 for part in parts.values())


def _parts_of(decision: Decision) -> Parts:
    """Return the parts of a decision that no document has caused, without empty ones."""
    parts = decision.parts or {_flow_by_reason(decision): _signed_lot(decision.delta, decision.value)}
    return flows.add_parts(parts)


def _flow_by_reason(decision: Decision) -> Flow:
    operation = decision.operation
    return flows.flow_of(operation.reason or operation.action, decision.delta)


# What the caller must read before a decision can be valued.


def needs_average(before: Balance, decision: Decision) -> bool:
    """Tell whether units without a value come into an empty stock, so that the operation must have its `average`."""
    operation = decision.operation
    fills_empty_stock = decision.delta > 0 and not before.on_hand
    return fills_empty_stock and operation.value is None and operation.unit_cost is None


def may_need_cost(before: Balance, decision: Decision) -> bool:
    """Tell whether the value of a decision may depend on the product, which its operation must then have."""
    operation = decision.operation
    if decision.delta <= 0:
        return False
    return before.on_hand == 0 or before.value is None or operation.action is Action.RECEIVE
