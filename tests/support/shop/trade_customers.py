"""A trade customer at a till, for tests."""

from decimal import Decimal

from tests.support.shop import shops
from tests.support.shop.cards import audit
from tests.support.shop.tills import TillClient

ON_ACCOUNT, CARD = {"method": "STORE_ACCOUNT"}, {"method": "CARD"}


class Trader(TillClient):
    """A till with one customer, whose limit is 100. The product costs 11.50, and earns 110 points."""

    def __init__(self, app, till):
        super().__init__(app, till)
        self.product_id = str(shops.new_product(50, price=Decimal("11.50"), tax_class="zero").product_id)
        self.user_id = str(shops.new_user().user_id)
        self.path = f"/users/{self.user_id}/account"
        self.card_id = self.call("PUT", self.path, limit=100)["card_id"]

    def buy(self, quantity=1, *payments, status=None, **more):
        body = {"items": self.items(quantity), "payments": list(payments) or [ON_ACCOUNT], "user_id": self.user_id}
        return self.post("/sales", body | more, status=status)

    def pay(self, amount, method="CARD", **options):
        return self.post(f"{self.path}/payments", {"amount": amount, "method": method, "till": self.till}, **options)

    def bring_back(self, order, quantity=1, **more):
        order = self.post(f"/orders/{order['order_id']}/returns", {"items": self.items(quantity)} | more)
        return self.get(f"/orders/{order['order_id']}")

    def debt(self):
        return self.get(self.path)["debt"]

    def audit(self, *orders):
        return audit({"card_id": self.card_id}, *orders)
