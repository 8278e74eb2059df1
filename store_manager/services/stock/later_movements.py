"""What has moved in a stock since a count of an earlier time."""

from __future__ import annotations

from typing import TYPE_CHECKING

from store_manager import clocks
from store_manager.dao import clock_resets as clock_reset_rows
from store_manager.dao import orders as order_rows
from store_manager.dao import stocks as stock_rows
from store_manager.models.stocks import Action
from store_manager.services.stock import balances
from store_manager.services.stock.flows import sold_ahead_of, without_undone

if TYPE_CHECKING:
    from collections.abc import Sequence
    from datetime import datetime
    from uuid import UUID

    from store_manager.models.stocks import Movement, MovementColumns, Stock, StockPlace


def may_have_moved(stock: Stock, since: datetime) -> bool:
    """Tell whether a stock can have movements after a time. Its last one may come from a clock that is behind."""
    return bool(stock.updated_at > since - clocks.USUAL_SKEW)


def read(place: StockPlace, since: datetime) -> tuple[Stock | None, list[Movement]]:
    """Return a stock and its later movements, without those that were undone or that only a wrong clock dates later."""
    stock = stock_rows.find(place.stock_id, serial=True)  # otherwise the next read may miss the last movement
    dated_later = [movement for movement in balances.read_back(stock, since=since) if movement.created_at > since]
    later = [movement for movement in dated_later if not clock_reset_rows.is_left_behind(movement.created_at)]
    return stock, without_undone(later)


def sum_units(later: Sequence[MovementColumns], counted_at: datetime) -> int:
    """Return how many units have come since a count, less those that have left.

    movement that was stored after the count                       its units
    another count                                                  are left out: it moved nothing
    a release of an order that these movements do not fulfil       are left out: a rejected sale took them before
    of an offline sale from before the count, except its return    are left out: the count includes the sale
    any other                                                      count, also those that were sold ahead
    """
    sold_ids = {movement.order_id for movement in later if movement.order_id and movement.reason == Action.FULFIL}
    earlier_ids = _find_earlier_offline_sales(sold_ids, counted_at)
    units = 0
    for movement in later:
        is_put_back = movement.reason == Action.RELEASE and movement.order_id not in sold_ids
        is_earlier_sale = movement.order_id in earlier_ids and movement.reason != Action.RETURN
        if not (movement.reason == Action.COUNT or is_put_back or is_earlier_sale):
            units += movement.delta - sold_ahead_of(movement)
    return units


def _find_earlier_offline_sales(order_ids: set[UUID], counted_at: datetime) -> set[UUID]:
    """Return those of these orders that a till has made offline, before a count."""
    orders = order_rows.find_many(order_ids)
    return {
        order_id for order_id, order in orders.items() if order.terms.received_at and order.head.created_at < counted_at
    }
