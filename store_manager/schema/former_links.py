"""Gives the swaps and exchanges that were made before the upgrade to 2.0 was finished their typed links.

The conversion runs before the gate opens, and again afterwards. Each run adds only the links that are missing.
"""

from __future__ import annotations

from contextlib import suppress
from functools import partial
from typing import TYPE_CHECKING
from uuid import UUID

from store_manager.dao import scans as scanned_rows
from store_manager.dao.conditional import retry_until_response
from store_manager.models import link_references
from store_manager.models.order_money import EntryKind, Link, Purpose
from store_manager.schema.errors import TRANSIENT_ERRORS
from store_manager.services.orders import former_exchanges, links

if TYPE_CHECKING:
    from store_manager.models.order_money import Entry
    from store_manager.models.orders import Order


def convert() -> None:
    """Link each refund that was meant for new goods to their order, and that order's payments back."""
    for page in scanned_rows.scan_orders():
        for order in page.items:
            if _list_former_refunds(order):
                retry_until_response(partial(_convert_order, order), TRANSIENT_ERRORS)


def _list_former_refunds(order: Order) -> list[Entry]:
    """Return the refunds that were stored without their links. A converted one may have been spent since."""
    return [entry for entry in order.entries if entry.kind == EntryKind.REFUND and entry.link and entry.link.is_late]


def _convert_order(old_order: Order) -> None:
    """Link an old order and its new ones."""
    found: dict[int, Link] = {}
    new_orders: dict[Link, Order] = {}
    for refund in _list_former_refunds(old_order):
        if refund.link and (new_order := _find_new_order(old_order, refund)):
            link = Link(refund.link.purpose, new_order.head.order_id)
            new_orders[link] = new_order
            if refund.link.order_id is None:
                found[refund.number] = link
    for link, new_order in new_orders.items():
        links.store(new_order.head.order_id, _link_payments(new_order, old_order.with_links(found), link.purpose))
    links.store(old_order.head.order_id, found)


def _find_new_order(old_order: Order, refund: Entry) -> Order | None:
    """Return the order that a refund was meant for. An exchange without an idempotency key has left no trace of it."""
    if number := link_references.read_other_number(refund):
        return next((one for one in links.find_by_number(number) if one.head.order_id != old_order.head.order_id), None)
    with suppress(ValueError):
        return former_exchanges.find_sale(UUID(refund.step_key.partition(" ")[0]))
    return None


def _link_payments(new_order: Order, old_order: Order, purpose: str) -> dict[int, Link]:
    """Return the links of the payments that have spent the old order's refunds."""
    order_id = new_order.head.order_id
    found: dict[int, Link] = {}
    for payment in (entry for entry in new_order.entries if entry.link is None):
        is_named = purpose == Purpose.EXCHANGE or link_references.read_other_number(payment) == old_order.number
        earlier = new_order.with_links(found).entries[: payment.number - 1]
        if payment.kind == EntryKind.PAYMENT and is_named and links.is_covered(payment, earlier, old_order, order_id):
            found[payment.number] = Link(purpose, old_order.head.order_id)
    return found
