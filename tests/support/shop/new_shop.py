"""A shop in its first weeks, and its accountant's page."""

from datetime import datetime, timedelta
from decimal import Decimal
from uuid import uuid4

from store_manager import clocks

LINES = (
    *("revenue", "cost_of_sales", "losses", "surpluses", "revaluations", "result"),
    *("initial_stock", "purchases", "transfers", "closing_stock", "sold_ahead"),
)


class NewShop:
    """An empty store on 28 December of next year, with one product that sells for 10.00."""

    def __init__(self, api, travel):
        self.api, self.travel, self.year = api, travel, clocks.now().year + 1
        self.go_to("12-28")

    def date_of(self, day):
        return f"{self.year if day.startswith('12') else self.year + 1}-{day}"

    def go_to(self, day):
        ahead = datetime.fromisoformat(f"{self.date_of(day)}T12:00") - clocks.now()
        self.travel.by(milliseconds=ahead // timedelta(milliseconds=1))

    def create_product(self, **costs):
        product = self.api.call("POST", "/products", sku=uuid4().hex, name="Mug", price="10.00", **costs)
        self.item = {"product_id": product["product_id"]}

    def change_product(self, **costs):
        self.api.call("PATCH", f"/products/{self.item['product_id']}", **costs)

    def set_up_until(self, day):
        self.api.call("PATCH", "/locations/main", set_up_until=self.date_of(day))

    def count(self, quantity):
        self.api.call("PUT", f"/stocks/{self.item['product_id']}", quantity=quantity)

    def receive(self, units, unit_cost="4.00"):
        self.api.adjust(self.item, units, unit_cost=unit_cost)

    def sell(self, units, **more):
        items = [self.item | {"quantity": units}]
        return self.api.call("POST", "/sales", items=items, payments=[{"method": "CARD"}], **more)

    def page(self, first="12-01", last="01-31"):
        """Return the amounts that are not zero."""
        page = self.api.get(f"/journal/period?from={self.date_of(first)}&to={self.date_of(last)}&location=main")
        return {line: amount for line in LINES if (amount := Decimal(page[line]))}
