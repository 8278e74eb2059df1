"""Only a till's own store carries out its requests. The id after a restore is in `test_till_records.py`."""

from datetime import timedelta
from uuid import uuid4

from store_manager.dao import metadata as metadata_rows
from tests.support.shop import shops
from tests.support.shop.staff import Team, reopen


def offline_sale(product_id):
    sold_at = metadata_rows.find_creation_time() - timedelta(hours=1)
    item = {"product_id": str(product_id), "quantity": 1, "unit_price": "4.00"}
    return {"items": [item], "payments": [{"method": "CASH"}], "sold_at": f"{sold_at.isoformat()}Z"}


def test_a_sale_is_booked_only_by_the_store_that_it_names(app):
    client, product = app.test_client(), shops.new_product(5)
    own_id = client.get("/session", headers={"Store-Id": "*"}).headers["Store-Id"]
    sale, key = offline_sale(product.product_id), {"Idempotency-Key": str(uuid4())}
    refused = client.post("/sales", json=sale, headers=key | {"Store-Id": str(uuid4())})
    assert (refused.status_code, refused.json["code"], refused.headers["Store-Id"]) == (409, "WRONG_STORE", own_id)
    assert client.get(f"/stocks/{product.product_id}").json["quantity"] == 5
    assert client.post("/sales", json=sale, headers=key | {"Store-Id": own_id}).status_code == 201


def test_another_store_with_keys_says_so_instead_of_signing_the_till_out(app):
    Team(app)
    try:
        assert app.test_client().get("/shop", headers={"Store-Id": str(uuid4())}).json["code"] == "WRONG_STORE"
    finally:
        reopen(app)


def test_a_till_of_version_1_1_sells_at_its_own_store_but_not_at_a_newer_one_without_its_products(app):
    client, as_till = app.test_client(), {"Till-Records": "true"}
    assert client.post("/sales", json=offline_sale(shops.new_product(5).product_id), headers=as_till).status_code == 201
    assert client.post("/sales", json=offline_sale(uuid4()), headers=as_till).json["code"] == "WRONG_STORE"
    assert client.post("/sales", json=offline_sale(uuid4())).status_code == 201
