"""The reports by hour and by clerk."""

# ruff: noqa: DTZ001 - the store's times are naive UTC

from datetime import datetime, timedelta
from decimal import Decimal
from uuid import UUID
from zoneinfo import ZoneInfo

import pytest

from store_manager import clocks
from store_manager.models.order_money import Terms
from store_manager.services.access import callers
from store_manager.services.indexes import sales_totals
from store_manager.services.orders import lifecycle
from store_manager.services.shop import locations
from tests.support.shop.locations import NORTH, limit_caller
from tests.support.shop.sale_items import new_item, one, pick
from tests.support.shop.tills import TillClient

pytestmark = pytest.mark.usefixtures("database")


class Shop(TillClient):
    """Sells at the times (UTC) that a test names, in a year in which no other test does."""

    def __init__(self, app, travel):
        super().__init__(app)
        self.travel = travel
        travel.to(clocks.now())

    def sell_at(self, moment, *items, by=None, **body):
        self.travel.to(moment)
        with pytest.MonkeyPatch.context() as patch:
            if by:
                patch.setattr(callers, "caller", lambda: by)
            return self.sell(*items, **body)

    def report(self, name, day, fields, query=""):
        """Return the rows of a report, which must be the same when its sums are made and when they are read."""
        self.travel.by(days=3)
        url = f"/orders/reports/sales-by-{name}?from={day}&to={day}{query}"
        made, read = self.call("GET", url), self.call("GET", url)
        assert made == read
        return [pick(row, fields) for row in read[f"{name}s"]]


@pytest.fixture
def shop(app, travel):
    return Shop(app, travel)


def manager(name, **more):
    return callers.Caller(name, "manager", UUID(int=1), **more)


def test_hours_are_those_of_the_local_clock_also_when_it_changes(shop, monkeypatch):
    monkeypatch.setattr(locations, "timezone_of", lambda *_: ZoneInfo("America/St_Johns"))
    tea, wrapping = new_item("10.00", cost=Decimal(4)), new_item("1.00")
    # The clock goes from UTC-2:30 back to UTC-3:30 at 04:30. The first sale is on the evening before.
    for hour, minute in ((2, 29), (2, 30), (3, 40), (4, 40), (17, 44)):
        shop.sell_at(datetime(2022, 11, 6, hour, minute), tea)
    shop.sell_at(datetime(2022, 11, 6, 17, 45), tea, wrapping)
    shop.sell_at(datetime(2022, 11, 7, 3, 29), wrapping)
    assert shop.report("hour", "2022-11-06", "hour orders revenue costed_revenue margin") == [
        (0, 1, "10.00", "10.00", "6.00"),
        (1, 2, "20.00", "20.00", "12.00"),
        (14, 2, "21.00", "20.00", "12.00"),
        (23, 1, "1.00", "0.00", "0.00"),
    ]
    assert shop.report("hour", "2022-11-06", "hour orders", "&until=14:15") == [(0, 1), (1, 2), (14, 1)]
    assert shop.send("GET", "/orders/reports/sales-by-hour?until=14:10").json["errors"][0]["param"] == "until"


@pytest.mark.usefixtures("chain")
def test_a_sale_counts_for_its_clerk_and_at_its_location(shop, monkeypatch):
    service, noon = new_item("10.00", on_hand=None, tracked=False), datetime(2022, 3, 9, 12)
    sale = shop.sell_at(noon, one(service, quantity=5), by=manager("Zoé/Caisse"))
    shop.sell_at(noon + timedelta(minutes=1), service, by=manager("zoé/caisse", approver_name="Marie"))
    shop.sell_at(noon, one(service, quantity=2), by=manager("Marie", seller="Bob"))
    shop.sell_at(noon, service)
    shop.sell_at(noon, one(service, quantity=7), by=manager("Bob"), location=NORTH)
    shop.sell_at(noon, one(service, quantity=2), location=NORTH)
    shop.on(sale, "returns", items=[one(service)])

    def report(location):
        return shop.report("clerk", "2022-03-09", "name orders revenue", f"&location={location}")

    assert report("main") == [("zoé/caisse", 2, "50.00"), ("Bob", 1, "20.00"), (None, 1, "10.00")]
    assert report("all") == [("Bob", 2, "90.00"), ("zoé/caisse", 2, "50.00"), (None, 2, "30.00")]
    table = shop.app.test_client().get(
        "/orders/reports/sales-by-clerk?from=2022-03-09&to=2022-03-09", headers={"Accept": "text/csv"}
    )
    assert "Bob,1,2,20.00" in table.text
    limit_caller(monkeypatch, NORTH)
    assert report(NORTH) == [("Bob", 1, "70.00"), (None, 1, "20.00")]
    for name in ("hour", "clerk"):
        shop.call("GET", f"/orders/reports/sales-by-{name}?location=all", status=403)


def test_an_imported_sale_does_not_count_for_the_one_who_imported_it(shop):
    sale = shop.sell_at(datetime(2022, 4, 9, 12), new_item(), by=manager("Ada"))
    own = lifecycle.get(UUID(sale["order_id"]))
    imported = own.replace(terms=Terms(imported_number="1001").encode())
    sold = [sales_totals.total_order(order, clocks.now())[sales_totals.Dimension.CLERK] for order in (own, imported)]
    assert [entry.label for tally in sold for entry in tally.values()] == ["Ada", None]


def test_a_return_changes_the_sums_by_clerk(shop):
    tea = new_item("10.00", 3)
    sale = shop.sell_at(datetime(2022, 6, 9, 12), tea, by=manager("Ada"))
    assert shop.report("clerk", "2022-06-09", "name revenue") == [("Ada", "30.00")]
    shop.on(sale, "returns", items=[one(tea)])
    assert shop.report("clerk", "2022-06-09", "name revenue") == [("Ada", "20.00")]
