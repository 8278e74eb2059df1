"""Value stays in the books where two features meet: counts, offline sales, undos, returns and retired products."""

from collections import Counter
from contextlib import contextmanager
from datetime import timedelta
from decimal import Decimal
from unittest.mock import patch
from uuid import UUID

import pytest

from store_manager import clocks
from store_manager.dao import orders as order_rows
from store_manager.dao import stocks as stock_rows
from store_manager.errors import OutcomeUnknown
from store_manager.maintenance.audit.findings import GracePeriod
from store_manager.maintenance.audit.stocks import StockCheck
from store_manager.models.orders import FULFILMENT
from store_manager.services.indexes.sales_totals import EPOCH
from store_manager.services.orders import stock_replay
from store_manager.services.recovery import recovery
from store_manager.services.reports import stock_scans
from store_manager.services.stock import balances, flows, group_commit
from store_manager.services.system import past_upgrades
from tests.support.shop import shops
from tests.support.shop.sale_items import new_item, one, pick
from tests.support.shop.stock_api import Stockroom
from tests.support.upgrades import upgraded_at
from tests.support.waiting import until

pytestmark = pytest.mark.usefixtures("database")


class Shop(Stockroom):
    def stocked(self, units=10, unit_cost=4, **values):
        item = new_item(on_hand=None, name=shops.new_key(), **values)
        self.adjust(item, units, unit_cost=unit_cost)
        return item

    def count(self, item, quantity, location="main", **options):
        return self.call("PUT", f"/stocks/{item['product_id']}?location={location}", quantity=quantity, **options)

    def worth(self, item):
        return pick(self.stock(item), "quantity value")

    def report(self, name, item, names, query=""):
        page = self.call("GET", f"/stocks/reports/{name}?product_id={item['product_id']}{query}")
        return [pick(line, names) for line in page.get("stocks", page.get("write_offs"))]

    def margin(self, item):
        name = self.call("GET", f"/products/{item['product_id']}")["name"]
        lines = self.call("GET", "/orders/reports/margins")["margins"]
        return next((pick(line, "cost written_off") for line in lines if line["name"] == name), None)

    def deliver_in_batch(self, item, *unit_costs, units=10):
        line = {"product_id": item["product_id"], "delta": units, "reason": "RECEIVED"}
        return self.call(
            "POST", "/batches/adjustments", lines=[line | {"unit_cost": one} for one in unit_costs], status=207
        )

    def undo(self, batch):
        lines = self.call("DELETE", f"/batches/{batch['batch_id']}", status=207)["lines"]
        return [line["problem"] for line in lines if line["problem"]]

    def order(self, item, units=10, unit_cost=4):
        supplier = self.call("POST", "/suppliers", name=shops.new_key())
        items = [one(item, quantity=units, unit_cost=unit_cost)]
        order = self.call("POST", "/purchase-orders", supplier_id=supplier["supplier_id"], items=items)
        url = f"/purchase-orders/{order['purchase_order_id']}"
        self.call("POST", f"{url}/dispatch")
        return url

    def take_back_without_order(self, item, **more):
        return self.call("POST", "/returns", items=[one(item, **more)], method="CARD")


@pytest.fixture
def api(app):
    return Shop(app)


def note_moment():
    """Return a moment after every change so far, and before the next one."""
    moment = clocks.now()
    until(lambda: clocks.now() > moment)
    return f"{moment.isoformat(timespec='milliseconds')}Z"


def interrupt_undo(api, batch, dao, write):
    """Let a write of an undo get lost, and run recovery. Return the arguments of that write."""
    with patch.object(dao, write, side_effect=OutcomeUnknown("The database did not respond.")) as lost:
        assert api.undo(batch)
    note_moment()
    assert all(one.finished for one in recovery.recover(recovery.limits_of(0, 0)))
    return lost.call_args.args


def books_of(item):
    """Return the known amounts of the main stock that are not zero, once the audit has found nothing."""
    stock, sums = balances.get(UUID(item["product_id"])), Counter()
    assert StockCheck(GracePeriod(timedelta(0))).inspect(stock.stock_id) == []
    for _, parts in flows.split_since(stock_scans.walk_back(stock), EPOCH):
        for flow, part in parts.items():
            sums[flow.amount] += part.value or 0
    assert sums.total() == (stock.value or 0)
    return {name: value for name, value in sums.items() if value}


@pytest.mark.parametrize("cost", [None, Decimal(1)])
@pytest.mark.parametrize("mistake", [0, 10])
def test_a_count_by_mistake_leaves_no_trace_once_it_is_corrected(api, cost, mistake):
    item = api.stocked(100, cost=cost)
    api.count(item, mistake)
    assert api.count(item, 100)["value"] == "400.00"
    assert (api.report("write-offs", item, "value"), books_of(item)) == ([], {"purchases": 400})


