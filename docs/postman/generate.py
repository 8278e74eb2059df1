"""Makes the Postman collection and its environment out of Swagger: `make postman`.

The requests themselves, with their texts and example bodies, come from Swagger by openapi-to-postmanv2. What Swagger
cannot say stands here: the order in which they run, what one leaves for the next, and what each must answer.
"""

from __future__ import annotations

import copy
import json
import subprocess
import sys
import tempfile
from dataclasses import dataclass, field
from pathlib import Path
from typing import TYPE_CHECKING, Any

from flask import Flask

from store_manager.http import apis
from tests.support.shipped import NAMESPACES

if TYPE_CHECKING:
    from collections.abc import Iterator

HERE = Path(__file__).parent
CONVERTER = HERE / "node_modules" / ".bin" / "openapi2postmanv2"
COLLECTION = HERE / "store-manager.postman_collection.json"
ENVIRONMENT = HERE / "store-manager.postman_environment.json"
GUARD = HERE / "guard.js"
BASE_URL = "http://127.0.0.1:5000"
NOBODY = "00000000-0000-4000-8000-000000000000"

Json = dict[str, Any]


@dataclass(frozen=True)
class Step:
    """One request of the collection: which operation of Swagger, what it is given, what it must answer.

    `fields` replaces parts of Swagger's example body, `body` all of it; `file` is the text of a file. `saves` names the
    variables that later steps use, each with the expression that finds it in `answer`. `checks` are conditions on
    `answer`. `if_match`, `if_none_match`, `key`, `level` and `mask` are the values of `OPTIONAL_HEADERS`, which
    are switched off without one.
    """

    operation: str
    status: int
    name: str = ""
    fields: Json = field(default_factory=dict)
    body: Json | None = None
    file: str = ""
    query: dict[str, str] = field(default_factory=dict)
    path: dict[str, str] = field(default_factory=dict)
    if_match: str = ""
    if_none_match: str = ""
    key: str = ""
    level: str = ""
    approval: str = ""
    mask: str = ""
    saves: dict[str, str] = field(default_factory=dict)
    checks: tuple[str, ...] = ()


OPTIONAL_HEADERS = {
    "X-Fields": "mask",
    "If-Match": "if_match",
    "If-None-Match": "if_none_match",
    "Idempotency-Key": "key",
    "Consistency-Level": "level",
    "Approval": "approval",
}

THE_PRODUCT = {"product_id": "{{product_id}}"}
NO_INVOICE = {"number": "2020-01-0001"}
THE_ORDER = {"order_id": "{{order_id}}"}
THE_USER = {"user_id": "{{user_id}}"}
THE_SUPPLIER = {"supplier_id": "{{supplier_id}}"}
THE_PURCHASE = {"purchase_order_id": "{{purchase_order_id}}"}
NO_TRANSFER = {"transfer_id": "{{purchase_order_id}}"}
ONE_UNIT = {"items": [{**THE_PRODUCT, "quantity": 1}]}
THE_CARD = {"card_id": "{{card_id}}"}
NO_PAYOUT = {**THE_CARD, "payout_id": "{{card_id}}"}
NO_SHIFT = {"till": "no-such-till", "shift": "1"}
"""The collection must be repeatable, so it closes no till and changes no setting."""
TWO_UNITS = {"user_id": "{{user_id}}", "items": [{"product_id": "{{product_id}}", "quantity": 2}]}

