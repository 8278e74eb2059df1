"""Customer accounts: no online sale passes the limit, the journal has every debt, and none becomes money."""

from concurrent.futures import ThreadPoolExecutor
from datetime import timedelta
from decimal import Decimal
from uuid import uuid4

import pytest

from store_manager import clocks
from store_manager.models.shop import LoyaltyRule
from store_manager.services.money import gift_cards, shifts
from tests.support.shop.cards import Books
from tests.support.shop.locations import NORTH, add_till, chain_of_shops
from tests.support.shop.tills import configured_shop, pick
from tests.support.shop.trade_customers import CARD, ON_ACCOUNT, Trader


@pytest.fixture(scope="module")
def _shop(database):  # noqa: ARG001
    with configured_shop(loyalty=LoyaltyRule(points=10, per=Decimal("1.00"))) as till:
        yield till


@pytest.fixture
def trader(api, _shop):
    return Trader(api.app, _shop)


def entries_of(order, kind):
    return [pick(one, "method amount") for one in order["entries"] if one["kind"] == kind]


def test_sales_payments_and_write_offs_reach_the_statement_the_drawer_and_the_journal(trader):
    books, cash = Books(trader), shifts.expected_cash(shifts.current(trader.till))
    sale = trader.buy(4)
    paid = trader.pay("20.00", "CASH", Idempotency_Key=(key := uuid4().hex))
    assert trader.pay("20.00", "CASH", Idempotency_Key=key) == paid
    for _ in range(2):
        left = trader.post(f"{trader.path}/write-offs", {"amount": 6}, Idempotency_Key=key)
    assert pick(left, "debt limit available") == ["20.00", "94.00", "74.00"]
    assert pick(books.debits(), "receivables bad_debts payments:CASH") == [20, 6, 20]
    assert shifts.expected_cash(shifts.current(trader.till)) == cash + 20
    lines = [pick(one, "kind amount debt") for one in trader.get(f"{trader.path}/statement")["lines"]]
    assert lines == [["SALE", "46.00", "46.00"], ["PAYMENT", "-20.00", "26.00"], ["WRITE_OFF", "-6.00", "20.00"]]
    assert "26,00" in trader.request("GET", f"{trader.path}/payments/{paid['payment_id']}/receipt.html").text
    assert "20,00" in trader.request("GET", f"{trader.path}/statement.html?lang=fr").text
    changes = trader.get(f"/changes?id={trader.user_id}")["changes"]
    assert {"LIMIT_SET", "DEBT_PAID", "WRITTEN_OFF"} <= {one["action"] for one in changes}
    assert len(trader.get(f"/gift-cards/{trader.card_id}")["operations"]) == 4
    days = f"from={books.today - timedelta(days=1)}&to={books.today + timedelta(days=1)}"
    exported = trader.request("GET", f"/journal/export?{days}&layout=hledger&per=document").text
    assert all(name in exported for name in ("assets:receivables", "expenses:bad_debts", "(payment/"))
    assert trader.audit(sale) == []


def test_tills_that_sell_at_once_never_pass_the_limit(trader):
    body = {"items": trader.items(2), "payments": [ON_ACCOUNT | {"amount": "23.00"}], "user_id": trader.user_id}
    with ThreadPoolExecutor(6) as pool:
        statuses = list(pool.map(lambda _: trader.send("POST", "/sales", **body).status_code, range(6)))
    assert (sorted(statuses), trader.debt()) == ([201] * 4 + [409] * 2, "92.00")


def test_a_payment_is_undone_once_and_also_past_the_limit(trader):
    trader.buy(8)
    books, cash = Books(trader), shifts.expected_cash(shifts.current(trader.till))
    path = f"{trader.path}/payments/{trader.pay(20, 'CASH')['payment_id']}"
    trader.call("PUT", trader.path, limit=80)
    assert [trader.request("DELETE", path).json["debt"] for _ in range(2)] == ["92.00", "92.00"]
    assert (books.debits(), shifts.expected_cash(shifts.current(trader.till)), trader.audit()) == ({}, cash, [])
    assert [one["kind"] for one in trader.get(f"{trader.path}/statement")["lines"]] == ["SALE", "PAYMENT", "REVERSAL"]


def test_one_limit_holds_at_all_locations_and_each_books_its_own_money(trader):
    with chain_of_shops():
        branch = add_till(NORTH)
        trader.post(f"/stocks/{trader.product_id}/adjustments?location={NORTH}", {"delta": 9, "reason": "RECEIVED"})
        trader.buy(5)
        trader.buy(5, ON_ACCOUNT | {"amount": "57.50"}, till=branch, status=409)
        trader.post(f"{trader.path}/payments", {"amount": 15, "method": "CASH", "till": branch})
        sale = trader.buy(5, till=branch)
        assert (trader.debt(), shifts.expected_cash(shifts.current(branch)), trader.audit(sale)) == ("100.00", 15, [])


