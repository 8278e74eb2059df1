"""Which values of a product fit together. An example expects the values to be kept, or names the refused field."""

import csv
import io
from contextlib import contextmanager
from datetime import datetime
from decimal import Decimal
from uuid import uuid4

from store_manager.models.products import Product
from store_manager.services.catalogue import rules
from tests.support.effect_operations import OPERATIONS
from tests.support.rules import Example, Rule, read_refusal

EARLY, LATE = "2020-01-01T00:00:00.000Z", "2099-01-01T00:00:00.000Z"
USUAL = {"name": "Pen", "price": "4.99"}


def kept(**values):
    return Example(values, {"refused": None} | values)


def refused(field, **values):
    return Example(values, {"refused": field})


EXAMPLES = {
    "a price": kept(price="10.37"),
    "a price of zero": kept(price="0.00"),
    "a cost and a minimum of zero": kept(cost="0.00", low_stock_at=0),
    "a sale price of zero": kept(sale_price="0.00", sale_from=EARLY, sale_until=LATE),
    "a price of zero at another location": kept(prices={"north": "0.00"}),
    "reorder levels of zero": kept(reorder_points={"main": 0}, reorder_targets={"main": 0}),
    "a negative price": refused("price", price="-0.01"),
    "a part of a cent": refused("sale_price", sale_price="0.0149"),
    "a sale that ends before it begins": refused("sale_until", sale_price="1.00", sale_from=LATE, sale_until=EARLY),
    "a sale without a price": refused("sale_price", sale_until=LATE),
    "a sale price of zero for an open price": refused("sale_price", sale_price="0.00", open_price=True),
    "a second price at the main location": refused("prices", prices={"main": "1.00"}),
    "a family without options": refused("options", family="Pens"),
    "a scale code for pieces": refused("scale_code", scale_code="212345"),
    "a price for several pieces": refused("price_per", price_per=100),
    "the same barcode twice": refused("barcodes", barcode="036000291452", barcodes=["0036000291452"]),
    "a reorder point without a target": refused("reorder_targets", reorder_points={"main": 0}),
    "a target below the reorder point": refused(
        "reorder_targets", reorder_points={"main": 1}, reorder_targets={"main": 0}
    ),
}


def _parse(name, value):
    if name in ("price", "sale_price", "cost"):
        return Decimal(value)
    if name == "prices":
        return {location: Decimal(price) for location, price in value.items()}
    return datetime.fromisoformat(value).replace(tzinfo=None) if name in ("sale_from", "sale_until") else value


def compute(given):
    values = rules.complete({name: _parse(name, value) for name, value in (USUAL | given).items()}, is_new=True)
    errors = rules._list_errors(Product(sku="PEN", currency="CAD", **values), None)
    return {"refused": errors[0].param} if errors else {"refused": None} | given


class Catalogue:
    def __init__(self, api, given):
        self.api = api
        self.given = given

    def add_product(self):
        return self.api.post("/products", {"sku": uuid4().hex} | USUAL)

    def read(self, response):
        if response.status_code >= 300:
            return read_refusal(response.json)
        return {"refused": None} | self.api.get(f"/products/{response.json['product_id']}")

    def send_line(self, batch, line):
        response = self.api.send("POST", f"/batches/{batch}", lines=[line])
        if response.status_code >= 300:
            return read_refusal(response.json)
        [result] = response.json["lines"]
        if result["problem"]:
            return read_refusal(result["problem"])
        return {"refused": None} | self.api.get(f"/products/{result['product_id']}")


@contextmanager
def open_catalogue(api, given):
    yield Catalogue(api, given)


PRODUCT_VALUES = Rule(
    "product values",
    EXAMPLES,
    by_route=(
        "a price of zero",
        "a cost and a minimum of zero",
        "a sale price of zero",
        "a negative price",
        "a sale that ends before it begins",
        "a second price at the main location",
        "a scale code for pieces",
        "the same barcode twice",
        "a target below the reorder point",
    ),
    compute=compute,
    prepare=open_catalogue,
    is_used_by=lambda fields: {"sku", "price"} <= {field.removeprefix("lines.") for field in fields},
)


def adapter(operation):
    """Register an adapter for the examples whose fields the operation has."""
    fields = {field.removeprefix("lines.") for field in OPERATIONS[operation][2]}
    return PRODUCT_VALUES.adapter(operation, takes=lambda given: given.keys() <= fields)


@adapter("create_product")
def creation(catalogue):
    return catalogue.read(catalogue.api.send("POST", "/products", sku=uuid4().hex, **USUAL | catalogue.given))


@adapter("change_product")
def change(catalogue):
    url = f"/products/{catalogue.add_product()['product_id']}"
    return catalogue.read(catalogue.api.send("PATCH", url, **catalogue.given))


@adapter("batch_products")
def creation_in_a_batch(catalogue):
    return catalogue.send_line("products", {"sku": uuid4().hex} | USUAL | catalogue.given)


@adapter("batch_products")
def change_in_a_batch(catalogue):
    return catalogue.send_line("products", {"sku": catalogue.add_product()["sku"]} | catalogue.given)


@adapter("batch_prices")
def batch_of_prices(catalogue):
    return catalogue.send_line("prices", {"sku": catalogue.add_product()["sku"]} | catalogue.given)


def fits_into_cells(given):
    """Tell whether a file can say this. Other programs write a sale price of 0 for a product that has none."""
    return given.get("sale_price") != "0.00" and not any(isinstance(value, dict | list) for value in given.values())


@PRODUCT_VALUES.adapter("read_spreadsheet", takes=fits_into_cells)
def spreadsheet(catalogue):
    """The import refuses a cell itself, or else the batch judges the line that it has read."""
    row = {"sku": f"A{uuid4().hex}"} | USUAL | catalogue.given
    file = io.StringIO()
    csv.writer(file).writerows([row, row.values()])
    sheet = catalogue.api.app.test_client().post("/spreadsheets?kind=products", data=file.getvalue().encode()).json
    if sheet["wrong"]:
        fields = {column["letter"]: column["field"] for column in sheet["columns"]}
        return {"refused": fields[sheet["wrong"][0]["cell"][0]]}
    [line] = sheet["lines"]
    return catalogue.send_line(sheet["batch"], line["values"])
