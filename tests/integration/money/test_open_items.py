"""A later fact is booked against the sale, payment or write-off that it corrects."""

from datetime import timedelta
from decimal import Decimal
from uuid import UUID, uuid4

import pytest

from store_manager import clocks
from store_manager.services.money import accounts, gift_cards, shifts
from store_manager.services.orders import effects, lifecycle
from store_manager.services.till_records.records import Record
from tests.support.shop.cards import Books
from tests.support.shop.tills import configured_shop, pick
from tests.support.shop.trade_customers import CARD, Trader


@pytest.fixture(scope="module")
def _shop(database):  # noqa: ARG001
    with configured_shop() as till:
        yield till


@pytest.fixture
def trader(api, _shop):
    return Trader(api.app, _shop)


def days_ago(days):
    return clocks.now() - timedelta(days=days)


def write_off(trader, amount):
    trader.post(f"{trader.path}/write-offs", {"amount": amount})
    return f"{trader.path}/write-offs/{statement(trader)['lines'][-1]['write_off_id']}"


def statement(trader, query=""):
    return trader.get(f"{trader.path}/statement?{query}")


def correct(trader, sale, method, status=None, **body):
    return trader.request("PATCH", f"/orders/{sale['order_id']}/payment", {"method": method} | body, status=status).json


def parts_of(sale):
    [item] = accounts.list_items(lifecycle.get(UUID(sale["order_id"])))
    return [item.refunded, item.paid, item.written_off, item.open]


def test_a_return_reverses_the_write_off_of_its_own_sale_and_nothing_is_paid_out(trader):
    books, sale = Books(trader), trader.buy(4)
    write_off(trader, 46)
    later = trader.buy()
    trader.bring_back(sale, 4)
    assert pick(statement(trader), "debt written_off limit not_due") == ["11.50", "0.00", "100.00", "11.50"]
    assert [one["kind"] for one in statement(trader)["lines"]] == ["SALE", "WRITE_OFF", "SALE", "RECOVERY", "REFUND"]
    assert (books.debits(), trader.audit(sale, later)) == ({"sales": -57.5, "returns": 46, "receivables": 11.5}, [])
    trader.post(f"/gift-cards/{trader.card_id}/payouts", {"method": "CASH", "amount": 1}, status=409)


def test_a_refund_that_reaches_the_account_after_a_write_off_reverses_it_too(trader, monkeypatch):
    sale, apply = trader.buy(4), effects.AccountCredit.apply

    def write_off_first(credit):
        accounts.write_off(UUID(trader.user_id), Decimal(46))
        apply(credit)

    monkeypatch.setattr(effects.AccountCredit, "apply", write_off_first)
    trader.bring_back(sale, 4)
    assert (pick(statement(trader), "debt written_off limit"), trader.audit(sale)) == (["0.00", "0.00", "100.00"], [])


def test_a_payment_covers_what_is_open_and_then_what_was_written_off(trader):
    books, old = Books(trader), trader.buy(4)
    write_off(trader, 46)
    new = trader.buy()
    trader.call("PUT", trader.path, limit=0)
    cheque = trader.pay("21.50", "CHEQUE")
    assert [parts_of(one) for one in (old, new)] == [[0, 10, 36, 0], [0, 11.5, 0, 0]]
    assert (pick(statement(trader), "debt limit"), books.debits()["bad_debts"]) == (["0.00", "0.00"], 36)
    trader.request("DELETE", f"{trader.path}/payments/{cheque['payment_id']}")
    assert (pick(statement(trader), "debt limit"), books.debits()["bad_debts"]) == (["11.50", "0.00"], 46)
    assert trader.audit(old, new) == []


def test_a_debt_past_its_limit_refuses_only_new_sales(trader):
    first = trader.buy(8)
    cheque = trader.pay(92, "CHEQUE")
    trader.buy(8)
    left = trader.request("DELETE", f"{trader.path}/payments/{cheque['payment_id']}").json
    assert pick(left, "debt limit available") == ["184.00", "100.00", "0.00"]
    trader.buy(status=409)
    exchange = {"returned": trader.items(1), "items": trader.items(1)}
    trader.post(f"/orders/{first['order_id']}/exchanges", exchange, status=400)
    assert trader.debt() == "184.00"
    trader.post(f"/orders/{first['order_id']}/exchanges", exchange | {"payments": [CARD]})
    trader.pay("2.50")
    undo = write_off(trader, 150)
    assert pick(statement(trader), "debt limit") == ["20.00", "0.00"]
    assert [pick(trader.request("DELETE", undo).json, "debt limit") for _ in range(2)] == [["170.00", "100.00"]] * 2
    assert ({one["write_off_id"] for one in statement(trader)["lines"]}, trader.audit(first)) == ({None}, [])


