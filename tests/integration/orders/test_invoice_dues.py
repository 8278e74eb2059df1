"""What is due of each invoice, the filters of their list, and who waits for one."""

from datetime import date, datetime, timedelta
from unittest.mock import Mock

import pytest

from store_manager import clocks
from store_manager.http import metrics
from store_manager.services.orders import uninvoiced_customers
from store_manager.services.requests import paging
from tests.support.shop.invoices import BUYER, invoicing_shop
from tests.support.shop.tills import pick
from tests.support.shop.trade_customers import CARD, ON_ACCOUNT, Trader
from tests.support.upgrades import unfinished_upgrade

STANDING = "payment_status amount_due amount_overdue"


@pytest.fixture(scope="module")
def _shop(database):  # noqa: ARG001
    with invoicing_shop() as till:
        yield till


@pytest.fixture
def trader(api, _shop):
    return Trader(api.app, _shop)


def issue(trader, *sales, name=BUYER["name"]):
    body = {"buyer": BUYER | {"name": name}}
    if len(sales) == 1:
        return trader.post(f"/orders/{sales[0]['order_id']}/invoices", body)["number"]
    return trader.post(f"{trader.path}/invoices", body | {"order_ids": [one["order_id"] for one in sales]})["number"]


def standing(trader, number):
    return pick(trader.get(f"/invoices/{number}"), STANDING)


def listed(trader, query):
    pages = [trader.get(f"/invoices?{query}")]
    while cursor := pages[-1]["next"]:
        pages.append(trader.get(f"/invoices?{query}&cursor={cursor}"))
    return [one["number"] for page in pages for one in page["invoices"]]


def test_what_is_due_follows_the_account_through_payments_refunds_and_write_offs(trader, travel):
    trader.call("PUT", trader.path, limit=100, due_days=10)
    first = issue(trader, trader.buy(2, CARD | {"amount": 3}, ON_ACCOUNT))
    travel.by(days=5)
    sales = [trader.buy(2), trader.buy(1)]
    second, mine = issue(trader, *sales), f"user_id={trader.user_id}"
    cheque = trader.pay(5, "CHEQUE")
    travel.by(days=5)
    assert standing(trader, first) == ["UNPAID", "15.00", "0.00"], "its last day is not late"
    travel.by(days=1)
    assert standing(trader, first) == ["OVERDUE", "15.00", "15.00"]
    assert pick(trader.get(f"{trader.path}/statement"), "late_1_to_30 not_due") == ["15.00", "34.50"]
    assert listed(trader, f"{mine}&overdue=true") == [first]

    trader.bring_back(sales[1])
    note = trader.post(f"/orders/{sales[1]['order_id']}/invoices", {"entry": 2})
    assert pick(note, f"{STANDING} user_id") == [None, "0.00", "0.00", trader.user_id]
    assert listed(trader, f"corrects={second}") == [note["number"]]
    trader.pay(18)
    assert [standing(trader, one)[:2] for one in (first, second)] == [["PAID", "0.00"], ["UNPAID", "20.00"]]
    assert listed(trader, f"{mine}&unpaid=true") == [second]
    assert listed(trader, f"{mine}&unpaid=false") == [note["number"], first]

    trader.request("DELETE", f"{trader.path}/payments/{cheque['payment_id']}")
    assert standing(trader, first) == ["OVERDUE", "2.00", "2.00"]
    trader.post(f"{trader.path}/write-offs", {"amount": 2})
    assert standing(trader, first) == ["WRITTEN_OFF", "0.00", "0.00"]
    assert standing(trader, second)[1] == trader.debt() == "23.00"


def test_a_payment_covers_the_invoice_that_it_names_and_then_the_oldest_sale(trader):
    older, named = issue(trader, trader.buy(2)), issue(trader, trader.buy(), trader.buy())
    path, body = f"{trader.path}/payments", {"amount": "25.00", "method": "CHEQUE", "invoice": f" {named} "}
    cheque = trader.post(path, body)
    assert [standing(trader, one)[:2] for one in (older, named)] == [["UNPAID", "21.00"], ["PAID", "0.00"]]
    trader.request("DELETE", f"{path}/{cheque['payment_id']}")
    assert [standing(trader, one)[1] for one in (older, named)] == ["23.00", "23.00"]
    with unfinished_upgrade():
        assert trader.request("POST", path, body, status=409).json["code"] == "UPGRADE_UNFINISHED"


