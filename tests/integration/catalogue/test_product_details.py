"""Products as shops have them: by weight, without stock, with variants, several barcodes, a cost or a sale price."""

from concurrent.futures import ThreadPoolExecutor
from contextvars import copy_context
from datetime import timedelta
from functools import partial
from io import BytesIO
from uuid import UUID, uuid4

import pytest
from PIL import ExifTags, Image

from store_manager import clocks
from store_manager.dao import products as product_rows
from store_manager.errors import DatabaseUnavailable
from store_manager.http import access
from store_manager.maintenance.audit.order_money import find_wrong_money
from store_manager.services.access.callers import AccessKeys, Caller
from store_manager.services.catalogue import ordered_products, products
from store_manager.services.indexes import sales_totals
from store_manager.services.orders import lifecycle
from store_manager.services.unique_values import claims
from tests.support.shop.sale_items import as_clerk, one, pick, stock_of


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
    return product["sku"] in [line["sku"] for line in api.call("GET", "/stocks/reports/low-stock?below=10")["stocks"]]


def in_hours(hours):
    return (clocks.now() + timedelta(hours=hours)).isoformat(timespec="milliseconds") + "Z"


def test_a_product_has_one_shape_except_in_the_catalogue(api):
    product = create(api)
    assert pick(product, "supplier tracked price_per open_price") == (None, True, 1, False)
    assert api.call("GET", f"/products?sku={product['sku']}")["products"] == [product]
    assert "supplier" not in api.call("GET", "/catalogue?limit=1")["products"][0]
    changed = api.call("PATCH", url(product), supplier="Acme")
    assert pick(changed, "supplier tracked unit") == ("Acme", True, None)
    assert api.call("GET", f"/products?sku={product['sku']}")["products"] == [changed]
    assert list(changed) == list(product)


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
    assert "/ kg" in printed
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


def test_tracking_that_was_switched_off_during_an_order_strands_no_reservation(api, monkeypatch):
    monkeypatch.setattr(ordered_products, "find_tracking_errors", lambda _: {})  # version 1.4.0 has left such orders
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
    assert api.call("PATCH", url(product), sale_price=None)["sale_from"] is None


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
    assert api.call("GET", url(slow))["barcodes"] is None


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


def test_a_retired_product_comes_back_once_its_sku_is_free(api):
    product = create(api, 3, barcodes=[code()], category=code())
    api.call("DELETE", url(product), status=204)
    successor = create(api, sku=product["sku"])
    assert api.call("POST", f"{url(product)}/restoration", status=409)["code"] == "SKU_TAKEN"
    api.call("DELETE", url(successor), status=204)
    api.call("POST", f"{url(product)}/restoration")
    for query in ("barcode={barcodes[0]}", "search={sku}", "category={category}"):
        assert found(api, query.format(**product)) == [product["sku"]]
    assert is_low(api, product)
    create(api, sku=product["sku"], status=409)
    api.sell(one(product, quantity=3))


def test_a_scale_label_carries_a_weight_or_a_price(api):
    cheese, meat = create(api, unit="g", scale_code="2100042"), create(api, open_price=True, scale_code="212345")
    scans = [
        api.call("GET", f"/products/scan?code={text}") for text in ("2100042003330", "212345012994", cheese["sku"])
    ]
    assert [tuple(scan.values()) for scan in scans] == [(cheese, 333, None), (meat, 1, "12.99"), (cheese, None, None)]
    api.call("GET", "/products/scan?code=2100042003339", status=404)


def image_file(size, kind, mode="RGB", **options):
    Image.new(mode, size).save(file := BytesIO(), kind, **options)
    return file.getvalue()


def test_a_photo_is_stored_small_upright_and_without_metadata(api):
    client, path, exif = api.app.test_client(), f"{url(create(api))}/photo", Image.Exif()
    exif[ExifTags.Base.Orientation], exif[ExifTags.Base.Artist] = 6, "Marie"
    file = image_file((1600, 1200), "JPEG", exif=exif)
    assert client.put(path, data=file, content_type="image/jpeg").json["photo_id"]
    for wrong in (b"", b"<svg/>", file[:2000], image_file((6000, 6000), "PNG", "1")):
        assert client.put(path, data=wrong).status_code == 400
    stored = client.get(path).data
    assert (Image.open(BytesIO(stored)).size, b"Marie" in stored) == ((600, 800), False)
    assert (client.delete(path).status_code, client.get(path).status_code) == (204, 404)


@pytest.mark.usefixtures("after_set_up")
def test_a_new_cost_changes_neither_margins_nor_the_value_of_the_stock(api, travel):
    category = code()
    cheese, unknown = create(api, 2000, unit="g", cost=20, category=category), create(api, 5, category=category)
    sale = api.sell(one(cheese, quantity=750, unit="g"), one(unknown))
    with travel.by(days=1):  # on the stock's first day, it would correct the first cost
        api.call("PATCH", url(cheese), cost=30)
    api.on(sale, "returns", items=[one(cheese, quantity=250)])
    margins = {line["name"]: line for line in api.call("GET", "/orders/reports/margins?by=category")["margins"]}
    assert pick(margins[category], "revenue costed_revenue cost margin percent") == (
        "48.00",
        "16.00",
        "10.00",
        "6.00",
        37.5,
    )
    values = {line["category"]: line for line in api.call("GET", "/stocks/reports/value")["categories"]}
    assert pick(values[category], "products without_cost at_cost at_price") == (2, 1, "30.00", "176.00")
    sums = sales_totals.total_order(lifecycle.get(UUID(sale["order_id"])), clocks.now())
    assert list(sums["time"].values()) == [sales_totals.Sold(1, 2, 480_000, costed_revenue=160_000, cost=100_000)]
    assert all(sales_totals.decode(sales_totals.encode(tally)) == tally for tally in sums.values())


