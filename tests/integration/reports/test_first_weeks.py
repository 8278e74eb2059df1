"""The accountant's page in a shop's first weeks: short sales, costs that come late, and counts during the set-up."""

from datetime import timedelta
from uuid import UUID

import pytest

from store_manager import clocks
from store_manager.models.stocks import StockPlace
from store_manager.services.stock import cost_adjustments
from tests.support.database.keyspaces import reset
from tests.support.shop.locations import NORTH, SOUTH, add_location
from tests.support.shop.new_shop import NewShop
from tests.support.shop.purchasing import held, purchase, transfer
from tests.support.shop.stock_api import Stockroom


@pytest.fixture
def shop(app, database, travel):
    reset(database)
    add_location(NORTH)
    return NewShop(Stockroom(app), travel)


def run_batch(shop, kind, **line):
    return shop.api.call("POST", f"/batches/{kind}", status=207, lines=[shop.item | line])["batch_id"]


def undo(shop, batch_id):
    assert not shop.api.send("DELETE", f"/batches/{batch_id}").json["lines"][0]["problem"]


def buy(shop, units, unit_cost):
    """Return a function that corrects the cost of this purchase."""
    line = shop.item | {"quantity": units}
    order = purchase(shop.api, line | {"unit_cost": unit_cost}).sent()
    order.post("arrivals", line)
    return lambda right_cost: order.post("costs", shop.item | {"unit_cost": right_cost})


def test_goods_that_are_sold_short_with_only_a_purchase_cost_cost_once(shop):
    shop.create_product(purchase_cost="4.00")
    shop.sell(3, allow_short=True)
    shop.receive(10)
    assert shop.page() == {"revenue": 30, "cost_of_sales": 12, "result": 18, "purchases": 40, "closing_stock": 28}
    [margin] = shop.api.get(f"/orders/reports/margins?from={shop.date_of('12-01')}")["margins"]
    assert margin["cost"] == "12.00"


def test_a_cost_that_is_set_after_a_short_sale_corrects_that_sale(shop):
    shop.create_product()
    shop.count(2)
    shop.sell(5, allow_short=True)
    shop.change_product(cost="4.00")
    shop.receive(10)
    income = {"revenue": 50, "cost_of_sales": 20, "result": 30}
    assert shop.page() == income | {"initial_stock": 8, "purchases": 40, "closing_stock": 28}


def test_a_year_that_ends_with_a_shortage_owes_the_goods_and_has_no_surplus(shop):
    shop.create_product(cost="4.00")
    shop.receive(2)
    shop.go_to("12-31")
    shop.sell(5, sold_at=f"{shop.date_of('12-30')}T15:00:00Z")
    shop.go_to("01-04")
    shop.receive(10)
    december = {"revenue": 50, "cost_of_sales": 20, "result": 30, "purchases": 8, "sold_ahead": 12}
    assert shop.page(last="12-31") == december
    assert shop.page(first="01-01") == {"purchases": 40, "closing_stock": 28}


SOLD_ONE_OF_TEN = {"revenue": 10, "cost_of_sales": 4, "result": 6, "initial_stock": 40, "closing_stock": 36}


def test_a_mistyped_first_count_that_is_corrected_during_the_set_up_is_no_loss(shop):
    shop.set_up_until("12-28")
    shop.create_product(cost="4.00")
    shop.count(100)
    shop.sell(1)
    shop.count(9)
    assert shop.page() == SOLD_ONE_OF_TEN


def test_a_mistyped_cost_that_is_revalued_during_the_set_up_corrects_the_sales_too(shop):
    shop.set_up_until("12-28")
    shop.create_product(cost="40.00")
    shop.count(10)
    shop.sell(1)
    shop.api.revalue(shop.item, "4.00")
    assert shop.page() == SOLD_ONE_OF_TEN


def test_goods_that_are_first_counted_after_a_sale_and_a_delivery_are_no_profit(shop):
    shop.create_product(cost="4.00")
    shop.sell(3, allow_short=True)
    shop.receive(24)
    shop.count(71)
    shop.go_to("01-04")
    shop.set_up_until("12-31")
    income = {"revenue": 30, "cost_of_sales": 12, "result": 18}
    assert shop.page() == income | {"initial_stock": 200, "purchases": 96, "closing_stock": 284}


