"""Goods that a shop already owned are initial stock, and no profit."""

from datetime import datetime, timedelta
from decimal import Decimal
from uuid import UUID

import pytest

from store_manager import clocks
from store_manager.dao import stocks as stock_rows
from store_manager.maintenance.audit.findings import GracePeriod
from store_manager.maintenance.audit.stock_books import StockBooksCheck
from store_manager.services.reports import guessed_initial_stock, stock_history, stock_scans
from store_manager.services.reports.roll_forward import FIGURES
from tests.support.plugins.times import at
from tests.support.shop.locations import chain_of_shops
from tests.support.shop.purchasing import transfer
from tests.support.stories import Shop

URL = "/stocks/reports/roll-forward"
SHOWN = ("initial_stock", "surpluses", "sold_ahead", "losses", "revaluations")


@pytest.fixture(scope="module", autouse=True)
def _chain(database):  # noqa: ARG001
    with chain_of_shops():
        yield


def play(shop, story, travel):
    """Book the steps of a story, two minutes apart."""
    began_at, batches = clocks.now(), []

    def in_batch(kind, **line):
        batches.append(
            shop.call("POST", f"/batches/{kind}", status=207, lines=[{"product_id": shop.product_id, **line}])
        )

    def sell_offline(units, moment):
        shop.sell(shop.units(units), sold_at=f"{moment.isoformat(timespec='milliseconds')}Z")

    steps = {
        "cost": lambda cost: shop.call("PATCH", f"/products/{shop.product_id}", cost=cost),
        "count": shop.count,
        "count_north": lambda units: shop.count(units, "north"),
        "import": lambda units: in_batch("counts", quantity=units),
        "deliver": lambda units, cost: in_batch("adjustments", delta=units, reason="RECEIVED", unit_cost=cost),
        "undo_first": lambda: shop.call("DELETE", f"/batches/{batches[0]['batch_id']}", status=207),
        "buy": shop.buy,
        "send": lambda units: transfer(shop, shop.units(units)).sent().post("arrivals", shop.units(units)),
        "sell": lambda units: sell_offline(units, clocks.now()),
        "sold_at_first": lambda units: sell_offline(units, began_at),
        "correct": lambda delta: shop.adjust(shop.units(1), delta, reason="CORRECTION"),
        "break": lambda units: shop.adjust(shop.units(1), -units, reason="DAMAGED"),
        "revalue": lambda cost: shop.revalue(shop.units(1), cost),
        "wait": lambda days: travel.by(days=days),
    }
    for name, *numbers in map(str.split, story.split(", ")):
        travel.by(minutes=2)
        steps[name](*map(int, numbers))


def read(shop, start, end):
    report = shop.get(f"{URL}?from={start}&to={end}&location=all&product_id={shop.product_id}")
    assert sum(Decimal(report[name]) for name in FIGURES[:-1]) == Decimal(report["closing"])
    return {name: Decimal(report[name]) for name in SHOWN if Decimal(report[name])}


STORIES = {
    "cost 4, count 10, count_north 5": {"initial_stock": 60},
    "cost 4, count 0, wait 20, count 10": {"initial_stock": 40},
    # Corrections
    "cost 4, count 100, count 8, correct 2": {"initial_stock": 40},
    "cost 400, count 10, revalue 4": {"initial_stock": 40},
    "cost 4, import 100, wait 2, undo_first, wait 8, count 10": {"initial_stock": 40},
    "cost 4, import 10, buy 20 7, sell 3, undo_first": {},
    "cost 4, deliver 10 4, undo_first, count 10": {"initial_stock": 40},
    "cost 4, sell 3, deliver 10 400, undo_first, count 7": {"initial_stock": 40},
    # What comes later
    "cost 4, count 10, wait 8, count 9": {"initial_stock": 40, "losses": -4},
    "cost 4, count 10, break 1, revalue 3": {"initial_stock": 40, "losses": -4, "revaluations": -9},
    "cost 4, count 10, sell 1, count 11": {"initial_stock": 40, "surpluses": 8},
    "buy 10 4, count 12": {"surpluses": 8},
    "cost 4, count 10, send 2, count_north 3": {"initial_stock": 40, "surpluses": 4},
    # Sales before the first count
    "cost 4, sell 2, wait 20, sell 1, count 7": {"initial_stock": 40},
    "cost 4, count 7, sell 1, sold_at_first 3": {"initial_stock": 40},
    "cost 4, sell 3, correct 10": {"initial_stock": 40},
    "cost 4, sell 3, import 100, undo_first, wait 8, count 7": {"initial_stock": 40},
    "cost 4, sell 3, deliver 10 400, undo_first, buy 10 4": {},
    "cost 4, sell 3, buy 10 4": {},
    "cost 4, sell 5, buy 3 5, sell 2, buy 10 6": {},
    "cost 4, sell 3, buy 4 4, sell 3": {"surpluses": 8, "sold_ahead": 8},
    "cost 4, count 10, sell 12, buy 5 5": {"initial_stock": 40},
    # Units without a cost
    "count 10, cost 4": {"initial_stock": 40},
    "count 10, cost 3, sell 1, revalue 400, revalue 4": {"initial_stock": 39},
    "count 10, sell 1, revalue 4, wait 8, revalue 3": {"initial_stock": 40, "revaluations": -9},
    "count 10, buy 5 4": {"initial_stock": 40},
    "count 10, deliver 5 400, deliver 5 4, undo_first": {"initial_stock": 40},
}


