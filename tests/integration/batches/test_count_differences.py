"""The preview of a stocktake tells what each difference is worth, and where the books will have it."""

from dataclasses import replace
from decimal import Decimal

import pytest

from store_manager.app import create_app
from tests.support.database.keyspaces import reset
from tests.support.shop.new_shop import NewShop
from tests.support.shop.owners import sign_in
from tests.support.shop.shops import new_product
from tests.support.shop.stock_api import Stockroom

pytestmark = pytest.mark.one_location

PREVIEW = "/batches/counts?preview=true&with_differences=true"


@pytest.fixture
def shop(app, database, travel):
    reset(database)
    shop = NewShop(Stockroom(app), travel)
    shop.set_up_until("12-31")
    shop.change_product(cost="10.16")
    yield shop
    reset(database)


def preview(shop, quantity, url=PREVIEW):
    [line] = shop.api.call("POST", url, lines=[shop.item | {"quantity": quantity}])["lines"]
    return line.get("difference")


def count_as_previewed(shop, quantity):
    """Return the difference of a count, after checking that the books change by it."""
    difference, before = preview(shop, quantity), shop.page()
    shop.play(f"Count {quantity}")
    figure = difference["booked_as"]
    change = shop.page().get(figure, 0) - before.get(figure, 0)
    assert Decimal(difference["value"]) == (-change if figure == "losses" else change)
    return difference["quantity"], difference["value"], figure


def test_a_difference_is_initial_stock_in_set_up_and_afterwards_a_loss_or_a_surplus(shop):
    assert count_as_previewed(shop, 39) == (39, "396.24", "initial_stock")
    shop.go_to("12-31")
    assert count_as_previewed(shop, 30) == (-9, "-91.44", "initial_stock")
    shop.go_to("01-01")
    assert count_as_previewed(shop, 28) == (-2, "-20.32", "losses")
    assert count_as_previewed(shop, 29) == (1, "10.16", "losses"), "it turns up on the same day"
    shop.go_to("01-02")
    assert count_as_previewed(shop, 32) == (3, "30.48", "surpluses")
    assert preview(shop, 32) is None


def test_after_set_up_only_the_first_count_is_initial_stock_and_it_covers_what_was_sold_ahead(shop):
    shop.go_to("01-05")
    shop.play("Sell 2")
    assert count_as_previewed(shop, 8) == (10, "101.60", "initial_stock")
    assert count_as_previewed(shop, 7) == (-1, "-10.16", "losses")


def test_initial_stock_has_the_first_cost_although_a_delivery_has_changed_it(shop):
    shop.play("Count 10. Receive 10 at 20. Wait a day")
    assert count_as_previewed(shop, 21) == (1, "10.16", "initial_stock")


def test_a_product_without_a_cost_has_a_difference_without_a_value(shop):
    shop.item = {"product_id": str(new_product(0).product_id)}
    assert preview(shop, 5) == {"quantity": 5, "value": None, "booked_as": "initial_stock"}


def test_a_role_that_may_not_see_costs_gets_no_value(shop, settings, database):
    app = create_app(replace(settings, store_roles=("counter=batch_counts",)), database)
    [client] = sign_in(app, "Marie", role="counter")
    [line] = client.post(PREVIEW, json={"lines": [shop.item | {"quantity": 5}]}).json["lines"]
    assert line["difference"] == {"quantity": 5, "value": None, "booked_as": "initial_stock"}


def test_only_a_preview_that_asks_has_differences(shop):
    assert preview(shop, 5, "/batches/counts?preview=true") is None
    lines = [shop.item | {"quantity": 5}]
    [error] = shop.api.call("POST", "/batches/counts?with_differences=true", lines=lines, status=400)["errors"]
    assert error["param"] == "with_differences"
