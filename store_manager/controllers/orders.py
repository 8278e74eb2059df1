"""`/orders`: orders, their payment and fulfilment. The use cases are in `store_manager.services.orders.lifecycle`."""

from __future__ import annotations

from typing import TYPE_CHECKING, Any

from flask_restx import Namespace
from flask_restx import fields as restx

from store_manager.controllers.order_table import page_of_orders
from store_manager.errors import OrderGivenUp, OrderNotFound, OrderStateConflict, ReferenceInvalid, StockShort
from store_manager.http import requests
from store_manager.http.access import require_price_change
from store_manager.http.contexts import store
from store_manager.http.fields import (
    DayField,
    FlagField,
    IdField,
    MoneyField,
    StaffField,
    TextField,
    TimeField,
    WholeField,
)
from store_manager.http.operations import (
    READS_OTHER,
    Answer,
    Contract,
    StoreResource,
    answer,
    operation,
    path_id,
)
from store_manager.http.pagination import page_query
from store_manager.http.representations import (
    Input,
    Representation,
    fields_on_change,
    fields_on_create,
    given_field,
    shown_fields,
)
from store_manager.models import OrderRow, Product
from store_manager.models.base import MAX_QUANTITY
from store_manager.models.orders import CONFIRMED, STATUSES
from store_manager.services.access.roles import CLERK, MANAGER
from store_manager.services.common.clocks import bounds_of_day
from store_manager.services.orders import handovers, lifecycle, placing
from store_manager.services.orders.placing import Item

if TYPE_CHECKING:
    from uuid import UUID

    from flask import Response

    from store_manager.services.common.idempotency_keys import IdempotencyKey

MAX_LINES = 100

NUMBER = "1Y7T-TPYS"

NEWEST, OLDEST = "newest", "oldest"
"""The orders that a list can begin with."""

ns = Namespace("orders", description="Orders, from reservation to hand-over")

ORDER_LINE = Representation(
    "OrderLine",
    {
        **shown_fields(OrderRow, static=False, leave=("order_id",), under="row"),
        "handed_over": WholeField(description="Units that were handed over", required=True, example=2),
        "returned": WholeField(description="Units of these that came back", required=True, example=0),
    },
)
RETURNED_ITEM = Representation(
    "ReturnedItem",
    {
        **shown_fields(OrderRow, only=("product_id", "quantity")),
        "restock": FlagField(description="Whether they went back into the stock, or were written off", required=True),
    },
)
ORDER_RETURN = Representation(
    "OrderReturn",
    {
        "at": TimeField(description="When the units came back, UTC", required=True),
        "by": StaffField(description="Who booked it; null if unknown"),
        "refund": MoneyField(description="What was paid back for them", required=True, example="29.99"),
        "note": TextField(description="Any text", required=True, nullable=True, example="Too small"),
        "items": restx.List(restx.Nested(RETURNED_ITEM.model), required=True, description="What came back"),
    },
)
STATUS_CHANGE = Representation(
    "StatusChange",
    {
        "status": TextField(description="The status", required=True, limits={"enum": list(STATUSES)}),
        "at": TimeField(description="When the order reached it, UTC", required=True),
        "by": StaffField(description="Who did it: `store-manager` for the service itself; null if unknown"),
    },
)
ORDER = Representation(
    "Order",
    {
        **shown_fields(OrderRow, only=("order_id",), under="head"),
        "number": TextField(description="Its short number, to be said on the phone", required=True, example=NUMBER),
        **shown_fields(OrderRow, static=True, under="head"),
        "refunded": MoneyField(description="What was paid back for returned units", required=True, example="0.00"),
        "lines": restx.List(
            restx.Nested(ORDER_LINE.model),
            attribute="present_lines",
            required=True,
            description="The ordered products",
        ),
        "returns": restx.List(restx.Nested(ORDER_RETURN.model), required=True, description="What came back, in order"),
        "history": restx.List(
            restx.Nested(STATUS_CHANGE.model), required=True, description="Every status so far, oldest first"
        ),
    },
    version="head.version",
)
ORDER_PAGE = page_of_orders(ORDER)

