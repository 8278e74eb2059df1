"""`/batches/suppliers`, `/batches/purchases` and `/batches/arrivals`."""

from __future__ import annotations

from typing import TYPE_CHECKING, Any

from store_manager.controllers.batches.batch_inputs import EXPECTED_FIELD, PREVIEW_QUERY, PRODUCT_NAMES, input_of
from store_manager.controllers.batches.batches import BATCH_ANSWERS, ns, run_batch
from store_manager.controllers.catalogue.product_fields import DETAILS as PRODUCT_DETAILS
from store_manager.controllers.purchasing import consignment_fields as shared
from store_manager.controllers.shop.location_fields import LocationField
from store_manager.controllers.stock.expiring_goods import EXPIRES_ON
from store_manager.http.contexts import store
from store_manager.http.fields import CostField, FlagField, TextField, UnitCostField, WholeField
from store_manager.http.operations import StoreResource, endpoint
from store_manager.http.representations import Fields, Input, given_field
from store_manager.models import Supplier
from store_manager.models.base import MAX_QUANTITY
from store_manager.models.batches import ARRIVALS, PURCHASES, SUPPLIERS
from store_manager.models.consignments import STATUSES
from store_manager.services.access.roles import MANAGER
from store_manager.services.batches.supplier_lines import DETAILS, OFFER, SupplierLine, require_one_subject

if TYPE_CHECKING:
    from flask import Response

    from store_manager.services.requests.idempotency_keys import IdempotencyKey


def _supplier_field() -> TextField:
    limits = {"minLength": 1, "maxLength": 200, "format": "code"}
    return TextField(description="The supplier's name", limits=limits, required=True, example="Acme")


def _number_field(description: str) -> TextField:
    limits = {"minLength": 1, "maxLength": 100, "format": "code"}
    return TextField(description=description, limits=limits, required=True, example="PO-17")


def _item_of(name: str, units: str, others: Fields) -> Input:
    return Input(
        name,
        {
            **PRODUCT_NAMES,
            "quantity": WholeField(description=units, limits=shared.UNITS, required=True, example=24),
            "unit_cost": UnitCostField(description="What `price_per` units cost; by default the order's or product's"),
            **others,
        },
        example={"sku": "MOUSE-7", "quantity": 24, "unit_cost": "12.4875"},
    )


_FREIGHT: Fields = {
    "freight": CostField(description="Freight and duties, which the received items share", limits={"minimum": 0})
}
_RECEIVED = WholeField(
    description="Units that have arrived so far; they are added to the stock",
    limits={"minimum": 0, "maximum": MAX_QUANTITY},
    example=24,
)
_FREE = WholeField(
    description="How many of the received units cost nothing", limits={"minimum": 0, "maximum": MAX_QUANTITY}, example=2
)

SUPPLIER_BATCH = input_of(
    "Supplier",
    {
        "supplier": _supplier_field(),
        **{name: given_field(Supplier.column(name), required=False, nullable=name != "lead_days") for name in DETAILS},
        **PRODUCT_NAMES,
        **{name: PRODUCT_DETAILS[name] for name in OFFER},
        **EXPECTED_FIELD,
    },
    example={"supplier": "Acme", "lead_days": 5},
)
PURCHASE_BATCH = input_of(
    "Purchase",
    {
        "number": _number_field("Its number in the former program"),
        "supplier": _supplier_field(),
        "location": LocationField("Where the goods go; by default `main`"),
        "status": TextField(
            description="How far it is; by default DRAFT, or SENT if goods were received",
            limits={"enum": list(STATUSES)},
        ),
        **shared.DRAFT_FIELDS,
        **_FREIGHT,
        **shared.items_field(
            _item_of("ImportedPurchaseItem", "Ordered units", {"received": _RECEIVED, "free": _FREE}), "The order"
        ),
    },
    example={
        "number": "PO-17",
        "supplier": "Acme",
        "items": [{"sku": "MOUSE-7", "quantity": 24, "unit_cost": "12.50"}],
    },
)
ARRIVAL_BATCH = input_of(
    "Arrival",
    {
        "number": _number_field("The purchase order's `number`, or the one under which it was imported"),
        **_FREIGHT,
        "allow_more": FlagField(description="True to accept more units than were ordered", example=False),
        **shared.items_field(_item_of("DeliveredItem", "Units that have arrived", EXPIRES_ON), "The delivery"),
        **EXPECTED_FIELD,
    },
    example={"number": "7KQ4-M2XD", "items": [{"sku": "MOUSE-7", "quantity": 24}]},
)


@ns.route("/suppliers")
class SupplierBatches(StoreResource):
    """Batches of suppliers and their offers."""

    @endpoint(
        ns,
        "batch_suppliers",
        BATCH_ANSWERS,
        body=SUPPLIER_BATCH,
        query=PREVIEW_QUERY,
        needs=MANAGER,
    )
    def post(self, body: dict[str, Any], query: dict[str, Any], key: IdempotencyKey | None) -> Response:
        """Create or change up to 100 suppliers and offers.

        A line that names a product is an offer: the product gets this `supplier`, with its code, cost and pack size.
        Any other line creates the supplier, or changes its details.
        """
        require_one_subject([SupplierLine.of(line) for line in body["lines"]])
        return run_batch(SUPPLIERS, body, query, key)


@ns.route("/purchases")
class PurchaseBatches(StoreResource):
    """Batches of purchase orders."""

    @endpoint(
        ns,
        "batch_purchases",
        BATCH_ANSWERS,
        body=PURCHASE_BATCH,
        query=PREVIEW_QUERY,
        needs=MANAGER,
    )
    def post(self, body: dict[str, Any], query: dict[str, Any], key: IdempotencyKey | None) -> Response:
        """Import up to 100 purchase orders from another program.

        Each number is stored once. A later line with that number adds only the steps and units that its order lacks.
        """
        return run_batch(PURCHASES, body, query, key, store().currency)


@ns.route("/arrivals")
class ArrivalBatches(StoreResource):
    """Batches of deliveries against purchase orders."""

    @endpoint(ns, "batch_arrivals", BATCH_ANSWERS, body=ARRIVAL_BATCH, query=PREVIEW_QUERY, needs=MANAGER)
    def post(self, body: dict[str, Any], query: dict[str, Any], key: IdempotencyKey | None) -> Response:
        """Book up to 100 deliveries, each against a purchase order that was sent."""
        return run_batch(ARRIVALS, body, query, key)
