"""The products that need new labels, because their price has changed in a period."""

from datetime import timedelta
from uuid import uuid4

import pytest

from store_manager import clocks
from store_manager.app import create_app
from tests.support.shop.tills import TillClient


@pytest.fixture(scope="module")
def api(settings, database):
    return TillClient(create_app(settings, database))


class Shelf:
    """Products of a new category, known by their names."""

    def __init__(self, api):
        self.api, self.category, self.names = api, uuid4().hex, {}

    def add(self, name, edit=None, **values):
        given = {"sku": uuid4().hex, "name": name, "price": "10.00", "category": self.category}
        product_id = self.api.call("POST", "/products", **given, **values)["product_id"]
        self.names[product_id] = name
        if edit:
            self.api.call("PATCH", f"/products/{product_id}", **edit)
        return product_id

    def repriced(self, day, location="main"):
        found = self.api.call("GET", f"/catalogue/price-changes?to={day}&location={location}&category={self.category}")
        return {self.names[product_id] for product_id in found["product_ids"]}


@pytest.mark.usefixtures("chain")
def test_each_location_gets_the_products_whose_price_has_changed_there(api, today):
    shelf = Shelf(api)
    shelf.add("new")
    shelf.add("renamed", {"description": "Now with a price: 2 -> 3"})
    shelf.add("edited", {"price": "11.00"})
    shelf.add("edited, but not in the north", {"price": "11.00"}, prices={"north": "12.00"})
    shelf.add("north", {"prices": {"north": "13.00", "south": "9.00"}}, prices={"north": "12.00", "south": "9.00"})
    shelf.add("south no more", {"prices": None}, prices={"south": "9.00"})
    shelf.add("reduced", {"sale_price": "8.00"})
    api.request("DELETE", f"/products/{shelf.add('archived', {'price': '11.00'})}")
    api.post("/batches/prices", {"lines": [{"product_id": shelf.add("in a batch"), "price": "7.00"}]})
    Shelf(api).add("of another category", {"price": "11.00"})
    everywhere = {"edited", "reduced", "in a batch"}
    assert shelf.repriced(today) == everywhere | {"edited, but not in the north"}
    assert shelf.repriced(today, "north") == everywhere | {"north"}
    assert shelf.repriced(today, "south") == everywhere | {"edited, but not in the north", "south no more"}
    assert shelf.repriced(today - timedelta(days=1)) == set()


def test_a_planned_sale_counts_on_the_days_on_which_it_begins_and_ends(api, today, travel):
    shelf = Shelf(api)
    begins, ends = (f"{(clocks.now() + timedelta(days=days)).isoformat(timespec='seconds')}Z" for days in (2, 4))
    shelf.add("sale", {"sale_price": "8.00", "sale_from": begins, "sale_until": ends})
    assert shelf.repriced(today) == set()
    assert shelf.repriced(today + timedelta(days=2)) == set()  # it has not begun yet
    travel.by(days=5)
    assert [bool(shelf.repriced(today + timedelta(days=days))) for days in (1, 2, 3, 4)] == [False, True, False, True]


def test_a_period_that_is_backwards_or_forgotten_is_refused(api, today):
    for query, param in ((f"from={today}&to={today - timedelta(days=1)}", "to"), ("from=2001-01-01", "from")):
        refusal = api.get(f"/catalogue/price-changes?{query}", status=400)
        assert refusal["errors"][0]["param"] == param
