"""Books what a card decides without an order: payouts, voids, opening balances, and payments of debts.

The operation of the card decides, and its row holds all that has to be booked. An intent is written before it, so
recovery books an operation whose process died.
"""

from __future__ import annotations

from dataclasses import replace
from typing import TYPE_CHECKING, NamedTuple
from uuid import uuid4, uuid5

from store_manager import clocks
from store_manager.dao import gift_cards as card_rows
from store_manager.dao import intents as intent_rows
from store_manager.models.changes import DEBT_PAID, IMPORT_UNDONE, IMPORTED, LIMIT_SET, PAID_OUT, VOIDED, WRITTEN_OFF
from store_manager.models.gift_cards import DEBT_PAYMENT, LIMIT, OPENING, VOID, WRITE_OFF
from store_manager.models.journal import Figure, Figures
from store_manager.models.order_money import PAYMENT, REFUND, Entry
from store_manager.money import ZERO
from store_manager.services.common import outcomes, till_notes
from store_manager.services.indexes import change_log
from store_manager.services.money import bookings, books, gift_cards

if TYPE_CHECKING:
    from collections.abc import Callable
    from uuid import UUID

    from store_manager.models.gift_cards import CardOperation, GiftCard
    from store_manager.models.tills import Posting

PAYING_OUT = "paying out"
"""The scope of the intents of payouts, voids and opening balances. Their keys are the ids of cards."""

_FIGURES = {OPENING: Figure.BALANCES_OPENED, VOID: Figure.BALANCES_VOIDED, WRITE_OFF: Figure.BALANCES_VOIDED}
_ACTIONS = {VOID: VOIDED, DEBT_PAYMENT: DEBT_PAID, WRITE_OFF: WRITTEN_OFF}


class Booked(NamedTuple):
    """An operation of a card, and its posting if a till paid the money."""

    operation: CardOperation
    posting: Posting | None


def booking_of(card: GiftCard, operation: CardOperation) -> bookings.Booking | None:
    """Return the booking of an operation, or None if it moves no money or its order books it."""
    if operation.payout:
        return booking_of_payout(card, operation)
    if operation.kind not in _FIGURES or not operation.owed:
        return None
    part = f"{operation.kind.lower()} {uuid5(card.card_id, operation.operation)}"
    position = bookings.Position(operation.at, bookings.CARD, str(card.card_id), part)
    figures = Figures().add(_FIGURES[operation.kind], operation.owed, card.kind).mark(operation.location)
    return bookings.Booking(position, operation.kind, (), figures)


def booking_of_payout(card: GiftCard, debit: CardOperation) -> bookings.Booking:
    """Return the booking of a payout: the card pays, and the same amount is refunded by another method.

    The payment of a debt is a payout in reverse.
    """
    entry = Entry.decode(debit.payout)
    kind, of_card = (bookings.PAYOUT, PAYMENT) if entry.kind == REFUND else (bookings.ACCOUNT_PAYMENT, REFUND)
    figures = bookings.sum_entries((replace(entry, kind=of_card, method=card.kind, rounding=ZERO), entry))
    position = bookings.Position(entry.at, bookings.CARD, str(card.card_id), debit.operation)
    return bookings.Booking(position, kind, (entry,), figures.mark(entry.location))


def list_bookings(card: GiftCard) -> list[bookings.Booking]:
    """Return all bookings of a card."""
    return list(filter(None, (booking_of(card, one) for one in card_rows.list_operations(card.card_id))))


def list_positions(card_id: UUID) -> list[bookings.Position]:
    """Return where the journal has the bookings of a card."""
    card = card_rows.find(card_id)
    return [one.position for one in list_bookings(card)] if card else []


def apply_and_book(card: GiftCard, key: str, build: Callable[[GiftCard], CardOperation], **values: object) -> Booked:
    """Do what `gift_cards.apply_once` does, then book the operation and list it among the changes. Idempotent."""
    with outcomes.unknown_as_unavailable():
        intent_rows.note_intent(PAYING_OUT, card.card_id, clocks.now(), uuid4())
    operation = gift_cards.apply_once(card.card_id, key, build, **values)
    till_notes.add(till_notes.CardNote(card, operation))
    booking = booking_of(card, operation)
    with outcomes.unknown_at(f"/gift-cards/{card.card_id}"):
        posting = books.record_booking(booking) if booking else None
    list_change(card, operation)
    return Booked(operation, posting)


def list_change(card: GiftCard, operation: CardOperation) -> None:
    """List an operation among the changes, if it moves money or sets a limit. `card` has the new limit."""
    amount = -operation.owed if card.account_of else operation.owed
    if operation.kind == LIMIT:
        change_log.add_card_operation(card, operation, LIMIT_SET, card.limit)
    elif amount:
        opened = IMPORTED if amount > 0 else IMPORT_UNDONE
        action = opened if operation.kind == OPENING else _ACTIONS.get(operation.kind, PAID_OUT)
        change_log.add_card_operation(card, operation, action, amount)


def finish(card_id: UUID) -> bool:
    """Write every booking of a card, for recovery. Returns false if it has to be tried again."""
    card = card_rows.find(card_id, serial=True)
    if card is None:
        return True
    if not card_rows.fence(card):  # after the fence, an operation that is still on its way fails
        return False
    for booking in list_bookings(card):
        books.record_booking(booking)
    return True
