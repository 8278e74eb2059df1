"""The rules of the stock's value as the manual gives them, the account for goods sold ahead, and the day of set-up."""

import re
from contextlib import contextmanager
from datetime import timedelta
from decimal import Decimal
from pathlib import Path
from uuid import UUID

import pytest
from cassandra.cqlengine.connection import get_session

from store_manager import clocks
from store_manager.database.statements import Statement
from store_manager.maintenance.audit.findings import Code, GracePeriod
from store_manager.maintenance.audit.stock_books import StockBooksCheck
from store_manager.services.stock import moving_average, value_rules
from store_manager.services.system import past_upgrades
from tests.support.database.keyspaces import reset
from tests.support.hledger import hledger
from tests.support.shop.new_shop import NewShop
from tests.support.shop.stock_api import Stockroom
from tests.support.upgrades import upgraded_at

pytestmark = pytest.mark.one_location

DOCS = Path(__file__).parents[3] / "docs"
MONTHS = {"December": "12", "January": "01"}
_SET_SOLD_AHEAD = Statement(
    "UPDATE {keyspace}.stocks SET sold_ahead = ? WHERE product_id = ? AND kind = 0 AND sequence = 0 "
    "AND operation_id = 00000000-0000-0000-0000-000000000000 IF EXISTS"
)


@pytest.fixture
def shop(app, database, travel):
    reset(database)
    new_shop = NewShop(Stockroom(app), travel)
    new_shop.create_product()
    return new_shop


def read_examples(page):
    return re.findall(r"^\| (.+\.) \| (.+\d) \|$", (DOCS / page).read_text(), re.MULTILINE)


def play(shop, example):
    """Book the sentences of an example."""
    batches = []

    def import_count(units):
        lines = [shop.item | {"quantity": int(units)}]
        batches.append(shop.api.call("POST", "/batches/counts", status=207, lines=lines)["batch_id"])

    steps = {
        r"The cost is (\S+)": lambda cost: shop.change_product(cost=cost),
        r"The purchase cost is (\S+)": lambda cost: shop.change_product(purchase_cost=cost),
        r"The set-up ends on (\d+) (\w+)": lambda day, month: shop.set_up_until(f"{MONTHS[month]}-{day:0>2}"),
        r"Wait until (\d+) (\w+)": lambda day, month: shop.go_to(f"{MONTHS[month]}-{day:0>2}"),
        r"Receive (\d+) at (\S+)": lambda units, cost: shop.receive(int(units), cost),
        r"Count (\d+)": lambda units: shop.count(int(units)),
        r"Sell (\d+)": lambda units: shop.sell(int(units), allow_short=True),
        r"Break (\d+)": lambda units: shop.api.adjust(shop.item, -int(units), reason="DAMAGED"),
        r"Revalue at (\S+)": lambda cost: shop.api.revalue(shop.item, cost),
        r"Import a count of (\d+)": import_count,
        r"Undo the import": lambda: shop.api.call("DELETE", f"/batches/{batches.pop()}", status=207),
    }
    for sentence in example.removesuffix(".").split(". "):
        [(step, found)] = [(step, found) for words, step in steps.items() if (found := re.fullmatch(words, sentence))]
        shop.travel.by(minutes=1)
        step(*found.groups())


def play_as_1_4(shop, example):
    """That version reads only `cost`, and leaves units that are sold ahead without one unvalued."""
    at_cost = moving_average.at_product_cost
    with pytest.MonkeyPatch.context() as patch:
        patch.setattr(moving_average, "at_product_cost", lambda one, units: one and one.cost and at_cost(one, units))
        patch.setattr(value_rules, "_value_sold_ahead", lambda decision: decision.value)
        play(shop, example)


@contextmanager
def upgraded_after(play_before, shop, example):
    """Book an example before the upgrade to 1.5, which is finished on 2 January."""
    with upgraded_at(clocks.now() + timedelta(days=365), past_upgrades.TO_1_5):
        play_before(shop, f"{example}. Wait until 2 January.")
    with upgraded_at(clocks.now(), past_upgrades.TO_1_5):
        yield


def audit(shop):
    return StockBooksCheck(GracePeriod(timedelta(seconds=-1))).inspect(UUID(shop.item["product_id"]))


def days(shop, first="12-01", last="01-31"):
    return f"from={shop.date_of(first)}&to={shop.date_of(last)}"


def export(shop, layout, **period):
    return shop.api.request("GET", f"/journal/export?layout={layout}&include=stock&{days(shop, **period)}")


def cost_in_margins(shop):
    [margin] = shop.api.get(f"/orders/reports/margins?{days(shop)}")["margins"]
    return margin["cost"]


