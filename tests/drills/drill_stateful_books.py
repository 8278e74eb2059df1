"""The long forms of the tests of the stock's books: the stock keeper's, and that of the shelves."""

from datetime import timedelta
from random import Random
from uuid import UUID

import pytest

from store_manager.app import create_app
from store_manager.maintenance.audit.findings import GracePeriod
from store_manager.maintenance.audit.stock_books import StockBooksCheck
from tests.support.database.keyspaces import reset
from tests.support.shop.locations import chain_of_shops
from tests.support.shop.owners import sign_in
from tests.support.stateful import books, shelf_stories


@pytest.mark.usefixtures("after_set_up")
@pytest.mark.parametrize("seed", range(2, 12))
def test_the_books_of_many_products_close_after_every_action(database, settings, seed):
    reset(database)  # the reports would read the transfers and orders of all earlier cases
    [client] = sign_in(create_app(settings, database), "Ada")
    with chain_of_shops():
        keeper = books.Keeper(client, Random(seed))
        keeper.work(rounds=3, ending=(books.Keeper.retire, books.Keeper.stop_tracking)[seed % 2])
        assert StockBooksCheck(GracePeriod(timedelta(seconds=-1))).inspect(UUID(keeper.key)) == []


@pytest.mark.parametrize("seed", range(50))
def test_many_shelves_and_their_books_agree_with_the_model(database, settings, seed):
    shelf_stories.play(shelf_stories.draw(seed), create_app(settings, database), database)
