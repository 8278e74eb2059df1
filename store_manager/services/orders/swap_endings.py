"""Ends a swap or an exchange, from what its two orders store. The request, its repeat and recovery all do that here.

Invariant: the cancellation or the return in the old order decides, and only on the `old_version` that the new order
names. So once the old order has another version without that change, it can never be decided.
"""

from __future__ import annotations

from contextlib import suppress
from dataclasses import replace
from datetime import timedelta
from typing import TYPE_CHECKING
from uuid import UUID, uuid5

from store_manager import clocks
from store_manager.dao import orders as order_rows
from store_manager.errors import InsufficientBalance, OrderStateConflict, RequestInvalid
from store_manager.models.link_references import SWAP_FROM
from store_manager.models.order_money import EntryKind, Link, Purpose
from store_manager.models.orders import OrderStatus
from store_manager.services.access import callers
from store_manager.services.indexes import sales_sums
from store_manager.services.orders import exchanges, lifecycle, links, offline, reduced_labels, settling
from store_manager.services.orders.payment_entries import Tender
from store_manager.services.requests.idempotency_keys import IdempotencyKey

if TYPE_CHECKING:
    from datetime import datetime

    from store_manager.models.orders import Order


def is_decided(old_order: Order, new_order: Order) -> bool:
    """Tell whether the old order has the change. That has the request's key, from which the new order has its id."""
    step_keys = [*old_order.head.step_keys.values(), *(handover.step_key for handover in old_order.handovers)]
    request_ids = [UUID(step_key.partition(" ")[0]) for step_key in step_keys if step_key]
    new_ids = map(exchanges.derive_sale_id, request_ids) if new_order.terms.is_sale else request_ids
    return new_order.head.order_id in new_ids


def prevent(new_order: Order) -> bool:
    """Make sure that the old order never gets the change, and return True. Return False if it has it. Idempotent."""
    while old_order := order_rows.find(new_order.head.old_order_id, serial=True):
        if is_decided(old_order, new_order):
            return False
        if old_order.head.version != new_order.head.old_version or order_rows.fence(old_order):
            break
    return True


def lacks_payment(order: Order) -> bool:
    """Tell whether an order is the confirmed new order of a swap in one request, and may still lack its refund."""
    is_open = order.head.old_order_id is not None and order.head.status == OrderStatus.CONFIRMED
    return is_open and not any(entry.link for entry in order.entries)


def complete(new_order: Order) -> Order:
    """Confirm the new order of a decided swap, pay it with the refund, and return it. Idempotent.

    The sale of an exchange is returned FULFILLED, and may be unsettled.
    """
    if new_order.terms.is_sale:
        return _complete_sale(new_order)
    while new_order.head.status == OrderStatus.PENDING:
        by = new_order.name_for(OrderStatus.PENDING)
        confirmed = order_rows.change_status(new_order, OrderStatus.CONFIRMED, at=clocks.now(), by=by, settled=True)
        new_order = confirmed or lifecycle.get(new_order.head.order_id, serial=True)
    if not lacks_payment(new_order):
        return settling.ensure_settled(new_order)
    # If the customer has spent the refund meanwhile, or a colleague has ended the order, the customer keeps its value.
    with suppress(InsufficientBalance, OrderStateConflict, RequestInvalid):
        return _pay(new_order)
    return lifecycle.get(new_order.head.order_id, serial=True)


def _complete_sale(sale: Order) -> Order:
    """Nothing refuses the sale any more. If the customer has spent the refund meanwhile, the sale is flagged."""
    while sale.head.status == OrderStatus.PENDING:
        paid_at = _settle_return(sale)
        with callers.acting_for(sale.name_for(OrderStatus.PENDING)):
            payments, flags = offline.debit_cards(sale)
        flags += reduced_labels.claim(sale)
        payments = [replace(payment, at=paid_at) for payment in payments]
        sales_sums.note_change(sale.head.created_at)
        sold = order_rows.complete_sale(sale, payments, replace(sale.terms, flags=tuple(flags)), at=clocks.now())
        sale = sold or lifecycle.get(sale.head.order_id, serial=True)
    return sale


def _settle_return(sale: Order) -> datetime:
    """Settle the return of an exchange, and return the time of the sale's payments: lists show them after it."""
    old_order = order_rows.find(sale.head.old_order_id, serial=True)
    handovers = settling.ensure_settled(old_order).handovers if old_order else ()  # a restore may have lost it
    returned_at = next((one.at for one in handovers if one.version > sale.head.old_version), sale.head.created_at)
    return min(returned_at + timedelta(milliseconds=1), clocks.now())


def _pay(new_order: Order) -> Order:
    """Pay in the name and at the till of the cancellation. After a crash, a colleague may have taken a deposit."""
    order_id = new_order.head.order_id
    old_order = order_rows.find(new_order.head.old_order_id, serial=True)
    if old_order is None:  # a restore has lost it
        return new_order
    settling.ensure_settled(old_order)
    refunds = links.list_linked(old_order.entries, EntryKind.REFUND, order_id)
    owner_id = old_order.head.user_id or old_order.head.order_id
    link = Link(Purpose.SWAP, old_order.head.order_id)
    tenders = []
    due = new_order.due
    for tender in exchanges.plan_payments_from(refunds, owner_id, link, SWAP_FROM + old_order.number):
        if amount := min(tender.amount or due, due):
            tenders.append(replace(tender, amount=amount))
            due -= amount
    if new_order.due and not tenders:  # the former goods were free
        return new_order
    key = IdempotencyKey(uuid5(order_id, "payment"), "swap", timedelta(0))
    with callers.acting_for(new_order.name_for(OrderStatus.PENDING)):
        return lifecycle.pay(order_id, *tenders or [Tender()], key=key, till=refunds[0].till if refunds else None)
