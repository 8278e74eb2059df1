"""Batches that change the stocks of a chain."""

from uuid import uuid4

import pytest

from store_manager.app import create_app
from tests.support.shop.locations import limit_caller

pytestmark = pytest.mark.usefixtures("chain")


@pytest.fixture(scope="module")
def client(settings, database):
    return create_app(settings, database).test_client()


def send(client, kind, *lines, query="", status=207):
    response = client.post(f"/batches/{kind}{query}", json={"lines": list(lines)})
    assert response.status_code == status, response.json
    return response.json


def held(client, product_id):
    stocks = {code: client.get(f"/stocks/{product_id}?location={code}").json for code in ("main", "north", "south")}
    return {code: (stock["quantity"], stock["value"]) for code, stock in stocks.items() if stock.get("quantity")}


def new_product(**stock):
    return {"sku": uuid4().hex, "name": "Mug", "price": "9.00", "cost": "2.00", **stock}


def test_lines_change_the_stock_of_their_location_and_an_undo_restores_its_value(client):
    line = new_product(initial_quantity=3, location=" North", other_stocks={"main": 1, "south": 5})
    created = send(client, "products", line)
    product_id, sku = created["lines"][0]["product_id"], line["sku"]
    first = {"main": (1, "2.00"), "north": (3, "6.00"), "south": (5, "10.00")}
    assert held(client, product_id) == first

    delivery = {"sku": sku, "delta": 2, "reason": "RECEIVED", "location": "north", "unit_cost": "5.125"}
    [seen] = send(client, "adjustments", delivery, query="?preview=true", status=200)["lines"]
    assert (seen["location"], seen["from"], seen["to"]) == ("north", {"quantity": 3}, {"quantity": 5})
    assert held(client, product_id) == first

    batches = [
        send(client, "adjustments", delivery),
        send(client, "counts", {"sku": sku, "quantity": 4}, {"sku": sku, "quantity": 1, "location": "south"}),
        send(client, "products", {"sku": sku, "quantity": 4, "other_stocks": {"south": 7}}),
    ]
    # 14 units are initial stock at 2.00, and 2 came for 10.25.
    assert held(client, product_id) == {"main": (4, "9.56"), "north": (5, "11.95"), "south": (7, "16.73")}
    assert batches[2]["lines"][0]["to"] == {"other_stocks": {"south": 7}}
    assert client.delete(f"/batches/{created['batch_id']}").json["lines"][0]["taken_back"] == "refused"

    for batch in reversed(batches):
        client.delete(f"/batches/{batch['batch_id']}")
    assert held(client, product_id) == first
    assert client.delete(f"/batches/{created['batch_id']}").json["lines"][0]["taken_back"] == "changed"
    assert held(client, product_id) == {}


def test_a_batch_needs_known_locations_at_which_its_caller_works(client, monkeypatch):
    line = new_product(initial_quantity=3)
    created, count = send(client, "products", line), {"sku": line["sku"], "quantity": 9}
    problem = send(client, "counts", count, count | {"location": "moon"}, status=400)
    assert problem["errors"][0]["param"] == "lines[1].location"
    send(client, "products", line | {"other_stocks": {"north": -1}}, status=400)

    limit_caller(monkeypatch, "north")
    sale = {"number": "1", "sold_at": "2024-01-01T10:00:00Z", "items": [{"sku": "A", "quantity": 1, "unit_price": 1}]}
    send(client, "counts", count, status=403)
    send(client, "history", sale, status=403)
    send(client, "products", count | {"location": "north", "other_stocks": {"south": 1}}, status=403)
    assert client.delete(f"/batches/{created['batch_id']}").status_code == 403
    send(client, "counts", count | {"location": "north"})
    monkeypatch.undo()
    assert held(client, created["lines"][0]["product_id"]) == {"main": (3, "6.00"), "north": (9, "18.00")}
