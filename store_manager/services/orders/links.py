"""The links between the two orders of a swap or an exchange, and the payments to which they lead back.

A refund of the old order goes to a card, and a payment of the new order takes it from there. Each names the other.

Invariant: the linked payments of an order never exceed the refunds that are linked to it, on any card.
"""

from __future__ import annotations

from dataclasses import replace
from typing import TYPE_CHECKING, NamedTuple

from store_manager import clocks
from store_manager.dao import conditional
from store_manager.dao import order_numbers as order_number_rows
from store_manager.dao import orders as order_rows
from store_manager.errors import Contended
from store_manager.models import link_references
from store_manager.models.intents import Scope
from store_manager.models.order_money import EntryKind, Link, Purpose
from store_manager.money import ZERO
from store_manager.services.documents.intents import Intent
from store_manager.services.money import methods
from store_manager.services.money.balance_kinds import PERSONAL
from store_manager.services.orders import money_taken
from store_manager.services.system import upgrades

if TYPE_CHECKING:
    from collections.abc import Iterable, Iterator, Mapping, Sequence
    from decimal import Decimal
    from uuid import UUID

    from store_manager.models.order_money import Entry
    from store_manager.models.orders import Order


class Origin(NamedTuple):
    """An `amount` of a payment, and the payment by which the customer first paid it. None means that same payment."""

    payment: Entry | None
    amount: Decimal


def make(purpose: Purpose, order_id: UUID) -> Link | None:
    """Return the link for a new entry, or None until the upgrade is finished."""
    return Link(purpose, order_id) if upgrades.is_finished_now() else None


def store(order_id: UUID, by_entry: Mapping[int, Link]) -> None:
    """Give entries that an order already has these links. Idempotent. Raises `Contended`."""
    if not by_entry:
        return
    Intent(Scope.LINKING, order_id, clocks.now()).write()  # for incremental backups
    for _ in conditional.attempts():
        order = order_rows.find(order_id, serial=True)
        if order is None:
            return
        in_time = {entry.number for entry in order.stored_entries if entry.link and not entry.link.is_late}
        marked = {number: link._replace(is_late=number not in in_time) for number, link in by_entry.items()}
        if order_rows.set_links(order.with_links(marked)):
            return
    raise Contended("Other requests keep changing this order.")


def list_linked(entries: Iterable[Entry], kind: EntryKind, order_id: UUID) -> list[Entry]:
    """Return the payments or the refunds that are linked to this order."""
    return [entry for entry in entries if entry.kind == kind and entry.link and entry.link.order_id == order_id]


def find_by_number(number: str | None) -> list[Order]:
    """Return the orders with this number, with all that was decided. Two orders may have the same number."""
    rows = order_number_rows.find([number]) if number else []
    return [order for row in rows if (order := order_rows.find(row.order_id, serial=True))]


def link_swap_payments(order: Order, payments: Sequence[Entry]) -> list[Entry]:
    """Return planned payments, with a link for each one that is the third call of a swap.

    Its reference only says where to look. It is linked if that order has refunded so much for this one, to its card.
    """
    linked: list[Entry] = []
    for payment in payments:
        number = None if payment.link else link_references.read_other_number(payment)
        earlier = [*order.entries, *linked]
        sources = [old for old in find_by_number(number) if is_covered(payment, earlier, old, order.head.order_id)]
        linked.append(replace(payment, link=make(Purpose.SWAP, sources[0].head.order_id)) if sources else payment)
    return linked


def is_covered(payment: Entry, earlier: Iterable[Entry], old_order: Order, new_order_id: UUID) -> bool:
    """Tell whether an old order has refunded a payment's amount for a new order, beyond its `earlier` payments."""
    refunds = list_linked(old_order.entries, EntryKind.REFUND, new_order_id)
    spent = list_linked(earlier, EntryKind.PAYMENT, old_order.head.order_id)
    left = -sum(entry.collected for entry in (*refunds, *spent) if entry.card_id == payment.card_id)
    return 0 < payment.amount <= left


def trace(order: Order, payment: Entry, amount: Decimal, earlier: Iterable[Entry]) -> list[Origin]:
    """Return how an amount of a payment was first paid. The refunds among the `earlier` entries have had their parts.

    Only the store credit of a swap or an exchange leads to other payments, through any number of orders.
    Goods of 60 were paid with 20 in cash and 40 by card, and were exchanged. A refund of 50 then gets 40 of the card
    and 10 of the cash, and the next refund gets the other 10.
    """
    if payment.link is None or payment.card_kind != methods.STORE_CREDIT:
        return [Origin(None, amount)]
    refunded = sum(one.amount for one in earlier if one.kind == EntryKind.REFUND and one.payment == payment.number)
    old_order = payment.link.order_id and order_rows.find(payment.link.order_id, serial=True)
    if not old_order:  # a restore has lost it
        return [Origin(None, amount)]
    before = list_linked(order.entries[: payment.number - 1], EntryKind.PAYMENT, old_order.head.order_id)
    spent = sum(one.amount for one in before if one.card_id == payment.card_id)
    return list(_cut(_list_origins(old_order, order.head.order_id), ZERO + spent + refunded, amount))


def _list_origins(old_order: Order, new_order_id: UUID) -> Iterator[Origin]:
    """Yield how the store credit was first paid that an order has refunded for a new one."""
    payments = money_taken.present_payments(old_order)
    for refund in list_linked(old_order.entries, EntryKind.REFUND, new_order_id):
        if refund.card_kind != methods.STORE_CREDIT:
            continue
        payment = payments.get(refund.payment or 0)
        if payment is None or payment.card_kind in PERSONAL:  # it was corrected to the account since
            yield Origin(None, -refund.collected)
            continue
        for origin in trace(old_order, payment, -refund.collected, old_order.entries[: refund.number - 1]):
            yield Origin(origin.payment or payment, origin.amount)


def _cut(origins: Iterable[Origin], skipped: Decimal, amount: Decimal) -> Iterator[Origin]:
    """Yield the parts of the `amount` that follows the `skipped` one. What the origins lack has no first payment."""
    for origin in origins:
        part = min(origin.amount - skipped, amount)
        skipped = max(skipped - origin.amount, ZERO)
        if part > 0:
            yield Origin(origin.payment, part)
            amount -= part
    if amount:
        yield Origin(None, amount)
