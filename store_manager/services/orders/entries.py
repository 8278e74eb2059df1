"""Plans the entries of an order, which are its payments and refunds, and applies those that the order has stored.

Invariant: the payments never exceed the total, and the refunds of a payment never exceed that payment. Entries are
planned from one version of the order and stored by a conditional write on that version.
"""

from __future__ import annotations

from dataclasses import dataclass, replace
from typing import TYPE_CHECKING, Any, NamedTuple

from store_manager.errors import InsufficientBalance
from store_manager.models.order_money import CORRECTION, PAYMENT, REFUND, Entry, sum_taxes
from store_manager.money import ZERO, round_to_step, share
from store_manager.services.access import callers
from store_manager.services.money import books, gift_cards, methods, pricing, shifts
from store_manager.services.orders.baskets import field_error
from store_manager.services.shop import shop

if TYPE_CHECKING:
    from collections.abc import Sequence
    from datetime import datetime
    from decimal import Decimal
    from uuid import UUID

    from store_manager.models.orders import Order
    from store_manager.models.tills import Posting

MAX_PAYMENTS = 20
"""How many payments an order can have, because every reader gets all entries."""


@dataclass(frozen=True)
class Tender:
    """A way to pay or to pay back. `gift_card` is a code; `store_credit` is the id of a customer or of an order.

    A payment without an `amount` covers what is due, as far as the tendered cash or the balance of the card goes.
    """

    method: str | None = None
    reference: str | None = None
    amount: Decimal | None = None
    tendered: Decimal | None = None
    gift_card: str | None = None
    store_credit: UUID | None = None


class Stamp(NamedTuple):
    """What the entries of one request share: the time (naive UTC), the caller, the key, the till and its shift."""

    at: datetime
    by: str | None
    step_key: str
    till: str | None
    shift: int | None

    def entry(self, order: Order, earlier: Sequence[Entry], kind: str, amount: Decimal) -> Entry:
        """Return an entry for the next version of an order that follows the `earlier` entries of the same write."""
        number = len(order.entries) + len(earlier) + 1
        return Entry(number, kind, order.head.version + 1, amount=amount, **self._asdict())


def make_stamp(at: datetime, till: str | None, step_key: str = "", *, allows_removed: bool = False) -> Stamp:
    """Return the stamp of the present request. Raises `RequestInvalid` for a till that the shop does not have."""
    if till and not allows_removed:
        shop.current(till=till)
    return Stamp(at, callers.caller_name(), step_key, till, shifts.current_number(till) if till else None)


def with_tender(entry: Entry, tender: Tender) -> Entry:
    """Return an entry with the method, the reference and the card of a tender. Raises `GiftCardNotFound`."""
    if tender.gift_card:
        card = gift_cards.get_by_code(tender.gift_card)
        method, reference, card_id = methods.GIFT_CARD, card.last4, card.card_id
    elif tender.store_credit:
        method, reference = methods.STORE_CREDIT, str(tender.store_credit)
        card_id = gift_cards.credit_id(tender.store_credit)
    else:
        cash = None if tender.tendered is None else methods.CASH
        return replace(entry, method=tender.method or cash, reference=tender.reference, tendered=tender.tendered)
    return _with_card(replace(entry, method=method, reference=tender.reference or reference), card_id)


def _with_card(entry: Entry, card_id: UUID | None) -> Entry:
    # A version never comes back, so an attempt that failed and the next one have different operations.
    return replace(entry, card_id=card_id, operation=f"{entry.version}.{entry.number}") if card_id else entry


# Payments


def plan_payment(order: Order, earlier: Sequence[Entry], tender: Tender, stamp: Stamp, place: str = "") -> Entry:
    """Return the payment that follows the `earlier` ones of the same write. `place` begins the field names in errors.

    Raises `RequestInvalid`, `GiftCardNotFound` and `InsufficientBalance`.
    """
    due = order.due - sum(one.amount for one in earlier)
    if tender.amount is not None and (tender.amount > due or (due and not tender.amount)):
        raise field_error(f"{place}amount", f"must be more than 0 and at most {due}, which is due")
    entry = with_tender(stamp.entry(order, earlier, PAYMENT, tender.amount or due), tender)
    if entry.card_id:
        balance = gift_cards.balance(entry.card_id) - sum(one.amount for one in earlier if one.card_id == entry.card_id)
        if not balance or balance < (tender.amount or 0):
            raise InsufficientBalance(f"The balance is {balance}; nothing was paid.", balance=str(balance))
        entry.amount = min(entry.amount, balance)
    elif tender.tendered is not None:
        step = shop.current().cash_step
        if step and entry.amount < due and entry.amount % step:
            raise field_error(f"{place}amount", f"must be a multiple of {step}: only the last cash payment is rounded")
        cash = pricing.pay_cash(entry.amount, tender.tendered, step, param=f"{place}tendered")
        if cash.amount < entry.amount and (tender.amount or not cash.amount):
            raise field_error(f"{place}tendered", f"must cover {entry.amount}")
        entry.amount, entry.rounding = cash.amount, cash.rounding
    entry.completes = entry.amount == due
    if not entry.completes and len(present_payments(order)) + len(earlier) + 1 >= MAX_PAYMENTS:
        raise field_error(f"{place}amount", f"must be {due}: an order has at most {MAX_PAYMENTS} payments")
    return entry


