"""Which goods can be counted, bought and moved, and in which unit. An example expects the units that a route books.

The rule has no pure form, because it reads the product. So every example goes through every route.
"""

from contextlib import contextmanager
from functools import cached_property
from uuid import uuid4

from tests.support.effect_operations import OPERATIONS
from tests.support.rules import Example, Rule, read_refusal
from tests.support.shop.purchasing import held, item, new_goods, new_supplier, purchase, transfer
from tests.support.shop.stocktakes import Stocktake

WEIGHED = {"unit": "g"}
PLENTY = 9000
ROUTE = {"from": "main", "to": "north"}


def booked(units, product, **item):
    return Example({"product": product, "item": item}, {"units": units})


def refused(field, product, **item):
    return Example({"product": product, "item": item}, {"refused": field})


EXAMPLES = {
    "grams": booked(375, WEIGHED, quantity=375, unit="g"),
    "grams without their unit": booked(375, WEIGHED, quantity=375),
    "a supplier's packs": booked(12, {"pack_size": 6}, packs=2),
    "millilitres of weighed goods": refused("unit", WEIGHED, quantity=375, unit="ml"),
    "grams of pieces": refused("unit", {}, quantity=375, unit="g"),
    "a pack, whose base has the stock": refused("product_id", {"pack_units": 6}, quantity=2),
    "a service": refused("product_id", {"tracked": False}, quantity=2),
}


def has_stock(given):
    return given["product"].keys().isdisjoint({"pack_units", "tracked"})