FOLDERS: dict[str, tuple[Step, ...]] = {
    "Daily work": (  # `guard.js` knows this name
        Step("list_products", 200, query={"limit": "20"}),
        Step(
            "create_product",
            201,
            body={"sku": "MOUSE-{{$guid}}", "name": "Gamer mouse", "price": "30"},
            saves={"product_id": "answer.product_id"},
        ),
        Step("get_product", 200, path=THE_PRODUCT),
        Step("change_product", 200, path=THE_PRODUCT),
        Step("count_stock", 201, name="Count the stock (books a movement)", path=THE_PRODUCT, body={"quantity": 2}),
        Step("get_stock", 200, path=THE_PRODUCT, checks=("answer.available === 2",)),
        Step("create_user", 201, fields={"email": "jane.{{$guid}}@example.ca"}, saves={"user_id": "answer.user_id"}),
        Step(
            "place_order",
            201,
            name="Place an order (books a reservation)",
            body=TWO_UNITS,
            saves={"order_id": "answer.order_id"},
        ),
        Step("get_order", 200, path=THE_ORDER),
        Step("cancel_order", 200, name="Cancel the order (books the release)", path=THE_ORDER),
        Step("make_sale", 201, name="Sell (books a sale and its payment)", fields={"items": TWO_UNITS["items"]}),
        Step("delete_user", 204, path=THE_USER),
        Step("retire_product", 204, path=THE_PRODUCT),
    ),
    "1 Health": (
        Step("get_liveness", 200, checks=("answer.status === 'alive'",)),
        Step("get_readiness", 200),
        Step("get_health", 200, checks=("answer.nodes.length > 0",)),
        Step("get_health_check", 200),
        Step("get_metrics", 200),
        Step("download_backup", 200),
        Step("get_cluster", 200, checks=("answer.nodes.length > 0", "answer.ranges.length > 0")),
    ),
    "2 Products": (
        Step(
            "create_product",
            201,
            fields={"sku": "MOUSE-{{$guid}}", "barcode": None},
            saves={
                "product_id": "answer.product_id",
                "product_sku": "answer.sku",
                "product_etag": "pm.response.headers.get('ETag')",
            },
            checks=("answer.price === '29.99'",),
        ),
        Step(
            "create_product",
            409,
            name="Create a product with a SKU that is taken",
            fields={"sku": "{{product_sku}}", "barcode": None},
            checks=("answer.code === 'SKU_TAKEN'",),
        ),
        Step(
            "create_product",
            400,
            name="Create a product without name and price",
            body={"sku": "MOUSE-{{$guid}}"},
            checks=("answer.errors.map((error) => error.param).sort().join() === 'name,price'",),
        ),
        Step("list_products", 200, query={"limit": "20"}, checks=("answer.products.length > 0",)),
        Step(
            "list_products",
            200,
            name="Find a product by its SKU",
            query={"sku": "{{product_sku}}"},
            checks=("answer.products.length === 1",),
        ),
        Step(
            "get_product", 200, path=THE_PRODUCT, checks=("answer.sku === pm.collectionVariables.get('product_sku')",)
        ),
        Step(
            "change_product",
            200,
            path=THE_PRODUCT,
            body={"price": "24.99"},
            if_match="{{product_etag}}",
            saves={"changed_etag": "pm.response.headers.get('ETag')"},
            checks=("answer.price === '24.99'",),
        ),
        Step(
            "change_product",
            412,
            name="Change a product that was changed meanwhile",
            path=THE_PRODUCT,
            body={"price": "19.99"},
            if_match="{{product_etag}}",
            checks=("answer.code === 'VERSION_STALE'",),
        ),
    ),
    "3 Stock": (
        Step(
            "set_stock",
            201,
            fields={"product_id": "{{product_id}}", "quantity": 10},
            checks=("answer.available === 10",),
        ),
        Step("count_stock", 200, path=THE_PRODUCT, fields={"quantity": 12}, checks=("answer.quantity === 12",)),
        Step(
            "adjust_stock",
            201,
            path=THE_PRODUCT,
            fields={"delta": -2, "reason": "DAMAGED", "note": "Fell off the shelf"},
            checks=("answer.delta === -2",),
        ),
        Step("get_stock", 200, path=THE_PRODUCT, checks=("answer.available === 10",)),
        Step(
            "get_stock",
            200,
            name="Read the stock at another level",
            path=THE_PRODUCT,
            level="QUORUM",
            checks=("pm.response.headers.get('Consistency-Level') === 'QUORUM'",),
        ),
        Step(
            "get_stock",
            200,
            name="Read only some fields of the stock",
            path=THE_PRODUCT,
            mask="quantity,available",
            checks=("Object.keys(answer).length === 2",),
        ),
        Step("revalue_stock", 201, path=THE_PRODUCT, fields={"unit_cost": "12.00"}, checks=("answer.delta === 0",)),
        Step("list_stock_locations", 200, path=THE_PRODUCT, checks=("Number(answer.stocks[0].value) === 120",)),
        Step("list_movements", 200, path=THE_PRODUCT, checks=("answer.movements.length > 0",)),
        Step("list_stocks", 200, query={"limit": "20"}, checks=("answer.stocks.length > 0",)),
    ),
    "4 Batches and spreadsheets": (
        Step(
            "batch_products",
            200,
            name="See what a batch of products would do",
            query={"preview": "true"},
            body={"lines": [{"sku": "{{product_sku}}", "name": "Gamer mouse", "price": "19.99"}]},
            checks=("answer.batch_id === null", "answer.lines[0].to.price === '19.99'"),
        ),
        Step(
            "batch_products",
            207,
            body={"lines": [{"sku": "LAMP-{{$guid}}", "name": "Lamp", "price": "45.00", "category": "{{$guid}}"}]},
            saves={"lamp_id": "answer.lines[0].product_id"},
            checks=("answer.lines[0].outcome === 'created'",),
        ),
        Step(
            "batch_prices",
            207,
            body={"lines": [{"product_id": "{{lamp_id}}", "price": "39.00"}]},
            saves={"batch_id": "answer.batch_id"},
            checks=("answer.lines[0].from.price === '45.00'",),
        ),
        Step(
            "batch_counts",
            207,
            body={"lines": [{"product_id": "{{lamp_id}}", "quantity": 5}]},
            checks=("answer.lines[0].outcome === 'changed'",),
        ),
        Step(
            "batch_adjustments",
            207,
            body={
                "reference": "delivery 4711",
                "lines": [
                    {"product_id": "{{lamp_id}}", "delta": 30, "reason": "RECEIVED"},
                    {"sku": "no such", "delta": 1, "reason": "RECEIVED"},
                ],
            },
            checks=("answer.lines[0].to.quantity === 35", "answer.lines[1].problem.code === 'REFERENCE_INVALID'"),
        ),
        Step(
            "batch_customers",
            200,
            name="See what a batch of customers would do",
            query={"preview": "true"},
            body={"lines": [{"email": "{{$guid}}@example.ca", "name": "John Roe"}]},
            checks=("answer.lines[0].outcome === 'created'",),
        ),
        Step(
            "read_spreadsheet",
            200,
            query={"name": "prices.csv"},
            file="Référence;Prix\nMOUSE-7;1 234,50 $\n",
            checks=("answer.lines[0].values.price === '1234.50'",),
        ),
        Step(
            "batch_balances",
            200,
            query={"preview": "true"},
            body={"lines": [{"code": "{{$guid}}", "balance": "20.00"}]},
            checks=("answer.lines[0].outcome === 'created'",),
        ),
        Step(
            "batch_history",
            200,
            query={"preview": "true"},
            body={
                "lines": [
                    {
                        "number": "{{$guid}}",
                        "sold_at": "2024-06-26T10:59:00Z",
                        "items": [{"sku": "{{product_sku}}", "quantity": 2, "unit_price": "29.99"}],
                    }
                ]
            },
            checks=("answer.lines[0].outcome === 'created'",),
        ),
        *(
            Step(f"batch_{kind}", 200, query={"preview": "true"}, checks=("answer.lines.length === 1",))
            for kind in ("suppliers", "purchases", "arrivals")
        ),
        Step("list_batches", 200, query={"reference": "delivery 4711"}, checks=("answer.batches.length > 0",)),
        Step("get_batch", 200, path={"batch_id": "{{batch_id}}"}, checks=("answer.lines.length === 1",)),
        Step(
            "take_back_batch",
            207,
            path={"batch_id": "{{batch_id}}"},
            checks=("answer.lines[0].taken_back === 'changed'",),
        ),
    ),
    "5 Replicas and consistency": (
        Step(
            "trace_product",
            200,
            path=THE_PRODUCT,
            query={"level": "ONE"},
            checks=("answer.outcome === 'ANSWERED'", "answer.replicas.length > 0"),
        ),
        Step(
            "trace_product",
            200,
            name="Follow a conditional write that changes nothing",
            path=THE_PRODUCT,
            query={"operation": "WRITE"},
            checks=("answer.outcome === 'ANSWERED'",),
        ),
        Step(
            "get_product",
            200,
            name="Read the product after that write: it has the version that it had",
            path=THE_PRODUCT,
            checks=("pm.response.headers.get('ETag') === pm.collectionVariables.get('changed_etag')",),
        ),
    ),
    "6 Users and suppliers": (
        Step(
            "create_user",
            201,
            fields={"email": "jane.{{$guid}}@example.ca"},
            saves={"user_id": "answer.user_id"},
        ),
        Step("get_user", 200, path=THE_USER, checks=("answer.name === 'Jane Doe'",)),
        Step("change_user", 200, path=THE_USER, body={"name": "Jane Roe"}, checks=("answer.name === 'Jane Roe'",)),
        Step("list_users", 200, query={"limit": "20"}, checks=("answer.users.length > 0",)),
        Step("create_supplier", 201, fields={"name": "Acme {{$guid}}"}, saves={"supplier_id": "answer.supplier_id"}),
        Step("get_supplier", 200, path=THE_SUPPLIER, checks=("answer.lead_days === 7",)),
        Step("change_supplier", 200, path=THE_SUPPLIER, body={"lead_days": 3}, checks=("answer.lead_days === 3",)),
        Step("list_suppliers", 200, checks=("answer.suppliers.length > 0",)),
        Step("set_supplier_match", 204, body={"supplier": "Acme", "code": "AC-1007", **THE_PRODUCT, "case_size": 6}),
        Step("list_supplier_matches", 200, query={"supplier": "Acme"}, checks=("answer.matches.length > 0",)),
        Step("forget_supplier_match", 204, query={"supplier": "Acme", "code": "AC-1007"}),
        Step("list_reorder_suggestions", 200),
        Step("draft_reorder", 409, name="Reorder from a supplier without products", body=THE_SUPPLIER),
        Step(
            "create_purchase_order",
            201,
            body={**THE_SUPPLIER, "items": [{**THE_PRODUCT, "packs": 2, "pack_size": 6, "unit_cost": "12.4875"}]},
            saves={"purchase_order_id": "answer.purchase_order_id"},
        ),
        Step("change_purchase_order", 200, path=THE_PURCHASE, body={"note": "Back door"}),
        Step("dispatch_purchase_order", 200, path=THE_PURCHASE, checks=("answer.status === 'SENT'",)),
        Step("print_purchase_order", 200, path=THE_PURCHASE),
        Step("mail_purchase_order", 409, name="Mail it without a mail server", path=THE_PURCHASE),
        Step("receive_purchase_order", 201, path=THE_PURCHASE, body=ONE_UNIT),
        Step("correct_arrival", 201, path=THE_PURCHASE, body=ONE_UNIT),
        Step("receive_purchase_order", 201, name="Receive it after all", path=THE_PURCHASE, body=ONE_UNIT),
        Step("add_freight", 201, path=THE_PURCHASE, body={"freight": "1.00"}),
        Step("correct_costs", 200, path=THE_PURCHASE, body={"freight": "0.50"}),
        Step("return_to_supplier", 201, path=THE_PURCHASE, body=ONE_UNIT),
        Step("close_purchase_order", 200, path=THE_PURCHASE, checks=("answer.status === 'CLOSED'",)),
        Step("get_purchase_order", 200, path=THE_PURCHASE, checks=("answer.items[0].arrived === 1",)),
        Step("list_purchase_orders", 200, checks=("answer.purchase_orders.length > 0",)),
        Step("create_transfer", 400, name="Transfer goods to where they are", fields={"to": "main"}),
        Step("list_transfers", 200),
        *(
            Step(f"{verb}_transfer", 404, path=NO_TRANSFER, checks=("answer.code === 'TRANSFER_NOT_FOUND'",))
            for verb in ("get", "change", "dispatch", "receive", "close")
        ),
    ),
    "7 Orders": (
        Step(
            "place_order",
            201,
            body=TWO_UNITS,
            key="{{product_id}}",
            saves={"order_id": "answer.order_id"},
            checks=("answer.status === 'CONFIRMED'", "answer.total === '49.98'"),
        ),
        Step(
            "place_order",
            201,
            name="Send the same order again, as after a lost answer",
            body=TWO_UNITS,
            key="{{product_id}}",
            checks=(
                "answer.order_id === pm.collectionVariables.get('order_id')",
                "pm.response.headers.get('Idempotency-Replayed') === 'true'",
            ),
        ),
        Step(
            "place_order",
            409,
            name="Place an order beyond the stock",
            body={"user_id": "{{user_id}}", "items": [{"product_id": "{{product_id}}", "quantity": 9}]},
            checks=("answer.code === 'STOCK_SHORT'", "answer.lines[0].available === 8"),
        ),
        Step(
            "place_order",
            422,
            name="Place an order of a product that does not exist",
            body={"user_id": "{{user_id}}", "items": [{"product_id": NOBODY, "quantity": 1}]},
            checks=("answer.code === 'REFERENCE_INVALID'",),
        ),
        Step("get_order", 200, path=THE_ORDER, checks=("answer.lines[0].quantity === 2",)),
        Step("list_waiting_items", 200, path=THE_ORDER, checks=("answer.items.length === 0",)),
        Step(
            "change_order",
            200,
            path=THE_ORDER,
            body={"note": "Ring twice", "pickup_at": "2026-11-22T17:30:00-05:00"},
            checks=("answer.note === 'Ring twice'", "answer.pickup_at === '2026-11-22T22:30:00.000Z'"),
        ),
        Step(
            "list_orders",
            200,
            query={"user_id": "{{user_id}}", "status": "CONFIRMED"},
            checks=("answer.orders.length === 1",),
        ),
        Step(
            "change_items",
            409,
            name="Ask for more units than there are: the order stays as it was",
            path=THE_ORDER,
            body={"items": [{"product_id": "{{product_id}}", "quantity": 1000}]},
            checks=("answer.code === 'STOCK_SHORT'", "answer.lines[0].available === 10"),
        ),
        Step(
            "pay_order",
            200,
            path=THE_ORDER,
            fields={"method": "CARD", "reference": "receipt 4711"},
            checks=("answer.status === 'PAID'",),
        ),
        Step(
            "fulfil_order",
            200,
            name="Hand over a part of the order",
            path=THE_ORDER,
            body={"items": [{"product_id": "{{product_id}}", "quantity": 1}]},
            checks=("answer.status === 'PAID'", "answer.lines[0].handed_over === 1"),
        ),
        Step("fulfil_order", 200, path=THE_ORDER, body={}, checks=("answer.status === 'FULFILLED'",)),
        Step(
            "return_items",
            201,
            path=THE_ORDER,
            body={"items": [{"product_id": "{{product_id}}", "quantity": 1}], "note": "Too small"},
            checks=("answer.lines[0].returned === 1", "answer.refunded === '24.99'"),
        ),
        Step(
            "cancel_order",
            409,
            name="Cancel an order that is fulfilled",
            path=THE_ORDER,
            checks=("answer.code === 'ORDER_STATE_CONFLICT'",),
        ),
        Step("get_receipt", 200, path=THE_ORDER, checks=("answer.kind === 'SALE'",)),
        Step("print_receipt", 200, path=THE_ORDER, query={"paper": "80mm", "lang": "fr"}),
        Step("mail_receipt", 409, name="Mail it without a mail server", path=THE_ORDER),
        Step("issue_invoice", 422, name="Issue its invoice without the shop's address", path=THE_ORDER),
        Step("list_invoices", 200),
        Step("get_invoice", 404, name="Read an invoice that does not exist", path=NO_INVOICE),
        Step("print_invoice", 404, name="Print an invoice that does not exist", path=NO_INVOICE),
        Step("export_invoice", 404, name="Save an invoice that does not exist", path=NO_INVOICE),
        Step("cancel_invoice", 404, name="Cancel an invoice that does not exist", path=NO_INVOICE),
        Step("mail_invoice", 409, name="Mail an invoice without a mail server", path=NO_INVOICE),
        Step("get_mail_sending", 200, checks=("answer.missing_settings.includes('SMTP_HOST')",)),
        Step("list_mails", 200),
        Step("get_mail", 404, name="Read a mail that does not exist", path={"mail_id": THE_ORDER["order_id"]}),
        Step("retry_mail", 409, name="Retry without a mail server", path={"mail_id": THE_ORDER["order_id"]}),
        Step("resume_mail", 200, checks=("answer.paused === false",)),
        Step("repeat_order", 201, path=THE_ORDER, saves={"order_id": "answer.order_id"}),
        Step("print_order", 200, path=THE_ORDER),
        Step("cancel_order", 200, path=THE_ORDER, checks=("answer.status === 'CANCELLED'",)),
        Step(
            "get_stock",
            200,
            name="See that only what was handed over is gone",
            path=THE_PRODUCT,
            checks=("answer.quantity === 9", "answer.reserved === 0"),
        ),
        Step("print_quote", 200, body=TWO_UNITS),
        Step("mail_quote", 409, name="Mail a quote without a mail server", body=TWO_UNITS),
        Step("quote_order", 200, body=TWO_UNITS, saves={"total": "answer.total"}),
        Step(
            "make_sale",
            201,
            body={**TWO_UNITS, "expected_total": "{{total}}", "payments": [{"method": "CASH", "tendered": "100.00"}]},
            saves={"order_id": "answer.order_id"},
            checks=("answer.status === 'FULFILLED'", "Number(answer.change) > 0"),
        ),
        Step("set_customer", 200, path=THE_ORDER, body={"user_id": "{{user_id}}"}),
        Step("correct_payment", 200, path=THE_ORDER, body={"method": "CARD"}, checks=("answer.entries.length === 3",)),
        Step(
            "exchange_items",
            201,
            path=THE_ORDER,
            body={"returned": TWO_UNITS["items"], "items": TWO_UNITS["items"]},
            checks=("answer.sale.total === answer.returned.refunded",),
        ),
        Step("give_up_items", 409, name="Give up units that were handed over", path=THE_ORDER, body={}),
        Step("return_without_order", 201, body={**TWO_UNITS, "method": "CARD"}, checks=("answer.total === '0.00'",)),
        Step("list_flagged_sales", 200, query={"limit": "20"}),
        Step("clear_flags", 409, name="Clear the flags of a sale that has none", path=THE_ORDER, body={}),
    ),
    "8 Reports": (
        Step("report_stocks", 200, query={"limit": "20"}, checks=("answer.stocks.length > 0",)),
        Step("report_low_stock", 200, query={"below": "9"}),
        Step("report_sales_by_day", 200, checks=("answer.days.length > 0",)),
        Step("report_sales_by_hour", 200, checks=("answer.hours.length > 0",)),
        Step("report_sales_by_clerk", 200, checks=("answer.clerks.length > 0",)),
        Step("report_takings", 200, checks=("answer.methods.length > 0",)),
        Step("report_taxes", 200, checks=("Number(answer.sales) > 0",)),
        Step("report_journal", 200, query={"per": "day"}, checks=("answer.lines.length > 1",)),
        Step("export_journal", 200, query={"layout": "hledger"}),
        Step("report_period", 200, checks=("answer.revenues_agree",)),
        Step("report_last_year", 200, checks=("answer.groups.length > 0",)),
        Step("report_margins", 200, checks=("answer.margins.length > 0",)),
        Step("report_stock_value", 200),
        Step("report_inventory", 200, query={"limit": "20"}, checks=("answer.stocks.length > 0",)),
        Step("report_unsold", 200, query={"days": "90", "limit": "20"}),
        Step("report_write_offs", 200, query={"limit": "20"}, checks=("answer.write_offs.length > 0",)),
        Step("report_roll_forward", 200, checks=("Number(answer.closing) > 0",)),
        Step("report_roll_forward_stocks", 200, query={"limit": "20"}, checks=("answer.stocks.length > 0",)),
        Step("report_roll_forward_movements", 200, query={"product_id": "{{product_id}}", "limit": "20"}),
        Step("report_best_sellers", 200, query={"limit": "20"}, checks=("answer.best_sellers.length > 0",)),
        Step("report_highest_spenders", 200, query={"limit": "20"}, checks=("answer.highest_spenders.length > 0",)),
        Step("list_changes", 200, query={"kind": "ORDER"}, checks=("answer.changes.length > 0",)),
    ),
    "9 Access keys and sign-in": (
        Step("list_events", 200, checks=("answer.next.length > 0",)),
        Step("create_webhook", 400, name="Add a webhook with a private address", body={"url": "http://127.0.0.1/"}),
        Step("list_webhooks", 200),
        *(
            Step(f"{verb}_webhook", 404, path={"webhook_id": "{{$guid}}"})
            for verb in ("get", "test", "resume", "delete")
        ),
        Step("list_keys", 200),
        Step(
            "create_key",
            400,
            name="Make a key without a name: a real one would close a store that has none yet",
            body={"role": "owner"},
            checks=("answer.errors[0].param === 'name'",),
        ),
        Step(
            "create_link",
            400,
            name="Make a link without a name",
            body={"role": "clerk"},
            checks=("answer.errors[0].param === 'name'",),
        ),
        Step("get_session", 200),
        Step("sign_in", 403, name="Sign in from elsewhere than the page", body={"code": "wrong"}),
        Step("sign_out", 204),
        Step("revoke_key", 404, name="Revoke a key that does not exist", path={"key_id": NOBODY}),
        Step("list_staff", 200),
        Step("create_first_owner", 400, name="Make the first owner with an easy PIN", body={"name": "Ada", "pin": "1"}),
        Step("create_staff_member", 400, name="Add a person without a PIN", body={"name": "Ada", "role": "clerk"}),
        Step("change_staff_member", 404, name="Rename nobody", body={"name": "Ada"}, path={"staff_id": NOBODY}),
        Step("unlock_staff_member", 404, name="Unlock nobody", path={"staff_id": NOBODY}),
        Step("remove_staff_member", 404, name="Remove nobody", path={"staff_id": NOBODY}),
        Step("list_devices", 200),
        Step("create_device", 400, name="Make a link for a device with a blank name", body={"name": " "}),
        Step("revoke_device", 404, name="Revoke a device that does not exist", path={"device_id": NOBODY}),
        Step("get_device", 401, name="Ask for the staff from a browser that is not enrolled"),
        Step("enrol_device", 403, name="Enrol from elsewhere than the page", body={"code": "wrong"}),
        Step("sign_in_by_pin", 403, name="Send a PIN from elsewhere than the page"),
        Step("change_pin", 403, name="Change a PIN without having one"),
        Step("create_approval", 403, name="Ask for an approval without having signed in by PIN"),
        Step("create_recovery_code", 403, name="Make a recovery code without having signed in by PIN"),
        Step("recover_access", 403, name="Recover from elsewhere than the page", fields={"code": "wrong"}),
    ),
    "10 Shop, tills and gift cards": (
        Step("get_shop", 200),
        Step("list_presets", 200, checks=("answer.presets[0].preset === 'quebec'",)),
        Step("change_shop", 412, name="Change settings that were changed meanwhile", if_match='"999999999"'),
        Step("arrange_favourites", 412, name="Arrange favourites that were changed meanwhile", if_match='"999999999"'),
        Step("list_promotions", 200),
        Step("create_promotion", 400, name="Create a promotion with a percent and a price", fields={"price": "9.00"}),
        *(Step(f"{verb}_promotion", 404, path={"promotion_id": "{{$guid}}"}) for verb in ("get", "change", "delete")),
        Step("report_promotions", 200),
        Step("list_locations", 200, checks=("answer.locations[0].location === 'main'",)),
        Step("report_locations", 200),
        Step("get_location", 200, path={"location": "main"}),
        Step("create_location", 400, name="Add a location with a reserved code", fields={"location": "all"}),
        Step("change_location", 400, name="Close the main location", path={"location": "main"}, body={"closed": True}),
        Step("list_tills", 200),
        *(
            Step(operation, 404, path=NO_SHIFT, checks=("answer.code === 'SHIFT_NOT_FOUND'",))
            for operation in (
                "get_till",
                "list_shifts",
                "get_shift",
                "list_receipts",
                "list_cash_movements",
                "move_cash",
                "close_shift",
                "correct_closing",
            )
        ),
        Step("list_printers", 404, path={"till": NO_SHIFT["till"]}),
        Step("send_print", 404, path={"till": NO_SHIFT["till"]}, file="A line of text"),
        Step("open_drawer", 404, path={"till": NO_SHIFT["till"]}, body={"pulse": False}),
        Step("issue_gift_card", 201, saves={"card_id": "answer.card_id", "card_code": "answer.code"}),
        Step("find_gift_card", 200, body={"code": "{{card_code}}"}, checks=("Number(answer.balance) === 0",)),
        Step("get_gift_card", 200, path=THE_CARD),
        Step("pay_out_gift_card", 409, name="Pay out an empty card", path=THE_CARD, body={"method": "CASH"}),
        Step("report_card_balances", 200),
        Step("get_points", 200, path=THE_USER, checks=("answer.points >= 0",)),
        Step("list_point_changes", 200, path=THE_USER),
        Step("set_account", 200, path=THE_USER),
        Step("get_account", 200, path=THE_USER, checks=("Number(answer.debt) === 0",)),
        Step("pay_account", 400, name="Pay more than is owed", path=THE_USER, body={"amount": 1, "method": "CASH"}),
        Step("write_off_debt", 400, name="Write off more than is owed", path=THE_USER),
        Step(
            "print_account_payment",
            404,
            name="Print the receipt of an unknown payment",
            path=THE_USER | {"payment_id": NO_PAYOUT["payout_id"]},
        ),
        Step(
            "reverse_account_payment",
            404,
            name="Undo an unknown payment",
            path=THE_USER | {"payment_id": NO_PAYOUT["payout_id"]},
        ),
        Step(
            "correct_account_payment",
            404,
            name="Correct an unknown payment",
            path=THE_USER | {"payment_id": NO_PAYOUT["payout_id"]},
        ),
        Step(
            "reverse_write_off",
            404,
            name="Undo an unknown write-off",
            path=THE_USER | {"write_off_id": NO_PAYOUT["payout_id"]},
        ),
        Step("get_statement", 200, path=THE_USER),
        Step("print_statement", 200, path=THE_USER),
        Step("report_debts", 200),
        Step("replace_gift_card_code", 200, path=THE_CARD),
        Step("void_gift_card", 409, name="Void an empty card", path=THE_CARD),
        Step("get_payout_receipt", 404, name="Read the receipt of an unknown payout", path=NO_PAYOUT),
        Step("print_payout_receipt", 404, name="Print the receipt of an unknown payout", path=NO_PAYOUT),
    ),
    "11 Clean-up": (
        Step("delete_user", 204, path=THE_USER),
        Step("retire_supplier", 204, path=THE_SUPPLIER),
        Step("draw_barcode", 200, path=THE_PRODUCT),
        Step("read_catalogue", 200, query={"limit": "5"}, checks=("answer.products.length > 0",)),
        Step(
            "check_availability", 200, body={"product_ids": ["{{product_id}}"]}, checks=("answer.stocks.length === 1",)
        ),
        Step("list_categories", 200),
        Step("scan_product", 200, query={"code": "{{product_sku}}"}, checks=("answer.quantity === 1",)),
        Step("set_photo", 400, name="Upload a photo that is no image", path=THE_PRODUCT, file="Choose a file here"),
        Step("remove_photo", 204, path=THE_PRODUCT),
        Step("get_photo", 404, name="Look for the removed photo", path=THE_PRODUCT),
        Step("set_logo", 400, name="Upload a logo that is no image", file="Choose a file here"),
        Step("remove_logo", 204),
        Step("get_logo", 404, name="Look for the removed logo"),
        Step("retire_product", 204, path=THE_PRODUCT),
        Step("restore_product", 200, path=THE_PRODUCT),
        Step("retire_product", 204, name="Retire the restored product", path=THE_PRODUCT),
        Step("get_product", 404, name="Look for the retired product", path=THE_PRODUCT),
        Step("explain_problem", 200, path={"code": "PRODUCT_NOT_FOUND"}, checks=("answer.status === 404",)),
        Step("get_restore", 200, checks=("answer.restored_at === null",)),
        Step("check_erasures", 200, body={"user_ids": []}, checks=("answer.erased.length === 0",)),
        Step("report_restore", 409),
        Step("upload_till_records", 409, body={"records": []}),
        Step("waive_till", 409),
        Step("apply_till_records", 409),
    ),
}