@pytest.mark.parametrize("story", STORIES)
def test_the_roll_forward_and_the_audit_tell_the_initial_stock_from_gains_and_losses(app, travel, today, story):
    play(shop := Shop(app), story, travel)
    assert read(shop, today - timedelta(days=1), today + timedelta(days=30)) == STORIES[story]
    assert StockBooksCheck(GracePeriod(timedelta(seconds=-1))).inspect(UUID(shop.product_id)) == []


def test_a_correction_counts_on_its_own_day_and_is_no_write_off(app, travel, today):
    play(shop := Shop(app), "cost 4, count 100, wait 4, count 10", travel)
    day = timedelta(days=1)
    assert read(shop, today - day, today + day) == {"initial_stock": 400}
    assert read(shop, today + 2 * day, today + 6 * day) == {"initial_stock": -360}
    assert shop.get(f"/stocks/reports/write-offs?from={today}&product_id={shop.product_id}")["write_offs"] == []


@pytest.mark.parametrize(("last", "pages"), [("sell 1", 1), ("buy 1 4", 1), ("count 5", 2)])
def test_a_long_history_costs_at_most_a_page_of_its_oldest_movements(app, travel, today, monkeypatch, last, pages):
    play(shop := Shop(app), f"cost 4, count 20, {'break 1, ' * 9}wait 4, {last}", travel)
    monkeypatch.setattr(stock_history, "PAGE_SIZE", 3)
    monkeypatch.setattr(stock_scans, "FIRST_MOVEMENTS", 3)
    limits, list_movements = [], stock_rows.list_movements
    monkeypatch.setattr(
        stock_rows,
        "list_movements",
        lambda stock, **page: limits.append(page["limit"]) or list_movements(stock, **page),
    )
    read(shop, today + timedelta(days=2), today + timedelta(days=6))
    assert limits == [3] * pages


def test_the_search_for_a_first_count_goes_through_pages_up_to_its_limit(app, travel, today, monkeypatch):
    play(shop := Shop(app), "cost 4, sell 1, sell 1, count 8", travel)
    days = today - timedelta(days=1), today + timedelta(days=1)
    monkeypatch.setattr(stock_history, "PAGE_SIZE", 2)
    assert read(shop, *days) == {"initial_stock": 40}
    monkeypatch.setattr(guessed_initial_stock, "MAX_MOVEMENTS", 4)
    assert read(shop, *days) == {"surpluses": 40}


def test_the_account_has_the_number_of_the_surpluses_until_it_gets_its_own(app):
    with at(datetime.fromisoformat("2019-03-01T12:00")):
        (shop := Shop(app)).count(10)
        shop.revalue(shop.units(1), 4)
    days, accounts = "from=2019-03-01&to=2019-03-01&include=stock", [{"account": "inventory", "number": "1200"}]
    for account, number in (("stock_surpluses", "5100"), ("initial_stock", "3000")):
        accounts.append({"account": account, "number": number})
        shop.call("PATCH", "/shop", accounts=accounts)
        lines = shop.get(f"/orders/reports/journal?{days}")["lines"]
        assert {one["account"]: one["account_number"] for one in lines} == {
            "inventory": "1200",
            "initial_stock": number,
        }
        assert f",{number}," in shop.request("GET", f"/journal/export?layout=sage&{days}").text
    shop.call("PATCH", "/shop", accounts=[])


@pytest.mark.parametrize("report", ["", "/stocks"])
def test_the_released_columns_of_a_table_keep_their_positions(api, report):
    header = api.request("GET", f"{URL}{report}?from=2018-01-01&to=2018-01-01", Accept="text/csv").text.splitlines()[0]
    assert header.endswith(",initial_stock,initial_stock_unknown_units,sold_ahead,sold_ahead_unknown_units")
