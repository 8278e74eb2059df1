"""`/reduced-labels`: lower prices for single units. The rules are in `store_manager.services.orders.reduced_labels`."""

from __future__ import annotations

from typing import TYPE_CHECKING, Any

from flask_restx import Namespace

from store_manager.controllers.shop.location_fields import LOCATION
from store_manager.errors import NotFound, ReferenceInvalid, UpgradeUnfinished
from store_manager.http.contexts import store
from store_manager.http.fields import TimeField
from store_manager.http.operations import READS_OTHER, Answer, StoreResource, answer, endpoint, nothing
from store_manager.http.representations import Input, Query, Representation, given_field, shown_fields
from store_manager.http.shared_fields import collection_of
from store_manager.models.base import MAX_QUANTITY
from store_manager.models.expiries import ReducedLabel
from store_manager.services.access.roles import MANAGER, VIEWER
from store_manager.services.orders import reduced_labels
from store_manager.services.requests.paging import Page
from store_manager.services.shop import locations

if TYPE_CHECKING:
    from flask import Response

    from store_manager.services.requests.idempotency_keys import IdempotencyKey

ns = Namespace("reduced-labels", description="Labels that lower the price of single units, such as those that expire")

_ENDS_AT = TimeField(
    attribute=lambda label: reduced_labels.end_of(label, store().timezone),
    description="When its last day ends, UTC",
    required=True,
)
LABEL = Representation("ReducedLabel", {**shown_fields(ReducedLabel), "ends_at": _ENDS_AT})
LABELS = collection_of("ReducedLabels", "labels", LABEL, "The one that ends first comes first")
LABEL_NEW = Input(
    "ReducedLabelNew",
    {
        "product_id": given_field(ReducedLabel.column("product_id")),
        "price": given_field(ReducedLabel.column("price"), minimum=0),
        "quantity": given_field(ReducedLabel.column("quantity"), minimum=1, maximum=MAX_QUANTITY),
        "valid_until": given_field(ReducedLabel.column("valid_until"), required=False),
        **LOCATION,
    },
)
QUERY = Query("ReducedLabelQuery", LOCATION)
CODE = {"code": {"description": "The label's code", "in": "path", "type": "string", "x-example": "R261122481516"}}


@ns.route("")
class ReducedLabels(StoreResource):
    """The reduced labels of a location."""

    @endpoint(
        ns,
        "create_reduced_label",
        {201: Answer("The label", LABEL)},
        body=LABEL_NEW,
        needs=MANAGER,
        refuses=(ReferenceInvalid, UpgradeUnfinished),
    )
    def post(self, body: dict[str, Any], key: IdempotencyKey | None) -> Response:
        """Lower the price of some units of a product until a last day, by default today.

        Print its `code` on these units. An item of a sale that names it in `reduced_label` gets the price without
        further rights. A sale beyond the `quantity` is booked, and flagged.
        """
        location = locations.resolve_allowed(body.pop("location", None))
        wanted = reduced_labels.NewLabel(**body, location=location, timezone=store().timezone)
        return answer(LABEL, reduced_labels.create(wanted, key), status=201)

    @endpoint(
        ns, "list_reduced_labels", {200: Answer("The labels", LABELS)}, query=QUERY, needs=VIEWER, reads=READS_OTHER
    )
    def get(self, query: dict[str, Any]) -> Response:
        """List the labels that are valid today."""
        location = locations.resolve_allowed(query["location"], allows_closed=True)
        return answer(LABELS, Page(reduced_labels.list_valid(location, store().timezone), None))


@ns.route("/<code>")
@ns.doc(params=CODE)
class OneReducedLabel(StoreResource):
    """One reduced label."""

    @endpoint(
        ns,
        "withdraw_reduced_label",
        {204: Answer("The label is withdrawn")},
        query=QUERY,
        needs=MANAGER,
        refuses=(NotFound,),
    )
    def delete(self, code: str, query: dict[str, Any]) -> Response:
        """Withdraw a label, so that no sale gets its price any more. This is safe to repeat."""
        reduced_labels.withdraw(locations.resolve_allowed(query["location"], allows_closed=True), code)
        return nothing()
