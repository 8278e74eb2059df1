"""The field `put_aside`, by which the response to an arrival of goods says which orders they are for."""

from __future__ import annotations

from typing import TYPE_CHECKING, Any

import structlog

from store_manager.controllers.shop.location_fields import LocationField
from store_manager.database import context
from store_manager.errors import StoreError
from store_manager.http import vocabularies
from store_manager.http.fields import SEES_PEOPLE, STAFF_IS_SHOWN, FlagField, TextField
from store_manager.http.representations import Fields, Representation, shown_fields
from store_manager.http.shared_fields import list_of
from store_manager.models import OrderRow
from store_manager.services.orders import arrived_goods

if TYPE_CHECKING:
    from collections.abc import Callable, Mapping

    from store_manager.models.stocks import StockPlace

MAX_READ_S = 2.0

log = structlog.get_logger(__name__)


class _Arrival:
    """A movement, a batch, a transfer or a purchase order, with the orders that its goods are for."""

    def __init__(self, booked: object, put_aside: list[arrived_goods.PutAside] | None) -> None:
        self._booked = booked
        self.put_aside = put_aside

    def __getattr__(self, name: str) -> Any:
        return getattr(self._booked, name)


def _customer_field(name: str, description: str, example: str) -> TextField:
    return TextField(
        attribute=lambda one: one.customer and getattr(one.customer, name),
        description=f"{description}, or else the recipient's. Null without one, or if your role lacks `{SEES_PEOPLE}`",
        example=example,
        required=True,
        nullable=True,
    )


_ITEM = Representation(
    "PutAsideItem",
    {
        **shown_fields(OrderRow, only=("product_id", "sku", "name", "quantity")),
        "unit": TextField(
            description="What `quantity` counts; null for pieces",
            example="g",
            limits=vocabularies.UNIT,
            required=True,
            nullable=True,
        ),
    },
)
_ORDER = Representation(
    "PutAside",
    {
        **shown_fields(OrderRow, only=("order_id", "user_id"), under="order.head"),
        "number": TextField(attribute="order.number", description="Its number", example="1Y7T-TPYS", required=True),
        "location": LocationField("Where it waits", attribute="order.location", required=True),
        "waiting": FlagField(
            attribute="order.is_waiting", description="Whether it still lacks other goods", required=True
        ),
        "customer_name": _customer_field("name", "Its customer's name", "Jane Doe"),
        "customer_phone": _customer_field("phone", "Its customer's phone number", "+1 514 555-0199"),
        "items": list_of(_ITEM, "The arrived units that are for it. A pack counts as units of its base product"),
    },
)
_LIST = list_of(
    _ORDER,
    "Only in the response to an arrival of goods for which orders waited: those orders, as of that response. "
    "Null if they could not be read",
    required=False,
    nullable=True,
)
_LIST.only_with = lambda thing: isinstance(thing, _Arrival)
_LIST.is_in_tables = False
PUT_ASIDE: Fields = {"put_aside": _LIST}


def with_orders(booked: object, count_arrived: Callable[[], Mapping[StockPlace, int]]) -> object:
    """Return what was booked, with the orders that its goods are for. A failed read does not fail the request."""
    try:
        with context.deadline(MAX_READ_S):
            found = arrived_goods.find_orders(count_arrived(), with_customers=STAFF_IS_SHOWN.get())
    except StoreError as error:
        log.warning("arrival_shown_in_part", reason=error.message)
        return _Arrival(booked, None)
    return _Arrival(booked, found) if found else booked
