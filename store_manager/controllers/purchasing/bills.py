"""A supplier's deliveries and bills, and `/bills`. The use cases are in `store_manager.services.purchasing`."""

from __future__ import annotations

import re
from types import SimpleNamespace
from typing import TYPE_CHECKING, Any, cast

from flask_restx import Namespace

from store_manager import clocks
from store_manager.controllers.catalogue.suppliers import ns as of_supplier
from store_manager.controllers.purchasing import bill_fields as fields
from store_manager.errors import (
    BillExists,
    BillNotFound,
    BillStateConflict,
    DeliveryBilled,
    ReferenceInvalid,
    SupplierNotFound,
    UpgradeUnfinished,
    field_error,
)
from store_manager.http.access import require_operation
from store_manager.http.contexts import store
from store_manager.http.fields import SEES_COST, DayField, IdField, TextField
from store_manager.http.operations import READS_OTHER, Answer, StoreResource, answer, endpoint, path_id
from store_manager.http.pagination import page_query
from store_manager.http.representations import Query
from store_manager.models.bills import BillKind, to_day
from store_manager.money import ZERO
from store_manager.services.access.roles import MANAGER
from store_manager.services.catalogue import suppliers
from store_manager.services.purchasing import bills, deliveries
from store_manager.services.purchasing.bills import BillChanges, NewBill
from store_manager.services.requests import paging

if TYPE_CHECKING:
    from datetime import date
    from uuid import UUID

    from flask import Response

    from store_manager.models.bills import Bill
    from store_manager.services.purchasing.bills import OpenBill
    from store_manager.services.requests.idempotency_keys import IdempotencyKey

ns = Namespace("bills", description="What the shop owes its suppliers")

DELIVERY_QUERY = page_query("DeliveryQuery")
DETAILS_QUERY = Query(
    "DeliveryDetailsQuery",
    {
        "purchase_order_id": IdField(description="Those of this purchase order"),
        "delivery_id": TextField(description="Or only this one", limits={"minLength": 1, "maxLength": 100}),
    },
)
BILL_QUERY = page_query("BillQuery")
OPEN_QUERY = page_query("OpenBillQuery", {"due_until": DayField(description="Only those that are due by this day")})

_OFFSET = re.compile(r"\d{1,9}")
_SUPPLIER = path_id("supplier_id", "The supplier's id")
_BILL = _SUPPLIER | path_id("bill_id", "The bill's id")
_CHANGED = {200: Answer("The changed bill", fields.BILL)}
_READING: dict[str, Any] = {"needs": MANAGER, "refuses": (SupplierNotFound,), "reads": READS_OTHER}
_CHANGING: dict[str, Any] = {"needs": MANAGER, "refuses": (BillNotFound, BillStateConflict)}


def _today() -> date:
    return clocks.day_of(clocks.now(), store().timezone)


def _respond(bill: Bill, **options: Any) -> Response:
    return answer(fields.BILL, bills.add_deliveries(bill), **options)


def _sum_up(found: list[OpenBill], **more: Any) -> SimpleNamespace:
    today = _today()
    overdue = [bill for bill, _ in found if bill.kind == BillKind.BILL and to_day(bill.due_on) < today]
    return SimpleNamespace(overdue=bills.sum_owed(overdue), count=len(found), **more)


@ns.route("")
class OpenBills(StoreResource):
    """The bills that are not paid."""

    @endpoint(
        ns,
        "list_open_bills",
        {200: Answer("A page", fields.OPEN_BILL_PAGE)},
        query=OPEN_QUERY,
        needs=MANAGER,
        reads=READS_OTHER,
    )
    def get(self, query: dict[str, Any]) -> Response:
        """List the unpaid bills and credit notes of all suppliers at your locations, the most urgent first."""
        start = int(paging.decode_cursor(query["cursor"], _OFFSET) or 0)
        end = start + query["limit"]
        found = bills.list_open(due_until=query["due_until"])
        cursor = paging.encode_cursor(str(end)) if end < len(found) else None
        owed = bills.sum_to_pay(bill for bill, _ in found)
        return answer(fields.OPEN_BILL_PAGE, _sum_up(found, owed=owed, items=found[start:end], next=cursor))


@of_supplier.route("/<supplier_id>/balance")
@of_supplier.doc(params=_SUPPLIER)
class SupplierBalance(StoreResource):
    """What the shop and a supplier owe each other."""

    @endpoint(of_supplier, "get_supplier_balance", {200: Answer("The balance", fields.BALANCE)}, **_READING)
    def get(self, supplier_id: UUID) -> Response:
        """Add up a supplier's unpaid bills, and the credit that is expected for returns, at your locations."""
        suppliers.get(supplier_id)
        returns = deliveries.list_uncredited(supplier_id)
        expected = sum((one.expected_credit for one in returns), ZERO)
        found = bills.list_open(supplier_id)
        owed = bills.sum_owed(bill for bill, _ in found)
        return answer(fields.BALANCE, _sum_up(found, owed=owed, expected_credit=expected, returns=returns))


@of_supplier.route("/<supplier_id>/deliveries")
@of_supplier.doc(params=_SUPPLIER)
class SupplierDeliveries(StoreResource):
    """What a supplier has delivered or got back."""

    @endpoint(
        of_supplier, "list_deliveries", {200: Answer("A page", fields.DELIVERY_PAGE)}, query=DELIVERY_QUERY, **_READING
    )
    def get(self, supplier_id: UUID, query: dict[str, Any]) -> Response:
        """List a supplier's deliveries and returns, with and without a purchase order, newest first.

        `limit` counts documents: all deliveries of a purchase order are on the page of the day on which it was created.
        """
        suppliers.get(supplier_id)
        return answer(fields.DELIVERY_PAGE, deliveries.find_page(supplier_id, **query))