@pytest.mark.usefixtures("chain")
def test_an_empty_or_new_stock_takes_the_last_average(api):
    item = api.stocked(1000, "0.0041", cost=Decimal(1))
    assert api.count(item, 100, "north")["value"] == "0.41"
    api.sell(one(item, quantity=999))
    api.sell(one(item))  # worth 0.00
    assert api.undo(api.deliver_in_batch(item, 400)) == []
    assert api.adjust(item, 2000)["value_delta"] == "8.20"


def test_an_offline_sale_of_a_sold_out_product_has_a_cost_and_is_taken_off_the_next_delivery(api):
    item = api.stocked(2)
    api.sell(one(item, quantity=2))
    api.sell(one(item, quantity=3), sold_at=note_moment())
    assert api.margin(item) == ("20.00", "0.00")
    api.adjust(item, 2, unit_cost=5)
    assert api.worth(item) == (0, "0.00")
    [line] = api.deliver_in_batch(item, 5)["lines"]
    assert (line["to"], api.worth(item)) == ({"quantity": 9}, (9, "45.00"))
    assert books_of(item) == {"purchases": 68, "cost_of_sales": -23}


def test_what_was_sold_of_an_unbooked_order_is_not_on_the_shelf(api):
    item = new_item(on_hand=None, name=shops.new_key())
    url = api.order(item)
    api.sell(one(item, quantity=3), sold_at=note_moment())
    api.call("POST", f"{url}/arrivals", items=[one(item, quantity=10)])
    assert (api.worth(item), api.margin(item)) == ((7, "28.00"), ("12.00", "0.00"))
    assert books_of(item) == {"purchases": 40, "cost_of_sales": -12}


@pytest.mark.parametrize(("for_sale", "is_counted", "units"), [(True, False, 7), (True, True, 10), (False, False, 10)])
def test_only_units_found_for_a_sale_since_the_last_count_are_taken_off_a_delivery(api, for_sale, is_counted, units):
    item = new_item(on_hand=None)
    api.adjust(item, 3, reason="FOUND", for_sale=for_sale)
    api.sell(one(item, quantity=3))
    if is_counted:
        api.count(item, 0)
    api.adjust(item, 10)
    assert api.worth(item) == (units, None)


@pytest.mark.parametrize("cost", [None, Decimal(1)])
def test_a_return_without_a_receipt_reverses_what_the_stock_takes(api, cost):
    item = api.stocked(cost=cost)
    api.sell(one(item))
    assert api.take_back_without_order(item)["lines"][0]["unit_cost"] == "4.00"
    assert (api.margin(item), api.worth(item)) == (("0.00", "0.00"), (10, "40.00"))
    api.take_back_without_order(item, restock=False)
    assert (api.margin(item), api.worth(item)) == (("-4.00", "4.00"), (10, "40.00"))


def test_margins_and_stock_agree_to_the_cent_on_many_returns_without_a_receipt(api):
    item = api.stocked(3, "3.3333")
    for units in (1, 1, 7, 1):
        api.take_back_without_order(item, quantity=units)
    assert Decimal(api.margin(item)[0]) == -books_of(item)["cost_of_sales"]


def test_a_sale_that_arrives_after_the_count_takes_back_its_write_off(api):
    item, sold_at = api.stocked(), note_moment()
    api.count(item, 6)
    api.sell(one(item, quantity=3), sold_at=sold_at)
    assert api.report("write-offs", item, "missing missing_value value") == [(1, "4.00", "4.00")]
    assert books_of(item) == {"purchases": 40, "cost_of_sales": -12, "losses": -4}


def test_a_count_sets_units_that_were_sold_beyond_the_stock_against_the_missing_ones(api):
    item = api.stocked()
    api.count(item, 0)
    api.sell(one(item, quantity=3), sold_at=note_moment())
    api.count(item, 7)
    assert books_of(item) == {"purchases": 40, "cost_of_sales": -12}


def test_lost_units_turn_up_at_their_value_and_on_their_own_day_but_damaged_ones_do_not(api, travel):
    item = api.stocked()
    api.adjust(item, -1, reason="DAMAGED")
    api.adjust(item, -2, reason="LOST")
    api.revalue(item, 1)
    travel.by(days=2)
    assert api.adjust(item, 3, reason="FOUND")["value_delta"] == "9.67"
    assert api.report("write-offs", item, "damaged lost missing value") == [(1, 0, 0, "4.00")]
    later = f"&from={clocks.now() - timedelta(days=1):%F}"
    assert api.report("write-offs", item, "quantity value", later) == [(-2, "-8.00")]


