"""Idempotency keys over HTTP: what is sent again finds its first outcome, and nothing happens twice."""

from __future__ import annotations

import re
from concurrent.futures import ThreadPoolExecutor
from typing import TYPE_CHECKING, Any
from uuid import UUID, uuid4

import pytest

from store_manager import clocks
from store_manager.dao import claims as claim_rows
from store_manager.dao import orders as order_rows
from store_manager.dao import products as product_rows
from store_manager.dao import users as user_rows
from store_manager.errors import OutcomeUnknown
from store_manager.http import requests
from store_manager.services.recovery import recovery
from store_manager.services.stock import reservations
from store_manager.services.unique_values import claims
from tests.support.crashes import CrashError, crash
from tests.support.shop import shops

if TYPE_CHECKING:
    from flask import Flask


REPLAYED = "Idempotency-Replayed"


@pytest.fixture
def client(app: Flask) -> Any:
    return app.test_client()


@pytest.fixture
def key() -> dict[str, str]:
    return {"Idempotency-Key": uuid4().hex}


def order_body(quantity: int = 1, on_hand: int = 5) -> dict[str, Any]:
    product, user = shops.new_product(on_hand), shops.new_user()
    items = [{"product_id": str(product.product_id), "quantity": quantity}]
    return {"user_id": str(user.user_id), "items": items}


def reserved(client: Any, body: dict[str, Any]) -> int:
    stock = client.get(f"/stocks/{body['items'][0]['product_id']}").json
    return int(stock["reserved"])


def test_an_order_sent_again_is_the_same_order(client: Any, key: dict[str, str]) -> None:
    body = order_body(2)
    first = client.post("/orders", json=body, headers=key)
    again = client.post("/orders", json=body, headers=key)
    assert (first.status_code, again.status_code) == (201, 201)
    assert again.json == first.json
    assert (first.headers.get(REPLAYED), again.headers.get(REPLAYED)) == (None, "true")
    assert reserved(client, body) == 2


def test_a_rejected_order_sent_again_is_told_the_same_although_stock_has_come(client: Any, key: dict[str, str]) -> None:
    body = order_body(9)
    first = client.post("/orders", json=body, headers=key)
    client.put(f"/stocks/{body['items'][0]['product_id']}", json={"quantity": 100})
    again = client.post("/orders", json=body, headers=key)
    assert (first.status_code, again.status_code) == (409, 409)
    assert again.json["lines"] == first.json["lines"]
    assert (first.headers.get(REPLAYED), again.headers.get(REPLAYED)) == (None, "true")
    assert reserved(client, body) == 0


def test_an_order_sent_again_is_the_same_although_its_product_and_its_price_are_gone(
    client: Any, key: dict[str, str]
) -> None:
    body = order_body(2)
    product = f"/products/{body['items'][0]['product_id']}"
    first = client.post("/orders", json=body, headers=key)
    assert client.patch(product, json={"price": "99.00"}).status_code == 200
    assert client.post("/orders", json=body, headers=key).json == first.json
    assert client.delete(product).status_code == 204
    again = client.post("/orders", json=body, headers=key)
    assert (again.status_code, again.json, again.headers.get(REPLAYED)) == (201, first.json, "true")
    assert client.post("/orders", json=body).status_code == 422


@pytest.mark.parametrize("gone", [False, True])
def test_an_order_that_a_plain_read_misses_is_found_under_its_key_all_the_same(
    client: Any, key: dict[str, str], monkeypatch: pytest.MonkeyPatch, *, gone: bool
) -> None:
    body = order_body(2)
    first = client.post("/orders", json=body, headers=key)
    if gone:
        client.delete(f"/products/{body['items'][0]['product_id']}")
    find = order_rows.find
    monkeypatch.setattr(order_rows, "find", lambda own, *, serial=False: find(own, serial=True) if serial else None)
    again = client.post("/orders", json=body, headers=key)
    assert (again.status_code, again.json, again.headers.get(REPLAYED)) == (201, first.json, "true")


