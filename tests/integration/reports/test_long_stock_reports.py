"""A stock report that needs longer than a request: it comes in pages, tells its progress, and gives way to sales."""

import threading
from datetime import UTC
from decimal import Decimal
from itertools import count
from unittest.mock import Mock

import pytest

from store_manager import clocks
from store_manager.dao import caches
from store_manager.dao import consignments as consignment_rows
from store_manager.dao import products as product_rows
from store_manager.dao import scans as scanned_rows
from store_manager.dao import stocks as stock_rows
from store_manager.database import context
from store_manager.errors import DatabaseUnavailable, ReportNotReady
from store_manager.services.reports import stock_journal, stock_scans, whole_stock
from store_manager.services.reports.sales import DayRange
from store_manager.services.requests import long_reports, throttling
from store_manager.services.valuation import ledgers
from tests.support.database.keyspaces import reset
from tests.support.shop import shops
from tests.support.shop.locations import chain_of_shops
from tests.support.shop.purchasing import transfer
from tests.support.shop.sale_items import new_item, one, pick
from tests.support.shop.stock_api import Stockroom

pytestmark = pytest.mark.usefixtures("database")


def test_a_list_whose_time_ends_goes_on_with_the_next_page(app, monkeypatch):
    api, url = Stockroom(app), "/stocks/reports/roll-forward/stocks?limit=100&"
    for _ in range(4):
        api.sell(one(new_item(on_hand=5, cost=Decimal(2))))
    whole, keep_reported, reads = api.call("GET", url)["stocks"], stock_scans.keep_reported, count(1)
    rest_s = [10]

    def read(cursor):
        rest_s[0] = 10
        return api.call("GET", url + (cursor and f"cursor={cursor}"))

    def time_out_at_every_second(products):
        if next(reads) % 2 == 0:
            rest_s[0] = 0
            raise DatabaseUnavailable("timed out")
        return keep_reported(products)

    monkeypatch.setattr(stock_scans, "PRODUCTS_PER_READ", 1)
    monkeypatch.setattr(stock_scans, "keep_reported", time_out_at_every_second)
    api.call("GET", url, status=503)  # an outage is no end of a page
    monkeypatch.setattr(context, "is_time_over", lambda: True)
    monkeypatch.setattr(context, "require_time", lambda: rest_s[0])
    pages = [read("")]
    while pages[-1]["next"]:
        pages.append(read(pages[-1]["next"]))
    progress = [page["progress"] for page in pages]
    assert (len(pages) > 1, progress[-1], sorted(progress)) == (True, 100, progress)
    assert [line for page in pages for line in page["stocks"]] == whole


def test_the_roll_forward_goes_on_after_its_request(app, monkeypatch):
    api, url = Stockroom(app), "/stocks/reports/roll-forward"
    new_item(on_hand=5, cost=Decimal(2))
    whole, may_go_on, keep_reported = api.call("GET", url), threading.Event(), stock_scans.keep_reported
    monkeypatch.setattr(stock_scans, "keep_reported", lambda found: may_go_on.wait(60) and keep_reported(found))
    with monkeypatch.context() as hurried:
        hurried.setattr(long_reports, "wait", Mock())
        first = api.call("GET", url)
        tables = [app.test_client().get(one, headers={"Accept": "text/csv"}) for one in (url, "/stocks/reports/value")]
    may_go_on.set()
    assert pick(first, "closing complete") == ("0.00", False)
    assert [(len(one.text.splitlines()), "Link" in one.headers) for one in tables] == [(1, True)] * 2, "no row of zeros"
    assert api.call("GET", f"{url}?cursor={first['next']}") == whole
    assert Decimal(whole["closing"]) >= 10


