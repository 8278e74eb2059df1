"""The code of a voided gift card never pays again, and money that goes back reaches a new card."""

from decimal import Decimal
from unittest.mock import Mock
from uuid import UUID, uuid4

import pytest

from store_manager import clocks
from store_manager.app import create_app
from store_manager.models.gift_cards import CardAction, CardOperation
from store_manager.services.money import card_bookings, gift_cards, voids
from store_manager.services.orders import lifecycle, settling
from tests.support.crashes import CrashError
from tests.support.shop.cards import Books, audit, look_up
from tests.support.shop.tills import TillClient, pick


@pytest.fixture(scope="module")
def counter(settings, database):
    return TillClient(create_app(settings, database), price="10.00")


def load(counter, code, status=None):
    body = {"gift_cards": [{"code": code, "amount": 50}], "payments": [{"method": "CASH"}]}
    return counter.post("/sales", body, status=status)


@pytest.fixture
def card(counter):
    issued = counter.post("/gift-cards")
    load(counter, issued["code"])
    return issued


def buy(counter, code, units=2, status=None):
    return counter.post("/sales", {"items": counter.items(units), "payments": [{"gift_card": code}]}, status=status)


def order_and_pay(counter, code):
    order = counter.post("/orders", {"items": counter.items(2)})
    return counter.post(f"/orders/{order['order_id']}/payment", {"gift_card": code})


def void(counter, card):
    counter.post(f"/gift-cards/{card['card_id']}/voids")


def void_as_1_5(_counter, card):
    """Write the operation of a void, and leave the code in the card's row."""
    stored = gift_cards.get(UUID(card["card_id"]))
    operation = CardOperation(kind=CardAction.VOID, amount=-stored.balance)
    card_bookings.apply_and_book(stored, f"void {uuid4()}", lambda _: operation)


def post(counter, order, step, body=None, **headers):
    return counter.post(f"/orders/{order['order_id']}/{step}", body or {}, **headers)


def new_cards(order):
    return [entry for entry in order["entries"] if entry["new_card_id"]]


WAYS_BACK = {
    "return": (buy, lambda counter, order: post(counter, order, "returns", {"items": counter.items()}), "10.00"),
    "refund": (buy, lambda counter, order: post(counter, order, "returns", {"refund": 3}), "3.00"),
    "cancellation": (
        order_and_pay,
        lambda counter, order: counter.request("DELETE", f"/orders/{order['order_id']}").json,
        "20.00",
    ),
    "given up": (
        order_and_pay,
        lambda counter, order: post(counter, order, "cancellations", {"items": counter.items()}),
        "10.00",
    ),
    "swap": (
        order_and_pay,
        lambda counter, order: post(
            counter,
            order,
            "swaps",
            {"cancelled": counter.items(2), "items": counter.items(), "expected_total": "10.00"},
        )["old_order"],
        "10.00",
    ),
    "exchange": (
        buy,
        lambda counter, order: post(
            counter, order, "exchanges", {"returned": counter.items(2), "items": counter.items()}
        )["returned"],
        "10.00",
    ),
}


@pytest.mark.parametrize("end", [void, void_as_1_5])
@pytest.mark.parametrize(("pay", "go_back", "amount"), WAYS_BACK.values(), ids=WAYS_BACK)
def test_money_goes_back_onto_a_new_card(counter, card, end, pay, go_back, amount):
    order = pay(counter, card["code"])
    end(counter, card)

    (refund,) = new_cards(go_back(counter, order))

    new = look_up(counter, code=refund["new_card_code"])
    assert pick(new, "card_id kind balance last4") == [refund["new_card_id"], "GIFT_CARD", amount, refund["reference"]]
    assert pick(counter.get(f"/gift-cards/{card['card_id']}"), "balance is_voided") == ["0.00", True]
    assert audit(card, new, order) == []


