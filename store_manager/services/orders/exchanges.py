"""Returns that involve a new order: an exchange, and a return of goods whose sale the store does not have."""

from __future__ import annotations

from contextlib import contextmanager, suppress
from dataclasses import replace
from datetime import timedelta
from typing import TYPE_CHECKING, NamedTuple
from uuid import uuid4, uuid5

from store_manager.dao import orders as order_rows
from store_manager.dao import users as user_rows
from store_manager.errors import (
    DatabaseUnavailable,
    OutcomeUnknown,
    ReferenceInvalid,
    RequestInvalid,
    StockShort,
    StoreError,
    TotalChanged,
    field_error,
)
from store_manager.models.claims import ResourceState
from store_manager.models.handovers import Handover, HandoverItem, HandoverKind
from store_manager.models.link_references import EXCHANGE
from store_manager.models.order_money import Entry, Link, Purpose, sum_taxes
from store_manager.models.orders import Order, OrderStatus
from store_manager.money import ZERO
from store_manager.services.money import accounts, held_points, methods, pricing
from store_manager.services.money.balance_kinds import PERSONAL
from store_manager.services.orders import (
    baskets,
    fulfilments,
    lifecycle,
    links,
    money_taken,
    payment_entries,
    pending,
    placing,
    promotion_lines,
    refunds,
    sales,
    settling,
)
from store_manager.services.orders.payment_entries import Tender
from store_manager.services.requests import till_notes
from store_manager.services.requests.idempotency_keys import IdempotencyKey
from store_manager.services.stock import balances
from store_manager.services.stock.operations import Balance
from store_manager.services.stock.reservations import ShortProduct

if TYPE_CHECKING:
    from collections.abc import Iterable, Iterator, Sequence
    from datetime import datetime
    from decimal import Decimal
    from uuid import UUID

    from store_manager.services.orders.baskets import Basket, Draft
    from store_manager.services.orders.refunds import ReturnedItem


class Exchange(NamedTuple):
    """The order from which units came back, and the sale of the new ones."""

    returned: Order
    sale: sales.Sale


def exchange(
    order_id: UUID,
    returned: Sequence[ReturnedItem],
    basket: Basket,
    tenders: Sequence[Tender],
    *,
    refund_methods: Sequence[Tender] = (),
    till: str | None = None,
    location: str | None = None,
    key: IdempotencyKey | None = None,
) -> Exchange:
    """Accept returned units and sell a basket to the same customer, at a `location`: by default that of the order.

    `tenders` pay a higher price, `refund_methods` refund a lower one.
    The return becomes store credit, or goes to the points or the account that had paid, and these pay for the sale.
    If the process dies or the sale is refused in between, the customer keeps them, and the same key continues.
    Raises as `return_items` and `sell`.
    """
    former = lifecycle.get(order_id, serial=True)
    customer = former.head.user_id
    owner = customer or order_id
    _, user = baskets.read_references(replace(basket, items=(), user_id=customer))
    basket = replace(basket, user_id=customer if user else None, location=location or former.location)
    sale_key = _derive_sale_key(key)
    to_sale = links.make(Purpose.EXCHANGE, sale_key.resource_id)

    def return_items(order: Order) -> Order | None:
        with naming_items("returned"):
            items = refunds.for_return(order, returned, None)
        stamp = fulfilments.make_return_stamp(order, till, location, key)
        sale = baskets.quote(basket)
        paid_by_return, for_goods = plan_credit(order, items, sale.due, stamp, to_sale)
        _check_sale(sale, items, paid_by_return, tenders, stamp, allow_short=basket.allow_short)
        ways = [*for_goods, *refund_methods]
        return fulfilments.add_handover(order, HandoverKind.RETURNED, items, stamp, refund_methods=ways)

    # 1. Book the return.
    order = lifecycle.advance(order_id, None, key, return_items)
    # 2. Pay for the sale with what the return has refunded for it. A repeated request finds that in the order.
    for_sale = _list_refunds_for_sale(order, key)
    from_return = plan_payments_from(for_sale, owner, links.make(Purpose.EXCHANGE, order_id))
    credit = _sum_paid_out(entry for entry in for_sale if entry.card_kind == methods.STORE_CREDIT)
    booked = f"The return was booked, with {credit} as store credit of {owner}."
    sale = _sell_after_return(basket, [*from_return, *tenders], till, sale_key, booked)
    till_notes.add(sale)
    if to_sale:  # after a failed attempt, the sale has another id than the return has named
        link = Link(Purpose.EXCHANGE, sale.head.order_id)
        outdated = {entry.number: link for entry in for_sale if entry.link != link}
        links.store(order_id, outdated)
        order = order.with_links(outdated)
    return Exchange(order, sale)


