"""Lets the restored stocks, cards, tills and journal follow the orders that changed during the backup.

Recovery applies only the last change of an order, and here several may be missing. Every step is one of the services'
idempotent writes. A step can only be refused if the store was already damaged. The restore then goes on, and its audit
reports the fault.
"""

from __future__ import annotations

from collections import defaultdict
from contextlib import suppress
from dataclasses import replace
from datetime import datetime, timedelta
from operator import attrgetter
from typing import TYPE_CHECKING

from store_manager.audit.books import card_operations_of
from store_manager.dao import orders, stocks
from store_manager.errors import InsufficientBalance, ShiftNotFound
from store_manager.models.gift_cards import CardOperation
from store_manager.models.handovers import GIVEN_UP, HANDED_OVER
from store_manager.models.orders import CANCELLED, FULFILLED, PENDING, REJECTED, SALE_STATUSES, Order
from store_manager.models.stocks import HELD
from store_manager.services.indexes import sales_sums
from store_manager.services.money import bookings, books, gift_cards
from store_manager.services.orders import entries, recovery
from store_manager.services.stock import balances, reservations

if TYPE_CHECKING:
    from collections.abc import Iterable
    from decimal import Decimal
    from uuid import UUID

MAX_CLOCK_SKEW = timedelta(hours=1)


def roll_forward(order_ids: Iterable[UUID]) -> None:
    """Apply all that these orders have decided. Then finish the unsettled ones, as after a crash."""
    recent = sorted(filter(None, map(orders.find, order_ids)), key=attrgetter("head.created_at"))
    decided = [order for order in recent if order.head.status != PENDING]
    by_product = defaultdict(list)
    for order in decided:
        for product_id in order.stock_demand:
            by_product[product_id].append(order)
    for product_id, of_product in by_product.items():
        _follow_with_stock(product_id, of_product)
    for order in decided:
        for returned in order.returns:
            reservations.return_items(order.head.order_id, returned)
        entries.undo_unused_debits(order)
        for (card_id, key), amount in card_operations_of(order).items():
            _add_to_card(card_id, key, amount, order.head.order_id)
        sales_sums.note_change(order.head.created_at)
    for booking in sorted((one for order in decided for one in bookings.of_order(order)), key=attrgetter("position")):
        with suppress(ShiftNotFound):
            books.record_booking(booking)
    for order in recent:
        if not order.head.settled:
            recovery.finish_placing(order.head.order_id, pending_before=datetime.max)  # noqa: DTZ901 - naive UTC


def _add_to_card(card_id: UUID, key: str, amount: Decimal, order_id: UUID) -> None:
    with suppress(InsufficientBalance):
        gift_cards.apply_once(card_id, key, lambda _: CardOperation(amount=amount, order_id=order_id))


def _follow_with_stock(product_id: UUID, oldest_first: list[Order]) -> None:
    wanted = {reservations.operation_id_of(order.head.order_id, product_id): order for order in oldest_first}
    found = stocks.find_operations(product_id, wanted)
    # A reservation has no row if it was not made yet, or if it ended long ago. Only the movements tell which.
    unmade = wanted.keys() - found.keys()
    if unmade:
        since = min(wanted[key].head.created_at for key in unmade) - MAX_CLOCK_SKEW
        unmade.difference_update(one.operation_id for one in balances.read_back(stocks.find(product_id), since=since))
    for key, order in wanted.items():
        is_held, status = key in found and found[key].operation_state == HELD, order.head.status
        if status in SALE_STATUSES and (is_held or key in unmade):
            _follow_sale(order, product_id, found[key].held if is_held else None)
        elif status in (CANCELLED, REJECTED) and is_held:
            reservations.release(order.head.order_id, [product_id], order.name_for(status))


def _follow_sale(order: Order, product_id: UUID, held: int | None) -> None:
    """Take a reservation through the steps of its order. It ignores the steps of versions that it has seen."""
    head, units = order.head, order.stock_demand[product_id]
    if held is None and units:
        reservations.reserve(head.order_id, {product_id: units}, order.name_for(PENDING))
    elif held != units and not order.terms.is_sale:
        version = order.handovers[0].version - 1 if order.handovers else head.version
        reservations.change(order.replace(version=version), {product_id: units})
    for handover in order.handovers:
        items = tuple(item for item in handover.items if item.product_id == product_id)
        if items and handover.kind in (HANDED_OVER, GIVEN_UP):
            units -= sum(item.quantity for item in items)
            if handover.kind == HANDED_OVER:
                reservations.hand_over(head.order_id, replace(handover, items=items), {product_id: units})
            else:
                reservations.change(order.replace(version=handover.version), {product_id: units}, handover.by)
    if head.status == FULFILLED:
        reservations.fulfil(head.order_id, [product_id], order.name_for(FULFILLED))