def test_the_sign_of_an_adjustment_must_agree_with_its_reason(api):
    item = api.stocked(50)
    wrong = [(-5, "RECEIVED"), (-5, "FOUND"), (-5, "RETURNED"), (5, "LOST"), (5, "DAMAGED")]
    for delta, reason in wrong:
        assert api.adjust(item, delta, reason=reason, status=400)["errors"][0]["param"] == "reason"
    lines = [{"product_id": item["product_id"], "delta": delta, "reason": reason} for delta, reason in wrong]
    assert all(line["problem"] for line in api.call("POST", "/batches/adjustments", lines=lines, status=207)["lines"])
    api.adjust(item, -5, reason="CORRECTION")
    assert api.report("write-offs", item, "corrected corrected_value value") == [(5, "20.00", "20.00")]


@pytest.mark.parametrize("sold", [0, 1])
def test_an_undo_takes_back_the_first_value_that_its_delivery_gave(api, sold):
    item = new_item(on_hand=10, name=shops.new_key())
    batch = api.deliver_in_batch(item, 400)
    if sold:
        api.sell(one(item))
    assert api.undo(batch) == []
    moment = note_moment()
    assert (api.worth(item), books_of(item)) == ((10 - sold, None), {})
    assert api.margin(item) == (("0.00", "0.00") if sold else None)
    api.revalue(item, 1)
    assert api.report("inventory", item, "value", f"&at={moment}") == [(None,)]
    assert api.margin(item) == (("1.00", "0.00") if sold else None)


def test_an_undo_corrects_the_cost_of_what_has_left_since(api):
    item = api.stocked()
    batch = api.deliver_in_batch(item, 400, 400)
    sale = api.sell(one(item, quantity=2))
    api.on(sale, "returns", items=[one(item)])
    order = api.place(one(item, quantity=2))
    api.on(order, "payment")
    api.on(order, "fulfilment", items=[one(item)])
    api.on(order, "fulfilment")
    api.adjust(item, -1, reason="DAMAGED")
    assert api.undo(batch) == []
    assert (api.worth(item), api.margin(item)) == ((6, "24.00"), ("12.00", "0.00"))
    assert api.report("write-offs", item, "damaged_value") == [("4.00",)]
    api.on(sale, "returns", items=[one(item)])
    assert books_of(item) == {"purchases": 40, "cost_of_sales": -8, "losses": -4}


def test_recovery_finishes_an_undo(api, travel):
    item = new_item(on_hand=None, name=shops.new_key())
    batch = api.deliver_in_batch(item, 400)
    api.sell(one(item))
    api.adjust(item, 10, unit_cost=4)
    interrupt_undo(api, batch, order_rows, "replace_stock_values")
    assert api.margin(item)[0] == "4.00"
    travel.by(minutes=5)  # the batch waits for late writes
    assert api.undo(batch) == []
    assert (api.worth(item), api.margin(item)) == ((9, "36.00"), ("4.00", "0.00"))
    assert books_of(item) == {"purchases": 40, "cost_of_sales": -4}


def test_an_undo_that_reaches_the_stock_after_recovery_changes_nothing(api):
    item = api.stocked()
    batch = api.deliver_in_batch(item, 400)
    api.sell(one(item))
    stock_rows.commit(*interrupt_undo(api, batch, stock_rows, "commit"))
    assert (api.worth(item), api.margin(item)[0]) == ((19, "3838.00"), "202.00")


@contextmanager
def storing_without(**columns):
    """Let new movements have these empty columns, as those of a version that lacks them."""
    build = group_commit._build_movement
    with pytest.MonkeyPatch.context() as older:
        older.setattr(group_commit, "_build_movement", lambda *given: build(*given).replace(**columns))
        yield


def test_a_persons_note_makes_no_undo_in_the_stock_or_in_its_ledger(api):
    item = api.stocked()
    with storing_without(is_undo=None):
        assert api.undo(api.deliver_in_batch(item, 4)) == []
    assert api.undo(api.deliver_in_batch(item, 4)) == []
    api.adjust(item, -1, reason="CORRECTION", note="Taken back: by the driver")
    stock = balances.get(UUID(item["product_id"]))
    stock_rows.copy_to_ledger(stock, stock_rows.list_unarchived(stock, limit=10))
    for read in (stock, stock.replace(drained=stock.version)):
        corrections = [row for row in stock_scans.walk_back(read) if row.delta < 0]
        assert [flows.is_undo(row) for row in corrections] == [False, True, True]
        assert [row.is_undo for row in corrections] == [False, True, None]


