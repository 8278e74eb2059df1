"""The list of changes has the drawer, the amounts of orders, and filters for discounts and refunds."""

from decimal import Decimal
from uuid import uuid4

import pytest

from store_manager.services.access import callers
from store_manager.services.indexes import change_log
from store_manager.services.money import opening_balances
from tests.support.shop.sale_items import new_item, one, pick
from tests.support.shop.tills import configured_shop

pytestmark = pytest.mark.usefixtures("database")

DISCOUNT = {"percent": 10, "reason": "Dent"}


@pytest.fixture
def become(monkeypatch):
    def sign_in():
        name = uuid4().hex
        monkeypatch.setattr(callers, "caller", lambda: callers.Caller(name, "owner", uuid4()))
        return name

    return sign_in


def listed(api, query, names="action amount discount"):
    """Return the changes of all pages, oldest first."""
    page = api.call("GET", f"/changes?{query}")
    found = page["changes"]
    while page["next"]:
        page = api.call("GET", f"/changes?{query}&cursor={page['next']}")
        found += page["changes"]
    return [pick(change, names) for change in reversed(found)]


def test_the_drawer_is_listed_once_with_its_amounts(api, become):
    name = become()
    with configured_shop() as till:
        shift, key = f"/tills/{till}/shifts/1", str(uuid4())
        api.call("POST", f"{shift}/cash-movements", kind="FLOAT", amount=100)
        for _ in range(2):
            api.call("POST", f"{shift}/cash-movements", kind="OUT", amount=15, note="Stamps", key=key)
        for _ in range(2):
            api.call("POST", f"{shift}/closing", counted=80, left_in_drawer=50)
    assert listed(api, f"by={name}&kind=TILL", "action label amount details") == [
        ("FLOAT", till, "100.00", None),
        ("OUT", till, "-15.00", "note: Stamps"),
        ("CLOSED", till, "-5.00", "expected: 85.00; counted: 80.00; left_in_drawer: 50.00"),
    ]


def test_discounts_are_listed_under_who_gave_them(api, become, monkeypatch):
    monkeypatch.setattr(change_log, "MAX_EXAMINED", 2)
    item, seller = new_item("20.00"), become()
    api.sell(item, discounts=[DISCOUNT])
    order = api.place(item)
    for _ in range(4):
        api.sell(item)
    manager = become()
    api.on(order, "items", "PUT", items=[item], discounts=[DISCOUNT])
    api.on(order, "items", "PUT", items=[one(item, quantity=3)])
    api.on(order, "items", "PUT", items=[one(item, quantity=2)])
    assert listed(api, f"by={seller}&only=discounts&limit=1") == [("FULFILLED", "18.00", "2.00")]
    assert listed(api, f"by={manager}&only=discounts") == [("CHANGED", "18.00", "2.00"), ("CHANGED", "54.00", "6.00")]


def test_every_way_in_which_money_goes_back_is_a_refund(api, become):
    item, name = new_item("10.00", 3), become()
    api.on(api.sell(item), "returns", items=[one(item)])
    paid, unpaid = api.place(item), api.place(item)
    api.on(paid, "payment")
    api.on(paid, "cancellations", items=[one(item)])
    for order in (paid, unpaid):
        api.on(order, verb="DELETE")
    api.call("POST", "/returns", items=[item], method="CASH")
    card = api.call("POST", "/gift-cards/lookup", code=api.new_card("25.00"))
    api.call("POST", f"/gift-cards/{card['card_id']}/payouts", method="CASH")
    assert listed(api, f"by={name}&only=refunds", "action amount") == [
        ("RETURNED", "-10.00"),
        ("GIVEN_UP", "-10.00"),
        ("CANCELLED", "-20.00"),
        ("RETURNED", "-30.00"),
        ("PAID_OUT", "-25.00"),
    ]


def test_a_placed_order_keeps_its_amounts_when_its_items_change(api, become):
    item, manager = new_item("20.00"), become()
    discounted, plain = api.place(item, discounts=[DISCOUNT]), api.place(item)
    api.on(plain, "items", "PUT", items=[one(item, quantity=2)], discounts=[DISCOUNT])
    become()
    api.on(discounted, "items", "PUT", items=[one(item, quantity=4)], discounts=[])
    placed = ("CONFIRMED", "18.00", "2.00")
    assert listed(api, f"by={manager}&only=discounts") == [placed, ("CHANGED", "36.00", "4.00")]
    assert listed(api, f"id={discounted['order_id']}") == [placed, ("CHANGED", "80.00", None)]
    assert listed(api, f"id={plain['order_id']}")[0] == ("CONFIRMED", "20.00", None)


def test_voids_new_codes_and_imported_balances_are_listed_once_and_are_no_refunds(api, become):
    name, import_id, key = become(), uuid4(), str(uuid4())
    short, wrong = (opening_balances.Opening(Decimal(amount), uuid4().hex[:8]) for amount in (25, 7))
    for opening in (short, short, wrong):
        opening_balances.bring_in(opening, import_id)
    opening_balances.undo(wrong.card_id, import_id)
    last4 = api.call("POST", f"/gift-cards/{short.card_id}/code")["last4"]
    for _ in range(2):
        api.call("POST", f"/gift-cards/{short.card_id}/voids", note=short.code, key=key)
    assert listed(api, f"by={name}&kind=GIFT_CARD", "action amount label details") == [
        ("IMPORTED", "25.00", None, None),
        ("IMPORTED", "7.00", None, None),
        ("IMPORT_UNDONE", "-7.00", None, None),
        ("CODE_REPLACED", "25.00", last4, None),
        ("VOIDED", "-25.00", last4, None),
    ]
    assert listed(api, f"by={name}&only=refunds") == []
