"""The list of orders. For bookkeeping, its table also has each line's cost and refund, and the local day."""

from __future__ import annotations

from typing import TYPE_CHECKING

from flask_restx import fields as restx

from store_manager import clocks
from store_manager.http.contexts import store
from store_manager.http.fields import DayField, MoneyField
from store_manager.http.pagination import page_of
from store_manager.http.representations import Representation
from store_manager.services.shop import locations

if TYPE_CHECKING:
    from datetime import date

    from store_manager.models.orders import Order


def page_of_orders(order: Representation) -> Representation:
    """Return the representation of a page whose entries have the fields of `order`."""
    lines = order.model["lines"]
    line = restx.Nested({**lines.container.model, "payable": MoneyField(), "refunded": MoneyField()})
    more = {"lines": restx.List(line, attribute=lines.attribute), "day": DayField(attribute=_day_of)}
    page = page_of("OrderPage", "orders", order, lines="lines")
    page.table = page_of("OrderTable", "orders", Representation("OrderRows", {**order.model, **more}), lines="lines")
    page.table.last_columns = ("lines.payable", "lines.refunded", "day", "lines.unit", "lines.price_per", "location")
    page.table.last_columns += ("reference", "paid", "due", "lines.note", "waiting")
    return page


def _day_of(order: Order) -> date:
    return clocks.day_of(order.head.created_at, locations.timezone_of(order.location, store().timezone))