@pytest.mark.parametrize(("enter", "line"), [(NewShop.receive, "purchases"), (NewShop.count, "initial_stock")])
def test_the_first_units_of_a_new_product_in_a_trading_shop_are_bought_or_owned_and_never_a_profit(shop, enter, line):
    shop.set_up_until("12-28")
    shop.go_to("01-04")
    shop.create_product(cost="4.00")
    enter(shop, 12)
    assert shop.page() == {line: 48, "closing_stock": 48}


def test_a_late_offline_sale_gives_back_what_its_count_took_also_after_a_delivery(shop):
    shop.create_product()
    shop.receive(1, "40.00")
    shop.go_to("12-29")
    shop.count(3)
    shop.go_to("12-31")
    shop.count(0)
    shop.receive(6)
    shop.sell(3, sold_at=f"{shop.date_of('12-30')}T15:00:00Z")
    page = shop.page()
    assert (page["surpluses"], page.get("losses")) == (80, None), "the last count has found no difference after all"


def test_a_first_cost_values_the_earlier_write_offs_in_their_report_too(shop):
    shop.create_product()
    shop.count(3)
    shop.api.adjust(shop.item, -1, reason="DAMAGED")
    shop.receive(1)
    [write_off] = shop.api.get(f"/stocks/reports/write-offs?from={shop.date_of('12-01')}")["write_offs"]
    assert (write_off["value"], shop.page()["losses"]) == ("4.00", 4)


def test_an_undone_count_leaves_no_loss_if_a_delivery_before_it_is_undone_too(shop):
    shop.create_product()
    shop.receive(5)
    never_came = run_batch(shop, "adjustments", delta=4, reason="RECEIVED", unit_cost="40.00")
    undo(shop, run_batch(shop, "counts", quantity=1))
    undo(shop, never_came)
    assert shop.page() == {"purchases": 20, "closing_stock": 20}


def test_a_late_sale_that_empties_the_old_year_owes_only_its_lacking_units(shop):
    shop.create_product()
    shop.receive(1)
    shop.go_to("01-02")
    shop.receive(3, "40.00")
    shop.sell(2, sold_at=f"{shop.date_of('12-30')}T15:00:00Z")
    december = {"revenue": 20, "cost_of_sales": 4 + 31, "result": -15, "purchases": 4, "sold_ahead": 31}
    assert shop.page(last="12-31") == december
    assert shop.page()["cost_of_sales"] == 2 * 31


def test_a_late_sale_reverses_the_loss_of_a_count_that_has_also_ended_a_shortage(shop):
    shop.create_product()
    shop.receive(5)
    shop.go_to("12-31")
    shop.api.adjust(shop.item, 30, reason="FOUND", for_sale=True)
    shop.count(0)
    shop.sell(5, sold_at=f"{shop.date_of('12-30')}T15:00:00Z")
    assert shop.page() == {"revenue": 50, "cost_of_sales": 20, "result": 30, "purchases": 20}


@pytest.mark.parametrize("line", ["cost_of_sales", "losses"])
def test_a_late_sale_or_count_leaves_the_old_year_its_own_average(shop, line):
    shop.create_product()
    shop.receive(3)
    shop.go_to("01-02")
    shop.receive(3, "40.00")
    in_december = f"{shop.date_of('12-30')}T15:00:00Z"
    if line == "losses":
        run_batch(shop, "counts", quantity=1, counted_at=in_december)
    else:
        shop.sell(2, sold_at=in_december)
    december = shop.page(last="12-31")
    assert (december[line], december["closing_stock"]) == (8, 4)
    assert shop.page()[line] == 2 * 22


def test_a_first_value_stays_initial_stock_if_an_undone_delivery_brings_a_shortage_back(shop):
    shop.create_product()
    shop.count(2)
    shop.change_product(cost="4.00")
    shop.sell(3, allow_short=True)
    undo(shop, run_batch(shop, "adjustments", delta=30, reason="RECEIVED", unit_cost="4.00"))
    assert shop.page() == {"revenue": 30, "cost_of_sales": 12, "result": 18, "initial_stock": 8, "sold_ahead": 4}


