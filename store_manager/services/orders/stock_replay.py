"""Applies decided orders to a restored stock, which may lack some or all of their changes. Idempotent."""

from __future__ import annotations

from dataclasses import dataclass, field, replace
from datetime import timedelta
from itertools import takewhile
from typing import TYPE_CHECKING, NamedTuple

from store_manager.dao import conditional
from store_manager.dao import orders as order_rows
from store_manager.dao import stocks as stock_rows
from store_manager.errors import Contended
from store_manager.models.orders import FULFILMENT, SALE_STATUSES, OrderStatus
from store_manager.models.stocks import Action, OperationState
from store_manager.services.orders import effects, sold_units
from store_manager.services.stock import balances, reservations
from store_manager.services.stock.cost_replay import SELLING, version_of
from store_manager.services.stock.operations import Balance

if TYPE_CHECKING:
    from datetime import datetime
    from decimal import Decimal
    from uuid import UUID

    from store_manager.models.orders import Order
    from store_manager.models.stocks import StockOperation, StockPlace

MAX_CLOCK_SKEW = timedelta(hours=1)


class Taken(NamedTuple):
    """The value that an order has taken from a stock. `version` is its key in the order's `stock_values`."""

    order_id: UUID
    version: int
    product_id: UUID
    value: Decimal


@dataclass
class AppliedOrders:
    """The known values that have left the stock, and whether it lacked some of the units."""

    values: list[Taken] = field(default_factory=list)
    was_short: bool = False


def apply_orders(place: StockPlace, oldest_first: list[Order], *, is_from_till: bool = False) -> AppliedOrders:
    """Apply the moves of these orders to a stock, except returns. What the stock lacks becomes a shortage.

    An order that `is_from_till` comes late, so the stock may have been counted since.
    """
    product_id = place.product_id
    applied = AppliedOrders()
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
            _replay_reservation(order, product_id, found[key], applied, is_from_till=is_from_till)
        elif key in unmade and order.head.status in SALE_STATUSES:
            # A sale that took its units at once does it in two writes here, with the same movements.
            _replay_reservation(order, product_id, None, applied, is_from_till=is_from_till)
    return applied


def find_taken(place: StockPlace, order: Order, since: datetime) -> list[Taken]:
    """Read from the movements what an order has taken since a time. An undo may have corrected these values."""
    order_id = order.head.order_id
    movements = balances.read_back(balances.find(*place, serial=True), since=since)
    return [
        Taken(order_id, version_of(order, one), place.product_id, one.moved_value)
        for one in takewhile(lambda one: one.created_at > since, movements)
        if one.order_id == order_id and one.reason in SELLING and one.delta and one.moved_value is not None
    ]


def store_values(order: Order, taken: list[Taken]) -> Order:
    """Give an order the values that its moves took from the restored stocks, whose cost may be another. Return it.

    Its other values stay, also if an undo corrects them at the same time.
    """
    for _ in conditional.attempts():
        values = {version: dict(by_product) for version, by_product in order.head.stock_values.items()}
        for one in taken:
            values.setdefault(one.version, {})[one.product_id] = one.value
        if values == order.head.stock_values or order_rows.replace_stock_values(order, values):
            return order.replace(stock_values=values)
        order = order_rows.find(order.head.order_id, serial=True) or order
    raise Contended(f"Other requests kept changing order {order.number}.")


def _replay_reservation(
    order: Order, product_id: UUID, stored: StockOperation | None, applied: AppliedOrders, *, is_from_till: bool
) -> None:
    """Take a reservation through the moves of its order, except returns, and note the outcome in `applied`.

    `stored` is the reservation as the stock has it, or None if it was not made yet.
    The stock ignores the moves of versions that it has seen.
    """
    held = stored.held if stored else None
    seen_version = (stored.order_version or 0) if stored else 0
    for move_of_order in effects.moves_of(order):
        move = move_of_order.only({product_id})
        if product_id not in move.units or move.action is Action.RETURN:
            continue
        is_placing = move.action is Action.CHANGE and move.handover is None
        if is_placing:
            applied.was_short |= _replay_placing(move, product_id, held, is_from_till=is_from_till)
        else:
            applied.values += _replay_later_move(move, product_id, seen_version)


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


def _replay_later_move(move: effects.Move, product_id: UUID, seen_version: int) -> list[Taken]:
    """Hand over, give up, fulfil or release reserved units. Return the value that has left the stock, if known."""
    values = replace(move, is_known=False).apply()
    handover = move.handover
    # A partial fulfilment that the stock has seen returns the value of the last one. The order has its own.
    was_seen = handover is not None and handover.version <= seen_version
    if not values or was_seen:
        return []
    version = handover.version if handover else FULFILMENT
    return [Taken(move.order.head.order_id, version, product_id, values[product_id])]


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
