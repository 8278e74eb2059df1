"""Describes for the checksums what orders do to points and accounts, of which a shop may have one in every sale.

A description has the kind of the card. So the audit need not read a card to know the kind that its order expects.
"""

from __future__ import annotations

from typing import TYPE_CHECKING

from store_manager.dao import gift_cards as card_rows
from store_manager.models.gift_cards import ACCOUNT, POINTS
from store_manager.money import ZERO
from store_manager.services.orders import effects

if TYPE_CHECKING:
    from decimal import Decimal
    from uuid import UUID

    from store_manager.maintenance.audit.checksums import Checksums
    from store_manager.models.gift_cards import Card, CardOperation

ROWS_PER_PAGE = 200
"""Cassandra warns of 1,000 tombstones in a page, and the first row of a card has up to 4."""

_KINDS: dict[type[effects.Credit], str] = {effects.PointsCredit: POINTS, effects.AccountCredit: ACCOUNT}


def expect_kind(credit: effects.Credit) -> str | None:
    """Return the kind of card that a credit is for; None if only the card can tell, and the checksums lack it."""
    return _KINDS.get(type(credit))


def describe_credit(credit: effects.Credit) -> object:
    """Return the description of the operation that a credit of points or of an account needs."""
    return _describe(credit.card_id, _KINDS[type(credit)], credit.key, credit.amount, credit.held)


def is_summed(card: Card, operation: CardOperation) -> bool:
    """Tell whether the checksums compare an operation with its order."""
    return bool(operation.order_id and not operation.undone and card.kind in _KINDS.values())


def subtract_operations(checksums: Checksums, operations: list[CardOperation]) -> None:
    """Subtract those of these rows that are operations of orders on points and accounts."""
    cards = card_rows.find_many(one.card_id for one in operations if one.order_id)
    for one in operations:
        if (card := cards.get(one.card_id)) and is_summed(card, one):
            amount, held = one.amount or ZERO, one.held or ZERO
            if card.kind == POINTS:  # the balance of that moment decides how much of it is missing
                amount += held
                held = ZERO
            checksums.subtract(one.order_id, _describe(one.card_id, card.kind, one.operation, amount, held))


def _describe(card_id: UUID, kind: str, key: str, amount: Decimal, held: Decimal) -> object:
    return card_id, kind, key, amount.as_integer_ratio(), held.as_integer_ratio()