@of_supplier.route("/<supplier_id>/deliveries/items")
@of_supplier.doc(params=_SUPPLIER)
class DeliveredItems(StoreResource):
    """The lines of deliveries."""

    @endpoint(
        of_supplier,
        "list_delivered_items",
        {200: Answer("The deliveries, on one page", fields.DETAILED_DELIVERIES)},
        query=DETAILS_QUERY,
        **_READING,
    )
    def get(self, supplier_id: UUID, query: dict[str, Any]) -> Response:
        """Show the lines and costs of one delivery, or of all deliveries of a purchase order."""
        suppliers.get(supplier_id)
        order_id, delivery_id = query["purchase_order_id"], query["delivery_id"]
        if (order_id is None) == (delivery_id is None):
            raise field_error("delivery_id", "or `purchase_order_id` is required, but not both")
        if order_id:
            found = deliveries.list_of_document(supplier_id, order_id)
        else:
            found = list(map(deliveries.name_items, deliveries.find_many(supplier_id, [delivery_id]).values()))
        return answer(fields.DETAILED_DELIVERIES, paging.Page(found, None))


@of_supplier.route("/<supplier_id>/bills")
@of_supplier.doc(params=_SUPPLIER)
class SupplierBills(StoreResource):
    """A supplier's bills and credit notes."""

    @endpoint(
        of_supplier,
        "create_bill",
        {201: Answer("The bill", fields.BILL, located=True)},
        body=fields.NEW,
        needs=MANAGER,
        refuses=(SupplierNotFound, BillExists, DeliveryBilled, ReferenceInvalid, UpgradeUnfinished),
    )
    def post(self, supplier_id: UUID, body: dict[str, Any], key: IdempotencyKey | None) -> Response:
        """Enter a supplier's bill or credit note. It needs `report_margins`.

        A number is entered once, whatever its capitals and separators, and a delivery is charged by one bill. A credit
        note is shared among its returns, the oldest first. Neither changes what the goods cost: see `difference`.
        """
        require_operation(SEES_COST)
        bill = bills.enter(supplier_id, NewBill(**body), store().currency, _today(), key)
        return _respond(bill, status=201, location=bills.url_of(bill))

    @endpoint(of_supplier, "list_bills", {200: Answer("A page", fields.BILL_PAGE)}, query=BILL_QUERY, **_READING)
    def get(self, supplier_id: UUID, query: dict[str, Any]) -> Response:
        """List a supplier's bills and credit notes at your locations, the latest date first."""
        suppliers.get(supplier_id)
        return answer(fields.BILL_PAGE, bills.find_page(supplier_id, **query))


@of_supplier.route("/<supplier_id>/bills/<bill_id>")
@of_supplier.doc(params=_BILL)
class OneBill(StoreResource):
    """One bill or credit note."""

    @endpoint(
        of_supplier,
        "get_bill",
        {200: Answer("The bill", fields.BILL)},
        needs=MANAGER,
        refuses=(BillNotFound,),
        reads=READS_OTHER,
    )
    def get(self, supplier_id: UUID, bill_id: UUID) -> Response:
        """Read a bill, and compare it with its deliveries."""
        return _respond(bills.get(supplier_id, bill_id))

    @endpoint(
        of_supplier,
        "change_bill",
        _CHANGED,
        body=fields.CHANGE,
        needs=MANAGER,
        refuses=(BillNotFound, BillStateConflict, DeliveryBilled, ReferenceInvalid),
    )
    def patch(self, supplier_id: UUID, bill_id: UUID, body: dict[str, Any], version: int | None) -> Response:
        """Change the due day, the note or the deliveries of a bill. If anything else is wrong, void it."""
        return _respond(bills.change(supplier_id, bill_id, cast("BillChanges", body), version))

    @endpoint(of_supplier, "void_bill", _CHANGED, **_CHANGING)
    def delete(self, supplier_id: UUID, bill_id: UUID, version: int | None) -> Response:
        """Void a mistaken bill that is not paid. Its number and its deliveries are free again."""
        return _respond(bills.void(supplier_id, bill_id, _today(), version))


@of_supplier.route("/<supplier_id>/bills/<bill_id>/payment")
@of_supplier.doc(params=_BILL)
class BillPayment(StoreResource):
    """The payment of a bill."""

    @endpoint(of_supplier, "pay_bill", _CHANGED, body=fields.PAYMENT, body_is_optional=True, **_CHANGING)
    def post(
        self, supplier_id: UUID, bill_id: UUID, body: dict[str, Any], version: int | None, key: IdempotencyKey | None
    ) -> Response:
        """Mark a bill as paid, or a credit note as refunded or deducted. This moves no money in a till."""
        return _respond(bills.pay(supplier_id, bill_id, body.get("paid_on"), _today(), version, key))

    @endpoint(of_supplier, "unpay_bill", _CHANGED, needs=MANAGER, refuses=(BillNotFound,))
    def delete(self, supplier_id: UUID, bill_id: UUID, version: int | None) -> Response:
        """Open a bill again that was marked as paid by mistake."""
        return _respond(bills.take_payment_back(supplier_id, bill_id, _today(), version))
