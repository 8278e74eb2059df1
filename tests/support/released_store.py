"""Fills a store through the API of a released commit, and prints each request with its response as JSON.

It runs in that commit's checkout, so it imports only what all releases have. With the argument `shop`, it
fills in what version 1.0.0 added, and prints the addresses of these things with what they show.
"""

import json
import sys

from store_manager import logs
from store_manager.app import create_app
from store_manager.database.connections import connect
from store_manager.settings import load


def fill(client):
    sent = {}

    def post(name, path, body=None):
        request = {"path": path, "json": body, "headers": {"Idempotency-Key": name}}
        response = client.post(**request)
        assert response.status_code in (200, 201), response.text
        sent[name] = {"request": request, "response": response.json}
        return response.json

    def order(name, *steps):
        path = "/orders/" + post(name, "/orders", {"user_id": user_id, "items": [item | {"quantity": 3}]})["order_id"]
        for step in steps:
            assert client.post(f"{path}/{step}").status_code == 200
        return path

    item = {
        "product_id": post("product", "/products", {"sku": "K-1", "name": "Kettle", "price": "10.00"})["product_id"]
    }
    user_id = post("customer", "/users", {"name": "Zoé", "email": "zoe@example.ca"})["user_id"]
    post("count", "/stocks", item | {"quantity": 18})
    post("delivery", f"/stocks/{item['product_id']}/adjustments", {"delta": 2, "reason": "RECEIVED"})
    order("open")
    order("paid", "payment")
    fulfilled = order("fulfilled", "payment", "fulfilment")
    if any(rule.rule.endswith("/returns") for rule in client.application.url_map.iter_rules()):
        post("return", f"{fulfilled}/returns", {"items": [item | {"quantity": 1}]})
    return sent


def fill_shop(client):
    def call(verb, path, **body):
        data = json.dumps(body) if body else None  # the client would sort the options
        response = client.open(path, method=verb, data=data, content_type=data and "application/json")
        assert response.status_code in (200, 201), response.text
        return response.json

    def product(sku, **details):
        return call("POST", "/products", sku=sku, name=sku, price="32.00", **details)["product_id"]

    call("PATCH", "/shop", preset="quebec", tills=[{"till": "front"}])
    brie = product("BRIE", unit="g", scale_code="2100042", cost="20.00", supplier="Acme", barcodes=["B2", "A1"])
    shirt = product("SHIRT", family="Shirt", options={"Size": "M", "Colour": "Red"}, tracked=False)
    repair = product("REPAIR", open_price=True, tracked=False)
    lamp = product("LAMP", sale_price="24.00", sale_from="2020-01-01T00:00Z", sale_until="2099-01-01T00:00Z")
    call("POST", "/stocks", product_id=brie, quantity=5000)
    code = call("POST", "/gift-cards")["code"]
    load = call("POST", "/sales", gift_cards=[{"code": code, "amount": 20}], payments=[{"method": "CARD"}])
    sale = call(
        "POST",
        "/sales",
        items=[{"product_id": brie, "quantity": 333, "unit": "g"}, {"product_id": shirt, "quantity": 2}],
        discounts=[{"percent": 10, "reason": "Regular"}],
        payments=[{"method": "GIFT_CARD", "gift_card": code, "amount": 15}, {"method": "CASH"}],
        till="front",
    )
    call("POST", f"/orders/{sale['order_id']}/returns", items=[{"product_id": shirt, "quantity": 1}])
    paths = [f"/products/{key}" for key in (brie, shirt, repair, lamp, product("PLAIN"))]
    paths += [f"/stocks/{brie}", *(f"/orders/{one['order_id']}" for one in (load, sale)), "/shop"]
    return {path: call("GET", path) for path in paths}


if __name__ == "__main__":
    logs.configure("ERROR", "console")
    settings = load()
    database = connect(settings)
    try:
        client = create_app(settings, database).test_client()
        json.dump(fill_shop(client) if "shop" in sys.argv else fill(client), sys.stdout)
    finally:
        database.close()
