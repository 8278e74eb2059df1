"""Batches and spreadsheets of locations, suppliers and purchases."""

from tests.support.effects import Call, case
from tests.support.effects.batches import batch, by_each_name, in_lines
from tests.support.shop.locations import chain_of_shops


def at_north(shop, kind, line, vary):
    shop.enter_context(chain_of_shops())
    url = f"/stocks/{shop.product()}?location=north"
    shop.send("POST", "/batches/counts", {"lines": [{"sku": f"{shop.word}-1", "quantity": 7, "location": "north"}]})
    return Call(f"/batches/{kind}", {"lines": [{"sku": f"{shop.word}-1", **line}]}, vary, read=url)


NORTH = {"lines.location": "north"}
case("batch_counts")(lambda shop: at_north(shop, "counts", {"quantity": 1}, NORTH))
case("batch_adjustments")(lambda shop: at_north(shop, "adjustments", {"delta": 1, "reason": "FOUND"}, NORTH))
case("batch_products")(
    lambda shop: at_north(shop, "products", {"quantity": 1}, NORTH | {"lines.other_stocks": {"north": 2}})
)


@case("batch_prices")
def prices_at_north(shop):
    shop.enter_context(chain_of_shops())
    product_id, url = shop.product(category=shop.word), "/batches/prices"
    return [
        Call(url, {"lines": [{"product_id": product_id, "price": 7}]}, NORTH, read=f"/products/{product_id}"),
        Call(url, {"category": shop.word, "percent": -20}, {"location": "north"}, read=f"/products/{product_id}"),
    ]


@case("batch_history")
def past_sale_at_north(shop):
    shop.enter_context(chain_of_shops())
    line = {
        "number": shop.word,
        "sold_at": "2009-01-01T12:00Z",
        "items": [{"sku": "A", "quantity": 1, "unit_price": 5}],
    }
    return Call("/batches/history", {"lines": [line]}, NORTH, read=f"/orders?search={shop.word}")


@case("batch_suppliers")
def suppliers(shop):
    vary = {"supplier": f"{shop.word}b", "contact": "Ada", "email": "ada@example.ca", "phone": "555-0100"}
    vary |= {"address": "1 Main Street", "lead_days": 3, "expected": {"phone": "1"}}
    return batch("suppliers", {"supplier": shop.word}, vary, f"/suppliers?search={shop.word}")


@case("batch_suppliers")
def offers(shop):
    line = {"supplier": shop.word, "product_id": shop.product()}
    vary = in_lines({"supplier_sku": "A-1", "purchase_cost": "1.2345", "pack_size": 6})
    return Call("/batches/suppliers", {"lines": [line]}, vary, read=f"/products/{line['product_id']}")


case("batch_suppliers")(lambda shop: by_each_name(shop, "suppliers", {"supplier": shop.word}))


def calls_by_item(shop, kind, line, prepare=lambda _ids: None):
    """The calls whose one item names one of two products by its id, its SKU and its barcode."""
    barcodes = [f"{shop.digits}1", f"{shop.digits}2"]
    ids = [shop.product(5, barcode=barcode) for barcode in barcodes]
    prepare(ids)
    names = {"product_id": ids, "sku": [f"{shop.word}-1", f"{shop.word}-2"], "barcode": barcodes}
    return [
        Call(
            f"/batches/{kind}",
            {"lines": [line | {"items": [line["items"][0] | {name: first}]}]},
            {f"lines.items.{name}": second},
            read=f"/stocks/{ids[1]}",
        )
        for name, (first, second) in names.items()
    ]


def orders_of_a_supplier(shop):
    """Add a supplier, and return the URL of its orders."""
    return f"/purchase-orders?supplier_id={shop.send('POST', '/suppliers', {'name': shop.word})['supplier_id']}"


def import_order(shop, product_ids):
    items = [{"product_id": one, "quantity": 5, "unit_cost": 2} for one in product_ids]
    line = {"number": shop.word, "supplier": shop.word, "status": "SENT", "items": items}
    shop.send("POST", "/batches/purchases", {"lines": [line]})


@case("batch_purchases")
def purchases(shop):
    shop.enter_context(chain_of_shops())
    item = {"product_id": shop.product(), "quantity": 5, "received": 1, "unit_cost": 2}
    vary = {"number": f"{shop.word}b", "supplier": "Nobody", "location": "north", "status": "CLOSED", "note": "By van"}
    vary |= {"expected_on": "2030-01-01", "freight": 3, "items.quantity": 6, "items.received": 2, "items.unit_cost": 3}
    vary |= {"items.free": 1}
    line = {"number": shop.word, "supplier": shop.word, "items": [item]}
    return batch("purchases", line, vary, orders_of_a_supplier(shop))


@case("batch_purchases")
def purchased_products(shop):
    orders_of_a_supplier(shop)
    item = {"quantity": 5, "received": 1, "unit_cost": 2}
    return calls_by_item(shop, "purchases", {"number": shop.word, "supplier": shop.word, "items": [item]})


@case("batch_arrivals")
def arrivals(shop):
    url, product_id = orders_of_a_supplier(shop), shop.product()
    import_order(shop, [product_id])
    line = {"number": shop.word, "items": [{"product_id": product_id, "quantity": 1}]}
    surplus = line | {"items": [{"product_id": product_id, "quantity": 6}]}
    return [
        *batch("arrivals", line, {"number": "other", "freight": 3, "items.quantity": 2, "items.unit_cost": 3}, url),
        Call("/batches/arrivals", {"lines": [surplus]}, {"lines.allow_more": True}, read=url),
        Call("/batches/arrivals", {"lines": [line]}, {"lines.expected": {"received": 999}}, read=url),
    ]


@case("batch_arrivals")
def arrived_products(shop):
    orders_of_a_supplier(shop)
    line = {"number": shop.word, "items": [{"quantity": 1}]}
    return calls_by_item(shop, "arrivals", line, lambda ids: import_order(shop, ids))


@case("read_spreadsheet")
def delivery_note(shop):
    shop.enter_context(chain_of_shops())
    shop.product()
    url, file = f"/spreadsheets?reference={shop.word}", f"sku,received\n{shop.word}-1,2\n".encode()
    return [
        Call(url, file, {"?location": "north", "?purchase_order": "PO-1"}, only=("lines",)),
        Call(f"{url}&purchase_order=PO-1", file, {"?allow_more": "true"}, only=("lines",)),
    ]


@case("read_spreadsheet")
def purchase_order(shop):
    shop.product()
    orders, lines = b"order,status\n1,sent\n", f"order,sku,ordered,cost\n1,{shop.word}-1,2,3\n".encode()
    url = "/spreadsheets?kind=purchases&supplier=Acme"
    return Call(url, orders + lines, {"?supplier": "Bolt", "?orders_bytes": len(orders)}, only=("lines",))
