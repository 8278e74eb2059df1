"""Kits: what is refused, how a caller sells one, and what its receipts and returns say."""

from decimal import Decimal
from uuid import uuid4

import pytest

from store_manager.controllers.shop.barcode_images import draw_for_label
from store_manager.services.catalogue import kit_barcodes
from store_manager.services.shop import kits
from tests.support.shop import sale_items
from tests.support.shop.locations import NORTH, chain_of_shops
from tests.support.shop.promotions import give_barcode_unchecked, new_item
from tests.support.shop.sale_items import CARD, one, pick, stock_of

pytestmark = pytest.mark.usefixtures("till")


def new_barcode():
    return f"4{uuid4().int % 10**11:011}"


def kit_of(*items, **values):
    parts = [{"count": item["quantity"], "products": [item["product_id"]]} for item in items]
    return {"name": "Hamper", "kind": "group", "price": "20.00", "barcode": new_barcode(), "parts": parts} | values


def refusal_of(response):
    assert response.status_code == 400, response.json
    return pick(response.json["errors"][0], "param message")


def sell(api, items):
    return api.call("POST", "/sales", items=items, apply_promotions=True, payments=[CARD])


def receipt_of(api, sale):
    return api.send("GET", f"/orders/{sale['order_id']}/receipt.html").text


def test_a_scanned_kit_is_sold_before_other_offers_and_its_refunds_restock_its_parts_and_add_up(api):
    tea, mug = sale_items.new_item("4.99", 2), sale_items.new_item("13.37")
    api.call("POST", "/promotions", name="Tenth", kind="each", percent=10)
    api.call("POST", "/promotions", **kit_of(one(tea), mug, name="Tea for one", price="17.00"))
    kit = api.call("POST", "/promotions", **kit_of(tea, mug, price="19.99"))

    [found] = api.call("GET", f"/promotions?barcode=0{kit['barcode']}")["promotions"]
    assert found == kit
    assert api.call("GET", f"/promotions?barcode={new_barcode()}")["promotions"] == []
    assert "kit Hamper" in api.call("GET", f"/products/scan?code={kit['barcode']}", status=404)["detail"]
    label = api.app.test_client().get(f"/promotions/{kit['promotion_id']}/barcode.svg")
    assert label.text == draw_for_label(kit["barcode"])

    sale = sell(api, [{"product_id": part["products"][0], "quantity": 2 * part["count"]} for part in found["parts"]])
    assert [pick(saving, "name amount") for saving in sale["promotions"]] == [("Hamper", "6.72")]  # 2 * (23.35 - 19.99)
    assert "Hamper" in receipt_of(api, sale)
    assert (stock_of(tea), stock_of(mug)) == ((46, 0), (48, 0))
    api.on(sale, "returns", items=[one(tea), mug])
    returned = api.on(sale, "returns", items=[tea | {"quantity": 3}, mug])
    assert returned["refunded"] == sale["total"]
    assert (stock_of(tea), stock_of(mug)) == ((50, 0), (50, 0))


def test_a_kit_never_costs_more_than_its_parts_and_is_named_even_without_a_saving(api):
    jam, box = new_item("6.35", 3), new_item("0.95")
    assert refusal_of(api.send("POST", "/promotions", **kit_of(jam))) == (
        "price",
        "is more than the parts cost together (19.05): add a product for the packaging",
    )
    url = f"/promotions/{api.call('POST', '/promotions', **kit_of(jam, box))['promotion_id']}"
    sale = sell(api, [jam, box])
    assert sale["discount"] == "0.00"
    assert "Hamper" in receipt_of(api, sale)
    assert "Hamper" not in receipt_of(api, sell(api, [jam]))

    tenth = api.call("POST", "/promotions", name="Tenth", kind="each", percent=10)
    reduced = sell(api, [jam, box])
    assert [pick(saving, "name amount") for saving in reduced["promotions"]] == [("Hamper", "0.00"), ("Tenth", "2.00")]
    assert "Hamper" in receipt_of(api, reduced)
    api.send("DELETE", f"/promotions/{tenth['promotion_id']}")

    api.call("PATCH", f"/products/{jam['product_id']}", price="5.00")
    cheaper = sell(api, [jam, box])
    assert sum(Decimal(line["total"]) for line in cheaper["lines"]) == Decimal("15.95")
    assert [pick(saving, "name amount") for saving in cheaper["promotions"]] == [("Hamper", "0.00")]
    assert refusal_of(api.send("PATCH", url, price="19.00"))[0] == "price"
    api.send("DELETE", f"/products/{box['product_id']}")
    assert api.call("PATCH", url, name="Old hamper")["name"] == "Old hamper"