@pytest.mark.parametrize("path", ["/orders", "/products", "/users", "/stocks"])
def test_a_key_of_another_request_is_refused(client: Any, key: dict[str, str], path: str) -> None:
    bodies: dict[str, list[dict[str, Any]]] = {
        "/orders": [order_body(), order_body()],
        "/products": [{"sku": shops.new_key(), "name": "A", "price": 1} for _ in range(2)],
        "/users": [{"name": "A", "email": f"{shops.new_key()}@example.ca"} for _ in range(2)],
        "/stocks": [{"product_id": str(shops.new_product().product_id), "quantity": 5} for _ in range(2)],
    }
    first, other = bodies[path]
    assert client.post(path, json=first, headers=key).status_code == 201
    refused = client.post(path, json=other, headers=key)
    assert (refused.status_code, refused.json["code"]) == (422, "IDEMPOTENCY_KEY_REUSED")


def test_a_product_and_a_user_sent_again_are_the_same(client: Any, key: dict[str, str]) -> None:
    for path, body in (
        ("/products", {"sku": shops.new_key(), "name": "A", "price": "1.50"}),
        ("/users", {"name": "A", "email": f"{shops.new_key()}@example.ca"}),
    ):
        first = client.post(path, json=body, headers=key)
        again = client.post(path, json=body, headers=key)
        assert (again.status_code, again.json, again.headers[REPLAYED]) == (201, first.json, "true")


def test_a_refused_product_sent_again_is_refused_again(client: Any, key: dict[str, str]) -> None:
    taken = shops.new_product()
    body = {"sku": taken.sku, "name": "A", "price": 1}
    refused = [client.post("/products", json=body, headers=key) for _ in range(2)]
    assert [one.json["code"] for one in refused] == ["SKU_TAKEN", "SKU_TAKEN"]
    assert [one.headers.get(REPLAYED) for one in refused] == [None, "true"]


def test_a_refused_product_sent_again_once_its_sku_is_free_needs_a_new_key(client: Any, key: dict[str, str]) -> None:
    taken = shops.new_product()
    body = {"sku": taken.sku, "name": "A", "price": 1}
    assert client.post("/products", json=body, headers=key).json["code"] == "SKU_TAKEN"
    client.delete(f"/products/{taken.product_id}")
    assert client.post("/products", json=body, headers=key).json["code"] == "IDEMPOTENCY_KEY_SPENT"
    assert client.post("/products", json=body, headers={"Idempotency-Key": uuid4().hex}).status_code == 201


@pytest.mark.parametrize(
    ("path", "rows", "body"),
    [
        ("/products", product_rows, {"sku": shops.new_key(), "name": "A", "price": 1}),
        ("/users", user_rows, {"name": "A", "email": f"{shops.new_key()}@example.ca"}),
    ],
)
def test_a_product_or_a_user_whom_an_audit_gave_up_needs_a_new_key(
    client: Any, key: dict[str, str], monkeypatch: pytest.MonkeyPatch, path: str, rows: Any, body: dict[str, Any]
) -> None:
    def be_given_up(_kind: str, _value: str, resource_id: UUID, _: object) -> None:
        rows.change(rows.find(resource_id, serial=True), {"state": "REFUSED"})
        raise CrashError

    with monkeypatch.context() as planted:
        planted.setattr(claims, "acquire", be_given_up)
        assert client.post(path, json=body, headers=key).status_code == 500
    spent = client.post(path, json=body, headers=key)
    assert (spent.status_code, spent.json["code"]) == (409, "IDEMPOTENCY_KEY_SPENT")
    assert client.post(path, json=body, headers={"Idempotency-Key": uuid4().hex}).status_code == 201


def test_a_rejected_order_sent_again_first_gives_back_what_the_first_call_left_reserved(
    client: Any, key: dict[str, str], monkeypatch: pytest.MonkeyPatch
) -> None:
    body, short = order_body(3), order_body(9)
    body["items"] += short["items"]

    def die(*_: object) -> None:
        raise RuntimeError("planted: the process dies here")

    with monkeypatch.context() as planted:
        planted.setattr(reservations, "release", die)
        assert client.post("/orders", json=body, headers=key).status_code == 500
    assert reserved(client, body) == 3
    again = client.post("/orders", json=body, headers=key)
    assert (again.status_code, again.json["code"]) == (409, "STOCK_SHORT")
    assert reserved(client, body) == 0


