"""Packs have their own price, and take their units from the stock of a base product."""

from uuid import uuid4

import pytest

from store_manager import clocks
from tests.support.shop.locations import limit_caller
from tests.support.shop.promotions import remove_promotions
from tests.support.shop.sale_items import CARD
from tests.support.shop.tills import configured_shop, pick

pytestmark = pytest.mark.usefixtures("database")


def create(api, status=None, **values):
    return api.call("POST", "/products", status, **{"sku": uuid4().hex, "name": "Can", "price": "2.00"} | values)


@pytest.fixture
def can(api):
    """30 cans at 2.00, which cost 0.50 each."""
    product = create(api, name=f"Can {uuid4().hex}", cost="0.50")
    api.call("POST", "/stocks", product_id=product["product_id"], quantity=30)
    return product


def pack_of(api, base, status=None, **values):
    own = {"name": "Six-pack", "price": "9.99", "pack_of": base["product_id"], "pack_units": 6}
    return create(api, status, **own | values)


@pytest.fixture
def pack(api, can):
    return pack_of(api, can)


def item(product, quantity=1, **more):
    return {"product_id": product["product_id"], "quantity": quantity, **more}


def available(api, product):
    return api.get(f"/stocks/{product['product_id']}")["available"]


def lines_of(order, names="product_id quantity"):
    return [pick(line, names) for line in order["lines"]]


def offline(*items, **more):
    sold_at = clocks.now().isoformat(timespec="milliseconds") + "Z"
    return {"items": items, "payments": [CARD], "sold_at": sold_at, **more}


def test_packs_and_cans_share_a_stock_and_are_shown_as_they_were_sold(api, can, pack):
    sale = api.sell(item(pack, 2), item(can))
    assert sale["total"] == "21.98"
    assert lines_of(sale, "product_id name quantity handed_over unit_price unit_cost") == [
        [pack["product_id"], "Six-pack", 2, 2, "9.99", "3.00"],
        [can["product_id"], can["name"], 1, 1, "2.00", "0.50"],
    ]
    assert available(api, can) == 17
    assert "2 × " in api.request("GET", f"/orders/{sale['order_id']}/receipt.html").text  # noqa: RUF001
    assert lines_of(api.on(sale, "receipt", "GET"), "quantity unit_price") == [[2, "9.99"], [1, "2.00"]]
    stocks = api.post("/catalogue/availability", {"product_ids": [pack["product_id"]]})["stocks"]
    assert {one["product_id"]: one["available"] for one in stocks} == {pack["product_id"]: 2, can["product_id"]: 17}


def test_packs_and_cans_together_never_exceed_the_stock(api, can, pack):
    refusal = api.sell(item(pack, 5), item(can), status=409)
    assert lines_of(refusal, "product_id requested available") == [[can["product_id"], 31, 30]] * 2
    assert available(api, can) == 30


def test_a_return_names_the_pack_and_restocks_its_units(api, can, pack):
    sale = api.sell(item(can), item(pack, 2))
    api.on(sale, "returns", items=[item(can, 14)], status=409)
    returned = api.on(sale, "returns", items=[item(pack)])
    assert pick(returned["returns"][0]["items"][0], "product_id quantity refund") == [pack["product_id"], 1, "9.99"]
    assert lines_of(returned, "returned") == [[0], [1]]
    api.on(sale, "returns", items=[item(pack, 2)], status=409)
    assert available(api, can) == 23


def test_single_units_of_a_pack_come_back_for_their_part_of_its_price(api, can, pack):
    sale = api.sell(item(pack, 2), item(can))
    returned = api.on(sale, "returns", items=[item(can, 2)])
    assert [pick(one, "line product_id quantity refund") for one in returned["returns"][0]["items"]] == [
        [1, can["product_id"], 1, "2.00"],
        [0, can["product_id"], 1, "1.67"],
    ]
    assert lines_of(returned, "returned returned_units") == [[1, 1], [1, 1]]
    receipt = api.get(f"/orders/{sale['order_id']}/receipt?entry=2")
    assert [can["name"], 1, "1.67"] in lines_of(receipt, "name quantity unit_price")
    api.on(sale, "returns", items=[item(pack, 2)], status=409)
    returned = api.on(sale, "returns", items=[item(can, 5), item(pack)])
    assert (returned["refunded"], available(api, can)) == (sale["total"], 30)


def test_a_pack_is_exchanged_and_returned_without_a_receipt(api, can, pack):
    sale = api.sell(item(pack))
    api.on(sale, "exchanges", returned=[item(pack)], items=[item(can, 2)])
    assert available(api, can) == 28
    returned = api.call("POST", "/returns", items=[item(pack, 2)], method="CARD")
    assert (returned["refunded"], lines_of(returned, "returned")) == ("19.98", [[2]])
    assert available(api, can) == 40


def test_an_order_of_packs_is_changed_handed_over_given_up_and_repeated(api, can, pack):
    order = api.place(item(can, 2), item(pack))
    assert api.on(order, "items", "PUT", items=[item(pack, 6)], status=409)["lines"][0]["requested"] == 36
    order = api.on(order, "items", "PUT", items=[item(pack, 3), item(can)])
    assert (order["total"], available(api, can)) == ("31.97", 11)
    api.on(order, "payment", method="CARD")
    assert lines_of(api.on(order, "fulfilment", items=[item(pack)]), "handed_over") == [[0], [1]]
    assert lines_of(api.on(order, "cancellations"), "given_up") == [[1], [2]]
    assert available(api, can) == 24
    assert lines_of(api.on(order, "repeat")) == lines_of(order)