@pytest.mark.parametrize(
    ("unit_cost", "value", "books"), [(None, None, {}), (4, "36.00", {"purchases": 40, "cost_of_sales": -4})]
)
def test_the_undo_of_imported_purchase_orders_does_the_same(api, unit_cost, value, books):
    item, supplier = api.stocked(unit_cost=unit_cost), api.call("POST", "/suppliers", name=shops.new_key())["name"]
    items = [one(item, quantity=10, received=10, unit_cost=400)]
    lines = [{"number": shops.new_key(), "supplier": supplier, "items": items} for _ in range(2)]
    batch = api.call("POST", "/batches/purchases", lines=lines, status=207)
    api.sell(one(item))
    assert api.undo(batch) == []
    assert (api.worth(item), api.margin(item)[0]) == ((9, value), "4.00" if value else "0.00")
    assert books_of(item) == books


def test_an_undo_of_version_1_1_counts_against_its_original(api, travel):
    item = api.stocked()
    line = {"product_id": item["product_id"], "delta": -2, "reason": "LOST"}
    batches = [api.deliver_in_batch(item, 4), api.call("POST", "/batches/adjustments", lines=[line], status=207)]
    travel.by(days=2)
    with storing_without(is_undo=None, flows={}):
        assert [api.undo(batch) for batch in batches] == [[], []]
        api.count(item, 0)
        assert api.count(item, 10)["value"] == "40.00"
    with upgraded_at(clocks.now(), past_upgrades.TO_1_2):
        assert books_of(item) == {"purchases": 40, "losses": -40, "surpluses": 40}
        later = f"&from={clocks.now() - timedelta(days=1):%F}"
        assert api.report("write-offs", item, "lost missing corrected value", later) == [(-2, 10, 0, "32.00")]


def test_a_past_stock_does_not_follow_todays_product(api):
    valued, estimated = api.stocked(), new_item(on_hand=11)
    api.call("PATCH", f"/products/{estimated['product_id']}", cost=4)
    api.adjust(estimated, -1, reason="LOST")
    moment = note_moment()
    api.call("PATCH", f"/products/{valued['product_id']}", tracked=False)
    for cost in (5, 6):
        api.call("PATCH", f"/products/{estimated['product_id']}", cost=cost)
    assert [api.report("inventory", item, "value", f"&at={moment}") for item in (valued, estimated)] == [
        [("40.00",)]
    ] * 2
    assert api.report("write-offs", estimated, "value") == [("4.00",)]
    assert api.report("inventory", estimated, "value") == [("60.00",)]


@pytest.mark.parametrize(("verb", "body"), [("DELETE", None), ("PATCH", {"tracked": False})])
def test_what_is_left_of_a_retired_or_untracked_product_has_one_value_and_can_be_cleared(api, verb, body):
    category = shops.new_key()
    item = api.stocked(6, category=category)
    api.request(verb, f"/products/{item['product_id']}", body)
    for query in ("", f"?at={note_moment()}"):
        lines = api.call("GET", f"/stocks/reports/value{query}")["categories"]
        assert [line["at_cost"] for line in lines if line["category"] == category] == ["24.00"]
    api.adjust(item, 1, status=404)
    api.count(item, 7, status=404)
    api.count(item, 6)
    api.adjust(item, -2, reason="DAMAGED")
    api.count(item, 0)
    assert (api.report("inventory", item, "value"), api.report("write-offs", item, "value")) == ([], [("24.00",)])


def test_an_undo_corrects_a_restored_sale_that_has_no_value_yet(api):
    item = api.stocked()
    batch = api.deliver_in_batch(item, 400)
    assert order_rows.replace_stock_values(order_rows.find(UUID(api.sell(one(item))["order_id"])), {})
    assert api.undo(batch) == []
    assert (api.margin(item)[0], books_of(item)) == ("4.00", {"purchases": 40, "cost_of_sales": -4})


def test_a_restored_sale_keeps_the_cost_that_an_undo_corrects_at_the_same_time(api):
    corrected, restored = api.stocked(), api.stocked()
    batch = api.deliver_in_batch(corrected, 400)
    read_before_undo = order_rows.find(UUID(api.sell(one(corrected), one(restored))["order_id"]))
    assert api.undo(batch) == []
    taken = stock_replay.Taken(read_before_undo.head.order_id, FULFILMENT, UUID(restored["product_id"]), Decimal(3))
    stock_replay.store_values(read_before_undo, [taken])
    assert [api.margin(item)[0] for item in (corrected, restored)] == ["4.00", "3.00"]