@pytest.mark.parametrize("role", ["clerk", "manager"])
def test_only_a_manager_sees_a_cost(api, monkeypatch, role):
    product = create(api, 5)
    batch = api.call("POST", "/batches/products", lines=[{"sku": product["sku"], "cost": "917.31"}], status=207)
    order = f"/orders/{api.sell(one(product))['order_id']}"
    # A real key would lock the other tests out of the shared keyspace.
    monkeypatch.setattr(AccessKeys, "are_needed", property(lambda _: True, lambda *_: None), raising=False)
    monkeypatch.setattr(access, "_identify", lambda _: Caller("Marie", role, uuid4()))
    with_cost = {
        url(product),
        f"/products?sku={product['sku']}",
        order,
        f"/batches/{batch['batch_id']}",
        "/orders/reports/margins",
    }
    without = {f"{order}/receipt", f"{order}/receipt.html", f"/changes?id={product['product_id']}"}
    listed = {"/orders?limit=5"}  # whole orders, but a table with the released columns
    get = partial(copy_context().run, api.app.test_client().get)
    for kind, expected in (("application/json", with_cost | listed), ("text/csv", with_cost)):
        shown = {path for path in with_cost | listed | without if "917.31" in get(path, headers={"Accept": kind}).text}
        assert shown == (expected if role == "manager" else set())


def test_an_order_has_up_to_1500_lines(api):
    items = [one(create(api, 500)) for _ in range(3)] * 500
    sale = api.sell(*items)
    assert (sale["total"], stock_of(items[0])) == ("48000.00", (0, 0))
    assert api.on(sale, verb="GET")["lines"] == sale["lines"]
    assert api.on(sale, "returns", items=items[:2])["refunded"] == "64.00"
    assert len(api.call("GET", f"/orders?search={sale['number']}")["orders"][0]["lines"]) == 1500


def test_history_keeps_its_dates_and_numbers_and_touches_neither_stock_nor_takings(api):
    cheese, number, day = create(api, 900, unit="g"), code(), "2008-06-26"
    sold = [{"sku": cheese["sku"], "quantity": 0.25, "unit_price": 40}, {"sku": code(), "quantity": 3, "unit_price": 2}]
    sale = {"number": number, "sold_at": f"{day}T12:00Z", "items": sold}
    credit = sale | {"number": f"C{number}", "items": [sold[1] | {"quantity": -1}]}

    def send(*lines):
        batch = api.call("POST", "/batches/history", lines=lines, status=207)
        return batch["batch_id"], [line["outcome"] for line in batch["lines"]]

    def revenue():
        return [one["revenue"] for one in api.call("GET", f"/orders/reports/sales-by-day?from={day}&to={day}")["days"]]

    batch_id, _ = send(sale, credit)
    assert send(sale, credit | {"items": sold})[1] == ["unchanged", "refused"]
    [order] = api.call("GET", f"/orders?search={number.lower()}")["orders"]
    assert pick(order, "number created_at total") == (number, f"{day}T12:00:00.000Z", "16.00")
    assert (revenue(), stock_of(cheese)) == (["14.00"], (900, 0))
    assert api.call("GET", f"/orders/reports/takings?day={day}")["methods"] == []
    api.on(order, "returns", items=[one(cheese)], status=409)
    api.call("DELETE", f"/batches/{batch_id}", status=207)
    assert revenue() == []
    assert (send(sale)[1], revenue()) == (["created"], ["16.00"])


def test_a_product_that_a_colleague_retires_during_its_restoration_is_not_called_unknown(api, monkeypatch):
    product, find = create(api), product_rows.find

    def find_and_retire(product_id, **options):
        monkeypatch.setattr(product_rows, "find", find)
        found = find(product_id, **options)
        products.retire(product_id, None)
        return found

    monkeypatch.setattr(product_rows, "find", find_and_retire)
    assert api.call("POST", f"{url(product)}/restoration")["sku"] == product["sku"]
    api.call("GET", url(product), status=404)


@pytest.mark.parametrize("is_sku_taken", [False, True])
@pytest.mark.parametrize("field", ["barcode", "barcodes"])
def test_a_barcode_is_refused_only_for_a_product_that_exists_though_its_creation_crashed(
    api, monkeypatch, field, is_sku_taken
):
    other, barcode, sku, acquire = create(api), code(), code(), claims.acquire

    def crash_at_the_sku(kind, *arguments):
        if kind == products.PRODUCTS.unique[-1].kind:
            raise DatabaseUnavailable("The server died.")
        return acquire(kind, *arguments)

    with monkeypatch.context() as crashing:
        crashing.setattr(claims, "acquire", crash_at_the_sku)
        assert api.send("POST", "/products", sku=sku, name="Brie", price=1, barcode=barcode).status_code >= 500
    change = {field: barcode if field == "barcode" else [barcode]}
    if is_sku_taken:
        create(api, sku=sku)
        assert change.items() <= api.call("PATCH", url(other), **change).items()
    else:
        holder = api.call("PATCH", url(other), **change, status=409)
        assert api.call("GET", url(holder))["sku"] == sku
