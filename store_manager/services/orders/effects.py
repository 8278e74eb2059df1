"""What an order implies for stocks, cards, tills and the journal, as values.

Settling applies the effects of the last change, a restore applies all, and the audit compares them with what is stored.
Each effect names the `version` of the order that caused it. Applying an effect twice changes nothing, except that a
stock forgets ended reservations. So settling never repeats an earlier move, and a restore first looks into the ledger.
"""

from __future__ import annotations

from dataclasses import dataclass, replace
from typing import TYPE_CHECKING, TypeAlias

from store_manager.models.gift_cards import ACCOUNT, CardOperation, PointsBalance
from store_manager.models.handovers import HandoverKind
from store_manager.models.order_money import EntryKind
from store_manager.models.order_values import value_return
from store_manager.models.orders import SALE_STATUSES, OrderStatus
from store_manager.money import ZERO
from store_manager.services.access import callers
from store_manager.services.money import bookings, books, card_bookings, gift_cards, loyalty, points
from store_manager.services.orders import sold_units, unpaid_loads
from store_manager.services.orders.baskets import FIRST_VERSION
from store_manager.services.stock import reservations
from store_manager.services.stock.operations import Action
from store_manager.services.system import upgrades

if TYPE_CHECKING:
    from collections.abc import Container, Iterator
    from datetime import datetime
    from decimal import Decimal
    from uuid import UUID

    from store_manager.models.handovers import Handover
    from store_manager.models.order_money import Entry
    from store_manager.models.orders import Order
    from store_manager.models.tills import Posting

_ACTIONS_OF_HANDOVERS: dict[str, Action] = {
    HandoverKind.HANDED_OVER: Action.HAND_OVER,
    HandoverKind.GIVEN_UP: Action.CHANGE,
}

BEFORE_THE_DECISION = 0
"""The version of an effect that a call applies before it changes the order, so that settling has nothing to do."""

UNCHANGED_AND_FULFILLED = FIRST_VERSION + 3
"""The version of an order that was only confirmed, paid and fulfilled. Each change of its items would add to it."""


@dataclass(frozen=True)
class Move:
    """An action on the stock of some products. `units` stay reserved by CHANGE and HAND_OVER, and move otherwise.

    With `is_known`, the reservations certainly hold these units, which saves reading them.
    """

    version: int
    order: Order
    action: Action
    units: dict[UUID, int]
    by: str | None
    handover: Handover | None = None
    is_known: bool = False

    def only(self, product_ids: Container[UUID]) -> Move:
        """Return the part of the move that concerns these products."""
        return replace(self, units={key: units for key, units in self.units.items() if key in product_ids})

    @property
    def location(self) -> str:
        """Where the stocks are. Only a return may go to another location than that of its order."""
        return self.handover.location if self.handover and self.action is Action.RETURN else self.order.location

    def apply(self) -> dict[UUID, Decimal]:
        """Change the stocks. Return the value that a full or partial fulfilment has taken from each, if it is known."""
        order_id, location = self.order.head.order_id, self.location
        if self.action is Action.CHANGE:
            by = self.by if self.handover else callers.caller_name()  # the order does not say who changed its items
            reservations.change(self.order.replace(version=self.version), self.units, by, location, allow_short=True)
        elif self.handover:
            items = tuple(item for item in self.handover.items if item.product_id in self.units)
            if self.action is Action.HAND_OVER:
                return reservations.hand_over(order_id, replace(self.handover, items=items), self.units, location)
            values = value_return(self.order, self.handover) if upgrades.TO_1_1.is_finished() else {}
            reservations.return_items(order_id, replace(self.handover, items=items), location, values)
        elif self.action is Action.RELEASE:
            reservations.release(order_id, self.units, self.by, location)
        elif self.action is Action.PUT_BACK:
            sold_units.put_back(self.order, self.units)
        elif self.is_known:
            return reservations.take_sold(order_id, self.units, self.by, location, self.order.sold_offline_at)
        else:
            return reservations.fulfil(order_id, self.units, self.by, location, self.order.sold_offline_at)
        return {}


