"""Refunds pay back what was really taken, and a manager can correct their method."""

from uuid import UUID

import pytest

from store_manager import clocks
from store_manager.maintenance.audit.order_money import find_wrong_money
from store_manager.services.money import gift_cards
from store_manager.services.orders import lifecycle
from tests.support.shop.sale_items import CARD, balance_of, new_item, one, pick, stock_of, taxes_of
from tests.support.shop.tills import configured_shop

pytestmark = pytest.mark.usefixtures("database")


@pytest.fixture
def till():
    """A till of a shop in Quebec, where cash is rounded to 0.05."""
    with configured_shop() as code:
        yield code


def untaxed(price, quantity=1):
    return new_item(price, quantity, tax_class="zero")


def sell_offline(api, item, charged, **body):
    return api.sell(item, expected_total=charged, sold_at=f"{clocks.now().isoformat()}Z", **body)


def money_of(order):
    """Return the money that each method has kept, after checking that the audit accepts the order."""
    stored, kept = lifecycle.get(UUID(order["order_id"])), {}
    assert list(find_wrong_money(stored)) == []
    for entry in stored.entries:
        kept[entry.method] = kept.get(entry.method, 0) + entry.collected
    return {method: f"{amount:.2f}" for method, amount in kept.items() if amount}


@pytest.mark.parametrize(("charged", "half"), [("60.00", "30.00"), ("120.00", "60.00")])
@pytest.mark.parametrize("method", ["CASH", "CHEQUE", "STORE_CREDIT"])
def test_a_return_gets_its_share_of_what_an_offline_till_took(api, method, charged, half):
    item = new_item("50.00", 2)
    sale = sell_offline(api, item, charged)
    for paid_out in (half, charged):
        api.on(sale, "returns", items=[one(item)], method=method)
        assert money_of(sale) == {"CARD": charged, method: f"-{paid_out}"}


def test_the_share_is_of_the_whole_sale_whichever_payment_was_short(api):
    item, code = new_item("50.00", 2), api.new_card("50.00")
    sale = sell_offline(api, item, "60.00", payments=[{"gift_card": code, "amount": 50}, CARD])
    api.on(sale, "returns", items=[one(item)])
    assert (money_of(sale), balance_of(code)) == ({"GIFT_CARD": "30.00"}, 20)
    api.on(sale, "returns", items=[one(item)])
    assert (money_of(sale), balance_of(code)) == ({}, 50)


def test_a_chosen_refund_is_paid_in_full_up_to_what_an_offline_till_took(api):
    item = new_item("100.00")
    sale = sell_offline(api, item, "60.00")
    assert api.on(sale, "returns", refund="60.01", status=400)["errors"][0]["message"] == "must be at most 60.00"
    assert money_of(api.on(sale, "returns", refund="20.00")) == {"CARD": "40.00"}
    assert money_of(api.on(sale, "returns", items=[item])) == {}


def test_an_exchange_credits_what_an_offline_till_took_and_may_sell_only_a_restocked_unit_again(api):
    last = new_item("100.00", on_hand=1)
    sale = sell_offline(api, last, "60.00")
    broken = api.on(sale, "exchanges", returned=[one(last, restock=False)], items=[last], payments=[CARD], status=409)
    assert (broken["code"], money_of(sale)) == ("STOCK_SHORT", {"CARD": "60.00"})
    done = api.on(sale, "exchanges", returned=[last], items=[last], payments=[CARD])
    assert money_of(done["sale"]) == {"STORE_CREDIT": "60.00", "CARD": "40.00"}
    assert gift_cards.get_credit(UUID(sale["order_id"])).balance == 0


def test_a_correction_moves_what_an_offline_till_took(api):
    sale = sell_offline(api, new_item("100.00"), "60.00", payments=[{"tendered": 60}])
    assert money_of(api.on(sale, "payment", "PATCH", method="CARD")) == {"CARD": "60.00"}


def test_what_a_gift_card_did_not_cover_is_never_paid_out(api):
    item = new_item()
    sale = sell_offline(api, item, "10.00", payments=[{"gift_card": api.new_card("4.00")}])
    assert money_of(api.on(sale, "returns", items=[item], method="CASH")) == {"GIFT_CARD": "4.00", "CASH": "-4.00"}
    [reversal] = [entry for entry in api.on(sale, verb="GET")["entries"] if entry["payment"] == 2]
    api.on(sale, "payment", "PATCH", entry=reversal["number"], method="CASH", status=409)