def plan_credit(
    order: Order, returned: list[HandoverItem], total: Decimal, stamp: payment_entries.Stamp, link: Link | None
) -> tuple[Decimal, list[Tender]]:
    """Return how much of the new goods' total a return pays, and the ways to refund that amount."""
    personal, in_money = find_spendable(order, returned, stamp)
    if any(personal.values()) and not _has_active_customer(order):  # neither points nor an account can pay then
        personal = {}
    amount = min(total, sum(personal.values(), in_money))
    return amount, plan_refunds_for_goods(amount, personal, EXCHANGE, link)


def _has_active_customer(order: Order) -> bool:
    user = user_rows.find(order.head.user_id) if order.head.user_id else None
    return user is not None and user.state == ResourceState.ACTIVE


def _derive_sale_key(key: IdempotencyKey | None) -> IdempotencyKey:
    """Return the key of an exchange's sale. So its id is known before the return, which names it."""
    if key is None:
        return IdempotencyKey(uuid4(), "", timedelta(0))
    return replace(key, resource_id=uuid5(key.resource_id, "sale"), former_id=None)


def find_sale(request_id: UUID) -> Order | None:
    """Return the sale of the exchange whose idempotency key had this id, if it was made."""
    sale_id = uuid5(request_id, "sale")
    while (sale := order_rows.find(sale_id, serial=True)) and sale.head.status != OrderStatus.FULFILLED:
        sale_id = uuid5(sale_id, "again")
    return sale


def plan_refunds_for_goods(
    amount: Decimal, personal: dict[str, Decimal], reference: str, link: Link | None
) -> list[Tender]:
    """Return the ways to refund the amount that pays for the new goods.

    Each `personal` kind gets up to what it can spend, and the rest becomes store credit. Of 30, if the points can spend
    5 and the account 10, store credit gets 15.
    """
    ways = []
    left = amount
    for kind, spendable in (*personal.items(), (methods.STORE_CREDIT, amount)):
        part = min(spendable, left)
        ways.append(Tender(kind, reference, part, link=link))
        left -= part
    return ways


def plan_payments_from(
    refund_entries: Sequence[Entry], owner_id: UUID, link: Link | None, reference: str | None = None
) -> list[Tender]:
    """Return the payments that spend what was refunded for new goods. `owner_id` has got the store credit."""
    tenders = []
    for kind in (*PERSONAL, methods.STORE_CREDIT):
        amount = _sum_paid_out(entry for entry in refund_entries if entry.card_kind == kind)
        store_credit = None if kind in PERSONAL else owner_id
        if amount:
            tenders.append(Tender(kind, reference, amount, store_credit=store_credit, link=link))
    return tenders


def _list_refunds_for_sale(order: Order, key: IdempotencyKey | None) -> list[Entry]:
    """Return what this request's return has refunded for the new goods."""
    of_request = [handover for handover in order.handovers if key is None or handover.step_key.startswith(key.ids)]
    number = of_request[-1].number
    return [entry for entry in order.entries if entry.transfer == number and entry.purpose == Purpose.EXCHANGE]


def _sum_paid_out(refund_entries: Iterable[Entry]) -> Decimal:
    return sum((-entry.collected for entry in refund_entries), ZERO)


def _sell_after_return(
    basket: Basket, tenders: list[Tender], till: str | None, sale_key: IdempotencyKey, booked: str
) -> sales.Sale:
    """Sell the new goods. An error ends with the sentence `booked`."""
    try:
        sales.skip_failed_attempts(sale_key)
        return sales.sell(basket, tenders, till, sale_key)
    except DatabaseUnavailable as error:  # also a sale that was given up: a new key would repeat the return
        raise OutcomeUnknown(f"The sale was not confirmed. {booked}", **error.details) from error
    except StoreError as error:
        error.message += f" {booked}"
        raise


@contextmanager
def naming_items(param: str) -> Iterator[None]:
    """Let errors name the former goods as `param`, in a request whose `items` are the new ones."""
    try:
        yield
    except (ReferenceInvalid, RequestInvalid) as error:
        named = [replace(one, param=one.param.replace("items", param)) for one in error.fields]
        raise type(error)(error.message, named) from error