def test_units_that_were_found_for_no_sale_take_no_late_cost_from_a_surplus(shop):
    shop.create_product()
    shop.receive(5)
    shop.count(10)
    never_came = run_batch(shop, "adjustments", delta=1, reason="RECEIVED", unit_cost="48.00")
    shop.api.adjust(shop.item, 30, reason="FOUND", for_sale=True)
    shop.api.adjust(shop.item, -30, reason="CORRECTION")
    undo(shop, never_came)
    assert shop.page() == {"purchases": 20, "surpluses": 20, "result": 20, "closing_stock": 40}


def test_an_empty_stock_remembers_the_cost_that_its_short_sales_got_later(shop):
    shop.set_up_until("12-31")
    shop.create_product()
    shop.sell(5, allow_short=True)
    shop.receive(2)
    shop.count(1)
    income = {"revenue": 50, "cost_of_sales": 20, "result": 30}
    assert shop.page() == income | {"purchases": 8, "initial_stock": 16, "closing_stock": 4}


def test_units_that_came_at_the_last_average_follow_a_cost_that_is_corrected_and_put_back(shop):
    shop.create_product()
    correct_cost = buy(shop, 1, "4.00")
    shop.sell(1)
    shop.count(2)
    right = shop.page()
    correct_cost("40.00")
    assert shop.page()["surpluses"] == 80
    correct_cost("4.00")
    assert shop.page() == right


def test_units_that_came_at_the_average_of_an_undone_delivery_get_the_cost_of_their_product(shop):
    shop.create_product(cost="4.00")
    never_came = run_batch(shop, "adjustments", delta=4, reason="RECEIVED", unit_cost="40.00")
    shop.api.adjust(shop.item, 2, reason="RECEIVED")
    undo(shop, never_came)
    assert shop.page() == {"purchases": 8, "closing_stock": 8}


@pytest.mark.parametrize("cost", [None, "1.00"])
def test_units_that_came_at_the_average_of_an_undone_delivery_get_the_last_one_before_it(shop, cost):
    shop.create_product(cost=cost)
    correct_cost = buy(shop, 3, "7.00")
    shop.sell(3)
    shop.travel.by(hours=1)
    never_came = run_batch(shop, "adjustments", delta=4, reason="RECEIVED", unit_cost="40.00")
    shop.api.adjust(shop.item, 2, reason="RECEIVED")
    correct_cost("4.00")
    undo(shop, never_came)
    assert shop.page() == {"revenue": 30, "cost_of_sales": 12, "result": 18, "purchases": 20, "closing_stock": 8}


@pytest.mark.parametrize("cost", [None, "1.00"])
def test_a_new_branch_gets_the_last_average_of_the_main_shop_before_an_undone_delivery(shop, cost):
    shop.create_product(cost=cost)
    buy(shop, 3, "7.00")
    shop.sell(3)
    shop.travel.by(hours=1)
    never_came = run_batch(shop, "adjustments", delta=4, reason="RECEIVED", unit_cost="40.00")
    shop.travel.by(minutes=1)
    shop.api.adjust(shop.item, 2, location=NORTH)
    undo(shop, never_came)
    assert held(shop.item["product_id"], NORTH) == (2, "14.00")


def test_a_new_branch_gets_the_average_of_a_third_shop_after_an_undone_delivery(shop):
    add_location(SOUTH)
    shop.create_product()
    shop.api.adjust(shop.item, 5, location=SOUTH, unit_cost="3.00")
    shop.travel.by(hours=1)
    never_came = run_batch(shop, "adjustments", delta=4, reason="RECEIVED", unit_cost="40.00")
    shop.travel.by(minutes=1)
    shop.api.adjust(shop.item, 2, location=NORTH)
    assert held(shop.item["product_id"], NORTH) == (2, "80.00")
    undo(shop, never_came)
    assert held(shop.item["product_id"], NORTH) == (2, "6.00")