@pytest.mark.parametrize(("example", "books"), read_examples("reference/stock-value.md"))
def test_an_example_of_the_manual_gives_its_figures(shop, example, books):
    play(shop, example)
    lines = (line.rpartition(" ") for line in books.replace("\N{MINUS SIGN}", "-").split(", "))
    page = shop.page()
    page.pop("revenue", None)
    assert page == {name.replace(" ", "_"): Decimal(amount) for name, _, amount in lines}
    assert audit(shop) == []


def test_the_french_examples_have_the_same_figures():
    french, english = (read_examples(f"{folder}/stock-value.md") for folder in ("fr", "reference"))
    assert len(english) >= 7
    assert re.findall(r"\d+", str(french)) == re.findall(r"\d+", str(english))


def test_a_first_value_gives_the_margins_the_cost_of_earlier_sales(shop):
    play(shop, "Count 5. Sell 2. Receive 10 at 4.00.")
    assert cost_in_margins(shop) == "8.00"


def test_the_roll_forward_has_goods_sold_ahead_as_a_part_of_its_surpluses(shop):
    play(shop, "Receive 2 at 4.00. Count 3. Sell 6. Wait until 4 January. Receive 1 at 5.00.")
    url = f"/stocks/reports/roll-forward?{days(shop, last='12-31')}"
    assert [shop.api.get(url)[name] for name in ("surpluses", "sold_ahead", "closing")] == ["16.00", "12.00", "0.00"]
    url = f"/stocks/reports/roll-forward/movements?{days(shop)}&product_id={shop.item['product_id']}&figure=sold_ahead"
    assert [one["value"] for one in shop.api.get(url)["movements"]] == ["-4.00", "12.00"]
    table = shop.api.request("GET", f"/journal/period?{days(shop, '01-01')}", Accept="text/csv").text
    assert ",stock,sold_ahead_change,-4.00" in table
    assert ",balances,sold_ahead,8.00" in table


@pytest.mark.parametrize("figure", ["sold_ahead", "surpluses"])
@pytest.mark.parametrize("ending", ["Receive 10 at 5.00", "Count 0"])
def test_the_stocks_of_a_figure_leave_out_a_settled_shortage_that_had_no_cost(shop, ending, figure):
    url = f"/stocks/reports/roll-forward/stocks?{days(shop)}&figure={figure}"
    play(shop, "Sell 3")
    assert len(shop.api.get(url)["stocks"]) == 1
    play(shop, ending)
    assert shop.api.get(url)["stocks"] == []


def test_a_count_ends_the_liability_of_an_archived_and_untracked_product_that_is_brought_back(shop):
    url = f"/products/{shop.item['product_id']}"
    play(shop, "The cost is 4.00. Sell 3.")
    shop.change_product(tracked=False)
    shop.api.send("DELETE", url)
    assert shop.page()["sold_ahead"] == 12
    shop.api.call("POST", f"{url}/restoration")
    shop.change_product(tracked=True)
    shop.count(0)
    assert "sold_ahead" not in shop.page()


def test_the_account_has_the_number_of_the_surpluses_and_the_page_warns_until_it_has_its_own(shop):
    play(shop, "The cost is 4.00. Sell 3.")
    names = ("payments:CARD", "sales", "inventory", "cost_of_goods_sold", "stock_surpluses")
    accounts = [{"account": name, "number": f"410{number}"} for number, name in enumerate(names)]
    own = {"account": "sold_ahead", "number": "2190"}
    for numbered, number, warns in ((accounts, "4104", True), ([*accounts, own], "2190", False)):
        shop.api.call("PATCH", "/shop", accounts=numbered, business_number="123 456 789")
        assert shop.api.get(f"/journal/period?{days(shop)}")["sold_ahead_lacks_number"] is warns
        for layout in ("quickbooks", "xero", "sage", "fec"):
            [line] = [line for line in export(shop, layout).text.splitlines() if number in line]
            assert re.search("12[.,]00", line), layout


@pytest.mark.parametrize(
    ("before", "held_by"),
    [
        ("The cost is 4.00. Sell 3", "initial_stock"),
        ("Receive 2 at 4.00. Sell 5", "surpluses"),
        ("The purchase cost is 4.00. Sell 3", "initial_stock"),
    ],
)
def test_a_shortage_of_version_1_4_moves_into_the_account_and_exported_periods_stay(shop, before, held_by):
    with upgraded_after(play_as_1_4, shop, before):
        december = shop.page(last="12-31"), export(shop, "hledger", last="12-31").text
        assert december[0][held_by] == 12
        assert audit(shop) == []

        shop.go_to("01-04")
        page = shop.page()
        assert (page["sold_ahead"], page.get(held_by)) == (12, None)
        journal = export(shop, "hledger").data
        assert Decimal(hledger(journal, "incomestatement")["Net:"].split()[0]) == page["result"]
        assert hledger(journal, "balancesheetequity")["liabilities:sold_ahead"].startswith("12.00")

        shop.receive(10)
        assert shop.page().keys() == {"revenue", "cost_of_sales", "result", "purchases", "closing_stock"}
        assert shop.page()["result"] == page["revenue"] * Decimal("0.6")
        assert (shop.page(last="12-31"), export(shop, "hledger", last="12-31").text) == december
        assert audit(shop) == []


