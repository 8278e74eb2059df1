"""Each location has its own sums of sales, by the months of its time zone."""

# ruff: noqa: DTZ001 - the store's times are naive UTC

from datetime import date, datetime, timedelta
from unittest.mock import Mock
from uuid import UUID
from zoneinfo import ZoneInfo

import pytest

from store_manager.dao import sales_sums as sum_rows
from store_manager.maintenance.audit import runs
from store_manager.maintenance.audit.findings import Finding, GracePeriod
from store_manager.maintenance.audit.sales import SalesSumCheck
from store_manager.models.locations import ALL, MAIN
from store_manager.models.sales import LocationSum, SalesSum
from store_manager.services.indexes import periods, sales_sums, sales_totals
from store_manager.services.indexes.sales_totals import Dimension, Sold
from store_manager.services.reports import sales
from store_manager.services.reports.sales import DayRange
from store_manager.services.shop import locations
from tests.support.shop.locations import NORTH, SOUTH
from tests.support.shop.sale_items import new_item, one
from tests.support.shop.tills import TillClient

pytestmark = pytest.mark.usefixtures("chain")

TORONTO = ZoneInfo("America/Toronto")

_years = iter(range(2001, 2020))


class Chain(TillClient):
    """Sells one service in a year in which no other test does. Reports are read in the next year."""

    def __init__(self, app, travel):
        super().__init__(app)
        self.year, self.travel = next(_years), travel
        self.service = new_item("10.00", on_hand=None, tracked=False)
        self.key = UUID(self.service["product_id"]).hex
        travel.to(datetime(self.year + 1, 1, 9))

    def sell_at(self, moment, quantity, location):
        with self.travel.to(datetime(self.year, *moment)):
            return self.sell(one(self.service, quantity=quantity), location=location)

    def units(self, location, timezone=TORONTO, last=31):
        """Return the units of March."""
        self.travel.by(minutes=1)
        days = DayRange(date(self.year, 3, 1), date(self.year, 3, last), timezone, location)
        return sum(sold.units for sold in sales.sum_sales(Dimension.PRODUCT, days).values())


@pytest.fixture
def shops(app, travel):
    return Chain(app, travel)


def watch(monkeypatch, name):
    monkeypatch.setattr(sum_rows, name, spy := Mock(wraps=getattr(sum_rows, name)))
    return spy


def test_a_month_outside_utc_is_one_sum_of_the_shop_alone(shops, monkeypatch):
    for moment, quantity in (((3, 1, 4, 59), 1), ((3, 1, 5), 2), ((3, 9, 12), 4), ((4, 1, 3, 59), 8), ((4, 1, 6), 16)):
        shops.sell_at(moment, quantity, NORTH)
    shops.sell_at((3, 9, 12), 32, MAIN)
    sales_sums.make_missing(locations.list_timezones(TORONTO), since=datetime(shops.year, 1, 1))
    sums, orders = watch(monkeypatch, "read_parts"), watch(monkeypatch, "find_orders")
    assert [shops.units(code) for code in (NORTH, MAIN, SOUTH, ALL)] == [14, 32, 0, 46]
    assert [call.args[0][:2] for call in sums.call_args_list] == [(code, "month") for code in (NORTH, MAIN, SOUTH, ALL)]
    sums.reset_mock()
    assert [shops.units(NORTH, last=30), shops.units(NORTH, ZoneInfo("Asia/Kathmandu"))] == [6, 7]
    assert {call.args[0].location for call in sums.call_args_list} == {NORTH}
    assert not orders.called


def test_a_late_change_reaches_each_sum_and_the_background_sums_it_again(shops, monkeypatch):
    last_evening = shops.sell_at((4, 1, 2), 3, NORTH)
    shops.sell_at((3, 9, 12), 4, MAIN)
    done = sales_sums.make_missing(locations.list_timezones(TORONTO), since=datetime(shops.year, 1, 1))
    assert [shops.units(code) for code in (NORTH, ALL)] == [3, 7]
    shops.on(last_evening, "returns", items=[one(shops.service)])
    shops.travel.by(minutes=20)
    orders = watch(monkeypatch, "find_orders")
    sales_sums.make_missing(locations.list_timezones(TORONTO), since=done)
    assert orders.call_count == 1
    assert [shops.units(code) for code in (NORTH, MAIN, ALL)] == [2, 4, 6]
    assert orders.call_count == 1


def test_a_sum_of_version_1_1_0_is_made_again_from_the_orders(shops):
    shops.sell_at((3, 9, 12), 1, NORTH)
    day = periods.containing(datetime(shops.year, 3, 9))[1]
    [tally] = sales_totals.encode({f"{NORTH}/{shops.key}": Sold(1, 30, 1, ["A", "B"])})
    place = {"length": "day", "span": day.span, "dimension": "product", "start": day.start, "part": 0}
    SalesSum.create(**place, parts=0, tally=tally, summed_at=day.end)
    assert [shops.units(code) for code in (NORTH, MAIN, ALL)] == [1, 0, 1]


def test_a_late_change_is_noted_once_where_the_previous_release_looks(shops):
    day = periods.containing(datetime(shops.year, 3, 9))[1]
    sales_sums.note_change(day.start)
    notes = SalesSum.objects.filter(length="day", span=day.span)
    assert [(note.dimension, note.start) for note in notes] == [("time", day.start)]


def test_the_audit_finds_each_kind_of_wrong_sum_with_one_reading_of_the_orders(shops, monkeypatch):
    def audit():
        check = SalesSumCheck(GracePeriod(timedelta(0)))
        pages = [page for page in check.pages() if page.items[0][2].year == shops.year]
        check.pages = lambda: pages
        return {one.where.partition(" from ")[0] for one in runs.run([check]) if isinstance(one, Finding)}

    def plant(location, dimension, period, **values):
        place = sales_sums.Subject(location, dimension).place_of(period)._replace(length=str(period.length))
        LocationSum.objects.filter(**place._asdict()).timestamp(datetime(2200, 1, 1)).update(**values)

    for location in (NORTH, MAIN):
        shops.sell_at((3, 31, 12), 2, location)
    sales_sums.make_missing(locations.list_timezones(ZoneInfo("UTC")), since=datetime(shops.year, 1, 1))
    orders = watch(monkeypatch, "find_orders")
    assert (audit(), orders.call_count) == (set(), 1)
    _, day, quarter_hour = periods.containing(datetime(shops.year, 3, 31, 12))
    [wrong] = sales_totals.encode({shops.key: Sold(1, 20, 1, ["A", "B"])})
    plant(SOUTH, "product", day, tally=wrong)
    plant(NORTH, "product", quarter_hour, tally=wrong)
    plant(ALL, "time", quarter_hour, locations={ALL, MAIN})
    assert audit() == {
        "sales_sums of south by product, day",
        "sales_sums of south by product, month",
        "sales_sums of north by product, quarter_hour",
        "sales_sums of all by time, quarter_hour",
    }


def test_a_quarter_hour_that_a_crash_has_stored_in_part_is_summed_again(shops):
    shops.sell_at((3, 9, 12), 2, NORTH)
    assert shops.units(ALL) == 2
    LocationSum.objects.filter(location=NORTH, length="quarter_hour", span=date(shops.year, 3, 9)).delete()
    assert shops.units(NORTH) == 2
