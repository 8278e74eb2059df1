"""Plans the entries of an order, which are its payments and refunds.

Invariant: the payments never exceed the total, and the refunds of a payment never exceed that payment. Entries are
planned from one version of the order and stored by a conditional write on that version.
"""

from __future__ import annotations

from collections import defaultdict
from dataclasses import dataclass, field, replace
from typing import TYPE_CHECKING, Any, NamedTuple

from store_manager.errors import InsufficientBalance, field_error
from store_manager.models.locations import MAIN
from store_manager.models.order_money import Entry, EntryKind, sum_taxes
from store_manager.money import ZERO, share
from store_manager.services.access import callers
from store_manager.services.money import accounts, gift_cards, held_points, loyalty, methods, points, pricing, shifts
from store_manager.services.money.balance_kinds import KINDS, PERSONAL
from store_manager.services.orders import money_taken, store_credit
from store_manager.services.shop import shop

if TYPE_CHECKING:
    from collections.abc import Callable, Sequence
    from datetime import datetime
    from decimal import Decimal
    from uuid import UUID

    from store_manager.models.orders import Order

MAX_PAYMENTS = 20
"""How many payments an order can have, because every reader gets all entries."""


@dataclass(frozen=True)
class Tender:
    """A way to pay or to pay back. `gift_card` is a code; `store_credit` is the id of a customer or of an order.

    The method POINTS means the points of the order's customer, and ACCOUNT that customer's account.
    A payment without an `amount` covers what is due, as far as the tendered cash or the balance of the card goes.
    """

    method: str | None = None
    reference: str | None = None
    amount: Decimal | None = None
    tendered: Decimal | None = None
    gift_card: str | None = None
    store_credit: UUID | None = None
    require_payout_right: Callable[[], None] = field(default=lambda: None, compare=False, repr=False)
    """Raises unless the caller may load a gift card from a customer's credit, or with money that nobody can check."""


class Stamp(NamedTuple):
    """What the entries of one request share: the time (naive UTC), the caller, the key, the till and its shift."""

    at: datetime
    by: str | None
    step_key: str
    till: str | None
    shift: int | None
    location: str | None = None
    """That of the till, or the one that a return names. None means that of the order."""

    def entry(self, order: Order, earlier: Sequence[Entry], kind: str, amount: Decimal) -> Entry:
        """Return an entry for the next version of an order that follows the `earlier` entries of the same write."""
        number = len(order.entries) + len(earlier) + 1
        own = self._replace(location=None) if self.location == order.location else self
        return Entry(number, kind, order.head.version + 1, amount=amount, **own._asdict())


def make_stamp(at: datetime, till: str | None, step_key: str = "", *, allows_removed: bool = False) -> Stamp:
    """Return the stamp of the present request. Raises `RequestInvalid` for a till that the shop does not have."""
    if not till:
        return Stamp(at, callers.caller_name(), step_key, None, None)
    if not allows_removed:
        shop.current(till=till)
    shift = shifts.current(till)
    return Stamp(at, callers.caller_name(), step_key, till, shift.shift, shift.location or MAIN)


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
    return with_card(replace(entry, method=method, reference=tender.reference or reference), card_id)


def with_card(entry: Entry, card_id: UUID | None) -> Entry:
    """Return an entry that changes this card, if there is one."""
    # A version never comes back, so an attempt that failed and the next one have different operations.
    return replace(entry, card_id=card_id, operation=f"{entry.version}.{entry.number}") if card_id else entry


# Payments


