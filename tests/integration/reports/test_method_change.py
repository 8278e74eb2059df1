"""What an upgrade from version 1.5.0 changes in the value of the stock, and the entry that books it."""

import re
from decimal import Decimal

import pytest

from store_manager import clocks
from store_manager.dao import metadata as metadata_rows
from store_manager.services.reports import method_change
from store_manager.services.system import upgrades
from tests.support.database.keyspaces import reset
from tests.support.formats import frozen_stores
from tests.support.formats.opening import opening_time, operating
from tests.support.hledger import hledger
from tests.support.shop.locations import NORTH, add_location, limit_caller
from tests.support.shop.new_shop import NewShop
from tests.support.shop.stock_api import Stockroom
from tests.support.upgrades import unfinished_upgrade

pytestmark = pytest.mark.one_location

URL = "/journal/method-change"


@pytest.fixture
def shop(app, database, travel):
    """A store whose stocks still get the values that version 1.5.0 reads."""
    reset(database)
    metadata_rows.record(method_change.DISMISSED_AT, "")
    with unfinished_upgrade():
        yield NewShop(Stockroom(app), travel)
    reset(database)


def finish_upgrade(shop):
    shop.go_to("01-02")
    shop.travel.by(hours=1)
    upgrades.record_finish(clocks.now())


def changes_of(shop, query=""):
    stocks = shop.api.get(f"{URL}?{query}")["stocks"]
    return {one["location"]: (one["former_value"], one["value"], one["difference"]) for one in stocks}


def export(shop, layout="hledger", status=200):
    return shop.api.request("GET", f"{URL}/export?layout={layout}", status=status)


def sell_out_and_buy_dearer(shop):
    """The stored value is 80. At the day's cost of 8.20, the 8 units are worth 65.60."""
    shop.play("Receive 2 at 1.00. Sell 2. Receive 8 at 10.00")


def test_the_report_compares_the_end_of_a_day_whatever_has_moved_since(shop):
    sell_out_and_buy_dearer(shop)
    shop.play("Wait until 30 December. Sell 3. Wait until 2 January. Sell 1")
    finish_upgrade(shop)
    shop.play("Receive 5 at 20.00")

    assert shop.api.get(URL)["day"] == shop.date_of("01-01")
    assert changes_of(shop) == {"main": ("50.00", "41.00", "-9.00")}
    assert changes_of(shop, f"day={shop.date_of('12-28')}") == {"main": ("80.00", "65.60", "-14.40")}
    assert changes_of(shop, f"day={shop.date_of('12-27')}") == {}
    [error] = shop.api.call("GET", f"{URL}?day={shop.date_of('01-02')}", status=400)["errors"]
    assert error["message"].startswith(f"must be {shop.date_of('01-01')} or earlier")


def test_an_offline_sale_is_in_the_former_value_only_if_it_came_before_the_upgrade(shop):
    shop.play("Receive 10 at 4.00. Wait until 2 January. A till sold 1 on 30 December")
    finish_upgrade(shop)
    assert changes_of(shop) == {}
    shop.play("A till sold 2 on 30 December")
    assert changes_of(shop) == {"main": ("36.00", "28.00", "-8.00")}


def test_units_without_a_stored_value_had_the_cost_of_that_day(shop):
    shop.play("The set-up ends on 31 January. Count 5. The cost is 3. Wait until 2 January. The cost is 4")
    finish_upgrade(shop)
    assert changes_of(shop) == {"main": ("15.00", "20.00", "5.00")}