def test_the_limit_comes_back_only_as_far_as_less_than_it_stays_written_off(trader):
    trader.buy(8)
    trader.call("PUT", trader.path, limit=40)
    undo = write_off(trader, 42)
    write_off(trader, 50)
    trader.pay(10)
    assert pick(statement(trader), "written_off limit") == ["82.00", "0.00"]
    cheque = trader.pay(47, "CHEQUE")
    assert pick(statement(trader), "written_off limit") == ["35.00", "5.00"]
    for mistake in (f"{trader.path}/payments/{cheque['payment_id']}", undo):
        assert trader.request("DELETE", mistake).json["limit"] == "0.00"
    trader.pay(82)
    assert pick(statement(trader), "written_off limit") == ["0.00", "40.00"]


def test_the_review_of_an_offline_sale_charges_the_rest_and_all_of_it_ages_from_the_sale(trader):
    trader.call("PUT", trader.path, limit=100, due_days=7)
    sale = trader.buy(10, sold_at=f"{days_ago(20).isoformat()}Z")
    assert pick(statement(trader), "debt late_1_to_30") == ["100.00", "100.00"]
    trader.post(f"/orders/{sale['order_id']}/review", {})
    assert pick(statement(trader), "debt late_1_to_30 limit") == ["115.00", "115.00", "100.00"]
    trader.bring_back(sale, 9)
    trader.pay("11.50")
    assert (trader.debt(), trader.audit(sale)) == ("0.00", [])


@pytest.mark.parametrize(("returned", "debt"), [(5, "57.50"), (9, "11.50"), (10, "0.00")])
def test_the_review_of_an_offline_sale_charges_nothing_for_what_came_back(trader, returned, debt):
    books, sale = Books(trader), trader.buy(10, sold_at=f"{days_ago(0).isoformat()}Z")
    trader.bring_back(sale, returned)
    trader.post(f"/orders/{sale['order_id']}/review", {})
    assert trader.debt() == debt
    if returned < 10:
        trader.bring_back(sale, 10 - returned)
    assert (trader.debt(), books.debits(), trader.audit(sale)) == ("0.00", {"sales": -115, "returns": 115}, [])


def test_a_wrong_method_is_corrected_to_and_from_the_account(trader):
    books, sale = Books(trader), trader.buy(2, CARD)
    correct(trader, sale, " store_account")
    assert (trader.debt(), books.debits()) == ("23.00", {"sales": -23, "receivables": 23})
    refund = trader.bring_back(sale)["entries"][-1]
    assert (refund["method"], trader.debt()) == ("STORE_ACCOUNT", "11.50")
    correct(trader, sale, "CARD", 409, entry=refund["number"])
    correct(trader, sale, "CARD", entry=1)
    assert trader.debt() == "-11.50"
    correct(trader, sale, "CARD", entry=refund["number"])
    correct(trader, sale, "STORE_ACCOUNT", 400, entry=refund["number"])
    assert (trader.bring_back(sale)["entries"][-1]["method"], trader.debt()) == ("CARD", "0.00")
    assert (books.debits(), trader.audit(sale)) == ({"sales": -23, "returns": 23}, [])


def test_no_correction_charges_a_gift_card_or_a_sale_without_a_customer_to_an_account(trader):
    load = [{"code": trader.post("/gift-cards", {})["code"], "amount": 10}]
    for sale in (trader.buy(1, CARD, gift_cards=load), trader.buy(1, CARD, user_id=None)):
        correct(trader, sale, "STORE_ACCOUNT", 400)
    assert trader.debt() == "0.00"


def test_the_corrected_method_of_a_payment_reverses_the_shortage_that_it_caused(trader):
    trader.buy(2)
    books, shift = Books(trader), shifts.current(trader.till)
    cash, path = str(shifts.expected_cash(shift)), f"{trader.path}/payments/{trader.pay(20, 'CASH')['payment_id']}"
    trader.post(f"/tills/{trader.till}/shifts/{shift.shift}/closing", {"counted": cash})
    for _ in range(2):
        assert trader.call("PATCH", path, method="CARD")["debt"] == "3.00"
    assert books.debits() == {"payments:CARD": 20, "receivables": -20}
    export = f"/journal/export?layout=hledger&per=document&from={days_ago(1).date()}&to={days_ago(-1).date()}"
    assert "expenses:cash_differences  -20.00 CAD" in trader.request("GET", export).text
    trader.request("DELETE", path)
    assert (books.debits(), shifts.expected_cash(shifts.current(trader.till))) == ({}, Decimal(cash))
    assert ([one["method"] for one in statement(trader)["lines"]], trader.audit()) == ([None, "CARD", "CARD"], [])
    trader.request("PATCH", path, {"method": "CASH"}, status=400)
    changes = trader.get(f"/changes?id={trader.user_id}")["changes"]
    assert "payment_method: CASH → CARD" in [one["details"] for one in changes]


