"""Which units of a stock expire when, compared with a shelf of single units."""

from datetime import date, timedelta
from random import Random
from uuid import uuid4

import pytest

from store_manager.models import Stock, StockMovement
from store_manager.services.stock import expiries

MAY_3, MAY_9 = date(2027, 5, 3), date(2027, 5, 9)


def come(units, day=None, **values):
    return StockMovement(delta=units, expiries=day and [(day, abs(units))], **values)


def sell(units):
    return StockMovement(delta=-units, order_id=uuid4())


def undo(units, day=None):
    return come(-units, day, is_undo=True)


def write_off(units, day):
    return come(-units, day)


def stock_after(movements):
    stock = Stock(on_hand=0)
    for movement in movements:
        stock = Stock(on_hand=stock.on_hand + movement.delta, expiries=expiries.follow(stock, [movement]))
    return stock


STORIES = {
    "old goods sell first": ([come(10, MAY_3), come(8, MAY_9), sell(7)], [(MAY_3, 3), (MAY_9, 8)]),
    "undated goods from before": ([come(5), come(8, MAY_9), sell(4)], [(None, 1), (MAY_9, 8)]),
    "undated goods from later": ([come(5, MAY_3), sell(5), come(8)], [(None, 8)]),
    "a return": ([come(2, MAY_3), come(8, MAY_9), sell(2), sell(-1)], [(MAY_3, 1), (MAY_9, 8)]),
    "an undone delivery": ([come(10, MAY_3), come(8, MAY_9), sell(7), undo(8, MAY_9)], [(MAY_3, 3)]),
    "an undone undated delivery": ([come(10, MAY_3), come(8), come(2, MAY_9), undo(8)], [(MAY_3, 10), (MAY_9, 2)]),
    "a short-dated delivery is written off": ([come(10, MAY_9), come(4, MAY_3), write_off(4, MAY_3)], [(MAY_9, 10)]),
    "fewer were left": ([come(4, MAY_3), come(8, MAY_9), write_off(1, MAY_3)], [(None, 3), (MAY_9, 8)]),
    "more were left": ([come(4, MAY_3), come(8, MAY_9), sell(3), write_off(2, MAY_3)], [(MAY_9, 7)]),
    "none left, and the day comes again": (
        [come(4, MAY_3), write_off(0, MAY_3), come(2, MAY_3)],
        [(None, 4), (MAY_3, 2)],
    ),
}


@pytest.mark.parametrize(("movements", "shelf"), STORIES.values(), ids=STORIES)
def test_the_shelf_follows_the_movements(movements, shelf):
    assert expiries.on_shelf(stock_after(movements)) == shelf


@pytest.mark.parametrize("seed", range(20))
def test_it_agrees_with_a_shelf_that_is_filled_from_the_back(seed):
    random, shelf, movements = Random(seed), [], []
    for _ in range(60):
        units = random.randint(1, 6)
        if units <= len(shelf) and random.random() < 0.6:
            movements.append(sell(units))
            del shelf[:units]
        else:
            day = random.choice([None, MAY_3, MAY_9])
            movements.append(come(units, day))
            shelf += [day] * units
    assert [day for day, units in expiries.on_shelf(stock_after(movements)) for _ in range(units)] == shelf


def test_the_oldest_goods_of_a_long_list_share_their_earliest_day():
    stock = stock_after(come(1, MAY_3 + timedelta(days=number)) for number in range(expiries.MAX_ENTRIES + 2))
    assert len(stock.expiries) == expiries.MAX_ENTRIES
    assert stock.expiries[0] == (MAY_3, 3)


def test_a_stock_without_dates_stores_nothing():
    assert stock_after([come(5), sell(2), undo(1)]).expiries is None
