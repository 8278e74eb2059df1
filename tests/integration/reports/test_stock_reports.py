"""The stock at a past moment, write-offs, and margins at the average cost."""

import csv
import io
from datetime import timedelta
from decimal import Decimal
from uuid import UUID

import pytest

from store_manager import clocks
from store_manager.maintenance.audit.findings import GracePeriod
from store_manager.maintenance.audit.stock_books import StockBooksCheck
from store_manager.services.purchasing import transfers
from store_manager.services.purchasing.steps import Item
from store_manager.services.reports import stock_scans
from store_manager.services.stock import flows
from store_manager.services.system import past_upgrades
from tests.support.shop import shops
from tests.support.shop.sale_items import new_item, one, pick
from tests.support.shop.stock_api import Stockroom
from tests.support.upgrades import upgraded_at
from tests.support.waiting import until

pytestmark = pytest.mark.usefixtures("database")


@pytest.fixture
def api(app):
    return Stockroom(app)


def note_moment():
    """Return a moment after every movement so far, and before the next one."""
    moment = clocks.now()
    until(lambda: clocks.now() > moment)
    return f"{moment.isoformat(timespec='milliseconds')}Z"


def read_all(api, name, item, query=""):
    """Return the lines of a report on one product in the whole chain, read one at a time."""
    url, lines, cursor = f"/stocks/reports/{name}?location=all&product_id={item['product_id']}&limit=1{query}", [], ""
    while cursor is not None:
        page = api.call("GET", url + (cursor and f"&cursor={cursor}"))
        lines, cursor = lines + page.get("stocks", page.get("write_offs")), page["next"]
    return lines


@pytest.mark.usefixtures("chain")
def test_no_unit_and_no_cent_is_missing_at_any_moment_of_a_transfer(api, monkeypatch):
    monkeypatch.setattr(stock_scans, "FIRST_MOVEMENTS", 2)
    category = shops.new_key()
    item, moments = new_item(on_hand=None, category=category), [note_moment()]
    api.adjust(item, 3, unit_cost="1.00")
    api.adjust(item, 8, unit_cost="1.37")
    sale = api.sell(one(item, quantity=3))
    moments.append(note_moment())
    transfer = api.call("POST", "/transfers", **{"from": "main", "to": "north"}, items=[one(item, quantity=7)])
    url = f"/transfers/{transfer['transfer_id']}"
    api.call("POST", f"{url}/dispatch")
    api.call("POST", f"{url}/arrivals", items=[one(item, quantity=4)])
    moments.append(note_moment())
    api.adjust(item, 2, "north", unit_cost="2.035")
    api.call("POST", f"{url}/arrivals", items=[one(item, quantity=2)])
    api.call("POST", f"{url}/closing")
    api.on(sale, "returns", items=[one(item)], location="north")
    assert pick(api.adjust(item, 1, "north", "FOUND"), "value_delta") == ("1.44",)
    api.call("DELETE", f"/products/{item['product_id']}", status=204)
    moments.append(note_moment())

    names = "location quantity value in_transit in_transit_value"
    assert [[pick(line, names) for line in read_all(api, "inventory", item, f"&at={at}")] for at in moments] == [
        [],
        [("main", 8, "10.15", 0, "0.00")],
        [("main", 1, "1.27", 3, "3.81"), ("north", 4, "5.07", 0, "0.00")],
        [("main", 1, "1.27", 0, "0.00"), ("north", 10, "14.39", 0, "0.00")],
    ]
    sums = api.call("GET", f"/stocks/reports/value?location=all&at={moments[2]}")["categories"]
    assert [pick(line, "products at_cost in_transit") for line in sums if line["category"] == category] == [
        (1, "6.34", "3.81")
    ]
    losses = read_all(api, "write-offs", item)
    assert [pick(line, "location lost_in_transit value") for line in losses] == [("main", 1, "1.27")]


