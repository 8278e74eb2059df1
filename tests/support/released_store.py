"""Fills a store through the API of a release, and prints the addresses of its things with what they show, as JSON.

It runs in that release's checkout, so it imports only what all releases from 1.0.0 on have.
"""

import json
import sys

from store_manager import logs
from store_manager.app import create_app
from store_manager.database.connections import connect
from store_manager.settings import load


def fill(client):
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
        json.dump(fill(client), sys.stdout)
    finally:
        database.close()
