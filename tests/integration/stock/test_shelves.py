"""The store never offers more than is on the shelf, and its books are right. `stateful_books` plays 50 seeds."""

from collections import Counter
from random import Random

import pytest

from store_manager import clocks
from store_manager.app import create_app
from tests.support.audits import find_wrong
from tests.support.shop.owners import sign_in
from tests.support.stateful import books, shelf_stories
from tests.support.stateful.shelves import Staff


@pytest.mark.quick
def test_the_store_offers_what_is_on_the_shelf_and_keeps_the_books_of_an_accountant(app, database):
    insisted = Counter()
    for seed in (41, 57):  # together they need the flag on each kind of request
        insisted += shelf_stories.play(shelf_stories.draw(seed), app, database).insisted
    assert insisted.keys() >= {"sale", "order", "edit", "exchange", "handover", "damage", "count"}
    assert find_wrong() == []


@pytest.mark.parametrize("seed", [1, 2, 13, 19, 25])
def test_the_books_are_those_of_a_daily_average_with_any_source_of_the_cost(app, database, seed):
    """The odd seeds close the first month."""
    shelf_stories.play(shelf_stories.draw(seed), app, database)


@pytest.mark.usefixtures("chain", "after_set_up")
@pytest.mark.parametrize(("seed", "ending"), [(0, books.Keeper.retire), (1, books.Keeper.stop_tracking)])
def test_the_reports_agree_with_each_other_after_every_action(settings, database, travel, seed, ending):
    with travel.by(hours=-12 - clocks.now().hour):  # yesterday's noon, because a recount only offsets its own day
        [client] = sign_in(create_app(settings, database), "Ada")
        books.Keeper(client, Random(seed)).work(rounds=2, ending=ending)


@pytest.fixture
def staff(settings, database, chain):  # noqa: ARG001
    """Its shelf has one unit, which was counted."""
    staff = Staff(*sign_in(create_app(settings, database), "Ada"), Random(0))
    staff.receive_by_hand(1)
    staff.shelf.units = 1
    staff.count()
    return staff


@pytest.mark.parametrize("is_undone", [False, True], ids=["earlier", "undone"])
def test_a_count_that_has_not_seen_a_wrong_arrival_does_not_keep_its_units(staff, is_undone):
    staff.receive_by_hand(5)
    staff.count()  # these 5 are now missing, and might turn up
    counted_at, correct = books.note_moment(), staff.receive_a_purchase(30)
    if is_undone:
        assert staff.run_batch("counts", quantity=2)()
    else:
        assert staff.run_batch("counts", quantity=1, counted_at=counted_at)
    assert correct()
    assert staff.read_stock()["available"] == 1


def test_an_interrupted_sale_keeps_no_cost_of_a_delivery_that_is_undone(staff):
    value = staff.read_stock()["value"]
    undo = staff.run_batch("adjustments", delta=30, reason="RECEIVED", unit_cost="9000.00")
    staff.interrupt(staff.basket(staff.item(30)))
    assert undo()
    assert staff.read_stock()["value"] == value


@pytest.mark.parametrize("is_sale", [False, True], ids=["corrected arrival", "offline sale"])
def test_the_undo_of_a_count_does_not_bring_back_units_that_have_left_before_it(staff, is_sale):
    correct, sold_at = staff.receive_a_purchase(3), books.note_moment()
    undo = staff.run_batch("counts", quantity=1)
    assert staff.post("/sales", **staff.basket(staff.item(3)), sold_at=sold_at) if is_sale else correct()
    assert not undo()
    assert staff.read_stock()["available"] == 1


def test_the_undo_of_a_count_lets_the_units_that_it_has_found_be_missing_again(staff):
    staff.receive_by_hand(9)
    correct = staff.receive_a_purchase(5)
    assert staff.run_batch("counts", quantity=10)
    assert staff.run_batch("counts", quantity=30)()
    assert correct()
    assert staff.read_stock()["available"] == 10
