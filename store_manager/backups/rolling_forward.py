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

from store_manager.dao import orders, stocks
from store_manager.errors import InsufficientBalance, ShiftNotFound
from store_manager.models.orders import PENDING, REJECTED, SALE_STATUSES, Order
from store_manager.models.stocks import HELD, StockPlace
from store_manager.services.indexes import sales_sums
from store_manager.services.orders import effects, recovery, sold_units
from store_manager.services.stock import balances, reservations
from store_manager.services.stock.rules import Action

if TYPE_CHECKING:
    from collections.abc import Iterable
    from uuid import UUID

MAX_CLOCK_SKEW = timedelta(hours=1)


def roll_forward(order_ids: Iterable[UUID]) -> None:
    """Apply all that these orders have decided. Then finish the unsettled ones, as after a crash."""
    recent = sorted(filter(None, map(orders.find, order_ids)), key=attrgetter("head.created_at"))
    decided = [order for order in recent if order.head.status != PENDING]
    by_stock = defaultdict(list)
    for order in decided:
        for product_id in order.stock_demand:
            by_stock[StockPlace(product_id, order.location)].append(order)
    for place, of_stock in by_stock.items():
        _follow_with_stock(place, of_stock)
    for order in decided:
        _follow_returns_and_cards(order)
        sales_sums.note_change(order.head.created_at)
    books = [one for order in decided for one in effects.books_of(order)]
    for book in sorted(books, key=attrgetter("booking.position")):
        with suppress(ShiftNotFound):
            book.apply()
    for order in recent:
        if not order.head.settled:
            recovery.finish_placing(order.head.order_id, pending_before=datetime.max)  # noqa: DTZ901 - naive UTC


def _follow_returns_and_cards(order: Order) -> None:
    returns = (move for move in effects.moves_of(order) if move.action is Action.RETURN)
    rest: list[effects.Effect] = [*returns, *effects.unused_debits_of(order), *effects.credits_of(order)]
    for effect in rest:
        with suppress(InsufficientBalance):
            effect.apply()


def _follow_with_stock(place: StockPlace, oldest_first: list[Order]) -> None:
    product_id = place.product_id
    wanted = {reservations.operation_id_of(order.head.order_id, product_id): order for order in oldest_first}
    found = stocks.find_operations(place.stock_id, wanted)
    # A reservation has no row if it was not made yet, or if it ended long ago. Only the movements tell which.
    unmade = wanted.keys() - found.keys()
    if unmade:
        since = min(wanted[key].head.created_at for key in unmade) - MAX_CLOCK_SKEW
        movements = balances.read_back(stocks.find(place.stock_id), since=since)
        unmade.difference_update(one.operation_id for one in movements)
    for key, order in wanted.items():
        if order.takes_at_once and order.head.status == REJECTED:
            if key not in unmade:
                sold_units.put_back(order, [product_id])
        elif key in found and found[key].operation_state == HELD:
            _follow_reservation(order, product_id, found[key].held)
        elif key in unmade and order.head.status in SALE_STATUSES:
            # A sale that took its units at once does it in two writes here, with the same movements.
            _follow_reservation(order, product_id, None)


def _follow_reservation(order: Order, product_id: UUID, held: int | None) -> None:
    """Take a reservation through the moves of its order. It ignores the moves of versions that it has seen."""
    for move in (one.only({product_id}) for one in effects.moves_of(order)):
        units = move.units.get(product_id)
        if units is None or move.action is Action.RETURN:
            continue
        is_placing = move.action is Action.CHANGE and move.handover is None
        if is_placing and held is None and units:
            _reserve(order, move.units)
        elif not is_placing or held != units:
            replace(move, is_known=False).apply()


def _reserve(order: Order, units: dict[UUID, int]) -> None:
    head, by = order.head, order.name_for(PENDING)
    if received_at := order.terms.received_at:  # a count may already lack the units of an offline sale
        counted = reservations.find_counted(units, head.created_at, order.location)
        reservations.reserve_sold(head.order_id, units, by, received_at, counted, order.location)
    else:
        reservations.reserve(head.order_id, units, by, order.location)