@pytest.mark.usefixtures("till")
def test_a_refund_without_units_is_shared_among_the_units_that_the_customer_has(api):
    item = new_item("50.00", 3, tax_class="reduced")
    sale = api.sell(item)
    bodies = [{"items": [one(item)]}, {"refund": "21.00"}, {"items": [one(item)]}, {"items": [one(item)]}]
    refunds = [api.on(sale, "returns", **body)["entries"][-1] for body in bodies]
    api.send("DELETE", f"/products/{item['product_id']}")  # or no test could choose a preset without its class
    assert [(refund["amount"], taxes_of(refund)["GST"]) for refund in refunds] == [
        ("52.50", "2.50"),
        ("21.00", "1.00"),
        ("42.00", "2.00"),
        ("42.00", "2.00"),
    ]


def test_cancelled_units_share_a_refund_without_units(api):
    item = new_item("50.00", 2)
    order = api.on(api.place(item), "payment", **CARD)
    api.on(order, "returns", refund="20.00")
    assert api.on(order, "cancellations", items=[one(item)])["returns"][-1]["refund"] == "40.00"


@pytest.mark.parametrize("step", ["fulfilment", "cancellations", "returns", "exchanges"])
def test_the_unit_is_checked_wherever_an_item_is_named(api, step):
    item = new_item("30.00", 333, on_hand=999, unit="g", price_per=1000) | {"unit": "g"}
    order = api.on(api.place(item), "payment", **CARD)
    if step in ("returns", "exchanges"):
        api.on(order, "fulfilment")
    name, rest = ("returned", {"items": [new_item("0.50")]}) if step == "exchanges" else ("items", {})
    for wrong in (one(item), one(item, quantity=100, unit="ml")):
        assert api.on(order, step, status=400, **{name: [wrong]}, **rest)["errors"][0]["param"] == f"{name}[0].unit"
    for right in (one(item, quantity=100, unit="g"), one(item, quantity=100)):
        api.on(order, step, **{name: [right]}, **rest)
    [line] = api.on(order, verb="GET")["lines"]
    assert line[{"fulfilment": "handed_over", "cancellations": "given_up"}.get(step, "returned")] == 200


@pytest.mark.usefixtures("till")
@pytest.mark.parametrize("returns", [1, 2])
def test_the_cash_refunds_of_an_order_are_rounded_once(api, returns):
    item = untaxed("5.02", 2)
    sale = api.sell(item, payments=[CARD | {"amount": "5.02"}, {"method": "DEBIT"}])
    for _ in range(returns):
        api.on(sale, "returns", items=[one(item, quantity=2 // returns)], method="CASH")
    assert money_of(sale)["CASH"] == "-10.05"


def test_a_corrected_refund_moves_to_its_method_in_the_shift(api, till):
    def takings():
        shift = api.call("GET", f"/tills/{till}/shifts/1")
        return shift["expected"], [pick(row, "method payments paid refunded") for row in shift["methods"]]

    item = untaxed("5.02", 2)
    sale = api.sell(item, till=till)
    api.on(sale, "returns", items=[one(item)], till=till)
    for _ in range(2):
        corrected = api.on(sale, "payment", "PATCH", entry=2, method="CASH")
    assert (len(corrected["entries"]), corrected["payment_method"]) == (4, "CARD")
    assert takings() == ("-5.00", [("CARD", 1, "10.04", "0.00"), ("CASH", 0, "0.00", "5.00")])
    changes = api.call("GET", "/changes?kind=order")["changes"]
    assert "refund_method: CARD → CASH" in [change["details"] for change in changes]

    api.on(sale, "returns", items=[one(item)], method="CASH", till=till)
    assert money_of(sale) == {"CARD": "10.04", "CASH": "-10.05"}
    api.on(sale, "payment", "PATCH", entry=2, method="CARD")
    assert money_of(sale) == {"CARD": "5.02", "CASH": "-5.05"}


def test_the_refund_of_a_cancellation_or_of_a_return_without_an_order_can_be_corrected(api):
    item = new_item("10.00")
    cancelled = api.on(api.on(api.place(item), "payment", **CARD), verb="DELETE")
    api.on(cancelled, "payment", "PATCH", entry=2, method="CASH")
    assert money_of(cancelled) == {"CARD": "10.00", "CASH": "-10.00"}
    back = api.call("POST", "/returns", items=[item], method="CASH")
    assert money_of(api.on(back, "payment", "PATCH", method="CARD")) == {"CARD": "-10.00"}
    assert stock_of(item) == (51, 0)


def test_neither_a_payment_from_a_card_nor_a_refund_onto_one_is_corrected(api):
    item = new_item()
    sale = api.sell(item, payments=[{"gift_card": api.new_card("4.00")}, CARD])
    order = api.on(sale, "returns", items=[item], method="STORE_CREDIT")
    assert [entry["method"] for entry in order["entries"]] == ["GIFT_CARD", "CARD", "STORE_CREDIT", "STORE_CREDIT"]
    for entry in (1, 3):
        api.on(order, "payment", "PATCH", entry=entry, method="CASH", status=409)
    [which_payment] = api.on(order, "payment", "PATCH", method="CASH", status=400)["errors"]
    assert which_payment["param"] == "entry"
