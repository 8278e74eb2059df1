"""One caller's idempotency key is never a replay for another, and stored keys survive an upgrade."""

from concurrent.futures import ThreadPoolExecutor
from uuid import uuid4

import pytest

from store_manager.app import create_app
from store_manager.errors import FieldError
from store_manager.http import requests
from store_manager.http.operations import REPLAYED
from store_manager.services.money import card_bookings
from tests.support.shop import shops
from tests.support.shop.owners import sign_in

pytestmark = pytest.mark.quick

ID = "0f8fad5b-d9cb-469f-a165-70867728950e"
ITEM = {"product_id": ID, "quantity": 2}


@pytest.fixture(scope="module")
def tills(settings, database):
    """Two tills, and the first one again with a new access key."""
    return sign_in(create_app(settings, database), "till 1", "till 2", "Till 1")


def new_request(kind, key=None):
    product_id = str(shops.new_product(5).product_id)
    item, found = {"product_id": product_id, "quantity": 1}, {"delta": 1, "reason": "FOUND"}
    path, body = {
        "order": ("/orders", {"items": [item]}),
        "product": ("/products", {"sku": shops.new_key(), "name": "Lamp", "price": 1}),
        "count": ("/stocks", item),
        "adjustment": (f"/stocks/{product_id}/adjustments", found),
        "batch": ("/batches/adjustments", {"lines": [{"product_id": product_id, **found}]}),
    }[kind]
    return {"path": path, "json": body, "headers": {"Idempotency-Key": key or f"sale-{uuid4().hex[:12]}"}}


KINDS = pytest.mark.parametrize("kind", ["order", "product", "count", "adjustment", "batch"])


@KINDS
def test_a_receipt_number_is_replayed_only_for_its_caller(tills, kind):
    request = new_request(kind)
    first, other, again = (till.post(**request) for till in tills)
    assert (other.status_code, other.json.get("code")) == (422, "IDEMPOTENCY_KEY_REUSED")
    assert "Another caller" in other.json["detail"]
    assert (again.json, again.headers[REPLAYED]) == (first.json, "true")


def test_the_hand_over_of_a_whole_order_is_replayed_only_for_its_caller(tills):
    order = tills[0].post(**new_request("order")).location
    tills[0].post(f"{order}/payment")
    responses = [till.post(f"{order}/fulfilment", headers={"Idempotency-Key": "1001"}) for till in tills]
    assert [response.status_code for response in responses] == [200, 422, 200]


@pytest.mark.parametrize("kind", ["void", "write-off"])
def test_money_that_is_given_up_is_replayed_only_for_its_caller(tills, kind):
    if kind == "void":
        card = tills[0].post("/gift-cards").json
        sale = {"gift_cards": [{"code": card["code"], "amount": "9.00"}], "payments": [{"method": "CARD"}]}
        tills[0].post("/sales", json=sale)
        path, body = f"/gift-cards/{card['card_id']}/voids", {}
    else:
        user_id = str(shops.new_user().user_id)
        tills[0].put(f"/users/{user_id}/account", json={"limit": "1000.00"})
        sale = new_request("order")["json"] | {"user_id": user_id, "payments": [{"method": "STORE_ACCOUNT"}]}
        tills[0].post("/sales", json=sale)
        path, body = f"/users/{user_id}/account/write-offs", {"amount": "0.01"}
    first, other, again = (till.post(path, json=body, headers={"Idempotency-Key": "1001"}) for till in tills)
    assert (other.status_code, other.json.get("code")) == (422, "IDEMPOTENCY_KEY_REUSED")
    assert REPLAYED not in other.headers
    assert (again.json, again.headers[REPLAYED]) == (first.json, "true")


def test_of_two_voids_with_one_key_at_once_the_later_is_refused(tills, monkeypatch):
    card = tills[0].post("/gift-cards").json
    sale = {"gift_cards": [{"code": card["code"], "amount": "9.00"}], "payments": [{"method": "CARD"}]}
    tills[0].post("/sales", json=sale)
    void = {"path": f"/gift-cards/{card['card_id']}/voids", "json": {}, "headers": {"Idempotency-Key": "1001"}}

    def let_a_colleague_come_first(*arguments, **values):
        monkeypatch.undo()
        with ThreadPoolExecutor() as pool:
            assert pool.submit(tills[1].post, **void).result().json["balance"] == "0.00"
        return card_bookings.apply_and_book(*arguments, **values)

    monkeypatch.setattr(card_bookings, "apply_and_book", let_a_colleague_come_first)
    assert tills[0].post(**void).json.get("code") == "IDEMPOTENCY_KEY_REUSED"


def test_a_colleague_can_send_a_waiting_sale_again_under_its_uuid(tills):
    request = new_request("order", str(uuid4()))
    assert len({till.post(**request).json["order_id"] for till in tills}) == 1


@KINDS
def test_a_key_that_was_stored_without_its_caller_is_replayed(tills, monkeypatch, kind):
    request = new_request(kind)
    with monkeypatch.context() as released:
        released.setattr(requests, "owner_of", lambda *_: "")
        first = tills[0].post(**request)
    again = tills[2].post(**request)
    assert (again.json, again.headers[REPLAYED]) == (first.json, "true")
    if kind in ("order", "batch"):  # their rows name the first caller
        assert tills[1].post(**request).status_code == 422


@pytest.mark.parametrize(
    ("path", "body", "stored"),
    [
        ("/products", {"sku": "A", "name": "Café", "price": 9.5}, "29c6d54e f3b9165c"),
        ("/users", {"name": "Ada", "email": "ada@example.ca"}, "8a89d624 fedb2672"),
        ("/stocks", ITEM, "bc428802 2601984a"),
        (f"/stocks/{ID}/adjustments", {"delta": 2, "reason": "FOUND"}, "b1c927f7 069a4a21"),
        ("/orders", {"user_id": ID, "items": [ITEM]}, "c2016011 c10cf16e"),
        ("/orders", {"note": "x", "items": [ITEM | {"unit_price": 6}]}, "c2016011 8584ac90"),
        (f"/orders/{ID}/payment", {"method": "CASH", "reference": "7"}, "ce3f4861 8f8fa2b9"),
        (f"/orders/{ID}/returns", {"items": [ITEM], "refund": 4}, "131c2847 5b58fdca"),
    ],
)
def test_a_request_has_the_id_and_digest_that_released_versions_stored(tills, monkeypatch, path, body, stored):
    read_key, found = requests.read_key, []

    def read_and_refuse(body, errors):
        found.append(read_key(body, errors))
        errors.append(FieldError("body", "is not carried out in this test"))

    monkeypatch.setattr(requests, "read_key", read_and_refuse)
    tills[0].post(path, json=body, headers={"Idempotency-Key": "1001"})
    assert [f"{key.resource_id.hex[:8]} {key.body_digest[:8]}" for key in found] == [stored]
