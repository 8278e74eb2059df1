"""A stock shows what it lacks, and never offers more than the shelf has (ADR 053)."""

import re
from datetime import timedelta
from uuid import UUID

import pytest

from store_manager import clocks
from store_manager.dao import orders as order_rows
from store_manager.http import access
from store_manager.maintenance.audit.findings import Code, GracePeriod
from store_manager.maintenance.audit.stock_books import StockBooksCheck
from store_manager.maintenance.audit.stocks import StockCheck
from store_manager.services.orders import sales
from store_manager.services.orders.baskets import Basket, Item
from store_manager.services.orders.payment_entries import Tender
from store_manager.services.recovery import recovery
from store_manager.services.stock import rules
from store_manager.services.system import past_upgrades
from tests.support import stories
from tests.support.crashes import crash_in
from tests.support.shop.locations import chain_of_shops, limit_caller
from tests.support.shop.sale_items import pick
from tests.support.stories import note_moment
from tests.support.upgrades import upgraded_at

NO_GRACE = GracePeriod(timedelta(seconds=-1))


class Shop(stories.Shop):
    def state(self):
        return pick(self.stock(self.units(1)), "quantity reserved available short")

    def change(self, delta, reason="RECEIVED", **body):
        return self.adjust(self.units(1), delta, reason=reason, **body)

    def sell_anyway(self, quantity, **more):
        return self.sell(self.units(quantity), allow_short=True, **more)

    def paid_order(self, quantity, **more):
        return self.on(self.place(self.units(quantity), **more), "payment")

    def lacks(self, order):
        return sum(item["quantity"] for item in self.on(order, "waiting", "GET")["items"])

    def books(self, names):
        day = clocks.now().date()
        period = f"from={day - timedelta(days=1)}&to={day + timedelta(days=1)}"
        return pick(self.get(f"/stocks/reports/roll-forward?product_id={self.product_id}&{period}"), names)

    def is_listed_as_short(self, location="main"):
        lines = self.get(f"/stocks/reports/low-stock?short=true&location={location}")["stocks"]
        return self.product_id in [line["product_id"] for line in lines]

    def audit(self):
        checks = (StockCheck(NO_GRACE), StockBooksCheck(NO_GRACE))
        return [one.code for check in checks for one in check.inspect(UUID(self.product_id))]


@pytest.fixture(scope="module", autouse=True)
def _chain(database):  # noqa: ARG001
    with chain_of_shops():
        yield


@pytest.fixture
def shop(app):
    """A product with 5 units at 4.00, whose audit finds nothing in the end."""
    shop = Shop(app)
    shop.change(5, unit_cost=4)
    yield shop
    assert shop.audit() == []


@pytest.mark.quick
def test_a_sale_beyond_the_stock_needs_the_flag_and_the_next_delivery_settles_it(shop):
    assert shop.sell(shop.units(8), status=409)["code"] == "STOCK_SHORT"
    shop.sell_anyway(8)
    assert (shop.state(), shop.is_listed_as_short()) == ((0, 0, 0, 3), True)
    shop.change(10, unit_cost=4)
    assert (shop.state(), shop.is_listed_as_short()) == ((7, 0, 7, 0), False)
    assert shop.books("surpluses closing") == ("0.00", "28.00")


def test_the_flag_books_nothing_if_the_units_are_there(shop):
    shop.sell_anyway(3)
    assert shop.state() == (2, 0, 2, 0)


def test_a_branch_lists_its_own_shortage(shop):
    shop.sell_anyway(1, location="north")
    assert (shop.is_listed_as_short("north"), shop.is_listed_as_short()) == (True, False)


def test_an_interrupted_sale_leaves_no_shortage(shop):
    with crash_in(order_rows, "complete_sale"):
        sales.sell(Basket([Item(UUID(shop.product_id), 30)], "CAD", allow_short=True), [Tender("CARD")])
    note_moment()
    assert all(one.finished for one in recovery.recover(recovery.limits_of(0, 0)))
    assert shop.state() == (5, 0, 5, 0)
    assert shop.books("surpluses cost_of_sales closing") == ("0.00", "0.00", "20.00")


def test_a_return_settles_the_shortage_first(shop):
    shop.on(shop.sell_anyway(30), "returns", items=[shop.units(27)])
    assert shop.state() == (2, 0, 2, 0)
    assert shop.books("surpluses closing") == ("0.00", "8.00")


