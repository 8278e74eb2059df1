"""The business rules of stock: what an operation may change in a balance.

Everything here is a pure function of its arguments: no I/O and no clock.
"""

from __future__ import annotations

from dataclasses import dataclass, field, replace
from enum import StrEnum
from typing import TYPE_CHECKING

from store_manager.models.base import MAX_QUANTITY
from store_manager.models.stocks import DONE, HELD, RELEASED, VOID
from store_manager.models.stocks import FULFILLED as TAKEN
from store_manager.money import ZERO
from store_manager.services.requests.optimistic_locking import is_expected
from store_manager.services.stock import flows, moving_average, recounts
from store_manager.services.stock.flows import Flow, LateCost, Parts
from store_manager.services.stock.moving_average import Lot

if TYPE_CHECKING:
    from collections.abc import Iterable, Mapping
    from datetime import datetime
    from decimal import Decimal
    from uuid import UUID

    from store_manager.models.products import Product
    from store_manager.models.stocks import Stock, StockPlace


class Action(StrEnum):
    """What an operation does to a stock; the value is stored as the reason of its movement."""

    RESERVE = "RESERVED"
    RELEASE = "RELEASED"
    FULFIL = "FULFILLED"
    TAKE = "TAKEN"
    """Reserves and fulfils in one write, which has both movements."""
    PUT_BACK = "PUT_BACK"
    """Releases what was taken; its movement is that of a release."""
    CHANGE = "CHANGED"
    HAND_OVER = "HANDED_OVER"
    RETURN = "RETURNED"
    COUNT = "COUNTED"
    ADJUST = "ADJUSTED"
    REVALUE = "REVALUED"
    SEND = "SENT"
    RECEIVE = "ARRIVED"
    ADD_FREIGHT = "FREIGHT"
    """Adds `value` for `quantity` units that came earlier, as far as that many are still on hand."""
    CORRECT_COST = "COST"
    """Does the same, and the value may be negative."""
    RECOST = "RECOSTED"
    """Books what a replay has found: its `undo` has the parts and the value."""


BY_HAND = (Action.COUNT, Action.ADJUST, Action.REVALUE)
"""What a person does to a stock directly, without an order or a consignment."""


NO_UNITS = Lot()


@dataclass(frozen=True)
class Undo:
    """What a replay adds to each flow, and the value that it gives the stock."""

    parts: Parts
    value_after: Decimal | None


class Finds(StrEnum):
    """Which units an operation books as found, because they were sold although the stock does not show them."""

    SOLD_AHEAD = "SOLD_AHEAD"  # those that the stock lacks; they will be taken off the next delivery
    COUNTED_OFF = "COUNTED_OFF"  # all its units, because a count after the sale has already taken them off


@dataclass(frozen=True)
class Operation:
    """One requested change of a product's stock.

    `quantity` is the number of units to move, the new count, or the signed adjustment. For a change or a hand-over, it
    is how many units stay reserved.
    """

    action: Action
    operation_id: UUID
    quantity: int = 0
    place: StockPlace | None = None  # may be left out at the main location
    finds: Finds | None = None  # a reservation that finds units is never short
    in_one_piece: bool = False  # exactly `quantity` units are reserved and then fulfilled, which saves the writer reads

    # What its movement records.
    order_id: UUID | None = None
    consignment_id: UUID | None = None
    reason: str | None = None
    note: str | None = None
    made_by: str | None = None
    flow: Flow | None = None  # only if the reason does not tell it
    happened_at: datetime | None = None  # of an offline sale, or a count of an earlier time

    # What keeps it from being done twice, or too late.
    expected_version: int | None = None  # the stock must have this version
    order_version: int | None = None  # the version of the order that asks for a change or a hand-over
    digest: str | None = None  # of a request with an idempotency key
    history: History | None = None  # stands in for the operation's row after a drain has deleted it

    # What its units are worth.
    value: Decimal | None = None  # of all units that move, if the caller knows it
    unit_cost: Decimal | None = None  # of a delivery or a revaluation; needs the `product`
    average: Lot | None = None  # values units that come into an empty stock, unless the writer finds an average
    product: Product | None = field(default=None, compare=False, repr=False)  # if the caller has just read it

    # What it takes back.
    is_undo: bool = False  # of a batch's line or of an arrival
    undo: Undo | None = None  # holds only for the `expected_version`
    late_costs: tuple[LateCost, ...] = ()  # what it adds to earlier movements
    came_at: int | None = None  # the stock's version after the arrival that it corrects; see `count_written_off`

    def __post_init__(self) -> None:
        """Refuse to reserve less than one unit: it would release units that other orders hold."""
        if self.action in (Action.RESERVE, Action.TAKE) and self.quantity < 1:
            raise ValueError(f"a reservation of {self.quantity} units")

    @property
    def is_remembered(self) -> bool:
        """Whether a row records the operation, so that it is done only once."""
        return self.digest is not None or self.action not in BY_HAND


