"""Voids a card: the shop no longer owes its money, and pays nothing out. The code of a gift card ends."""

from __future__ import annotations

from typing import TYPE_CHECKING
from uuid import UUID, uuid4

from store_manager.dao import gift_cards as card_rows
from store_manager.dao import orders as order_rows
from store_manager.errors import GiftCardNotFound, InsufficientBalance, KeyReused
from store_manager.models.gift_cards import NO_CODE, Card, CardAction, CardOperation, GiftCard
from store_manager.models.locations import MAIN
from store_manager.money import ZERO
from store_manager.services.access import callers
from store_manager.services.money import card_bookings, gift_cards
from store_manager.services.money.balance_kinds import KINDS
from store_manager.services.shop import locations

if TYPE_CHECKING:
    from datetime import datetime

    from store_manager.services.requests.idempotency_keys import IdempotencyKey


def void(card_id: UUID, key: IdempotencyKey | None = None, note: str | None = None) -> Card:
    """Void all that a card has, including what is held, once for each key. Return the card.

    An empty gift card can be voided too, because a refund could still reach it.

    Raises `ApprovalInvalid`, `GiftCardNotFound`, `InsufficientBalance`, `KeyReused`, and
    `OperationNotAllowed` unless the caller may work at the main location, where it is booked.
    """
    locations.require_allowed(MAIN)
    card, operation = gift_cards.get(card_id), f"void {key.resource_id if key else uuid4()}"
    if reason := KINDS[card.kind].no_void:
        raise GiftCardNotFound(reason)
    if key and (first := card_rows.find_operation(card_id, operation)):
        _require_same_void(first, key, note)
        key.mark_replayed()
    elif card.owed <= 0 and not _has_code(card):
        raise InsufficientBalance("There is nothing to void.", balance=str(card.balance))
    else:  # the holds come first, so that what a review releases meanwhile is voided with the balance
        loads = _list_held_loads(card)
        gift_cards.require_as_approved(card_id)
        for load in loads:
            _void_held(card, load, note)

    def build(present: Card) -> CardOperation:
        gift_cards.require_as_approved(card_id)
        return CardOperation(kind=CardAction.VOID, amount=-present.balance, note=note)

    without_code = {"code_id": NO_CODE} if card.is_gift_card else {}
    done = card_bookings.apply_and_book(card, operation, build, **without_code).operation
    if key:  # another request may have used the key since it was looked for
        _require_same_void(done, key, note)
    return gift_cards.get(card_id)


def end_again(card_id: UUID, operation: str, at: datetime) -> None:
    """Repeat the void of a gift card that a restore has lost, under its own key and time (naive UTC). Idempotent.

    A missing card stays missing. One that has got a new code since keeps that code, and the money that it may spend.
    """
    card = card_rows.find(card_id)
    if card is None or not card.is_gift_card:
        return
    if any(one.kind == CardAction.NEW_CODE and one.at > at for one in gift_cards.history(card_id)):
        return
    for load in _list_held_loads(card):
        if load.at <= at:
            _void_held(card, load, None)

    def build(present: Card) -> CardOperation:
        return CardOperation(kind=CardAction.VOID, amount=-present.balance, at=at, made_by=callers.SERVICE.name)

    card_bookings.apply_and_book(card, operation, build, code_id=NO_CODE)


def void_unpaid(card_id: UUID, order_id: UUID, note: str | None = None) -> Card:
    """Void only what an offline sale has loaded without payment. Return the card. Idempotent.

    Raises `GiftCardNotFound`, and `InsufficientBalance` if there is no such money, or a review has released it.
    Raises `OperationNotAllowed` unless the caller may work at the location of the sale.
    """
    card = gift_cards.get(card_id)
    if sale := order_rows.find(order_id):
        locations.require_allowed(sale.location)
    ends = [_void_held(card, load, note) for load in _list_held_loads(card) if load.order_id == order_id]
    if not any(one.kind == CardAction.VOID for one in ends):
        raise InsufficientBalance("The card holds no unpaid money of this sale.", balance=str(card.balance))
    return gift_cards.get(card_id)


def _has_code(card: Card) -> bool:
    return card.is_gift_card and not gift_cards.is_voided(card)


def _require_same_void(first: CardOperation, key: IdempotencyKey, note: str | None) -> None:
    key.require_same_caller(first.made_by)
    if first.note != note:
        raise KeyReused("This idempotency key was used for another void; use a new key.")


def _list_held_loads(card: Card) -> list[CardOperation]:
    if not isinstance(card, GiftCard):
        return []
    return [one for one in gift_cards.history(card.card_id) if (one.held or ZERO) > 0]


def _void_held(card: Card, load: CardOperation, note: str | None) -> CardOperation:
    """Return what has ended the hold of a load: this void, an earlier one, or the review of the sale."""
    sale = order_rows.find(load.order_id)
    location = sale.terms.location if sale else None
    end = CardOperation(
        kind=CardAction.VOID, amount=ZERO, held=-load.held, order_id=load.order_id, note=note, location=location
    )
    return card_bookings.apply_and_book(card, gift_cards.end_of_hold(load.operation), lambda _: end).operation
