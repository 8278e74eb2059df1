"""Pays out the balance of a gift card or of store credit.

The debit of the card decides, and its row holds all that has to be booked. An intent is written before the debit, so
recovery books a payout whose process died.
"""

from __future__ import annotations

from dataclasses import dataclass
from decimal import Decimal
from typing import TYPE_CHECKING, NamedTuple
from uuid import UUID, uuid4

from store_manager import clocks
from store_manager.errors import GiftCardNotFound, InsufficientBalance, KeyReused, field_error
from store_manager.models.gift_cards import ACCOUNT, Card, CardOperation
from store_manager.models.order_money import Entry, EntryKind
from store_manager.money import ZERO
from store_manager.services.access import callers
from store_manager.services.money import card_bookings, gift_cards, methods, open_items, pricing, shifts
from store_manager.services.money.balance_kinds import KINDS
from store_manager.services.shop import shop

if TYPE_CHECKING:
    from store_manager.models.tills import Posting


@dataclass
class PayoutEntry(Entry):
    """The refund of a payout or the payment of a debt, with what else its receipt shows."""

    shop_version: int = 0
    debt_left: Decimal = ZERO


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
        raise field_error("method", "can't be a gift card, store credit, points or an account")
    known = gift_cards.get(card_id)
    shift = shifts.current(till) if till else None
    step = shop.current().cash_step if methods.is_cash(method) else None
    call_id = uuid4()

    def build(card: Card) -> CardOperation:
        if reason := KINDS[card.kind].no_payout:
            raise GiftCardNotFound(reason)
        most = max(min(card.balance, card.owed), ZERO)  # an unused limit is nobody's money
        if card.kind == ACCOUNT:  # neither is a write-off
            most = max(most - open_items.sum_written_off(gift_cards.history(card_id, serial=True)), ZERO)
        taken = most if amount is None else amount
        if most < taken and (most < card.balance or card.kind == ACCOUNT):
            raise InsufficientBalance(f"The shop owes this customer only {most}.", balance=str(most))
        if not taken:
            raise InsufficientBalance("There is nothing to pay out.", balance=str(most))
        if amount is None:
            gift_cards.require_as_approved(card_id)
        rounding, by = pricing.cash_out(ZERO, taken, step) - taken, callers.caller_name()
        entry = PayoutEntry(
            1,
            EntryKind.REFUND,
            1,
            clocks.now(),
            taken,
            method,
            by,
            rounding=rounding,
            till=till,
            shift=shift.shift if shift else None,
            location=shift.location if shift else None,
            operation=str(call_id),
            step_key=digest,
            shop_version=shop.current().version,
        )
        return CardOperation(amount=-taken, payout=entry.encode())

    debit, posting = card_bookings.apply_and_book(known, str(key), build)
    entry = Entry.decode(debit.payout)
    if amount not in (None, entry.amount) or (method, till, digest) != (entry.method, entry.till, entry.step_key):
        raise KeyReused("This idempotency key was used for another payout; use a new key.")
    return Payout(key, entry, posting, entry.operation != str(call_id))
