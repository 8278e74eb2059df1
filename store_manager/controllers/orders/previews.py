"""The figures of a step before it is taken. Every role that may read an order may preview its steps."""

from __future__ import annotations

from functools import partial
from typing import TYPE_CHECKING, Any

from flask_restx import fields as restx

from store_manager.controllers.orders import order_inputs as inputs
from store_manager.controllers.orders.cancellation_fees import FEE, read_fee
from store_manager.controllers.orders.order_changes import RETURN, require_something_returned
from store_manager.controllers.orders.order_responses import LOST_SAVING_FIELD, OPTIONAL, QUOTE
from store_manager.controllers.orders.orders import REPETITION, ns, read_repetition
from store_manager.errors import OrderNotFound, OrderStateConflict, ReferenceInvalid, field_error
from store_manager.http.fields import MoneyField, NestedOrNull, TextField
from store_manager.http.operations import Answer, StoreResource, answer, endpoint, path_id
from store_manager.http.representations import Input, Representation
from store_manager.services.access.roles import CLERK
from store_manager.services.orders import items as order_items
from store_manager.services.orders import previews, repetitions

if TYPE_CHECKING:
    from uuid import UUID

    from flask import Response

__all__ = ["ns"]  # the namespace of all calls on orders, these included

PAYOUT = Representation(
    "OrderPayout",
    {
        "method": TextField(description="How it is paid back", example="CASH", **OPTIONAL),
        "amount": MoneyField(description="What the customer gets, after cash rounding", required=True),
    },
)
PREVIEW = Representation(
    "OrderPreview",
    {
        "refund": MoneyField(
            description="The refund before cash rounding, with the part that pays for new goods",
            required=True,
        ),
        "payouts": restx.List(restx.Nested(PAYOUT.model), required=True, description="What goes back by each method"),
        "kept_for_points": MoneyField(
            description="What is kept from the refund, because the customer has spent the points that it takes back",
            required=True,
            example="0.00",
        ),
        "lost_saving": LOST_SAVING_FIELD,
        "total": MoneyField(description="What the new items or the fee come to; null without any", **OPTIONAL),
        "due": MoneyField(description="What is left to pay of `total`", required=True, example="0.00"),
        "priced": NestedOrNull(QUOTE.model, description="The new lines and their prices, for a change or a fee"),
    },
)

_METHOD = {"method": inputs.PAYOUT["method"]}
RETURN_PREVIEW = Input(
    "OrderReturnPreview",
    {
        "items": inputs.items_field(
            inputs.SOLD_ITEM, "The returned units; omitted for a refund without units", required=False
        ),
        "refund": RETURN.model["refund"],
        "exchange_total": MoneyField(
            description="For an exchange: what the new goods cost", limits={"minimum": 0}, example="29.99"
        ),
        **_METHOD,
    },
    example=inputs.BASKET_EXAMPLE,
)
SWAP_ITEM = Input(
    "SwapPreviewItem",
    {name: field for name, field in inputs.NEW_ITEM.model.items() if name != "note"},
    example=inputs.ITEM_EXAMPLE,
)
CANCELLATION_PREVIEW = Input(
    "OrderCancellationPreview",
    {
        "items": inputs.items_field(
            inputs.SOLD_ITEM, "The units to cancel; by default, all that is left", required=False
        ),
        **inputs.CAUSE,
        "fee": FEE,
        "swap_total": MoneyField(
            description="For a swap: what the new goods cost", limits={"minimum": 0}, example="29.99"
        ),
        "swap_items": inputs.items_field(
            SWAP_ITEM, "With `swap_total`: the new goods. They count for the offers of the rest", required=False
        ),
        **_METHOD,
    },
    example=inputs.BASKET_EXAMPLE,
)
CHANGE_PREVIEW = Input(
    "OrderChangePreview",
    {"items": inputs.items_field(), **inputs.PROMOTIONS, "discounts": inputs.PRICING["discounts"], **_METHOD},
    example=inputs.BASKET_EXAMPLE,
)
REPETITION_PREVIEW = Input("OrderRepetitionPreview", {"apply_promotions": REPETITION.model["apply_promotions"]})

