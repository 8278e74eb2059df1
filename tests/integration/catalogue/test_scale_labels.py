"""What the server reads in the labels of scales. `tests/js/till-scale-labels.test.js` gives the till the same ones."""

import json
from pathlib import Path

import pytest

from store_manager.app import create_app
from store_manager.services.shop import shop
from tests.support.shop.tills import TillClient

EXAMPLES = json.loads((Path(__file__).parents[2] / "support/scale_labels.json").read_text(encoding="utf-8"))
USUAL = {"scale_label_layout": "FIVE_DIGITS", "scale_label_value": "QUANTITY"}


@pytest.fixture(scope="module")
def api(settings, database):
    api = TillClient(create_app(settings, database))
    for values in EXAMPLES["products"]:
        api.call("POST", "/products", **values)
    return api


@pytest.fixture(autouse=True)
def _usual_labels_afterwards(api):  # noqa: ARG001 - connects the DAOs
    yield
    shop.change(USUAL)


@pytest.mark.parametrize("example", EXAMPLES["shops"], ids=lambda example: example["about"])
def test_a_label_means_what_the_settings_say(api, example):
    api.call("PATCH", "/shop", **USUAL | example["settings"])

    def meaning(code):
        scan = api.app.test_client().get("/products/scan", query_string={"code": code}).json
        read = (scan["product"]["name"], scan["quantity"], scan["unit_price"]) if "product" in scan else ["unknown"]
        return " ".join(str(one) for one in read if one is not None)

    assert {code: meaning(code) for code in example["labels"]} == example["labels"]


def test_a_wrong_verifier_is_named_as_the_cause(api):
    api.call("PATCH", "/shop", scale_label_layout="VERIFIER_AND_FOUR_DIGITS")
    assert "verifier digit" in api.call("GET", "/products/scan?code=2700042003332", status=404)["detail"]


def test_a_label_with_a_price_sells_its_weight_for_that_price(api):
    api.call("PATCH", "/shop", scale_label_value="PRICE")
    scan = api.call("GET", "/products/scan?code=2700042010668")
    item = {"product_id": scan["product"]["product_id"], "quantity": scan["quantity"], "unit": "g"}
    api.call("POST", "/stocks", product_id=item["product_id"], quantity=1000)
    assert api.sell(item)["total"] == "10.66"
    assert api.call("GET", f"/stocks/{item['product_id']}")["quantity"] == 667


@pytest.mark.parametrize(("price", "charged"), [("5.00", "5.00"), ("9.00", "8.00")])
def test_a_sale_price_above_the_price_is_not_charged(api, price, charged):
    sku = f"LOWERED-{price}"
    key = api.call("POST", "/products", sku=sku, name="Lamp", price=10, sale_price=8, tracked=False)["product_id"]
    api.call("PATCH", f"/products/{key}", price=price)
    assert api.sell({"product_id": key, "quantity": 1})["total"] == charged


@pytest.mark.usefixtures("during_upgrade")
def test_a_layout_that_the_previous_release_lacks_waits_for_the_upgrade(api):
    refusal = api.call("PATCH", "/shop", status=409, scale_label_layout="ALWAYS_FIVE_DIGITS")
    assert refusal["code"] == "UPGRADE_UNFINISHED"
