"""Applies the orders that changed during the backup to the restored stocks, cards, tills and journal.

Recovery applies only the last change of an order, and here several may be missing. Every step is one of the services'
idempotent writes. A step can only be refused if the store was already damaged. The restore then goes on, and its audit
reports the fault.
"""

from __future__ import annotations

from collections import defaultdict
from contextlib import suppress
from datetime import datetime
from operator import attrgetter
from typing import TYPE_CHECKING

from store_manager.dao import orders as order_rows
from store_manager.errors import InsufficientBalance, ShiftNotFound
from store_manager.models.orders import Order, OrderStatus
from store_manager.models.stocks import Action, StockPlace
from store_manager.services.indexes import sales_sums
from store_manager.services.money import journal
from store_manager.services.orders import crash_recovery, effects, stock_replay, swap_endings
from store_manager.services.stock import reservations

if TYPE_CHECKING:
    from collections.abc import Iterable
    from uuid import UUID


def outdate_sums(sold_at: Iterable[str], booked_at: Iterable[str]) -> None:
    """Have the sums of these quarter-hours made again: increments have changed them since the full backup."""
    for moment in map(datetime.fromisoformat, sold_at):
        sales_sums.note_change(moment)
    for moment in map(datetime.fromisoformat, booked_at):
        journal.note_change(moment)


def roll_forward(order_ids: Iterable[UUID]) -> None:
    """Apply all that these orders have decided. Then finish the unsettled ones, as after a crash."""
    recent = sorted(filter(None, map(order_rows.find, order_ids)), key=attrgetter("head.created_at"))
    decided = [order for order in recent if order.head.status != OrderStatus.PENDING]
    _apply_to_stocks(decided)
    for order in decided:
        _apply_returns_and_cards(order)
        sales_sums.note_change(order.head.created_at)
    books = [one for order in decided for one in effects.books_of(order)]
    for book in sorted(books, key=attrgetter("booking.position")):
        with suppress(ShiftNotFound):
            book.apply()
    for order in recent:
        if not order.head.settled:
            _reserve_new_goods(order)
            crash_recovery.finish_placing(order.head.order_id, pending_before=datetime.max)  # noqa: DTZ901 - naive UTC


def _reserve_new_goods(order: Order) -> None:
    """Reserve the units of a PENDING order whose swap or exchange is decided: its stocks may have been read before."""
    head = order.head
    if head.status == OrderStatus.PENDING and head.old_order_id and not swap_endings.prevent(order):
        made_by = order.name_for(OrderStatus.PENDING)
        reservations.reserve(head.order_id, order.stock_demand, made_by, order.location, allow_short=True)


def _apply_to_stocks(oldest_first: list[Order]) -> None:
    by_stock = defaultdict(list)
    for order in oldest_first:
        for product_id in order.stock_demand:
            by_stock[StockPlace(product_id, order.location)].append(order)
    for place, of_stock in by_stock.items():
        stock_replay.apply_orders(place, of_stock)


def _apply_returns_and_cards(order: Order) -> None:
    returns = (move for move in effects.moves_of(order) if move.action is Action.RETURN)
    rest: list[effects.Effect] = [*returns, *effects.unused_debits_of(order), *effects.credits_of(order)]
    for effect in rest:
        with suppress(InsufficientBalance):
            effect.apply()
