"""What a till reads to keep its own copy of the catalogue."""

from uuid import uuid4

import pytest

from store_manager.app import create_app


@pytest.fixture(scope="module")
def client(settings, database):
    return create_app(settings, database).test_client()


def create(client, **values):
    return client.post("/products", json={"sku": uuid4().hex, "name": "Tea", "price": "4.00"} | values).json[
        "product_id"
    ]


def read_pages(client, **query):
    yield (page := client.get("/catalogue", query_string=query).json)
    while page["next"]:
        yield (page := client.get("/catalogue", query_string=query | {"cursor": page["next"]}).json)


def test_a_refresh_has_the_new_the_changed_and_the_retired_products(client):
    changed, retired = create(client), create(client)
    first = client.get("/catalogue").json
    assert {product["product_id"] for product in first["products"]} >= {changed, retired}

    client.patch(f"/products/{changed}", json={"price": "5.00"})
    client.delete(f"/products/{retired}")
    new = create(client)
    pages = list(read_pages(client, since=first["as_of"]))  # they also have the changes of other tests

    prices = {one["product_id"]: one["price"] for page in pages for one in page["products"]}
    assert [prices.get(key) for key in (new, changed, retired)] == ["4.00", "5.00", None]
    assert {key for page in pages for key in page["retired"]} & {new, changed, retired} == {retired}


def test_a_refresh_is_refused_once_the_changes_have_expired(client):
    response = client.get("/catalogue?since=2020-01-01T00:00:00Z")
    assert (response.status_code, response.json["errors"][0]["param"]) == (400, "since")


def test_availability_leaves_out_reserved_units_and_services(client):
    counted, uncounted, service, unknown = create(client), create(client), create(client, tracked=False), str(uuid4())
    client.put(f"/stocks/{counted}", json={"quantity": 5})
    client.post("/orders", json={"items": [{"product_id": counted, "quantity": 2}]})

    found = client.post("/catalogue/availability", json={"product_ids": [counted, uncounted, service, unknown]}).json

    assert {stock["product_id"]: stock["available"] for stock in found["stocks"]} == {counted: 3, uncounted: 0}
    assert [stock["product_id"] for stock in found["stocks"] if stock["counted"]] == [counted]
    assert (len(found["products"]), found["retired"]) == (3, [unknown])