@pytest.mark.parametrize("end", [void, void_as_1_5])
def test_a_voided_code_neither_pays_nor_takes_money(counter, card, end):
    sale = buy(counter, card["code"])
    end(counter, card)

    look_up(counter, code=card["code"], status=404)
    load(counter, card["code"], status=404)
    buy(counter, card["code"], status=404)
    post(counter, sale, "returns", {"refund": 3, "gift_card": card["code"]}, status=404)


def test_the_goods_of_an_exchange_are_refunded_onto_a_new_card_too(counter, card):
    body = {"returned": counter.items(2), "items": counter.items(2)}
    sale = post(counter, buy(counter, card["code"]), "exchanges", body)["sale"]
    void(counter, card)

    (refund,) = new_cards(post(counter, sale, "returns", {"items": counter.items()}))

    assert look_up(counter, code=refund["new_card_code"])["balance"] == "10.00"


def test_only_the_first_response_has_the_code_and_a_manager_replaces_a_lost_one(counter, card):
    sale, key = buy(counter, card["code"]), str(uuid4())
    void(counter, card)
    first, again = (post(counter, sale, "returns", {"refund": 3}, Idempotency_Key=key) for _ in range(2))

    for later in (again, counter.get(f"/orders/{sale['order_id']}")):
        assert pick(new_cards(later)[0], "new_card_id new_card_code") == [new_cards(first)[0]["new_card_id"], None]
    replaced = counter.post(f"/gift-cards/{new_cards(again)[0]['new_card_id']}/code")
    assert look_up(counter, code=replaced["code"])["balance"] == "3.00"


def test_settling_after_a_crash_creates_the_new_card(counter, card, monkeypatch):
    sale = buy(counter, card["code"])
    void(counter, card)
    with monkeypatch.context() as planted:
        planted.setattr(gift_cards, "create", Mock(side_effect=CrashError))
        post(counter, sale, "returns", {"refund": 3}, status=500)

    settling.ensure_settled(lifecycle.get(UUID(sale["order_id"])))

    (refund,) = new_cards(counter.get(f"/orders/{sale['order_id']}"))
    assert pick(counter.get(f"/gift-cards/{refund['new_card_id']}"), "kind balance") == ["GIFT_CARD", "3.00"]


def test_an_empty_card_can_be_voided_once(counter, card):
    buy(counter, card["code"], units=5)

    void(counter, card)

    look_up(counter, code=card["code"], status=404)
    counter.post(f"/gift-cards/{card['card_id']}/voids", status=409)


def test_a_new_code_gets_the_refunds_of_its_own_payments_only(counter, card):
    before = buy(counter, card["code"])
    void(counter, card)
    code = counter.post(f"/gift-cards/{card['card_id']}/code")["code"]
    load(counter, code)
    after = buy(counter, code)

    assert len(new_cards(post(counter, before, "returns", {"refund": 3}))) == 1
    assert new_cards(post(counter, after, "returns", {"refund": 4})) == []
    assert look_up(counter, code=code)["balance"] == "34.00"
    look_up(counter, code=card["code"], status=404)


def test_a_debit_that_is_undone_after_the_void_does_not_revive_the_code(counter, card):
    card_id, order_id = UUID(card["card_id"]), uuid4()
    gift_cards.debit(card_id, "1.1", Decimal(20), order_id)
    void(counter, card)

    gift_cards.undo_debit(card_id, "1.1", order_id)

    assert gift_cards.balance(card_id) == 20
    buy(counter, card["code"], status=404)


def test_a_lost_void_is_repeated_once_unless_the_card_has_a_later_code(counter, card):
    renewed, at = counter.post("/gift-cards"), clocks.now() - clocks.TICK
    code, books = counter.post(f"/gift-cards/{renewed['card_id']}/code")["code"], Books(counter)

    for card_id in (card["card_id"], card["card_id"], renewed["card_id"], str(uuid4())):
        voids.end_again(UUID(card_id), "void lost", at)

    look_up(counter, code=card["code"], status=404)
    assert look_up(counter, code=code)["card_id"] == renewed["card_id"]
    assert books.debits() == {"gift_cards": 50, "voided_balances": -50}
    assert audit(card) == []
