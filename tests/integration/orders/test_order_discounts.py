"""A discount or a chosen price stays with the goods that it was given for, and new units get the present terms."""

from decimal import Decimal
from uuid import UUID

import pytest

from store_manager.services.catalogue import products
from tests.support.shop import shops
from tests.support.shop.sale_items import as_clerk, new_item, one, pick, taxes_of
from tests.support.shop.staff import PIN, Team, reopen
from tests.support.shop.tills import configured_shop

pytestmark = pytest.mark.usefixtures("database")

OFF_ORDER, OFF_LINE = {"amount": 50, "reason": "Deal"}, {"amount": 50, "line": 0, "reason": "Deal"}
PERCENT, LINE_PERCENT = {"percent": 10, "reason": "Deal"}, {"percent": 10, "line": 0, "reason": "Deal"}


@pytest.fixture(scope="module")
def goods(database):  # noqa: ARG001 - connects the DAOs
    return {name: new_item("50.00", tracked=False, on_hand=None) for name in "abc"}


def change_product(item, **values):
    products.change(UUID(item["product_id"]), values, None)


@pytest.mark.parametrize(
    ("discount", "wanted", "total"),
    [
        (OFF_ORDER, {"c": 1}, None),
        (OFF_ORDER, {"c": 12}, None),
        (OFF_ORDER, {"a": 10}, None),
        (OFF_ORDER, {"a": 10, "b": 2, "c": 1}, "600.00"),
        (OFF_LINE, {"a": 1}, None),
        (OFF_LINE, {"a": 11}, "500.00"),
        (OFF_LINE, {"c": 1}, "50.00"),
        (PERCENT, {"c": 1}, None),
        (PERCENT, {"a": 11}, None),
        (PERCENT, {"a": 1}, "45.00"),
        (LINE_PERCENT, {"a": 11}, None),
        (LINE_PERCENT, {"a": 1, "c": 1}, "95.00"),
    ],
)
def test_a_clerk_changes_items_unless_a_discount_grows_or_moves(api, goods, monkeypatch, discount, wanted, total):
    order = api.place(one(goods["a"], quantity=10), one(goods["b"], quantity=2), discounts=[discount])
    as_clerk(monkeypatch)
    items = [one(goods[name], quantity=quantity) for name, quantity in wanted.items()]
    api.on(order, "items", "PUT", items=items, status=200 if total else 403)
    assert api.on(order, verb="GET")["total"] == (total or order["total"])


def test_a_clerk_cannot_move_a_discount_in_two_steps_but_may_remove_it(api, goods, monkeypatch):
    order = api.place(goods["a"], discounts=[OFF_ORDER])
    as_clerk(monkeypatch)
    api.on(order, "items", "PUT", items=[goods["a"], goods["b"]])
    api.on(order, "items", "PUT", items=[goods["b"]], status=403)
    assert api.on(order, "items", "PUT", items=[goods["b"]], discounts=[])["total"] == "50.00"


def test_a_clerk_cannot_lower_an_open_price_under_a_discount(api, monkeypatch):
    item = new_item(open_price=True)
    order = api.place(one(item, unit_price=500), discounts=[OFF_LINE])
    as_clerk(monkeypatch)
    api.on(order, "items", "PUT", items=[one(item, unit_price=50)], status=403)


def test_a_discount_that_was_cut_does_not_grow_back_when_another_one_ends(api, goods, monkeypatch):
    cheap = new_item("10.00", 5)
    order = api.place(cheap, goods["a"], discounts=[OFF_LINE, OFF_LINE | {"line": 1}])
    assert api.on(order, "items", "PUT", items=[one(cheap), goods["a"]])["discount"] == "60.00"
    as_clerk(monkeypatch)
    api.on(order, "items", "PUT", items=[cheap], status=403)


