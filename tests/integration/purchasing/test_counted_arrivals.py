"""Goods that were counted before their arrival was booked are added once."""

from datetime import timedelta
from uuid import UUID

import pytest

from store_manager.dao import stocks as stock_rows
from tests.support.shop import shops
from tests.support.shop.purchasing import held, item, new_goods, new_supplier, purchase, transfer
from tests.support.shop.sale_items import pick
from tests.support.shop.stock_api import Stockroom

pytestmark = pytest.mark.usefixtures("chain", "after_set_up")


def count(api, product, quantity, location="north"):
    lines = [item(product, quantity, location=location)]
    return api.call("POST", "/batches/counts", lines=lines, status=207)


def list_documents(api, product, location):
    movements = api.get(f"/stocks/{product}/movements?location={location}")["movements"]
    names = "kind number from to supplier_name is_correction"
    return [(one["reason"], *pick(one["document"], names)) for one in movements if one["document"]]


def test_the_arrival_of_a_transfer_asks_whether_a_count_has_included_it(api):
    counted, other = new_goods(20, "2.00"), new_goods(20, "2.00")
    count(api, counted, 1)
    moving = transfer(api, item(counted, 8), item(other, 5)).sent()
    batch = count(api, counted, 6)
    count(api, other, 1)

    refusal = moving.post("arrivals", item(counted, 5), item(other, 5), status=409)
    assert refusal["code"] == "ARRIVAL_MAY_BE_COUNTED"
    assert {one["product_id"]: one["quantity"] for one in refusal["surpluses"]} == {counted: 5, other: 1}
    moving.post("arrivals", item(counted, 5, already_counted=6), status=400)
    moving.post("arrivals", item(counted, 5, already_counted=5), item(other, 5, already_counted=0))
    assert [held(product, "north") for product in (counted, other)] == [(6, "12.00"), (6, "12.00")]

    moving.post("arrivals", item(counted, 3, already_counted=3), status=400)  # the surplus is explained
    moving.post("arrivals", item(counted, 3))
    [line] = api.call("DELETE", f"/batches/{batch['batch_id']}", status=207)["lines"]
    assert (line["taken_back"], held(counted, "north")[0]) == ("refused", 9)
    assert moving.audit(timedelta(0)) == []
    assert list_documents(api, counted, "main") == [
        ("SENT", "TRANSFER", moving.draft["number"], "main", "north", None, False)
    ]


def test_a_counted_purchase_is_a_purchase_and_no_surplus_even_if_its_goods_are_sold(app, api, travel, today):
    tea = new_goods(1, "2.00")
    travel.by(days=1)
    order = purchase(api, item(tea, 5, unit_cost="2.00"), supplier_id=new_supplier(api, name="Counted Ltd")).sent()
    count(api, tea, 6, "main")
    api.sell(item(tea, 7), allow_short=True)
    travel.by(days=1)
    order.post("arrivals", item(tea, 8), allow_more=True, status=409)
    order.post("arrivals", item(tea, 8, already_counted=5), allow_more=True)

    assert pick(api.get(f"/stocks/{tea}"), "quantity sold_ahead") == (2, 0)
    figures = Stockroom(app).roll_forward(tea, f"from={today + timedelta(days=1)}&to={today + timedelta(days=2)}")
    assert figures == {"opening": "2.00", "purchases": "16.00", "cost_of_sales": "-14.00", "closing": "4.00"}
    assert order.audit(timedelta(0)) == []
    assert list_documents(api, tea, "main") == [
        ("ARRIVED", "PURCHASE_ORDER", order.draft["number"], None, "main", "Counted Ltd", False)
    ]


def test_an_order_that_is_open_for_months_asks_only_about_a_surplus_that_could_be_its_goods(api, travel):
    stray, forgotten, after_loss = products = [new_goods(20, "2.00") for _ in range(3)]
    order = purchase(api, *(item(product, 10, unit_cost="2.00") for product in products)).sent()
    for product, quantity in ((stray, 21), (forgotten, 29), (after_loss, 10)):
        count(api, product, quantity, "main")
    travel.by(days=60)
    count(api, stray, 21, "main")
    count(api, after_loss, 20, "main")

    refusal = order.post("arrivals", *(item(product, 10) for product in products), status=409)
    assert {one["product_id"]: one["quantity"] for one in refusal["surpluses"]} == {forgotten: 9, after_loss: 10}
    order.post("arrivals", item(stray, 10), *(item(one, 10, already_counted=10) for one in (forgotten, after_loss)))
    assert [held(product, "main")[0] for product in products] == [31, 29, 20]


def test_the_last_counts_are_read_together_also_from_the_ledger(api, monkeypatch):
    archived, once, twice = products = [UUID(new_goods(units, "2.00")) for units in (20, 30, 40)]
    count(api, str(twice), 43, "main")
    shops.drain(monkeypatch, archived)

    counts = stock_rows.find_last_counts(stock_rows.find_many(products).values())
    assert {key: movement.delta for key, movement in counts.items()} == {archived: 20, once: 30, twice: 3}