def as_sale(order: Order, payments: Sequence[Entry], **terms: Any) -> Order:
    """Return a PENDING order as a sale in one call. Its row holds the planned payments, for any process to finish."""
    return order.replace(
        terms=replace(order.terms, is_sale=True, **terms).encode(),
        entries={entry.number: entry.encode() for entry in payments},
        card_debits={entry.operation: entry.card_id for entry in payments if entry.card_id},
    )


def present_payments(order: Order) -> dict[int, Entry]:
    """Return the payments by their numbers. A payment that was corrected is represented by its last correction."""
    return {entry.payment or entry.number: entry for entry in order.entries if entry.kind in (PAYMENT, CORRECTION)}


# Refunds


def plan_refunds(
    order: Order, refund: pricing.Refund, refund_methods: Sequence[Tender], stamp: Stamp, handover: int | None = None
) -> list[Entry]:
    """Return the entries of a refund. It counts against the payments, newest first, each up to its amount.

    The money goes out by each of the `refund_methods` up to its `amount`, and the rest the way it was paid. Store
    credit goes to the order's customer, or to the order itself if it has none.
    """
    payments = present_payments(order)
    # A return without an order has no payments.
    left: dict[int | None, Decimal] = {} if payments else {None: refund.amount}
    for number, payment in reversed(payments.items()):
        left[number] = payment.amount - sum(one.amount for one in _refunds_of(order.entries, number))
    planned: list[Entry] = []
    for way in (*refund_methods, None):
        wanted = refund.amount - sum(one.amount for one in planned)
        wanted = wanted if way is None or way.amount is None else min(wanted, way.amount)
        for source, unrefunded in left.items():
            if amount := min(wanted, unrefunded):
                entry = replace(stamp.entry(order, planned, REFUND, amount), transfer=handover, payment=source)
                paid = payments.get(source or 0)
                entry = _with_way(entry, way, paid, order.head.user_id or order.head.order_id)
                entry.rounding = _round_refund(entry, paid, [*order.entries, *planned], is_chosen=way is not None)
                planned.append(entry)
                left[source] -= amount
                wanted -= amount
    for code, tax in refund.taxes.items() if planned else ():
        parts = share(tax, [entry.amount for entry in planned], order.head.currency)
        for entry, part in zip(planned, parts, strict=True):
            entry.taxes[code] = part
    return planned


def _refunds_of(known: Sequence[Entry], payment: int | None) -> list[Entry]:
    return [entry for entry in known if entry.kind == REFUND and entry.payment == payment]


def _with_way(refund: Entry, way: Tender | None, paid: Entry | None, customer: UUID) -> Entry:
    if way is not None and methods.key(way.method) == methods.STORE_CREDIT:
        way = replace(way, store_credit=customer)
    if way is not None or paid is None:
        return with_tender(refund, way or Tender())
    reference = paid.reference if paid.card_id else None
    return _with_card(replace(refund, method=paid.method, reference=reference), paid.card_id)


def _round_refund(refund: Entry, paid: Entry | None, known: Sequence[Entry], *, is_chosen: bool) -> Decimal:
    """Return the rounding of a refund. The refunds of a payment by its own method end at what was collected for it."""
    method = methods.key(refund.method)
    earlier = [one for one in _refunds_of(known, refund.payment) if methods.key(one.method) == method]
    refunded = paid_out = refund.amount + sum(one.amount for one in earlier)
    own = paid if paid is not None and methods.key(paid.method) == method else None
    is_rounded = method == methods.CASH and (is_chosen or (own is not None and own.tendered is not None))
    if is_rounded and (step := shop.current().cash_step):
        paid_out = round_to_step(refunded, step)
    if own is not None:
        paid_out = own.collected if refunded == own.amount else min(paid_out, own.collected)
    return max(paid_out + sum(one.collected for one in earlier), ZERO) - refund.amount


def plan_cancellation(order: Order, refund_methods: Sequence[Tender], stamp: Stamp) -> list[Entry]:
    """Return the refunds of all that was paid and not paid back yet. Only a fully paid order has collected taxes."""
    refunded = sum_taxes(entry.taxes for entry in order.entries)
    taxes = {} if order.due else {code: tax - refunded.get(code, ZERO) for code, tax in order.taxes.items()}
    return plan_refunds(order, pricing.Refund(order.paid - order.paid_back, taxes), refund_methods, stamp)


# What follows an entry


def debit(order: Order, payment: Entry) -> None:
    """Take a planned payment from its card, if it has one. The order must have noted the attempt. Idempotent.

    Raises `InsufficientBalance`.
    """
    if payment.card_id and payment.operation:
        gift_cards.debit(payment.card_id, payment.operation, payment.collected, order.head.order_id)


def undo_unused_debits(order: Order) -> None:
    """Give back each debit that became no payment, or keep it out if it is still on its way. Idempotent.

    The order must have moved past the version on which the attempt could have become a payment.
    """
    used = {entry.operation for entry in order.entries}
    for operation, card_id in order.head.card_debits.items():
        if operation not in used:
            gift_cards.undo_debit(card_id, operation, order.head.order_id)


def apply(order: Order) -> Posting | None:
    """Apply the entries of an unsettled order's last change to the gift cards, the till and the journal. Idempotent."""
    order_id = order.head.order_id
    for entry in order.latest_entries:
        if entry.kind == REFUND and entry.card_id and entry.operation:
            gift_cards.credit(entry.card_id, entry.operation, -entry.collected, order_id)
        for line in order.present_lines if entry.completes else ():
            if line.pricing.card_id:
                gift_cards.credit(line.pricing.card_id, f"line {line.row.line}", line.payable, order_id)
    return books.record(order)
