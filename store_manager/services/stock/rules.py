"""The business rules of stock: what an operation may change in a balance.

`unit_rules` decides the units, and `value_rules` their value. All three modules have only pure functions: no I/O and
no clock.
"""

from __future__ import annotations

from dataclasses import replace
from typing import TYPE_CHECKING

from store_manager.models.stocks import DONE
from store_manager.services.requests.optimistic_locking import is_expected
from store_manager.services.stock import flows
from store_manager.services.stock.flows import Flow
from store_manager.services.stock.moving_average import Lot
from store_manager.services.stock.operations import NO_UNITS, Action, Balance, Decision, Operation, Refusal, Reservation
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
        if reservation is not None and reservation.state == DONE:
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
        finding = Operation(Action.ADJUST, operation.operation_id, units, reason="FOUND", made_by=operation.made_by)
        found = with_value(balance, accept(balance, finding, delta=units))
        return replace(decide(found.after, replace(operation, came_at=None), reservation), reserving=found)
    decision = decide_units(balance, operation, reservation)
    if decision.changes:
        return _with_already_sold(with_value(balance, decision))
    return replace(decision, value=reservation.value) if reservation and not decision.refusal else decision


def _with_already_sold(decision: Decision) -> Decision:
    """Take off a delivery the units that were sold ahead. They were no surplus after all."""
    operation, stock = decision.operation, decision.after
    units = min(stock.sold_ahead.units, decision.delta)
    if units <= 0 or not (operation.action is Action.RECEIVE or operation.reason == "RECEIVED"):
        return decision
    sold, value = stock.sold_ahead.part(units), Lot(decision.delta, decision.value).part(units).value
    taking = Operation(
        Action.SEND, operation.operation_id, reason=flows.ALREADY_SOLD, made_by=operation.made_by, value=value
    )
    taken = with_value(stock, accept(stock, taking, delta=-units))
    left = stock.sold_ahead.plus(sold.negated())
    after = replace(taken.after, sold_ahead=left if left.units else NO_UNITS)
    return replace(decision, already_sold=replace(taken, after=after, parts={Flow.SURPLUSES: sold.negated()}))