def test_an_adjustment_and_a_count_sent_again_move_nothing_twice(client: Any, key: dict[str, str]) -> None:
    product_id = shops.new_product().product_id
    count = {"product_id": str(product_id), "quantity": 5}
    first, again = (client.post("/stocks", json=count, headers=key) for _ in range(2))
    assert (first.status_code, again.status_code, again.headers[REPLAYED]) == (201, 201, "true")
    adjustment = {"delta": -2, "reason": "DAMAGED"}
    paths = (f"/stocks/{one}/adjustments" for one in (product_id, str(product_id).upper()))
    first, again = (client.post(path, json=adjustment, headers=key) for path in paths)
    assert (first.json, again.headers[REPLAYED]) == (again.json, "true")
    assert client.get(f"/stocks/{product_id}").json["quantity"] == 3


def test_a_count_whose_key_could_not_be_bound_was_not_made_and_says_so(
    client: Any, key: dict[str, str], monkeypatch: pytest.MonkeyPatch
) -> None:
    count = {"product_id": str(shops.new_product(3).product_id), "quantity": 5}

    def lose_the_answer(*_: object) -> bool:
        raise OutcomeUnknown("planted")

    with monkeypatch.context() as planted:
        planted.setattr(claim_rows, "acquire", lose_the_answer)
        refused = client.post("/stocks", json=count, headers=key)
    assert (refused.status_code, refused.json["code"]) == (503, "DATABASE_UNAVAILABLE")
    assert client.post("/stocks", json=count, headers=key).json["quantity"] == 5


def test_a_key_in_quotes_that_an_older_version_took_for_another_one_finds_its_first_outcome(
    client: Any, monkeypatch: pytest.MonkeyPatch
) -> None:
    product_id, order = str(shops.new_product(9).product_id), order_body()
    order_id = client.post("/orders", json=order).json["order_id"]
    calls: list[tuple[str, dict[str, Any]]] = [
        ("/products", {"sku": shops.new_key(), "name": "A", "price": 1}),
        ("/users", {"name": "A", "email": f"{shops.new_key()}@example.ca"}),
        ("/orders", order),
        ("/stocks", {"product_id": product_id, "quantity": 5}),
        (f"/stocks/{product_id}/adjustments", {"delta": 1, "reason": "FOUND"}),
        (f"/orders/{order_id}/payment", {"method": "CARD"}),
    ]
    for path, body in calls:
        quoted = {"Idempotency-Key": f'"{uuid4().hex}"'}
        with monkeypatch.context() as older:
            older.setattr(requests, "_QUOTED", re.compile("(?!)"))
            first = client.post(path, json=body, headers=quoted)
        again = client.post(path, json=body, headers=quoted)
        assert (again.status_code, again.json, again.headers.get(REPLAYED)) == (first.status_code, first.json, "true")


def test_a_key_is_one_with_and_without_quotes(client: Any) -> None:
    product_id, key = shops.new_product(5).product_id, uuid4().hex
    moved = [
        client.post(
            f"/stocks/{product_id}/adjustments",
            json={"delta": -1, "reason": "LOST"},
            headers={"Idempotency-Key": text},
        )
        for text in (f'"{key}"', key, f'"{key}"')
    ]
    assert len({one.json["movement_id"] for one in moved}) == 1
    assert client.get(f"/stocks/{product_id}").json["quantity"] == 4


def test_an_adjustment_sent_many_times_at_once_moves_once(app: Flask, key: dict[str, str]) -> None:
    product_id = shops.new_product(10).product_id

    def adjust(_: int) -> Any:
        answer: Any = app.test_client().post(
            f"/stocks/{product_id}/adjustments", json={"delta": -1, "reason": "LOST"}, headers=key
        )
        return answer.json

    with ThreadPoolExecutor(8) as pool:
        answers = list(pool.map(adjust, range(8)))
    assert len({answer["movement_id"] for answer in answers}) == 1
    stock: Any = app.test_client().get(f"/stocks/{product_id}")
    assert stock.json["quantity"] == 9


