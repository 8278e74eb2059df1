"""Sales without a customer, notes and pick-up times, and orders for again, by the API on the real database."""

from __future__ import annotations

from typing import TYPE_CHECKING, Any
from uuid import uuid4

import pytest

from store_manager.app import create_app
from tests.support.shop import shops

if TYPE_CHECKING:
    from uuid import UUID

    from flask import Flask

    from store_manager.database.connections import Database
    from store_manager.settings import Settings


@pytest.fixture(scope="module")
def store_app(settings: Settings, database: Database) -> Flask:
    return create_app(settings, database)


@pytest.fixture
def client(store_app: Flask) -> Any:
    return store_app.test_client()


def buy(client: Any, product_id: UUID, quantity: int = 1, **values: Any) -> Any:
    response = client.post("/orders", json={"items": [{"product_id": str(product_id), "quantity": quantity}], **values})
    assert response.status_code == 201, response.text
    return response.json


def found(client: Any, **filters: str) -> list[str]:
    return [order["order_id"] for order in client.get("/orders", query_string=filters).json["orders"]]


def test_a_sale_without_a_customer_is_an_order_like_any_other(client: Any, today) -> None:
    product, jane = shops.new_product(5), shops.new_user()
    of_jane = buy(client, product.product_id, user_id=str(jane.user_id))
    client.post(f"/orders/{of_jane['order_id']}/payment")
    order = buy(client, product.product_id, 2)
    assert order["user_id"] is buy(client, product.product_id, user_id=None)["user_id"] is None

    address = f"/orders/{order['order_id']}"
    for filters in ({"search": order["number"]}, {"day": str(today)}, {"status": "CONFIRMED"}):
        assert order["order_id"] in found(client, **filters)
    assert order["order_id"] not in found(client, user_id=str(jane.user_id))
    assert client.post(f"{address}/payment").json["status"] == "PAID"
    assert client.post(f"{address}/fulfilment").json["status"] == "FULFILLED"

    best = client.get("/orders/reports/best-sellers?limit=100").json["best_sellers"]
    assert [one["quantity"] for one in best if one["product_id"] == str(product.product_id)] == [3]
    spenders = client.get("/orders/reports/highest-spenders?limit=100").json["highest_spenders"]
    assert [one["orders"] for one in spenders if one["user_id"] == str(jane.user_id)] == [1]
    assert None not in [one["user_id"] for one in spenders]


def test_a_note_and_a_pickup_time_change_while_the_order_is_open(client: Any) -> None:
    product = shops.new_product(5)
    order = buy(client, product.product_id, note="Ring twice", pickup_at="2026-11-22T17:30-05:00")
    assert (order["note"], order["pickup_at"]) == ("Ring twice", "2026-11-22T22:30:00.000Z")

    address = f"/orders/{order['order_id']}"
    changed = client.patch(address, json={"note": None})
    assert (changed.json["note"], changed.json["pickup_at"]) == (None, order["pickup_at"])
    assert client.get(address).json == changed.json
    assert client.patch(address, json={"note": "x"}, headers={"If-Match": '"1"'}).status_code == 412
    assert client.patch(address, json={}).status_code == 400

    client.post(f"{address}/payment", headers={"If-Match": changed.headers["ETag"]})
    assert client.patch(address, json={"note": "At the back door"}).json["status"] == "PAID"
    assert client.post(f"{address}/fulfilment").json["note"] == "At the back door"
    refused = client.patch(address, json={"pickup_at": "2030-01-01T12:00:00Z"})
    assert (refused.status_code, refused.json["code"]) == (409, "ORDER_STATE_CONFLICT")
    assert client.patch(f"/orders/{uuid4()}", json={"note": "x"}).status_code == 404


def test_notes_of_many_at_once_are_all_written_and_the_order_is_paid_once(store_app: Flask, client: Any) -> None:
    address = f"/orders/{buy(client, shops.new_product(1).product_id)['order_id']}"

    def change(number: int) -> int:
        other: Any = store_app.test_client()
        if number % 4 == 0:
            return int(other.post(f"{address}/payment").status_code)
        return int(other.patch(address, json={"note": str(number)}).status_code)

    answers = shops.at_once(8, change)
    assert sorted(answers[::4]) == [200, 409]
    assert [answer for number, answer in enumerate(answers) if number % 4] == [200] * 6
    assert client.get(address).json["status"] == "PAID"


def test_an_order_is_repeated_once_under_its_key_at_present_prices(client: Any) -> None:
    product, jane = shops.new_product(9), shops.new_user()
    former = buy(client, product.product_id, 2, user_id=str(jane.user_id), note="Ring twice")
    client.patch(f"/products/{product.product_id}", json={"price": "10"})

    address, key = f"/orders/{former['order_id']}/repeat", {"Idempotency-Key": shops.new_key()}
    first, second = (client.post(address, headers=key) for _ in range(2))

    assert (first.status_code, first.headers["Location"]) == (201, f"/orders/{first.json['order_id']}")
    assert second.json == first.json
    assert second.headers["Idempotency-Replayed"] == "true"
    assert (first.json["user_id"], first.json["total"], first.json["note"]) == (
        former["user_id"],
        "20.00",
        "Ring twice",
    )
    assert client.get(f"/stocks/{product.product_id}").json["reserved"] == 4
    assert client.post(f"/orders/{uuid4()}/repeat").status_code == 404
    client.delete(f"/products/{product.product_id}")
    assert client.post(address).json["code"] == "REFERENCE_INVALID"