@dataclass(frozen=True)
class Balance:
    """The units of a stock, and their value if it is known. A stock that was never counted has version 0.

    `counted` is the version that its last count made, and `drained` the last one that has left for the ledger.
    `missing`, `sold_ahead` and what was `found` are those of `Stock`. While servers of 1.1.0 may run, the stock
    `is_plain`: those would neither update these, nor copy the `flows` and the `correction_value` of a movement.
    While servers of 1.2.0 may run, `recounted` is None: those could not read the flows that take it back.
    """

    on_hand: int = 0
    reserved: int = 0
    version: int = 0
    value: Decimal | None = None
    counted: int = field(default=0, compare=False)
    drained: int = field(default=0, compare=False)
    missing: Lot = field(default=NO_UNITS, compare=False)
    sold_ahead: Lot = field(default=NO_UNITS, compare=False)
    found: Lot = field(default=NO_UNITS, compare=False)
    recounted: recounts.Recounts | None = field(default=(), compare=False)
    is_plain: bool = field(default=False, compare=False)

    @classmethod
    def of(cls, head: Stock | None, *, is_plain: bool = False) -> Balance:
        """Return the balance of a stock's first row, which may not exist yet."""
        if head is None:
            return cls(is_plain=is_plain)
        lots = Lot(*head.missing or ()), Lot(*head.sold_ahead or ()), Lot(*head.flows.get(Flow.SURPLUSES, ()))
        state = head.on_hand, head.reserved, head.version, head.value, head.counted or 0, head.drained
        return cls(*state, *lots, recounts.from_stored(head.flows), is_plain)

    @property
    def available(self) -> int:
        """Units that can still be sold."""
        return self.on_hand - self.reserved

    @property
    def is_new(self) -> bool:
        """Whether units that are found now would be its first ones, and no surplus."""
        return not (self.on_hand or self.counted or self.recounted)

    def count_written_off(self, came_at: int | None) -> int:
        """Return how many units of a wrong arrival, at the version `came_at`, a later count may have written off.

        A correction of that arrival finds them again before it takes them out, so that they don't leave twice.
        """
        return self.missing.units if came_at is not None and self.counted > came_at else 0


@dataclass(frozen=True)
class Reservation:
    """The recorded state of an operation, how many units it holds, and which version of its order has set that.

    `value` is that of the units that its last movement took or brought. `done_version` is the version of the stock that
    a taking made.
    """

    held: int
    state: str
    order_version: int | None = None
    value: Decimal | None = None
    done_version: int | None = None


@dataclass(frozen=True)
class History:
    """What the movements of a stock up to the version `read_until` say of an operation: its `last` state, or nothing.

    It stands for a missing row of the operation as long as the stock is not drained beyond `max_drained`.
    """

    read_until: int
    max_drained: int
    last: Reservation | None = None


class Refusal(StrEnum):
    """Why an operation was refused."""

    SHORT = "SHORT"
    VOIDED = "VOIDED"
    NOT_HELD = "NOT_HELD"
    BELOW_RESERVED = "BELOW_RESERVED"
    BELOW_ZERO = "BELOW_ZERO"
    TOO_MUCH = "TOO_MUCH"
    STALE = "STALE"
    FORGOTTEN = "FORGOTTEN"


@dataclass(frozen=True)
class Decision:
    """The result of one operation. Without a `refusal`, the operation is done, now or by an earlier attempt."""

    operation: Operation
    after: Balance
    refusal: Refusal | None = None
    changes: bool = False  # whether it makes a new version of the stock
    delta: int = 0
    reserved_delta: int = 0
    held: int = 0  # for the operation's row
    state: str | None = None  # for the operation's row; None writes no row
    value: Decimal | None = None  # of the units that it took or brought, now or earlier
    value_delta: Decimal | None = None
    opening_value: Decimal | None = None  # what it has valued the stock's other units at
    correction_value: Decimal | None = None
    parts: Parts | None = None  # its flows, if the reason does not tell them
    reserving: Decision | None = None  # the version before: a taking reserves, or a correction reverses a write-off
    already_sold: Decision | None = None  # the version after: a delivery loses the units that were sold ahead

    @property
    def last(self) -> Balance:
        """The balance after all its versions."""
        return (self.already_sold or self).after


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
        found = _with_value(balance, _accept(balance, finding, delta=units))
        return replace(decide(found.after, replace(operation, came_at=None), reservation), reserving=found)
    decision = _decide_units(balance, operation, reservation)
    if decision.changes:
        return _with_already_sold(_with_value(balance, decision))
    return replace(decision, value=reservation.value) if reservation and not decision.refusal else decision


