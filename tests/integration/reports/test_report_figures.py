"""Returns, write-offs and untaxed sales in the reports, also where servers of version 1.0.0 have stored the sums."""

# ruff: noqa: DTZ001 - the store's times are naive UTC

from datetime import datetime, timedelta
from decimal import Decimal

import pytest

from store_manager import clocks
from store_manager.models import JournalSum
from store_manager.models.sales import SalesSum
from store_manager.services.indexes import periods
from tests.support.shop import shops
from tests.support.shop.sale_items import new_item, one, pick
from tests.support.shop.tills import TillClient, configured_shop

pytestmark = pytest.mark.usefixtures("database")

_noons = (datetime(2023, month, 9, 12) for month in range(1, 13))


class Day(TillClient):
    """Calls the API at noon of a day on which no other test sells. Reports are read two months later."""

    def __init__(self, app, travel):
        super().__init__(app)
        self.noon, self.travel = next(_noons), travel
        travel.to(self.noon)

    def report(self, name, query=""):
        """Return a report, which must be the same when its sums are made and when they are read."""
        self.travel.by(days=60)
        url = f"/orders/reports/{name}?from={self.noon:%Y-%m}-01&to={self.noon:%Y-%m}-28{query}"
        made, read = self.call("GET", url), self.call("GET", url)
        assert made == read
        return read


@pytest.fixture
def day(app, travel):
    return Day(app, travel)


def test_a_return_without_an_order_is_no_order(day):
    item, user_id = new_item("10.00", 3), str(shops.new_user().user_id)
    day.sell(item, user_id=user_id)
    day.call("POST", "/returns", items=[one(item)], method="CASH", user_id=user_id)
    assert [pick(row, "orders quantity revenue") for row in day.report("sales-by-day")["days"]] == [(1, 2, "20.00")]
    assert [row["orders"] for row in day.report("highest-spenders")["highest_spenders"]] == [1]


def test_margins_show_the_cost_of_returns_that_were_written_off(day):
    lamp, vase = new_item("10.00", 4, cost=Decimal(3), name="Lamp"), new_item("20.00", cost=Decimal(7), name="Vase")
    service = new_item("5.00", 2, on_hand=None, cost=Decimal(1), tracked=False, name="Wrapping")
    sale = day.sell(lamp, service)
    day.on(sale, "returns", items=[one(lamp), one(lamp, restock=False), one(service)])
    day.on(day.sell(vase), "returns", items=[one(vase, restock=False)])
    day.call("POST", "/returns", items=[one(lamp, restock=False)], method="CASH")
    never_left = day.place(lamp)
    day.on(never_left, "payment")
    day.on(never_left, "cancellations", items=[one(lamp, quantity=3)])
    assert [pick(row, "name cost written_off") for row in day.report("margins")["margins"]] == [
        ("Lamp", "6.00", "6.00"),
        ("Wrapping", "1.00", "0.00"),
        ("Vase", "0.00", "7.00"),
    ]
    assert [row["written_off"] for row in day.report("margins", "&by=month")["margins"]] == ["13.00"]
    assert [row["name"] for row in day.report("best-sellers")["best_sellers"]] == ["Lamp", "Wrapping"]


@pytest.mark.parametrize("preset", ["quebec", "ontario", "france"])
def test_the_tax_report_has_the_sales_that_no_tax_applies_to(day, preset):
    with configured_shop(preset):
        taxed, reduced = new_item("100.00"), new_item("40.00", tax_class="reduced")
        bread = new_item("7.00", 3, tax_class="zero")
        mixed = day.sell(taxed, reduced, bread)
        for items in ([bread], [taxed], [taxed, reduced], [reduced, bread]):
            day.sell(*items)
        day.sell(taxed, user_id=str(shops.new_user(tax_exemption="Export").user_id))
        day.new_card("25.00")
        day.on(mixed, "returns", items=[taxed, reduced, one(bread)])
        day.send("DELETE", f"/products/{reduced['product_id']}")  # or no test could choose a preset without its class
    assert day.report("taxes")["untaxed"] == "56.00"


def test_a_sum_of_the_journal_that_an_old_server_has_stored_is_made_again(day):
    sale = day.sell(new_item("7.00", 3))
    assert day.report("taxes")["untaxed"] == "21.00"
    day.travel.to(day.noon)
    day.on(sale, "returns", items=[one(sale["lines"][0])])
    day.travel.to(day.noon + timedelta(days=99))
    for period in periods.containing(day.noon)[1:]:
        stored = JournalSum.objects.filter(year=day.noon.year, length=str(period.length), start=period.start)
        stored.update(figures='{"sales:":"21.00","returns:":"7.00"}', summed_at=clocks.now())
    assert day.report("taxes")["untaxed"] == "14.00"


def test_a_sales_sum_of_a_server_of_the_first_release_is_not_used(day):
    day.sell(new_item("10.00"))
    period, number = periods.containing(day.noon)[1], int((day.noon - datetime(1970, 1, 1)) / periods.QUARTER_HOUR)
    place = {"length": "day", "span": period.span, "dimension": "time", "start": period.start, "part": 0}
    SalesSum.create(**place, parts=1, tally=f"[[{number}],[2],[1],[100000],null]", summed_at=period.end + periods.DAY)
    assert [row["orders"] for row in day.report("sales-by-day")["days"]] == [1]
