"""A mistyped count and its correction leave the books of the right count, whatever was lost or found before."""

import pytest

from tests.support.shop.locations import chain_of_shops
from tests.support.stateful.books import note_moment
from tests.support.stories import SEEDS, Shop, compare


@pytest.fixture(scope="module", autouse=True)
def _chain(database):  # noqa: ARG001
    with chain_of_shops():
        yield


def stock_up(shop, counted, unit_cost=400):
    """Leave a loss or a surplus at 4.00 a unit, far from the stock's average."""
    shop.buy(20, 4)
    shop.count(counted)
    return shop.buy(10, unit_cost)


def count_and_undo(shop, quantity):
    batch = shop.call("POST", "/batches/counts", lines=[shop.units(quantity)], status=207)
    shop.call("DELETE", f"/batches/{batch['batch_id']}", status=207)


def stock(shop):
    return shop.stock(shop.units(1))


@pytest.mark.parametrize(("counted", "value"), [(30, "4120.00"), (10, "4040.00")])
@pytest.mark.parametrize("typed", [(0,), (4, 4), (400,), (4, 0, 400)])
def test_a_corrected_count_leaves_the_value(app, counted, value, typed):
    stock_up(shop := Shop(app), counted)
    for quantity in typed:
        shop.count(quantity)
    assert shop.count(counted + 10)["value"] == value


def test_a_sale_between_a_count_and_its_correction_takes_only_its_own_cost(app):
    stock_up(shop := Shop(app), 10)
    shop.count(2)
    shop.sell(shop.units(1))
    assert shop.count(19)["value"] == "3838.00"


def test_a_sale_beyond_a_count_of_zero_takes_only_its_own_cost(app):
    order = stock_up(shop := Shop(app), 10)
    shop.count(0)
    shop.sell(shop.units(1), sold_at=note_moment())
    assert shop.count(19)["value"] == "3838.00"
    order.post("costs", shop.cost(40))
    assert stock(shop)["value"] == "418.00"


def test_missing_units_without_a_value_turn_up_at_the_average_also_after_a_sale_ahead(app):
    shop = Shop(app)
    shop.count(5)
    shop.adjust(shop.units(1), -5, reason="LOST")
    order = shop.buy(3, 2)
    shop.sell(shop.units(4), sold_at=note_moment())
    shop.count(4)
    order.post("freight", freight="0.30")
    assert stock(shop)["value"] == "8.40"


def test_the_undo_of_a_higher_count_keeps_an_earlier_surplus(app):
    stock_up(shop := Shop(app), 30)
    shop.adjust(shop.units(1), -10, reason="LOST")
    count_and_undo(shop, 35)
    assert shop.count(20)["value"] == "3050.00"


def test_an_offline_sale_that_a_count_took_for_a_mistaken_surplus_has_the_average_cost(app):
    stock_up(shop := Shop(app), 30)
    sold_at = note_moment()
    shop.count(37)
    shop.sell(shop.units(3), sold_at=sold_at)
    assert stock(shop)["value"] == "3811.00"


def test_an_offline_sale_from_before_a_mistyped_count_leaves_no_write_off(app):
    stock_up(shop := Shop(app), 20)
    sold_at = note_moment()
    shop.count(300)
    shop.sell(shop.units(1), sold_at=sold_at)
    shop.count(29)
    report = shop.get(f"/stocks/reports/roll-forward?from={sold_at[:10]}&product_id={shop.product_id}")
    assert [report[name] for name in ("losses", "surpluses", "closing")] == ["0.00", "0.00", "3944.00"]


def test_a_stock_that_a_count_has_emptied_remembers_its_average_without_the_surplus(app):
    stock_up(shop := Shop(app), 30)
    shop.count(0)
    shop.adjust(shop.units(1), 1, reason="RETURNED")
    assert stock(shop)["value"] == "136.00"


@pytest.mark.parametrize("seed", SEEDS)
@pytest.mark.parametrize("counted", [30, 10])
def test_after_many_recounts_a_corrected_one_and_a_late_cost_equal_the_right_ones(app, counted, seed):
    def story(shop, is_mistaken):
        order = stock_up(shop, counted, 400 if is_mistaken else 40)
        for has_typo in (True, True, is_mistaken):
            typed, right = shop.random.choice([0, 3, 18, 35, 90]), shop.random.choice([9, 20, 40, 45])
            for quantity in (typed, right) if has_typo else (right,):
                if seed % 2 and (delta := quantity - stock(shop)["quantity"]):
                    shop.adjust(shop.units(1), delta, reason="CORRECTION")
                elif quantity != stock(shop)["quantity"]:
                    shop.count(quantity)
            shop.sell(shop.units(1))
            shop.roundings += 3
        order.post("costs", shop.cost(40))

    assert compare(app, story, seed) == {}


@pytest.mark.parametrize("counted", [30, 10])
@pytest.mark.parametrize("counts", [(5,), (60, 5), (5, 60)])
def test_a_late_cost_follows_a_count_that_was_undone(app, counted, counts):
    def story(shop, is_mistaken):
        order, shop.roundings = stock_up(shop, counted, 400 if is_mistaken else 40), 2
        for quantity in counts[:-1]:
            shop.count(quantity)
        if is_mistaken:
            count_and_undo(shop, counts[-1])
            order.post("costs", shop.cost(40))

    assert compare(app, story) == {}


@pytest.mark.parametrize(("first", "second", "last", "value"), [(10, 0, 21, "324.00"), (30, 50, 41, "569.00")])
def test_a_late_cost_reaches_only_its_share_of_a_reversed_loss_or_surplus(app, travel, first, second, last, value):
    shop = Shop(app)
    shop.buy(20, 4)
    shop.count(first)
    travel.by(hours=1)
    order = shop.buy(10, 400)
    shop.count(second)
    shop.buy(1, 4)
    shop.count(last)
    order.post("costs", shop.cost(40))
    assert stock(shop)["value"] == value


def test_a_late_cost_keeps_a_confirmed_surplus_apart_from_a_reversed_one(app):
    order = stock_up(shop := Shop(app), 20)
    shop.count(40)
    shop.count(40)
    shop.buy(10, 4)
    shop.count(60)
    shop.buy(1, 4)
    shop.count(51)
    order.post("costs", shop.cost(40))
    assert stock(shop)["value"] == "684.00"