def _decide_units(balance: Balance, operation: Operation, reservation: Reservation | None) -> Decision:  # noqa: C901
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
            decision = _accept(balance, operation, delta=operation.quantity, state=DONE, held=operation.quantity)
        case Action.SEND:
            units = min(operation.quantity, balance.available)
            sending = operation if units == operation.quantity else replace(operation, value=None)  # that of all units
            decision = _accept(balance, sending, delta=-units, state=DONE, held=units)
        case Action.REVALUE | Action.ADD_FREIGHT | Action.CORRECT_COST | Action.RECOST:
            decision = _accept(balance, operation, state=DONE if operation.is_remembered else None)
        case Action.COUNT:
            decision = _count(balance, operation)
        case Action.ADJUST:
            decision = _change_on_hand(balance, operation, operation.quantity, refusal=Refusal.BELOW_ZERO)
    return decision


def _with_value(before: Balance, decision: Decision) -> Decision:
    """Return an accepted decision with what it does to the value. Every action passes here."""
    operation, delta = decision.operation, decision.delta
    parts: Parts | None = None
    if operation.undo is not None:
        valued, parts = _value_undo(before, decision, operation.undo), operation.undo.parts
    elif operation.action in (Action.ADD_FREIGHT, Action.CORRECT_COST):
        valued = moving_average.add_freight(before.value, before.on_hand, Lot(operation.quantity, operation.value))
        parts = flows.sum_late_costs(operation.late_costs) or {Flow.PURCHASES: Lot(0, operation.value)}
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
    decision = _with_lots(before, replace(decision, parts=parts) if parts else decision)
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
        return operation.reason in ("FOUND", "CORRECTION") and operation.finds is None
    return operation.action is Action.COUNT or operation.finds is Finds.COUNTED_OFF


def _value_recount(before: Balance, decision: Decision) -> tuple[moving_average.Valuation, Parts | None]:
    """Value units that were found, or are not there. They first take back what the latest recounts have changed."""
    stock, back = before, Parts()
    for flow, (units, value) in sorted(recounts.take_back(before.recounted or (), decision.delta).items()):
        if units > 0:
            valued = moving_average.add(stock.value, stock.on_hand, units, value, None)
        else:
            valued = moving_average.take_back(stock.value, stock.on_hand, -units, value and -value)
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
    is_correction = operation.action is Action.ADJUST and operation.reason in ("FOUND", "CORRECTION")
    has_cause = operation.finds or operation.flow or operation.unit_cost is not None
    return operation.action is Action.COUNT or (is_correction and not has_cause)


def _value_not_found(before: Balance, decision: Decision) -> tuple[moving_average.Valuation, Parts]:
    """Value units that are not there. Those of a surplus leave at the value that came, and the others are a loss."""
    operation, units = decision.operation, -decision.delta
    back = before.found.part(min(units, before.found.units))
    first = moving_average.take_back(before.value, before.on_hand, back.units, back.value)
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
    """Return a decision whose balance has the changes that the next recount may take back."""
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
    """Tell whether a decision only reserves, sells, takes back or sends away goods, or writes off damaged ones."""
    action, reason = decision.operation.action, decision.operation.reason
    has_document = action not in (*BY_HAND, Action.RECEIVE, Action.RECOST) and reason != "FOUND"
    return (has_document or reason == "DAMAGED") and not decision.parts


def _with_lots(before: Balance, decision: Decision) -> Decision:
    """Return a decision whose balance has the units that are missing, and those that were sold ahead."""
    operation, delta = decision.operation, decision.delta
    is_found = delta > 0 and operation.reason == "FOUND"
    if not (operation.action in BY_HAND or is_found or decision.parts):
        return decision
    missing, sold_ahead = before.missing, before.sold_ahead
    if missing.units or not before.is_plain:
        missing = _add_missing(missing, _split(decision))
    if operation.action is Action.COUNT:
        sold_ahead = NO_UNITS
    elif is_found and operation.finds is Finds.SOLD_AHEAD and not before.is_plain:
        sold_ahead = sold_ahead.plus(Lot(delta, decision.value))
    return replace(decision, after=replace(decision.after, missing=missing, sold_ahead=sold_ahead))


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
    taken = _with_value(stock, _accept(stock, taking, delta=-units))
    left = stock.sold_ahead.plus(sold.negated())
    after = replace(taken.after, sold_ahead=left if left.units else NO_UNITS)
    return replace(decision, already_sold=replace(taken, after=after, parts={Flow.SURPLUSES: sold.negated()}))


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


