"""The balances of gift cards, and their operations."""

from __future__ import annotations

from operator import attrgetter
from typing import TYPE_CHECKING

from store_manager.dao import conditional
from store_manager.database.queries import param, params, prepare, run_batch
from store_manager.models.gift_cards import HEAD, CardOperation, GiftCard

if TYPE_CHECKING:
    from decimal import Decimal
    from uuid import UUID

_CARD = GiftCard.objects.filter(card_id=param(), operation=HEAD)
_FIND = prepare(_CARD)
_CREATE = prepare(GiftCard.objects.if_not_exists().insert())
_CHANGE = prepare(_CARD.iff(version=param()).update(**params("balance", "version", "held", "last4", "code_id")))
_FIND_OPERATION = prepare(CardOperation.objects.filter(**params("card_id", "operation")))
_LIST_OPERATIONS = prepare(CardOperation.objects.filter(card_id=param(), operation__gt=HEAD))
_WRITE_OPERATION = prepare(CardOperation.objects.insert())

_effect_of = attrgetter("amount", "undone", "payout", "held", "import_id")


def create(card: GiftCard) -> None:
    """Write a card unless it exists.

    Consistency: LWT. Safe to send again. Partition: (card_id).
    """
    conditional.apply(lambda: _CREATE.run(card), lambda: True)


def find(card_id: UUID, *, serial: bool = False) -> GiftCard | None:
    """Return a card, or None.

    Consistency: the read level, or SERIAL when asked. Idempotent. Partition: (card_id).
    """
    return _FIND.one(card_id=card_id, level=conditional.SERIAL if serial else None)


def find_operation(card_id: UUID, operation: str) -> CardOperation | None:
    """Return an operation, or None.

    Consistency: SERIAL. Idempotent. Partition: (card_id).
    """
    return _FIND_OPERATION.one(card_id=card_id, operation=operation, level=conditional.SERIAL)


def list_operations(card_id: UUID) -> list[CardOperation]:
    """Return all operations of a card.

    Consistency: the read level. Idempotent. Partition: (card_id).
    """
    return _LIST_OPERATIONS.all(card_id=card_id)


def commit(card: GiftCard, balance: Decimal, operation: CardOperation) -> bool:
    """Write a balance and an operation if the card still has the version that was read. Return whether it had.

    The card's `held` and its code are written as `card` has them.

    Consistency: LWT on `version`. Safe to send again. Partition: (card_id).
    """
    change = _CHANGE.part(card, balance=balance, version=card.version + 1, if_version=card.version)

    def was_written() -> bool:
        found = find_operation(card.card_id, operation.operation)
        return found is not None and _effect_of(found) == _effect_of(operation)

    return conditional.apply(lambda: run_batch([change, _WRITE_OPERATION.part(operation)]), was_written)


def fence(card: GiftCard) -> bool:
    """Raise the version of a card, so that a late write fails. Return whether this call is known to have raised it.

    Consistency: LWT on `version`. Safe to send again. Partition: (card_id).
    """
    return conditional.apply(
        lambda: _CHANGE.run(card, version=card.version + 1, if_version=card.version), lambda: False
    )
