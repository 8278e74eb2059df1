"""Fills a store through the API of a released commit, and prints each request with its response as JSON.

It runs in that commit's checkout, so it imports only what both releases have.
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


if __name__ == "__main__":
    logs.configure("ERROR", "console")
    settings = load()
    database = connect(settings)
    try:
        json.dump(fill(create_app(settings, database).test_client()), sys.stdout)
    finally:
        database.close()
