"""A stock report that needs longer than a request: it comes in pages, tells its progress, and gives way to sales."""

from decimal import Decimal
from itertools import count

import pytest

from store_manager.dao import stocks
from store_manager.database import context
from store_manager.errors import DatabaseUnavailable
from store_manager.services.common import pacing
from store_manager.services.reports import stock_scans
from tests.support.counters import new_item, one
from tests.support.stockrooms import Stockroom

pytestmark = pytest.mark.usefixtures("database")


@pytest.mark.parametrize(
    ("report", "amount"), [("roll-forward?", "closing"), ("value?at={at}&", "total_at_cost")], ids=["roll", "value"]
)
def test_a_report_whose_time_ends_in_a_long_history_goes_on_with_the_next_page(app, monkeypatch, report, amount):
    api = Stockroom(app)
    items = [new_item(on_hand=5, cost=Decimal(2)) for _ in range(4)]
    url = "/stocks/reports/" + report.format(at=api.call("GET", "/stocks/reports/inventory")["at"])
    for item in items:
        api.sell(one(item))
    whole, walk_back, walks = api.call("GET", url)[amount], stock_scans.walk_back, count(1)

    rest_s = [10]

    def read(cursor):
        rest_s[0] = 10
        return api.call("GET", url + (cursor and f"cursor={cursor}"))

    def time_out_at_every_second(stock):
        if next(walks) % 2 == 0:
            rest_s[0] = 0
            raise DatabaseUnavailable("timed out")
        return walk_back(stock)

    monkeypatch.setattr(stock_scans, "STOCKS_AT_ONCE", 1)
    monkeypatch.setattr(stock_scans, "walk_back", time_out_at_every_second)
    api.call("GET", url, status=503)  # an outage is no end of a page
    monkeypatch.setattr(context, "is_time_over", lambda: True)
    monkeypatch.setattr(context, "require_time", lambda: rest_s[0])
    pages = [read("")]
    while pages[-1]["next"]:
        pages.append(read(pages[-1]["next"]))
    progress = [page["progress"] for page in pages]
    assert (len(pages) > 1, progress[-1], sorted(progress)) == (True, 100, progress)
    assert sum(Decimal(page[amount]) for page in pages) == Decimal(whole)


def test_a_report_gives_way_while_a_sale_is_being_written(app, monkeypatch):
    api, item, commit, is_free = Stockroom(app), new_item(on_hand=5), stocks.commit, []
    monkeypatch.setattr(stocks, "commit", lambda *given: is_free.append(pacing.give_way(0)) or commit(*given))
    api.sell(one(item))
    assert (set(is_free), pacing.give_way(0)) == ({False}, True)
    pauses = []
    monkeypatch.setattr(pacing, "give_way", pauses.append)
    api.call("GET", "/stocks/reports/value")
    assert pauses