def test_the_sums_of_all_stocks_read_no_product_twice(app, database, monkeypatch, travel, today):
    reset(database)
    api = Stockroom(app)
    for _ in range(5):
        new_item(on_hand=5, cost=Decimal(2))
    travel.by(days=2)
    urls = {"closing": f"roll-forward?from={today}&to={today}", "total_at_cost": f"value?day={today}"}
    api.call("GET", f"/stocks/reports/{urls['closing']}")  # a valuation reads its product
    monkeypatch.setattr(whole_stock, "PRODUCTS_AT_ONCE", 2)
    asked = []
    monkeypatch.setattr(product_rows, "find_many", lambda ids: asked.extend(ids) or {})
    assert [api.call("GET", f"/stocks/reports/{url}")[amount] for amount, url in urls.items()] == ["50.00"] * 2
    assert asked == []


def read_pages(api, url):
    pages = [api.call("GET", url)]
    while pages[-1]["next"]:
        pages.append(api.call("GET", f"{url}&cursor={pages[-1]['next']}"))
    return pages


@pytest.mark.usefixtures("chain")
def test_the_value_of_a_chain_goes_on_after_its_request_and_keeps_its_moment(app, monkeypatch, travel):
    api, url, category = Stockroom(app), "/stocks/reports/value?location=all", shops.new_key()
    items = [new_item(on_hand=5, cost=Decimal(2), category=category) for _ in range(3)]
    for item in items:
        api.adjust(item, 1, "north")
    transfer(api, one(items[1])).sent()
    api.call("PATCH", f"/products/{items[2]['product_id']}", prices={"north": "77.00"})
    at = api.call("GET", "/stocks/reports/inventory")["at"]
    travel.by(minutes=2)
    may_go_on, scan_heads = threading.Event(), scanned_rows.scan_heads
    monkeypatch.setattr(scanned_rows, "HEADS_PER_PAGE", 2)
    monkeypatch.setattr(scanned_rows, "scan_heads", lambda: may_go_on.wait(60) and scan_heads())
    with monkeypatch.context() as hurried:
        hurried.setattr(long_reports, "wait", Mock())
        first = api.call("GET", url)
    assert (first["categories"], first["complete"], first["progress"]) == ([], False, 0)
    travel.by(seconds=1)
    api.sell(one(items[0]))
    may_go_on.set()
    rest = api.call("GET", f"{url}&cursor={first['next']}")
    [own] = (line for line in rest["categories"] if line["category"] == category)
    assert (own["products"], own["at_cost"], own["in_transit"]) == (3, "34.00", "2.00")
    assert api.call("GET", f"{url}&at={at}") == rest, "a past moment shows the same"
    assert api.call("GET", f"{url}&cursor={first['next']}") == rest, "another process begins again"
    of_one = f"/stocks/reports/value?product_id={items[0]['product_id']}&cursor={first['next']}"
    assert app.test_client().get(of_one).status_code in (400, 422)


@pytest.mark.usefixtures("chain")
@pytest.mark.parametrize("location", ["main", "north"])
def test_a_scan_gives_one_location_the_value_of_its_keys(app, monkeypatch, location):
    api, url = Stockroom(app), f"/stocks/reports/value?location={location}"
    sent, sold_out = (new_item(on_hand=5, cost=Decimal(2), category=shops.new_key()) for _ in range(2))
    api.adjust(sent, 1, "north")
    transfer(api, one(sent, quantity=5)).sent()
    api.sell(one(sold_out, quantity=5))
    monkeypatch.setattr(whole_stock, "MAX_SCANNED_LOCATIONS", 100)
    scanned = api.call("GET", url)
    monkeypatch.setattr(whole_stock, "MAX_SCANNED_LOCATIONS", 0)
    assert api.call("GET", url) == scanned
    assert Decimal(scanned["total_at_cost"]) > 0


@pytest.mark.usefixtures("chain")
@pytest.mark.parametrize("report", ["inventory?location=all", "write-offs?location=north"])
def test_the_later_pages_of_a_report_share_the_transfers(app, monkeypatch, report):
    api, url = Stockroom(app), f"/stocks/reports/{report}&limit=1"
    for _ in range(3):
        transfer(api, one(new_item(on_hand=5), quantity=2)).sent().post("closing")
    transfer(api, one(new_item(on_hand=5))).sent()
    read_pages(api, url)  # a valuation reads transfers too
    monkeypatch.setattr(consignment_rows, "find_many", reads := Mock(wraps=consignment_rows.find_many))
    api.call("GET", url)
    of_one_page = reads.call_count
    pages = read_pages(api, url)
    assert (len(pages) > 2, reads.call_count) == (True, 3 * of_one_page)
    caches.forget()
    assert api.call("GET", f"{url}&cursor={pages[0]['next']}") == pages[1], "another process reads the same"


