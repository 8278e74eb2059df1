"""What a case prepares its data with."""

import json
import re
from contextlib import ExitStack
from datetime import datetime, timedelta
from uuid import uuid4

from store_manager import clocks
from tests.support.effects import Call

_ID = re.compile(r"[0-9a-f]{8}(?:-[0-9a-f]{4}){3}-[0-9a-f]{12}")
_TIME = re.compile(r"\d{4}-\d\d-\d\dT[\d:.]+Z")
_ORDER_NUMBER = re.compile(r"\b[0-9A-Z]{4}-[0-9A-Z]{4}\b")


class Shop(ExitStack):
    """A caller with data of its own. `callback` registers what undoes a change that other tests would notice."""

    def __init__(self, client):
        super().__init__()
        self.client = client
        self.word = "w" + uuid4().hex[:12].translate(str.maketrans("0123456789", "ghijklmnop"))
        """Unique to this shop, for names, SKUs and codes."""
        self.digits = f"9{uuid4().int % 10**9:09}"
        """The same for barcodes."""
        self._ids, self._made = {}, 0

    def send(self, method, url, body=None, **options):
        response = self.client.open(url, method=method, json=body, **options)
        assert response.status_code < 300, (method, url, response.text)
        for found in _ID.findall(response.text):
            self._ids.setdefault(found, f"id {len(self._ids)}")
        return response.json

    def product(self, quantity=None, **values):
        """Return the id of a new product that costs 10. The first has the SKU `{word}-1`, the second `{word}-2`."""
        self._made += 1
        body = {"sku": f"{self.word}-{self._made}", "name": f"Lamp {self._made}", "price": 10} | values
        product_id = self.send("POST", "/products", body)["product_id"]
        if quantity is not None:
            self.send("PUT", f"/stocks/{product_id}", {"quantity": quantity})
        return product_id

    def user(self, name="ada"):
        """Return the id of a new customer with the address `{name}@{word}.example`."""
        return self.send("POST", "/users", {"name": name, "email": f"{name}@{self.word}.example"})["user_id"]

    def order(self, *product_ids, steps=(), **values):
        """Return the URL of a new order of three units of each product, after steps such as `payment`."""
        items = [{"product_id": product_id, "quantity": 3} for product_id in product_ids]
        url = "/orders/" + self.send("POST", "/orders", {"items": items} | values)["order_id"]
        for step in steps:
            self.send("POST", f"{url}/{step}")
        return url

    def pages(self, url, filters=None):
        """Return the call of a list that has at least two entries, with `limit`, `cursor` and these filters."""
        cursor = self.client.get(f"{url}{'&' if '?' in url else '?'}limit=1").json["next"]
        return Call(url, vary={"?limit": 1, "?cursor": cursor} | (filters or {}), ignore=("next",))

    def normalise(self, text, ignore):
        """Return a result without what distinguishes this shop from another one that was prepared in the same way."""
        for unique in (self.word, self.word.upper(), self.digits):
            text = text.replace(unique, "unique")
        text = _ID.sub(lambda found: self._ids.get(found[0], "new id"), text)
        text = _ORDER_NUMBER.sub("number", _TIME.sub(_replace_time, text))
        if not text.startswith("{"):
            return text
        return json.loads(text, object_hook=lambda one: {name: one[name] for name in one if name not in ignore})


def _replace_time(found):
    """Keep a time that a case has chosen. Of a time from the clock, keep only how many days it is from now."""
    moment = datetime.fromisoformat(found[0])
    days = (moment - clocks.system_time()) / timedelta(days=1)
    return found[0] if abs(days) > 1000 else f"in {round(days)} days"
