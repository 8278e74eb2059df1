"""A product's kept valuation gives way to every fact that could change it, and to nothing else."""

from datetime import UTC, timedelta
from unittest.mock import patch
from uuid import UUID

import pytest

from store_manager import clocks
from store_manager.dao import stocks as stock_rows
from store_manager.dao import valuations as valuation_rows
from store_manager.errors import DatabaseUnavailable
from store_manager.services.stock import balances
from store_manager.services.valuation import movements, valuations
from store_manager.services.valuation.bases import Basis
from tests.support.plugins.times import at
from tests.support.shop import shops
from tests.support.shop.locations import chain_of_shops
from tests.support.shop.purchasing import transfer
from tests.support.stories import Shop

pytestmark = pytest.mark.usefixtures("after_set_up")
UNAVAILABLE = DatabaseUnavailable("Too few nodes are up.")


@pytest.fixture(autouse=True)
def _chain(database, travel):  # noqa: ARG001
    """It is tomorrow's noon, because a valuation of a day's first minutes is not trusted."""
    travel.by(days=1, hours=12 - clocks.now().hour)
    with chain_of_shops():
        yield


@pytest.fixture
def shop(app):
    """A product whose 10 units at 4.00 were valued."""
    shop = Shop(app)
    shop.order = shop.buy(10, 4)
    assert shop.read_figures() == {"purchases": 40, "closing": 40}
    return shop


def test_a_sale_notes_nothing_and_the_value_follows_it_without_a_new_valuation(shop):
    with patch.object(valuation_rows, "note_change") as noted, patch.object(valuation_rows, "store") as stored:
        shop.sell(shop.units(3))
        assert shop.worth() == (7, "28.00")
    assert (noted.called, stored.called) == (False, False)
    assert shop.read_figures() == {"purchases": 40, "cost_of_sales": -12, "closing": 28}


def test_a_delivery_that_fails_between_its_note_and_its_write_needs_no_recovery(shop):
    with patch.object(stock_rows, "commit", side_effect=UNAVAILABLE):
        shop.adjust(shop.units(1), 10, unit_cost=400, status=503)
    assert shop.worth() == (10, "40.00")
    shop.sell(shop.units(1))
    assert shop.worth() == (9, "36.00")
    shop.adjust(shop.units(1), 10, unit_cost=6)
    assert shop.read_figures() == {"purchases": 100, "cost_of_sales": -5, "closing": 95}


def test_a_valuation_between_the_note_and_the_write_of_a_delivery_is_not_kept_for_good(shop, before):
    before(stock_rows, "commit", shop.worth)
    shop.adjust(shop.units(1), 10, unit_cost=6)
    assert shop.worth() == (20, "100.00")


def test_a_sale_that_was_in_flight_at_midnight_changes_the_cost_of_the_next_day(shop, travel):
    midnight = clocks.bounds_of_day(clocks.now().date(), UTC)[1]
    travel.to(midnight + timedelta(minutes=1))
    shop.adjust(shop.units(1), 10, "north", unit_cost=7)
    assert shop.worth("north") == (10, "55.00")
    with at(midnight - timedelta(seconds=1)):
        shop.sell(shop.units(5))
    assert shop.worth("north") == (10, "60.00"), "only 5 units at 4.00 were left for the average"


def test_a_delivery_is_not_written_without_its_note(shop):
    with patch.object(valuation_rows, "note_change", side_effect=UNAVAILABLE):
        shop.adjust(shop.units(1), 10, unit_cost=6, status=503)
    assert shop.worth() == (10, "40.00")


def test_an_older_valuation_that_is_stored_last_is_made_again(shop):
    [older] = valuations.refresh([UUID(shop.product_id)], Basis.of())
    shop.adjust(shop.units(1), 10, unit_cost=6)
    valuation_rows.store(older.row)
    assert shop.worth() == (20, "100.00")


def test_a_delivery_is_booked_although_its_value_can_not_be_read(shop):
    with patch.object(valuation_rows, "find_many", side_effect=UNAVAILABLE):
        assert shop.adjust(shop.units(1), 10, unit_cost=6)["delta"] == 10
        assert shop.stock(shop.units(1))["value"] is None
    assert shop.worth() == (20, "100.00")


def test_initial_stock_follows_the_products_cost_on_its_first_day(app, travel):
    shop, values = Shop(app), []
    shop.count(10)
    for days, cost in ((0, 4), (0, 5), (1, 6)):
        travel.by(days=days, seconds=1)
        shop.call("PATCH", f"/products/{shop.product_id}", cost=cost)
        values.append(shop.worth()[1])
    assert values == ["40.00", "50.00", "50.00"]


def test_a_count_is_read_again_when_the_last_day_of_the_set_up_changes(shop):
    shop.count(13)
    for days, figure in ((0, "initial_stock"), (-2, "surpluses")):
        shop.call("PATCH", "/locations/main", set_up_until=f"{clocks.now() + timedelta(days=days):%F}")
        assert shop.read_figures() == {"purchases": 40, figure: 12, "closing": 52}


def test_a_transfer_that_is_lost_and_turns_up_changes_the_books_without_a_movement_of_its_source(shop, travel):
    box = transfer(shop, shop.units(4)).sent()
    assert shop.read_figures() == {"purchases": 40, "closing": 40}
    box.post("closing")
    assert shop.read_figures() == {"purchases": 40, "losses": -16, "closing": 24}
    for figures in ({"losses": -8, "closing": 32}, {"closing": 40}):
        travel.by(days=1)
        box.post("arrivals", shop.units(2))
        assert shop.read_figures(box) == {"purchases": 40} | figures


@pytest.mark.parametrize("page_size", [1, 3])
def test_corrections_find_their_movements_on_other_pages_and_in_the_archive(shop, travel, monkeypatch, page_size):
    monkeypatch.setattr(movements, "PAGE_SIZE", page_size)
    mistake = shop.batch("adjustments", delta=5, reason="RECEIVED", unit_cost=400)
    travel.by(days=1)
    for _ in range(3):
        shop.sell(shop.units(1))
    shops.drain(monkeypatch, UUID(shop.product_id))  # it receives units without a cost
    stock = balances.get(UUID(shop.product_id))
    assert stock.drained >= 2
    assert shop.undo(mistake) is None
    shop.order.post("freight", freight=10)
    left = stock.on_hand - 5
    assert shop.read_figures(shop.order) == {"purchases": 5 * (left + 3), "cost_of_sales": -15, "closing": 5 * left}
    listed = shop.get(f"/stocks/{shop.product_id}/movements?limit=2")["movements"]
    assert [one["value_delta"] for one in listed] == ["10.00", "-2000.00"]
