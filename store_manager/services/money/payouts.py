"""Pays out the balance of a gift card or of store credit.

The debit of the card decides, and its row holds all that has to be booked. An intent is written before the debit, so
recovery books a payout whose process died.
"""

from __future__ import annotations

from dataclasses import dataclass, replace
from typing import TYPE_CHECKING, NamedTuple
from uuid import UUID, uuid4

from store_manager.dao import intents as intent_rows
from store_manager.errors import InsufficientBalance, KeyReused, field_error
from store_manager.models.changes import GIFT_CARD, PAID_OUT
from store_manager.models.gift_cards import CardOperation, GiftCard
from store_manager.models.order_money import PAYMENT, REFUND, Entry
from store_manager.money import ZERO
from store_manager.services.access import approvals, callers
from store_manager.services.common import clocks, outcomes
from store_manager.services.indexes import changes
from store_manager.services.money import bookings, books, gift_cards, methods, pricing, shifts
from store_manager.services.shop import shop

if TYPE_CHECKING:
    from decimal import Decimal

    from store_manager.models.tills import Posting

PAYING_OUT = "paying out"
"""The scope of the intents of payouts, voids and opening balances. Their keys are the ids of cards."""


@dataclass
class PayoutEntry(Entry):
    """The refund of a payout, with the version of the shop's settings that its receipt shows."""

    shop_version: int = 0


class Payout(NamedTuple):
    """The refund of a payout, its posting at a till, and whether an earlier request had made it."""

    payout_id: UUID
    entry: Entry
    posting: Posting | None
    replayed: bool


def pay_out(
    card_id: UUID,
    key: UUID,
    amount: Decimal | None = None,
    method: str | None = methods.CASH,
    till: str | None = None,
    *,
    digest: str = "",
) -> Payout:
    """Pay out an amount, by default the whole balance, once for each key. Cash is rounded to the shop's step.

    `digest` identifies the request and its caller.
    Raises `ApprovalInvalid`, `GiftCardNotFound`, `InsufficientBalance`, `KeyReused`, `RequestInvalid`.
    """
    if methods.card_method(method):
        raise field_error("method", "can't be a gift card or store credit")
    known = gift_cards.get(card_id)
    shift = shifts.current_number(till) if till else None
    step = shop.current().cash_step if methods.is_cash(method) else None
    at, call_id = clocks.now(), uuid4()

    def build(card: GiftCard) -> CardOperation:
        taken = card.balance if amount is None else amount
        if not taken:
            raise InsufficientBalance("There is nothing to pay out.", balance=str(card.balance))
        if amount is None:
            approvals.require_unchanged("balance", max((one.at for one in gift_cards.history(card_id)), default=at))
        rounding, by = pricing.cash_out(ZERO, taken, step) - taken, callers.caller_name()
        entry = PayoutEntry(
            1,
            REFUND,
            1,
            at,
            taken,
            method,
            by,
            rounding=rounding,
            till=till,
            shift=shift,
            operation=str(call_id),
            step_key=digest,
            shop_version=shop.current().version,
        )
        return CardOperation(amount=-taken, payout=entry.encode())

    with outcomes.nothing_follows():
        intent_rows.note_intent(PAYING_OUT, card_id, at, call_id)
    debit = gift_cards.apply_once(card_id, str(key), build)
    entry = Entry.decode(debit.payout)
    if amount not in (None, entry.amount) or (method, till, digest) != (entry.method, entry.till, entry.step_key):
        raise KeyReused("This idempotency key was used for another payout; use a new key.")
    with outcomes.unknown_at(f"/gift-cards/{card_id}"):
        posting = books.record_booking(booking_of(known, debit))
    changes.add_money(GIFT_CARD, card_id, entry.at, PAID_OUT, made_by=entry.by, label=known.last4, amount=-entry.amount)
    return Payout(key, entry, posting, entry.operation != str(call_id))


def booking_of(card: GiftCard, debit: CardOperation) -> bookings.Booking:
    """Return the booking of a payout: the card pays, and the same amount is refunded by another method."""
    refund = Entry.decode(debit.payout)
    figures = bookings.sum_entries((replace(refund, kind=PAYMENT, method=card.kind, rounding=ZERO), refund))
    position = bookings.Position(refund.at, bookings.CARD, str(card.card_id), debit.operation)
    return bookings.Booking(position, bookings.PAYOUT, (refund,), figures)
