"""A closed month never changes, and what arrives later shows on the first open day."""

from datetime import date, datetime, timedelta
from decimal import Decimal
from uuid import UUID, uuid4

import pytest

from store_manager import clocks
from store_manager.app import create_app
from store_manager.dao import caches
from store_manager.dao import clock_resets as clock_reset_rows
from store_manager.dao import journal as journal_rows
from store_manager.dao import metadata as metadata_rows
from store_manager.dao import month_closings as closing_rows
from store_manager.errors import DatabaseUnavailable
from store_manager.maintenance import clock_reset
from store_manager.maintenance.audit.findings import GracePeriod, Severity
from store_manager.maintenance.audit.month_closings import ClosedMoneyCheck
from store_manager.maintenance.audit.stock_books import StockBooksCheck
from store_manager.models import ClosedMoney, ClosedStock, ClosedStockSum
from store_manager.models.journal import Figure, Figures
from store_manager.services.money import bookings, journal
from store_manager.services.orders import imported_sales
from store_manager.services.orders.imported_sales import PastItem, PastSale
from store_manager.services.reports import month_closings, revenue_steps
from store_manager.services.shop import locations, shop
from store_manager.services.system import restores
from store_manager.services.upkeep import automatic_closings
from store_manager.services.valuation import closed_stock, valuations
from tests.support.database import keyspaces
from tests.support.hledger import hledger
from tests.support.plugins.times import at
from tests.support.shop.locations import add_location, limit_caller
from tests.support.shop.purchasing import item, new_goods, purchase, transfer
from tests.support.shop.sale_items import pick
from tests.support.shop.stock_api import Stockroom
from tests.support.shop.tills import configured_shop
from tests.support.spreadsheets import rows_of
from tests.support.upgrades import unfinished_upgrade

pytestmark = pytest.mark.usefixtures("after_set_up")

CLOSINGS = "/journal/closings"
DECEMBER, JANUARY = "from=2019-12-01&to=2019-12-31", "from=2020-01-01&to=2020-01-31"
FEBRUARY, WINTER = "from=2020-02-01&to=2020-02-29", "from=2019-12-01&to=2020-02-29"
LAST_DAY = "from=2019-12-31&to=2019-12-31"
NEW_YEARS_EVE = "2019-12-31T15:00:00Z"
OF_THE_SALES_REPORT = ("sales_report_revenue", "closed_months")


def go_to(travel, moment):
    """Stop the clock on a day of the winter, by default at noon."""
    year = 2019 if moment.startswith("12") else 2020
    travel.to(datetime.fromisoformat(f"{year}-{moment}" + ("" if "T" in moment else "T12:00")))


class Books(Stockroom):
    def sell_lamp(self, **more):
        return self.sell(item(self.lamp, 1), **more)

    def close(self, month, status=201):
        return self.call("POST", CLOSINGS, status=status, month=month)

    def reopen(self, closing, status=204):
        return self.call("DELETE", f"{CLOSINGS}/{closing['closing_id']}", status=status)

    def page(self, period, location="all"):
        page = self.get(f"/journal/period?{period}&location={location}")
        assert page["revenues_agree"], page
        return page

    def lines(self, query, location="all"):
        return self.get(f"/orders/reports/journal?{query}&location={location}")["lines"]

    def sales(self, query, location="all"):
        """Return the day, the kind of document and the amount of each credit to the sales."""
        lines = (line for line in self.lines(query, location) if line["account"] == "sales")
        return [(line["date"], line["document"].partition("/")[0], line["credit"]) for line in lines]

    def read_all(self, period, location="all"):
        """Return all that an accountant can read of a period."""
        paths = ["/orders/reports/taxes?", "/orders/reports/takings?", "/stocks/reports/roll-forward?"]
        for per in ("day", "document"):
            paths += [f"/orders/reports/journal?include=stock&per={per}&"]
            paths += [f"/journal/export?layout=hledger&include=stock&per={per}&"]
        texts = {path: self.request("GET", f"{path}{period}&location={location}").text for path in paths}
        return texts | {
            name: one for name, one in self.page(period, location).items() if name not in OF_THE_SALES_REPORT
        }