@pytest.mark.parametrize("sold", [1, 3], ids=["into a stock", "into an empty stock"])
def test_a_return_without_a_receipt_follows_a_corrected_cost_also_in_the_margins(shop, sold):
    shop.create_product()
    correct_cost = buy(shop, 3, "40.00")
    shop.sell(sold)
    items = [shop.item | {"quantity": 2}, shop.item | {"quantity": 1, "restock": False}]
    shop.api.call("POST", "/returns", items=items, method="CARD")
    for cost in (4, 40):
        correct_cost(cost)
        page = shop.page()
        assert (page["cost_of_sales"], page["closing_stock"]) == ((sold - 2) * cost, (5 - sold) * cost)
        [margin] = shop.api.get(f"/orders/reports/margins?from={shop.date_of('12-01')}")["margins"]
        assert (margin["cost"], margin["written_off"]) == (f"{(sold - 3) * cost}.00", f"{cost}.00")


@pytest.mark.parametrize("surplus", [0, 2])
def test_the_undo_of_a_count_brings_its_units_back_at_their_corrected_cost(shop, surplus):
    shop.create_product()
    correct_cost = buy(shop, 3, "40.00")
    shop.count(3 + surplus)
    mistyped = run_batch(shop, "counts", quantity=1)
    correct_cost("4.00")
    undo(shop, mistyped)
    page = shop.page()
    assert (page.get("losses"), page.get("surpluses", 0)) == (None, 4 * surplus)
    assert page["closing_stock"] == 4 * (3 + surplus)


@pytest.mark.parametrize(("lost", "counted"), [(0, 0), (0, 5), (2, 0)])
def test_the_undo_of_a_count_brings_its_shortage_back_at_the_corrected_cost(shop, lost, counted):
    shop.create_product()
    correct_cost = buy(shop, 1 + lost, "40.00")
    if lost:
        shop.api.adjust(shop.item, -lost, reason="LOST")
    shop.sell(3, allow_short=True)
    mistyped = run_batch(shop, "counts", quantity=counted)
    correct_cost("4.00")
    undo(shop, mistyped)
    page = shop.page()
    assert (page["sold_ahead"], page.get("losses", 0), page["result"]) == (8, 4 * lost, 18 - 4 * lost)


def test_a_replay_changes_no_sale_that_took_its_last_average_after_the_late_cost(shop):
    shop.create_product(cost="4.00")
    shop.api.adjust(shop.item, 4, reason="FOUND", for_sale=True)
    shop.sell(2)
    shop.sell(2)
    buy(shop, 2, "40.00")
    shop.travel.by(seconds=1)
    shop.sell(1, allow_short=True)
    booked = shop.page()
    cost_adjustments.propagate_since(StockPlace(UUID(shop.item["product_id"])), clocks.now() - timedelta(hours=1))
    assert shop.page() == booked


def test_short_sales_get_the_cost_of_the_first_delivery_that_really_came(shop):
    shop.set_up_until("12-31")
    shop.create_product()
    shop.sell(8, allow_short=True)
    undo(shop, run_batch(shop, "adjustments", delta=4, reason="RECEIVED", unit_cost="40.00"))
    shop.count(1)
    shop.receive(1)
    income = {"revenue": 80, "cost_of_sales": 32, "result": 48}
    assert shop.page() == income | {"initial_stock": 36, "purchases": 4, "closing_stock": 8}


@pytest.mark.parametrize("name_cost", [lambda shop: shop.receive(1), lambda shop: shop.change_product(cost="4.00")])
def test_a_first_value_corrects_the_sales_that_an_undone_delivery_has_left_without_a_cost(shop, name_cost):
    shop.create_product()
    shop.count(12)
    never_came = run_batch(shop, "adjustments", delta=4, reason="RECEIVED", unit_cost="40.00")
    shop.sell(5)
    undo(shop, never_came)
    shop.travel.by(minutes=1)
    name_cost(shop)
    page = shop.page()
    assert (page["initial_stock"], page["cost_of_sales"], page["result"]) == (48, 20, 30)


def test_the_first_cost_of_a_shortage_that_was_partly_returned_and_then_counted_is_initial_stock(shop):
    shop.set_up_until("12-31")
    shop.create_product()
    sale = shop.sell(3, allow_short=True)
    shop.api.on(sale, "returns", items=[shop.item | {"quantity": 1}])
    shop.count(5)
    shop.receive(1)
    income = {"revenue": 20, "cost_of_sales": 8, "result": 12}
    assert shop.page() == income | {"initial_stock": 28, "purchases": 4, "closing_stock": 24}


