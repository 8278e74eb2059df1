"""The fields of suppliers' deliveries and bills."""

from __future__ import annotations

from typing import Any

from flask_restx import fields as restx

from store_manager.controllers.purchasing.consignment_fields import NOTE
from store_manager.controllers.shop.location_fields import LocationField
from store_manager.http import vocabularies
from store_manager.http.fields import (
    CostField,
    DayField,
    FlagField,
    IdField,
    MoneyField,
    StaffField,
    TextField,
    TimeField,
    UnitCostField,
    WholeField,
)
from store_manager.http.pagination import page_of
from store_manager.http.representations import Fields, Input, Representation, shown_fields
from store_manager.http.shared_fields import list_of, text
from store_manager.models.bills import MAX_MATCHES, Bill, BillAction, BillKind, BillStatus
from store_manager.services.purchasing.deliveries import DeliveryKind

_OR_NULL: dict[str, Any] = {"required": True, "nullable": True}
_KIND = vocabularies.declare("BillKind", BillKind)
_STATUS = vocabularies.declare("BillStatus", BillStatus)
_DELIVERY_ID = f"{IdField.__schema_example__}.2"
_AMOUNT = {"minimum": 0, "maximum": 10**12}

DELIVERED_ITEM = Representation(
    "DeliveredProduct",
    {
        "product_id": IdField(description="The product", required=True),
        "name": TextField(description="The product's name", example="Gamer mouse", required=True),
        "unit": TextField(description="What `quantity` counts; null for pieces", limits=vocabularies.UNIT, **_OR_NULL),
        "price_per": WholeField(description="How many units `unit_cost` is for", example=1, required=True),
        "quantity": WholeField(description="Units, less those that were taken back", example=24, required=True),
        "unit_cost": UnitCostField(description="What `price_per` units cost, after corrections", **_OR_NULL),
        "freight": CostField(description="Its share of the freight", **_OR_NULL),
        "value": CostField(description="What the units cost, with freight; null if unknown", **_OR_NULL),
        "is_estimated": FlagField(description="Whether nobody has named its cost", required=True),
        "movement_id": IdField(
            description="Of a delivery without a purchase order: the `arrived_as` of a batch that corrects its cost",
            **_OR_NULL,
        ),
        "location": LocationField("Where that movement is; null without one", **_OR_NULL),
    },
)
_NAMING_BILL = Representation(
    "DeliveryBill", shown_fields(Bill, only=("bill_id", "kind", "number"), values={"kind": _KIND})
)
_DELIVERY_FIELDS: Fields = {
    "delivery_id": TextField(description="Its id, by which a bill names it", example=_DELIVERY_ID, required=True),
    "kind": TextField(
        description="Goods that came, freight that was billed later, or goods that went back",
        limits=vocabularies.declare("DeliveryKind", DeliveryKind),
        example=DeliveryKind.DELIVERY,
        required=True,
    ),
    "made_at": TimeField(description="When it was recorded, UTC", required=True),
    "location": LocationField("Where", attribute=lambda delivery: delivery.locations[0], required=True),
    "number": TextField(description="The number of its purchase order or return", example="7KQ4-M2XD", **_OR_NULL),
    "purchase_order_id": IdField(description="Its purchase order; null if it has none", **_OR_NULL),
    "supplier_return_id": IdField(description="Its return without a purchase order; otherwise null", **_OR_NULL),
    "note": TextField(description="Its note or reference, such as the delivery note's number", **_OR_NULL),
    "products": WholeField(
        description="How many lines it has", attribute=lambda delivery: len(delivery.items), example=3, required=True
    ),
    "value": CostField(description="What it costs after corrections, with freight and without tax", **_OR_NULL),
    "is_estimated": FlagField(description="Whether lines without a cost count at their usual one", required=True),
    "expected_credit": CostField(description="What the supplier has yet to credit for a return", **_OR_NULL),
    "bills": list_of(_NAMING_BILL, "The bill that charges it, or those that credit it"),
}
DELIVERY = Representation("Delivery", _DELIVERY_FIELDS)
DELIVERY_PAGE = page_of("DeliveryPage", "deliveries", DELIVERY)
DETAILED_DELIVERY = Representation(
    "DetailedDelivery", _DELIVERY_FIELDS | {"items": list_of(DELIVERED_ITEM, "Its lines")}
)
DETAILED_DELIVERIES = page_of("DetailedDeliveryPage", "deliveries", DETAILED_DELIVERY, lines="items")


