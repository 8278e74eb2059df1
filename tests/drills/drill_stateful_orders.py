"""The long form of the stories of orders, and the planted bugs that they must find."""

import pytest

from store_manager.app import create_app
from tests.support.database.keyspaces import reset
from tests.support.planted import planted_goods_bugs as goods
from tests.support.planted import planted_money_bugs as money
from tests.support.shop.locations import NORTH, add_location
from tests.support.stateful import order_stories


@pytest.fixture
def new_store(database):
    """The store is empty before and after the test, and has the location `north`."""
    reset(database)
    add_location(NORTH)
    yield
    reset(database)


@pytest.mark.usefixtures("new_store")
@pytest.mark.parametrize("seed", range(2, 22))
def test_orders_stay_right_in_many_stories(database, settings, tmp_path, seed):
    order_stories.play(create_app(settings, database), database, settings, tmp_path, seed=seed, steps=50)


@pytest.mark.usefixtures("new_store")
@pytest.mark.parametrize("plant", [money.leave_refunds_out_of_the_journal, goods.never_restock])
def test_a_story_of_orders_reveals_a_planted_bug(plant, database, settings, tmp_path, monkeypatch):
    plant(monkeypatch)
    with pytest.raises(AssertionError) as failure:
        order_stories.play(create_app(settings, database), database, settings, tmp_path, seed=1, steps=16)
    assert failure.traceback[-1].name.startswith("judge_")