def test_a_sale_shares_the_cost_of_a_delivery_after_a_return_has_settled_part_of_the_shortage(shop):
    shop.on(shop.sell_anyway(30), "returns", items=[shop.units(22)])
    shop.change(10, unit_cost=7)
    assert pick(shop.stock(shop.units(1)), "quantity value") == (7, "42.00")  # 5 at 4.00 and 10 at 7.00


def test_an_exchange_is_refused_before_its_return_if_that_would_only_settle_the_shortage(shop):
    sale = shop.sell_anyway(6)
    refused = shop.on(sale, "exchanges", returned=[shop.units(1)], items=[shop.units(1)], status=409)
    assert (refused["code"], shop.state()) == ("STOCK_SHORT", (0, 0, 0, 1))


def test_units_found_for_a_sale_stay_available_and_their_correction_ends_the_debt(shop):
    shop.change(25, "FOUND", for_sale=True)
    assert (shop.state(), shop.is_listed_as_short(), shop.audit()) == ((30, 0, 30, 25), True, [])
    shop.change(-25, "CORRECTION")
    shop.change(10, unit_cost=4)
    assert shop.state() == (15, 0, 15, 0)
    assert shop.books("losses surpluses closing") == ("0.00", "0.00", "60.00")


def test_units_found_for_a_sale_are_available_although_an_order_waits(shop):
    shop.place(shop.units(7), allow_short=True)
    assert shop.change(1, "FOUND", for_sale=True)["delta"] == 1
    shop.sell(shop.units(1))
    shop.change(10, unit_cost=4)
    assert shop.state() == (14, 7, 7, 0)


def test_an_offline_sale_takes_a_promised_unit_and_a_cancellation_offers_none(shop):
    order = shop.place(shop.units(5))
    sale = shop.sell(shop.units(5), sold_at=note_moment())
    assert [pick(flag, "kind expected actual") for flag in sale["flags"]] == [("STOCK", "0", "5")]
    assert (shop.state(), shop.lacks(order)) == ((0, 0, 0, 5), 5)
    shop.on(order, verb="DELETE")
    assert shop.state() == (0, 0, 0, 0)


def test_reserved_units_can_be_counted_off_and_broken_but_not_below_zero(shop):
    url = f"/stocks/{shop.product_id}"
    shop.place(shop.units(3))
    assert shop.call("PUT", url, quantity=2, status=409)["code"] == "COUNT_BELOW_RESERVED"
    shop.call("PUT", url, quantity=2, allow_short=True)
    assert shop.state() == (2, 2, 0, 1)
    assert shop.change(-3, "DAMAGED", allow_short=True, status=409)["detail"] == "Only 2 units are on hand."
    shop.change(-2, "DAMAGED", allow_short=True)
    shop.count(1)
    assert shop.state() == (1, 1, 0, 2)


@pytest.mark.parametrize(("counted", "state"), [(0, (0, 0, 0, 2)), (9, (9, 2, 7, 0))])
def test_a_count_replaces_what_was_sold_ahead_and_its_undo_brings_that_back(shop, counted, state):
    shop.place(shop.units(2))
    shop.sell_anyway(8)
    batch = shop.batch("counts", quantity=counted)
    assert shop.state() == state
    assert (shop.undo(batch), shop.state()) == (None, (0, 0, 0, 5))


def test_a_count_of_an_earlier_time_lacks_what_was_sold_ahead_since(shop):
    counted_at = note_moment()
    shop.sell_anyway(8)
    shop.batch("counts", quantity=20, counted_at=counted_at)
    assert shop.state() == (12, 0, 12, 0)


def test_a_count_of_an_earlier_time_leaves_the_shortage_after_a_later_count(shop):
    counted_at = note_moment()
    shop.count(0)
    shop.sell_anyway(1)
    [line] = shop.batch("counts", quantity=1, counted_at=counted_at)["lines"]
    assert re.search(r" \d\d:\d\d:\d\d UTC. That count stands", line["problem"]["detail"])
    assert shop.state() == (0, 0, 0, 1)


@pytest.mark.parametrize("sold_ahead", [30, 6])
@pytest.mark.parametrize("has_purchase_order", [False, True])
def test_undoing_a_delivery_brings_back_the_shortage(shop, sold_ahead, has_purchase_order):
    shop.sell_anyway(5 + sold_ahead)
    shop.place(shop.units(2), allow_short=True)
    figures = "purchases cost_of_sales surpluses revaluations closing"
    before = shop.books(figures)
    if has_purchase_order:
        shop.buy(24, 7).post("corrections", shop.units(24))
    else:
        assert shop.undo(shop.batch("adjustments", delta=24, reason="RECEIVED", unit_cost=7)) is None
    assert (shop.state(), shop.books(figures)) == ((0, 0, 0, sold_ahead + 2), before)
    shop.change(40, unit_cost=4)
    assert shop.state() == (40 - sold_ahead, 2, 38 - sold_ahead, 0)


