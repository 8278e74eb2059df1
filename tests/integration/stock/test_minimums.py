"""A stock is low only below a minimum that somebody has set: for the product, its category or the shop."""

from uuid import uuid4

import pytest

from store_manager.dao import listings as listing_rows
from store_manager.dao import metadata as metadata_rows
from store_manager.services.catalogue import low_stock_filling
from store_manager.services.shop import minimums
from tests.support.shop import shops
from tests.support.shop.stock_api import Stockroom
from tests.support.shop.tills import configured_shop, pick


@pytest.fixture
def api(app):
    with configured_shop():
        yield Stockroom(app)


def find_low(api, *products):
    """Return the minimum of those of these products that are low."""
    lines = api.get("/stocks/reports/low-stock?limit=100")["stocks"]
    by_id = {line["product_id"]: line["minimum"] for line in lines}
    return [by_id.get(str(one.product_id)) for one in products]


def test_the_nearest_minimum_applies_at_once_and_is_listed_later(api, travel, monkeypatch):
    plain, own, book = (
        shops.new_product(0),
        shops.new_product(2, low_stock_at=3),
        shops.new_product(0, category="Books"),
    )
    tea, cheese = shops.new_product(19, category="Thé"), shops.new_product(19_999, category="THE", unit="g")
    products = plain, own, book, tea, cheese
    assert find_low(api, *products) == [None, 3, None, None, None]

    by_category = [{"category": "the", "minimum": 20}, {"category": "Books", "minimum": 0}]
    assert api.call("PATCH", "/shop", minimum_stock=1, category_minimums=by_category)["minimum_stock"] == 1
    low_stock_filling.catch_up()  # too early: another server may not know of the change
    late, moved = shops.new_product(20, category="Thé"), shops.new_product(5)
    assert find_low(api, *products) == [1, 3, None, 20, 20_000]

    travel.by(minutes=3)
    low_stock_filling.catch_up()
    api.call("PATCH", f"/products/{moved.product_id}", category="thé")
    api.sell({"product_id": str(late.product_id), "quantity": 1})
    monkeypatch.setattr(listing_rows, "walk", lambda *_, **__: pytest.fail("it reads all products"))
    assert find_low(api, *products, moved, late) == [1, 3, None, 20, 20_000, 20, 20]


def test_a_category_keeps_its_minimum_under_a_new_name_unless_it_joins_one_with_its_own(api):
    first, second, third = (uuid4().hex for _ in range(3))
    herb, spice = shops.new_product(1, category=first), shops.new_product(1, category=third)
    by_category = [{"category": first, "minimum": 5}, {"category": third, "minimum": 7}]
    api.call("PATCH", "/shop", category_minimums=by_category)
    api.post("/categories/renamings", {"from": first, "to": second})
    assert find_low(api, herb, spice) == [5, 7]
    api.post("/categories/renamings", {"from": second, "to": third, "merge": True})
    assert (find_low(api, herb, spice), api.get("/shop")["category_minimums"]) == ([7, 7], by_category[1:])
    api.call(
        "PATCH", "/shop", status=400, category_minimums=[by_category[1], {"category": third.upper(), "minimum": 1}]
    )


def test_a_store_of_an_earlier_release_keeps_its_warnings_until_the_owner_decides(api, monkeypatch):
    was_created_after = metadata_rows.was_created_after
    monkeypatch.setattr(
        metadata_rows, "was_created_after", lambda one: one != minimums.MIGRATION and was_created_after(one)
    )
    monkeypatch.setattr(minimums._usual, "value", None)
    few, enough = shops.new_product(9), shops.new_product(10)
    assert api.call("PATCH", "/shop", name="Corner shop")["minimum_stock"] == 10
    assert find_low(api, few, enough) == [10, None]
    api.call("PATCH", "/shop", minimum_stock=0)
    assert find_low(api, few, enough) == [None, None]


def test_a_minimum_of_a_product_or_a_category_is_reordered_but_not_that_of_the_shop(api):
    supplier = api.post("/suppliers", {"name": uuid4().hex})
    category = uuid4().hex
    api.call("PATCH", "/shop", minimum_stock=50, category_minimums=[{"category": category, "minimum": 8}])
    values = {"supplier": supplier["name"]}
    shops.new_product(0, name="Sold out", low_stock_at=5, **values)
    shops.new_product(name="Never counted", low_stock_at=2, **values)
    shops.new_product(7, name="Of the category", category=category, pack_size=6, **values)
    shops.new_product(5, name="At its minimum", low_stock_at=5, **values)
    shops.new_product(0, name="Plain", **values)
    shops.new_product(
        3, name="Own levels", low_stock_at=5, reorder_points={"main": 1}, reorder_targets={"main": 9}, **values
    )
    found = api.get(f"/reorder-suggestions?supplier_id={supplier['supplier_id']}")["suggestions"]
    assert sorted(pick(one, "name quantity reason") for one in found) == [
        ["Never counted", 2, "MINIMUM"],
        ["Of the category", 6, "MINIMUM"],
        ["Sold out", 5, "MINIMUM"],
    ]


@pytest.mark.usefixtures("during_upgrade")
def test_minimums_wait_for_the_upgrade(api):
    assert api.call("PATCH", "/shop", status=409, minimum_stock=3)["code"] == "UPGRADE_UNFINISHED"
    unchanged = {name: api.get("/shop")[name] for name in ("minimum_stock", "category_minimums")}
    assert api.call("PATCH", "/shop", name="Corner shop", **unchanged)["name"] == "Corner shop"