@pytest.fixture
def api(settings, database, travel):
    """A new store. In December, it has bought 10 lamps at 5.00, and sold 4 at 100.00 plus taxes. It is 2 January."""
    keyspaces.reset(database)
    with configured_shop():
        api = Books(create_app(settings, database))
        go_to(travel, "12-10")
        api.lamp = new_goods(cost=None, price=Decimal(100))
        api.bought = purchase(api, item(api.lamp, 10, unit_cost=5)).sent()
        api.bought.post("arrivals", item(api.lamp, 10))
        api.sell(item(api.lamp, 4))
        go_to(travel, "01-02")
        yield api


def audit(kind=ClosedMoneyCheck):
    check = kind(GracePeriod(timedelta(seconds=-1)))
    return [(one.where, one.severity) for page in check.pages() for one in check.check_page(page.items)]


def test_late_facts_leave_a_closed_month_alone_and_show_on_the_first_open_day(api, travel):
    api.close("2019-12")
    closed = api.read_all(DECEMBER)
    travel.by(minutes=1)
    api.sell_lamp(sold_at=NEW_YEARS_EVE)
    api.bought.post("freight", freight=10)
    api.sell_lamp()

    assert api.read_all(DECEMBER) == closed
    names = "revenue cost_of_sales closing_stock closed_months provisional"
    assert pick(api.page(DECEMBER), names) == ("400.00", "20.00", "30.00", "-100.00", False)
    assert pick(api.page(JANUARY), names) == ("200.00", "16.00", "24.00", "100.00", True), "a lamp now costs 6.00"
    assert pick(api.page(WINTER), names) == ("600.00", "36.00", "24.00", "0.00", True)
    correction = ("2020-01-01", "money_correction", "100.00")
    assert api.sales(f"{JANUARY}&per=day") == [correction, ("2020-01-02", "day", "100.00")]
    assert api.sales(f"{JANUARY}&per=document") == [correction, ("2020-01-02", "order", "100.00")]
    assert api.sales("from=2020-01-02&to=2020-01-31&per=day") == [("2020-01-02", "day", "100.00")]
    assert api.get(f"/orders/reports/taxes?{JANUARY}")["taxes"][0]["total"] == "10.00"
    for per in ("day", "document"):
        assert api.sales(f"{WINTER}&per={per}&late_after=2020-01-01T00:00Z") == [correction]
        file = api.request("GET", f"/journal/export?layout=hledger&include=stock&per={per}&{WINTER}")
        assert pick(hledger(file.data, "balance"), "revenues:sales assets:inventory") == ("-600.00 CAD", "24.00 CAD")
    assert audit() == []


def test_the_comparison_of_the_shops_has_the_takings_and_taxes_of_the_books(api, travel):
    api.close("2019-12")
    travel.by(minutes=1)
    api.sell_lamp(sold_at=NEW_YEARS_EVE)

    for period, expected in ((DECEMBER, ("459.90", "59.90")), (JANUARY, ("114.98", "14.98"))):
        assert api.get(f"/orders/reports/takings?{period}")["takings"] == expected[0]
        assert pick(api.get(f"/orders/reports/locations?{period}")["locations"][-1], "takings taxes") == expected


def test_a_correction_is_closed_with_its_month_and_a_later_one_goes_on_to_the_next(api, travel):
    api.sell_lamp(sold_at=NEW_YEARS_EVE)
    api.close("2019-12")
    api.sell_lamp(sold_at=NEW_YEARS_EVE)
    go_to(travel, "02-01")
    assert pick(api.close("2020-01"), "first_month month") == ("2020-01", "2020-01")
    closed = api.read_all(JANUARY)
    travel.by(minutes=1)
    api.sell_lamp(sold_at="2020-01-31T15:00:00Z")

    assert api.read_all(JANUARY) == closed
    corrections = [("2020-01-01", "money_correction", "100.00"), ("2020-02-01", "money_correction", "100.00")]
    for per, kind in (("day", "day"), ("document", "order")):
        in_time = [("2019-12-10", kind, "400.00"), ("2019-12-31", kind, "100.00")]
        assert api.sales(f"{WINTER}&per={per}") == in_time + corrections
    assert [api.page(one)["revenue"] for one in (DECEMBER, JANUARY, FEBRUARY)] == ["500.00", "100.00", "100.00"]
    assert audit() == []


