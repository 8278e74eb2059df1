"""The cost of goods that come back without their sale: the average of the stock, which its margin then reverses."""

from __future__ import annotations

from dataclasses import replace
from decimal import ROUND_UP, Decimal
from typing import TYPE_CHECKING

from store_manager.models.order_money import read_pricing
from store_manager.models.orders import Order
from store_manager.models.stocks import StockPlace
from store_manager.services.stock import averages, balances
from store_manager.services.stock.moving_average import Lot

if TYPE_CHECKING:
    from store_manager.models.orders import OrderRow

COST_STEP = Decimal("1e-12")
"""A cost is rounded up to this, so that the margins, which cut off the rest, get the value of the units exactly."""


def at_average(order: Order) -> Order:
    """Return the order with each line at the average cost of its stock, where that is known."""
    heads = balances.find_many(order.stock_demand, order.location)
    found = {key: averages.find(StockPlace(key, order.location), heads.get(key)) for key in order.stock_demand}
    return Order(tuple(_with_cost(row, found.get(row.product_id) or Lot(1, None)) for row in order.lines))


def _with_cost(row: OrderRow, average: Lot) -> OrderRow:
    value, pricing = average.part(row.quantity).value, read_pricing(row.pricing)
    if value is None:
        return row
    cost = (value * pricing.price_per / row.quantity).quantize(COST_STEP, ROUND_UP).normalize()
    return row.replace(pricing=replace(pricing, cost=cost).encode())
