"""Expiry dates: each kind of delivery names them, and the list has what is probably still on the shelf."""

from datetime import timedelta
from uuid import uuid4

import pytest

from store_manager.maintenance.audit import runs
from store_manager.maintenance.audit.findings import Code, GracePeriod
from store_manager.maintenance.audit.stocks import StockCheck
from store_manager.models import ExpiryListing
from tests.support import audits
from tests.support.shop import shops
from tests.support.shop.locations import limit_caller


@pytest.fixture
def day(today):
    return lambda days: str(today + timedelta(days=days))


def new_product(**values):
    return str(shops.new_product(0, **values).product_id)


def adjust(api, product_id, delta, expires_on, reason="RECEIVED", **options):
    url = f"/stocks/{product_id}/adjustments"
    return api.call("POST", url, delta=delta, reason=reason, expires_on=expires_on, **options)


def deliver(api, product_id, delta, expires_on):
    line = {"product_id": product_id, "delta": delta, "reason": "RECEIVED", "expires_on": expires_on}
    return api.call("POST", "/batches/adjustments", status=207, lines=[line])


def listed(api, product_id, query=""):
    goods = api.get(f"/expiring-goods?limit=100&{query}")["goods"]
    return [(one["expires_on"], one["quantity"]) for one in goods if one["product_id"] == product_id]


def test_the_list_follows_sales_an_undo_and_the_days(api, day, travel):
    cheese = new_product(unit="g", price_per=1000)
    deliver(api, cheese, 2500, day(2))
    deliver(api, cheese, 4000, day(20))
    mistake = deliver(api, cheese, 9000, day(1))
    api.sell({"product_id": cheese, "quantity": 700, "unit": "g"})
    api.call("DELETE", f"/actions/{mistake['action_id']}", status=207)
    assert listed(api, cheese) == [(day(2), 1800)]
    assert listed(api, cheese, "days=20") == [(day(2), 1800), (day(20), 4000)]
    travel.by(days=25)
    assert listed(api, cheese, "days=0") == [(day(2), 1800), (day(20), 4000)]
    assert api.get("/expiring-goods")["expired"] >= 2


def test_a_day_ends_once_by_a_write_off_or_because_none_are_left(api, day):
    milk = new_product()
    adjust(api, milk, 10, day(5))
    adjust(api, milk, 4, day(-1))
    assert listed(api, milk) == [(day(-1), 4), (day(5), 10)]
    key = str(uuid4())
    for _ in range(2):
        assert adjust(api, milk, -3, day(-1), "DAMAGED", key=key)["expires_on"] == day(-1)
    assert listed(api, milk) == [(day(5), 10)]
    assert "not any more" in adjust(api, milk, -3, day(-1), "DAMAGED", status=409)["detail"]
    adjust(api, milk, 0, day(5), "CORRECTION")
    assert listed(api, milk) == []
    assert api.get(f"/stocks/{milk}")["quantity"] == 11


@pytest.mark.usefixtures("chain")
def test_a_transfer_carries_the_oldest_dates_and_staff_see_only_their_location(api, day, monkeypatch):
    milk = new_product()
    deliver(api, milk, 3, day(1))
    deliver(api, milk, 5, day(4))
    transfer = api.call(
        "POST", "/transfers", items=[{"product_id": milk, "quantity": 4}], to="north", **{"from": "main"}
    )
    url = f"/transfers/{transfer['transfer_id']}"
    api.call("POST", f"{url}/dispatch")
    for _ in range(2):
        api.call("POST", f"{url}/arrivals", items=[{"product_id": milk, "quantity": 2}])
    assert listed(api, milk, "location=main") == [(day(4), 4)]
    limit_caller(monkeypatch, "north")
    assert listed(api, milk) == [(day(1), 3), (day(4), 1)]
    api.get("/expiring-goods?location=main", status=403)


