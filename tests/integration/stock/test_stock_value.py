"""Stocks at several locations, and their value, as callers see them."""

from datetime import timedelta
from decimal import Decimal
from uuid import UUID, uuid4

import pytest

from store_manager.http import access
from store_manager.maintenance.audit.findings import GracePeriod
from store_manager.maintenance.audit.stocks import StockCheck
from store_manager.models.stocks import stock_id_of
from store_manager.services.access.callers import AccessKeys, Caller
from store_manager.services.catalogue import low_stock
from tests.support.shop.locations import limit_caller
from tests.support.shop.sale_items import new_item, pick
from tests.support.shop.stock_api import Stockroom

pytestmark = pytest.mark.usefixtures("database")


@pytest.fixture
def api(app):
    return Stockroom(app)


def audit(item, location="main"):
    return [
        found.code
        for found in StockCheck(GracePeriod(timedelta(0))).inspect(stock_id_of(UUID(item["product_id"]), location))
    ]


@pytest.mark.usefixtures("chain")
def test_each_location_has_its_own_units(api, monkeypatch):
    item = new_item(on_hand=None, low_stock_at=10)
    key, url = item["product_id"], f"/stocks/{item['product_id']}"
    monkeypatch.setattr(low_stock, "remove_after_rise", lambda _, at, *__: at == "north" or pytest.fail("main rose"))
    first = api.send("PUT", f"{url}?location=North", quantity=0)
    assert (first.status_code, first.headers["Location"]) == (201, f"{url}?location=north")
    api.adjust(item, 20, "north", unit_cost="2.0355")
    repeated = [api.adjust(item, -1, "north", "DAMAGED", key=f"broken-{key}") for _ in range(2)]
    assert [pick(one, "product_id version value_delta") for one in repeated] == [(key, 3, "-2.04")] * 2
    assert pick(api.stock(item, "north"), "product_id location quantity value") == (key, "north", 19, "38.67")
    api.call("GET", url, status=404)
    assert [pick(one, "location available average_cost") for one in api.call("GET", f"{url}/locations")["stocks"]] == [
        ("main", 0, None),
        ("north", 19, "2.0355"),
        ("south", 0, None),
    ]
    assert {one["product_id"] for one in api.call("GET", f"{url}/movements?location=north")["movements"]} == {key}
    for location, units in (("main", 0), ("north", 19)):
        found = api.call("POST", "/catalogue/availability", product_ids=[key], location=location)["stocks"]
        assert [(one["product_id"], one["available"]) for one in found] == [(key, units)]
        for report, is_listed in (("overview-stocks", True), ("low-stock", not units)):
            lines = api.call("GET", f"/stocks/reports/{report}?location={location}&limit=100")["stocks"]
            assert [one["available"] for one in lines if one["product_id"] == key] == [units] * is_listed
    assert audit(item, "north") == []

    monkeypatch.setattr(low_stock, "remove_after_rise", lambda *_: None)  # now main may rise too
    api.adjust(item, 2)
    for location in ("main", "north"):
        api.call("POST", f"{url}/revaluations?location={location}", unit_cost=0)
    counts_at_north = [f"quantity at north: {step}" for step in ("20 -> 19", "0 -> 20", "0 -> 0")]
    for location, details in (
        ("main", ["cost: 0.0000", "quantity: 0 -> 2"]),
        ("north", ["cost at north: 0.0000", *counts_at_north]),
    ):
        limit_caller(monkeypatch, location)
        assert [one["details"] for one in api.get(f"/changes?id={key}&kind=STOCK")["changes"]] == details


