"""Changes of an order's units, such as returns. They belong to the calls of `store_manager.controllers.orders`."""

from __future__ import annotations

from typing import TYPE_CHECKING, Any

from flask_restx import fields as restx

from store_manager.controllers.orders import MAX_LINES, ORDER, ORDER_NEW, ns
from store_manager.errors import OrderNotFound, OrderStateConflict, ReferenceInvalid, StockShort
from store_manager.http.fields import FlagField, MoneyField, TextField
from store_manager.http.operations import Answer, Contract, StoreResource, answer, operation, path_id
from store_manager.http.representations import Input, given_field
from store_manager.models import OrderRow
from store_manager.models.base import MAX_QUANTITY
from store_manager.services.access.roles import CLERK, MANAGER
from store_manager.services.orders import handovers
from store_manager.services.orders import items as order_items
from store_manager.services.orders.handovers import ReturnedItem
from store_manager.services.orders.placing import Item

if TYPE_CHECKING:
    from uuid import UUID

    from flask import Response

    from store_manager.services.common.idempotency_keys import IdempotencyKey

__all__ = ["ns"]  # the namespace of all calls on orders, these included

ITEMS = Input("OrderItems", {"items": ORDER_NEW.model["items"]})
RETURNED_ITEM = Input(
    "OrderReturnItem",
    {
        "product_id": given_field(OrderRow.column("product_id")),
        "quantity": given_field(OrderRow.column("quantity"), minimum=1, maximum=MAX_QUANTITY),
        "restock": FlagField(
            description="True puts the units back into the stock, which is the default; false writes them off",
            example=True,
        ),
    },
)
RETURN = Input(
    "OrderReturnNew",
    {
        "items": restx.List(
            restx.Nested(RETURNED_ITEM.model),
            required=True,
            min_items=1,
            max_items=MAX_LINES,
            description="What came back",
        ),
        "refund": MoneyField(
            description="What is paid back, at most the price of the units, which is the default",
            limits={"minimum": 0},
            nullable=True,
            example="29.99",
        ),
        "note": TextField(description="Any text", limits={"maxLength": 500}, nullable=True, example="Too small"),
    },
)


@ns.route("/<order_id>/items")
@ns.doc(params=path_id("order_id", "The order to change"))
class Items(StoreResource):
    """The items of an order."""

    @operation(
        ns,
        Contract(
            "change_items",
            {200: Answer("The order with these items", ORDER)},
            body=ITEMS,
            if_match=True,
            needs=CLERK,
            refuses=(OrderNotFound, OrderStateConflict, ReferenceInvalid, StockShort),
            writes=True,
        ),
    )
    def put(self, order_id: UUID, body: dict[str, Any], version: int | None) -> Response:
        """Give a confirmed order exactly these items.

        Units that it has keep their price, additional ones get the present price. If there is not enough stock, the
        order stays as it was, and the answer names each short item.
        """
        return answer(ORDER, order_items.change(order_id, [Item(**item) for item in body["items"]], version))


@ns.route("/<order_id>/returns")
@ns.doc(params=path_id("order_id", "The order from which units come back"))
class Returns(StoreResource):
    """The returns of an order."""

    @operation(
        ns,
        Contract(
            "return_items",
            {201: Answer("The order with the return", ORDER, located=True)},
            body=RETURN,
            if_match=True,
            needs=MANAGER,
            refuses=(OrderNotFound, OrderStateConflict, ReferenceInvalid),
            writes=True,
            keyed=True,
        ),
    )
    def post(self, order_id: UUID, body: dict[str, Any], version: int | None, key: IdempotencyKey | None) -> Response:
        """Take back units that were handed over.

        Never more than were handed over and not returned yet. The store does not pay anybody: it records the refund.
        Sales reports take both off the day of the order.
        """
        order = handovers.return_items(
            order_id,
            [ReturnedItem(**item) for item in body["items"]],
            refund=body.get("refund"),
            note=body.get("note"),
            version=version,
            key=key,
        )
        return answer(ORDER, order, status=201, location=f"/orders/{order_id}")
