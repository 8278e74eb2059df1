"""Suppliers: a name exists once, however it is typed."""

from uuid import uuid4

import pytest

from store_manager.errors import ReferenceInvalid, SupplierExists
from store_manager.services.catalogue import suppliers
from tests.support.shop import shops


@pytest.fixture
def client(app):
    return app.test_client()


@pytest.fixture
def word():
    return f"w{uuid4().hex}"


def names(client, **query):
    page = client.get("/suppliers", query_string=query).json
    return [one["name"] for one in page["suppliers"]] + (
        names(client, **query | {"cursor": page["next"]}) if page["next"] else []
    )


def test_a_name_exists_once_in_any_spelling(client, word):
    created = client.post("/suppliers", json={"name": f" Riviere {word} ", "email": "Jo <jo@example.ca>"})
    url, supplier = created.headers["Location"], created.json
    assert (created.status_code, supplier["name"], supplier["email"]) == (201, f"Riviere {word}", "jo@example.ca")
    assert [supplier[name] for name in ("lead_days", "safety_days", "cover_days")] == [7, 7, 30]
    twin = client.post("/suppliers", json={"name": f"RIVIÈRE  {word}"}).json
    assert (twin["code"], twin["supplier_id"]) == ("SUPPLIER_EXISTS", supplier["supplier_id"])

    changed = client.patch(url, json={"name": f"Rivière {word}", "email": None, "lead_days": 0})
    assert changed.json == client.get(url).json
    assert (changed.json["name"], changed.json["email"], changed.json["lead_days"]) == (f"Rivière {word}", None, 0)
    assert client.patch(url, json={"note": "x"}, headers={"If-Match": created.headers["ETag"]}).status_code == 412
    assert client.patch(url, json={"note": "x"}, headers={"If-Match": changed.headers["ETag"]}).status_code == 200
    for wrong in ({"lead_days": None}, {"cover_days": -1}):
        assert [error["param"] for error in client.patch(url, json=wrong).json["errors"]] == list(wrong)
    assert client.get(f"/suppliers/{uuid4()}").json["code"] == "SUPPLIER_NOT_FOUND"


def test_a_retired_supplier_is_still_read_and_comes_back_under_its_name(client, word):
    for name in ("Zenith", "Éclair", "acme", "Bureau"):
        url = client.post("/suppliers", json={"name": f"{name} {word}", "phone": "555"}).headers["Location"]
    assert client.delete(url).status_code == 204
    assert names(client, search=word, limit=2) == [f"{name} {word}" for name in ("acme", "Éclair", "Zenith")]
    assert names(client, search=f"{word} ecl") == [f"Éclair {word}"]
    assert names(client, search=word, retired="true") == [f"Bureau {word}"]
    assert client.get(url).json["retired_at"]
    assert client.patch(url, json={"note": "x"}).status_code == 404
    with pytest.raises(ReferenceInvalid, match="retired"):
        suppliers.require_active(suppliers.id_of(f"Bureau {word}"))

    back = client.post("/suppliers", json={"name": f"BUREAU {word}"})
    assert (back.headers["Location"], back.json["retired_at"], back.json["phone"]) == (url, None, None)
    assert client.get(url).json == back.json


def test_a_repeated_request_finds_its_supplier_and_of_two_at_once_one_wins(client, word):
    send = {"json": {"name": word}, "headers": {"Idempotency-Key": shops.new_key()}}
    first, second = client.post("/suppliers", **send), client.post("/suppliers", **send)
    assert (second.status_code, second.json, second.headers["Idempotency-Replayed"]) == (201, first.json, "true")
    assert client.post("/suppliers", **send | {"json": {"name": word, "note": "x"}}).status_code == 422

    results = shops.at_once(3, lambda _: suppliers.create({"name": f"{word} 2"}))
    assert sum(isinstance(result, SupplierExists) for result in results) == 2


@pytest.mark.usefixtures("chain")
def test_a_product_says_how_it_is_bought(client, word):
    levels = {"reorder_points": {"main": 10, " North": 0}, "reorder_targets": {"main": 40, "north": 5}}
    values = {"sku": word, "name": "Screw", "price": 1, "pack_size": 6, "purchase_cost": "0.0125", **levels}
    url = client.post("/products", json=values).headers["Location"]
    product = client.get(url).json
    assert (product["purchase_cost"], product["reorder_points"]) == ("0.0125", {"main": 10, "north": 0})
    assert "main: 40; north: 5" in client.get(f"/products?sku={word}", headers={"Accept": "text/csv"}).text
    for wrong in (
        {"purchase_cost": "0.00001"},
        {"purchase_cost": -1},
        {"pack_size": 0},
        {"reorder_points": {"nowhere": 1}},
        {"reorder_points": {"main": -1, "north": 0}},
        {"reorder_targets": {"main": 40}},
        {"reorder_targets": {"main": 9, "north": 5}},
    ):
        assert [error["param"] for error in client.patch(url, json=wrong).json["errors"]] == list(wrong)

    lines = [{"sku": word, "purchase_cost": 100, "reorder_points": {}}]
    batch = client.post("/batches/products", json={"lines": lines}).json
    assert (client.get(url).json["purchase_cost"], client.get(url).json["reorder_targets"]) == ("100.00", None)
    client.delete(f"/batches/{batch['batch_id']}")
    assert client.get(url).json | {"updated_at": None} == product | {"updated_at": None}
    assert "0.0125" not in client.get("/changes?kind=PRODUCT&limit=5").text
