"""The stock's books close after every action, and the guard and the audit both see a leak."""

from datetime import timedelta
from random import Random
from uuid import UUID

import pytest

from store_manager import clocks
from store_manager.app import create_app
from store_manager.dao import orders as order_rows
from store_manager.errors import OutcomeUnknown
from store_manager.maintenance.audit import runs
from store_manager.maintenance.audit.findings import Code, Finding, GracePeriod
from store_manager.maintenance.audit.stock_books import StockBooksCheck
from store_manager.services.system import past_upgrades
from tests.support.planted.planted_books_bugs import BUGS, never_reverse_a_write_off, reverse_the_products_own_cost
from tests.support.shop.locations import chain_of_shops
from tests.support.shop.owners import sign_in
from tests.support.stateful import books
from tests.support.upgrades import upgraded_at

FEEDING_THE_BOOKS = ("orders", "stocks", "stock_books")


@pytest.fixture
def new_keeper(settings, database):
    [client] = sign_in(create_app(settings, database), "Ada")
    with chain_of_shops():
        yield lambda seed=1: books.Keeper(client, Random(seed))


def audit(keeper, grace_s=-1):
    return StockBooksCheck(GracePeriod(timedelta(seconds=grace_s))).inspect(UUID(keeper.key))


@pytest.mark.parametrize("seed", range(2))
def test_the_books_close_after_every_action(new_keeper, seed):
    keeper = new_keeper(seed)
    keeper.work(rounds=2, ending=(books.Keeper.retire, books.Keeper.stop_tracking)[seed % 2])
    assert audit(keeper) == []


@pytest.mark.parametrize(("plant", "action", "words", "code"), BUGS)
def test_a_planted_leak_is_found(new_keeper, monkeypatch, plant, action, words, code):
    keeper = new_keeper()
    plant(monkeypatch)
    with pytest.raises(AssertionError, match=words):
        keeper.act(getattr(books.Keeper, action))
    assert code is None or [one.code for one in audit(keeper)] == [code]
    checks = [one for one in runs.plan(GracePeriod(timedelta(seconds=-1))) if one.name in FEEDING_THE_BOOKS]
    assert set(audit(keeper)) <= {one for one in runs.run(checks) if isinstance(one, Finding)}
    assert audit(keeper, grace_s=600) == []


def test_what_older_servers_booked_is_no_finding(new_keeper, monkeypatch):
    keeper = new_keeper()
    reverse_the_products_own_cost(monkeypatch)
    never_reverse_a_write_off(monkeypatch)
    assert all((keeper.take_back_without_receipt(), keeper.count(0), keeper.count(30)))
    with upgraded_at(clocks.now(), past_upgrades.TO_1_2):
        assert audit(keeper) == []


def test_the_repair_finishes_an_interrupted_undo(new_keeper, monkeypatch):
    def fail(*_):
        raise OutcomeUnknown("The database did not respond.")

    keeper = new_keeper()
    keeper.deliver_in_a_batch()
    keeper.sell(2)
    with monkeypatch.context() as broken:
        broken.setattr(order_rows, "replace_stock_values", fail)
        assert not keeper.undo()
    [finding] = audit(keeper)
    assert finding.code is Code.COST_OF_SALES_WRONG
    finding.repair()
    assert (audit(keeper), keeper.judge()["cost_of_sales"]) == ([], -800)


def test_a_return_at_a_location_that_the_settings_lack_is_no_finding(settings, database):
    [client] = sign_in(create_app(settings, database), "Ada")
    with chain_of_shops():
        keeper = books.Keeper(client, Random(1))
        keeper.location = "main"
        order_id = keeper.sell(2)["order_id"]
        assert keeper.send("POST", f"/orders/{order_id}/returns", items=keeper.items(1), location="north")
    check = StockBooksCheck(GracePeriod(timedelta(seconds=-1)))
    check.margins.add(order_rows.find(UUID(order_id)))
    assert check.inspect(UUID(keeper.key)) == []