@dataclass(frozen=True)
class Credit:
    """An `amount` that is added to a card's balance, negative for a payment, and what is added to its `held`."""

    version: int
    order_id: UUID
    card_id: UUID
    operation: str
    amount: Decimal
    held: Decimal = ZERO

    @property
    def key(self) -> str:
        """The key of the operation on the card."""
        return gift_cards.operation_key(self.order_id, self.operation)

    @property
    def is_forced(self) -> bool:
        """Whether it is applied whatever the balance is."""
        return isinstance(self, PointsCredit) or (
            isinstance(self, AccountCredit) and self.entry.kind != EntryKind.PAYMENT
        )

    def apply(self) -> None:
        """Change the card. Raises `InsufficientBalance`."""
        gift_cards.credit(self.card_id, self.operation, self.amount, self.order_id, self.held)


@dataclass(frozen=True, kw_only=True)
class PointsCredit(Credit):
    """A credit of a customer's points that an `entry` causes. It is never refused, even if it is negative."""

    entry: Entry

    def apply(self) -> None:
        """Change the card."""
        points.add(self.card_id, self.operation, self.amount, self.order_id, self.entry)


@dataclass(frozen=True, kw_only=True)
class AccountCredit(Credit):
    """A change of a customer's debt at the time of its `entry`. It may pass the limit, and change the write-offs."""

    entry: Entry
    owed_since: datetime | None

    @property
    def row(self) -> CardOperation:
        """The operation of the card."""
        values = {"at": self.entry.at, "made_by": self.entry.by, "owed_since": self.owed_since}
        return CardOperation(operation=self.key, amount=self.amount, order_id=self.order_id, **values)

    def apply(self) -> None:
        """Change the card."""
        gift_cards.apply_once(self.card_id, self.key, lambda _: self.row)
        card_bookings.book_recovery(self.card_id, self.key)


@dataclass(frozen=True)
class UndoDebit:
    """A debit of a card that became no payment. It is given back, or kept out if it is still on its way."""

    version: int
    order_id: UUID
    card_id: UUID
    operation: str

    def apply(self) -> None:
        """Change the card. The order must have moved past the version on which the debit could become a payment."""
        gift_cards.undo_debit(self.card_id, self.operation, self.order_id)


@dataclass(frozen=True)
class Book:
    """A booking for the journal, and for the till that took the money."""

    version: int
    booking: bookings.Booking

    def apply(self) -> Posting | None:
        """Write the booking. Returns the posting if a till took the money."""
        return books.record_booking(self.booking)


Effect: TypeAlias = Move | Credit | UndoDebit | Book


def of_last_change(order: Order) -> list[Effect]:
    """Return the effects that an unsettled order may still lack."""
    effects: list[Effect] = [*moves_of(order), *credits_of(order), *unused_debits_of(order), *books_of(order)]
    return [one for one in effects if one.version == order.head.version]