@pytest.mark.parametrize("products_per_read", [1, 2, 100])
def test_pages_of_one_line_have_each_stock_of_a_chain_once(
    app, database, monkeypatch, travel, today, products_per_read
):
    reset(database)
    api, places = Stockroom(app), set()
    monkeypatch.setattr(stock_scans, "PRODUCTS_PER_READ", products_per_read)
    with chain_of_shops():
        for locations in (("main", "north", "south"), ("south",), (), ("main", "south")):
            item = new_item(on_hand=None)
            for location in locations:
                api.adjust(item, 3, location, unit_cost=2)
                api.adjust(item, -1, location, "DAMAGED")
                places.add((item["product_id"], location))
        travel.by(days=3)
        reports = ("inventory?", f"inventory?day={today}&", "write-offs?", "roll-forward/stocks?", "unsold?days=1&")
        for report in reports:
            url = f"/stocks/reports/{report}location=all" + f"&from={today}" * report.startswith("roll")
            pages = [page.get("stocks", page.get("write_offs")) for page in read_pages(api, f"{url}&limit=1")]
            lines = [line for page in pages for line in page]
            assert sorted(pick(line, "product_id location") for line in lines) == sorted(places), report
            assert max(map(len, pages)) == 1, report


@pytest.mark.parametrize("report", ["inventory", "roll-forward/stocks"])
def test_a_page_that_ends_before_its_products_are_valued_leads_to_them(app, monkeypatch, report):
    api, item = Stockroom(app), new_item(on_hand=5, cost=Decimal(2))
    url = f"/stocks/reports/{report}?product_id={item['product_id']}"
    may_go_on, catch_up = threading.Event(), ledgers.Ledger.catch_up
    monkeypatch.setattr(ledgers.Ledger, "catch_up", lambda *given: may_go_on.wait(60) and catch_up(*given))
    with monkeypatch.context() as hurried:
        hurried.setattr(long_reports, "wait", Mock())
        first = api.call("GET", url)
    may_go_on.set()
    rest = api.call("GET", f"{url}&cursor={first['next']}")
    assert (first["stocks"], rest["next"]) == ([], None)
    assert [line.get("value") or line["closing"] for line in rest["stocks"]] == ["10.00"]


def test_the_stock_in_the_journal_goes_on_after_its_request(app, monkeypatch, travel):
    Stockroom(app).sell(one(new_item(on_hand=5, cost=Decimal(2))))
    travel.to(clocks.now())  # other tests have booked ahead, so a later moment may have more movements
    days, may_go_on = DayRange(*[clocks.now().date()] * 2, UTC), threading.Event()
    keep_reported = stock_scans.keep_reported
    whole = stock_journal.sum_debits(days)
    monkeypatch.setattr(stock_scans, "keep_reported", lambda found: may_go_on.wait(60) and keep_reported(found))
    with pytest.raises(ReportNotReady), context.deadline(0.02):
        stock_journal.sum_debits(days)
    may_go_on.set()
    with context.deadline(60):
        assert stock_journal.sum_debits(days) == whole != {}


def test_a_report_gives_way_while_a_sale_is_being_written(app, monkeypatch):
    api, item, commit, is_free = Stockroom(app), new_item(on_hand=5), stock_rows.commit, []
    monkeypatch.setattr(stock_rows, "commit", lambda *given: is_free.append(throttling.give_way(0)) or commit(*given))
    api.sell(one(item))
    assert (set(is_free), throttling.give_way(0)) == ({False}, True)
    pauses = []
    monkeypatch.setattr(throttling, "give_way", pauses.append)
    monkeypatch.setattr(stock_scans, "PRODUCTS_PER_READ", 1)
    api.call("GET", "/stocks/reports/inventory")
    assert pauses
