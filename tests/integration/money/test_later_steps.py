"""Returns, reviews and voids that follow an offline sale or a payment by store credit."""

from uuid import UUID, uuid4

import pytest

from store_manager import clocks
from store_manager.services.money import gift_cards, voids
from store_manager.services.orders import corrections
from tests.support.shop.cards import audit
from tests.support.shop.sale_items import CARD, as_clerk, balance_of, new_item, one, pick

pytestmark = pytest.mark.usefixtures("database")


def sell_offline(api, *items, **body):
    return api.sell(*items, sold_at=f"{clocks.now().isoformat()}Z", **body)


def paid_out(order):
    refunds = [entry for entry in order["entries"] if entry["kind"] == "REFUND"]
    return [f"{float(entry['amount']) + float(entry['rounding']):.2f}" for entry in refunds]


def test_the_list_of_changes_shows_what_a_return_really_paid_out(api):
    item = new_item("100.00")
    sale = sell_offline(api, item, expected_total=60)
    assert paid_out(api.on(sale, "returns", items=[item], method="CASH")) == ["60.00"]
    changes = api.call("GET", f"/changes?id={sale['order_id']}&only=refunds")["changes"]
    assert [pick(change, "action amount") for change in changes] == [("RETURNED", "-60.00")]


def test_a_refund_of_20_leaves_40_for_each_of_two_units_of_50(api):
    item = new_item("50.00", 2)
    sale = api.sell(item)
    api.on(sale, "returns", refund=20)
    assert paid_out(api.on(sale, "returns", items=[one(item)])) == ["20.00", "40.00"]


@pytest.mark.parametrize(("taken", "refunds", "card"), [(60, ["30.00"] * 2, 0), (120, ["50.00"] * 2, 20)])
def test_money_is_either_refunded_or_on_the_card_that_an_offline_sale_loaded(api, taken, refunds, card):
    item, (issued, code) = new_item("50.00", 2), gift_cards.issue()
    sale = sell_offline(api, item, gift_cards=[{"code": code, "amount": 50}], payments=[CARD | {"amount": taken}])
    api.on(sale, "returns", items=[one(item)], method="CASH")
    api.call("POST", f"/gift-cards/{issued.card_id}/voids", order_id=sale["order_id"])
    api.on(sale, "review")
    assert (paid_out(api.on(sale, "returns", items=[one(item)])), balance_of(code)) == (refunds, card)
    assert audit(sale, {"card_id": str(issued.card_id)}) == []


def test_an_offline_sale_of_an_unknown_product_refunds_what_the_till_took(api):
    item = {"product_id": str(uuid4()), "quantity": 1}
    sale = sell_offline(api, item, expected_total=20)
    api.on(sale, "returns", refund=5)
    assert paid_out(api.on(sale, "returns", items=[item])) == ["5.00", "15.00"]
    assert api.on(sale, "receipt?entry=2", "GET")["kind"] == "REFUND"
    assert audit(sale) == []


def test_a_void_empties_a_card_whose_load_a_colleague_releases_meanwhile(api, monkeypatch, before):
    card, code = gift_cards.issue()
    with monkeypatch.context() as planted:
        as_clerk(planted)
        sale = sell_offline(api, gift_cards=[{"code": code, "amount": 500}], payments=[])
    before(voids, "_void_held", lambda: corrections.clear_flags(UUID(sale["order_id"]), release_loads=True))
    voided = api.call("POST", f"/gift-cards/{card.card_id}/voids")
    assert pick(voided, "balance held") == ("0.00", "0.00")
    assert audit(sale, voided) == []


def test_a_repeated_void_says_so_and_leaves_later_loads_alone(api):
    code, key = api.new_card(50), str(uuid4())
    path = f"/gift-cards/{gift_cards.id_of(code)}/voids"
    first = api.send("POST", path, key=key)
    _, code = gift_cards.replace_code(gift_cards.id_of(code))
    sell_offline(api, gift_cards=[{"code": code, "amount": 30}], payments=[CARD | {"amount": 10}])
    again = api.send("POST", path, key=key)
    assert [one.headers.get("Idempotency-Replayed") for one in (first, again)] == [None, "true"]
    assert pick(again.json, "balance held") == ("10.00", "20.00")


def test_a_receipt_finds_the_credit_of_a_payment_that_had_its_own_reference(api):
    item = new_item("30.00")
    first = api.on(api.sell(item), "returns", items=[item], method="STORE_CREDIT")
    second = api.sell(item, payments=[{"store_credit": first["order_id"], "reference": "Note 17"}])
    api.on(second, "returns", items=[item])
    assert api.call("POST", "/gift-cards/lookup", order_id=second["order_id"])["balance"] == "30.00"
    api.sell(item, payments=[{"store_credit": second["order_id"]}])