def test_only_cash_that_clears_the_debt_is_rounded(trader):
    trader.buy(1, ON_ACCOUNT | {"amount": "1.02"}, CARD)
    assert "multiple of" in trader.send("POST", f"{trader.path}/payments", amount="0.02", method="CASH").text
    assert (trader.pay("1.02", "CASH")["collected"], trader.debt()) == ("1.00", "0.00")


def test_an_account_becomes_neither_cash_nor_a_gift_card(trader):
    load = [{"code": gift_cards.issue()[1], "amount": 10}]
    trader.buy(1, gift_cards=load, status=400)
    trader.buy(1, ON_ACCOUNT | {"amount": "21.50"}, gift_cards=load, status=400)
    trader.post(f"/gift-cards/{trader.card_id}/payouts", {"method": "CASH"}, status=409)
    trader.post(f"/gift-cards/{trader.card_id}/payouts", {"method": "CASH", "amount": 5}, status=409)
    trader.post(f"/gift-cards/{trader.card_id}/voids", status=404)
    sale = trader.buy(3, ON_ACCOUNT | {"amount": 15}, CARD)
    trader.pay(1, "Gift card", status=400)
    returned = trader.bring_back(sale, 2, method="CASH")
    assert entries_of(returned, "REFUND") == [["STORE_ACCOUNT", "15.00"], ["CASH", "8.00"]]
    assert (trader.debt(), trader.audit(sale)) == ("0.00", [])


def test_a_refund_that_goes_wholly_to_the_account_takes_no_other_method(trader):
    sale, order = trader.buy(2), trader.post("/orders", {"items": trader.items(1), "user_id": trader.user_id})
    trader.post(f"/orders/{order['order_id']}/payment", ON_ACCOUNT)
    path, code = f"/orders/{sale['order_id']}", gift_cards.issue()[1]
    for url, body in {
        f"{path}/returns": {"items": trader.items(1)},
        f"{path}/exchanges": {"returned": trader.items(2), "items": trader.items(1)},
        f"/orders/{order['order_id']}/cancellations": {},
    }.items():
        for way in ({"method": "CASH"}, {"method": "STORE_CREDIT"}, {"gift_card": code}):
            [error] = trader.post(url, body | way, status=400)["errors"]
            assert (error["param"] in way, "account" in error["message"]) == (True, True)
    assert trader.debt() == "34.50"


def test_a_paid_sale_that_comes_back_leaves_a_credit_that_a_manager_pays_out(trader):
    books, sale = Books(trader), trader.buy()
    trader.pay("11.50")
    trader.bring_back(sale)
    assert trader.debt() == "-11.50"
    assert trader.post(f"/gift-cards/{trader.card_id}/payouts", {"method": "CARD"})["amount"] == "11.50"
    assert (trader.debt(), books.debits().keys(), trader.audit(sale)) == ("0.00", {"sales", "returns"}, [])


def test_an_exchange_stays_on_the_account(trader):
    sale = trader.buy(2)
    body = {"returned": trader.items(2), "items": trader.items(1)}
    new = trader.post(f"/orders/{sale['order_id']}/exchanges", body)["sale"]
    assert (entries_of(new, "PAYMENT"), trader.debt()) == ([["STORE_ACCOUNT", "11.50"]], "11.50")
    assert trader.audit(sale, new) == []


def test_spent_points_are_kept_from_a_refund_to_the_account(trader):
    sale = trader.buy()
    trader.buy(1, {"method": "STORE_POINTS"}, CARD)
    trader.bring_back(sale)
    assert (trader.debt(), trader.get(f"/users/{trader.user_id}/points")["missing"]) == ("0.10", 0)


@pytest.mark.parametrize(("limit", "charged", "by_card"), [(20, "18.60", "15.90"), (23, "23.00", "11.50")])
def test_an_exchange_charges_what_the_limit_and_the_spent_points_allow(trader, limit, charged, by_card):
    sale = trader.buy(2)
    trader.buy(1, {"method": "STORE_POINTS"}, CARD)
    trader.call("PUT", trader.path, limit=limit)
    body = {"returned": trader.items(2), "items": trader.items(3), "payments": [CARD]}
    new = trader.post(f"/orders/{sale['order_id']}/exchanges", body)["sale"]
    assert entries_of(new, "PAYMENT") == [["STORE_ACCOUNT", charged], ["CARD", by_card]]
    assert (trader.debt(), trader.audit(sale, new)) == (f"{limit}.00", [])


