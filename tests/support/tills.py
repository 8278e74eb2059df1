"""A shop with taxes and a till, for tests. The settings belong to the whole keyspace, so they are reset afterwards."""

from contextlib import contextmanager
from decimal import Decimal
from uuid import uuid4

from store_manager.dao import shop_versions
from store_manager.services.shop import presets, shop
from tests.support import shops


@contextmanager
def configured_shop(preset="quebec", **settings):
    """Configure the shop, and give the code of a new till."""
    till = uuid4().hex
    shop.change(presets.expand({"preset": preset, "tills": [{"till": till}], **settings}, "CAD"))
    try:
        yield till
    finally:  # not by `change`, which keeps the tax classes that products have
        empty = shop.Shop(version=shop.read().version + 1)
        assert shop_versions.insert(empty.version, empty.encode())
        shop.read()


class Counter:
    """Calls the API as a till does. The product costs 10.00."""

    def __init__(self, app, till):
        self.app, self.till = app, till
        self.product_id = str(shops.new_product(999, price=Decimal("10.00")).product_id)

    def call(self, method, path, body=None, *, status=None, **headers):
        headers = {name.replace("_", "-"): value for name, value in headers.items()}
        response = self.app.test_client().open(path, method=method, json=body, headers=headers)
        assert response.status_code == status if status else response.status_code < 300, response.text
        return response

    def get(self, path, **options):
        return self.call("GET", path, **options).json

    def post(self, path, body=None, **options):
        return self.call("POST", path, body, **options).json

    def items(self, quantity=1):
        return [{"product_id": self.product_id, "quantity": quantity}]

    def sell(self, quantity=1, *payments, **more):
        body = {"items": self.items(quantity), "payments": list(payments) or [{"method": "CASH"}], "till": self.till}
        return self.post("/sales", body | more)

    def take_back(self, order, quantity=1, **more):
        return self.post(
            f"/orders/{order['order_id']}/returns", {"items": self.items(quantity), "till": self.till} | more
        )

    def sell_card(self, amount):
        card = self.post("/gift-cards")
        loads = [{"code": card["code"], "amount": amount}]
        self.post("/sales", {"gift_cards": loads, "payments": [{"method": "CASH"}], "till": self.till})
        return card

    def shift(self, number=1):
        return f"/tills/{self.till}/shifts/{number}"


def pick(values, names):
    """Return the members that are named in a text, in its order."""
    return [values[name] for name in names.split()]
