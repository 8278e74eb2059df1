"""The business rules of stock: what an operation may change in a balance.

This module and `unit_rules` have only pure functions: no I/O and no clock. `services.valuation` gives units a value.
"""

from __future__ import annotations

from typing import TYPE_CHECKING

from store_manager.models.orders import FULFILMENT
from store_manager.models.stocks import Action, MovementReason, OperationState
from store_manager.services.requests.optimistic_locking import is_expected
from store_manager.services.stock.flows import Flow
from store_manager.services.stock.operations import Balance, Decision, Finds, Operation, Refusal, Reservation
from store_manager.services.stock.unit_rules import accept, decide_units
from store_manager.utils.records import replace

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
    """Apply one operation to a balance; `reservation` is what is recorded of the operation so far.

    A decision makes up to three versions of the stock: units that it lacks are found (`reserving`), its own units move,
    and units that were sold ahead are settled (`already_sold`).
    """
    if operation.expected_version is not None and not is_expected(balance.version, operation.expected_version):
        return Decision(operation, balance, Refusal.STALE)
    if reservation is None and operation.history is not None:
        if balance.drained > operation.history.max_drained:
            return Decision(operation, balance, Refusal.FORGOTTEN)
        reservation = operation.history.last
    written_off = min(operation.quantity, balance.count_written_off(operation.came_at))
    if written_off > 0:
        return _correct_written_off_arrival(balance, operation, reservation, written_off)
    decision = decide_units(balance, operation, reservation)
    if decision.changes:
        return _complete(balance, decision)
    if reservation and not decision.refusal:  # an earlier attempt has done it
        return replace(decision, value=reservation.value)
    return decision


def _correct_written_off_arrival(
    balance: Balance, operation: Operation, reservation: Reservation | None, written_off: int
) -> Decision:
    """Take back an arrival that never came, although a count has written off some of its units since.

    These units are found first, so that they don't leave twice. They may leave again even if waiting orders got them.
    """
    finding = Operation(
        Action.ADJUST, operation.operation_id, written_off, reason=MovementReason.FOUND, made_by=operation.made_by
    )
    found = accept(balance, finding, delta=written_off)
    promised_to_orders = balance.available + written_off - found.after.available
    correction = replace(operation, came_at=None, max_short=promised_to_orders)
    return replace(decide(found.after, correction, reservation), reserving=found)


def _complete(balance: Balance, decision: Decision) -> Decision:
    """Give a decision the versions that must come before and after it."""
    lacking = _count_lacking(balance, decision)
    if lacking:
        decision = _find_lacking_first(balance, decision, lacking)
    return _settle_sold_ahead(decision)


def _count_lacking(before: Balance, decision: Decision) -> int:
    """Return how many units must be found before a decision can hold."""
    if decision.after.on_hand < 0:
        return -decision.after.on_hand
    operation = decision.operation
    if operation.action is Action.ADJUST and operation.finds:
        # Units `for_sale` must become available, but the waiting orders would get them.
        return max(before.reserved - before.on_hand, 0)
    return 0


def _find_lacking_first(before: Balance, decision: Decision, units: int) -> Decision:
    """Let an operation, such as a handover or an undo, first find units that are not on hand. They are sold ahead."""
    operation = decision.operation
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
        product=operation.product,
    )
    found = accept(before, finding, delta=units)
    taken = accept(found.after, operation, delta=decision.delta, reserved_delta=decision.reserved_delta)
    return replace(decision, after=taken.after, reserving=found)


def _settle_sold_ahead(decision: Decision) -> Decision:
    """Take the units that were sold ahead off those that have come or were freed.

    For example, 2 units were sold ahead, and then 10 come. The stock keeps 8. The units of an arrival that a count has
    already added leave by the same version, so that nobody can sell them twice.
    """
    operation = decision.operation
    units = _count_settled(decision)
    if not (units or operation.already_counted):
        return decision
    taking = Operation(
        Action.SEND,
        operation.operation_id,
        reason=_choose_settling_reason(operation),
        order_version=operation.order_version,
        made_by=operation.made_by,
        flow=Flow.SURPLUSES,
        sold_ahead=-units,
    )
    return replace(decision, already_sold=accept(decision.after, taking, delta=-units - operation.already_counted))


def _choose_settling_reason(operation: Operation) -> MovementReason:
    if operation.already_counted:
        return MovementReason.ALREADY_COUNTED
    is_delivery = operation.action is Action.RECEIVE or operation.reason == MovementReason.RECEIVED
    return MovementReason.ALREADY_SOLD if is_delivery else MovementReason.SETTLED


def _count_settled(decision: Decision) -> int:
    """Return how many units that were sold ahead a decision can settle. Units that are found for a sale settle none."""
    operation = decision.operation
    freed = 0 if operation.finds else max(decision.delta - decision.reserved_delta - operation.already_counted, 0)
    sold_ahead_again = operation.sold_ahead  # by the undo of a count
    return min(freed + sold_ahead_again, decision.after.sold_ahead, decision.after.on_hand)