_preview = partial(
    endpoint,
    ns,
    answers={200: Answer("The figures that the request would have now", PREVIEW)},
    needs=CLERK,
    partly_open_to="get_order",
    refuses=(OrderNotFound, OrderStateConflict, ReferenceInvalid),
    writes=False,
)
_OF_ORDER = path_id("order_id", "The order's id")


@ns.route("/<order_id>/returns/preview")
@ns.doc(params=_OF_ORDER)
class ReturnPreview(StoreResource):
    """The figures of a return."""

    @_preview("preview_return", body=RETURN_PREVIEW)
    def post(self, order_id: UUID, body: dict[str, Any]) -> Response:
        """Show what a return or an exchange would pay back. This writes nothing."""
        require_something_returned(body)
        returned, ways = inputs.read_ordered_items(body), inputs.read_refund_methods(body)
        if "exchange_total" not in body:
            return answer(PREVIEW, previews.of_return(order_id, returned, body.get("refund"), ways))
        if body.get("refund") is not None:
            raise field_error("refund", "can't be combined with `exchange_total`: an exchange refunds the full price")
        return answer(PREVIEW, previews.of_exchange(order_id, returned, body["exchange_total"], ways))


@ns.route("/<order_id>/cancellations/preview")
@ns.doc(params=_OF_ORDER)
class CancellationPreview(StoreResource):
    """The figures of a cancellation."""

    @_preview("preview_cancellation", body=CANCELLATION_PREVIEW, body_is_optional=True)
    def post(self, order_id: UUID, body: dict[str, Any]) -> Response:
        """Show what a cancellation or a swap would pay back. This writes nothing.

        Rounded taxes skip some amounts. So `total` is the nearest fee that is not above `fee`: send that one.
        The body is optional.
        """
        ways = inputs.read_refund_methods(body)
        cancelled, undeliverable = inputs.read_ordered_items(body), body.get("undeliverable")
        if "swap_total" in body:
            if "fee" in body:
                raise field_error("fee", "can't be combined with `swap_total`: add the fee to the new goods")
            items, total = body.get("swap_items"), body["swap_total"]
            goods = inputs.read_basket({"items": items}, checks_rights=False) if items else None
            swap = previews.of_swap(order_id, cancelled, total, ways, undeliverable=undeliverable, goods=goods)
            return answer(PREVIEW, swap)
        if "swap_items" in body:
            raise field_error("swap_total", "is required with `swap_items`")
        if fee := read_fee(body):
            return answer(PREVIEW, previews.of_fee(order_id, fee, ways))
        return answer(PREVIEW, previews.of_cancellation(order_id, cancelled, ways, undeliverable=undeliverable))


@ns.route("/<order_id>/changes/preview")
@ns.doc(params=_OF_ORDER)
class ChangePreview(StoreResource):
    """The figures of a change of the items."""

    @_preview("preview_change", body=CHANGE_PREVIEW)
    def post(self, order_id: UUID, body: dict[str, Any]) -> Response:
        """Show what an order would cost with these items, and what its deposits would then pay back.

        This writes nothing, and checks neither the stock nor the right to choose prices.
        Send `total` as `expected_total`, and `refund` as it is, with the change.
        """
        basket = inputs.read_basket(body, checks_rights=False)
        plan = partial(
            order_items.plan,
            items=list(basket.items),
            timezone=basket.timezone,
            discounts=basket.discounts if "discounts" in body else None,
            apply_promotions=body.get("apply_promotions"),
            codes=body.get("promotion_codes"),
        )
        return answer(PREVIEW, previews.of_change(order_id, plan, inputs.read_refund_methods(body)))


@ns.route("/<order_id>/repeat/preview")
@ns.doc(params=_OF_ORDER)
class RepetitionPreview(StoreResource):
    """The price of another order of the same."""

    @_preview(
        "preview_repetition",
        answers={200: Answer("What the new order would cost now", QUOTE)},
        body=REPETITION_PREVIEW,
        body_is_optional=True,
        refuses=(OrderNotFound, ReferenceInvalid),
    )
    def post(self, order_id: UUID, body: dict[str, Any]) -> Response:
        """Price the order that a repetition would place. This writes nothing and does not check the stock.

        Send the `total` as `expected_total` with the repetition. The body is optional.
        """
        return answer(QUOTE, repetitions.preview(read_repetition(order_id, body)))