def test_a_forgotten_delivery_counts_on_the_day_of_its_entry_and_comes_on_top_of_an_earlier_count(api):
    api.adjust(item(api.lamp, 1), 3, unit_cost=5)
    api.call("POST", "/batches/counts", status=207, lines=[item(api.lamp, 6, counted_at=NEW_YEARS_EVE)])
    assert pick(api.page(DECEMBER), "purchases surpluses closing_stock") == ("50.00", "0.00", "30.00")
    assert pick(api.page(JANUARY), "purchases surpluses closing_stock") == ("15.00", "0.00", "45.00")


def test_any_late_booking_is_a_correction_and_a_repeated_one_stays_where_it_is(api):
    api.close("2019-12")
    closed = api.read_all(DECEMBER)
    noon = datetime.fromisoformat("2019-12-10T12:00")
    [(position, figures)] = journal.walk(noon, noon + timedelta(hours=1))
    journal.add(position, figures)
    points = Figures().add(Figure.POINTS_EARNED, Decimal("4.00"))
    journal.add(position._replace(part="points"), points)
    journal_rows.forget_sums(noon, clocks.now())  # as after a restore

    assert api.read_all(DECEMBER) == closed
    for per in ("day", "document"):
        lines = [pick(line, "date account debit") for line in api.lines(f"{JANUARY}&per={per}")]
        assert lines == [("2020-01-01", "loyalty_costs", "4.00"), ("2020-01-01", "loyalty_points", "0.00")]


def test_the_write_offs_of_a_closed_month_keep_the_cost_of_goods_that_never_arrived(api, travel):
    add_location("north")
    transfer(api, item(api.lamp, 2)).sent().post("closing")
    go_to(travel, "02-01")
    api.close("2020-01")
    api.bought.post("freight", freight=10)
    [at_source] = api.get(f"/stocks/reports/write-offs?{JANUARY}&location=main")["write_offs"]
    [at_destination] = api.get(f"/stocks/reports/write-offs?{JANUARY}&location=north")["write_offs"]
    assert (at_source["value"], at_destination["lost_incoming_value"]) == ("10.00", "10.00")


def test_a_closed_return_keeps_the_cost_that_its_sale_had_in_an_earlier_month(api, travel):
    api.on(api.sell_lamp(sold_at=NEW_YEARS_EVE), "returns", items=[item(api.lamp, 1)])
    go_to(travel, "02-01")
    api.close("2020-01")
    api.bought.post("freight", freight=10)
    url = f"/stocks/reports/roll-forward/movements?{JANUARY}&product_id={item(api.lamp, 1)['product_id']}"
    assert [pick(line, "reason value") for line in api.get(url)["movements"]] == [("RETURNED", "5.00")]


def test_a_sale_that_is_imported_into_a_closed_month_keeps_its_date_and_changes_no_books(api):
    api.close("2019-12")
    sku = api.get(f"/products/{item(api.lamp, 1)['product_id']}")["sku"]
    past = PastSale("F-1", datetime.fromisoformat("2019-12-05T12:00"), (PastItem(sku, Decimal(1), Decimal(90)),))
    imported_sales.add(imported_sales.find(past)[0], past, "CAD")
    names = "sales_report_revenue imported_sales revenue cost_of_sales"
    assert pick(api.page(DECEMBER), names) == ("490.00", "-90.00", "400.00", "20.00")
    assert pick(api.page(JANUARY), names) == ("0.00", "0.00", "0.00", "0.00")


def test_a_branch_in_another_time_zone_closes_its_own_days(api, travel):
    locations.create({"location": "west", "name": "West", "timezone": "America/Vancouver"})
    go_to(travel, "01-01T08:04")
    assert api.close("2019-12", 409)["code"] == "CONFLICT", "a sale of 23:59 in Vancouver may be in flight"
    go_to(travel, "01-02")
    evening = {"location": "west", "sold_at": "2020-01-01T05:00:00Z"}
    api.sell_lamp(**evening)
    api.close("2019-12")
    api.sell_lamp(**evening)

    for per, kind in (("day", "day"), ("document", "order")):
        west = [("2019-12-31", kind, "100.00"), ("2020-01-01", "money_correction", "100.00")]
        assert api.sales(f"{WINTER}&per={per}", "west") == west
    assert [api.page(one)["revenue"] for one in (DECEMBER, JANUARY)] == ["400.00", "200.00"], "the chain counts in UTC"
    assert audit() == []


