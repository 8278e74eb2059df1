"""One invoice for several sales. The use cases are in `store_manager.services.orders.collective_invoices`."""

from __future__ import annotations

from typing import TYPE_CHECKING, Any

from flask_restx import fields as restx

from store_manager.controllers.orders import invoices
from store_manager.controllers.orders.invoices import INVOICE, ns
from store_manager.errors import (
    InvoiceDetailsMissing,
    InvoiceExists,
    OrderNotFound,
    SaleDoesNotFit,
    UserNotFound,
)
from store_manager.http.contexts import store
from store_manager.http.fields import DayField, IdField, WholeField
from store_manager.http.operations import READS_OTHER, READS_REPORT, Answer, StoreResource, answer, endpoint, path_id
from store_manager.http.pagination import page_of, page_query
from store_manager.http.representations import Input, Query, Representation
from store_manager.http.shared_fields import amount, list_of, text
from store_manager.services.access.roles import CLERK
from store_manager.services.customers import users
from store_manager.services.money import accounts
from store_manager.services.orders import collective_invoices, uninvoiced_customers

if TYPE_CHECKING:
    from uuid import UUID

    from flask import Response

    from store_manager.services.requests.idempotency_keys import IdempotencyKey

__all__ = ["ns"]  # the namespace of all calls on invoices, these included

_USER = path_id("user_id", "The customer's id")

UNINVOICED_SALE = Representation(
    "UninvoicedSale",
    {
        "order_id": IdField(attribute="order.head.order_id", description="The order", required=True),
        "order_number": text("The order's number", "7KQ4-M2XD", attribute="order.number", required=True),
        "order_reference": text(
            "The order's `reference`", "WEB-1001", attribute="order.head.reference", required=True, nullable=True
        ),
        "booked_on": DayField(description="The local day of the sale", required=True),
        "location": text("Where it was sold", "main", required=True),
        "total": amount("The amount with taxes, before any refund"),
        "on_account": amount("The part on the customer's account, less payments"),
        "refunded": amount("What was refunded of it"),
        "refund_entries": restx.List(
            WholeField(example=3), description="The `entry` of each refund, for its credit note", required=True
        ),
    },
)
UNINVOICED_PAGE = page_of("UninvoicedSalePage", "sales", UNINVOICED_SALE)
UNINVOICED_QUERY = page_query("UninvoicedSaleQuery", {"month": text("Only the sales of this month", "2026-11")})
_UNINVOICED_CUSTOMER = Representation(
    "UninvoicedCustomer",
    {
        "user_id": IdField(description="The customer", required=True),
        "name": text("The customer's name", "Garage Roy", required=True),
        "month": text("The month of the sales", "2026-11", required=True),
        "sales": WholeField(description="How many have no invoice", example=4, required=True),
        "total": amount("Their amount with taxes, before any refund"),
    },
)
UNINVOICED_REPORT = Representation(
    "UninvoicedCustomers",
    {
        "customers": list_of(_UNINVOICED_CUSTOMER, "The customers and their months, in no particular order"),
        "next": IdField(description="The `cursor` for more customers, also after none", required=True, nullable=True),
    },
    rows=("customers",),
)
UNINVOICED_REPORT_QUERY = Query(
    "UninvoicedCustomerQuery",
    {
        "from": DayField(
            description="Only sales that were charged from this day on, which is at most "
            f"{uninvoiced_customers.MAX_DAYS} days ago; by default, the first of last month"
        ),
        "cursor": IdField(description="The `next` of the previous response"),
    },
)
COLLECTIVE_INVOICE_NEW = Input(
    "CollectiveInvoiceNew",
    {
        "order_ids": restx.List(
            IdField(),
            description="Sales on this account, of one month and one location, and with the same tax rates",
            required=True,
            min_items=1,
            max_items=collective_invoices.MAX_SALES,
        ),
        **invoices.DETAILS,
    },
    example={"order_ids": ["3f2b8c1e-5d4a-4e6f-9a7b-1c2d3e4f5a6b"]},
)


def _require_customer(user_id: UUID) -> None:
    """Raise `UserNotFound` for an unknown customer. An account outlasts the erasure of its customer."""
    if accounts.find(user_id) is None:
        users.get(user_id)


@ns.route("/users/<user_id>/account/uninvoiced-sales")
@ns.doc(params=_USER)
class UninvoicedSales(StoreResource):
    """The sales on an account that have no invoice."""

    @endpoint(
        ns,
        "list_uninvoiced_sales",
        {200: Answer("A page", UNINVOICED_PAGE)},
        query=UNINVOICED_QUERY,
        needs=CLERK,
        refuses=(UserNotFound,),
        reads=READS_OTHER,
    )
    def get(self, user_id: UUID, query: dict[str, Any]) -> Response:
        """List a customer's sales on account that have no invoice, newest first.

        It leaves out those that were cancelled or refunded whole. With `month`, it also leaves out a sale whose last
        charge, a deposit, came over a year before that month.
        """
        month = invoices.read_month(query)
        _require_customer(user_id)
        page = collective_invoices.find_uninvoiced(
            user_id, store().timezone, limit=query["limit"], cursor=query["cursor"], month=month
        )
        return answer(UNINVOICED_PAGE, page)


@ns.route("/users/<user_id>/account/invoices")
@ns.doc(params=_USER)
class CollectiveInvoices(StoreResource):
    """The collective invoices of an account."""

    @endpoint(
        ns,
        "issue_collective_invoice",
        {
            201: Answer("The new invoice", INVOICE, located=True),
            200: Answer("The one that exactly these sales had before", INVOICE, located=True),
        },
        body=COLLECTIVE_INVOICE_NEW,
        needs=CLERK,
        refuses=(UserNotFound, OrderNotFound, SaleDoesNotFit, InvoiceExists, InvoiceDetailsMissing),
    )
    def post(self, user_id: UUID, body: dict[str, Any], key: IdempotencyKey | None) -> Response:
        """Issue one invoice for several sales on a customer's account.

        It has all of these sales, or is refused and uses no number. It books nothing, and its taxes are those of the
        sales. Each refund of them, also an earlier one, gets a credit note of its own.
        """
        _require_customer(user_id)
        details = invoices.read_details(body)
        return invoices.respond_issued(
            *collective_invoices.issue(user_id, body["order_ids"], store().timezone, details, key)
        )


@ns.route("/users/reports/uninvoiced-sales")
class UninvoicedReport(StoreResource):
    """The customers who wait for an invoice."""

    @endpoint(
        ns,
        "report_uninvoiced_sales",
        {200: Answer("The customers", UNINVOICED_REPORT)},
        query=UNINVOICED_REPORT_QUERY,
        needs=CLERK,
        reads=READS_REPORT,
    )
    def get(self, query: dict[str, Any]) -> Response:
        """List the customers whose sales on account have no invoice, with an entry for each month."""
        report = uninvoiced_customers.read(query["from"], store().timezone, query["cursor"])
        return answer(UNINVOICED_REPORT, report)
