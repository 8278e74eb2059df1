"""The new gift card that a refund goes onto, if the card that paid was voided since.

The voided card may be in a thief's hands, so it gets no more money. The plan of the refund makes the code, and settling
creates the card. The store keeps no code, so only the response to that request has it. If that response is lost, a
manager replaces the code.
"""

from __future__ import annotations

from contextvars import ContextVar
from dataclasses import replace
from typing import TYPE_CHECKING

from store_manager.models.order_money import NEW_CARD
from store_manager.services.money import gift_cards, methods

if TYPE_CHECKING:
    from uuid import UUID

    from store_manager.models.order_money import Entry

_codes: ContextVar[dict[tuple[UUID, UUID], str] | None] = ContextVar("refund_card_codes", default=None)
"""The codes that the present request has made, by the order and the voided card."""


def avoid_voided(order_id: UUID, refund: Entry, payment: Entry) -> Entry:
    """Return a refund onto the card of its payment, or onto a new one if that was voided. It writes nothing."""
    if payment.card_id is None or payment.method != methods.GIFT_CARD:
        return refund
    if not gift_cards.was_voided_since(payment.card_id, payment.at):
        return refund
    codes = _codes.get() or {}
    code = codes.setdefault((order_id, payment.card_id), gift_cards.make_code())
    _codes.set(codes)
    return replace(
        refund, card_id=gift_cards.id_of(code), reference=code[-4:], operation=f"{refund.operation}{NEW_CARD}"
    )


def find_code(refund: Entry) -> str | None:
    """Return the code of a refund's new card, if the present request has made it."""
    codes = _codes.get() or {}
    return next((code for code in codes.values() if gift_cards.id_of(code) == refund.new_card_id), None)