def main() -> None:
    """Write the collection and the environment."""
    swagger = read_swagger()
    requests = dict(_find_requests(_convert(swagger), swagger))
    if missing := requests.keys() - {step.operation for steps in FOLDERS.values() for step in steps}:
        sys.exit(f"These calls have no step in {Path(__file__).name} yet: {', '.join(sorted(missing))}")
    folders = [
        {"name": name, "item": [_make_item(step, requests[step.operation]) for step in steps]}
        for name, steps in FOLDERS.items()
    ]
    _write(COLLECTION, _collection(swagger["info"], folders))
    _write(ENVIRONMENT, _environment())


def read_swagger() -> Json:
    """Return the Swagger document of the API; no database is needed for it."""
    app = Flask("swagger")
    api = apis.register(app, NAMESPACES)
    with app.test_request_context():
        document: Json = api.__schema__
    return document


def _convert(swagger: Json) -> Json:
    with tempfile.TemporaryDirectory() as directory:
        source, target = Path(directory, "swagger.json"), Path(directory, "collection.json")
        source.write_text(json.dumps(swagger), encoding="utf-8")
        command = [
            str(CONVERTER),
            "-s",
            str(source),
            "-o",
            str(target),
            "-O",
            "folderStrategy=Tags,parametersResolution=Example",
        ]
        told = subprocess.run(command, capture_output=True, text=True, check=False)  # noqa: S603 - our own converter
        if not target.exists():
            sys.exit(f"openapi-to-postmanv2 made no collection: {told.stdout}{told.stderr}")
        converted: Json = json.loads(target.read_text(encoding="utf-8"))
    return converted