def test_a_count_after_the_set_up_is_no_first_movement_if_as_many_units_were_returned_as_sold(shop):
    shop.set_up_until("12-28")
    shop.create_product(cost="4.00")
    shop.api.call("POST", "/returns", items=[shop.item | {"quantity": 2}], method="CARD")
    shop.sell(2)
    shop.go_to("01-04")
    shop.count(3)
    assert shop.page() == {"surpluses": 12, "result": 12, "closing_stock": 12}


def test_a_delivery_gives_its_cost_to_the_sales_of_a_stock_that_an_undo_has_emptied(shop):
    shop.create_product()
    shop.count(2)
    never_came = run_batch(shop, "adjustments", delta=1, reason="RECEIVED", unit_cost="9.00")
    shop.sell(2)
    undo(shop, never_came)
    correct_cost = buy(shop, 6, "40.00")
    assert shop.page()["cost_of_sales"] == 80
    correct_cost("4.00")
    income = {"revenue": 20, "cost_of_sales": 8, "result": 12}
    assert shop.page() == income | {"initial_stock": 8, "purchases": 24, "closing_stock": 24}


def test_a_delivery_settles_a_short_sale_and_not_the_units_that_were_found_for_no_sale(shop):
    shop.create_product(cost="1.00")
    shop.sell(4, allow_short=True)
    shop.api.adjust(shop.item, 30, reason="FOUND", for_sale=True)
    shop.api.adjust(shop.item, -30, reason="CORRECTION")
    shop.receive(3)
    assert shop.page() == {"revenue": 40, "cost_of_sales": 13, "result": 27, "purchases": 12, "sold_ahead": 1}


@pytest.mark.parametrize("is_revalued", [True, False], ids=["revalued", "sold out"])
def test_a_count_takes_off_no_surplus_at_a_value_that_the_stock_no_longer_has(shop, is_revalued):
    shop.create_product()
    shop.receive(2, "1.00")
    shop.count(5)
    if is_revalued:
        shop.api.revalue(shop.item, "4.00")
    else:
        shop.sell(5)
        shop.receive(5)
    shop.count(1)
    page = shop.page()
    assert (page["surpluses"], page["losses"], page["closing_stock"]) == (3, 16, 4)


def test_the_first_count_that_finds_units_is_no_profit_after_a_count_of_nothing(shop):
    shop.set_up_until("12-28")
    shop.create_product(cost="4.00")
    shop.count(0)
    shop.go_to("01-04")
    shop.count(8)
    assert shop.page() == {"initial_stock": 32, "closing_stock": 32}


def test_a_returned_short_sale_keeps_none_of_a_wrong_cost_that_has_come_back_by_a_transfer(shop):
    shop.create_product()
    correct_cost = buy(shop, 2, "40.00")
    units = shop.item | {"quantity": 2}
    for source, to in (("main", "north"), ("north", "main")):
        transfer(shop.api, units, source=source, to=to).sent().post("arrivals", units)
    shop.api.on(shop.sell(90, allow_short=True), "returns", items=[shop.item | {"quantity": 90}])
    correct_cost("4.00")
    assert shop.page() == {"purchases": 8, "closing_stock": 8}


def test_a_corrected_cost_leaves_no_revaluation_if_units_sold_ahead_were_the_lost_ones(shop):
    shop.create_product()
    correct_cost = buy(shop, 3, "40.00")
    shop.api.adjust(shop.item, -2, reason="LOST")
    shop.sell(3, allow_short=True)
    shop.count(0)
    correct_cost("4.00")
    assert shop.page() == {"revenue": 30, "cost_of_sales": 12, "result": 18, "purchases": 12}


def test_a_late_count_that_ends_a_shortage_leaves_no_wrong_cost_in_the_old_years_goods(shop):
    shop.create_product()
    correct_cost = buy(shop, 1, "40.00")
    shop.sell(3, allow_short=True)
    shop.go_to("01-02")
    correct_cost("4.00")
    run_batch(shop, "counts", quantity=5, counted_at=f"{shop.date_of('12-30')}T15:00:00Z")
    december = shop.page(last="12-31")
    assert (december["closing_stock"], december.get("sold_ahead")) == (20, None)
    assert shop.page()["surpluses"] == 28
