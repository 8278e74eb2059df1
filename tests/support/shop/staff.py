"""A shop with an owner, staff and enrolled browsers, for tests of the API."""

from uuid import uuid4

from store_manager.http.contexts import EXTENSION
from store_manager.services.access import keys, staff
from tests.support.shop.shops import AWKWARD_PRICE

PIN, OTHER_PIN, WRONG_PIN = "2580", "1470", "9031"


def new_browser(app):
    """Return a client that sends what a browser adds for a page of the store."""
    client = app.test_client()
    client.environ_base["HTTP_ORIGIN"] = "http://localhost"
    return client


def sign_in(browser, staff_id, pin=PIN):
    return browser.post("/session/pin", json={"staff_id": staff_id, "pin": pin})


def reopen(app):
    """Remove all access, because other tests use the same keyspace."""
    staff.remove_all()
    for key in keys.list_all():
        keys.remove(key)
    held = app.extensions[EXTENSION].keys
    held.are_needed = False
    held.read()


class Team:
    """Closes the store. `owner` is a browser on which the first owner has signed in."""

    def __init__(self, app, name=None, browser=None):
        self.app, self.owner = app, browser or new_browser(app)
        self.name = name or f"Marie {uuid4().hex[:6]}"
        made = self.owner.post("/staff/first-owner", json={"name": self.name, "pin": PIN}).json
        self.owner_id, self.recovery_code = made["staff_id"], made["recovery_code"]
        self.enrol("Office", self.owner)
        assert sign_in(self.owner, self.owner_id).status_code == 201

    def add(self, name, role="clerk"):
        added = self.owner.post("/staff", json={"name": name, "role": role, "pin": PIN})
        assert added.status_code == 201, added.text
        return added.json["staff_id"]

    def enrolment_code(self, name):
        return self.owner.post("/devices", json={"name": name}).json["url"].partition("#device=")[2]

    def enrol(self, name="Till", browser=None):
        browser = browser or new_browser(self.app)
        enrolled = browser.post("/session/device", json={"code": self.enrolment_code(name)})
        assert enrolled.status_code == 201, enrolled.text
        return browser

    def till_of(self, staff_id):
        """Return a new device on which this person has signed in."""
        till = self.enrol()
        assert sign_in(till, staff_id).status_code == 201
        return till

    def product(self, quantity=9, **values):
        body = {"sku": uuid4().hex, "name": "Lamp", "price": AWKWARD_PRICE} | values
        product_id = self.owner.post("/products", json=body).json["product_id"]
        assert self.owner.put(f"/stocks/{product_id}", json={"quantity": quantity}).status_code < 300
        return product_id
