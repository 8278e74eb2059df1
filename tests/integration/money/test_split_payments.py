"""Several payments of an order in one request: the store records all of them, or none."""

from uuid import uuid4

import pytest

from store_manager.services.orders import payment_entries
from tests.support.shop.sale_items import CARD, balance_of, new_item, pick
from tests.support.threads import elsewhere

pytestmark = [pytest.mark.quick, pytest.mark.usefixtures("database")]


def payments_of(order):
    return [pick(entry, "method amount") for entry in order["entries"]]


def test_the_parts_pay_an_order_once_and_share_one_receipt(api, till):
    code, order, key = api.new_card("5.00"), api.place(new_item("20.00")), uuid4().hex
    payments = [{"gift_card": code}, CARD | {"amount": "8.00"}, {"tendered": "20.00"}]
    for _ in range(2):
        paid = api.send("POST", f"/orders/{order['order_id']}/payment", key, payments=payments, till=till).json
        assert pick(paid, "status total payment_method") == ("PAID", "23.00", "CASH")
        assert payments_of(paid) == [("GIFT_CARD", "5.00"), ("CARD", "8.00"), ("CASH", "10.00")]
    shift = api.call("GET", f"/tills/{till}/shifts/1")
    assert (balance_of(code), *pick(shift, "receipts expected")) == (0, 1, "10.00")


def test_parts_that_leave_something_due_are_a_deposit_and_each_reference_finds_the_order(api):
    order, references = api.place(new_item("20.00")), [uuid4().hex, uuid4().hex]
    paid = api.on(order, "payment", payments=[CARD | {"amount": "4.00", "reference": one} for one in references])
    assert pick(paid, "status due") == ("CONFIRMED", "12.00")
    for reference in references:
        assert [one["number"] for one in api.call("GET", f"/orders?search={reference}")["orders"]] == [order["number"]]


def test_the_list_of_changes_has_one_row_for_each_request(api):
    order, part = api.place(new_item("20.00")), CARD | {"amount": "4.00"}
    api.on(order, "payment", payments=[part, part])
    api.on(order, "payment", payments=[part, CARD])
    changes = api.call("GET", f"/changes?id={order['order_id']}")["changes"]
    assert [pick(one, "action details") for one in changes[:-1]] == [("PAID", None), ("CHANGED", "paid: 8.00")]


@pytest.mark.parametrize(
    ("body", "param"),
    [
        ({"payments": [CARD | {"amount": "15.00"}, CARD | {"amount": "6.00"}]}, "payments[1].amount"),
        ({"payments": [CARD, CARD]}, "payments[1]"),
        ({"payments": [CARD | {"amount": "5.00"}, {"method": "Gift card"}]}, "payments[1].method"),
        ({"payments": [CARD], "amount": "5.00"}, "payments"),
        ({"payments": []}, "payments"),
    ],
)
def test_a_wrong_part_is_named_and_no_part_is_recorded(api, body, param):
    order = api.place(new_item("20.00"))
    assert api.on(order, "payment", status=400, **body)["errors"][0]["param"] == param
    assert api.on(order, verb="GET")["entries"] == []


def test_the_first_card_gets_its_money_back_if_a_colleague_empties_the_second(api, before):
    first, second, order = api.new_card("5.00"), api.new_card("15.00"), api.place(new_item("20.00"))
    before(
        payment_entries,
        "debit",
        lambda: elsewhere(lambda: api.sell(new_item("15.00"), payments=[{"gift_card": second}])),
    )
    refusal = api.on(order, "payment", payments=[{"gift_card": first}, {"gift_card": second}], status=409)
    assert (refusal["code"], balance_of(first)) == ("INSUFFICIENT_BALANCE", 5)
    assert api.on(order, verb="GET")["entries"] == []
