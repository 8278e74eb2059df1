"""Products as shops have them: by weight, without stock, with variants, several barcodes, a cost or a sale price."""

from concurrent.futures import ThreadPoolExecutor
from datetime import timedelta
from uuid import UUID, uuid4

import pytest

from store_manager.app import create_app
from store_manager.audit.order_money import find_wrong_money
from store_manager.services.catalogue import products
from store_manager.services.common import clocks
from store_manager.services.orders import lifecycle
from tests.support.counters import Counter, as_clerk, one, pick, stock_of


@pytest.fixture(scope="module")
def api(settings, database):
    return Counter(create_app(settings, database))


def code():
    return f"B1{uuid4().hex[:12]}".upper()


def create(api, on_hand=None, **values):
    product = api.call("POST", "/products", **{"sku": code(), "name": "Brie", "price": "32.00"} | values)
    if on_hand is not None:
        api.call("POST", "/stocks", product_id=product["product_id"], quantity=on_hand)
    return product


def url(product):
    return f"/products/{product['product_id']}"


def found(api, query):
    return [product["sku"] for product in api.call("GET", f"/products?{query}")["products"]]


def is_low(api, product):
    return product["sku"] in [line["sku"] for line in api.call("GET", "/stocks/reports/low-stock")["stocks"]]


def in_hours(hours):
    return (clocks.now() + timedelta(hours=hours)).isoformat(timespec="milliseconds") + "Z"


def test_only_a_product_with_details_shows_them(api):
    product = create(api)
    assert "supplier" not in product
    changed = api.call("PATCH", url(product), supplier="Acme")
    assert pick(changed, "supplier tracked unit") == ("Acme", True, None)
    assert api.call("GET", f"/products?sku={product['sku']}")["products"] == [changed]
    assert api.call("PATCH", url(product), supplier=None).keys() == product.keys()


@pytest.mark.parametrize(
    ("values", "param"),
    [
        ({"family": "Cap"}, "options"),
        ({"family": "Cap", "options": {"Size": 4}}, "options"),
        ({"price_per": 100}, "price_per"),
        ({"scale_code": "2100001"}, "scale_code"),
        ({"sale_until": "2030-01-01T00:00Z"}, "sale_price"),
        ({"sale_price": 1, "sale_from": "2030-01-02T00:00Z", "sale_until": "2030-01-01T00:00Z"}, "sale_until"),
        ({"barcode": "b12", "barcodes": ["B12"]}, "barcodes"),
        ({"barcodes": ["4.00638E+12"]}, "barcodes[0]"),
    ],
)
def test_details_that_do_not_fit_are_refused(api, values, param):
    assert create(api, status=400, **values)["errors"][0]["param"] == param


def test_cheese_is_ordered_changed_printed_and_returned_by_weight(api):
    cheese = create(api, 5000, unit="g")
    assert api.place(one(cheese), status=400)["errors"][0]["param"] == "items[0].unit"
    order = api.place(one(cheese, quantity=333, unit="g"))
    assert order["total"] == "10.66"
    api.on(order, "items", "PUT", items=[one(cheese)], status=400)
    assert api.on(order, "items", "PUT", items=[one(cheese, quantity=500, unit="g")])["total"] == "16.00"
    sale = api.sell(one(cheese, quantity=250, unit="g"))
    assert pick(sale["lines"][0], "total unit price_per") == ("8.00", "g", 1000)
    printed = api.app.test_client().get(f"/orders/{sale['order_id']}/receipt.html").text
    assert "250 g" in printed
    assert "/ 1000 g" in printed
    assert api.on(sale, "returns", items=[one(cheese, quantity=100)])["refunded"] == "3.20"
    assert stock_of(cheese) == (4850, 500)
    assert not list(find_wrong_money(lifecycle.get(UUID(sale["order_id"]))))


def test_a_service_is_sold_and_returned_without_stock(api):
    postage = create(api, tracked=False)
    api.on(api.sell(one(postage)), "returns", items=[one(postage)])
    api.call("POST", "/stocks", **one(postage), status=422)
    api.call("GET", f"/stocks/{postage['product_id']}", status=404)
    assert not is_low(api, postage)
    api.call("PATCH", url(postage), tracked=True)
    assert is_low(api, postage)


def test_switching_tracking_off_strands_no_reservation(api):
    product = create(api, 5)
    order = api.place(one(product))
    api.call("PATCH", url(product), tracked=False, price=1)
    api.on(order, "items", "PUT", items=[one(product, quantity=3)])
    assert stock_of(product) == (5, 3)
    lifecycle.cancel(UUID(order["order_id"]), None)
    assert stock_of(product) == (5, 0)


