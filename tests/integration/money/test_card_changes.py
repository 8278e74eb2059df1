"""A card gets a new code, is voided, or comes in from another program, and the journal follows its balance."""

from decimal import Decimal
from functools import partial
from unittest.mock import Mock
from uuid import UUID, uuid4

import pytest

from store_manager import clocks
from store_manager.app import create_app
from store_manager.dao import intents as intent_rows
from store_manager.errors import RequestInvalid
from store_manager.services.money import gift_cards, journal, opening_balances
from store_manager.services.money.opening_balances import Opening
from store_manager.services.recovery import recovery
from tests.support.crashes import CrashError
from tests.support.shop import shops
from tests.support.shop.cards import Books, audit, look_up
from tests.support.shop.tills import TillClient, pick


@pytest.fixture(scope="module")
def counter(settings, database):
    return TillClient(create_app(settings, database), price="10.00")


def sell_card(counter, amount):
    card = counter.post("/gift-cards")
    body = {"gift_cards": [{"code": card["code"], "amount": amount}], "payments": [{"method": "CASH"}]}
    return card, counter.post("/sales", body)


def pay(counter, code, status=None):
    return counter.post("/sales", {"items": counter.items(), "payments": [{"gift_card": code}]}, status=status)


def long_code():
    return f"X0{uuid4().hex}"


def test_a_lost_card_is_found_from_its_order_and_keeps_its_money_under_a_new_code(counter):
    card, sale = sell_card(counter, 50)
    spent, books = pay(counter, card["code"]), Books(counter)
    path = f"/gift-cards/{sale['lines'][0]['card_id']}"

    lost, new = counter.post(f"{path}/code"), counter.post(f"{path}/code")

    assert pick(new, "card_id balance last4") == [card["card_id"], "40.00", new["code"][-4:]]
    assert books.debits() == {}
    for dead in (card, lost):
        look_up(counter, code=dead["code"], status=404)
        pay(counter, dead["code"], status=404)
    counter.post(f"/orders/{spent['order_id']}/returns", {"items": counter.items()})
    assert look_up(counter, code=new["code"].lower())["balance"] == "50.00"
    pay(counter, new["code"])
    assert [one["kind"] for one in counter.get(path)["operations"]].count("NEW_CODE") == 2
    assert audit(card, sale, spent, {"card_id": str(gift_cards.id_of(new["code"]))}) == []


def test_a_void_empties_a_card_once_and_pays_nothing_out(counter):
    card, _ = sell_card(counter, 50)
    path, key, books = f"/gift-cards/{card['card_id']}", str(uuid4()), Books(counter)

    for _ in range(2):
        assert counter.post(f"{path}/voids", {"note": "Stolen"}, Idempotency_Key=key)["balance"] == "0.00"

    assert books.debits() == {"gift_cards": 50, "voided_balances": -50}
    assert pick(counter.get(path)["operations"][0], "kind amount note") == ["VOID", "-50.00", "Stolen"]
    assert counter.post(f"{path}/voids", status=409)["code"] == "INSUFFICIENT_BALANCE"
    pay(counter, card["code"], status=404)
    lines = counter.get(f"/orders/reports/journal?from={books.today}&to={clocks.now().date()}")["lines"]
    assert any(line["document"].startswith("void/") for line in lines)
    assert audit(card) == []


def test_a_balance_comes_in_once_also_from_simultaneous_imports(counter):
    card, books = Opening(Decimal(20), long_code()), Books(counter)
    credit = Opening(Decimal(7), user_id=UUID(counter.post("/users", {"name": "Ann"})["user_id"]))
    assert opening_balances.is_new(card)

    assert sorted(shops.at_once(3, lambda _: opening_balances.bring_in(card, uuid4()))) == [False, False, True]
    assert opening_balances.bring_in(credit, uuid4())

    assert books.debits() == {"opening_balances": 27, "gift_cards": -20, "store_credit": -7}
    assert look_up(counter, user_id=str(credit.user_id))["balance"] == "7.00"
    pay(counter, card.code)
    assert not opening_balances.is_new(card)
    assert not opening_balances.bring_in(card, uuid4())
    assert pick(look_up(counter, code=card.code), "balance last4") == ["10.00", card.code[-4:].upper()]
    assert audit({"card_id": str(card.card_id)}, {"card_id": str(credit.card_id)}) == []


def test_a_code_that_collides_and_a_second_amount_are_refused(counter):
    code, issued = long_code(), counter.post("/gift-cards")
    opening_balances.bring_in(Opening(Decimal(20), code), uuid4())
    replaced = counter.post(f"/gift-cards/{issued['card_id']}/code")
    for amount, other, param in (
        (20, code.replace("X0", "XO"), "code"),
        (20, issued["code"], "code"),
        (20, replaced["code"], "code"),
        (20, " - ", "code"),
        (25, code, "balance"),
        (0, long_code(), "balance"),
    ):
        for attempt in (opening_balances.is_new, partial(opening_balances.bring_in, import_id=uuid4())):
            with pytest.raises(RequestInvalid) as refused:
                attempt(Opening(Decimal(amount), other))
            assert refused.value.fields[0].param == param
    assert look_up(counter, code=code)["balance"] == "20.00"


def test_a_short_code_is_not_shown_and_pays_only_after_a_manager_has_replaced_it(counter):
    code = uuid4().hex[:8]
    opening_balances.bring_in(Opening(Decimal(20), code), uuid4())

    card = look_up(counter, code=code)

    assert pick(card, "kind last4 needs_new_code") == ["GIFT_CARD", None, True]
    assert "manager" in pay(counter, code, status=404)["detail"]
    new = counter.post(f"/gift-cards/{card['card_id']}/code")
    assert not new["needs_new_code"]
    pay(counter, new["code"])
    look_up(counter, code=code, status=404)


def test_an_undo_takes_an_unused_balance_off_so_that_it_can_come_in_again(counter):
    wrong, used, import_id = Opening(Decimal(200), long_code()), Opening(Decimal(20), long_code()), uuid4()
    opening_balances.bring_in(used, import_id)
    pay(counter, used.code)
    books = Books(counter)
    opening_balances.bring_in(wrong, import_id)

    assert opening_balances.undo(wrong.card_id, uuid4())
    assert gift_cards.balance(wrong.card_id) == 200
    assert [opening_balances.undo(one.card_id, import_id) for one in (wrong, used)] == [True, False]

    assert books.debits() == {}
    assert opening_balances.bring_in(Opening(Decimal(2), wrong.code), uuid4())
    assert opening_balances.undo(wrong.card_id, import_id)
    assert [gift_cards.balance(one.card_id) for one in (wrong, used)] == [2, 10]


def test_recovery_books_an_opening_balance_whose_process_died(counter, monkeypatch):
    books = Books(counter)
    with monkeypatch.context() as planted:
        planted.setattr(journal, "add", Mock(side_effect=CrashError))
        with pytest.raises(CrashError):
            opening_balances.bring_in(Opening(Decimal(3), long_code()), uuid4())
    assert books.debits() == {}

    [(*task, until)] = (one for one in recovery._plan_tasks(recovery.limits_of(0, 0)) if one[1].purpose == "payouts")
    for shard in range(intent_rows.INTENTS.shards):
        list(recovery._run_task(*task, shard, until, None))

    assert books.debits() == {"opening_balances": 3, "gift_cards": -3}
