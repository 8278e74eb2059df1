"""A supplier with its deliveries and bills through the API, for tests."""

from uuid import uuid4

from tests.support.shop.purchasing import new_goods, new_supplier, purchase


class Supplier:
    """A new supplier. Each method returns the body of a response, or a part of it."""

    def __init__(self, api, **values):
        self.api, self.name = api, values.pop("name", uuid4().hex)
        self.id = new_supplier(api, name=self.name, **values)
        self.url = f"/suppliers/{self.id}"

    def goods(self, quantity=None, cost="4.10", **values):
        return new_goods(quantity, cost, supplier=self.name, **values)

    def order(self, *items, **body):
        return purchase(self.api, *items, supplier_id=self.id, **body).sent()

    def receive(self, *lines, **body):
        """Receive goods without a purchase order. A line has a product, its units, and perhaps more fields."""
        given = [
            {"product_id": key, "delta": units, "reason": "RECEIVED", **dict(*more)} for key, units, *more in lines
        ]
        return self.api.call("POST", "/batches/adjustments", lines=given, **{"status": 207} | body)

    def send_back(self, *items, **body):
        return self.api.call("POST", "/supplier-returns", supplier_id=self.id, items=items, **body)

    def deliveries(self):
        return self.api.call("GET", f"{self.url}/deliveries")["deliveries"]

    def balance(self):
        return self.api.call("GET", f"{self.url}/balance")

    def bill(self, number, total, *deliveries, **body):
        named = [one["delivery_id"] for one in deliveries]
        return self.api.call("POST", f"{self.url}/bills", number=number, total=total, deliveries=named, **body)

    def credit(self, number, total, *returns, **body):
        return self.bill(number, total, *returns, kind="CREDIT_NOTE", **body)

    def url_of(self, bill):
        return f"{self.url}/bills/{bill['bill_id']}"