def test_a_kit_is_compared_with_the_prices_of_each_of_its_locations(api):
    with chain_of_shops():
        jam = new_item("7.00", 3)
        api.call("PATCH", f"/products/{jam['product_id']}", prices={NORTH: "6.50"})
        assert f"at {NORTH} (19.50)" in refusal_of(api.send("POST", "/promotions", **kit_of(jam)))[1]
        assert api.call("POST", "/promotions", **kit_of(jam, locations=["main"]))["locations"] == ["main"]


def test_a_kit_has_one_product_of_fixed_pieces_in_each_part(api):
    jam, cheese = new_item("30.00"), new_item("30.00", unit="g")
    for values, param in (
        (kit_of(jam, jam), "parts[1]"),
        (kit_of(jam, cheese), "parts[1]"),
        (kit_of(parts=[{"count": 1, "categories": ["Tea"]}]), "parts[0]"),
        (kit_of(jam, code="GIFT"), "code"),
        (kit_of(jam, price=None, percent=10, discounted=1), "barcode"),
    ):
        assert refusal_of(api.send("POST", "/promotions", **values))[0] == param


def test_a_barcode_belongs_to_a_product_or_to_one_kit(api):
    barcode = new_barcode()
    jam, old = new_item("30.00"), new_item(barcode=barcode)
    taken = api.send("POST", "/promotions", **kit_of(jam, barcode=f"0{barcode}")).json
    assert pick(taken, "code product_id") == ("BARCODE_TAKEN", old["product_id"])

    api.send("DELETE", f"/products/{old['product_id']}")
    kit = api.call("POST", "/promotions", **kit_of(jam, barcode=barcode))
    message = "is the barcode of the kit Hamper"
    new = {"sku": str(uuid4()), "name": "Twin", "price": "1.00"}
    for response, param in (
        (api.send("POST", "/promotions", **kit_of(jam, barcode=barcode)), "barcode"),
        (api.send("POST", "/products", **new, barcode=barcode), "barcode"),
        (api.send("POST", "/products", **new | {"sku": barcode}), "sku"),
        (api.send("PATCH", f"/products/{jam['product_id']}", barcodes=[f"0{barcode}"]), "barcodes"),
        (api.send("POST", f"/products/{old['product_id']}/restoration"), "barcode"),
    ):
        assert refusal_of(response) == (param, message)
    assert message in api.send("POST", "/batches/products", lines=[new | {"barcode": barcode}]).text
    assert api.call("GET", f"/products?sku={new['sku']}")["products"] == []

    api.call("POST", "/promotions", **kit_of(jam, barcode="2987654000007"))
    assert refusal_of(api.send("POST", "/products", **new, unit="g", scale_code="2987654")) == ("scale_code", message)
    former = api.call("GET", f"/products/{jam['product_id']}")["sku"]
    api.call("PATCH", f"/products/{jam['product_id']}", sku=str(uuid4()))
    api.call("POST", "/promotions", **kit_of(jam, barcode=former))
    assert "kit Hamper" in api.call("GET", f"/products/scan?code={former}", status=404)["detail"]

    favourites = [kit["promotion_id"]]
    assert api.call("PUT", "/shop/favourites", favourites=favourites)["favourites"] == favourites


