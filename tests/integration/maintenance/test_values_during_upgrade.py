"""While servers of version 1.5.0 may run, corrections of costs wait, and no paid or named cost is lost."""

from contextlib import nullcontext
from datetime import datetime
from unittest.mock import patch

import pytest

from store_manager.dao import valuations as valuation_rows
from store_manager.services.system import upgrades
from tests.support.stories import Shop
from tests.support.upgrades import unfinished_upgrade

pytestmark = pytest.mark.usefixtures("chain", "after_set_up")


def test_what_the_previous_release_would_misread_waits_for_the_gate(app, travel):
    travel.to(datetime.fromisoformat("2019-12-03T12:00"))
    shop = Shop(app)
    with unfinished_upgrade():
        order = shop.buy(10, 4)
        batch = shop.batch("adjustments", delta=10, reason="RECEIVED", unit_cost=6)
        travel.to(datetime.fromisoformat("2020-01-03T12:00"))
        refusals = [
            order.post("freight", freight=10, status=409),
            order.post("costs", shop.cost(5), status=409),
            order.post("corrections", shop.units(1), status=409),
            shop.call("POST", "/journal/closings", month="2019-12", status=409),
            shop.undo(batch),
        ]
        assert [refusal["code"] for refusal in refusals] == ["UPGRADE_UNFINISHED"] * 5
        assert shop.worth() == (20, "100.00")
    order.post("freight", freight=10)
    assert shop.undo(batch) is None
    assert shop.worth() == (10, "50.00")


@pytest.mark.parametrize("gate", [unfinished_upgrade, nullcontext], ids=["closed", "open"])
def test_paid_and_named_costs_give_the_same_books_whatever_the_gate_was(app, travel, gate):
    travel.to(datetime.fromisoformat("2019-12-03T12:00"))
    shop = Shop(app)
    with gate():
        shop.adjust(shop.units(1), 10, unit_cost=4)
        order = shop.buy(10, 5, freight=10)
        travel.by(days=1)
        shop.sell(shop.units(4))
        order.post("returns", shop.units(2))
        travel.by(days=1)
        shop.revalue(shop.units(1), 3)
        travel.by(days=1)
        shop.adjust(shop.units(1), 6, "north", unit_cost=8)
    assert upgrades.read()
    # 20 units cost 5.00 each, and the supplier credits 6.00 for each of two.
    # The 14 that are left lose 2.00 each, and then average with 6 at 8.00.
    assert shop.read_figures(order) == {
        "purchases": 40 + 60 + 48,
        "cost_of_sales": -20 + 2,
        "supplier_returns": -12,
        "revaluations": -28,
        "closing": 42 + 48,
    }
    assert (shop.worth(), shop.worth("north")) == ((14, "63.00"), (6, "27.00"))


def test_the_average_that_was_stored_for_a_delivery_without_a_cost_is_no_cost_that_was_paid(app, travel):
    travel.to(datetime.fromisoformat("2019-12-03T12:00"))
    shop = Shop(app)
    with unfinished_upgrade():
        shop.adjust(shop.units(1), 10, unit_cost=4)
        shop.adjust(shop.units(1), 10, "north", unit_cost=6)
        travel.by(days=1)
        shop.adjust(shop.units(1), 10)
    assert shop.worth() == (20, "100.00"), "they came at the chain's 5.00, and not at their stock's 4.00"


def test_the_value_follows_a_delivery_that_the_previous_release_has_not_noted(app, travel):
    travel.to(datetime.fromisoformat("2019-12-03T12:00"))
    shop = Shop(app)
    with unfinished_upgrade():
        shop.adjust(shop.units(1), 10, unit_cost=4)
        assert shop.worth() == (10, "40.00")
        with patch.object(valuation_rows, "note_change"):
            shop.adjust(shop.units(1), 10, "north", unit_cost=6)
        assert shop.worth() == (10, "50.00")
