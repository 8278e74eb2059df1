"""What an operation does to the units of a stock, and when it is refused. Pure functions.

What happens to a reservation depends on the state that is recorded of it. "Done" changes nothing, and is no refusal.

| Action | Nothing recorded | HELD | FULFILLED | RELEASED or VOID |
|---|---|---|---|---|
| RESERVE, TAKE | reserves or takes, or SHORT | done | done | VOIDED |
| RELEASE | records a VOID | releases | NOT_HELD | done |
| PUT_BACK | records a VOID | releases | puts the units back | done |
| FULFIL | NOT_HELD | takes the units | done | NOT_HELD |
| CHANGE | reserves, or SHORT | reserves or releases, or SHORT | VOIDED | VOIDED |
| HAND_OVER | NOT_HELD | takes some units | NOT_HELD | NOT_HELD |

For example, 5 units are on hand and 3 of them are reserved, so 2 are available. A reservation of 3 more is refused as
SHORT. With a `max_short` of 1 it is accepted: 6 are reserved, and one of them waits for its goods.
"""

from __future__ import annotations

from store_manager.models.base import MAX_QUANTITY
from store_manager.models.stocks import Action, MovementReason, OperationState
from store_manager.services.stock import flows
from store_manager.services.stock.flows import Flow
from store_manager.services.stock.operations import BY_HAND, Balance, Decision, Finds, Operation, Refusal, Reservation
from store_manager.utils.records import replace

_CANCELLED = (OperationState.RELEASED, OperationState.VOID)


def decide_units(balance: Balance, operation: Operation, reservation: Reservation | None) -> Decision:  # noqa: C901
    """Return what an operation does to the units. The decision may take more than is there."""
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
        case Action.RETURN | Action.RECEIVE:
            decision = _receive(balance, operation)
        case Action.SEND:
            decision = _send(balance, operation)
        case Action.REVALUE | Action.ADD_FREIGHT | Action.CORRECT_COST:
            decision = accept(balance, operation, state=_state_when_done(operation))
        case Action.COUNT:
            decision = _count(balance, operation)
        case Action.ADJUST:
            decision = _change_on_hand(balance, operation, operation.quantity, refusal=Refusal.BELOW_ZERO)
    return decision


def _reserve(balance: Balance, operation: Operation, reservation: Reservation | None) -> Decision:
    if reservation is None:
        return _reserve_more(balance, operation, operation.quantity)
    if reservation.state in _CANCELLED:
        return Decision(operation, balance, Refusal.VOIDED)
    return Decision(operation, balance)


def _reserve_more(balance: Balance, operation: Operation, units: int) -> Decision:
    """Add units to a reservation, which then holds `quantity`. A sale finds those that are not on hand."""
    if units > balance.available + operation.max_short:
        return Decision(operation, balance, Refusal.SHORT)
    found = _count_units_to_find(balance, operation, units)
    if found:
        operation = replace(operation, reason=MovementReason.FOUND)
    return accept(
        balance, operation, delta=found, reserved_delta=units, state=OperationState.HELD, held=operation.quantity
    )


def _count_units_to_find(balance: Balance, operation: Operation, units: int) -> int:
    """Return how many of the units to reserve are booked as found."""
    if operation.finds is Finds.COUNTED_OFF:  # a count after the sale has taken them all off already
        return units
    if operation.finds:  # a sale takes what is on the shelf, even if it is promised
        return max(units - balance.on_hand, 0)
    return 0  # an order waits for its goods


def _release(balance: Balance, operation: Operation, reservation: Reservation | None) -> Decision:
    if reservation is None:
        # A late write of the reservation will find the VOID, and fail.
        return accept(balance, operation, state=OperationState.VOID)
    if reservation.state == OperationState.HELD:
        held = reservation.held
        return accept(balance, operation, reserved_delta=-held, state=OperationState.RELEASED, held=held)
    if reservation.state == OperationState.FULFILLED:
        return Decision(operation, balance, Refusal.NOT_HELD)
    return Decision(operation, balance)


def _fulfil(balance: Balance, operation: Operation, reservation: Reservation | None) -> Decision:
    if reservation is None or reservation.state in _CANCELLED:
        return Decision(operation, balance, Refusal.NOT_HELD)
    if reservation.state == OperationState.FULFILLED:
        return Decision(operation, balance)
    held = reservation.held
    return accept(balance, operation, delta=-held, reserved_delta=-held, state=OperationState.FULFILLED, held=held)


def _take(balance: Balance, operation: Operation, reservation: Reservation | None) -> Decision:
    """Reserve units and fulfil the reservation at once, as two versions of the stock."""
    reserving = _reserve(balance, replace(operation, action=Action.RESERVE, finds=Finds.SOLD_AHEAD), reservation)
    if not reserving.changes:
        return reserving
    new_reservation = Reservation(reserving.held, OperationState.HELD)
    taking = _fulfil(reserving.after, replace(operation, action=Action.FULFIL), new_reservation)
    return replace(taking, reserving=reserving)


def _put_back(balance: Balance, operation: Operation, reservation: Reservation | None) -> Decision:
    """Undo a taking. A later count may include its units already, so then nothing goes back: the count stands."""
    release = replace(operation, action=Action.RELEASE)
    if reservation is None or reservation.state != OperationState.FULFILLED:
        return _release(balance, release, reservation)
    was_counted_since = balance.counted > (reservation.done_version or 0)
    units = 0 if was_counted_since else reservation.held
    release = replace(release, value=reservation.value)
    return accept(balance, release, delta=units, state=OperationState.RELEASED, held=reservation.held)