def test_a_clerk_names_an_open_price_and_no_other(api, monkeypatch):
    repair, fixed = create(api, tracked=False, open_price=True), create(api, tracked=False)
    as_clerk(monkeypatch)
    api.sell(one(repair), status=400)
    assert api.sell(one(repair, unit_price=7), one(fixed))["total"] == "39.00"
    assert api.sell(one(repair, unit_price=7), sold_at=in_hours(-1))["flags"] == []
    api.sell(one(repair, unit_price=7), one(fixed, unit_price=7), status=403)


def test_a_sale_price_applies_between_its_dates(api):
    product = create(api, 9, sale_price=20, sale_from=in_hours(-3), sale_until=in_hours(-1))
    assert [api.sell(one(product), sold_at=in_hours(hours))["total"] for hours in (-4, -2)] == ["32.00", "20.00"]
    order = api.place(one(product))
    api.call("PATCH", url(product), sale_until=None)
    assert api.on(order, "items", "PUT", items=[one(product, quantity=2)])["total"] == "52.00"
    assert "sale_from" not in api.call("PATCH", url(product), sale_price=None)


def test_a_family_has_each_combination_of_options_once(api):
    family = code()
    small, large = (create(api, family=family, options={"Size": size, "Colour": "Red"}) for size in "SL")
    create(api, name=family)
    assert found(api, f"family={family.lower()}") == [large["sku"], small["sku"]]
    create(api, family=family, options={"colour": "red", "size": "s"}, status=409)
    api.call("PATCH", url(large), options=small["options"], status=409)
    api.call("PATCH", url(small), family=None)
    api.call("PATCH", url(large), options=small["options"])


def test_each_of_several_barcodes_has_one_owner(api):
    first, second, third, free = code(), code(), code(), code()
    product, other = create(api, barcode=first, barcodes=[second, third]), create(api)
    assert found(api, f"barcode={third.lower()}") == found(api, f"search={second}") == [product["sku"]]
    assert api.call("PATCH", url(other), barcodes=[free, third], status=409)["code"] == "BARCODE_TAKEN"
    api.call("PATCH", url(product), barcode=second, barcodes=[first, free])
    api.call("PATCH", url(other), barcode=third)
    assert [found(api, f"barcode={text}") for text in (first, second, free)] == [[product["sku"]]] * 3


def test_a_change_that_stalls_after_its_claims_neither_blocks_nor_shares_a_barcode(api, monkeypatch):
    slow, barcode, winners = create(api), code(), []

    def stall(row, values):
        monkeypatch.undo()
        with ThreadPoolExecutor() as pool:
            winners.append(pool.submit(create, api, barcode=barcode).result()["sku"])
        return products.PRODUCTS.update(row, values)

    monkeypatch.setattr(type(products.PRODUCTS), "update", staticmethod(stall))
    api.call("PATCH", url(slow), barcodes=[barcode, code()], status=409)
    assert found(api, f"barcode={barcode}") == winners
    assert "barcodes" not in api.call("GET", url(slow))


def test_a_batch_changes_details_once_and_undoes_them(api):
    product = create(api, cost=4, barcodes=[code()], unit="g")
    line = {"sku": product["sku"], "cost": 5, "sale_price": 9, "sale_until": in_hours(1), "unit": "g"}
    line["barcodes"] = [*product["barcodes"], code()]
    done = [
        api.call("POST", "/batches/products", lines=[one], status=207) for one in (line, line, line | {"unit": "ml"})
    ]
    assert [batch["lines"][0]["outcome"] for batch in done] == ["changed", "unchanged", "refused"]
    api.call("DELETE", f"/batches/{done[0]['batch_id']}", status=207)
    assert pick(api.call("GET", url(product)), "cost sale_until barcodes") == ("4.00", None, product["barcodes"])


def test_a_customer_needs_no_email_and_is_imported_once(api):
    name, email = code(), f"{code()}@example.ca"
    lines = [{"name": name, "phone": "514-555-0100"}, {"name": name}]
    first, again = (api.call("POST", "/batches/customers", lines=lines, status=207)["lines"] for _ in range(2))
    assert [line["outcome"] for line in first + again] == ["created", "created", "unchanged", "unchanged"]
    for line in first:
        assert api.call("PATCH", f"/users/{line['user_id']}", email=email)["email"] == email
        assert api.call("PATCH", f"/users/{line['user_id']}", email=None)["email"] is None
