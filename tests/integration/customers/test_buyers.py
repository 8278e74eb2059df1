"""The buyers of a product, for a recall."""

from datetime import timedelta
from uuid import uuid4

import pytest

from store_manager import clocks
from store_manager.services.reports import buyers
from tests.support.shop import shops
from tests.support.shop.locations import NORTH, limit_caller
from tests.support.shop.tills import TillClient


@pytest.fixture
def api(app):
    """Each test has a product of its own."""
    return TillClient(app)


def customer(name, **values):
    return str(shops.new_user(name=name, **values).user_id)


def read_all(api, query=""):
    """Return the name and the quantity of each buyer on all pages, and how many sales have no customer."""
    found, unnamed, cursor = [], 0, ""
    while cursor is not None:
        page = api.get(f"/users/buyers?product_id={api.product_id}&{query}{cursor and '&cursor='}{cursor}")
        found += [(one["name"], one["quantity"]) for one in page["buyers"]]
        unnamed += page["without_customer"]
        cursor = page["next"]
    return found, unnamed


@pytest.mark.usefixtures("till")
def test_each_sale_is_listed_once_with_what_its_customer_still_has(api, monkeypatch):
    api.on(api.sell(*api.items(3), user_id=customer("Kept")), "returns", items=[api.items()[0] | {"restock": False}])
    api.on(api.sell(*api.items(), user_id=customer("Returned")), "returns", items=api.items())
    api.place(*api.items(), user_id=customer("Waiting"))
    in_parts = api.on(api.place(*api.items(5), user_id=customer("Parts")), "payment")
    api.on(in_parts, "fulfilment", items=api.items(2))
    api.sell(*api.items())
    api.on(api.sell(*api.items(4)), "customer", "PUT", user_id=customer("Late"))
    api.sell(*api.items(), user_id=(erased := customer("Erased")))
    api.request("DELETE", f"/users/{erased}")
    pack = api.call("POST", "/products", sku=uuid4().hex, name="Six", price=50, pack_of=api.product_id, pack_units=6)
    api.sell({"product_id": pack["product_id"], "quantity": 2}, user_id=customer("Packs"))
    api.on(in_parts, "fulfilment")

    expected = [("Parts", 5), ("Packs", 12), ("Late", 4), ("Kept", 2)], 2
    assert read_all(api) == read_all(api, "limit=1") == expected
    monkeypatch.setattr(buyers, "MOVEMENTS_PER_READ", 3)
    monkeypatch.setattr(buyers, "MAX_SALES", 1)
    assert read_all(api) == expected
    assert "is a pack" in api.request("GET", f"/users/buyers?product_id={pack['product_id']}", status=422).text


@pytest.mark.usefixtures("till")
def test_a_period_and_a_location_narrow_the_list_and_an_archived_product_keeps_it(api, monkeypatch, travel, today):
    with travel.to(clocks.now() - timedelta(days=40)):
        api.sell(*api.items(), user_id=customer("Early"))
    api.call("PUT", f"/stocks/{api.product_id}?location={NORTH}", quantity=9)
    api.sell(*api.items(2), user_id=customer("North"), location=NORTH)
    api.sell(*api.items(3), user_id=customer("=Zoé()", phone="+1 514 555-0100"))
    api.request("DELETE", f"/products/{api.product_id}")

    assert read_all(api, "limit=1") == ([("=Zoé()", 3), ("Early", 1), ("North", 2)], 0)
    assert read_all(api, f"from={today - timedelta(days=29)}&location=main") == ([("=Zoé()", 3)], 0)
    assert read_all(api, f"to={today - timedelta(days=30)}") == ([("Early", 1)], 0)
    table = api.request("GET", f"/users/buyers?product_id={api.product_id}", Accept="text/csv").text.splitlines()
    assert (len(table), table[1].split(",")[1:3]) == (4, ["'=Zoé()", "'+1 514 555-0100"])
    limit_caller(monkeypatch, NORTH, role="clerk")
    assert read_all(api) == ([("North", 2)], 0)
    api.request("GET", f"/users/buyers?product_id={api.product_id}&location=main", status=403)


@pytest.mark.usefixtures("till")
def test_the_buyers_of_an_untracked_product_are_found_by_the_orders(api, monkeypatch, travel, today):
    other = api.items()
    with travel.to(clocks.now() - timedelta(days=20)):
        api.product_id = api.call("POST", "/products", sku=uuid4().hex, name="Pie", price=5, tracked=False)[
            "product_id"
        ]
        api.sell(*api.items(), user_id=customer("Early"))
    with travel.to(clocks.now() - timedelta(days=10)):
        ahead = api.on(api.place(*api.items(6), user_id=customer("Ordered")), "payment")
    api.on(ahead, "fulfilment")
    api.on(api.sell(*api.items(3), user_id=customer("Kept")), "returns", items=api.items())
    api.place(*api.items(), user_id=customer("Waiting"))
    api.on(api.on(api.place(*api.items(5), user_id=customer("Parts")), "payment"), "fulfilment", items=api.items(4))
    api.sell(*other, user_id=customer("Other goods"))
    api.sell(*api.items())

    recent = [("Parts", 4), ("Kept", 2), ("Ordered", 6)]
    assert read_all(api, "limit=1") == ([*recent, ("Early", 1)], 1)
    assert read_all(api, f"location={NORTH}") == ([], 0)
    monkeypatch.setattr(buyers, "ORDERS_PER_READ", 2)
    monkeypatch.setattr(buyers, "MAX_READS", 1)
    assert read_all(api, f"from={today - timedelta(days=2)}") == (recent, 1)
