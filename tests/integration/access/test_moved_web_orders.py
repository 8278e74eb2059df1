"""The staff give a web shop's order to a customer of their own. The web shop then tries every operation on it."""

import re

import pytest

from store_manager.services.access.web_shop_rights import FIELDS
from tests.support.effect_operations import DOCUMENT
from tests.support.shop.promotions import new_item, remove_promotions
from tests.support.shop.tills import configured_shop
from tests.support.shop.web_shops import KeyClient, closed_store

ON_ORDERS = {
    operation["operationId"]: (method.upper(), path)
    for path, item in DOCUMENT["paths"].items()
    for method, operation in item.items()
    if operation["operationId"] in FIELDS and "{order_id}" in path
}
REFUSED = {"get_address", "set_address", "remove_address", "change_items", "change_order"}
HER_ADDRESS = {"name": "Dupont", "street": "3 Yarrow Lane", "city": "Laval"}


@pytest.fixture(scope="module")
def owner(app):
    with configured_shop() as till, closed_store(app, till) as client:
        yield client
        remove_promotions()


@pytest.fixture(scope="module")
def web(app, owner):  # noqa: ARG001 - the store needs its owner first
    return KeyClient(app, "Web", "webshop")


@pytest.mark.parametrize("operation", ON_ORDERS)
def test_it_neither_changes_nor_learns_what_is_hers(owner, web, operation):
    item = new_item("10.37")
    her = owner.post("/users", {"name": "Dupont", "customer_group": "Dupont"})["user_id"]
    tiers = {"kind": "tiers", "products": [item["product_id"]], "steps": [{"from": 1, "price": "6.66"}]}
    owner.post("/promotions", tiers | {"name": "Dupont", "customer_groups": ["Dupont"]})
    order = web.place(item, apply_promotions=True)
    owner.on(order, "customer", "PUT", user_id=her)
    owner.on(order, "address", "PUT", **HER_ADDRESS)
    owner.on(order, "items", "PUT", items=[item | {"quantity": 2, "note": "Dupont"}], apply_promotions=True)
    hers = owner.call("PATCH", f"/orders/{order['order_id']}", note="Call Mrs Dupont")
    assert [promotion["name"] for promotion in hers["promotions"]] == ["Dupont"]
    if operation in ("give_up_items", "return_items"):
        web.on(order, "payment", method="CARD", amount=web.get(f"/orders/{order['order_id']}")["due"])
    bodies = {
        "change_order": {"note": None},
        "change_items": {"items": [item], "apply_promotions": True},
        "set_address": {"name": "Eve", "street": "1 Elm St", "city": "Laval"},
        "pay_order": {"method": "CARD", "amount": "1.00"},
        "give_up_items": {"items": [item]},
        "return_items": {"refund": "1.00"},
    }
    method, route = ON_ORDERS[operation]
    path = route.replace("{order_id}", order["order_id"])

    response = web.request(method, path, bodies.get(operation), status=403 if operation in REFUSED else None)

    assert re.findall(f'Dupont|Yarrow|"6.66"|{her}', response.text) == []
    assert [address["street"] for address in owner.get(f"/users/{her}/addresses")["addresses"]] == ["3 Yarrow Lane"]