def test_a_delivery_whose_units_were_sold_afterwards_is_not_undone(shop):
    shop.sell_anyway(6)
    batch = shop.batch("adjustments", delta=10, reason="RECEIVED")
    shop.sell(shop.units(1))
    assert (shop.undo(batch)["code"], shop.state()) == ("STOCK_SHORT", (8, 0, 8, 0))


@pytest.mark.quick
def test_the_oldest_orders_are_served_first_also_after_an_edit(shop):
    first = shop.place(shop.units(8), allow_short=True)
    second, third = shop.paid_order(4, allow_short=True), shop.paid_order(1, allow_short=True)
    shop.on(first, "items", "PUT", items=[shop.units(7)])
    shop.change(4)
    assert [shop.lacks(one) for one in (first, second, third)] == [0, 2, 1]
    assert [one["waiting"] for one in shop.get("/orders?limit=3")["orders"]] == [True, True, False]
    shop.on(first, verb="DELETE")
    assert (shop.lacks(second), shop.lacks(third), shop.state()) == (0, 0, (9, 5, 4, 0))


def test_only_the_ready_units_of_a_waiting_order_are_handed_over_without_the_flag(shop):
    order = shop.paid_order(9, allow_short=True)
    [line] = shop.on(order, "fulfilment", status=409)["lines"]
    assert pick(line, "requested available") == (9, 5)
    shop.on(order, "fulfilment", items=[shop.units(6)], status=409)
    shop.on(order, "fulfilment", items=[shop.units(5)])
    shop.on(order, "fulfilment", items=[shop.units(1)], allow_short=True)
    assert shop.on(order, "fulfilment", allow_short=True)["status"] == "FULFILLED"
    assert pick(shop.stock(shop.units(1)), "quantity short sold_ahead") == (0, 4, 4)


def test_a_reorder_suggestion_adds_the_shortage(shop):
    shop.call("PATCH", f"/products/{shop.product_id}", reorder_points={"main": 2}, reorder_targets={"main": 12})
    shop.sell_anyway(11)
    [newest] = shop.get("/reorder-suggestions?limit=1")["suggestions"]
    assert pick(newest, "product_id available short quantity") == (shop.product_id, 0, 6, 18)


def test_the_flag_needs_the_right_to_adjust_stock(shop, monkeypatch):
    limit_caller(monkeypatch, "main", role="clerk")
    monkeypatch.setattr(access, "may", lambda operation: operation != "adjust_stock")
    assert "adjust_stock" in shop.sell_anyway(8, status=403)["detail"]
    shop.sell(shop.units(1))


@pytest.fixture
def plant_sold_ahead(shop, database, settings):
    def plant(units):
        head = f"product_id = {shop.product_id} AND kind = 0 AND sequence = 0 AND operation_id = {UUID(int=0)}"
        table = f"{settings.cassandra_keyspace}.stocks"
        database.raw.execute(f"UPDATE {table} SET sold_ahead = ({units}, {4 * units}.00) WHERE {head} IF EXISTS")

    yield plant
    shop.count(0)


def test_the_audit_finds_a_shortage_that_the_movements_do_not_explain(shop, plant_sold_ahead):
    shop.sell_anyway(8)
    plant_sold_ahead(2)
    assert Code.SHORTAGE_WRONG in shop.audit()
    plant_sold_ahead(3)


def test_the_audit_excuses_an_older_debt_only_up_to_the_units_that_were_found(shop, plant_sold_ahead):
    shop.change(3, "FOUND")
    with upgraded_at(clocks.now(), past_upgrades.TO_1_4):
        plant_sold_ahead(3)
        assert shop.audit() == []
        plant_sold_ahead(4)
        assert shop.audit() == [Code.SHORTAGE_WRONG]


def test_the_audit_finds_a_short_stock_that_offers_units(shop, monkeypatch):
    shop.sell_anyway(8)
    monkeypatch.setattr(rules, "_settle_sold_ahead", lambda decision: decision)
    shop.change(1)
    assert shop.audit() == [Code.SHORTAGE_WRONG]
    shop.count(0)
