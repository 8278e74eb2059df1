"""What an operation does to the units of a stock, and when it is refused. Pure functions."""

from __future__ import annotations

from dataclasses import replace

from store_manager.models.base import MAX_QUANTITY
from store_manager.models.stocks import MovementReason, OperationState
from store_manager.services.stock.operations import Action, Balance, Decision, Finds, Operation, Refusal, Reservation
from store_manager.services.stock.value_rules import with_value


def decide_units(balance: Balance, operation: Operation, reservation: Reservation | None) -> Decision:  # noqa: C901
    """Return what an operation does to the units. The decision has no value yet, and may take more than is there."""
    match operation.action:
        case Action.RESERVE:
            decision = _reserve(balance, operation, reservation)
        case Action.RELEASE:
            decision = _release(balance, operation, reservation)
        case Action.FULFIL:
            decision = _fulfil(balance, operation, reservation)
        case Action.TAKE:
            decision = _take(balance, operation, reservation)
        case Action.PUT_BACK:
            decision = _put_back(balance, operation, reservation)
        case Action.CHANGE:
            decision = _change(balance, operation, reservation)
        case Action.HAND_OVER:
            decision = _hand_over(balance, operation, reservation)
        case Action.RETURN | Action.RECEIVE:  # never refused: the order or the consignment has noted it
            decision = accept(
                balance, operation, delta=operation.quantity, state=OperationState.DONE, held=operation.quantity
            )
        case Action.SEND:
            units = min(operation.quantity, balance.available + operation.max_short)
            sending = operation if units == operation.quantity else replace(operation, value=None)  # that of all units
            decision = accept(balance, sending, delta=-units, state=OperationState.DONE, held=units)
        case Action.REVALUE | Action.ADD_FREIGHT | Action.CORRECT_COST | Action.RECOST:
            decision = accept(balance, operation, state=OperationState.DONE if operation.is_remembered else None)
        case Action.COUNT:
            decision = _count(balance, operation)
        case Action.ADJUST:
            decision = _change_on_hand(balance, operation, operation.quantity, refusal=Refusal.BELOW_ZERO)
    return decision


def _reserve(balance: Balance, operation: Operation, reservation: Reservation | None) -> Decision:
    if reservation is not None:
        has_ended = reservation.state in (OperationState.RELEASED, OperationState.VOID)
        return Decision(operation, balance, Refusal.VOIDED if has_ended else None)
    return _reserve_more(balance, operation, operation.quantity)


def _reserve_more(balance: Balance, operation: Operation, units: int) -> Decision:
    """Add units to a reservation, which then holds `quantity`. A sale finds those that are not on hand."""
    if units > balance.available + operation.max_short:
        return Decision(operation, balance, Refusal.SHORT)
    if operation.finds is Finds.COUNTED_OFF:
        found = units
    elif balance.can_wait:
        found = max(units - balance.on_hand, 0) if operation.finds else 0
    else:
        found = max(units - balance.available, 0)
    if found:
        operation = replace(operation, reason=MovementReason.FOUND, finds=operation.finds or Finds.SOLD_AHEAD)
    return accept(
        balance, operation, delta=found, reserved_delta=units, state=OperationState.HELD, held=operation.quantity
    )


def _release(balance: Balance, operation: Operation, reservation: Reservation | None) -> Decision:
    if reservation is None:
        return accept(
            balance, operation, state=OperationState.VOID
        )  # a late write of the reservation will find this and fail
    if reservation.state == OperationState.HELD:
        return accept(
            balance, operation, reserved_delta=-reservation.held, state=OperationState.RELEASED, reservation=reservation
        )
    return Decision(operation, balance, Refusal.NOT_HELD if reservation.state == OperationState.FULFILLED else None)


def _fulfil(balance: Balance, operation: Operation, reservation: Reservation | None) -> Decision:
    if reservation is None or reservation.state in (OperationState.RELEASED, OperationState.VOID):
        return Decision(operation, balance, Refusal.NOT_HELD)
    if reservation.state == OperationState.FULFILLED:
        return Decision(operation, balance)
    held = reservation.held
    return accept(
        balance, operation, delta=-held, reserved_delta=-held, state=OperationState.FULFILLED, reservation=reservation
    )