@pytest.mark.parametrize("timezone", ["Asia/Tokyo", "America/Vancouver"])
@pytest.mark.parametrize("location", ["main", "north"])
def test_a_closed_month_keeps_its_days_in_another_time_zone(api, travel, location, timezone):
    locations.create({"location": "north", "name": "North", "timezone": "Europe/Lisbon"})
    for sold_at in ("2019-12-31T20:00:00Z", "2020-01-01T02:00:00Z"):
        api.sell_lamp(location=location, sold_at=sold_at)
    api.close("2019-12")
    lamp = f"product_id={item(api.lamp, 1)['product_id']}&location={location}"

    def read_december():
        books = [api.read_all(days, scope) for days in (DECEMBER, LAST_DAY) for scope in (location, "all")]
        steps = [{name: one[name] for name in one if name not in revenue_steps.STEPS} for one in books]
        return steps, api.get(f"/stocks/reports/roll-forward/movements?{DECEMBER}&{lamp}")

    closed = read_december()
    locations.change(location, {"timezone": timezone})
    assert read_december() == closed
    for scope in (location, "all"):
        for per, kind in (("day", "day"), ("document", "order")):
            assert api.sales(f"{JANUARY}&per={per}", scope) == [("2020-01-01", kind, "100.00")]
        assert pick(api.page(JANUARY, scope), "revenue cost_of_sales stock_corrections") == ("100.00", "5.00", "0.00")

    go_to(travel, "02-02")
    api.close("2020-01")
    locations.change(location, {"timezone": "UTC"})
    assert read_december() == closed
    assert api.sales(f"{JANUARY}&per=document", location) == [("2020-01-01", "order", "100.00")]
    assert api.sales(f"{FEBRUARY}&per=day", location) == []
    assert audit() == []
    assert audit(StockBooksCheck) == []


def test_a_reopened_month_takes_the_present_time_zone(api):
    api.sell_lamp(sold_at="2019-12-31T20:00:00Z")
    closing = api.close("2019-12")
    locations.change("main", {"timezone": "Asia/Tokyo"})
    assert pick(api.page(DECEMBER), "revenue cost_of_sales") == ("500.00", "25.00")
    api.reopen(closing)
    assert pick(api.page(DECEMBER), "revenue cost_of_sales") == ("400.00", "20.00")


def list_stored_closing_ids():
    return {row.closing_id for model in (ClosedMoney, ClosedStock, ClosedStockSum) for row in model.objects.all()}


def test_a_closing_that_fails_again_and_again_leaves_no_rows(api, travel, monkeypatch):
    store = closed_stock.store
    stored = []

    def fail_at_the_second_product(*arguments):
        if stored:
            raise DatabaseUnavailable("A movement can't be read.")
        stored.append(store(*arguments))
        return stored[0]

    with at(datetime.fromisoformat("2019-12-11T12:00")):
        api.adjust(item(new_goods(), 1), 1)
    go_to(travel, "02-01")
    monkeypatch.setattr(valuations, "PRODUCTS_AT_ONCE", 1)
    monkeypatch.setattr(closed_stock, "store", fail_at_the_second_product)
    for _ in range(2):
        stored.clear()
        api.close("2020-01", 503)
        assert stored == [date(2019, 12, 1)]
    assert list_stored_closing_ids() == set()


def test_a_sale_that_arrives_during_a_closing_is_closed_with_its_cost(api, monkeypatch):
    store, late = closed_stock.store, [NEW_YEARS_EVE]

    def store_then_sell(*arguments):
        earliest = store(*arguments)
        if late:
            api.sell_lamp(sold_at=late.pop())
        return earliest

    monkeypatch.setattr(closed_stock, "store", store_then_sell)
    closing, _ = month_closings.close(date(2019, 12, 1))
    assert pick(api.page(DECEMBER), "revenue cost_of_sales") == ("500.00", "25.00")
    assert list_stored_closing_ids() == {closing.closing_id}


def test_of_two_closings_at_once_one_counts(api, monkeypatch):
    insert = closing_rows.insert

    def insert_after_a_rival(row):
        monkeypatch.setattr(closing_rows, "insert", insert)
        month_closings.close(row.month)
        return insert(row)

    monkeypatch.setattr(closing_rows, "insert", insert_after_a_rival)
    closing, is_new = month_closings.close(date(2019, 12, 1))
    assert not is_new
    assert [UUID(one["closing_id"]) for one in api.get(CLOSINGS)["closings"]] == [closing.closing_id]
    assert list_stored_closing_ids() == {closing.closing_id}