def test_an_offline_sale_beyond_the_limit_is_unverified_and_flagged(trader):
    sale = trader.buy(10, sold_at=f"{clocks.now().isoformat()}Z")
    assert entries_of(sale, "PAYMENT") == [["STORE_ACCOUNT", "100.00"], ["UNVERIFIED_STORE_ACCOUNT", "15.00"]]
    assert ([one["kind"] for one in sale["flags"]], trader.debt()) == (["CARD"], "100.00")
    refunds = entries_of(trader.bring_back(sale, 10), "REFUND")
    assert ("CASH" not in dict(refunds), trader.debt(), trader.audit(sale)) == (True, "0.00", [])


def test_an_offline_sale_shares_its_total_between_the_account_and_a_card_as_online(trader):
    sale = trader.buy(10, ON_ACCOUNT, CARD, sold_at=f"{clocks.now().isoformat()}Z")
    assert (entries_of(sale, "PAYMENT"), sale["flags"]) == ([["STORE_ACCOUNT", "100.00"], ["CARD", "15.00"]], [])


def test_an_order_is_paid_on_account_and_its_cancellation_goes_back(trader):
    order = trader.post("/orders", {"items": trader.items(2), "user_id": trader.user_id})
    trader.post(f"/orders/{order['order_id']}/payment", ON_ACCOUNT)
    assert trader.debt() == "23.00"
    trader.post(f"/orders/{order['order_id']}/cancellations", {})
    assert (trader.debt(), trader.audit(order)) == ("0.00", [])


def test_payments_cover_the_oldest_debts_and_a_refund_its_own_sale(trader, monkeypatch):
    with monkeypatch.context() as patch:
        then = clocks.now() - timedelta(days=70)
        patch.setattr(gift_cards, "clocks", type("Clocks", (), {"now": lambda: then}))
        trader.buy(2)
    trader.bring_back(trader.buy(3))
    trader.pay(3)
    [own] = [one for one in trader.get("/users/reports/debts")["customers"] if one["user_id"] == trader.user_id]
    assert pick(own, "debt not_due late_1_to_30 late_31_to_60") == ["43.00", "23.00", "0.00", "20.00"]


def test_the_journals_debts_are_read_without_any_card(trader, monkeypatch):
    trader.buy(2)
    booked = trader.get("/users/reports/debts")["journal_receivables"]
    monkeypatch.delattr("store_manager.dao.gift_cards.list_account_ids")
    assert trader.get("/users/reports/debts?journal_only=true")["journal_receivables"] == booked != "0.00"


def test_a_debt_keeps_the_days_to_pay_that_it_was_made_with(trader, monkeypatch):
    then = clocks.now() - timedelta(days=40)
    monkeypatch.setattr(gift_cards, "clocks", type("Clocks", (), {"now": lambda: then}))
    trader.buy(2)
    trader.call("PUT", trader.path, limit=100, due_days=60)
    trader.buy(1)
    trader.call("PUT", trader.path, limit=100, due_days=0)
    assert pick(trader.get(f"{trader.path}/statement"), "not_due late_1_to_30") == ["11.50", "23.00"]


def test_the_report_of_balances_has_what_customers_owe(trader):
    before = Decimal(trader.get("/gift-cards/reports/balances")["journal_receivables"])
    trader.buy(2)
    assert Decimal(trader.get("/gift-cards/reports/balances")["journal_receivables"]) == before + 23


def test_a_customer_is_erased_only_without_a_debt(trader):
    trader.buy()
    assert trader.send("DELETE", f"/users/{trader.user_id}").json["code"] == "CUSTOMER_OWES"
    trader.pay("11.50")
    trader.request("DELETE", f"/users/{trader.user_id}")
    assert pick(trader.get(f"{trader.path}/statement"), "name limit") == [None, "0.00"]


def test_a_debt_is_imported_once_and_can_be_undone(trader):
    books, line = Books(trader), {"name": "Garage Roy", "email": f"{uuid4().hex}@example.ca", "debt": "80.00"}
    first, _ = (trader.post("/batches/customers", {"lines": [line]}) for _ in range(2))
    path = f"/users/{trader.get('/users?email=' + line['email'])['users'][0]['user_id']}/account"
    assert pick(trader.get(path), "debt limit") == ["80.00", "80.00"]
    assert books.debits() == {"receivables": 80, "opening_balances": -80}
    trader.request("DELETE", f"/batches/{first['batch_id']}")
    assert (pick(trader.get(path), "debt limit"), books.debits()) == (["0.00", "0.00"], {})