def _take(balance: Balance, operation: Operation, reservation: Reservation | None) -> Decision:
    reserving = _reserve(balance, replace(operation, action=Action.RESERVE, finds=Finds.SOLD_AHEAD), reservation)
    if not reserving.changes:
        return reserving
    reserving = with_value(balance, reserving)
    taking = _fulfil(
        reserving.after, replace(operation, action=Action.FULFIL), Reservation(reserving.held, OperationState.HELD)
    )
    return replace(taking, reserving=reserving)


def _put_back(balance: Balance, operation: Operation, reservation: Reservation | None) -> Decision:
    """Undo a taking. A later count may include its units already, so then nothing goes back: the count stands."""
    release = replace(operation, action=Action.RELEASE)
    if reservation is None or reservation.state != OperationState.FULFILLED:
        return _release(balance, release, reservation)
    units = 0 if balance.counted > (reservation.done_version or 0) else reservation.held
    release = replace(release, value=reservation.value)
    return accept(balance, release, delta=units, state=OperationState.RELEASED, reservation=reservation)


def _change(balance: Balance, operation: Operation, reservation: Reservation | None) -> Decision:
    """Reserve more units or release some, until `quantity` are reserved.

    As in a partial fulfilment, a request from an earlier version of the order is ignored. A reservation that has ended
    stays ended. One that merely holds no units has not ended.
    """
    if reservation is not None and reservation.state != OperationState.HELD:
        return Decision(operation, balance, Refusal.VOIDED)
    if reservation is not None and (reservation.order_version or 0) >= (operation.order_version or 0):
        return Decision(operation, balance)
    return _reserve_more(balance, operation, operation.quantity - (reservation.held if reservation else 0))


def _hand_over(balance: Balance, operation: Operation, reservation: Reservation | None) -> Decision:
    """Take units from the stock on hand until `quantity` stay reserved.

    The reservation remembers the version of the order that asked for this, and ignores earlier versions. So a
    repeated or delayed partial fulfilment changes nothing.
    """
    if reservation is None or reservation.state != OperationState.HELD:
        return Decision(operation, balance, Refusal.NOT_HELD)
    delta = operation.quantity - reservation.held
    if (reservation.order_version or 0) >= (operation.order_version or 0) or delta > 0:
        return Decision(operation, balance)
    after = Reservation(operation.quantity, OperationState.HELD)
    return accept(balance, operation, delta=delta, reserved_delta=delta, state=OperationState.HELD, reservation=after)


def _count(balance: Balance, operation: Operation) -> Decision:
    return _change_on_hand(balance, operation, operation.quantity - balance.on_hand, refusal=Refusal.BELOW_RESERVED)


def _change_on_hand(balance: Balance, operation: Operation, delta: int, *, refusal: Refusal) -> Decision:
    """Add units to those on hand, or refuse with `refusal` to remove too many. Only an undo may go below zero."""
    if -delta > balance.available + operation.max_short or (-delta > balance.on_hand and not operation.is_undo):
        return Decision(operation, balance, refusal)
    if balance.on_hand + delta > MAX_QUANTITY:
        return Decision(operation, balance, Refusal.TOO_MUCH)
    return accept(balance, operation, delta=delta, state=OperationState.DONE if operation.is_remembered else None)


def accept(
    balance: Balance,
    operation: Operation,
    *,
    delta: int = 0,
    reserved_delta: int = 0,
    state: str | None = None,
    held: int = 0,
    reservation: Reservation | None = None,
) -> Decision:
    """Return the decision that makes the next version of a stock."""
    after = replace(
        balance,
        on_hand=balance.on_hand + delta,
        reserved=balance.reserved + reserved_delta,
        version=balance.version + 1,
        counted=balance.version + 1 if operation.action is Action.COUNT else balance.counted,
    )
    return Decision(
        operation,
        after,
        changes=True,
        delta=delta,
        reserved_delta=reserved_delta,
        held=reservation.held if reservation else held,
        state=state,
    )