def plan_payment(order: Order, earlier: Sequence[Entry], tender: Tender, stamp: Stamp, prefix: str = "") -> Entry:
    """Return the payment that follows the `earlier` ones of the same write. `prefix` begins the field names in errors.

    Raises `RequestInvalid`, `GiftCardNotFound`, `InsufficientBalance`, and `UpgradeUnfinished` for points.
    """
    due = order.due - sum(one.amount for one in earlier)
    if tender.amount is not None and (tender.amount > due or (due and not tender.amount)):
        raise field_error(f"{prefix}amount", f"must be more than 0 and at most {due}, which is due")
    entry = stamp.entry(order, earlier, EntryKind.PAYMENT, tender.amount or due)
    if tender.method in PERSONAL:
        entry = _pay_from_customer(order, earlier, with_tender(entry, tender), tender, prefix)
    elif tender.store_credit:
        owner_id, card = store_credit.find(tender.store_credit)
        store_credit.require_owner(order, owner_id, f"{prefix}store_credit")
        entry = _limit_to(card.balance, with_tender(entry, replace(tender, store_credit=owner_id)), earlier, tender)
        if store_credit.is_payout(order, [*earlier, entry], owner_id):
            tender.require_payout_right()
    elif (entry := with_tender(entry, tender)).card_id is not None:
        entry = _limit_to(gift_cards.balance(entry.card_id), entry, earlier, tender)
    elif tender.tendered is not None:
        step = shop.current().cash_step
        if step and entry.amount < due and entry.amount % step:
            raise field_error(f"{prefix}amount", f"must be a multiple of {step}: only the last cash payment is rounded")
        cash = pricing.pay_cash(entry.amount, tender.tendered, step, param=f"{prefix}tendered")
        if cash.amount < entry.amount and (tender.amount or not cash.amount):
            raise field_error(f"{prefix}tendered", f"must cover {entry.amount}")
        entry.amount, entry.rounding = cash.amount, cash.rounding
    entry.completes = entry.amount == due
    if not entry.completes and len(money_taken.present_payments(order)) + len(earlier) + 1 >= MAX_PAYMENTS:
        raise field_error(f"{prefix}amount", f"must be {due}: an order has at most {MAX_PAYMENTS} payments")
    return entry


def _pay_from_customer(order: Order, earlier: Sequence[Entry], entry: Entry, tender: Tender, prefix: str) -> Entry:
    method = tender.method or ""
    kind = KINDS[method]
    if not kind.must_be_opened:  # else its opening has passed the gate
        kind.payment_gate.require_finished(f"Paying with a {kind.noun}")
    if (spendable := _read_spendable(order, method)) is None:
        needed = f"the order's customer has an {kind.noun}" if kind.must_be_opened else "the order has a `user_id`"
        raise field_error(f"{prefix}method", f"can be {method} only if {needed}")
    most = _find_unpaid_goods(order, earlier, method)
    if not most or (tender.amount or ZERO) > most:
        raise field_error(f"{prefix}amount", f"must be at most {most}: the {kind.noun} pays for goods, not gift cards")
    entry = with_card(replace(entry, amount=min(entry.amount, most)), kind.model.id_for(order.head.user_id))
    return _limit_to(spendable, entry, earlier, tender)


def _read_spendable(order: Order, method: str) -> Decimal | None:
    """Return what the customer's points or account can pay, or None if there is no customer or no account."""
    if order.head.user_id is None:
        return None
    if method == methods.POINTS:
        return held_points.read_free_value(order.head.user_id)
    account = accounts.find(order.head.user_id)
    return account.available if account else None


def _find_unpaid_goods(order: Order, earlier: Sequence[Entry], method: str) -> Decimal:
    """Return the price of the goods, less what this kind and those that share the goods with it have paid."""
    kinds = (method, *KINDS[method].shares_goods_with)
    paid = sum(
        one.collected for one in (*money_taken.present_payments(order).values(), *earlier) if one.card_kind in kinds
    )
    return max(loyalty.price_of_goods(order) - paid, ZERO)


def find_usable(order: Order, earlier: Sequence[Entry], method: str) -> Decimal:
    """Return how much of an order its customer's points or account can pay after these planned payments."""
    left = (_read_spendable(order, method) or ZERO) - sum(one.collected for one in earlier if one.card_kind == method)
    return max(min(left, _find_unpaid_goods(order, earlier, method)), ZERO)


def with_personal_card(order: Order, earlier: Sequence[Entry], payment: Entry) -> Entry:
    """Return a payment of an offline sale with the points or account that its method names, if they may pay it."""
    method, user_id = payment.method or "", order.head.user_id
    if method not in PERSONAL or user_id is None:
        return payment
    exists = not KINDS[method].must_be_opened or _read_spendable(order, method) is not None
    may_pay = exists and 0 < payment.collected <= _find_unpaid_goods(order, earlier, method)
    return with_card(payment, KINDS[method].model.id_for(user_id)) if may_pay else payment


def _limit_to(balance: Decimal, entry: Entry, earlier: Sequence[Entry], tender: Tender) -> Entry:
    """Return a payment by card with at most what the earlier payments leave of the balance."""
    balance -= sum(one.amount for one in earlier if one.card_id == entry.card_id)
    if not balance or balance < (tender.amount or 0):
        raise InsufficientBalance(f"The balance is {balance}; nothing was paid.", balance=str(balance))
    return replace(entry, amount=min(entry.amount, balance))


