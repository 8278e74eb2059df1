"""Who may load a gift card with which payment, and what an offline sale books for a load that can't be made."""

from decimal import Decimal
from uuid import UUID

import pytest

from store_manager import clocks
from store_manager.app import create_app
from tests.support.shop.cards import Books, audit, look_up
from tests.support.shop.staff import PIN, Team, reopen
from tests.support.shop.tills import TillClient, configured_shop, pick

CASH = {"method": "CASH"}
UNTRACEABLE = [{}, {"reference": "Paid"}, {"method": "UNVERIFIED_GIFT_CARD"}, {"method": "unverified store credit"}]


@pytest.fixture(scope="module")
def counter(settings, database):
    return TillClient(create_app(settings, database), price="10.00")


@pytest.fixture
def team(counter):
    yield Team(counter.app)
    reopen(counter.app)


def offline():
    return {"sold_at": clocks.now().isoformat() + "Z"}


def load(code, amount, *payments):
    return {"gift_cards": [{"code": code, "amount": amount}], "payments": list(payments)}


def flags_of(sale):
    return [pick(one, "kind line actual") for one in sale["flags"]]


def state(client, code):
    return pick(client.post("/gift-cards/lookup", json={"code": code}).json, "balance held")


def test_a_clerk_needs_an_approval_to_load_a_card_with_a_payment_that_nobody_can_check(counter, team):
    till = team.till_of(team.add("Eve"))
    code = till.post("/gift-cards").json["code"]
    for payment in UNTRACEABLE:
        refused = till.post("/sales", json=load(code, 500, CASH | {"amount": 1}, payment))
        assert refused.status_code == 403, payment
        assert "payments[1].method" in refused.text
        assert till.post("/sales", json={"items": counter.items(), "payments": [payment]}).status_code == 201
    assert state(till, code) == ["0.00", "0.00"]

    body = load(code, 5, {})
    asked = {"request": till.post("/sales", json=body).json["approval_request"], "staff_id": team.owner_id, "pin": PIN}
    approval = till.post("/session/approvals", json=asked).json["approval_id"]
    till.post("/sales", json=body, headers={"Approval": approval})
    till.post("/sales", json=load(code, 20, {"method": "VOUCHER"}))
    team.owner.post("/sales", json=load(code, 100, {}))
    assert team.owner.post("/sales", json=load(code, 300, {}) | offline()).json["flags"] == []
    assert state(till, code) == ["425.00", "0.00"]


def test_a_clerks_offline_load_with_a_payment_that_nobody_can_check_waits_for_the_review(counter, team):
    till = team.till_of(team.add("Eve"))
    for payment in UNTRACEABLE:
        code = till.post("/gift-cards").json["code"]
        sale = till.post("/sales", json=load(code, 200, payment) | {"items": counter.items(2)} | offline()).json
        assert state(till, code) == ["0.00", "200.00"], payment
        assert [one["actual"] for one in sale["flags"]] == ["220.00", "0.00"]
        review = f"/orders/{sale['order_id']}/review"
        refusal = team.owner.post(review).json
        assert (refusal["code"], "200.00" in refusal["detail"]) == ("ORDER_STATE_CONFLICT", True)
        assert state(till, code) == ["0.00", "200.00"]
        team.owner.post(review, json={"release_loads": True})
        assert state(till, code) == ["200.00", "0.00"]
    assert till.post("/sales", json={"items": counter.items(), "payments": [{}]} | offline()).json["flags"] == []


def test_a_review_needs_no_release_once_the_unpaid_load_is_voided(counter):
    card = counter.post("/gift-cards")
    sale = counter.post("/sales", load(card["code"], 200, CASH | {"amount": 20}) | offline())
    counter.post(f"/orders/{sale['order_id']}/review", status=409)
    counter.post(f"/gift-cards/{card['card_id']}/voids", {"order_id": sale["order_id"]})
    assert counter.post(f"/orders/{sale['order_id']}/review")["reviews"]