@pytest.mark.usefixtures("chain")
def test_a_refused_request_writes_nothing(api, monkeypatch):
    item = new_item(on_hand=5, cost=Decimal(2))
    api.adjust(item, 1, "south")
    api.call("PATCH", "/locations/south", closed=True)
    for delta, location, unit_cost, cause in (
        (1, "west", None, "unknown location"),
        (1, "south", None, "closed"),
        (1, "main", "-0.01", "at least 0"),
        (1, "main", "1.00001", "four decimal places"),
        (-1, "main", "1", "`delta` above 0"),
    ):
        assert cause in str(api.adjust(item, delta, location, unit_cost=unit_cost, status=400))
    api.revalue(item, -1, status=400)
    limit_caller(monkeypatch, "south")
    api.adjust(item, 1, status=403)
    api.revalue(item, 1, status=403)
    assert [pick(api.stock(item, at), "version value") for at in ("main", "south")] == [(1, None), (1, "2.00")]
    assert [one["value"] for one in api.call("GET", f"/stocks/{item['product_id']}/locations")["stocks"]] == [
        None,
        None,
        "2.00",
    ]


@pytest.mark.parametrize("role", ["clerk", "manager"])
def test_only_a_role_that_sees_costs_sees_values(api, monkeypatch, role):
    item = new_item(on_hand=1, cost=Decimal("917.31"))
    url = f"/stocks/{item['product_id']}"
    monkeypatch.setattr(AccessKeys, "are_needed", property(lambda _: True, lambda *_: None), raising=False)
    monkeypatch.setattr(access, "_identify", lambda _: Caller("Marie", role, uuid4()))
    for path in (
        url,
        f"{url}/movements",
        f"{url}/locations",
        "/stocks?limit=100",
        "/stocks/reports/overview-stocks?limit=100",
    ):
        assert ("917.31" in api.send("GET", path).text) == (role == "manager"), path


def test_the_undo_of_a_delivery_takes_back_the_value_that_it_added(api):
    item = new_item(on_hand=10, cost=Decimal(1))
    line = {"product_id": item["product_id"], "delta": 10, "reason": "RECEIVED", "unit_cost": "99.9999"}
    batch = api.call("POST", "/batches/adjustments", lines=[line, line | {"delta": -1}], status=207)
    assert pick(api.stock(item), "quantity value") == (20, "1010.00")
    api.call("DELETE", f"/batches/{batch['batch_id']}", status=207)
    assert pick(api.stock(item), "quantity value") == (10, "10.00")


@pytest.mark.usefixtures("chain", "after_set_up")
def test_a_revaluation_holds_for_all_locations_so_a_manager_of_some_may_not_make_it(api, monkeypatch):
    item = new_item(on_hand=5, cost=Decimal(2))
    api.adjust(item, 1, "north", unit_cost=2)
    with monkeypatch.context() as limited:
        limit_caller(limited, "main", "north")
        assert api.revalue(item, 3, status=403)["code"] == "OPERATION_NOT_ALLOWED"
    assert [api.stock(item, at)["value"] for at in ("main", "north")] == ["10.00", "2.00"]
    assert pick(api.revalue(item, 3), "delta reason value_delta") == (0, "REVALUED", "5.00")
    assert [api.stock(item, at)["value"] for at in ("main", "north")] == ["15.00", "3.00"]


@pytest.mark.usefixtures("chain")
def test_the_list_of_changes_names_a_revaluations_cost_to_those_who_see_costs(api, monkeypatch):
    item = new_item(on_hand=None)
    api.adjust(item, 1, "north", unit_cost=2)
    api.call("POST", f"/stocks/{item['product_id']}/revaluations?location=north", status=201, unit_cost="3.125")
    url = f"/changes?kind=STOCK&id={item['product_id']}&limit=1"
    assert pick(api.get(url)["changes"][0], "action details") == ("REVALUED", "cost at north: 3.1250")
    monkeypatch.setattr(AccessKeys, "are_needed", property(lambda _: True, lambda *_: None), raising=False)
    monkeypatch.setattr(access, "_identify", lambda _: Caller("Marie", "manager", uuid4(), locations=("north",)))
    monkeypatch.setattr(access, "operations_of", lambda *_: {"list_changes"})
    assert api.get(url)["changes"][0]["details"] == "cost at north"
