"""A mistake with its correction equals no mistake, and a late cost equals the same cost on time."""

from decimal import Decimal
from uuid import UUID

import pytest

from store_manager import clocks
from tests.support.shop import shops
from tests.support.shop.locations import chain_of_shops
from tests.support.shop.purchasing import item, purchase
from tests.support.stories import SEEDS, compare


@pytest.fixture(scope="module", autouse=True)
def _chain(database):  # noqa: ARG001
    with chain_of_shops():
        yield


def arrival_that_never_came(shop, is_mistaken):
    shop.buy(20, "4.03")
    order = purchase(shop, shop.units(30, unit_cost=400)).sent()
    if is_mistaken:
        order.post("arrivals", shop.units(30))
    shop.trade(8)
    if is_mistaken:
        order.post("corrections", shop.units(30))
    shop.trade(2)


def wrong_cost(shop, is_mistaken):
    shop.buy(7, "3.10")
    order = shop.buy(10, 400 if is_mistaken else 4, freight=9 if is_mistaken else 3)
    shop.trade(8)
    order.post("costs", shop.cost(4), freight=3)
    shop.trade(2)


def late_freight(shop, is_late):
    shop.buy(7, "3.10")
    order = shop.buy(10, 4, freight=0 if is_late else 20)
    shop.trade(8)
    if is_late:
        order.post("freight", freight=20)
    shop.trade(2)


def count_too_high(shop, is_mistaken):
    shop.buy(10, 4)
    if is_mistaken:
        shop.count(100)
    shop.trade(4)
    if is_mistaken:
        shop.count(shop.stock(shop.units(1))["quantity"] - 90)
    shop.trade(2)


def sale_before_its_delivery(shop, is_late):
    shop.buy(1, 4)
    shop.sell(shop.units(1))
    if not is_late:
        shop.buy(10, 7)
    shop.sell(shop.units(3), sold_at=f"{clocks.now().isoformat(timespec='milliseconds')}Z")
    if is_late:
        shop.buy(10, 7)


def handover_before_its_delivery(shop, is_late):
    order = shop.place(shop.units(3), allow_short=True)
    shop.on(order, "payment", method="CARD")
    if not is_late:
        shop.buy(10, 7)
    shop.on(order, "fulfilment", allow_short=True)
    if is_late:
        shop.buy(10, 7)


def shortage_that_a_wrong_arrival_settled(shop, is_mistaken):
    shop.buy(1, 4)
    shop.sell(shop.units(4), allow_short=True)
    if is_mistaken:
        shop.buy(5, 400).post("corrections", shop.units(5))
    shop.buy(10, 7)


def pack(shop, is_packed):
    shop.buy(20, "4.03")
    six = shops.new_product(price=6 * Decimal(shop.price), name=shop.name, pack_of=UUID(shop.product_id), pack_units=6)
    shop.sell(item(str(six.product_id), 1) if is_packed else shop.units(6))
    shop.trade(2)


@pytest.mark.parametrize("seed", SEEDS)
@pytest.mark.parametrize("story", [arrival_that_never_came, wrong_cost, late_freight, count_too_high])
def test_other_trade_between_a_fact_and_its_correction_changes_nothing(app, story, seed):
    assert compare(app, story, seed) == {}


@pytest.mark.parametrize(
    "story", [sale_before_its_delivery, handover_before_its_delivery, shortage_that_a_wrong_arrival_settled, pack]
)
def test_two_ways_to_sell_leave_the_same_books(app, story):
    assert compare(app, story) == {}
