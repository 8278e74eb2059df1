"""Books what a card decides without an order: payouts, voids and opening balances.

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
from store_manager.models.changes import IMPORT_UNDONE, IMPORTED, PAID_OUT, VOIDED
from store_manager.models.gift_cards import OPENING, VOID
from store_manager.models.journal import Figure, Figures
from store_manager.models.order_money import PAYMENT, Entry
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

_FIGURES = {OPENING: Figure.BALANCES_OPENED, VOID: Figure.BALANCES_VOIDED}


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
    """Return the booking of a payout: the card pays, and the same amount is refunded by another method."""
    refund = Entry.decode(debit.payout)
    figures = bookings.sum_entries((replace(refund, kind=PAYMENT, method=card.kind, rounding=ZERO), refund))
    position = bookings.Position(refund.at, bookings.CARD, str(card.card_id), debit.operation)
    return bookings.Booking(position, bookings.PAYOUT, (refund,), figures.mark(refund.location))


def list_bookings(card: GiftCard) -> list[bookings.Booking]:
    """Return all bookings of a card."""
    return list(filter(None, (booking_of(card, one) for one in card_rows.list_operations(card.card_id))))


def apply_and_book(card: GiftCard, key: str, build: Callable[[GiftCard], CardOperation]) -> Booked:
    """Do what `gift_cards.apply_once` does, then book the operation and list it among the changes. Idempotent."""
    with outcomes.unknown_as_unavailable():
        intent_rows.note_intent(PAYING_OUT, card.card_id, clocks.now(), uuid4())
    operation = gift_cards.apply_once(card.card_id, key, build)
    till_notes.add(till_notes.CardNote(card, operation))
    booking = booking_of(card, operation)
    if booking is None:
        return Booked(operation, None)
    with outcomes.unknown_at(f"/gift-cards/{card.card_id}"):
        posting = books.record_booking(booking)
    change_log.add_card_operation(card, operation, action_of(operation), operation.owed)
    return Booked(operation, posting)


def action_of(operation: CardOperation) -> str:
    """Return what the list of changes calls an operation."""
    if operation.kind == OPENING:
        return IMPORTED if operation.owed > 0 else IMPORT_UNDONE
    return PAID_OUT if operation.payout else VOIDED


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