def _find_requests(item: Json, swagger: Json) -> Iterator[tuple[str, Json]]:
    """Give every request that the converter made, with the operation of Swagger that it stands for."""
    if "request" in item:
        request = item["request"]
        parts = ("{" + part[1:] + "}" if part.startswith(":") else part for part in request["url"]["path"])
        path = "/" + "/".join(parts).replace("{{", "{").replace("}}", "}")
        yield swagger["paths"][path][request["method"].lower()]["operationId"], request
    for inner in item.get("item", ()):
        yield from _find_requests(inner, swagger)


def _make_item(step: Step, converted: Json) -> Json:
    request = copy.deepcopy(converted)
    name = step.name or request["name"]
    made: Json = {"name": name, "request": {"method": request["method"], "header": _headers(step, request)}}
    if body := _body(step, request):
        made["request"]["body"] = body
    made["request"]["url"] = _url(step, request["url"])
    made["request"]["description"] = request["description"].get("content", "")
    made["event"] = [{"listen": "test", "script": {"type": "text/javascript", "exec": _script(step)}}]
    return made


def _headers(step: Step, request: Json) -> list[Json]:
    headers = []
    for header in request["header"]:
        if header["key"] == "Store-Id":  # the collection runs against any store
            continue
        made = {"key": header["key"], "value": header["value"]}
        if header["key"] in OPTIONAL_HEADERS:
            made["value"] = getattr(step, OPTIONAL_HEADERS[header["key"]])
            made["disabled"] = not made["value"]
        headers.append(made)
    return headers


