"""Sales and purchases by supplier, a period beside last year, and reports that need longer than a request."""

# ruff: noqa: DTZ001 - the store's times are naive UTC

import threading
from datetime import date, datetime
from decimal import Decimal
from unittest.mock import Mock
from uuid import uuid4
from zoneinfo import ZoneInfo

import pytest

from store_manager.dao import sales_sums as sum_rows
from store_manager.database.context import deadline
from store_manager.errors import ReportNotReady
from store_manager.services.reports import best_sellers, sales
from store_manager.services.requests import long_reports, throttling
from store_manager.services.shop import locations
from tests.support.shop.locations import NORTH, limit_caller
from tests.support.shop.sale_items import new_item, one, pick
from tests.support.shop.tills import TillClient

pytestmark = pytest.mark.usefixtures("database")


@pytest.fixture
def office(app):
    return TillClient(app)


def service(**values):
    return new_item("10.00", on_hand=None, tracked=False, cost=Decimal(4), **values)


@pytest.mark.usefixtures("chain")
def test_a_renamed_supplier_has_its_sales_and_its_purchases_at_each_location(office, travel, monkeypatch):
    travel.to(datetime(2021, 3, 9, 12))
    old, new, unlisted = (f"{name} {uuid4()}" for name in ("Été", "Hiver", "Nobody"))
    supplier = office.post("/suppliers", {"name": old})["supplier_id"]
    goods = new_item("10.00", supplier=old)

    def buy(quantity, location):
        items = [one(goods, quantity=quantity, unit_cost="2.00")]
        draft = office.post("/purchase-orders", {"supplier_id": supplier, "location": location, "items": items})
        url = f"/purchase-orders/{draft['purchase_order_id']}"
        office.post(f"{url}/dispatch")
        office.post(f"{url}/arrivals", {"items": [one(goods, quantity=quantity)]})
        return url

    def report(location, month="03"):
        url = f"/orders/reports/margins?by=supplier&from=2021-{month}-01&to=2021-{month}-30&location={location}"
        return [pick(row, "name revenue margin purchases") for row in office.get(url)["margins"]]

    order, _ = buy(10, "main"), buy(3, NORTH)
    office.call("PATCH", f"/suppliers/{supplier}", name=new)
    office.sell(service(supplier=old.upper()), one(service(supplier=new), quantity=2))
    office.sell(one(service(supplier=unlisted), quantity=2), service())
    travel.to(datetime(2021, 4, 9, 12))
    office.post(f"{order}/returns", {"items": [one(goods, quantity=4)]})
    office.post(f"{order}/freight", {"freight": "1.50"})
    others = [(unlisted, "20.00", "12.00", "0.00"), (None, "10.00", "6.00", "0.00")]
    assert report("main") == [(new, "30.00", "18.00", "13.50"), *others]
    assert report("all") == [(new, "30.00", "18.00", "19.50"), *others]
    assert report("all", "04") == []
    limit_caller(monkeypatch, NORTH)
    assert report(NORTH) == [(new, "0.00", "0.00", "6.00")]
    for name in ("margins", "last-year"):
        office.call("GET", f"/orders/reports/{name}?by=supplier&location=all", status=403)