class Goods:
    """The product of an example, with plenty on hand if it has a stock. `item` names it as the example does."""

    def __init__(self, api, given):
        self.api = api
        self.supplier_name = uuid4().hex
        self.supplier_id = new_supplier(api, name=self.supplier_name)
        values = {"sku": uuid4().hex, "name": "Pen", "price": "4.99", "supplier": self.supplier_name} | given["product"]
        values |= {"pack_of": new_goods()} if "pack_units" in values else {"cost": "1.13"}
        self.sku = values["sku"]
        self.product_id = api.post("/products", values)["product_id"]
        self.item = {"product_id": self.product_id} | given["item"]
        if has_stock(given):
            api.post("/stocks", item(self.product_id, PLENTY))

    @cached_property
    def other_item(self):
        return item(new_goods(), 1, unit_cost="1.00")

    @cached_property
    def half_delivered(self):
        order = purchase(self.api, item(self.product_id, PLENTY), supplier_id=self.supplier_id).sent()
        order.post("arrivals", item(self.product_id, PLENTY // 2))
        return order

    def send(self, method, url, body):
        """Return the response's body, and its problem or that of its line if there is one."""
        response = self.api.send(method, url, **body)
        if response.status_code >= 300:
            return response.json, response.json
        return response.json, response.json["lines"][0]["problem"] if "lines" in body else None

    def draft(self, method, url, **body):
        """Return the units that a document gets for the item."""
        document, problem = self.send(method, url, body | {"items": [self.item]})
        return read_refusal(problem) if problem else {"units": document["items"][0]["quantity"]}

    def move(self, url, body, *, sign=1, location="main"):
        """Return the units that a request adds to the stock, or with the `sign` -1 takes from it."""
        before, _ = held(self.product_id, location)
        _, problem = self.send("POST", url, body)
        return read_refusal(problem) if problem else {"units": sign * (held(self.product_id, location)[0] - before)}

    def count(self, method, url, body):
        """Return the units that a count leaves in the stock. Then plenty is on hand again."""
        _, problem = self.send(method, url, body)
        if problem:
            return read_refusal(problem)
        units, _ = held(self.product_id)
        self.api.post("/stocks", item(self.product_id, PLENTY))
        return {"units": units}


@contextmanager
def add_goods(api, given):
    yield Goods(api, given)


def list_names(fields):
    return {field.rpartition(".")[2] for field in fields}


def takes_units_without_selling(fields):
    names = list_names(fields)
    return not names.isdisjoint({"quantity", "delta"}) and names.isdisjoint({"unit_price", "line"})


STOCKED_GOODS = Rule(
    "stocked goods",
    EXAMPLES,
    by_route=tuple(EXAMPLES),
    compute=None,
    prepare=add_goods,
    is_used_by=takes_units_without_selling,
    left_out={"create_reduced_label": "It moves no stock: its quantity is how much may be sold at its price."},
)


def adapter(operation, *, is_step=False):
    """Register an adapter for the examples whose item the operation can name.

    A step names a line of its document, so its goods have a stock.
    """
    is_document = "items.unit" in OPERATIONS[operation][2]
    names = list_names(OPERATIONS[operation][2]) if is_document else {"quantity"}

    def takes(given):
        return given["item"].keys() <= names and (has_stock(given) or not is_step)

    return STOCKED_GOODS.adapter(operation, takes=takes)


@adapter("set_stock")
def count_by_body(goods):
    return goods.count("POST", "/stocks", goods.item)


@adapter("count_stock")
def count_by_path(goods):
    return goods.count("PUT", f"/stocks/{goods.product_id}", {"quantity": goods.item["quantity"]})


@adapter("batch_counts")
def count_in_a_batch(goods):
    return goods.count("POST", "/batches/counts", {"lines": [goods.item]})


def count_on_a_shelf(goods, method, url):
    shelf, problem = goods.send(method, url, {"items": [goods.item]})
    if problem:
        return read_refusal(problem)
    [counted] = goods.api.get(f"/stocktakes/{shelf['stocktake_id']}/shelves/{shelf['shelf_id']}")["items"]
    return {"units": counted["quantity"]}


@adapter("add_shelf")
def count_in_a_stocktake(goods):
    return count_on_a_shelf(goods, "POST", f"{Stocktake(goods.api).url}/shelves")


@adapter("correct_shelf")
def correct_a_shelf(goods):
    stocktake = Stocktake(goods.api)
    shelf = stocktake.count(item(new_goods(), 1))
    return count_on_a_shelf(goods, "PUT", f"{stocktake.url}/shelves/{shelf['shelf_id']}")


@adapter("batch_products")
def count_with_the_product(goods):
    return goods.count("POST", "/batches/products", {"lines": [{"sku": goods.sku, "quantity": goods.item["quantity"]}]})


@adapter("adjust_stock")
def adjustment(goods):
    return goods.move(f"/stocks/{goods.product_id}/adjustments", {"delta": goods.item["quantity"], "reason": "FOUND"})


@adapter("batch_adjustments")
def adjustment_in_a_batch(goods):
    line = {"product_id": goods.product_id, "delta": goods.item["quantity"], "reason": "FOUND"}
    return goods.move("/batches/adjustments", {"lines": [line]})


@adapter("create_purchase_order")
def new_purchase(goods):
    return goods.draft("POST", "/purchase-orders", supplier_id=goods.supplier_id)


@adapter("change_purchase_order")
def changed_purchase(goods):
    return goods.draft("PATCH", purchase(goods.api, goods.other_item, supplier_id=goods.supplier_id).url)


@adapter("receive_purchase_order", is_step=True)
def arrival(goods):
    return goods.move(f"{goods.half_delivered.url}/arrivals", {"items": [goods.item]})


@adapter("correct_arrival", is_step=True)
def corrected_arrival(goods):
    return goods.move(f"{goods.half_delivered.url}/corrections", {"items": [goods.item]}, sign=-1)


@adapter("return_to_supplier", is_step=True)
def return_to_the_supplier(goods):
    return goods.move(f"{goods.half_delivered.url}/returns", {"items": [goods.item]}, sign=-1)


@adapter("create_supplier_return")
def return_without_an_order(goods):
    return goods.move("/supplier-returns", {"supplier_id": goods.supplier_id, "items": [goods.item]}, sign=-1)


@adapter("batch_arrivals", is_step=True)
def arrival_in_a_batch(goods):
    line = {"number": goods.half_delivered.draft["number"], "items": [goods.item]}
    return goods.move("/batches/arrivals", {"lines": [line]})


@adapter("batch_purchases")
def imported_purchase(goods):
    items = [goods.item | {"received": goods.item["quantity"], "unit_cost": "1.00"}]
    line = {"number": uuid4().hex, "supplier": goods.supplier_name, "items": items}
    return goods.move("/batches/purchases", {"lines": [line]})


@adapter("create_transfer")
def new_transfer(goods):
    return goods.draft("POST", "/transfers", **ROUTE)


@adapter("change_transfer")
def changed_transfer(goods):
    return goods.draft("PATCH", transfer(goods.api, item(goods.other_item["product_id"], 1)).url)


@adapter("receive_transfer", is_step=True)
def arrived_transfer(goods):
    sent = transfer(goods.api, item(goods.product_id, PLENTY // 2)).sent()
    return goods.move(f"{sent.url}/arrivals", {"items": [goods.item]}, location="north")