def test_a_payment_can_not_name_what_is_no_invoice_of_its_customer(trader):
    stranger = Trader(trader.app, trader.till)
    cancellation = trader.post(f"/invoices/{issue(trader, trader.buy())}/cancellation", {})["number"]
    for number in ("7", cancellation, issue(stranger, stranger.buy())):
        refusal = trader.request("POST", f"{trader.path}/payments", CARD | {"amount": 1, "invoice": number}, status=400)
        assert refusal.json["errors"][0]["param"] == "invoice"
    assert trader.debt() == "11.50"


def test_an_invoice_of_several_sales_is_not_overdue_before_the_day_on_its_paper(trader, travel):
    trader.call("PUT", trader.path, limit=100, due_days=1)
    with travel.to(datetime(clocks.now().year + 2, 3, 2, 12)):  # noqa: DTZ001 - naive UTC
        early = trader.buy()
        travel.by(days=5)
        number = issue(trader, early, trader.buy())
        assert standing(trader, number) == ["UNPAID", "23.00", "0.00"]
        travel.by(days=2)
        assert standing(trader, number) == ["OVERDUE", "23.00", "23.00"]


def test_the_excess_of_a_deposit_is_no_return_that_awaits_a_credit_note(trader):
    order = trader.post("/orders", {"items": trader.items(2), "user_id": trader.user_id})
    trader.on(order, "payment", **ON_ACCOUNT, amount="15.00")
    trader.on(order, "changes", items=trader.items(1), refund="3.50")
    page = trader.request("GET", f"/invoices/{issue(trader, order)}.html?lang=en").text
    assert ("Amount due" in page, "without a credit note" in page, "other changes" in page) == (True, False, False)


def test_a_debt_is_due_only_on_the_invoice_that_stands(trader):
    sale = trader.buy()
    wrong = issue(trader, sale)
    assert trader.post(f"/invoices/{wrong}/cancellation", {})["payment_status"] is None
    right = issue(trader, sale)
    assert standing(trader, wrong) == ["CANCELLED", "0.00", "0.00"]
    assert listed(trader, f"user_id={trader.user_id}&unpaid=true") == [right]
    trader.request("PATCH", f"/orders/{sale['order_id']}/payment", CARD)
    assert standing(trader, right)[0] == "PAID"
    trader.bring_back(sale)
    assert standing(trader, right)[0] == "REFUNDED"


def test_an_offline_sale_past_the_limit_is_due_whole_before_and_after_its_review(trader):
    sale = trader.buy(10, sold_at=f"{clocks.now().isoformat()}Z")
    number = issue(trader, sale)
    trader.bring_back(sale)
    assert standing(trader, number)[:2] == ["UNPAID", "103.50"]
    trader.post(f"/orders/{sale['order_id']}/review", {})
    assert standing(trader, number)[1] == trader.debt() == "103.50"


@pytest.mark.parametrize("is_offline_first", [True, False])
def test_an_unreviewed_offline_sale_is_due_beside_the_other_sales_of_its_invoice(trader, travel, is_offline_first):
    earlier = clocks.now()
    travel.by(seconds=2)
    charged = trader.buy(8)
    trader.call("PUT", trader.path, limit=0)
    travel.by(seconds=2)
    offline = trader.buy(2, sold_at=f"{(earlier if is_offline_first else clocks.now()).isoformat()}Z")
    trader.pay(80)
    number = issue(trader, charged, offline)
    assert trader.get(f"/invoices/{number}")["order_id"] == (offline if is_offline_first else charged)["order_id"]
    assert standing(trader, number)[:2] == ["UNPAID", "35.00"]
    trader.post(f"/orders/{offline['order_id']}/review", {})
    assert standing(trader, number)[1] == trader.debt() == "35.00"