def _body(step: Step, request: Json) -> Json:
    if step.file:
        return {"mode": "raw", "raw": step.file, "options": {"raw": {"language": "text"}}}
    example = request.get("body", {}).get("raw")
    if example is None:
        return {}
    body = step.body if step.body is not None else {**json.loads(example), **step.fields}
    return {"mode": "raw", "raw": json.dumps(body, indent=2), "options": {"raw": {"language": "json"}}}


def _url(step: Step, url: Json) -> Json:
    path = "/".join(url["path"])
    made: Json = {"raw": "{{baseUrl}}/" + path, "host": url["host"], "path": url["path"]}
    if url["query"]:
        made["query"] = [_query_parameter(step, parameter) for parameter in url["query"]]
        used = "&".join(f"{one['key']}={one['value']}" for one in made["query"] if not one["disabled"])
        made["raw"] += f"?{used}" if used else ""
    if url["variable"]:
        made["variable"] = [
            {"key": one["key"], "value": step.path[one["key"]], "description": one["description"]["content"]}
            for one in url["variable"]
        ]
    return made


def _query_parameter(step: Step, parameter: Json) -> Json:
    key = parameter["key"]
    text = parameter["description"]["content"]
    return {"key": key, "value": step.query.get(key, ""), "description": text, "disabled": key not in step.query}


