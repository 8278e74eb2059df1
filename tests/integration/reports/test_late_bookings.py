"""What is told late in a shop's first weeks: a count of an earlier day, a first cost, and the last day of set-up."""

from datetime import timedelta
from decimal import Decimal
from unittest.mock import patch
from uuid import UUID

import pytest
from structlog.testing import capture_logs

from store_manager import clocks
from store_manager.errors import DatabaseUnavailable
from store_manager.maintenance.audit.findings import GracePeriod
from store_manager.maintenance.audit.stock_books import StockBooksCheck
from store_manager.services.stock import cost_adjustments, first_values, replay_windows, set_up_costs
from store_manager.services.system import past_upgrades
from tests.support.database.keyspaces import reset
from tests.support.shop.new_shop import NewShop
from tests.support.shop.stock_api import Stockroom
from tests.support.upgrades import upgraded_at

pytestmark = pytest.mark.one_location


@pytest.fixture
def shop(app, database, travel):
    """The audit must find nothing after the story."""
    reset(database)
    new_shop = NewShop(Stockroom(app), travel)
    new_shop.create_product()
    yield new_shop
    assert StockBooksCheck(GracePeriod(timedelta(seconds=-1))).inspect(UUID(new_shop.item["product_id"])) == []


def count_in_a_batch(shop, quantity, **more):
    batch = shop.api.call("POST", "/batches/counts", status=207, lines=[shop.item | {"quantity": quantity, **more}])
    assert not batch["lines"][0]["problem"]
    return f"/batches/{batch['batch_id']}"


@pytest.mark.parametrize(("booked_on", "initial_stock", "losses"), [("01-07", 280, None), ("01-08", 400, 120)])
def test_a_count_of_the_set_up_is_a_loss_if_it_is_booked_over_a_week_later(shop, booked_on, initial_stock, losses):
    shop.change_product(cost="4.00")
    shop.set_up_until("12-31")
    shop.count(100)
    shop.go_to("01-02")
    shop.receive(50)
    shop.go_to(booked_on)
    batch = count_in_a_batch(shop, 70, counted_at=f"{shop.date_of('12-31')}T10:00:00Z")
    page = shop.page()
    assert (page["initial_stock"], page.get("losses"), page["closing_stock"]) == (initial_stock, losses, 480)
    shop.go_to("01-25")
    shop.api.call("DELETE", batch, status=207)
    assert shop.page() == {"initial_stock": 400, "purchases": 200, "closing_stock": 600}


def costs_of_sales(shop):
    """Return the cost of sales on the accountant's page, and in the margins."""
    days = f"from={shop.date_of('12-01')}&to={shop.date_of('01-31')}"
    [margin] = shop.api.get(f"/orders/reports/margins?{days}")["margins"]
    return shop.page().get("cost_of_sales", 0), Decimal(margin["cost"])


FIRST_VALUES = {
    "revaluation": lambda shop: shop.api.revalue(shop.item, "4.00"),
    "count": lambda shop: shop.count(4),
    "batch": lambda shop: count_in_a_batch(shop, 4),
    "adjustment": lambda shop: shop.api.adjust(shop.item, 1, reason="FOUND"),
    "return": lambda shop: shop.api.call("POST", "/returns", items=[shop.item | {"quantity": 1}], method="CARD"),
}


@pytest.mark.parametrize("writer", FIRST_VALUES)
def test_a_first_value_corrects_earlier_sales_within_its_request(shop, writer):
    shop.count(5)
    shop.sell(2)
    shop.travel.by(minutes=1)
    with patch.object(
        first_values, "is_due", return_value=False
    ):  # so the product's cost does not reach the sale by itself
        shop.change_product(cost="4.00")
    shop.travel.by(minutes=1)
    FIRST_VALUES[writer](shop)
    cost = 4 if writer == "return" else 8
    assert costs_of_sales(shop) == (cost, cost)


def import_product(shop, **costs):
    sku = shop.api.get(f"/products/{shop.item['product_id']}")["sku"]
    batch = shop.api.call("POST", "/batches/products", status=207, lines=[{"sku": sku, **costs}])
    assert not batch["lines"][0]["problem"]


@pytest.mark.parametrize(
    ("sold", "name_cost", "field", "rest"),
    [
        (2, import_product, "purchase_cost", {"closing_stock": 12}),
        (5, NewShop.change_product, "cost", {}),
        (7, NewShop.change_product, "purchase_cost", {"sold_ahead": 8}),
    ],
)
def test_the_first_cost_of_a_product_corrects_its_sales_once(shop, sold, name_cost, field, rest):
    shop.set_up_until("12-29")
    shop.count(5)
    shop.sell(sold, allow_short=True)
    shop.go_to("01-04")
    december = shop.page(last="12-31")
    name_cost(shop, **{field: "4.00"})
    right = {"revenue": 10 * sold, "cost_of_sales": 4 * sold, "result": 6 * sold, "initial_stock": 20}
    assert shop.page() == right | rest
    assert costs_of_sales(shop) == (4 * sold, 4 * sold)
    shop.receive(10)
    assert shop.page() == right | {"purchases": 40, "closing_stock": 60 - 4 * sold}
    assert shop.page(last="12-31") == december


def test_the_first_cost_of_a_product_leaves_what_a_delivery_has_corrected(shop):
    shop.count(5)
    shop.sell(2)
    shop.receive(10, "6.00")
    shop.change_product(cost="4.00")
    assert costs_of_sales(shop) == (12, 12)


