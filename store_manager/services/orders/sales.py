"""A sale in one call: an order that is placed, paid and handed over by a single decision, or not at all.

`placing.submit` has the steps up to the decision. Then the stock, the till and the journal follow in parallel.
"""

from __future__ import annotations

from dataclasses import dataclass
from functools import partial
from typing import TYPE_CHECKING
from uuid import uuid5

from store_manager.dao import orders as order_rows
from store_manager.errors import (
    Contended,
    InsufficientBalance,
    KeyReused,
    KeySpent,
    OperationNotAllowed,
    StockShort,
    field_error,
)
from store_manager.models.orders import PENDING, REJECTED, VOID, Order
from store_manager.money import ZERO
from store_manager.services.common import outcomes, parallel
from store_manager.services.money import books, methods
from store_manager.services.orders import baskets, entries, offline, placing, settling

if TYPE_CHECKING:
    from collections.abc import Sequence
    from datetime import datetime
    from decimal import Decimal
    from uuid import UUID

    from store_manager.models.order_money import Entry
    from store_manager.services.common.idempotency_keys import IdempotencyKey
    from store_manager.services.orders.baskets import Basket, Draft
    from store_manager.services.orders.entries import Stamp, Tender


@dataclass(frozen=True)
class Sale(Order):
    """The order of a completed sale, with the number of its receipt if a till took the money."""

    receipt_number: int | None

    @property
    def change(self) -> Decimal:
        """The cash that the customer gets back."""
        return sum((entry.change or ZERO for entry in self.entries), ZERO)


def sell(basket: Basket, tenders: Sequence[Tender], till: str | None = None, key: IdempotencyKey | None = None) -> Sale:
    """Sell a basket, once for each key. Raises as `baskets.draft`, `plan_payments` and `placing.submit`."""

    def make_draft(order_id: UUID, at: datetime) -> Draft:
        (order, found), stamp = parallel.run(
            partial(baskets.draft, basket, order_id, at), partial(entries.make_stamp, at, till)
        )
        return baskets.Draft(entries.as_sale(order, plan_payments(order, tenders, stamp)), found)

    return _settle(placing.submit(make_draft, key))


def plan_payments(order: Order, tenders: Sequence[Tender], stamp: Stamp) -> list[Entry]:
    """Return payments that add up to what is due. Raises `RequestInvalid` if they don't, and as `plan_payment`."""
    if order.due and not tenders:
        raise field_error("payments", f"must cover {order.due}")
    payments: list[Entry] = []
    for number, tender in enumerate(tenders or [entries.Tender()]):
        if payments and payments[-1].completes:
            raise field_error(f"payments[{number}]", "is too much: the earlier payments cover the total")
        payments.append(entries.plan_payment(order, payments, tender, stamp, f"payments[{number}]."))
        if order.cards_sold:
            _check_pays_for_load(payments[-1], tender, f"payments[{number}].method")
    if missing := order.due - sum(payment.amount for payment in payments):
        raise field_error("payments", f"must cover {order.due}; {missing} is missing")
    return payments


def _check_pays_for_load(payment: Entry, tender: Tender, param: str) -> None:
    """Raise `OperationNotAllowed` for a clerk's payment that no drawer, terminal or card would ever miss."""
    if not methods.key(payment.method) or (methods.claims_card(payment.method) and payment.card_id is None):
        try:
            tender.require_payout_right()
        except OperationNotAllowed as error:
            error.message += f" To sell a gift card without it, `{param}` must say how the money was paid."
            raise


def book_offline(sale: offline.OfflineSale, key: IdempotencyKey | None = None) -> Sale:
    """Book a sale that has already happened, once for each key. Raises `KeyReused`, and if the database is away.

    The key may be that of an online attempt whose response was lost. If that attempt sold the same, it is the sale.
    """
    first = skip_failed_attempts(key) if key else None
    try:
        if key and first and not first.terms.received_at and offline.has_same_content(sale, first):
            key.digest = first.head.request_digest  # the bodies may differ; the key still checks the caller
            return _settle(placing.resume_first_call(first, key))
        return _settle(placing.submit(partial(offline.draft, sale), key))
    except (StockShort, InsufficientBalance, KeySpent) as error:
        raise Contended("An earlier attempt has failed just now; send the sale again.") from error
    except KeyReused as error:
        if first and (first.head.status != PENDING or first.terms.received_at):
            raise
        # The online attempt may still be rejected. After a final refusal, the till would drop this sale as well.
        raise Contended("An earlier attempt with this key is not decided yet; send the sale again.") from error


def skip_failed_attempts(key: IdempotencyKey) -> Order | None:
    """Move a key past the ids of its attempts that were rejected for good; return the order under its id, if any.

    Every process finds the same id, so the key is never spent and still makes at most one sale.
    """
    while (order := order_rows.find(key.resource_id, serial=True)) and order.head.status in (VOID, REJECTED):
        settling.ensure_settled(order)  # it may still hold units, or money of a card
        key.resource_id = uuid5(key.resource_id, "again")
    return order


def _settle(order: Order) -> Sale:
    with outcomes.unknown_at(f"/orders/{order.head.order_id}"):
        if settling.is_just_sold(order):
            posting = settling.apply_last_change(order, order.demand)
            order_rows.mark_settled(order)
        else:
            posting = books.find_posting(order, order.entries[0].version)
    return Sale(order.lines, posting.number if posting else None)