def _script(step: Step) -> list[str]:
    lines = [f"pm.test('answers {step.status}', () => pm.response.to.have.status({step.status}));"]
    if step.saves or step.checks:
        lines.append("const answer = pm.response.json();")
    lines += [f"pm.collectionVariables.set('{name}', {expression});" for name, expression in step.saves.items()]
    lines += [f"pm.test({json.dumps(check)}, () => pm.expect({check}).to.be.true);" for check in step.checks]
    return lines


def _collection(info: Json, folders: list[Json]) -> Json:
    # Empty on a store without access keys, which heeds none.
    key = [{"key": "token", "value": "{{access_key}}", "type": "string"}]
    variables = sorted({name for steps in FOLDERS.values() for step in steps for name in step.saves})
    guard = GUARD.read_text(encoding="utf-8").splitlines()
    use = (
        "*Daily work* needs no empty store, and its names say what books something. The numbered folders test every "
        "endpoint on a practice store: run them from top to bottom. Made by `make postman`."
    )
    return {
        "info": {
            "name": info["title"],
            "description": f"{info['description']}\n{use}\n",
            "schema": "https://schema.getpostman.com/json/collection/v2.1.0/collection.json",
        },
        "auth": {"type": "bearer", "bearer": key},
        "event": [{"listen": "prerequest", "script": {"type": "text/javascript", "exec": guard}}],
        "item": folders,
        # In `/invoices/{{number}}.html`, Postman can only fill in a variable of the collection.
        "variable": [
            {"key": name, "value": NO_INVOICE.get(name, "")}
            for name in ("access_key", "allow_writes", "number", *variables)
        ],
    }


def _environment() -> Json:
    values = [{"key": "baseUrl", "value": BASE_URL, "type": "default", "enabled": True}]
    return {"name": "Store Manager on this machine", "values": values, "_postman_variable_scope": "environment"}


def _write(path: Path, content: Json) -> None:
    path.write_text(json.dumps(content, indent=2, ensure_ascii=False) + "\n", encoding="utf-8")


if __name__ == "__main__":
    main()