def test_a_moment_before_the_first_value_is_estimated_and_every_page_has_the_same_moment(api, monkeypatch):
    monkeypatch.setattr(stock_scans, "HEADS_PER_READ", 200)
    items = [new_item(on_hand=units) for units in (4, 5, 6)]
    api.call("PATCH", f"/products/{items[0]['product_id']}", cost=2)
    moment = note_moment()
    api.adjust(items[0], 1, unit_cost=7)
    url = f"/stocks/reports/inventory?at={moment}"
    table = api.app.test_client().get(url, headers={"Accept": "text/csv"}).data.decode("utf-8-sig")
    rows = list(csv.DictReader(io.StringIO(table)))
    found = [
        [pick(row, "quantity value estimated") for row in rows if row["product_id"] == item["product_id"]]
        for item in items
    ]
    assert found == [[("4", "8.00", "true")], [("5", "", "true")], [("6", "", "true")]]
    first = api.call("GET", "/stocks/reports/inventory?limit=1")
    assert api.call("GET", f"/stocks/reports/inventory?limit=1&cursor={first['next']}")["at"] == first["at"]
    for query in (f"at={clocks.now() + timedelta(days=1):%FT%RZ}", f"at={moment}&day=2020-01-01", "cursor=abc"):
        api.call("GET", f"/stocks/reports/inventory?{query}", status=400)


def test_write_offs_are_neither_sales_nor_undone_batches(api):
    item = new_item(on_hand=20, cost=Decimal("1.50"))
    api.sell(one(item))
    for units, reason in ((1, "DAMAGED"), (2, "DAMAGED"), (4, "LOST"), (1, "CORRECTION")):
        api.adjust(item, -units, reason=reason)
    line = {"product_id": item["product_id"], "delta": -5, "reason": "LOST"}
    batch = api.call("POST", "/batches/adjustments", lines=[line], status=207)
    api.call("DELETE", f"/batches/{batch['batch_id']}", status=207)
    api.call("PUT", f"/stocks/{item['product_id']}", quantity=9)
    [found] = read_all(api, "write-offs", item)
    assert pick(found, "damaged damaged_value lost missing corrected quantity value") == (
        3,
        "4.50",
        4,
        2,
        1,
        10,
        "15.00",
    )
    assert read_all(api, "write-offs", item, "&to=2020-01-01") == []


def test_write_offs_read_only_the_stocks_that_have_lost_units_since_the_first_day(api, monkeypatch, travel):
    sold, lost_before, lost, found = items = [new_item(on_hand=9) for _ in range(4)]
    for item in (lost_before, found):
        api.adjust(item, -2, reason="LOST")
    travel.by(days=2)
    api.adjust(lost, -3, reason="DAMAGED")
    api.adjust(found, 1, reason="FOUND")
    for item in items:
        api.sell(one(item))
    walk_back, walked = stock_scans.walk_back, []
    monkeypatch.setattr(stock_scans, "walk_back", lambda stock: walked.append(str(stock.stock_id)) or walk_back(stock))
    lines = [read_all(api, "write-offs", item, f"&from={clocks.now().date() - timedelta(days=1)}") for item in items]
    assert [[line["quantity"] for line in some] for some in lines] == [[], [], [3], [-1]]
    assert {sold["product_id"], lost_before["product_id"]}.isdisjoint(walked)


def lose_without_noting(api, item, monkeypatch):
    """Write off a unit as a server of version 1.1.0 does."""
    with monkeypatch.context() as older:
        older.setattr(flows, "may_be_loss", lambda _: False)
        api.adjust(item, -1, reason="DAMAGED")


def audit(item):
    return [finding.what for finding in StockBooksCheck(GracePeriod(timedelta(0))).inspect(UUID(item["product_id"]))]


def test_the_losses_of_an_older_server_stay_in_the_write_offs(api, monkeypatch, travel):
    item, since = new_item(on_hand=9), f"&from={clocks.now().date()}"
    lose_without_noting(api, item, monkeypatch)
    with upgraded_at(clocks.now(), past_upgrades.TO_1_2):
        travel.by(days=2)
        assert [line["damaged"] for line in read_all(api, "write-offs", item, since)] == [1]
        assert audit(item) == []