def test_a_search_finds_the_name_the_number_and_each_sale_across_years(trader, travel, monkeypatch):
    sales = [trader.buy(), trader.buy(reference="WEB-77")]
    old = issue(trader, *sales, name="Crêperie de l'Île")
    travel.by(days=400)
    newer = [issue(trader, trader.buy(1, CARD), name=name) for name in ("Crêperie Zoé", "Roy", "Roy", "Roy")]
    for typed in ("ILE creperie", old.replace("-", "/"), sales[1]["number"].replace("-", " ").lower(), "web-77"):
        assert listed(trader, f"search={typed}") == [old], typed
    trader.request("GET", "/invoices?search=--", status=400)

    monkeypatch.setattr(paging, "MAX_EXAMINED", 1)
    assert trader.get("/invoices?search=crep&limit=1")["invoices"] == [], "a page ends even without a match"
    assert listed(trader, "search=crep&limit=1") == [newer[0], old]
    assert listed(trader, f"user_id={trader.user_id}&overdue=true&limit=1") == [old]


def test_days_from_the_end_of_the_month_hold_for_later_sales_and_their_invoice(trader, travel):
    year = clocks.now().year + 3
    with travel.to(datetime(year, 10, 2, 12)):  # noqa: DTZ001 - naive UTC
        before = trader.buy()
        assert trader.call("PUT", trader.path, limit=100, due_days=10, due_from_month_end=True)["due_from_month_end"]
        trader.call("PUT", trader.path, limit=200)
        single, early = trader.buy(), trader.buy()
    with travel.to(datetime(year, 10, 31, 12)):  # noqa: DTZ001
        numbers = [issue(trader, before), issue(trader, single), issue(trader, early, trader.buy())]
        assert "from the end of the month: 10" in trader.request("GET", f"{trader.path}/statement.html?lang=en").text
        assert not trader.call("PUT", trader.path, limit=200, due_from_month_end=False)["due_from_month_end"]
    last_day = date(year, 11, 10)
    due_days = [trader.get(f"/invoices/{number}")["due_on"] for number in numbers]
    assert due_days == [f"{year}-11-01", str(last_day), str(last_day)]
    for day, late in ((last_day, "11.50"), (last_day + timedelta(days=1), "46.00")):
        assert trader.get(f"{trader.path}/statement?to={day}")["late_1_to_30"] == late


def test_a_customer_waits_until_each_sale_of_the_month_has_an_invoice(trader, today, monkeypatch):
    monkeypatch.setattr(uninvoiced_customers, "MAX_ACCOUNTS", 2)

    def waiting(query=""):
        pages = [trader.get(f"/users/reports/uninvoiced-sales?{query}")]
        while cursor := pages[-1]["next"]:
            pages.append(trader.get(f"/users/reports/uninvoiced-sales?{query}&cursor={cursor}"))
        customers = [one for page in pages for one in page["customers"]]
        return [pick(one, "sales total") for one in customers if one["user_id"] == trader.user_id]

    sales = [trader.buy(1), trader.buy(2), trader.buy(3)]
    trader.pay(69)
    issue(trader, sales[1])
    assert waiting() == [[2, "46.00"]]
    assert waiting(f"from={today + timedelta(days=2)}") == []
    trader.request("GET", f"/users/reports/uninvoiced-sales?from={today - timedelta(days=400)}", status=400)
    number = issue(trader, sales[0], sales[2])
    assert waiting() == []
    trader.post(f"/invoices/{number}/cancellation", {})
    assert waiting() == [[2, "46.00"]]


@pytest.mark.parametrize("path", ["/invoices?unpaid=true&limit=100", "/users/reports/debts"])
def test_further_debtors_cost_a_list_no_statement_each(api, request, monkeypatch, path):
    def add_debtors(number):
        for trader in (Trader(api.app, request.getfixturevalue("_shop")) for _ in range(number)):
            trader.call("PUT", trader.path, limit=100)
            issue(trader, trader.buy(1))
        trader.get(path)  # this makes the sums of the journal
        trader.get(path)
        return count_request.call_args.kwargs["statements"]

    monkeypatch.setattr(metrics, "count_request", count_request := Mock())
    before = add_debtors(1)
    assert add_debtors(12) - before < 12
