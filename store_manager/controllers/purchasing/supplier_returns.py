"""`/supplier-returns`: goods that go back without a purchase order, by `services.purchasing.supplier_returns`."""

from __future__ import annotations

from typing import TYPE_CHECKING, Any

from flask_restx import Namespace

from store_manager.controllers.purchasing import consignment_fields as shared
from store_manager.controllers.shop.location_fields import LocationField
from store_manager.controllers.stock.shortages import ALLOW_BELOW_RESERVED, check_allow_short
from store_manager.errors import (
    ConsignmentStateConflict,
    ReferenceInvalid,
    StockShort,
    SupplierReturnNotFound,
    UpgradeUnfinished,
)
from store_manager.http.access import require_operation
from store_manager.http.contexts import store
from store_manager.http.fields import SEES_COST, CostField, FlagField, IdField, TextField, UnitCostField, WholeField
from store_manager.http.operations import READS_OTHER, Answer, StoreResource, answer, endpoint, path_id
from store_manager.http.representations import Input, Representation, shown_fields
from store_manager.http.shared_fields import list_of
from store_manager.models.consignments import ConsignmentRow
from store_manager.services.access.roles import MANAGER
from store_manager.services.purchasing import supplier_returns
from store_manager.services.purchasing.supplier_returns import SUPPLIER_RETURNS

if TYPE_CHECKING:
    from uuid import UUID

    from flask import Response

    from store_manager.services.requests.idempotency_keys import IdempotencyKey

ns = Namespace("supplier-returns", description="Goods that go back to a supplier without a purchase order")

_CREDIT = "The credit for `price_per` units, without tax"

_LINE = Representation(
    "SupplierReturnLine",
    {
        **shared.line_fields("supplier_sku"),
        "unit_cost": UnitCostField(description=_CREDIT, attribute="row.unit_cost", required=True, nullable=True),
        "value": CostField(
            description="The credit for `quantity`", attribute="row.value", required=True, nullable=True
        ),
        "returned": WholeField(
            description="Units that have left the stock; fewer than `quantity` if a sale came first",
            attribute="returned.units",
            required=True,
            example=2,
        ),
    },
)
SUPPLIER_RETURN = Representation(
    "SupplierReturn",
    {
        "supplier_return_id": IdField(attribute="head.consignment_id", description="Its id", required=True),
        "number": TextField(description="The number by which people name it", example="7KQ4-M2XD", required=True),
        "delivery_id": TextField(
            description="Its id among the supplier's deliveries, by which a credit note names it",
            attribute=lambda sent: f"{sent.head.consignment_id}.1",
            required=True,
        ),
        **shown_fields(
            ConsignmentRow,
            only=("supplier_id", "supplier_name", "currency", "note", "created_at", "version", "settled"),
            under="head",
        ),
        "created_by": shown_fields(ConsignmentRow, only=("made_by",), under="head")["made_by"],
        "location": LocationField("Where the goods have left", attribute="head.destination", required=True),
        "total": CostField(description="The value of its items, without tax", required=True, nullable=True),
        "was_recalled": FlagField(description="Whether the goods were put back into the stock", required=True),
        "items": list_of(_LINE, "One for each product", attribute="line_list"),
    },
    version="head.version",
)
_EXAMPLE = {"product_id": IdField.__schema_example__, "quantity": 2}
_ITEM = Input(
    "SupplierReturnItem",
    {
        **shared.PRODUCT,
        "quantity": WholeField(description="Units", limits=shared.UNITS, required=True, example=2),
        "unit_cost": UnitCostField(description=f"{_CREDIT}; by default the cost that a purchase order would have"),
    },
    example=_EXAMPLE,
)
NEW = Input(
    "SupplierReturnNew",
    {
        "supplier_id": IdField(description="The supplier", required=True),
        "location": LocationField("Where the goods leave; by default `main`"),
        **shared.items_field(_ITEM, "What goes back"),
        **ALLOW_BELOW_RESERVED,
        **shared.NOTE,
    },
    example={"supplier_id": IdField.__schema_example__, "items": [_EXAMPLE]},
)

_ID = path_id("supplier_return_id", "The return's id")


@ns.route("")
class SupplierReturns(StoreResource):
    """The collection of returns."""

    @endpoint(
        ns,
        "create_supplier_return",
        {201: Answer("The return", SUPPLIER_RETURN, located=True)},
        body=NEW,
        needs=MANAGER,
        refuses=(ReferenceInvalid, StockShort, UpgradeUnfinished),
    )
    def post(self, body: dict[str, Any], key: IdempotencyKey | None) -> Response:
        """Send goods back to a supplier.

        They leave the stock at once, and the supplier's balance expects their credit. A `unit_cost` needs
        `report_margins`. The supplier's deliveries list its returns, too.
        """
        items = shared.read_items(body)
        if any(item.unit_cost is not None for item in items):
            require_operation(SEES_COST)
        sent = supplier_returns.send_back(
            body["supplier_id"],
            body.get("location"),
            items,
            store().currency,
            key=key,
            note=body.get("note"),
            allow_short=check_allow_short(body),
        )
        return answer(SUPPLIER_RETURN, sent, status=201, location=SUPPLIER_RETURNS.url_of(sent))


@ns.route("/<supplier_return_id>")
@ns.doc(params=_ID)
class OneSupplierReturn(StoreResource):
    """One return."""

    @endpoint(
        ns,
        "get_supplier_return",
        {200: Answer("The return", SUPPLIER_RETURN)},
        needs=MANAGER,
        refuses=(SupplierReturnNotFound,),
        reads=READS_OTHER,
    )
    def get(self, supplier_return_id: UUID) -> Response:
        """Read a return to a supplier."""
        return answer(SUPPLIER_RETURN, SUPPLIER_RETURNS.get(supplier_return_id))


@ns.route("/<supplier_return_id>/recall")
@ns.doc(params=_ID)
class SupplierReturnRecall(StoreResource):
    """The recall of a return."""

    @endpoint(
        ns,
        "recall_supplier_return",
        {200: Answer("The recalled return", SUPPLIER_RETURN)},
        needs=MANAGER,
        refuses=(SupplierReturnNotFound, ConsignmentStateConflict),
    )
    def post(self, supplier_return_id: UUID, version: int | None, key: IdempotencyKey | None) -> Response:
        """Put the goods of a mistaken or refused return back into the stock. No credit is expected any more."""
        return answer(SUPPLIER_RETURN, supplier_returns.recall(supplier_return_id, version, key))