def test_only_a_sale_loads_a_card(counter):
    code, goods = counter.post("/gift-cards")["code"], {"items": counter.items()}
    loads, sale = {"gift_cards": [{"code": code, "amount": 5}]}, counter.post("/sales", goods | load(code, 5, CASH))
    counter.post("/orders", goods | loads, status=400)
    counter.post(f"/orders/{sale['order_id']}/exchanges", goods | loads | {"returned": counter.items()}, status=400)
    repeated = counter.post(f"/orders/{sale['order_id']}/repeat")
    counter.post(f"/orders/{repeated['order_id']}/payment", {"method": "GIFT_CARD"})
    assert look_up(counter, code=code)["balance"] == "5.00"


@pytest.mark.parametrize(
    ("quantity", "payment", "more", "onto_card"),
    [(0, {"method": "CARD"}, {}, True), (2, {"tendered": 30}, {}, False), (0, CASH, {"expected_total": 10}, False)],
)
def test_an_offline_load_of_an_unknown_card_is_booked_and_can_be_paid_back(counter, quantity, payment, more, onto_card):
    old = counter.post("/gift-cards")
    new, books = counter.post(f"/gift-cards/{old['card_id']}/code"), Books(counter)
    goods, total = {"items": counter.items(quantity) if quantity else []}, 10 + 10 * quantity

    sale = counter.post("/sales", goods | load(old["code"], "10", payment) | more | offline())

    line = sale["lines"][-1]
    assert pick(sale, "total change") == [f"{total}.00", "0.00"]
    assert flags_of(sale) == [["CARD", line["line"], "10.00"]]
    assert [amount for account, amount in books.debits().items() if account != "sales"] == [total]
    assert UUID(line["product_id"]).int, "the pages offer no return of a line whose product is all zeros"
    way = {"gift_card": new["code"]} if onto_card else {}
    back = {"items": [{"product_id": line["product_id"], "quantity": 1}]}
    assert counter.post(f"/orders/{sale['order_id']}/returns", back | way)["paid_back"] == "10.00"
    assert Decimal(look_up(counter, code=new["code"])["balance"]) == 10 * onto_card
    assert audit(old, sale) == []


def test_the_load_of_an_unknown_card_has_no_tax_and_no_discount(counter):
    half = {"items": counter.items(), "discounts": [{"percent": 50, "reason": "Deal"}]}
    with configured_shop():
        sale = counter.post("/sales", load("NO-SUCH-CARD", 10, CASH) | half | offline())
    assert sale["taxes"]
    assert pick(sale["lines"][-1], "payable discount") == ["10.00", "0.00"]


@pytest.mark.parametrize(("quantity", "line"), [(0, None), (0, 0), (1, 1)])
def test_a_discount_on_a_gift_card_is_refused_online_and_flagged_offline(counter, quantity, line):
    code, discount = counter.post("/gift-cards")["code"], {"percent": 100, "reason": "x"}
    body = load(code, 50, CASH) | {"items": counter.items() * quantity}
    body["discounts"] = [discount if line is None else discount | {"line": line}]

    assert "gift cards can't be discounted" in counter.post("/sales", body, status=400)["errors"][0]["message"]
    sale = counter.post("/sales", body | {"expected_total": 10 * quantity} | offline())

    assert flags_of(sale)[0] == ["DISCOUNT", line, "50.00"]
    assert pick(look_up(counter, code=code), "balance held") == ["0.00", "50.00"]


@pytest.mark.parametrize("method", ["gift_card", "Gift card", "unverified gift card"])
def test_a_payment_that_only_names_a_card_has_one_spelling(counter, method):
    order = counter.post("/orders", {"items": counter.items()})
    paid = counter.post(f"/orders/{order['order_id']}/payment", {"method": method})
    sale = counter.sell_units(1, {"method": method}, **offline())
    assert [one["entries"][0]["method"] for one in (paid, sale)] == ["UNVERIFIED_GIFT_CARD"] * 2
    assert paid["payment_method"] == method


def test_a_card_that_paid_nothing_offline_is_flagged_but_makes_no_entry(counter):
    sale = counter.sell_units(1, {"gift_card": "7001"}, CASH, **offline())
    assert [pick(one, "number method amount") for one in sale["entries"]] == [[1, "CASH", "10.00"]]
    assert flags_of(sale) == [["CARD", None, "0.00"]]
