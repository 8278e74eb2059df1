"""A customer group's percent competes with a sale price, also after the sale has ended or the price has changed."""

from decimal import Decimal

import pytest

from tests.support.shop import shops
from tests.support.upgrades import unfinished_upgrade

pytestmark = pytest.mark.usefixtures("till")


@pytest.fixture
def trader(api):
    """What an order needs for 10% off everything."""
    steps = [{"from": 1, "percent": 10}]
    api.call("POST", "/promotions", name="Trade", kind="tiers", customer_groups=["Trade"], steps=steps, starts_at=None)
    return {"user_id": str(shops.new_user(customer_group="Trade").user_id), "apply_promotions": True}


def new_tea(sale_price=None):
    product = shops.new_product(100, price=Decimal(10), sale_price=sale_price and Decimal(sale_price))
    return {"product_id": str(product.product_id), "quantity": 1}


def reduced_price(order):
    [line] = (line for line in order["lines"] if line["quantity"])
    return (Decimal(line["total"]) - Decimal(line["discount"])) / line["quantity"]


@pytest.mark.parametrize(("sale_price", "paid"), [("7.00", "7.00"), ("9.50", "9.00"), (None, "9.00")])
def test_an_order_keeps_its_regular_price_when_its_items_change(api, trader, sale_price, paid):
    tea = new_tea(sale_price)
    order = api.place(tea | {"quantity": 3}, **trader)
    assert order["lines"][0]["regular_price"] == (sale_price and "10.00")
    api.call("PATCH", f"/products/{tea['product_id']}", price="12.00", sale_price=None)
    changed = api.on(order, "items", "PUT", items=[tea | {"quantity": 2}])
    assert reduced_price(order) == reduced_price(changed) == Decimal(paid)


def test_an_order_from_before_the_upgrade_finds_the_regular_price_at_its_product(api, trader):
    tea = new_tea("7.00")
    with unfinished_upgrade():
        order = api.place(tea | {"quantity": 3}, **trader)
    assert order["lines"][0]["regular_price"] is None
    assert reduced_price(order) == reduced_price(api.on(order, "items", "PUT", items=[tea])) == Decimal("7.00")


def test_a_line_that_is_used_again_forgets_its_regular_price(api, trader):
    tea, other = new_tea("7.00"), new_tea()
    order = api.place(tea, **trader)
    api.on(order, "items", "PUT", items=[other])
    api.call("PATCH", f"/products/{tea['product_id']}", price="5.00", sale_price=None)
    api.on(order, "items", "PUT", items=[tea])
    stored = api.on(order, verb="GET")
    assert (stored["lines"][0]["regular_price"], reduced_price(stored)) == (None, Decimal("4.50"))


def test_a_price_that_a_clerk_sets_takes_the_place_of_the_regular_price(api, trader):
    assert reduced_price(api.place(new_tea("7.00") | {"unit_price": "8.00"}, **trader)) == Decimal("7.20")