def test_one_entry_books_the_stock_the_goods_in_transit_and_those_sold_ahead_in_every_layout(shop):
    """The day's cost is 7. The main shop had owed 3 units at 4, and the branch had 6 at 8."""
    add_location(NORTH)
    shop.play("The branch receives 6 at 8")
    route = {"from": NORTH, "to": "main", "items": [shop.item | {"quantity": 1}]}
    transfer = shop.api.call("POST", "/transfers", **route)
    shop.api.call("POST", f"/transfers/{transfer['transfer_id']}/dispatch")
    shop.play("Receive 2 at 4. Sell 5")
    finish_upgrade(shop)
    shop.play("Receive 10 at 9.00")  # it ends the shortage

    assert changes_of(shop) == {"main": ("-12.00", "-21.00", "-9.00"), NORTH: ("48.00", "42.00", "-6.00")}
    first = shop.api.get(f"{URL}?limit=1")
    assert [one["location"] for one in shop.api.get(f"{URL}?cursor={first['next']}")["stocks"]] == [NORTH]
    assert changes_of(shop, f"location={NORTH}").keys() == {NORTH}
    journal = export(shop)
    assert re.findall(r"(?m)^\d{4}-\S+ .*Change of method", journal.text) == [
        f"{shop.date_of('01-01')} (stock_method/{shop.date_of('01-01')}) Change of method"
    ]
    assert {name: amount for name, amount in hledger(journal.data, "balance").items() if ":" in name[:-1]} == {
        "assets:inventory": "-5.00 CAD",
        "assets:goods_in_transit": "-1.00 CAD",
        "liabilities:sold_ahead": "-9.00 CAD",
        "expenses:stock_revaluations": "15.00 CAD",
    }

    names = ("inventory", "goods_in_transit", "sold_ahead", "stock_revaluations")
    assert "sold_ahead" in export(shop, "xero", status=400).json["detail"]
    accounts = [{"account": name, "number": f"610{number}"} for number, name in enumerate(names)]
    shop.api.call("PATCH", "/shop", accounts=accounts, business_number="123 456 789")
    for layout in ("quickbooks", "xero", "sage", "fec"):
        [line] = [line for line in export(shop, layout).text.splitlines() if "6103" in line]
        assert re.search("15[.,]00", line), layout
        assert re.search("Change of method|Changement de méthode", line), layout


def test_the_notice_waits_for_the_end_of_the_upgrade_and_stays_until_it_is_dismissed(shop):
    assert shop.api.get(f"{URL}/notice") == {"last_day": None, "dismissed": False}
    for method, url in (("GET", URL), ("GET", f"{URL}/export?layout=hledger"), ("DELETE", f"{URL}/notice")):
        assert shop.api.request(method, url, status=409).json["code"] == "UPGRADE_UNFINISHED"
    finish_upgrade(shop)
    assert shop.api.get(f"{URL}/notice") == {"last_day": shop.date_of("01-01"), "dismissed": False}
    assert shop.api.request("DELETE", f"{URL}/notice").status_code == 204
    assert shop.api.get(f"{URL}/notice") == {"last_day": shop.date_of("01-01"), "dismissed": True}


def test_a_manager_of_one_shop_sees_only_that_one(shop, monkeypatch):
    add_location(NORTH)
    sell_out_and_buy_dearer(shop)
    finish_upgrade(shop)
    limit_caller(monkeypatch, NORTH)
    for query in ("", "location=main"):
        shop.api.call("GET", f"{URL}?{query}", status=403)
    assert changes_of(shop, f"location={NORTH}") == {}


def test_a_store_that_this_release_has_created_has_nothing_to_show(app):
    client = app.test_client()
    assert client.get(f"{URL}/notice").json["last_day"] is None
    report = client.get(URL).json
    assert (report["day"], report["stocks"], report["next"]) == (None, [], None)
    assert client.get(f"{URL}/export?layout=hledger").status_code == 404


def test_the_entry_leads_from_the_journal_that_version_1_5_has_shown_to_the_present_one(cassandra, travel):
    def sum_stock(lines):
        own = (one for one in lines if one["account"] in ("inventory", "goods_in_transit", "sold_ahead"))
        return sum(Decimal(one["debit"]) - Decimal(one["credit"]) for one in own)

    store = frozen_stores.read("1.5.0")
    [(url, shown)] = [(url, shown) for url, shown in store.shown.items() if url.endswith("per=day&include=stock")]
    with operating(cassandra) as operator:
        operator.load(store)
        operator.upgrade(store)
        with operator.serving() as app:
            client = app.test_client()
            travel.to(opening_time(store))
            report = client.get(f"{URL}?location=main&limit=100").json
            present = client.get(url).json
    former, present = ([one for one in page["lines"] if one["date"] <= report["day"]] for page in (shown, present))
    assert sum_stock(former) > 0
    assert sum_stock(former) + sum(Decimal(one["difference"]) for one in report["stocks"]) == sum_stock(present)
