"""Orders stay right under random wishes, crashes and a restore. The drill `stateful_orders` plays more seeds."""

from tests.support.stateful import order_stories
from tests.support.stateful.order_table import TABLE


def test_the_shop_keeps_what_its_customers_owe_through_crashes_and_a_restore(app, database, settings, tmp_path):
    seen = order_stories.play(app, database, settings, tmp_path, seed=1, steps=16)

    assert {*TABLE, "crash", "restored record"} - (+seen).keys() == set()