ALL_SHORT = "The purchase cost is 4.00. Sell 3"
PARTLY_SHORT = "The purchase cost is 2.00. Count 1. Sell 4"


@pytest.mark.parametrize("play_before", [play_as_1_4, play])
@pytest.mark.parametrize(
    ("before", "after", "books"),
    [
        (ALL_SHORT, "Receive 10 at 5.00", {"cost_of_sales": 15, "closing_stock": 35}),
        (ALL_SHORT, "Receive 2 at 5.00", {"cost_of_sales": 14, "sold_ahead": 4}),
        (ALL_SHORT, "Receive 2 at 5.00. Receive 4 at 3.00", {"cost_of_sales": 11, "closing_stock": 11}),
        (ALL_SHORT, "Count 0", {"cost_of_sales": 12, "initial_stock": 12}),
        (PARTLY_SHORT, "Receive 10 at 2.00", {"cost_of_sales": 8, "initial_stock": 2, "closing_stock": 14}),
        (PARTLY_SHORT, "Receive 4 at 0.75", {"cost_of_sales": 4, "initial_stock": 2, "closing_stock": 1}),
        ("Sell 3. The cost is 4.00", "Receive 10 at 5.00", {"cost_of_sales": 15, "closing_stock": 35}),
    ],
)
def test_goods_that_were_short_at_the_upgrade_cost_once_what_was_paid(shop, play_before, before, after, books):
    with upgraded_after(play_before, shop, before):
        december = shop.page(last="12-31"), export(shop, "hledger", last="12-31").text
        play(shop, f"Wait until 4 January. {after}")
        page = shop.page()
        assert {line: page[line] for line in page.keys() - {"revenue", "purchases", "result"}} == books
        assert (shop.page(last="12-31"), export(shop, "hledger", last="12-31").text) == december
        assert audit(shop) == []


def test_the_audit_finds_a_wrong_value_of_goods_sold_ahead(shop):
    play(shop, "The cost is 4.00. Sell 3.")
    get_session().execute(_SET_SOLD_AHEAD, [(3, Decimal("15.00")), UUID(shop.item["product_id"])])
    [finding] = audit(shop)
    assert finding.code == Code.STOCK_BOOKS_WRONG
    assert "owes 15.00 for goods sold ahead, but its movements add up to 12.00" in finding.what
    shop.count(0)
    assert ["still owes -3.00" in finding.what for finding in audit(shop)] == [True]


def test_setting_moving_and_clearing_the_day_changes_past_periods_at_once(shop):
    play(shop, "The cost is 40.00. Count 10. Sell 1. Break 1. Wait until 30 December. Revalue at 400.00")
    play(shop, "Sell 1. Revalue at 4.00. Wait until 4 January")
    guessed = shop.page()
    shop.set_up_until("12-30")
    right = {"revenue": 20, "cost_of_sales": 8, "losses": 4, "result": 8, "initial_stock": 40, "closing_stock": 28}
    assert shop.page() == right
    assert audit(shop) == []
    shop.set_up_until("12-29")
    assert shop.page()["initial_stock"] == 400
    shop.api.call("PATCH", "/locations/main", set_up_until=None)
    assert shop.page() == guessed


def test_a_revaluation_during_the_set_up_corrects_the_margins_and_an_earlier_revaluation(shop):
    play(shop, "The cost is 40.00. Count 10. Sell 1. Revalue at 400.00. Sell 1")
    play(shop, "The set-up ends on 31 December. Revalue at 4.00")
    assert shop.page() == {"revenue": 20, "cost_of_sales": 8, "result": 12, "initial_stock": 40, "closing_stock": 32}
    assert cost_in_margins(shop) == "8.00"
    assert audit(shop) == []


def test_the_set_up_ends_at_midnight_in_the_time_zone_of_its_location(shop):
    shop.api.call("PATCH", "/locations/main", timezone="America/Vancouver")
    play(shop, "The set-up ends on 28 December. Receive 10 at 4.00")
    shop.travel.by(hours=19, minutes=50)  # 23:52 in Vancouver
    shop.count(12)
    shop.travel.by(minutes=10)
    shop.count(15)
    assert (shop.page()["initial_stock"], shop.page()["surpluses"]) == (8, 12)