def test_a_withdrawn_exemption_covers_no_further_units(api, monkeypatch):
    item, user_id = new_item("10.00"), str(shops.new_user(tax_exemption="Export").user_id)
    with configured_shop():
        order = api.place(item, user_id=user_id)
        as_clerk(monkeypatch)
        assert api.on(order, "items", "PUT", items=[one(item, quantity=3)])["total"] == "30.00"
        api.call("PATCH", f"/users/{user_id}", tax_exemption=None)
        api.on(order, "items", "PUT", items=[one(item, quantity=4)], status=403)
        assert api.on(order, "items", "PUT", items=[item])["total"] == "10.00"


def test_a_discount_ends_with_cancelled_and_exchanged_units_and_is_not_repeated(api, goods):
    order = api.place(one(goods["a"], quantity=10), discounts=[OFF_ORDER])
    api.on(order, "payment")
    assert api.on(order, "cancellations", items=[one(goods["a"], quantity=9)])["paid_back"] == "405.00"
    api.on(order, "fulfilment")
    sale = api.on(order, "exchanges", returned=[goods["a"]], items=[goods["b"]], payments=[{"method": "CARD"}])["sale"]
    assert [entry["amount"] for entry in sale["entries"]] == ["45.00", "5.00"]
    assert api.on(order, "repeat")["total"] == "500.00"


def test_a_manager_approves_a_larger_discount_and_is_named_with_it(api):
    try:
        team = Team(api.app)
        item, till = {"product_id": team.product(price=10), "quantity": 1}, team.till_of(team.add("Ada"))
        order = team.owner.post("/orders", json={"items": [item], "discounts": [PERCENT]}).json
        url, body = f"/orders/{order['order_id']}/items", {"items": [item | {"quantity": 2}]}
        request = till.put(url, json=body).json["approval_request"]
        asked = {"request": request, "staff_id": team.add("Max", "manager"), "pin": PIN}
        approval = till.post("/session/approvals", json=asked).json["approval_id"]
        changed = till.put(url, json=body, headers={"Approval": approval}).json
    finally:
        reopen(api.app)
    assert (changed["total"], changed["discounts"][0]["by"]) == ("18.00", "Ada (OK: Max)")


def test_a_repeated_order_keeps_a_price_only_if_it_is_open_now(api):
    item = new_item(open_price=True)
    order = api.place(one(item, unit_price=1))
    assert api.on(order, "repeat")["total"] == "1.00"
    change_product(item, open_price=False, price=Decimal(90))
    fixed = api.on(order, "repeat")
    assert fixed["total"] == "90.00"
    change_product(item, open_price=True)
    assert api.on(fixed, "repeat")["total"] == "90.00"


def test_additional_units_get_the_present_taxes(api):
    with configured_shop("sales-tax", percent=Decimal(10)):
        item = new_item("5.00", tax_class="zero")
        order = api.place(item)
        change_product(item, tax_class=None)
        changed = api.on(order, "items", "PUT", items=[one(item, quantity=11)])
    assert (changed["total"], taxes_of(changed)) == ("60.00", {"TAX": "5.00"})
    assert [pick(line, "quantity payable") for line in changed["lines"]] == [(1, "5.00"), (10, "55.00")]


def test_additional_units_count_at_their_present_cost(api):
    item = new_item(cost=Decimal(2))
    order = api.place(item)
    change_product(item, cost=Decimal(3))
    [line] = api.on(order, "items", "PUT", items=[one(item, quantity=11)])["lines"]
    assert line["unit_cost"] == "2.91"


@pytest.mark.parametrize(
    ("name", "options", "shown"),
    [
        ("T-shirt", {"Size": "XL"}, "T-shirt · XL"),
        ("Men's T-shirt", {"Size": "S"}, "Men's T-shirt · S"),
        ("Shirt (navy blue)", {"Colour": "Navy Blue", "Size": "M"}, "Shirt (navy blue) · M"),
    ],
)
def test_an_order_and_its_receipt_name_the_variant(api, name, options, shown):
    sale = api.sell(new_item(name=name, family=shops.new_key(), options=options))
    assert sale["lines"][0]["name"] == api.on(sale, "receipt", "GET")["lines"][0]["name"] == shown