def as_sale(order: Order, payments: Sequence[Entry], **terms: Any) -> Order:
    """Return a PENDING order as a sale in one call. Its row holds the planned payments, for any process to finish."""
    return order.replace(
        terms=replace(order.terms, is_sale=True, **terms).encode(),
        entries={entry.number: entry.encode() for entry in payments},
        card_debits={entry.operation: entry.card_id for entry in payments if entry.card_id},
    )


# Refunds


def plan_refunds(
    order: Order,
    refund: pricing.Refund,
    refund_methods: Sequence[Tender],
    stamp: Stamp,
    handover: int | None = None,
    money: Decimal | None = None,
) -> list[Entry]:
    """Return the entries of a refund. It counts against the payments as `money_taken.divide` says.

    The `money`, by default that of `money_taken.money_for`, goes out by each of the `refund_methods` up to its
    `amount`, and the rest the way it was paid. Store credit goes to the order's customer, or to the order itself if it
    has none.

    What was paid in points always goes back as points. If the customer has spent the points that the refund reverses,
    their value goes to the points as well, from the money that no method has claimed by an `amount`.
    What was charged to an account always goes back to that account.
    """
    money = money_taken.money_for(order, refund.amount) if money is None else money
    chosen = [way for way in refund_methods if way.method == methods.POINTS]
    to_account = [way for way in refund_methods if way.method == methods.ACCOUNT]
    others = [way for way in refund_methods if way.method not in PERSONAL]
    by_kind = money_taken.money_by_kind(order, refund.amount, money)
    in_points = by_kind[methods.POINTS] - sum(way.amount or ZERO for way in chosen)
    on_account = by_kind[methods.ACCOUNT] - sum(way.amount or ZERO for way in to_account)

    def plan(missing: Decimal) -> list[Entry]:
        # The ways take the payments in turn: first the points, then the account, and only then money.
        kept = min(missing, on_account)
        ways = [*chosen, Tender(methods.POINTS, amount=in_points + kept)]
        ways += [*to_account, Tender(methods.ACCOUNT, amount=on_account - kept)]
        ways += [*(way for way in others if way.amount is not None), Tender(methods.POINTS, amount=missing - kept)]
        ways += [way for way in others if way.amount is None]
        return _divide_refund(order, refund, ways, stamp, handover, money)

    planned = plan(ZERO)
    return plan(missing) if (missing := points.find_missing(order, planned)) else planned


def require_way_used(
    order: Order, amount: Decimal, refund_methods: Sequence[Tender], money: Decimal | None = None
) -> None:
    """Raise `RequestInvalid` if the caller names a way to pay back, and the customer's account leaves it nothing."""
    named = next((way for way in refund_methods if way.amount is None and (way.method or way.gift_card)), None)
    money = money_taken.money_for(order, amount) if money is None else money
    by_kind = money_taken.money_by_kind(order, amount, money)
    rest = money - sum(by_kind.values())
    for way in refund_methods:  # an exchange first pays for the new goods
        if way.method in by_kind:
            by_kind[way.method] -= way.amount or ZERO
        else:
            rest -= way.amount or ZERO
    if named and by_kind[methods.ACCOUNT] > 0 and rest <= 0:
        message = "must be left out: this refund goes back to the customer's account"
        raise field_error("gift_card" if named.gift_card else "method", message)


def _divide_refund(
    order: Order,
    refund: pricing.Refund,
    refund_methods: Sequence[Tender],
    stamp: Stamp,
    handover: int | None,
    money: Decimal,
) -> list[Entry]:
    payments, parts = money_taken.present_payments(order), money_taken.divide(order, refund.amount, money)
    planned, in_cash = list[Entry](), ZERO
    for way in (*refund_methods, None):
        wanted = money if way is None or way.amount is None else way.amount
        for source, left in parts.items():
            paid, paid_out = payments.get(source or 0), min(wanted, left.money)
            if not paid_out and (way is not None or not left.amount):
                continue
            amount = left.amount if paid_out == left.money else min(paid_out, left.amount)
            entry = replace(stamp.entry(order, planned, EntryKind.REFUND, amount), transfer=handover, payment=source)
            entry = _with_way(entry, way, paid, order.head.user_id or order.head.order_id)
            if paid is not None and money_taken.is_uncovered(
                order, paid
            ):  # nobody gets this: it only reverses the payment
                entry.rounding = money_taken.scale(paid.collected, amount, paid.amount, order.head.currency) - amount
            elif money_taken.differs_from_total(order):  # the next refund shares out what cash rounding has left
                step = _find_cash_step(entry, paid, is_chosen=way is not None)
                entry.rounding = pricing.cash_out(in_cash, paid_out, step) - amount
                in_cash += paid_out if step else ZERO
            else:
                earlier = [*money_taken.present_refunds(order).values(), *planned]
                entry.rounding = round_cash(order, entry, earlier, is_chosen=way is not None)
            planned.append(entry)
            left.amount, left.money, wanted = left.amount - amount, left.money - paid_out, wanted - paid_out
    for code, tax in refund.taxes.items() if planned else ():
        shares = share(tax, [entry.amount for entry in planned], order.head.currency)
        for entry, part in zip(planned, shares, strict=True):
            entry.taxes[code] = part
    return planned