ITEM = Input(
    "OrderItem",
    {
        "product_id": given_field(OrderRow.column("product_id")),
        "quantity": given_field(OrderRow.column("quantity"), minimum=1, maximum=MAX_QUANTITY),
    },
)
NEW_ITEM = Input(
    "NewOrderItem",
    {
        **ITEM.model,
        "unit_price": given_field(Product.column("price"), required=False),
    },
    example={"product_id": IdField.__schema_example__, "quantity": 2},
)
ORDER_NEW = Input(
    "OrderNew",
    {
        "user_id": given_field(OrderRow.column("user_id"), required=False),
        **fields_on_create(OrderRow),
        "items": restx.List(
            restx.Nested(NEW_ITEM.model),
            required=True,
            min_items=1,
            max_items=MAX_LINES,
            description="The products to order",
        ),
    },
)
ORDER_CHANGE = Input("OrderChange", fields_on_change(OrderRow), min_fields=1)
PAYMENT = Input(
    "Payment",
    {
        "method": given_field(OrderRow.column("payment_method"), required=False, minLength=1, maxLength=64),
        "reference": given_field(OrderRow.column("payment_reference"), required=False, minLength=1, maxLength=200),
    },
)
HAND_OVER = Input(
    "HandOver",
    {
        "items": restx.List(
            restx.Nested(ITEM.model),
            min_items=1,
            max_items=MAX_LINES,
            description="What is handed over now; by default, all that is left",
        )
    },
)
ORDER_QUERY = page_query(
    "OrderQuery",
    {
        "search": TextField(
            description="The number or id of an order, or beginnings of words in its buyer's name, e-mail address or "
            "phone number",
            limits={"minLength": 1, "maxLength": 100},
            example=NUMBER,
        ),
        "user_id": given_field(OrderRow.column("user_id"), required=False, nullable=False),
        "day": DayField(description="The day on which the orders were placed, in the store's time zone"),
        "status": TextField(
            description="The present status of the orders", limits={"enum": list(STATUSES)}, example=CONFIRMED
        ),
        "sort": TextField(
            description="Which orders come first", limits={"enum": [NEWEST, OLDEST]}, default=NEWEST, example=OLDEST
        ),
    },
)
_STEP_REFUSES = (OrderNotFound, OrderStateConflict)


@ns.route("")
class Orders(StoreResource):
    """The collection of orders."""

    @operation(
        ns,
        Contract(
            "place_order",
            {201: Answer("The confirmed order", ORDER, located=True)},
            body=ORDER_NEW,
            needs=CLERK,
            refuses=(ReferenceInvalid, StockShort, OrderGivenUp),
            writes=True,
            keyed=True,
        ),
    )
    def post(self, body: dict[str, Any], key: IdempotencyKey | None) -> Response:
        """Place an order: every product is reserved, or none is.

        Without `user_id` it is a sale without a customer. Items without a `unit_price` get the present prices; only a
        role with `batch_prices` may choose another one, such as a discount. If there is not enough stock, the answer
        names each short line.
        """
        user_id, items = body.pop("user_id", None), [Item(**item) for item in body.pop("items")]
        if any(item.price is not None for item in items):
            require_price_change()
        order = placing.place(user_id, items, store().settings.store_currency, key, **body)
        return answer(ORDER, order, status=201, location=f"/orders/{order.head.order_id}")

    @operation(
        ns,
        Contract(
            "list_orders",
            {200: Answer("A page of orders", ORDER_PAGE)},
            query=ORDER_QUERY,
            needs=CLERK,
            reads=READS_OTHER,
        ),
    )
    def get(self, query: dict[str, Any]) -> Response:
        """List orders, newest first or oldest first.

        Filter by `search`, `user_id`, `day` and `status`, alone or together.
        """
        day, sort = query.pop("day"), query.pop("sort")
        placed = bounds_of_day(day, store().settings.timezone) if day else None
        return answer(ORDER_PAGE, lifecycle.find_page(placed=placed, oldest_first=sort == OLDEST, **query))


