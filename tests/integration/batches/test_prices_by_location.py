"""A batch of prices changes those of the location that it names, and tells where prices change."""

from uuid import uuid4

import pytest

from tests.support.shop.locations import NORTH, chain_of_shops, limit_caller
from tests.support.shop.promotions import new_item
from tests.support.shop.sale_items import pick


@pytest.fixture
def soaps(api):
    """A category, and its two soaps of 5.00. The first costs 8.00 at North."""
    category = uuid4().hex
    with chain_of_shops():
        own, usual = (new_item("5.00", category=category)["product_id"] for _ in range(2))
        api.call("PATCH", f"/products/{own}", prices={NORTH: "8.00"})
        yield category, own, usual


def prices_of(api, *product_ids):
    return [pick(api.get(f"/products/{one}"), "price prices") for one in product_ids]


def test_a_percentage_at_a_branch_starts_from_its_prices_and_leaves_the_others(api, soaps):
    category, own, usual = soaps
    body = {"category": category, "percent": -10, "location": NORTH}
    assert [line["repriced_at"] for line in api.post("/batches/prices?preview=true", body)["lines"]] == [[NORTH]] * 2
    batch = api.post("/batches/prices", body)
    assert prices_of(api, own, usual) == [("5.00", {NORTH: "7.20"}), ("5.00", {NORTH: "4.50"})]
    api.request("DELETE", f"/batches/{batch['batch_id']}")
    assert prices_of(api, own, usual) == [("5.00", {NORTH: "8.00"}), ("5.00", None)]


def test_a_preview_names_the_branches_that_follow_the_main_price_or_a_sale_price(api, soaps):
    _, own, usual = soaps
    lines = [{"product_id": one, "price": "6.00"} for one in (own, usual)]
    preview = api.call("POST", "/batches/prices?preview=true", lines=lines)
    assert [line["repriced_at"] for line in preview["lines"]] == [["main", "south"], ["main", NORTH, "south"]]
    sale = {"sku": api.get(f"/products/{own}")["sku"], "sale_price": "7.00"}
    assert api.call("POST", "/batches/products?preview=true", lines=[sale])["lines"][0]["repriced_at"] == [NORTH]


def test_a_manager_of_a_branch_sets_only_its_prices(api, soaps, monkeypatch):
    _, own, _ = soaps
    line = {"product_id": own, "price": "7.50"}
    with monkeypatch.context() as limited:
        limit_caller(limited, NORTH)
        api.call("POST", "/batches/prices", lines=[line], status=403)
        api.call("POST", "/batches/prices", lines=[line], location=NORTH, status=207)
    assert prices_of(api, own) == [("5.00", {NORTH: "7.50"})]