def _with_way(refund: Entry, way: Tender | None, paid: Entry | None, customer: UUID) -> Entry:
    if way is not None and way.method in PERSONAL:
        return with_card(with_tender(refund, way), KINDS[way.method].model.id_for(customer))
    if way is not None and methods.key(way.method) == methods.STORE_CREDIT:
        way = replace(way, store_credit=customer)
    if way is not None or paid is None:
        return with_tender(refund, way or Tender())
    reference = paid.reference if paid.card_id else None
    return with_card(replace(refund, method=paid.method, reference=reference), paid.card_id)


def _find_cash_step(refund: Entry, paid: Entry | None, *, is_chosen: bool) -> Decimal | None:
    """Return the step to which a refund is rounded. Cash is, if the caller chose it or the payment was tendered."""
    is_rounded = methods.is_cash(refund.method) and (is_chosen or (paid is not None and paid.tendered is not None))
    return shop.current().cash_step if is_rounded else None


def round_cash(order: Order, refund: Entry, earlier: Sequence[Entry], *, is_chosen: bool) -> Decimal:
    """Return what cash rounding adds to a refund. It and the `earlier` cash refunds are rounded once, together.

    A cash payment that is refunded in full gives back what was collected for it.
    """
    if not methods.is_cash(refund.method):
        return ZERO
    in_cash = {key: one for key, one in money_taken.present_payments(order).items() if methods.is_cash(one.method)}
    step = _find_cash_step(refund, in_cash.get(refund.payment or 0), is_chosen=is_chosen)
    pooled = [
        one
        for one in earlier
        if methods.is_cash(one.method) and (one.payment == refund.payment or (step and not one.collected % step))
    ]
    amounts: dict[int, Decimal] = defaultdict(lambda: ZERO)
    for one in (*pooled, refund):
        amounts[one.payment or 0] += one.amount
    whole = [one for key, one in in_cash.items() if amounts.get(key) == one.amount]
    rest = sum(amounts.values(), ZERO) - sum(one.amount for one in whole)
    due = sum(one.collected for one in whole) + pricing.cash_out(ZERO, rest, step)
    if amounts.keys() <= in_cash.keys():
        due = min(due, sum((in_cash[key].collected for key in amounts), ZERO))
    return max(due + sum(one.collected for one in pooled), ZERO) - refund.amount


def plan_cancellation(order: Order, refund_methods: Sequence[Tender], stamp: Stamp) -> list[Entry]:
    """Return the refunds of all that was paid and not paid back yet. Only a fully paid order has collected taxes."""
    refunded = sum_taxes(entry.taxes for entry in order.entries)
    taxes = {} if order.due else {code: tax - refunded.get(code, ZERO) for code, tax in order.taxes.items()}
    require_way_used(order, order.paid - order.paid_back, refund_methods)
    return plan_refunds(order, pricing.Refund(order.paid - order.paid_back, taxes), refund_methods, stamp)


# What precedes a payment


def read_held(order: Order, payment: Entry) -> Decimal:
    """Return the part of the balance that a payment must leave on its card, because it waits for a review."""
    return held_points.read_held_value(order.head.user_id) if loyalty.is_in_points(payment) else ZERO


def debit(order: Order, payment: Entry) -> None:
    """Take a planned payment from its card, if it has one. The order must have noted the attempt. Idempotent.

    Raises `InsufficientBalance`.
    """
    if payment.card_id and payment.operation:
        held = read_held(order, payment)
        gift_cards.debit(payment.card_id, payment.operation, payment.collected, order.head.order_id, held)
