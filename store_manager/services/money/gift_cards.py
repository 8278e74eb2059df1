"""Gift cards and store credit.

Invariant: a balance is the sum of the card's operations that were not undone, and is never negative. One conditional
batch on the card's version writes both. Every operation has a permanent row, so a repeat after a crash changes nothing.

The store does not keep a card's code. The card's id is a digest of it.
"""

from __future__ import annotations

import hashlib
import secrets
import textwrap
import time
from operator import attrgetter
from typing import TYPE_CHECKING
from uuid import UUID, uuid5

from store_manager.dao import conditional, gift_cards
from store_manager.errors import Contended, GiftCardNotFound, InsufficientBalance
from store_manager.models.gift_cards import HEAD, CardOperation, GiftCard
from store_manager.models.orders import NUMBER_DIGITS
from store_manager.money import ZERO
from store_manager.services.access import callers
from store_manager.services.common import clocks, texts

if TYPE_CHECKING:
    from collections.abc import Callable
    from decimal import Decimal

CODE_LENGTH = 16
"""The characters of a code, which make 80 random bits."""

_AS_MEANT = str.maketrans("OIL", "011", " -")


def issue() -> tuple[GiftCard, str]:
    """Create an empty card, and return it with its code. A sale loads it, so a lost response loses no money."""
    code = "".join(secrets.choice(NUMBER_DIGITS) for _ in range(CODE_LENGTH))
    card = empty_card(id_of(code), code[-4:])
    gift_cards.create(card)
    return card, "-".join(textwrap.wrap(code, 4))


def empty_card(card_id: UUID, last4: str | None = None) -> GiftCard:
    """Return a card that has no operation yet."""
    return GiftCard(card_id=card_id, operation=HEAD, balance=ZERO, last4=last4, version=1)


def id_of(code: str) -> UUID:
    """Return the id for a code. Case, spaces, hyphens, and letters that look like 0 or 1 make no difference."""
    return UUID(bytes=hashlib.sha256(texts.identity_of(code).translate(_AS_MEANT).encode()).digest()[:16])


def credit_id(owner_id: UUID) -> UUID:
    """Return the id of the card that holds the store credit of a customer, or of an order without a customer."""
    return uuid5(owner_id, "store credit")


def get(card_id: UUID) -> GiftCard:
    """Return a card. Raises `GiftCardNotFound`."""
    card = gift_cards.find(card_id)
    if card is None:
        raise GiftCardNotFound("There is no such gift card.")
    return card


def get_by_code(code: str) -> GiftCard:
    """Return the card with this code. Raises `GiftCardNotFound`."""
    return get(id_of(code))


def get_credit(owner_id: UUID) -> GiftCard:
    """Return the store credit of a customer or an order. It is empty if nothing was ever credited."""
    return gift_cards.find(credit_id(owner_id)) or empty_card(credit_id(owner_id))


def balance(card_id: UUID) -> Decimal:
    """Return the balance of a card, or zero if it does not exist."""
    card = gift_cards.find(card_id)
    return card.balance if card else ZERO


def history(card_id: UUID) -> list[CardOperation]:
    """Return the operations that make up the balance, newest first."""
    return sorted(
        (one for one in gift_cards.list_operations(card_id) if not one.undone), key=attrgetter("at"), reverse=True
    )


def get_with_history(card_id: UUID) -> tuple[GiftCard, list[CardOperation]]:
    """Return a card with the operations of the same version. Raises `GiftCardNotFound`."""
    card = get(card_id)
    for _ in conditional.attempts():
        version, operations, card = card.version, history(card_id), get(card_id)
        if card.version == version:
            return card, operations
    raise Contended("Other requests kept changing the gift card.")


def operation_key(order_id: UUID, operation: str) -> str:
    """Return the key that an operation of an order has on the card."""
    return f"{order_id}/{operation}"


def credit(card_id: UUID, operation: str, amount: Decimal, order_id: UUID) -> None:
    """Add to the balance, once for each operation of an order. Creates the card if it does not exist."""
    apply_once(card_id, operation_key(order_id, operation), lambda _: CardOperation(amount=amount, order_id=order_id))


def debit(card_id: UUID, operation: str, amount: Decimal, order_id: UUID) -> None:
    """Take from the balance, once. Raises `InsufficientBalance`, also if the debit was undone."""
    key = operation_key(order_id, operation)
    if apply_once(card_id, key, lambda _: CardOperation(amount=-amount, order_id=order_id)).undone:
        raise InsufficientBalance("This payment took too long and was undone. The card was not charged.")


def debit_up_to(card_id: UUID, operation: str, amount: Decimal, order_id: UUID) -> Decimal:
    """Take as much of an amount as the card has, once. Return what was taken; a repeat returns the same."""
    key = operation_key(order_id, operation)
    done = apply_once(card_id, key, lambda card: CardOperation(amount=-min(amount, card.balance), order_id=order_id))
    return ZERO if done.undone else -done.amount


def undo_debit(card_id: UUID, operation: str, order_id: UUID) -> None:
    """Give a debit back. If it has not arrived, make sure that it is never applied."""
    key = operation_key(order_id, operation)
    if apply_once(card_id, key, lambda _: CardOperation(amount=ZERO, order_id=order_id, undone=True)).undone:
        return
    for pause_s in conditional.attempts():
        card, found = _read(card_id, key)
        if found is None or found.undone:
            return
        found.undone = True
        if gift_cards.commit(card, card.balance - found.amount, found):
            return
        time.sleep(pause_s)
    raise Contended("Other requests kept changing the gift card.")


def apply_once(card_id: UUID, key: str, build: Callable[[GiftCard], CardOperation]) -> CardOperation:
    """Return the operation with this key. If the card has none, build and apply it. Raises `InsufficientBalance`."""
    for pause_s in conditional.attempts():
        card, found = _read(card_id, key)
        if found is not None:
            return found
        new = build(card)
        if card.balance + new.amount < 0:
            raise InsufficientBalance(f"The card has only {card.balance} left.", balance=str(card.balance))
        new.card_id, new.operation, new.at, new.made_by = card_id, key, clocks.now(), callers.caller_name()
        if gift_cards.commit(card, card.balance + new.amount, new):
            return new
        time.sleep(pause_s)
    raise Contended("Other requests kept changing the gift card.")


def _read(card_id: UUID, key: str) -> tuple[GiftCard, CardOperation | None]:
    # The card is read first: an operation that is applied after this read changes the version, so the commit fails.
    while (card := gift_cards.find(card_id, serial=True)) is None:
        gift_cards.create(empty_card(card_id))
    return card, gift_cards.find_operation(card_id, key)