def test_a_reopening_is_listed_keeps_the_former_figures_and_gives_corrections_their_own_day(api, travel):
    december = api.close("2019-12")
    assert api.close("2019-11", 200) == api.close("2019-12", 200) == december
    api.sell_lamp(sold_at=NEW_YEARS_EVE)
    go_to(travel, "02-01")
    january = api.close("2020-01")
    assert api.reopen(december, 409)["code"] == "CONFLICT"
    assert api.reopen({"closing_id": uuid4()}, 404)["code"] == "NOT_FOUND"
    for closing in (january, january, december):
        travel.by(minutes=1)
        api.reopen(closing)

    assert pick(api.get(CLOSINGS), "closed_until next_month") == (None, "2019-12")
    assert pick(api.page(DECEMBER), "revenue closing_stock provisional") == ("500.00", "25.00", True)
    changes = api.get("/changes?kind=LOCATION")["changes"]
    assert [pick(one, "action details") for one in changes] == [
        ("REOPENED", "first_month: 2019-12; month: 2019-12"),
        ("REOPENED", "first_month: 2020-01; month: 2020-01"),
    ]
    travel.by(minutes=1)
    assert pick(api.close("2020-01"), "first_month month") == ("2019-12", "2020-01")
    shown = [api.get(f"{CLOSINGS}/{one['closing_id']}") for one in api.get(CLOSINGS)["closings"]]
    assert [(*pick(one, "revenue closing_stock"), bool(one["reopened_at"])) for one in shown] == [
        ("500.00", "25.00", False),
        ("100.00", "25.00", True),
        ("400.00", "30.00", True),
    ]
    assert api.sales(f"{JANUARY}&per=document") == []


def test_a_reopening_is_refused_if_its_month_has_been_closed_again(api):
    former = api.close("2019-12")
    api.reopen(former)
    api.close("2019-11")
    api.reopen(former)
    newest = api.close("2019-12")
    assert newest["closing_id"] in api.reopen(former, 409)["detail"]
    assert api.get(CLOSINGS)["closed_until"] == "2019-12-31"


def test_a_reset_of_the_clock_reopens_the_months_that_are_not_over(api, database):
    with at(datetime.fromisoformat("2020-03-02T12:00")):
        for month in ("2019-12", "2020-01", "2020-02"):
            api.close(month)
        latest = clocks.now()
    clock_reset.reset_derived_data(database, latest)
    api.sell_lamp()
    assert api.get(CLOSINGS)["closed_until"] == "2019-12-31"
    assert pick(api.page(JANUARY), "revenue cost_of_sales provisional") == ("100.00", "5.00", True)


def test_a_reset_of_the_clock_keeps_a_month_that_is_over_in_the_time_zone_of_the_store(api, database, travel):
    shop.change({"chosen_timezone": "Pacific/Auckland"})
    go_to(travel, "01-31T13:00")
    api.close("2020-01")
    caches.forget()  # the reset runs before any server
    clock_reset.reset_derived_data(database, clocks.now())
    assert api.get(CLOSINGS)["closed_until"] == "2020-01-31"


def test_reports_and_files_of_open_days_say_that_they_are_provisional(api):
    with at(datetime.fromisoformat("2019-12-11T12:00")):
        api.adjust(item(api.lamp, 1), -1, reason="DAMAGED")
    api.close("2019-12")
    api.sell_lamp()
    of_money = ["/journal/period?", *(f"/orders/reports/{name}?" for name in ("journal", "taxes", "takings"))]
    of_lamp = f"roll-forward/movements?product_id={item(api.lamp, 1)['product_id']}&"
    of_stock = [f"/stocks/reports/{one}" for one in ("roll-forward?", "roll-forward/stocks?", of_lamp, "write-offs?")]
    pairs = [(path + DECEMBER, path + WINTER) for path in (*of_money, *of_stock)]
    pairs += [
        (f"{one}2019-12-31", f"{one}2020-01-01")
        for one in ("/stocks/reports/value?day=", "/stocks/reports/inventory?day=")
    ]
    for urls in pairs:
        assert [api.get(url)["provisional"] for url in urls] == [False, True], urls
        tables = [rows_of(api.request("GET", url, Accept="text/csv")) for url in urls]
        assert [{row["provisional"] for row in rows} for rows in tables] == [{"false"}, {"true"}], urls
    closed, partly = (api.request("GET", f"/journal/export?layout=hledger&{one}") for one in (DECEMBER, WINTER))
    assert ["provisional" in one.headers["Content-Disposition"] for one in (closed, partly)] == [False, True]
    assert ["provisoire" in line for line in partly.text.splitlines() if "(day/" in line] == [False, True]


