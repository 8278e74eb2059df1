"""Reorder suggestions, and the draft that follows from them."""

from datetime import datetime
from decimal import Decimal
from unittest.mock import Mock
from uuid import uuid4

import pytest

from store_manager.services.indexes import sales_sums
from store_manager.services.stock import balances
from tests.support.plugins.times import at
from tests.support.shop import shops
from tests.support.shop.locations import limit_caller
from tests.support.shop.tills import TillClient, pick


@pytest.fixture
def office(app):
    return TillClient(app)


@pytest.fixture
def supplier(office):
    return office.post("/suppliers", {"name": f"Été {uuid4()}", "lead_days": 35, "safety_days": 14, "cover_days": 30})


def product(supplier, quantity, *, at="main", levels=(10, 40), **values):
    if levels:
        values |= {"reorder_points": {at: levels[0]}, "reorder_targets": {at: levels[1]}}
    values = {"supplier": supplier["name"].upper(), "purchase_cost": Decimal("0.1250"), "pack_size": 6} | values
    return str(shops.new_product(quantity, **values).product_id)


def suggested(office, supplier, query=""):
    found, url = {}, f"/reorder-suggestions?supplier_id={supplier['supplier_id']}&limit=1{query}"
    page = {"next": ""}
    while page["next"] is not None:
        page = office.get(url + (page["next"] and f"&cursor={page['next']}"))
        found |= {one["product_id"]: one for one in page["suggestions"]}
    return found


def order(office, supplier, product_id, quantity):
    items = [{"product_id": product_id, "quantity": quantity}]
    draft = office.post("/purchase-orders", {"supplier_id": supplier["supplier_id"], "items": items})
    office.post(f"/purchase-orders/{draft['purchase_order_id']}/dispatch")


def test_suggestions_say_why_and_become_one_draft(office, supplier):
    at_point, below, awaited = (product(supplier, quantity) for quantity in (10, 8, 8))
    selling = product(supplier, 700, levels=None, pack_size=24)
    product(supplier, 0, levels=None)
    product(supplier, None, tracked=False)
    office.post("/sales", {"items": [{"product_id": selling, "quantity": 300}], "payments": [{"method": "CARD"}]})
    order(office, supplier, awaited, 3)
    order(office, supplier, selling, 60)

    found = suggested(office, supplier)
    why = "quantity packs reason available incoming point target sold days lead_days"
    assert {key: pick(one, why) for key, one in found.items()} == {
        at_point: [30, 5, "LEVELS", 10, 0, 10, 40, None, None, None],
        below: [36, 6, "LEVELS", 8, 0, 10, 40, None, None, None],
        selling: [336, 14, "SALES", 400, 60, 490, 790, 300, 30, 35],
    }
    assert selling not in suggested(office, supplier, "&days=60")

    body, key = {"supplier_id": supplier["supplier_id"]}, shops.new_key()
    draft = office.post("/reorder-suggestions/draft", body, Idempotency_Key=key)
    assert {one["product_id"]: one["quantity"] for one in draft["items"]} == {at_point: 30, below: 36, selling: 336}
    assert pick(draft, "status total") == ["DRAFT", "50.25"]
    office.post(f"/purchase-orders/{draft['purchase_order_id']}/dispatch")
    assert suggested(office, supplier) == {}
    again = office.post("/reorder-suggestions/draft", body, Idempotency_Key=key)
    assert again["purchase_order_id"] == draft["purchase_order_id"]
    assert "Nothing needs" in office.post("/reorder-suggestions/draft", body, status=409)["detail"]


@pytest.mark.usefixtures("chain")
def test_each_location_has_its_own_suggestions(office, supplier, monkeypatch):
    north, costless = product(supplier, 99, at="north"), product(supplier, None, at="north", purchase_cost=None)
    at_main = product(supplier, 9, levels=None)
    office.post("/sales", {"items": [{"product_id": at_main, "quantity": 9}], "payments": [{"method": "CARD"}]})
    assert suggested(office, supplier).keys() == {at_main}
    assert suggested(office, supplier, "&location=north").keys() == {north, costless}

    path, body = "/reorder-suggestions/draft", {"supplier_id": supplier["supplier_id"], "location": "north"}
    assert "have no cost" in office.post(path, body, status=409)["detail"]
    assert at_main in office.post(path, body | {"product_ids": [north, at_main]}, status=409)["detail"]
    draft = office.post(path, body | {"product_ids": [north]})
    assert (draft["location"], [one["quantity"] for one in draft["items"]]) == ("north", [42])
    office.get(f"/reorder-suggestions?supplier_id={uuid4()}", status=422)
    limit_caller(monkeypatch, "south")
    office.get("/reorder-suggestions?location=north", status=403)


def test_pages_share_their_sales_and_a_first_page_reads_them_again(office, supplier, monkeypatch):
    selling = [product(supplier, 9, levels=None) for _ in range(3)]
    monkeypatch.setattr(sales_sums, "Reading", readings := Mock(wraps=sales_sums.Reading))
    for number in (1, 2):
        items = [{"product_id": key, "quantity": 4} for key in selling]
        office.post("/sales", {"items": items, "payments": [{"method": "CARD"}]})
        assert [one["sold"] for one in suggested(office, supplier).values()] == [4 * number] * 3
        assert readings.call_count == number


def test_a_page_reads_only_the_stocks_of_products_that_may_be_needed(office, supplier, monkeypatch):
    idle, at_point, short = product(supplier, 3, levels=None), product(supplier, 10), product(supplier, 0, levels=None)
    with at(datetime.fromisoformat("2020-01-01T12:00")):  # so long ago that it is no demand
        office.post("/orders", {"items": [{"product_id": short, "quantity": 2}], "allow_short": True})
    read, find_many = set(), balances.find_many
    monkeypatch.setattr(balances, "find_many", lambda ids, at: read.update(map(str, ids)) or find_many(ids, at))
    assert list(suggested(office, supplier)) == [short, at_point]
    assert idle not in read