def test_the_audit_finds_a_loss_that_its_stock_has_not_noted(api, monkeypatch, travel):
    item = new_item(on_hand=9)
    api.adjust(item, -1, reason="DAMAGED")
    travel.by(days=1)
    assert audit(item) == []
    lose_without_noting(api, item, monkeypatch)
    travel.by(days=1)
    assert audit(item) == ["The stock has not noted its loss in version 3, so the write-offs may lack it"]


def test_margins_and_returns_use_the_value_that_left(api):
    item = new_item("20.00", 4, on_hand=None, cost=Decimal(1), name=shops.new_key())

    def read_margin():
        [found] = [line for line in api.call("GET", "/orders/reports/margins")["margins"] if line["name"] == name]
        return pick(found, "costed_revenue cost written_off")

    name = api.call("GET", f"/products/{item['product_id']}")["name"]
    api.adjust(item, 1, unit_cost="13.13")
    api.adjust(item, 3, unit_cost="12.20")
    order = api.place(item)
    assert read_margin() == ("80.00", "4.00", "0.00")
    api.on(order, "payment")
    api.on(order, "fulfilment", items=[one(item, quantity=2)])
    assert read_margin() == ("80.00", "26.87", "0.00")
    api.revalue(item, 5)
    api.on(order, "returns", items=[one(item)])
    assert api.stock(item)["value"] == "22.44"
    api.on(order, "fulfilment")
    api.on(order, "returns", items=[one(item, restock=False)])
    assert read_margin() == ("40.00", "14.96", "12.43")
    api.on(order, "returns", items=[one(item, quantity=2)])
    assert pick(api.stock(item), "quantity value") == (3, "22.44")


@pytest.mark.usefixtures("chain")
def test_goods_that_arrive_while_the_stock_is_valued_count_once(api, monkeypatch):
    category, read_lines = shops.new_key(), stock_scans.read_lines
    item = new_item(on_hand=None, category=category)
    api.adjust(item, 5, unit_cost="2.00")
    transfer = api.call("POST", "/transfers", **{"from": "main", "to": "north"}, items=[one(item, quantity=3)])
    api.call("POST", f"/transfers/{transfer['transfer_id']}/dispatch")

    def arrive_first(*scope, **options):
        monkeypatch.undo()
        note_moment()
        transfers.receive(UUID(transfer["transfer_id"]), [Item(UUID(item["product_id"]), 3)])
        return read_lines(*scope, **options)

    monkeypatch.setattr(stock_scans, "read_lines", arrive_first)
    sums = api.call("GET", "/stocks/reports/value?location=all")["categories"]
    assert [pick(line, "at_cost in_transit") for line in sums if line["category"] == category] == [("4.00", "6.00")]


@pytest.mark.usefixtures("chain")
def test_the_comparison_includes_today_at_a_shop_whose_day_is_ahead(api, travel):
    travel.to(clocks.now())  # midnight in Kiritimati must not come between the two reports
    api.call("PATCH", "/locations/north", timezone="Pacific/Kiritimati")
    api.call("PATCH", "/locations/main", timezone="Pacific/Pago_Pago")  # always a day or two behind
    assert (
        api.call("GET", "/orders/reports/locations")["to"]
        == api.call("GET", "/orders/reports/margins?location=north")["to"]
    )


def test_a_stock_without_a_value_is_estimated_at_the_suppliers_price(api):
    item = new_item(on_hand=3)
    supplier = api.call("POST", "/suppliers", name=shops.new_key())["name"]
    api.call("PATCH", f"/products/{item['product_id']}", supplier=supplier, purchase_cost="1.2345")
    assert [pick(line, "value estimated") for line in read_all(api, "inventory", item)] == [("3.70", True)]
