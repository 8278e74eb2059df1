"""The business rules of stock: what an operation may change in a balance.

`unit_rules` decides the units, and `value_rules` their value. All three modules have only pure functions: no I/O and
no clock.
"""

from __future__ import annotations

from dataclasses import replace
from typing import TYPE_CHECKING

from store_manager.models.orders import FULFILMENT
from store_manager.models.stocks import MovementReason, OperationState
from store_manager.services.requests.optimistic_locking import is_expected
from store_manager.services.stock import moving_average
from store_manager.services.stock.flows import Flow
from store_manager.services.stock.moving_average import Lot
from store_manager.services.stock.operations import Action, Balance, Decision, Finds, Operation, Refusal, Reservation
from store_manager.services.stock.unit_rules import accept, decide_units
from store_manager.services.stock.value_rules import with_value

if TYPE_CHECKING:
    from collections.abc import Iterable, Mapping
    from uuid import UUID


def decide_all(
    balance: Balance, operations: Iterable[Operation], reservations: Mapping[UUID, Reservation]
) -> list[Decision]:
    """Apply operations one after another, each to the balance that the one before has left.

    A refused operation does not affect the others. One that was done before changes nothing.
    """
    known = dict(reservations)
    decisions = []
    for operation in operations:
        reservation = known.get(operation.operation_id)
        if reservation is not None and reservation.state == OperationState.DONE:
            decision = Decision(operation, balance, value=reservation.value)
        else:
            decision = decide(balance, operation, reservation)
        if decision.state is not None:
            known[operation.operation_id] = Reservation(
                decision.held, decision.state, operation.order_version, decision.value, decision.after.version
            )
        balance = decision.last
        decisions.append(decision)
    return decisions


def decide(balance: Balance, operation: Operation, reservation: Reservation | None) -> Decision:
    """Apply one operation to a balance; `reservation` is what is recorded of the operation so far."""
    if operation.expected_version is not None and not is_expected(balance.version, operation.expected_version):
        return Decision(operation, balance, Refusal.STALE)
    if reservation is None and operation.history is not None:
        if balance.drained > operation.history.max_drained:
            return Decision(operation, balance, Refusal.FORGOTTEN)
        reservation = operation.history.last
    if (units := min(operation.quantity, balance.count_written_off(operation.came_at))) > 0:
        finding = Operation(
            Action.ADJUST, operation.operation_id, units, reason=MovementReason.FOUND, made_by=operation.made_by
        )
        found = with_value(balance, accept(balance, finding, delta=units))
        correction = replace(operation, came_at=None, max_short=balance.available + units - found.after.available)
        return replace(decide(found.after, correction, reservation), reserving=found)
    decision = decide_units(balance, operation, reservation)
    if not decision.changes:
        return replace(decision, value=reservation.value) if reservation and not decision.refusal else decision
    if decision.after.on_hand < 0:
        decision = _with_lacking_found(balance, decision, -decision.after.on_hand)
    elif operation.action is Action.ADJUST and operation.finds and balance.reserved > balance.on_hand:
        # Units `for_sale` must become available, but the waiting orders would get them.
        decision = _with_lacking_found(balance, decision, balance.reserved - balance.on_hand)
    return _with_settled(with_value(decision.reserving.after if decision.reserving else balance, decision))


def _with_lacking_found(before: Balance, decision: Decision, units: int) -> Decision:
    """Let an operation, such as a handover or an undo, first find units that are not on hand. They are sold ahead."""
    operation = decision.operation
    costs = (operation.settled, Lot(-decision.delta, operation.value))
    finding = Operation(
        Action.RESERVE,
        operation.operation_id,
        units,
        finds=Finds.SOLD_AHEAD,
        reason=MovementReason.FOUND,
        order_id=operation.order_id,
        order_version=operation.order_version or FULFILMENT,
        made_by=operation.made_by,
        happened_at=operation.happened_at,
        value=next((one.part(units).value for one in costs if one.units and one.value is not None), None),
        average=operation.average,
        product=operation.product,
    )
    found = with_value(before, accept(before, finding, delta=units))
    taken = accept(found.after, operation, delta=decision.delta, reserved_delta=decision.reserved_delta)
    return replace(decision, after=taken.after, reserving=found)


def _with_settled(decision: Decision) -> Decision:
    """Take the units that were sold ahead off those that have come or were freed. They were no surplus after all."""
    operation, stock = decision.operation, decision.after
    freed = 0 if operation.finds else max(decision.delta - decision.reserved_delta, 0)
    units = min(freed + operation.sold_ahead.units, stock.sold_ahead.units, stock.on_hand)
    is_delivery = operation.action is Action.RECEIVE or operation.reason == MovementReason.RECEIVED
    if not units or not (is_delivery or stock.can_wait):
        return decision
    sold = stock.sold_ahead.part(units)
    if is_delivery:  # a replay gives the difference of the two values to the sales
        value, surplus = Lot(decision.delta, decision.value).part(units).value, sold
    else:  # released units are the found ones themselves, and others leave at the average
        brought = sold.value if operation.action is Action.RELEASE else None
        value = moving_average.reverse(stock.value, stock.on_hand, units, brought).moved
        surplus = Lot(units, value)
    taking = Operation(
        Action.SEND,
        operation.operation_id,
        reason=MovementReason.ALREADY_SOLD if is_delivery else MovementReason.SETTLED,
        order_version=operation.order_version,
        made_by=operation.made_by,
        value=value,
        sold_ahead=sold.negated(),
    )
    taken = with_value(stock, accept(stock, taking, delta=-units))
    return replace(decision, already_sold=replace(taken, parts={Flow.SURPLUSES: surplus.negated()}))