def test_an_offline_sale_of_packs_is_booked_once_and_beyond_the_stock(api, can, pack):
    key, two = uuid4().hex, item(pack, 2, unit_price="9.99")
    assert api.sell(two, key=key)["order_id"] == api.call("POST", "/sales", key=key, **offline(two))["order_id"]
    first = api.call("POST", "/sales", **offline(item(pack, 4, unit_price="9.99"), expected_total="39.96"))
    assert [pick(flag, "kind expected actual") for flag in first["flags"]] == [["STOCK", "18", "24"]]
    assert available(api, can) == 0


def test_a_retired_base_stops_its_packs(api, can, pack):
    api.request("DELETE", f"/products/{can['product_id']}")
    assert api.sell(item(pack), status=422)["code"] == "REFERENCE_INVALID"
    assert api.post("/catalogue/availability", {"product_ids": [pack["product_id"]]})["retired"] == [pack["product_id"]]
    assert "PRODUCT" in [flag["kind"] for flag in api.call("POST", "/sales", **offline(item(pack)))["flags"]]


@pytest.mark.parametrize("included", [False, True])
def test_a_pack_has_the_taxes_of_its_base(api, can, pack, included):
    with configured_shop(prices_include_tax=included):
        single = create(api, price="9.99", tracked=False)
        assert pick(api.sell(item(pack, 2)), "total taxes") == pick(api.sell(item(single, 2)), "total taxes")
        api.call("PATCH", f"/products/{can['product_id']}", tax_class="zero")
        assert not any(float(tax["amount"]) for tax in api.sell(item(pack))["taxes"])
        api.call("PATCH", f"/products/{can['product_id']}", tax_class=None)


def test_values_that_do_not_fit_a_pack_are_refused(api, can, pack):
    for name, value in {
        "pack_of": pack["product_id"],
        "pack_units": None,
        "open_price": True,
        "tracked": True,
        "cost": "1.00",
    }.items():
        assert f"`{name}`" in pack_of(api, can, 400, **{name: value})["detail"]
    pack_of(api, create(api, unit="g"), 400)
    api.call("PATCH", f"/products/{pack['product_id']}", 400, pack_units=4)


def test_a_count_of_a_pack_is_refused_with_the_sku_of_its_base(api, can, pack):
    refusal = api.call("PUT", f"/stocks/{pack['product_id']}", 404, quantity=2)
    assert can["sku"] in refusal["detail"]
    assert can["product_id"] in str(api.call("POST", "/stocks", 422, **item(pack)))
    [line] = api.post("/batches/counts", {"lines": [{"sku": pack["sku"], "quantity": 2}]})["lines"]
    assert can["sku"] in line["problem"]["detail"]


def test_a_promotion_counts_packs_and_leaves_out_those_of_a_promoted_can(api, can, pack):
    try:
        api.call("POST", "/promotions", name="Half", kind="each", products=[can["product_id"]], percent=50)
        parts = [{"count": 3, "products": [pack["product_id"]]}]
        api.call("POST", "/promotions", name="3 for 2", kind="group", parts=parts, percent=100, discounted=1)
        assert api.sell(item(pack, 2), apply_promotions=True)["total"] == "19.98"
        assert api.sell(item(pack, 3), apply_promotions=True)["total"] == "19.98"
        assert available(api, can) == 0
    finally:
        remove_promotions()


def test_reports_count_packs_as_units_of_their_base(api, can, pack):
    api.on(api.sell(item(pack, 3)), "returns", items=[item(pack)])
    api.sell(item(can))
    margins = {one["name"]: one for one in api.get("/orders/reports/margins")["margins"]}
    assert pick(margins[can["name"]], "revenue cost") == ["21.98", "6.50"]
    assert pack["name"] not in margins
    report = api.get(f"/stocks/reports/roll-forward?product_id={can['product_id']}")
    assert pick(report, "cost_of_sales closing") == ["-6.50", "8.50"]


def test_an_imported_sale_of_packs_is_shown_in_packs(api, can, pack):
    sold = {"sku": pack["sku"], "quantity": 2, "unit_price": "9.00"}
    past = {"number": uuid4().hex[:12], "sold_at": "2008-06-26T12:00Z", "items": [sold]}
    api.post("/batches/history", {"lines": [past]})
    [order] = api.get(f"/orders?search={past['number']}")["orders"]
    assert lines_of(order, "product_id quantity total") == [[pack["product_id"], 2, "18.00"]]
    assert available(api, can) == 30


def test_a_pack_has_its_price_and_takes_its_units_at_another_location(api, can):
    with configured_shop():
        api.call("POST", "/stocks?location=north", **item(can, 7))
        pack = pack_of(api, can, prices={"north": "11.00"})
        assert api.sell(item(pack), location="north")["lines"][0]["total"] == "11.00"
        api.sell(item(pack), location="north", status=409)
        assert available(api, can) == 30


def test_the_manager_of_one_branch_creates_no_pack_because_it_prices_the_goods_of_all(api, can, monkeypatch):
    with configured_shop(), monkeypatch.context() as patch:
        limit_caller(patch, "north")
        pack_of(api, can, 403, price="0.01")


def test_a_pack_is_created_by_a_batch(api, can):
    line = {"sku": uuid4().hex, "name": "Case", "price": "30.00", "pack_of": can["product_id"], "pack_units": 24}
    for outcome in ("created", "unchanged"):
        assert api.post("/batches/products", {"lines": [line]})["lines"][0]["outcome"] == outcome
    api.sell(item(api.get(f"/products?sku={line['sku']}")["products"][0]))
    assert available(api, can) == 6
