"""A shop with taxes and a till, for tests. The settings belong to the whole keyspace, so they are reset afterwards."""

from contextlib import contextmanager
from decimal import Decimal
from functools import cached_property
from uuid import uuid4

from store_manager.dao import shop_versions as shop_version_rows
from store_manager.services.money import gift_cards
from store_manager.services.shop import presets, shop
from store_manager.services.shop.values import Shop
from tests.support.shop import shops
from tests.support.shop.sale_items import CARD


@contextmanager
def configured_shop(preset="quebec", **settings):
    """Configure the shop, and give the code of a new till."""
    till = uuid4().hex
    locations = shop.read().locations
    shop.change(presets.expand({"preset": preset, "tills": [{"till": till}], **settings}, "CAD"))
    try:
        yield till
    finally:  # not by `change`, which keeps the tax classes that products have
        empty = Shop(version=shop.read().version + 1, locations=locations)
        assert shop_version_rows.insert(empty.version, empty.encode())
        shop.read()


class TillClient:
    """Calls the API as a till does. `request` takes a body and headers; `send` and `call` take the body's fields."""

    def __init__(self, app, till=None, price=shops.AWKWARD_PRICE):
        self.app, self.till, self.price = app, till, price

    def _open(self, method, path, body, **headers):
        headers = {name.replace("_", "-"): value for name, value in headers.items()}
        return self.app.test_client().open(path, method=method, json=body, headers=headers)

    def request(self, method, path, body=None, *, status=None, **headers):
        """Check the status, and return the response."""
        response = self._open(method, path, body, **headers)
        assert response.status_code == status if status else response.status_code < 300, response.text
        return response

    def get(self, path, **options):
        return self.request("GET", path, **options).json

    def post(self, path, body=None, **options):
        return self.request("POST", path, body, **options).json

    def send(self, method, path, /, key=None, **body):
        """Return the response, whatever its status."""
        return self._open(method, path, body or None, **({"Idempotency_Key": key} if key else {}))

    def call(self, method, path, /, status=None, **body):
        """Check the status, and return the response's body."""
        response = self.send(method, path, **body)
        assert response.status_code in ((status,) if status else (200, 201)), response.json
        return response.json

    def on(self, order, action="", verb="POST", **body):
        return self.call(verb, f"/orders/{order['order_id']}/{action}".rstrip("/"), **body)

    def place(self, *items, **body):
        return self.call("POST", "/orders", items=items, **body)

    def sell(self, *items, payments=(CARD,), **body):
        return self.call("POST", "/sales", payments=payments, **({"items": items} if items else {}), **body)

    def new_card(self, amount):
        _, code = gift_cards.issue()
        self.sell(gift_cards=[{"code": code, "amount": amount}])
        return code

    # At this client's till, in cash, with a product of its own

    @cached_property
    def product_id(self):
        """A product at this client's price. Its first use creates it."""
        return str(shops.new_product(999, price=Decimal(self.price)).product_id)

    def items(self, quantity=1):
        return [{"product_id": self.product_id, "quantity": quantity}]

    def sell_units(self, quantity=1, *payments, **more):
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
