"""Applies decided orders to a restored stock, which may lack some or all of their changes. Idempotent."""

from __future__ import annotations

from dataclasses import replace
from datetime import timedelta
from typing import TYPE_CHECKING

from store_manager.dao import stocks as stock_rows
from store_manager.models.orders import SALE_STATUSES, OrderStatus
from store_manager.models.stocks import Action, OperationState
from store_manager.services.orders import effects, sold_units
from store_manager.services.stock import balances, reservations
from store_manager.services.stock.operations import Balance

if TYPE_CHECKING:
    from uuid import UUID

    from store_manager.models.orders import Order
    from store_manager.models.stocks import StockPlace

MAX_CLOCK_SKEW = timedelta(hours=1)


def apply_orders(place: StockPlace, oldest_first: list[Order], *, is_from_till: bool = False) -> bool:
    """Apply the moves of these orders to a stock, except returns. What the stock lacks becomes a shortage.

    An order that `is_from_till` comes late, so the stock may have been counted since. Returns whether the stock
    lacked units of such an order.
    """
    product_id = place.product_id
    was_short = False
    wanted = {reservations.operation_id_of(order.head.order_id, product_id): order for order in oldest_first}
    found = stock_rows.find_operations(place.stock_id, wanted)
    # A reservation has no row if it was not made yet, or if it ended long ago. Only the movements tell which.
    unmade = wanted.keys() - found.keys()
    if unmade:
        since = min(wanted[key].head.created_at for key in unmade) - MAX_CLOCK_SKEW
        movements = balances.read_back(stock_rows.find(place.stock_id), since=since)
        unmade.difference_update(one.operation_id for one in movements)
    for key, order in wanted.items():
        if order.takes_at_once and order.head.status == OrderStatus.REJECTED:
            if key not in unmade:
                sold_units.put_back(order, [product_id])
        elif key in found and found[key].operation_state == OperationState.HELD:
            was_short |= _replay_reservation(order, product_id, found[key].held, is_from_till=is_from_till)
        elif key in unmade and order.head.status in SALE_STATUSES:
            # A sale that took its units at once does it in two writes here, with the same movements.
            was_short |= _replay_reservation(order, product_id, None, is_from_till=is_from_till)
    return was_short


def _replay_reservation(order: Order, product_id: UUID, held: int | None, *, is_from_till: bool) -> bool:
    """Take a reservation through the moves of its order, except returns. Tell whether the stock lacked some units.

    `held` is what the reservation holds now, or None if it was not made yet.
    The stock ignores the moves of versions that it has seen.
    """
    was_short = False
    for move_of_order in effects.moves_of(order):
        move = move_of_order.only({product_id})
        if product_id not in move.units or move.action is Action.RETURN:
            continue
        is_placing = move.action is Action.CHANGE and move.handover is None
        if is_placing:
            was_short |= _replay_placing(move, product_id, held, is_from_till=is_from_till)
        else:
            replace(move, is_known=False).apply()
    return was_short


def _replay_placing(move: effects.Move, product_id: UUID, held: int | None, *, is_from_till: bool) -> bool:
    """Let a reservation hold the ordered units, and tell whether the stock lacked some of a late order.

    `held` is what the reservation holds now, or None if it was not made yet.
    """
    order = move.order
    units = move.units[product_id]
    was_short = False
    # After a handover, a reservation rightly holds fewer units than were ordered.
    may_need_units = held is None or not order.handovers
    if is_from_till and may_need_units:
        stock = Balance.of(balances.find(product_id, order.location, serial=True))
        was_short = units - (held or 0) > stock.available
    if held is None and units:
        is_late = is_from_till or bool(order.terms.received_at)
        was_short |= _reserve(order, move.units, is_late=is_late)
    elif held != units:
        move.apply()
    return was_short


def _reserve(order: Order, units: dict[UUID, int], *, is_late: bool) -> bool:
    """Reserve units, and tell whether the stock lacked some of a late sale."""
    head = order.head
    if not (is_late and order.terms.is_sale):
        reservations.reserve(
            head.order_id, units, order.name_for(OrderStatus.PENDING), order.location, allow_short=True
        )
        return False
    # A later count already lacks the units that have left the shop.
    counted = reservations.find_counted(balances.find_many(units, order.location), head.created_at)
    return bool(reservations.reserve_sold(order, units, counted))