def _reserve(balance: Balance, operation: Operation, reservation: Reservation | None) -> Decision:
    if reservation is not None:
        has_ended = reservation.state in (RELEASED, VOID)
        return Decision(operation, balance, Refusal.VOIDED if has_ended else None)
    units = operation.quantity
    missing = units if operation.finds is Finds.COUNTED_OFF else max(units - balance.available, 0)
    if missing and operation.finds is None:
        return Decision(operation, balance, Refusal.SHORT)
    if missing:
        operation = replace(operation, reason="FOUND")
    return _accept(balance, operation, delta=missing, reserved_delta=units, state=HELD, held=units)


def _release(balance: Balance, operation: Operation, reservation: Reservation | None) -> Decision:
    if reservation is None:
        return _accept(balance, operation, state=VOID)  # a late write of the reservation will find this and fail
    if reservation.state == HELD:
        return _accept(balance, operation, reserved_delta=-reservation.held, state=RELEASED, reservation=reservation)
    return Decision(operation, balance, Refusal.NOT_HELD if reservation.state == TAKEN else None)


def _fulfil(balance: Balance, operation: Operation, reservation: Reservation | None) -> Decision:
    if reservation is None or reservation.state in (RELEASED, VOID):
        return Decision(operation, balance, Refusal.NOT_HELD)
    if reservation.state == TAKEN:
        return Decision(operation, balance)
    held = reservation.held
    return _accept(balance, operation, delta=-held, reserved_delta=-held, state=TAKEN, reservation=reservation)


def _take(balance: Balance, operation: Operation, reservation: Reservation | None) -> Decision:
    reserving = _reserve(balance, replace(operation, action=Action.RESERVE), reservation)
    if not reserving.changes:
        return reserving
    taking = _fulfil(reserving.after, replace(operation, action=Action.FULFIL), Reservation(reserving.held, HELD))
    return replace(taking, reserving=_with_value(balance, reserving))


def _put_back(balance: Balance, operation: Operation, reservation: Reservation | None) -> Decision:
    """Undo a taking. A later count may include its units already, so then nothing goes back: the count stands."""
    release = replace(operation, action=Action.RELEASE)
    if reservation is None or reservation.state != TAKEN:
        return _release(balance, release, reservation)
    units = 0 if balance.counted > (reservation.done_version or 0) else reservation.held
    release = replace(release, value=reservation.value)
    return _accept(balance, release, delta=units, state=RELEASED, reservation=reservation)


def _change(balance: Balance, operation: Operation, reservation: Reservation | None) -> Decision:
    """Reserve more units or release some, until `quantity` are reserved.

    As in a hand-over, what an earlier version of the order has said comes too late. A reservation that has ended stays
    so; one that holds nothing has not.
    """
    if reservation is not None and reservation.state != HELD:
        return Decision(operation, balance, Refusal.VOIDED)
    if reservation is not None and (reservation.order_version or 0) >= (operation.order_version or 0):
        return Decision(operation, balance)
    more = operation.quantity - (reservation.held if reservation else 0)
    if more > balance.available:
        return Decision(operation, balance, Refusal.SHORT)
    after = Reservation(operation.quantity, HELD) if reservation else None
    return _accept(balance, operation, reserved_delta=more, state=HELD, held=operation.quantity, reservation=after)


def _hand_over(balance: Balance, operation: Operation, reservation: Reservation | None) -> Decision:
    """Take units from the stock on hand until `quantity` stay reserved.

    The reservation remembers the version of its order that has said so. What an earlier one has said comes too late, so
    a repeated or delayed hand-over changes nothing.
    """
    if reservation is None or reservation.state != HELD:
        return Decision(operation, balance, Refusal.NOT_HELD)
    delta = operation.quantity - reservation.held
    if (reservation.order_version or 0) >= (operation.order_version or 0) or delta > 0:
        return Decision(operation, balance)
    after = Reservation(operation.quantity, HELD)
    return _accept(balance, operation, delta=delta, reserved_delta=delta, state=HELD, reservation=after)


def _count(balance: Balance, operation: Operation) -> Decision:
    return _change_on_hand(balance, operation, operation.quantity - balance.on_hand, refusal=Refusal.BELOW_RESERVED)


def _change_on_hand(balance: Balance, operation: Operation, delta: int, *, refusal: Refusal) -> Decision:
    """Add units to those on hand, or refuse with `refusal` if fewer would be left than are reserved."""
    if balance.on_hand + delta < balance.reserved:
        return Decision(operation, balance, refusal)
    if balance.on_hand + delta > MAX_QUANTITY:
        return Decision(operation, balance, Refusal.TOO_MUCH)
    return _accept(balance, operation, delta=delta, state=DONE if operation.is_remembered else None)


def _accept(
    balance: Balance,
    operation: Operation,
    *,
    delta: int = 0,
    reserved_delta: int = 0,
    state: str | None = None,
    held: int = 0,
    reservation: Reservation | None = None,
) -> Decision:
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
