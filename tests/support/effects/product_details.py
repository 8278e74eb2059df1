"""The details of products, and how they are sold."""

from tests.support.effects import Call, Refused, case
from tests.support.effects.batches import batch, in_lines
from tests.support.effects.orders import one_unit
from tests.support.effects.reports import report
from tests.support.effects.sales import plain_call, shared_case

MEASURE = {"unit": "ml", "price_per": 100}


def base(shop):
    return {"name": "Brie", "price": 10, "family": shop.word, "options": {"Age": "young"}, "sale_price": 9}


def details(shop):
    return {
        "family": f"{shop.word}b",
        "options": {"Age": "old"},
        "tracked": False,
        "barcodes": [shop.digits],
        "scale_code": f"2{shop.digits[-6:]}",
        "cost": 4,
        "supplier": "Acme",
        "sale_price": 8,
        "sale_from": "2020-01-01T00:00Z",
        "sale_until": "2099-01-01T00:00Z",
    }


@case("create_product")
def create_product(shop):
    return Call("/products", base(shop) | {"sku": shop.word, "unit": "g"}, details(shop) | MEASURE)


def pack(shop):
    return {"sku": shop.word, "name": "Six-pack", "price": 10, "pack_of": shop.product(), "pack_units": 6}


@case("create_product")
def create_pack(shop):
    return Call("/products", pack(shop), {"pack_of": shop.product(), "pack_units": 4})


@case("batch_products")
def batch_of_packs(shop):
    vary = in_lines({"pack_of": shop.product(), "pack_units": 4})
    return Call("/batches/products", {"lines": [pack(shop)]}, vary, read=f"/products?sku={shop.word}")


@case("change_product")
def change_product(shop):
    url = f"/products/{shop.product(unit='g')}"
    return Call(url, base(shop), details(shop), read=url)


@case("batch_products")
def batch_products(shop):
    body = {"lines": [base(shop) | {"sku": shop.word, "unit": "g"}]}
    return Call("/batches/products", body, in_lines(details(shop) | MEASURE), read=f"/products?sku={shop.word}")


@case("list_products")
def list_products(shop):
    shop.product(**base(shop))
    shop.product()
    return Call(f"/products?search={shop.word}", vary={"?family": shop.word})


@shared_case(
    "place_order",
    "quote_order",
    "change_items",
    "change_and_refund",
    "make_sale",
    "exchange_items",
    "swap_items",
    "return_without_order",
)
def unit(operation, shop):
    return Call(*plain_call(operation, shop, shop.product(9)), {"items.unit": Refused("g", "REQUEST_INVALID")})


@shared_case("give_up_items", "return_items", "exchange_items", "swap_items")
def unit_of_sold_items(operation, shop):
    name = {"exchange_items": "returned.unit", "swap_items": "cancelled.unit"}.get(operation, "items.unit")
    return Call(*plain_call(operation, shop, shop.product(9)), {name: Refused("g", "REQUEST_INVALID")})


@case("fulfil_order")
def line_of_a_hand_over(shop):
    url = shop.order(first := shop.product(9), shop.product(9), steps=["payment"])
    return Call(f"{url}/fulfilment", one_unit(first), {"items.line": Refused(1, "REFERENCE_INVALID")})


@case("fulfil_order")
def unit_of_a_hand_over(shop):
    url = shop.order(product_id := shop.product(9), steps=["payment"])
    return Call(f"{url}/fulfilment", one_unit(product_id), {"items.unit": Refused("g", "REQUEST_INVALID")})


@case("scan_product")
def scan(shop):
    shop.product()
    shop.product(barcode=shop.digits)
    return Call(f"/products/scan?code={shop.word}-1", vary={"?code": shop.digits})


@case("report_margins")
def margins(shop):
    return report(shop, "margins", {"?by": "month"})


@case("report_stock_value")
def stock_value(shop):
    shop.product(1, cost=2)
    shop.product(3, cost=2)
    cursor = shop.send("GET", "/stocks/reports/inventory?limit=1")["next"]
    return Call("/stocks/reports/value", vary={"?cursor": Refused(cursor, "REQUEST_INVALID")})


@case("batch_history")
def history(shop):
    line = {
        "number": shop.word,
        "sold_at": "2009-01-01T12:00Z",
        "items": [{"sku": "OLD", "quantity": 1, "unit_price": 5}],
    }
    vary = {"items.sku": "OLDER", "items.name": "Mug", "items.quantity": -1, "items.unit_price": 6}
    vary |= {"items.total": 4, "number": f"{shop.word}b", "sold_at": "2009-01-02T12:00Z"}
    return batch("history", line, vary, f"/orders?search={shop.word}")
