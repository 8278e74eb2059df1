"""Today's till delivers the sales that the till of each release has left waiting in the browser."""

import json

import pytest

from tests.support.audits import find_wrong
from tests.support.browser.browsers import served
from tests.support.browser.page_driver import visiting
from tests.support.browser.sites import Line, Site
from tests.support.formats import browser_storage, frozen_stores
from tests.support.formats.checks import Clerk, each_store
from tests.support.formats.opening import opening_time, operating


@pytest.fixture(scope="module")
def operator(cassandra):
    """All stores use one keyspace, because its tables take longer than the rest."""
    with operating(cassandra) as shared:
        yield shared


def list_times_of_sales(storage):
    """Return when the till says that it has sold, oldest first. The first till kept its sales in `localStorage`."""
    storage = json.loads(storage)
    if "/till" in storage["databases"]:
        return sorted(sale["body"]["sold_at"] for _, sale in storage["databases"]["/till"]["tables"]["sales"])
    return sorted(json.loads(text)["at"] for name, text in storage["local"].items() if "/sale/" in name)


@each_store(lambda history: history.has_till)
def test_the_waiting_sales_of_an_old_till_are_booked_once_at_their_totals_and_times(name, operator, browser, travel):
    store = frozen_stores.read(name)
    operator.load(store)
    operator.upgrade(store)
    travel.to(opening_time(store))
    line = Line()
    with (
        operator.serving() as app,
        served(line) as address,
        line.leading_to(app),
        visiting(browser, Site(app, line, address)) as page,
    ):
        browser_storage.plant(page, store.till["storage"])
        page.open("/counter")
        if name == "0.1.0":  # its page may still be sending them, so today's till would wait for half a minute
            page.see("2 sales wait")
            page.click("Try now")
        clerk = Clerk(app.test_client(), store)
        page.wait(lambda: clerk.stock_of("TILL") == (50 - 3, 0), "both sales")
        page.see_no("on this device")

        sales = clerk.list_till_sales()
        totals = sorted(order["total"] for order in store.till["orders"].values())
        assert [(sale["status"], sale["total"]) for sale in sales] == [("FULFILLED", total) for total in totals]
        assert [sale["created_at"] for sale in sales] == list_times_of_sales(store.till["storage"])
        assert find_wrong() == []