def test_a_customer_in_credit_is_erased_only_after_the_payout(trader):
    sale = trader.buy()
    trader.pay("11.50")
    trader.bring_back(sale)
    assert trader.send("DELETE", f"/users/{trader.user_id}").json["code"] == "CUSTOMER_OWES"
    trader.post(f"/gift-cards/{trader.card_id}/payouts", CARD)
    trader.request("DELETE", f"/users/{trader.user_id}")


def test_the_debts_of_a_past_day_have_what_was_paid_since_and_equal_the_journal(trader):
    trader.call("PUT", trader.path, limit=100, due_days=5)
    trader.buy(2, sold_at=f"{days_ago(12).isoformat()}Z")
    trader.pay(23)
    for days, expected in {14: [], 10: [["23.00", "0.00"]], 3: [["0.00", "23.00"]]}.items():
        report = trader.get(f"/users/reports/debts?on={days_ago(days).date()}")
        own = [pick(one, "not_due late_1_to_30") for one in report["customers"] if one["user_id"] == trader.user_id]
        assert (own, report["total"]) == (expected, report["journal_receivables"])
    past = statement(trader, f"to={days_ago(3).date()}")
    assert (past["debt"], len(past["lines"]), trader.debt()) == ("23.00", 1, "0.00")


def test_imported_invoices_keep_their_numbers_and_due_dates(trader):
    parts = [{"number": f"F{days}", "due_on": str(days_ago(days).date()), "amount": days} for days in (10, 100)]
    line = {"name": "Atelier Nord", "email": f"{uuid4().hex}@example.ca", "open_invoices": [*parts, {"amount": 5}]}
    sent = [line | {"debt": 1}, line, line, line | {"open_invoices": [{"amount": 115}]}]
    outcomes = [trader.post("/batches/customers", {"lines": [one]})["lines"][0]["outcome"] for one in sent]
    assert outcomes == ["refused", "created", "unchanged", "refused"]
    trader.path = f"/users/{trader.get('/users?email=' + line['email'])['users'][0]['user_id']}/account"
    trader.pay(60)
    found = statement(trader)
    assert pick(found, "debt not_due late_1_to_30 late_over_90") == ["55.00", "5.00", "10.00", "40.00"]
    assert [pick(one, "invoice_number debt") for one in found["lines"][:2]] == [["F100", "100.00"], ["F10", "110.00"]]
    assert "No. F100" in trader.request("GET", f"{trader.path}/statement.html?lang=en").text
    card, (_, opening) = gift_cards.get_with_history(UUID(found["card_id"]))
    kept_by_till = Record.unseal(Record(opening.at, card=card, operation=opening).seal()).operation
    assert kept_by_till.invoices == opening.invoices


def import_debt(api, email, *invoices):
    """Return the line of the batch."""
    customer = {"name": "Ada", "email": email, "open_invoices": invoices}
    return api.post("/batches/customers", {"lines": [customer]})["lines"][0]


@pytest.mark.parametrize("other", [{"number": "F-3"}, {"due_on": "2020-02-01"}], ids=str)
def test_a_debt_that_came_in_is_refused_with_another_invoice_of_the_same_amount(api, other):
    email = f"{uuid4().hex}@example.ca"
    first = {"number": "F-1", "due_on": "2020-01-31", "amount": "7.13"}
    second = {"number": "F-2", "due_on": "2020-01-31", "amount": "4.99"}
    assert import_debt(api, email, first, second)["outcome"] == "created"
    assert import_debt(api, email, second, first)["outcome"] == "unchanged"
    refusal = import_debt(api, email, first, second | other)
    assert (refusal["outcome"], "other invoices or dates" in str(refusal)) == ("refused", True)


def test_the_very_first_line_of_an_account_is_on_its_statement(api, trader):
    assert statement(trader)["lines"] == []
    trader.buy()
    assert [pick(line, "kind debt") for line in statement(trader)["lines"]] == [["SALE", "11.50"]]

    import_debt(api, email := f"{uuid4().hex}@example.ca", {"amount": "7.13"})
    [customer] = api.get(f"/users?email={email}")["users"]
    imported = api.get(f"/users/{customer['user_id']}/account/statement")
    assert (imported["debt"], [line["debt"] for line in imported["lines"]]) == ("7.13", ["7.13"])