def test_of_one_order_sent_many_times_at_once_there_is_one(app: Flask, key: dict[str, str]) -> None:
    body = order_body(1)

    def place(_: int) -> tuple[int, str]:
        answer: Any = app.test_client().post("/orders", json=body, headers=key)
        return answer.status_code, answer.json.get("code", answer.json.get("order_id"))

    with ThreadPoolExecutor(8) as pool:
        answers = set(pool.map(place, range(8)))
    assert {status for status, _ in answers} <= {201, 409}
    assert len({text for status, text in answers if status == 201}) == 1
    assert {text for status, text in answers if status == 409} <= {"IDEMPOTENCY_KEY_IN_USE"}
    assert reserved(app.test_client(), body) == 1


def test_payment_and_fulfilment_sent_again_are_told_the_same(client: Any, key: dict[str, str]) -> None:
    order_id = client.post("/orders", json=order_body()).json["order_id"]
    for step, status in (("payment", "PAID"), ("fulfilment", "FULFILLED")):
        first, again = (client.post(f"/orders/{order_id}/{step}", headers=key) for _ in range(2))
        assert (first.json["status"], again.json, again.headers[REPLAYED]) == (status, first.json, "true")
    other = client.post(f"/orders/{order_id}/payment", json={"method": "CASH"}, headers=key)
    assert other.json["code"] == "IDEMPOTENCY_KEY_REUSED"


def test_while_the_first_call_is_at_work_the_next_is_told_to_wait_and_later_takes_over(
    client: Any, key: dict[str, str], monkeypatch: pytest.MonkeyPatch, travel
) -> None:
    body = order_body(3)
    travel.to(clocks.now())
    with monkeypatch.context() as planted:
        planted.setattr(reservations, "reserve", crash)
        assert client.post("/orders", json=body, headers=key).status_code == 500
    waiting = client.post("/orders", json=body, headers=key)
    assert (waiting.status_code, waiting.json["code"]) == (409, "IDEMPOTENCY_KEY_IN_USE")
    assert int(waiting.headers["Retry-After"]) > 0
    travel.by(seconds=2)
    assert client.post("/orders", json=body, headers=key).status_code == 201
    assert reserved(client, body) == 3


def test_a_product_whose_creation_died_is_finished_under_its_key(
    client: Any, key: dict[str, str], monkeypatch: pytest.MonkeyPatch, travel
) -> None:
    body = {"sku": shops.new_key(), "name": "A", "price": 1}
    travel.to(clocks.now())
    with monkeypatch.context() as planted:
        planted.setattr(claims, "acquire", crash)
        assert client.post("/products", json=body, headers=key).status_code == 500
    assert client.post("/products", json=body, headers=key).json["code"] == "IDEMPOTENCY_KEY_IN_USE"
    travel.by(minutes=1)  # the lease runs out
    assert client.post("/products", json=body, headers=key).status_code == 201


def test_an_order_that_recovery_gave_up_is_told_so_for_ever(client: Any, monkeypatch: pytest.MonkeyPatch) -> None:
    for module, name in ((order_rows, "insert"), (reservations, "reserve")):
        body, own = order_body(3), {"Idempotency-Key": uuid4().hex}
        with monkeypatch.context() as planted:
            planted.setattr(module, name, crash)
            assert client.post("/orders", json=body, headers=own).status_code == 500
        list(recovery.recover(recovery.limits_of(0, 0)))
        spent = client.post("/orders", json=body, headers=own)
        assert (spent.status_code, spent.json["code"]) == (409, "IDEMPOTENCY_KEY_SPENT")
        assert reserved(client, body) == 0


@pytest.mark.parametrize("wrong", ["", " ", "a b", "x" * 256, "é"])
def test_a_key_that_is_none_is_refused_by_name(client: Any, wrong: str) -> None:
    refused = client.post("/users", json={"name": "A", "email": "a@example.ca"}, headers={"Idempotency-Key": wrong})
    assert (refused.status_code, refused.json["errors"][0]["param"]) == (400, "Idempotency-Key")


def test_the_id_of_what_is_made_follows_from_the_key(client: Any, key: dict[str, str]) -> None:
    made = client.post("/products", json={"sku": shops.new_key(), "name": "A", "price": 1}, headers=key).json
    product = product_rows.find(UUID(made["product_id"]))
    assert product is not None
    assert UUID(made["product_id"]).version == 5