@ns.route("/<order_id>")
@ns.doc(params=path_id("order_id", "The order's id"))
class OneOrder(StoreResource):
    """One order."""

    @operation(
        ns,
        Contract(
            "get_order", {200: Answer("The order", ORDER)}, needs=CLERK, refuses=(OrderNotFound,), reads=READS_OTHER
        ),
    )
    def get(self, order_id: UUID) -> Response:
        """Read an order."""
        return answer(ORDER, lifecycle.get(order_id))

    @operation(
        ns,
        Contract(
            "change_order",
            {200: Answer("The changed order", ORDER)},
            body=ORDER_CHANGE,
            if_match=True,
            needs=CLERK,
            refuses=_STEP_REFUSES,
            writes=True,
        ),
    )
    def patch(self, order_id: UUID, body: dict[str, Any], version: int | None) -> Response:
        """Change the note or the pick-up time of an order that is not handed over yet.

        Fields that are left out do not change; null clears one.
        """
        return answer(ORDER, lifecycle.change(order_id, body, version))

    @operation(
        ns,
        Contract(
            "cancel_order",
            {200: Answer("The cancelled order", ORDER)},
            if_match=True,
            needs=MANAGER,
            refuses=_STEP_REFUSES,
            writes=True,
        ),
    )
    def delete(self, order_id: UUID, version: int | None) -> Response:
        """Cancel an order, and release its stock.

        An order that is already cancelled is returned as it is. A fulfilled order can't be cancelled.
        """
        return answer(ORDER, lifecycle.cancel(order_id, version))


@ns.route("/<order_id>/repeat")
@ns.doc(params=path_id("order_id", "The order to repeat"))
class Repetition(StoreResource):
    """Another order of the same."""

    @operation(
        ns,
        Contract(
            "repeat_order",
            {201: Answer("The new order", ORDER, located=True)},
            needs=CLERK,
            refuses=(OrderNotFound, ReferenceInvalid, StockShort, OrderGivenUp),
            writes=True,
            keyed=True,
        ),
    )
    def post(self, order_id: UUID, key: IdempotencyKey | None) -> Response:
        """Place a new order of the same customer and products.

        It gets the present prices, and neither the note nor the pick-up time.
        """
        order = placing.repeat(order_id, store().settings.store_currency, key)
        return answer(ORDER, order, status=201, location=f"/orders/{order.head.order_id}")


@ns.route("/<order_id>/payment")
@ns.doc(params=path_id("order_id", "The order to pay"))
class Payment(StoreResource):
    """The payment of an order."""

    @operation(
        ns,
        Contract(
            "pay_order",
            {200: Answer("The paid order", ORDER)},
            body=PAYMENT,
            body_is_optional=True,
            if_match=True,
            needs=CLERK,
            refuses=_STEP_REFUSES,
            writes=True,
            keyed=True,
        ),
    )
    def post(self, order_id: UUID, body: dict[str, Any], version: int | None, key: IdempotencyKey | None) -> Response:
        """Record the payment of an order.

        The store does not contact any bank. The body is optional.
        """
        method, reference = body.get("payment_method"), body.get("payment_reference")
        return answer(ORDER, lifecycle.pay(order_id, method, reference, version, key))


@ns.route("/<order_id>/fulfilment")
@ns.doc(params=path_id("order_id", "The order to hand over"))
class Fulfilment(StoreResource):
    """The hand-over of an order."""

    @operation(
        ns,
        Contract(
            "fulfil_order",
            {200: Answer("The order, FULFILLED unless something is left", ORDER)},
            body=HAND_OVER,
            body_is_optional=True,
            if_match=True,
            needs=CLERK,
            refuses=(*_STEP_REFUSES, ReferenceInvalid),
            writes=True,
            keyed=True,
        ),
    )
    def post(self, order_id: UUID, body: dict[str, Any], version: int | None, key: IdempotencyKey | None) -> Response:
        """Hand over a paid order or some of its units, and take them from the stock.

        The order stays PAID until nothing is left. The body is optional.
        """
        if "items" in body:
            items = [Item(**item) for item in body["items"]]
            return answer(ORDER, handovers.hand_over(order_id, items, version, key))
        if key is not None:  # the first call may have been sent to an older version, which took no body
            key.digest = requests.digest_of(None)
        return answer(ORDER, lifecycle.fulfil(order_id, version, key))