def test_the_first_cost_of_a_product_reaches_an_offline_sale_that_arrives_after_it(shop):
    shop.count(5)
    shop.go_to("12-31")
    shop.change_product(cost="4.00")
    shop.go_to("01-02")
    shop.sell(2, sold_at=f"{shop.date_of('12-29')}T15:00:00Z")
    right = {"revenue": 20, "cost_of_sales": 8, "result": 12, "initial_stock": 20, "closing_stock": 12}
    assert shop.page(last="12-30") == {"revenue": 20, "result": 20}
    assert shop.page(last="12-31") == right
    assert shop.page(first="01-01") == {"closing_stock": 12}
    shop.receive(10)
    assert shop.page() == right | {"purchases": 40, "closing_stock": 52}
    assert costs_of_sales(shop) == (8, 8)


def test_the_first_cost_of_a_product_reaches_a_count_that_arrives_after_it(shop):
    shop.set_up_until("12-28")
    shop.count(5)
    shop.go_to("12-31")
    shop.change_product(cost="4.00")
    shop.go_to("01-02")
    count_in_a_batch(shop, 2, counted_at=f"{shop.date_of('12-29')}T15:00:00Z")
    assert shop.page() == {"losses": 12, "result": -12, "initial_stock": 20, "closing_stock": 8}


@pytest.mark.parametrize("order", ["sell receive cost", "receive sell cost", "receive cost sell", "cost receive sell"])
def test_goods_get_the_cost_of_their_product_if_their_only_delivery_is_undone(shop, order):
    batches = []
    line = shop.item | {"delta": 4, "reason": "RECEIVED", "unit_cost": "40.00"}
    steps = {
        "sell": lambda: shop.sell(5),
        "receive": lambda: batches.append(shop.api.call("POST", "/batches/adjustments", status=207, lines=[line])),
        "cost": lambda: shop.change_product(cost="4.00"),
    }
    shop.count(12)
    for name in order.split():
        shop.travel.by(minutes=1)
        steps[name]()
    shop.api.call("DELETE", f"/batches/{batches[0]['batch_id']}", status=207)
    assert shop.page() == {"revenue": 50, "cost_of_sales": 20, "result": 30, "initial_stock": 48, "closing_stock": 28}
    assert costs_of_sales(shop) == (20, 20)


def test_a_return_that_ends_a_shortage_corrects_its_sales_within_the_request(shop):
    shop.receive(1, "10.00")
    first = shop.sell(1)
    shop.receive(1, "4.00")
    shop.sell(2, allow_short=True)
    shop.api.on(first, "returns", items=[shop.item | {"quantity": 1}])
    assert shop.page() == {"revenue": 20, "cost_of_sales": 14, "result": 6, "purchases": 14}
    assert costs_of_sales(shop) == (14, 14)


def test_recovery_brings_a_first_cost_that_its_request_could_not(shop):
    shop.count(5)
    shop.sell(2)
    shop.travel.by(minutes=1)
    since = clocks.now()
    with patch.object(first_values, "is_due", side_effect=DatabaseUnavailable("The request timed out")):
        shop.change_product(cost="4.00")
    cost_adjustments.recover(UUID(shop.item["product_id"]), since)
    assert costs_of_sales(shop) == (8, 8)


def test_the_first_cost_of_a_product_leaves_the_sales_of_version_1_4(shop):
    shop.count(5)
    shop.sell(2)
    shop.go_to("01-02")
    with upgraded_at(clocks.now(), past_upgrades.TO_1_5):
        shop.go_to("01-04")
        shop.change_product(cost="4.00")
        assert shop.page() == {"revenue": 20, "result": 20, "initial_stock": 12, "closing_stock": 12}


@pytest.mark.parametrize("last_day", ["12-31", None])
def test_moving_the_day_back_takes_back_the_revaluations_that_were_booked_under_it(shop, last_day):
    shop.change_product(cost="4.00")
    shop.set_up_until("01-10")
    shop.count(10)
    shop.sell(1)
    shop.api.adjust(shop.item, -1, reason="DAMAGED")
    shop.go_to("01-05")
    shop.api.revalue(shop.item, "2.00")
    shop.sell(1)
    shop.api.revalue(shop.item, "1.00")
    same = {"revenue": 20, "closing_stock": 7}
    with patch.object(set_up_costs, "_replay_revaluation", side_effect=AssertionError("the history is read")):
        booked = shop.page()
    assert booked == same | {"initial_stock": 10, "cost_of_sales": 2, "losses": 1, "result": 17}
    shop.api.call("PATCH", "/locations/main", set_up_until=last_day and shop.date_of(last_day))
    moved = {"initial_stock": 40, "cost_of_sales": 6, "losses": 4, "revaluations": -23, "result": -13}
    assert shop.page() == same | moved


def test_a_late_cost_beyond_its_limit_is_logged(shop):
    shop.set_up_until("12-31")
    shop.count(5)
    shop.sell(2)
    with capture_logs() as logged:
        with patch.object(first_values, "MAX_MOVEMENTS", 1):
            shop.receive(1)
        with patch.object(replay_windows, "MAX_MOVEMENTS", 1):
            shop.api.revalue(shop.item, "5.00")
    assert [line["event"] for line in logged].count("late_cost_out_of_reach") == 2