def test_a_closing_is_refused_too_early_during_an_upgrade_and_to_the_owner_of_one_shop(api, monkeypatch):
    statuses = {"2020-01": 409, "2999-12": 409, "2019-13": 400, "2019-12-31": 400, "0000-01": 400}
    assert {month: api.send("POST", CLOSINGS, month=month).status_code for month in statuses} == statuses
    with unfinished_upgrade():
        assert api.close("2019-12", 409)["code"] == "UPGRADE_UNFINISHED"
        automatic_closings.catch_up()
        assert api.get(CLOSINGS) == {"closings": [], "closed_until": None, "next_month": None, "closes_on": None}
        assert metadata_rows.find(automatic_closings.RUNNING_DAYS) is None
    closing = api.close("2019-12")
    add_location("north")
    assert api.page(DECEMBER, "north")["revenue"] == "0.00"
    limit_caller(monkeypatch, "north", role="owner")
    api.close("2019-12", 403)
    api.reopen(closing, 403)
    api.call("GET", f"{CLOSINGS}/{closing['closing_id']}", status=403)


def test_the_audit_finds_a_changed_day_and_notes_a_booking_that_the_closing_lacks(api):
    closing_id = UUID(api.close("2019-12")["closing_id"])
    noon = datetime.fromisoformat("2019-12-10T12:00")
    points = Figures().add(Figure.POINTS_EARNED, 1).encode()
    journal_rows.add(str(bookings.Position(noon, bookings.ORDER, str(uuid4()), "points")), points)
    [day] = closing_rows.list_money(closing_id, "main", noon.date(), noon.date())
    closing_rows.insert_money(day.replace(figures=dict(Figures.decode(points))))
    assert audit() == [("closed_money 2019-12 all", Severity.NOTE), ("closed_money 2019-12 main", Severity.WRONG)]


def run_daily(first, last, every=1):
    """Run the job on these days of 2020, and return the day on which it has closed a month, if any."""
    day, closed_until = datetime.fromisoformat(f"2020-{first}T12:00"), month_closings.find_closed_until()
    while f"{day:%m-%d}" <= last:
        with at(day):
            automatic_closings.catch_up()
        if month_closings.find_closed_until() != closed_until:
            return f"{day:%m-%d}"
        day += timedelta(days=every)
    return None


def test_a_month_closes_by_itself_35_days_after_its_end_but_not_during_the_set_up(api, travel):
    locations.change("main", {"set_up_until": date(2019, 12, 15)})
    assert pick(api.get(CLOSINGS), "next_month closes_on") == ("2019-12", "2020-02-04")
    assert run_daily("01-25", "02-29") == "02-04"
    go_to(travel, "02-04")
    listed = api.get(CLOSINGS)
    assert pick(listed, "closed_until next_month closes_on") == ("2019-12-31", "2020-01", "2020-03-06")
    assert listed["closings"][0]["closed_by"] is None

    locations.change("main", {"set_up_until": date(2020, 4, 7)})
    assert run_daily("03-25", "04-30") == "04-08"
    assert month_closings.find_closed_until() == date(2020, 2, 29), "both months were due"


def reopen_november():
    month_closings.reopen(month_closings.close(date(2019, 11, 1))[0].closing_id)


@pytest.mark.parametrize("disturb", [restores.record, reopen_november, lambda: clock_reset_rows.record(clocks.now())])
def test_a_month_waits_for_seven_running_days_after_a_disturbance(api, travel, disturb):
    locations.change("main", {"set_up_until": date(2019, 12, 15)})
    assert run_daily("01-25", "02-02") is None
    go_to(travel, "02-03")
    disturb()
    assert api.get(CLOSINGS)["closes_on"] == "2020-02-11"
    assert run_daily("02-03", "02-29", every=2) == "02-19", "a server has run on every second day"


@pytest.mark.usefixtures("api")
def test_a_month_waits_for_seven_running_days_after_a_jump_of_the_clock():
    locations.change("main", {"set_up_until": date(2019, 12, 15)})
    assert run_daily("01-02", "01-12") is None
    assert run_daily("06-01", "06-30") == "06-09"
