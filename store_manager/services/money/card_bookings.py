"""Books what a card decides without an order: payouts, voids and opening balances.

The operation of the card decides, and its row holds all that has to be booked. An intent is written before it, so
recovery books an operation whose process died.
"""

from __future__ import annotations

from typing import TYPE_CHECKING
from uuid import uuid4, uuid5

from store_manager.dao import gift_cards as card_rows
from store_manager.dao import intents as intent_rows
from store_manager.models.gift_cards import OPENING, VOID
from store_manager.models.journal import Figure, Figures
from store_manager.services.common import clocks, outcomes
from store_manager.services.money import bookings, books, gift_cards, payouts

if TYPE_CHECKING:
    from collections.abc import Callable
    from uuid import UUID

    from store_manager.models.gift_cards import CardOperation, GiftCard

_FIGURES = {OPENING: Figure.BALANCES_OPENED, VOID: Figure.BALANCES_VOIDED}


def booking_of(card: GiftCard, operation: CardOperation) -> bookings.Booking | None:
    """Return the booking of an operation, or None if it moves no money or its order books it."""
    if operation.payout:
        return payouts.booking_of(card, operation)
    if operation.kind not in _FIGURES or not operation.owed:
        return None
    part = f"{operation.kind.lower()} {uuid5(card.card_id, operation.operation)}"
    position = bookings.Position(operation.at, bookings.CARD, str(card.card_id), part)
    figures = Figures().add(_FIGURES[operation.kind], operation.owed, card.kind)
    return bookings.Booking(position, operation.kind, (), figures)


def list_bookings(card: GiftCard) -> list[bookings.Booking]:
    """Return all bookings of a card."""
    return list(filter(None, (booking_of(card, one) for one in card_rows.list_operations(card.card_id))))


def apply_and_book(card: GiftCard, key: str, build: Callable[[GiftCard], CardOperation]) -> CardOperation:
    """Do what `gift_cards.apply_once` does, and write the operation into the journal. Idempotent."""
    with outcomes.nothing_follows():
        intent_rows.note_intent(payouts.PAYING_OUT, card.card_id, clocks.now(), uuid4())
    operation = gift_cards.apply_once(card.card_id, key, build)
    if booking := booking_of(card, operation):
        with outcomes.unknown_at(f"/gift-cards/{card.card_id}"):
            books.record_booking(booking)
    return operation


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