def test_a_purchase_order_brings_several_dates_and_a_correction_takes_its_own_back(api, day):
    milk = new_product()
    supplier_id = api.call("POST", "/suppliers", name=uuid4().hex)["supplier_id"]
    line = {"product_id": milk, "quantity": 12, "unit_cost": "1"}
    order = api.call("POST", "/purchase-orders", supplier_id=supplier_id, items=[line])
    url = f"/purchase-orders/{order['purchase_order_id']}"
    api.call("POST", f"{url}/dispatch")
    items = [line | {"quantity": 6, "expires_on": day(6)}, line | {"quantity": 2, "free": 1, "expires_on": day(3)}]
    api.call("POST", f"{url}/arrivals", items=items)
    deliver(api, milk, 5, day(7))
    api.call("POST", f"{url}/corrections", items=[{"product_id": milk, "quantity": 4}])
    assert listed(api, milk) == [(day(3), 3), (day(6), 2), (day(7), 5)]
    rest = {"number": order["number"], "items": [line | {"quantity": 1, "expires_on": day(2)}]}
    batch = api.call("POST", "/batches/arrivals", status=207, lines=[rest])
    deliver(api, milk, 1, day(7))
    assert listed(api, milk)[0] == (day(2), 1)
    api.call("DELETE", f"/actions/{batch['action_id']}", status=207)
    assert listed(api, milk) == [(day(3), 3), (day(6), 2), (day(7), 6)]


def test_the_list_has_pages(api, day):
    deliver(api, new_product(), 1, day(0))
    deliver(api, new_product(), 1, day(0))
    whole, first = api.get("/expiring-goods?limit=100"), api.get("/expiring-goods?limit=1")
    assert first["count"] == len(whole["goods"])
    assert first["goods"] + api.get(f"/expiring-goods?limit=100&cursor={first['next']}")["goods"] == whole["goods"]


@pytest.mark.parametrize(
    ("header", "cell", "query", "expected"),
    [
        ("Best before", "31/03/2031", "", "2031-03-31"),
        ("Expiry date", "2031-03-04T00:00:00Z", "", "2031-03-04"),
        ("DLC", "4 mars 2031", "", "2031-03-04"),
        ("Use by", "04/03/2031", "&dates=day-first", "2031-03-04"),
        ("Use by", "04/03/2031", "", "unclear_day"),
        ("Expiry", "03/2031", "", "not_a_time"),
    ],
)
def test_a_file_has_dates_as_people_type_them_and_none_is_guessed(api, header, cell, query, expected):
    file = f"SKU,Received,{header}\n{shops.new_product(0).sku},6,{cell}\n"
    response = api.app.test_client().post(f"/spreadsheets?reference=Note{query}", data=file, content_type="text/csv")
    assert response.status_code == 200, response.text
    days = [line["values"]["expires_on"] for line in response.json["lines"]]
    assert days + [cell["reason"] for cell in response.json["wrong"]] == [expected]


def test_a_mistyped_year_and_a_date_on_leaving_goods_refuse_their_lines(api, day):
    milk = new_product()
    for delta, expires_on in [(5, "2005-03-27"), (0, day(1))]:
        [line] = deliver(api, milk, delta, expires_on)["lines"]
        assert line["problem"]["errors"][0]["param"].endswith("expires_on")


@pytest.mark.usefixtures("during_upgrade")
def test_a_date_waits_for_the_upgrade(api, day):
    assert adjust(api, new_product(), 5, day(1), status=409)["code"] == "UPGRADE_UNFINISHED"


def test_the_audit_lists_a_stock_again_whose_row_is_missing(api, day, today):
    milk = new_product()
    deliver(api, milk, 3, day(2))
    expires_on = today + timedelta(days=2)
    monday = expires_on - timedelta(days=expires_on.weekday())
    ExpiryListing.objects.filter(location="main", monday=monday, product_id=milk).delete()
    assert listed(api, milk) == []
    found = runs.run([StockCheck(GracePeriod(timedelta(0)))], repair=True)
    assert [one.code for one in found if hasattr(one, "code")] == [Code.LISTING_MISSING]
    assert listed(api, milk) == [(day(2), 3)]
    assert audits.find_wrong() == []