def _bill_fields(under: str = "") -> Fields:
    def at(name: str) -> str:
        return f"{under}.{name}" if under else name

    return {
        **shown_fields(Bill, under=under, values={"kind": _KIND}),
        "status": TextField(
            description="OPEN, PAID or VOID", attribute=at("status"), limits=_STATUS, example="OPEN", required=True
        ),
        "dated_on": DayField(description="The date that the supplier gave it", attribute=at("dated_on"), required=True),
        "paid_on": DayField(
            description="The day of its payment; null unless PAID", attribute=at("paid_on"), **_OR_NULL
        ),
        "net": CostField(description="Its amount without tax", attribute=at("net"), **_OR_NULL),
    }


_ENTRY = Representation(
    "BillEntry",
    {
        "action": TextField(
            description="What was done; UNPAID takes a payment back",
            limits=vocabularies.declare("BillAction", BillAction),
            example=BillAction.PAID,
            required=True,
        ),
        "booked_on": DayField(description="Its day in the journal: never one of a closed month", required=True),
        "made_at": TimeField(description="When it was recorded, UTC", required=True),
        "made_by": StaffField(description="Who did it; null if unknown", **_OR_NULL),
    },
)
BILL = Representation(
    "Bill",
    {
        **_bill_fields("bill"),
        "deliveries": list_of(DELIVERY, "What it charges or credits"),
        "matched": CostField(
            description="What its deliveries cost now, less what it credits for returns; of a credit note, what it "
            "credits. Null if it names none",
            **_OR_NULL,
        ),
        "difference": CostField(description="`net` less `matched`", **_OR_NULL),
        "entries": list_of(_ENTRY, "What was done with it, oldest first", attribute="bill.entries"),
    },
    version="bill.revision",
)
BILL_PAGE = page_of("BillPage", "bills", Representation("ListedBill", _bill_fields()))
OPEN_BILL = Representation(
    "OpenBill",
    {
        **_bill_fields("bill"),
        "supplier_name": TextField(
            description="The supplier", attribute="supplier.name", example="Acme", required=True
        ),
    },
)
OWED: Fields = {
    "owed": CostField(description="The totals of all these bills, less those of the credit notes", **_OR_NULL),
    "overdue": CostField(description="The totals of the bills whose due day is over", **_OR_NULL),
    "count": WholeField(description="How many bills and credit notes these are", example=3, required=True),
}
_TO_PAY = CostField(description="The totals of all these bills, less their own suppliers' credit notes", **_OR_NULL)
OPEN_BILL_PAGE = page_of("OpenBillPage", "bills", OPEN_BILL, totals=OWED | {"owed": _TO_PAY})
BALANCE = Representation(
    "SupplierBalance",
    {
        **OWED,
        "expected_credit": CostField(description="What the supplier has yet to credit, without tax", **_OR_NULL),
        "returns": list_of(DELIVERY, "The returns for which a credit is expected, oldest first"),
    },
)

_CHANGEABLE: Fields = {
    "due_on": DayField(description="The last day to pay it; by default after the supplier's `payment_days`"),
    "deliveries": restx.List(
        TextField(example=_DELIVERY_ID, limits={"minLength": 1, "maxLength": 100}),
        max_items=MAX_MATCHES,
        description="The `delivery_id` of each delivery that it charges, and of each return that it credits",
    ),
    "is_final": FlagField(description="True to expect no more credit for its returns", example=False),
    **NOTE,
}
NEW = Input(
    "BillNew",
    {
        "kind": TextField(description="By default BILL", limits={"enum": list(BillKind)}, example=BillKind.BILL),
        "number": text("The number that the supplier gave it", "F-1041", 60, limits={"format": "code"}, required=True),
        "dated_on": DayField(description="The date that the supplier gave it; by default today"),
        "total": MoneyField(description="Its amount with tax", limits=_AMOUNT, example="114.98", required=True),
        "tax": MoneyField(description="The tax in `total` that the shop gets back", limits=_AMOUNT, example="14.98"),
        "location": LocationField("Whose books have it; by default the location of its first delivery"),
        **_CHANGEABLE,
    },
    example={"number": "F-1041", "total": "114.98", "tax": "14.98"},
)
CHANGE = Input("BillChange", _CHANGEABLE, min_fields=1, example={"note": "Asked about the freight"})
PAYMENT = Input("BillPayment", {"paid_on": DayField(description="The day of the payment; by default today")})