def test_last_year_has_the_same_local_dates_and_all_of_february(office, app, travel, monkeypatch):
    monkeypatch.setattr(locations, "timezone_of", lambda *_: ZoneInfo("America/Toronto"))
    tea = service(name="Tea")
    for moment, quantity in (
        ((2015, 2, 28, 17), 1),
        ((2016, 2, 28, 17), 2),
        ((2016, 3, 1, 4), 3),
        ((2017, 2, 1, 9), 6),
    ):
        travel.to(datetime(*moment))
        office.sell(one(tea, quantity=quantity))
    travel.by(days=60)

    def report(first, last, by):
        found = office.get(f"/orders/reports/last-year?from={first}&to={last}&by={by}")
        rows = [pick(row, "name revenue last_year_revenue change_percent") for row in found["groups"]]
        return found["last_year_to"], rows

    assert report("2017-02-01", "2017-02-28", "month") == ("2016-02-29", [("2017-02", "60.00", "50.00", 20)])
    assert report("2017-02-01", "2017-02-28", "product")[1] == [("Tea", "60.00", "50.00", 20)]
    assert report("2017-02-01", "2017-02-28", "day")[1] == [
        ("2017-02-01", "60.00", "0.00", None),
        ("2017-02-28", "0.00", "50.00", -100),
    ]
    assert report("2016-02-29", "2016-02-29", "day") == ("2015-02-28", [("2016-02-29", "30.00", "10.00", 200)])
    table = app.test_client().get(
        "/orders/reports/last-year?from=2017-02-01&to=2017-02-28", headers={"Accept": "text/csv"}
    )
    assert "2017-02,,60.00,50.00,20" in table.text
    office.call("GET", "/orders/reports/last-year?from=0001-01-01", status=400)


def test_a_long_report_tells_its_progress_and_goes_on_after_its_request(office, travel, monkeypatch):
    tea, may_go_on, is_halfway, find_orders = service(), threading.Event(), threading.Event(), sum_rows.find_orders
    for month in (1, 7, 12):
        travel.to(datetime(2012, month, 2, 12))
        sale = office.sell(tea)
    travel.by(days=60)

    def find_slowly(ids):
        if reads.call_count == 3:
            is_halfway.set()
            may_go_on.wait(60)
        return find_orders(ids)

    def ask(seconds):
        with deadline(seconds):
            return best_sellers.find(sales.DayRange(date(2012, 1, 1), date(2012, 12, 31), ZoneInfo("UTC")), limit=1)

    monkeypatch.setattr(sum_rows, "find_orders", reads := Mock(side_effect=find_slowly))
    with pytest.raises(ReportNotReady):
        ask(0.02)
    assert is_halfway.wait(60)
    with pytest.raises(ReportNotReady) as late:
        ask(0.02)
    assert 50 <= late.value.details["progress"] < 99
    may_go_on.set()
    assert [best.quantity for best in ask(60)] == [3]
    assert reads.call_count == 3
    office.on(sale, "returns", items=[one(tea)])
    assert [best.quantity for best in ask(60)] == [2], "only one request gets the result"


def test_a_report_pauses_while_a_sale_is_served(monkeypatch):
    monkeypatch.setattr(long_reports, "UNHINDERED_S", -1)
    monkeypatch.setattr(long_reports, "PAUSE_PER_WORK", 10**9)
    monkeypatch.setattr(long_reports, "MAX_PAUSE_S", 60)
    report = long_reports.resumable(long_reports.advance)
    is_selling, is_sold = threading.Event(), threading.Event()

    def sell():
        with throttling.writing():
            is_selling.set()
            is_sold.wait(60)

    threading.Thread(target=sell).start()
    assert is_selling.wait(60)
    with deadline(0.2), pytest.raises(ReportNotReady):
        report()
    is_sold.set()
    with deadline(30):
        report()
    with throttling.writing(), deadline(30):  # as a draft of reorder suggestions: it does not wait for itself
        report()


def test_an_abandoned_report_makes_room_for_the_one_that_is_wanted(monkeypatch):
    may_end, begun = threading.Event(), []

    @long_reports.resumable
    def report(number):
        begun.append(number)
        may_end.wait(60)
        return number

    def ask(number):
        with deadline(0.02), pytest.raises(ReportNotReady) as late:
            report(number)
        assert late.value.details["progress"] == 0

    monkeypatch.setattr(long_reports, "MAX_OVERDUE", 1)
    for number, idle_s in ((1, 600), (2, 600), (3, -600)):
        monkeypatch.setattr(long_reports, "IDLE_S", idle_s)
        ask(number)
    may_end.set()
    with deadline(30):
        assert report(3) == 3
    assert begun.count(3) == 1