def _change(balance: Balance, operation: Operation, reservation: Reservation | None) -> Decision:
    """Reserve more units or release some, until `quantity` are reserved.

    As in a partial fulfilment, a request from an earlier version of the order is ignored. A reservation that has ended
    stays ended. One that merely holds no units has not ended.
    """
    if reservation is None:
        return _reserve_more(balance, operation, operation.quantity)
    if reservation.state != OperationState.HELD:
        return Decision(operation, balance, Refusal.VOIDED)
    if _is_outdated(operation, reservation):
        return Decision(operation, balance)
    return _reserve_more(balance, operation, operation.quantity - reservation.held)


def _hand_over(balance: Balance, operation: Operation, reservation: Reservation | None) -> Decision:
    """Take units from the stock on hand until `quantity` stay reserved.

    The reservation remembers the version of the order that asked for this, and ignores earlier versions. So a
    repeated or delayed partial fulfilment changes nothing.
    """
    if reservation is None or reservation.state != OperationState.HELD:
        return Decision(operation, balance, Refusal.NOT_HELD)
    delta = operation.quantity - reservation.held
    if _is_outdated(operation, reservation) or delta > 0:
        return Decision(operation, balance)
    return accept(
        balance, operation, delta=delta, reserved_delta=delta, state=OperationState.HELD, held=operation.quantity
    )


def _is_outdated(operation: Operation, reservation: Reservation) -> bool:
    """Tell whether the reservation has already followed this version of its order, or a later one."""
    return (reservation.order_version or 0) >= (operation.order_version or 0)


def _receive(balance: Balance, operation: Operation) -> Decision:
    """Add the units of a return or an arrival. It is never refused, because its document has already noted it."""
    return accept(balance, operation, delta=operation.quantity, state=OperationState.DONE, held=operation.quantity)


def _send(balance: Balance, operation: Operation) -> Decision:
    """Take as many of the requested units as may leave, perhaps none. It is never refused."""
    may_leave = balance.available + operation.max_short
    if operation.takes_reserved:
        may_leave = max(may_leave, balance.on_hand)
    units = min(operation.quantity, may_leave)
    if units < operation.quantity:
        operation = replace(operation, value=None)  # the given value was that of all requested units
    return accept(balance, operation, delta=-units, state=OperationState.DONE, held=units)


def _count(balance: Balance, operation: Operation) -> Decision:
    return _change_on_hand(balance, operation, operation.quantity - balance.on_hand, refusal=Refusal.BELOW_RESERVED)


def _change_on_hand(balance: Balance, operation: Operation, delta: int, *, refusal: Refusal) -> Decision:
    """Add units to those on hand, or refuse with `refusal` to remove too many. Only an undo may go below zero."""
    removes_more_than_allowed = -delta > balance.available + operation.max_short
    goes_below_zero = balance.on_hand + delta < 0
    if removes_more_than_allowed or (goes_below_zero and not operation.is_undo):
        return Decision(operation, balance, refusal)
    if balance.on_hand + delta > MAX_QUANTITY:
        return Decision(operation, balance, Refusal.TOO_MUCH)
    return accept(balance, operation, delta=delta, state=_state_when_done(operation))


def _state_when_done(operation: Operation) -> OperationState | None:
    return OperationState.DONE if operation.is_remembered else None


def accept(
    balance: Balance,
    operation: Operation,
    *,
    delta: int = 0,
    reserved_delta: int = 0,
    state: OperationState | None = None,
    held: int = 0,
) -> Decision:
    """Return the decision that makes the next version of a stock. `state` and `held` are for the operation's row."""
    parts = {flow: units for flow, units in _split(balance, operation, delta).items() if units}
    turned_up = sum(units for flow, units in parts.items() if flow in flows.MAY_TURN_UP)
    sold_ahead = _count_sold_ahead(balance, operation, delta)
    after = replace(
        balance,
        missing=max(balance.missing - turned_up, 0),
        sold_ahead=balance.sold_ahead + sold_ahead,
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
        held=held,
        state=state,
        value=None if operation.order_id else operation.value,
        parts=parts,
        sold_ahead=sold_ahead,
    )


def _is_recount(operation: Operation) -> bool:
    """Tell whether an operation only says that the stock had the wrong number of units."""
    if operation.action is Action.COUNT or operation.finds is Finds.COUNTED_OFF:
        return True
    has_cause = operation.finds or operation.flow or operation.unit_cost is not None
    return operation.reason in (MovementReason.FOUND, MovementReason.CORRECTION) and not has_cause


def _split(balance: Balance, operation: Operation, delta: int) -> dict[Flow, int]:
    """Return the units of a count or an adjustment by their cause.

    Units that a recount finds are the missing ones first. Units that it lacks are first those that were found for a
    sale, and then not sold. A count also says that units which were sold ahead had been missing ones.
    """
    if operation.flow:
        missing = operation.missing_again
        return {Flow.TURNED_UP: -missing, operation.flow: delta + missing - operation.written_off}
    flow = flows.flow_of(operation.reason or operation.action, delta)
    if not _is_recount(operation):
        return {flow: delta} if operation.action in BY_HAND else {}
    if delta < 0:
        unsold = min(-delta, balance.sold_ahead)
        return {Flow.SURPLUSES: -unsold, flow: delta + unsold}
    found = delta + balance.sold_ahead if operation.action is Action.COUNT else delta
    turned_up = min(found, balance.missing)
    return {Flow.TURNED_UP: turned_up, Flow.SURPLUSES: delta - turned_up}


def _count_sold_ahead(balance: Balance, operation: Operation, delta: int) -> int:
    """Return what an operation adds to the units that were sold although the stock did not have them."""
    if operation.action is Action.COUNT:
        return -balance.sold_ahead
    if operation.finds is Finds.SOLD_AHEAD:
        return delta
    if delta < 0 and _is_recount(operation):
        return -min(-delta, balance.sold_ahead)
    return operation.sold_ahead