def test_a_kit_has_ended_while_a_part_or_the_base_of_a_pack_is_archived_and_an_open_order_keeps_it(api):
    jam, can = new_item("30.00"), sale_items.new_item("2.00")
    pack = api.call(
        "POST", "/products", sku=str(uuid4()), name="Six", price="9.00", pack_of=can["product_id"], pack_units=6
    )
    six = {"product_id": pack["product_id"], "quantity": 1}
    kit = api.call("POST", "/promotions", **kit_of(jam, six))
    order = api.place(jam, six, apply_promotions=True)

    def statuses():
        [listed] = api.call("GET", f"/promotions?barcode={kit['barcode']}")["promotions"]
        return {listed["status"], api.call("GET", f"/promotions/{kit['promotion_id']}")["status"]}

    for part in (jam, can):
        api.send("DELETE", f"/products/{part['product_id']}")
        assert statuses() == {"ENDED"}
        assert api.on(order, "items", "PUT", items=[jam, six, new_item()])["discount"] == "19.00"
        api.call("POST", f"/products/{part['product_id']}/restoration")
        assert statuses() == {"RUNNING"}


def new_twin(barcode, field):
    code = [barcode] if field == "barcodes" else barcode
    return {"sku": str(uuid4()), "name": "Twin", "price": "1.00"} | {field: code}


@pytest.mark.parametrize("field", ["barcode", "barcodes", "sku"])
def test_a_server_that_has_not_heard_of_a_kit_gives_no_product_its_barcode(api, monkeypatch, field):
    jam = new_item("30.00")
    kit = api.call("POST", "/promotions", **kit_of(jam))
    twin = new_twin(kit["barcode"], field)
    monkeypatch.setattr(kits, "require_unused_codes", lambda *_: None)

    for method, url, body in (
        ("POST", "/products", twin),
        ("PATCH", f"/products/{jam['product_id']}", {field: twin[field]}),
    ):
        assert "belongs to a kit" in api.call(method, url, status=409, **body)["detail"]
    [line] = api.post("/batches/products", {"lines": [twin]})["lines"]
    assert (line["outcome"], "belongs to a kit" in line["problem"]["detail"]) == ("refused", True)

    api.send("DELETE", f"/promotions/{kit['promotion_id']}")
    assert api.send("POST", "/products", **twin).status_code == 201


@pytest.mark.parametrize("is_claimed", [False, True])
def test_a_kit_is_refused_if_a_product_takes_its_barcode_while_it_is_being_saved(api, monkeypatch, is_claimed):
    kit, claim = kit_of(new_item("30.00")), kit_barcodes.claim

    def claim_beside_a_colleague(barcode, settings):
        if is_claimed:
            claim(barcode, settings)
        new_item(barcode=barcode)
        if not is_claimed:
            claim(barcode, settings)

    monkeypatch.setattr(kit_barcodes, "claim", claim_beside_a_colleague)
    assert api.send("POST", "/promotions", **kit).json["code"] == "BARCODE_TAKEN"
    assert api.call("GET", f"/promotions?barcode={kit['barcode']}")["promotions"] == []


def test_a_kit_that_an_older_version_gave_a_products_barcode_names_that_product_and_both_still_work(api):
    barcode = new_barcode()
    jam, twin = new_item("30.00"), new_item(barcode=barcode)
    kit = api.call("POST", "/promotions", **kit_of(jam))
    url = f"/promotions/{kit['promotion_id']}"
    assert kit["hidden_by"] is None
    give_barcode_unchecked(barcode)

    assert api.call("PATCH", url, name="Basket")["hidden_by"] == twin["product_id"]
    api.call("PATCH", f"/products/{twin['product_id']}", price="2.00", barcode=barcode)
    assert api.call("GET", f"/products/scan?code={barcode}")["product"]["product_id"] == twin["product_id"]
    assert sell(api, [jam])["discount"] == "10.00"
    api.call("PATCH", f"/products/{twin['product_id']}", barcode=new_barcode())
    assert api.call("GET", url)["hidden_by"] is None
