"""Creates, retires and finds products through the API."""

from uuid import uuid4


def code():
    return f"B1{uuid4().hex[:12]}".upper()


def create(api, on_hand=None, **values):
    product = api.call("POST", "/products", **{"sku": code(), "name": "Sled", "price": "9.00"} | values)
    if on_hand is not None:
        api.call("POST", "/stocks", product_id=product["product_id"], quantity=on_hand)
    return product


def url(product):
    return f"/products/{product['product_id']}"


def retired(api, on_hand=8, **values):
    product = create(api, on_hand, **values)
    api.request("DELETE", url(product))
    return product


def ids(*some):
    return [one["product_id"] for one in some]


def found(api, query):
    return ids(*api.get(f"/products?{query}")["products"])


def item(product, quantity=1):
    return {"product_id": product["product_id"], "quantity": quantity}


def available(api, product):
    return api.get(f"/stocks/{product['product_id']}")["available"]


def batch(api, product, **values):
    return api.post("/batches/products", {"lines": [{"sku": product["sku"], "name": "Sled", "price": 9} | values]})