def moves_of(order: Order) -> Iterator[Move]:
    """Yield what a decided order does to the stock, oldest first. All changes of its items count as one."""
    head, handovers, is_sale = order.head, order.handovers, order.terms.is_sale
    # A return without an order has lines without units, which were never reserved.
    reserved = {key: units for key, units in order.stock_demand.items() if units or not is_sale}
    if head.status in SALE_STATUSES:
        is_latest = head.status == OrderStatus.CONFIRMED and not order.latest_entries
        version = head.version if is_latest else (handovers[0].version if handovers else head.version) - 1
        yield Move(version, order, Action.CHANGE, dict(reserved), None)
    for handover in handovers:
        if handover.kind == HandoverKind.RETURNED:
            yield Move(handover.version, order, Action.RETURN, handover.restocked, handover.by, handover)
            continue
        items = [item for item in handover.items if item.product_id in reserved]
        for item in items:
            reserved[item.product_id] -= item.quantity
        action = _ACTIONS_OF_HANDOVERS[handover.kind]
        left = {item.product_id: reserved[item.product_id] for item in items}
        yield Move(handover.version, order, action, left, handover.by, handover)
    if head.status in (OrderStatus.CANCELLED, OrderStatus.REJECTED):
        action = Action.PUT_BACK if order.takes_at_once else Action.RELEASE
        yield Move(head.version, order, action, reserved, order.name_for(head.status))
    elif head.status == OrderStatus.FULFILLED:
        is_known = is_sale or (head.version == UNCHANGED_AND_FULFILLED and not handovers)
        by = order.name_for(OrderStatus.FULFILLED)
        yield Move(_version_of_fulfilment(order), order, Action.FULFIL, reserved, by, is_known=is_known)


def _version_of_fulfilment(order: Order) -> int:
    """Return the version that fulfilled an order. It is not stored, so it is the latest one that may have done that."""
    version: int = order.head.version
    if order.takes_at_once:
        return BEFORE_THE_DECISION
    if order.terms.is_sale:
        return next((entry.version for entry in order.entries if entry.completes), BEFORE_THE_DECISION)
    return version - any(one.version == version for one in order.handovers if one.kind == HandoverKind.RETURNED)


def credits_of(order: Order) -> Iterator[Credit]:
    """Yield what a decided order adds to cards and takes from them."""
    order_id = order.head.order_id
    # Points are reversed before a refund gives any, so that nobody can spend those in between.
    for change in loyalty.list_changes(order):
        version, of_points = _version_of(order, change.entry), PointsBalance.id_for(order.head.user_id)
        yield PointsCredit(version, order_id, of_points, points.operation_of(change), change.amount, entry=change.entry)
    for entry in order.entries:
        if entry.card_id and entry.operation:
            version = BEFORE_THE_DECISION if entry.kind == EntryKind.PAYMENT else entry.version
            values = version, order_id, entry.card_id, entry.operation, -entry.collected
            if entry.card_kind == ACCOUNT:
                corrected = entry.payment if entry.kind == EntryKind.CORRECTION and entry.collected > 0 else None
                yield AccountCredit(
                    *values, entry=entry, owed_since=order.entries[corrected - 1].at if corrected else None
                )
            else:
                yield PointsCredit(*values, entry=entry) if loyalty.is_in_points(entry) else Credit(*values)
        for line in order.present_lines if entry.completes else ():
            if card_id := line.pricing.card_id:
                name, held = f"line {line.row.line}", unpaid_loads.held_of(order, line.row.line)
                yield Credit(_version_of(order, entry), order_id, card_id, name, line.payable - held, held)
                if held and order.terms.review:
                    yield Credit(order.head.version, order_id, card_id, gift_cards.end_of_hold(name), held, -held)


def unused_debits_of(order: Order) -> Iterator[UndoDebit]:
    """Yield the debits that a decided order has attempted and that none of its entries names."""
    used = {entry.operation for entry in order.entries}
    for operation, card_id in order.head.card_debits.items():
        if operation not in used:
            yield UndoDebit(order.head.version, order.head.order_id, card_id, operation)


def books_of(order: Order) -> Iterator[Book]:
    """Yield the bookings of an order's entries, oldest first, and then that of its late points."""
    for booking in (*bookings.of_order(order), *bookings.of_late_points(order)):
        yield Book(_version_of(order, booking.entries[-1]), booking)


def _version_of(order: Order, entry: Entry) -> int:
    """Return the version that added an entry. One that is not stored knows only whether it is the latest."""
    if entry.at == order.head.customer_set_at == order.head.updated_at:  # it stands for the late points
        return int(order.head.version)
    if order.head.entries:
        return entry.version
    return order.head.version if entry in order.latest_entries else BEFORE_THE_DECISION
