"""What lowers a debt, beside its exact payment: a return without a sale, store credit, and an overpayment."""

from datetime import timedelta
from decimal import Decimal
from uuid import UUID, uuid4, uuid5

import pytest

from store_manager.services.documents.intents import Intent
from store_manager.services.money import accounts, card_bookings, gift_cards
from store_manager.services.recovery import recovery
from tests.support.crashes import crash_in
from tests.support.shop import shops
from tests.support.shop.cards import Books
from tests.support.shop.tills import configured_shop, pick
from tests.support.shop.trade_customers import Trader
from tests.support.spreadsheets import rows_of
from tests.support.upgrades import unfinished_upgrade


@pytest.fixture(scope="module")
def _shop(database):  # noqa: ARG001
    with configured_shop() as till:
        yield till


@pytest.fixture
def trader(api, _shop):
    """A customer who owes 46.00."""
    trader = Trader(api.app, _shop)
    trader.buy(4)
    return trader


def return_unsold(trader, method, quantity=1, status=None, **more):
    body = {"items": trader.items(quantity), "method": method, "user_id": trader.user_id}
    return trader.post("/returns", body | more, status=status)


def credit_of(trader):
    return {"card_id": str(gift_cards.credit_id(UUID(trader.user_id)))}


def balances(trader):
    """Return the debt and the store credit."""
    return trader.debt(), trader.get(f"/gift-cards/{credit_of(trader)['card_id']}")["balance"]


def test_a_return_without_a_sale_lowers_the_debt(trader):
    books = Books(trader)
    returned = return_unsold(trader, "STORE_ACCOUNT")
    assert (trader.debt(), trader.audit(returned)) == ("34.50", [])
    assert books.debits() == {"returns": Decimal("11.50"), "receivables": Decimal("-11.50")}
    assert pick(trader.get(f"{trader.path}/statement")["lines"][-1], "kind amount") == ["REFUND", "-11.50"]


def test_such_a_return_needs_a_customer_with_an_account(trader):
    for customer in ({}, {"user_id": str(shops.new_user().user_id)}):
        refusal = trader.post("/returns", {"items": trader.items(1), "method": "STORE_ACCOUNT"} | customer, status=400)
        assert "a customer with an account" in refusal["errors"][0]["message"]


def test_an_overpayment_is_a_credit_that_pays_the_next_sale(trader):
    trader.pay("47.00", "BANK_TRANSFER")
    assert pick(trader.get(trader.path), "debt available") == ["-1.00", "101.00"]
    sale = trader.buy()
    assert (pick(trader.get(f"{trader.path}/statement"), "debt not_due"), trader.audit(sale)) == (["10.50"] * 2, [])


def test_each_row_of_a_statements_table_has_the_debt_that_it_left(trader):
    trader.pay("47.00", "BANK_TRANSFER")
    rows = rows_of(trader.request("GET", f"{trader.path}/statement", Accept="text/csv"))
    assert [pick(row, "debt available") for row in rows] == [["46.00", "101.00"], ["-1.00", ""]]


def test_an_overpayment_can_be_paid_out_or_undone(trader):
    payment = trader.pay("50.00")
    assert trader.post(f"/gift-cards/{trader.card_id}/payouts", {"method": "CARD"})["amount"] == "4.00"
    trader.request("DELETE", f"{trader.path}/payments/{payment['payment_id']}")
    assert (trader.debt(), trader.audit()) == ("50.00", [])


def test_too_much_cash_is_not_rounded_and_a_closed_account_takes_nothing(trader):
    trader.pay("46.02", "CASH", status=400)
    trader.pay("46.00")
    trader.call("PUT", trader.path, limit=0)
    trader.pay("1.00", status=400)


def test_store_credit_pays_a_debt_once_and_gets_it_back_by_the_undo(trader):
    return_unsold(trader, "STORE_CREDIT")
    books, key = Books(trader), uuid4().hex
    payment = trader.pay("10.00", "Store credit", Idempotency_Key=key)
    assert trader.pay("10.00", "Store credit", Idempotency_Key=key) == payment
    assert (balances(trader), books.debits()) == (("36.00", "1.50"), {"store_credit": 10, "receivables": -10})
    url = f"{trader.path}/payments/{payment['payment_id']}"
    listed = trader.get(f"{trader.shift()}/receipts")["receipts"][0]
    assert pick(listed, "user_id payment_id") == [trader.user_id, payment["payment_id"]]
    assert "36,00" in trader.request("GET", f"{url}/receipt.html").text
    assert "Undo the payment" in trader.send("PATCH", url, method="CASH").text
    for _ in range(2):
        trader.request("DELETE", url)
    assert (balances(trader), books.debits(), trader.audit(credit_of(trader))) == (("46.00", "11.50"), {}, [])
    card = f"/gift-cards/{credit_of(trader)['card_id']}"
    assert [one["payout_id"] for one in trader.get(card)["operations"]] == [None] * 3
    undo_id = uuid5(UUID(payment["payment_id"]), "reversal")
    trader.get(f"{card}/payouts/{undo_id}/receipt", status=404)  # the account has that receipt


def test_store_credit_pays_neither_more_than_it_has_nor_more_than_the_debt(trader):
    trader.pay("1.00", "STORE_CREDIT", status=409)
    return_unsold(trader, "STORE_CREDIT")
    trader.pay("11.51", "STORE_CREDIT", status=409)
    trader.pay("40.00")
    trader.pay("6.01", "STORE_CREDIT", status=400)
    with unfinished_upgrade():
        assert trader.pay("6.00", "STORE_CREDIT", status=409)["code"] == "UPGRADE_UNFINISHED"
    assert balances(trader) == ("6.00", "11.50")


def test_the_key_of_another_payment_spends_no_store_credit(trader):
    return_unsold(trader, "STORE_CREDIT")
    trader.pay("5.00", Idempotency_Key=(key := uuid4().hex))
    assert trader.pay("5.00", "STORE_CREDIT", Idempotency_Key=key, status=422)["code"] == "IDEMPOTENCY_KEY_REUSED"
    assert balances(trader) == ("41.00", "11.50")


@pytest.mark.parametrize("is_repaired", [False, True])
def test_recovery_or_the_audit_brings_spent_credit_to_the_account(trader, is_repaired):
    return_unsold(trader, "STORE_CREDIT")
    with crash_in(card_bookings, "apply_counterpart"):
        accounts.take_payment(UUID(trader.user_id), uuid4(), Decimal("10.00"), "STORE_CREDIT")
    [finding] = trader.audit(credit_of(trader))
    _ = finding.repair() if is_repaired else list(recovery.recover(recovery.Limits(timedelta(seconds=-1), None)))
    assert (balances(trader), trader.audit(credit_of(trader))) == (("36.00", "1.50"), [])


def test_recovery_comes_to_an_end_after_the_undo_of_a_payment_by_store_credit(trader, monkeypatch):
    return_unsold(trader, "STORE_CREDIT")
    payment = trader.pay("10.00", "STORE_CREDIT")
    trader.request("DELETE", f"{trader.path}/payments/{payment['payment_id']}")
    new_intents = []
    monkeypatch.setattr(Intent, "write", lambda intent, **_: new_intents.append(intent))
    for card_id in (trader.card_id, credit_of(trader)["card_id"]):
        assert card_bookings.finish(UUID(str(card_id)))
    assert new_intents == []
