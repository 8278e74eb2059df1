"""What a caller who is limited to locations, or to a role, can neither read nor change."""

from contextvars import ContextVar

import pytest

from store_manager import clocks
from store_manager.http import fields
from store_manager.services.money import gift_cards
from tests.support.shop.locations import NORTH, SOUTH, add_till, limit_caller
from tests.support.shop.sale_items import new_item, pick
from tests.support.shop.stock_api import Stockroom

pytestmark = pytest.mark.usefixtures("chain")


@pytest.fixture
def api(app):
    return Stockroom(app)


@pytest.fixture
def lamp(api):
    item = new_item(on_hand=None)
    for location in (NORTH, SOUTH):
        api.adjust(item, 5, location, unit_cost="4.00")
    api.call("PATCH", f"/products/{item['product_id']}", cost="4.00")
    return item


def test_an_order_shows_its_costs_only_at_the_callers_locations(api, lamp, monkeypatch):
    sales = [api.sell(lamp, location=location) for location in (NORTH, SOUTH)]
    limit_caller(monkeypatch, NORTH)
    assert [api.call("GET", f"/orders/{one['order_id']}")["lines"][0]["unit_cost"] for one in sales] == ["4.00", None]


def test_the_batches_and_stock_changes_of_other_locations_are_not_shown(api, lamp, monkeypatch):
    product_id = lamp["product_id"]
    line = {"product_id": product_id, "delta": 1, "reason": "FOUND"}
    own, *others = (
        api.call("POST", "/batches/adjustments", reference=product_id, lines=[line | {"location": at}], status=207)
        for at in (NORTH, SOUTH, "main")
    )
    limit_caller(monkeypatch, NORTH)
    assert [one["batch_id"] for one in api.call("GET", f"/batches?reference={product_id}")["batches"]] == [
        own["batch_id"]
    ]
    api.call("GET", f"/batches/{own['batch_id']}")
    for other in others:
        api.call("GET", f"/batches/{other['batch_id']}", status=403)
    changes = api.call("GET", f"/changes?id={product_id}&kind=STOCK")["changes"]
    assert [one["details"] for one in changes] == ["quantity at north: 5 -> 6", "quantity at north: 0 -> 5"]


def test_a_void_needs_the_location_where_it_is_booked(api, monkeypatch):
    url = f"/gift-cards/{gift_cards.id_of(api.new_card(50))}"
    limit_caller(monkeypatch, NORTH)
    api.call("POST", f"{url}/voids", status=403)
    assert api.call("GET", url)["balance"] == "50.00"
    limit_caller(monkeypatch, "main")
    assert api.call("POST", f"{url}/voids")["balance"] == "0.00"


def test_a_sale_price_can_not_undercut_the_own_price_of_another_location(api, lamp, monkeypatch):
    url, other = f"/products/{lamp['product_id']}", f"/products/{new_item()['product_id']}"
    api.call("PATCH", url, prices={SOUTH: "20.00"})
    limit_caller(monkeypatch, NORTH)
    api.call("PATCH", url, sale_price="0.01", status=403)
    api.call("PATCH", url, name="Lantern")
    api.call("PATCH", other, sale_price="0.01", status=403)


def test_the_flag_of_an_offline_sale_tells_that_its_seller_works_elsewhere(api, lamp, monkeypatch):
    till = add_till(SOUTH)
    with monkeypatch.context() as limited:
        limit_caller(limited, NORTH)
        sale = api.sell(lamp, sold_at=f"{clocks.now().isoformat()}Z", till=till)
    api.on(sale, "review")
    assert [pick(flag, "kind expected actual") for flag in sale["flags"]] == [("LOCATION", SOUTH, None)]


def test_a_clerk_books_a_delivery_but_gives_it_no_cost(api, lamp, monkeypatch):
    limit_caller(monkeypatch, NORTH, role="clerk")
    line = {"product_id": lamp["product_id"], "delta": 1, "reason": "RECEIVED", "location": NORTH, "unit_cost": 9999}
    api.adjust(lamp, 1, NORTH, unit_cost=9999, status=403)
    api.call("POST", "/batches/adjustments", lines=[line], status=403)
    api.adjust(lamp, 1, NORTH)
    monkeypatch.undo()
    assert pick(api.stock(lamp, NORTH), "quantity value") == (6, "24.00")


def test_a_role_that_sees_no_costs_gets_the_stock_value_only_at_its_price(api, monkeypatch):
    api.adjust(new_item(on_hand=None), 1, NORTH, unit_cost="4.00")
    monkeypatch.setattr(fields, "COST_IS_SHOWN", ContextVar("cost_is_shown", default=False))
    report = api.call("GET", f"/stocks/reports/value?location={NORTH}")
    assert pick(report, "total_at_cost total_in_transit") == (None, None)
    assert {(*pick(one, "at_cost in_transit"), bool(one["at_price"])) for one in report["categories"]} == {
        (None, None, True)
    }