def find_spendable(
    order: Order, returned: list[HandoverItem], stamp: payment_entries.Stamp
) -> tuple[dict[str, Decimal], Decimal]:
    """Return what a return can pay for new goods: by each of the `PERSONAL` kinds, and in money."""
    refund = sum((item.refund for item in returned), ZERO)
    money = refunds.money_for(order, returned)
    personal = money_taken.money_by_kind(order, refund, money)
    money -= sum(personal.values())
    if not any(personal.values()):
        return personal, money
    whole = pricing.Refund(refund, sum_taxes(item.taxes for item in returned))
    planned = payment_entries.plan_refunds(order, whole, [Tender(methods.STORE_CREDIT)], stamp)
    if in_points := personal[methods.POINTS]:  # only those count that the customer can still spend afterwards
        personal[methods.POINTS] = min(in_points, held_points.read_free_value_after(order, planned))
    on_account = personal[methods.ACCOUNT]
    if on_account and accounts.read_available_after(order, on_account) < on_account:  # the debt is past the limit
        without_spent_points = _sum_paid_out(entry for entry in planned if entry.card_kind == methods.ACCOUNT)
        personal[methods.ACCOUNT] = accounts.read_available_after(order, without_spent_points)
    return personal, money


def _check_sale(
    order: Order,
    returned: list[HandoverItem],
    credit: Decimal,
    tenders: Sequence[Tender],
    stamp: payment_entries.Stamp,
    *,
    allow_short: bool,
) -> None:
    """Raise what this sale would raise now, before anything is written. The return pays `credit` of it."""
    if tenders and credit == order.due:
        raise field_error("payments", "must be left out: the returned units cover the total")
    sales.plan_payments(order.replace(order_total=order.due - credit), tenders, stamp)
    heads = balances.find_many(order.stock_demand, order.location)
    short = []
    for product_id, wanted in order.stock_demand.items():
        stock = Balance.of(heads.get(product_id))
        back = sum(item.quantity for item in returned if item.restock and item.product_id == product_id)
        available = stock.available + max(back - stock.short, 0)
        if available < wanted and not allow_short:
            short.append(ShortProduct(product_id, wanted, available))
    if short:
        message = "There is not enough stock for this exchange; nothing was changed."
        raise StockShort(message, lines=pending.describe_short_lines(short, order))


def return_without_order(
    basket: Basket,
    restock: Sequence[bool],
    way: Tender,
    till: str | None = None,
    key: IdempotencyKey | None = None,
    *,
    chooses_promotions: bool = False,
) -> Order:
    """Accept returned goods whose sale is not in the store, and refund what the basket would cost today.

    The result is an order that has sold nothing and has one return, so reports count it like any other. Its first
    write decides it. `restock` has a value for each item. Raises `ReferenceInvalid`, and as `placing.submit`.
    With `chooses_promotions`, they apply unless the caller names a price, or expects the total without them.
    """

    def price(order_id: UUID, at: datetime) -> Draft:
        if chooses_promotions and all(item.price is None for item in basket.items):
            with suppress(TotalChanged):  # a till of version 1.1.0 has shown the total without promotions
                promoted = replace(basket, promotions=promotion_lines.Asked())
                return baskets.draft(promoted, order_id, at, allows_retired=True)
        return baskets.draft(basket, order_id, at, allows_retired=True)

    def make_draft(order_id: UUID, at: datetime) -> Draft:
        priced, found = price(order_id, at)
        stamp = payment_entries.make_stamp(at, till)
        items = tuple(
            HandoverItem(
                line.row.line,
                line.row.product_id,
                line.row.quantity,
                is_restocked and line.pricing.tracked,
                line.payable,
                line.pricing.taxes,
            )
            for line, is_restocked in zip(priced.present_lines, restock, strict=True)
        )
        handover = Handover(
            1, HandoverKind.RETURNED, baskets.FIRST_VERSION, at, stamp.by, items, location=priced.location
        )
        refund = pricing.Refund(handover.refund, handover.taxes)
        paid_back = payment_entries.plan_refunds(priced.replace(version=0), refund, [way], stamp, handover.number)
        empty, terms = promotion_lines.remove([row.replace(quantity=0) for row in priced.lines], priced.terms)
        order = baskets.price(empty, replace(terms, is_sale=True), basket.currency).replace(
            status=OrderStatus.FULFILLED,
            reached={OrderStatus.PENDING: at, OrderStatus.FULFILLED: at},
            reached_by=dict.fromkeys((OrderStatus.PENDING, OrderStatus.FULFILLED), stamp.by) if stamp.by else {},
            transfers={handover.number: handover.encode()},
            entries={entry.number: entry.encode() for entry in paid_back},
        )
        return baskets.Draft(order, found)

    return settling.ensure_settled(placing.submit(make_draft, key))
