"""A late cost follows its goods, a mistaken surplus is reversed, and the audit reports any other remainder."""

from datetime import timedelta
from decimal import Decimal
from functools import partial
from unittest.mock import Mock, patch
from uuid import UUID, uuid4

import pytest

from store_manager import clocks
from store_manager.dao import consignments as consignment_rows
from store_manager.maintenance.audit.findings import Code, GracePeriod
from store_manager.maintenance.audit.stock_books import StockBooksCheck
from store_manager.models.stocks import StockPlace
from store_manager.services.purchasing import settling
from store_manager.services.recovery import recovery
from store_manager.services.reports.roll_forward import FIGURES
from store_manager.services.stock import balances, consignment_moves, cost_adjustments, flows, replay_windows
from store_manager.services.stock.cost_replay import Window
from store_manager.services.stock.flows import Flow
from store_manager.services.stock.lots import Lot
from store_manager.services.stock.operations import Undo
from store_manager.services.system import past_upgrades
from tests.support.crashes import CrashError
from tests.support.shop.locations import chain_of_shops
from tests.support.shop.purchasing import held, item, new_goods, purchase, transfer
from tests.support.shop.sale_items import pick
from tests.support.stories import Shop
from tests.support.upgrades import upgraded_at

NO_GRACE = timedelta(seconds=-1)


@pytest.fixture(scope="module", autouse=True)
def _chain(database):  # noqa: ARG001
    with chain_of_shops():
        yield


@pytest.fixture
def shop(app):
    return Shop(app)


def sell_ahead(shop, quantity):
    shop.sell(shop.units(quantity), sold_at=f"{clocks.now().isoformat(timespec='milliseconds')}Z")


def audit(shop):
    return StockBooksCheck(GracePeriod(NO_GRACE)).inspect(UUID(shop.product_id))


def books(shop, *documents, since_days=30):
    """Return the figures of the roll-forward that are not zero, once they add up and the audit agrees."""
    since = clocks.now() - timedelta(days=since_days)
    report = shop.get(f"/stocks/reports/roll-forward?from={since:%F}&location=all&product_id={shop.product_id}")
    assert sum(Decimal(report[name]) for name in FIGURES[:-1]) == Decimal(report["closing"])
    assert [*audit(shop), *(finding for one in documents for finding in one.audit(NO_GRACE))] == []
    return {name: Decimal(report[name]) for name in FIGURES if Decimal(report[name])}


@pytest.mark.parametrize(("came", "at_north"), [(0, "20.00"), (1, "200.00")])
def test_a_corrected_arrival_reaches_the_other_shop(shop, came, at_north):
    shop.buy(10, 4)
    order = shop.buy(10, 400)
    transfer(shop, shop.units(5)).sent().post("arrivals", shop.units(5))
    order.post("corrections", shop.units(10 - came))
    assert held(shop.product_id, "north") == (5, at_north)
    assert books(shop, order) == dict.fromkeys(("purchases", "closing"), 40 + 400 * came)


def test_freight_reaches_goods_in_transit_and_lost_ones_on_its_own_day(shop, travel):
    order = shop.buy(10, 4)
    on_its_way, lost = transfer(shop, shop.units(6)).sent(), transfer(shop, shop.units(4)).sent()
    on_its_way.post("arrivals", shop.units(2))
    lost.post("closing")
    travel.by(days=3)
    order.post("freight", freight=20)
    assert pick(on_its_way.read()["items"][0], "sent_value in_transit_value") == ("36.00", "24.00")
    assert books(shop, since_days=1) == {"opening": 24, "purchases": 20, "losses": -8, "closing": 36}
    on_its_way.post("arrivals", shop.units(4))
    lost.post("arrivals", shop.units(4))
    assert held(shop.product_id, "north") == (10, "60.00")
    assert books(shop, order, on_its_way, lost) == {"purchases": 60, "closing": 60}


def test_a_retry_finishes_freight_that_died_while_it_reached_goods_in_transit(shop, client):
    order = shop.buy(10, 4)
    on_its_way = transfer(shop, shop.units(6)).sent()
    request = {"path": f"{order.url}/freight", "json": {"freight": 20}, "headers": {"Idempotency-Key": str(uuid4())}}
    with patch.object(consignment_rows, "mark_settled", side_effect=CrashError):
        assert client.post(**request).status_code == 500
    assert client.post(**request).status_code == 201
    assert on_its_way.read()["items"][0]["in_transit_value"] == "36.00"
    assert books(shop, order, on_its_way) == {"purchases": 60, "closing": 60}


def test_a_replay_that_changes_a_dispatch_of_the_other_shop_changes_its_arrival_too(shop, travel):
    at_north = shop.buy(10, 4, location="north")
    transfer(shop, shop.units(5), source="north", to="main").sent().post("arrivals", shop.units(5))
    travel.by(seconds=1)
    at_main = shop.buy(10, 4)
    with patch.object(cost_adjustments, "propagate"):  # another server is still at it
        at_north.post("freight", freight=20)
    at_main.post("freight", freight=1)
    assert [held(shop.product_id, name) for name in ("main", "north")] == [(15, "71.00"), (5, "30.00")]
    assert books(shop, at_north, at_main) == {"purchases": 101, "closing": 101}


def test_freight_reaches_goods_that_a_server_with_a_slow_clock_has_sent(shop, travel):
    order = shop.buy(10, 4)
    with travel.by(minutes=-1):
        transfer(shop, shop.units(5)).sent().post("arrivals", shop.units(5))
    order.post("freight", freight=20)
    assert [held(shop.product_id, name) for name in ("main", "north")] == [(5, "30.00")] * 2


def test_freight_that_is_always_billed_after_the_next_delivery_reads_only_its_own_time(shop, travel, monkeypatch):
    monkeypatch.setattr(replay_windows, "MAX_MOVEMENTS", 12)
    first = order = shop.buy(10, 4)
    for _ in range(4):
        travel.by(hours=1)
        shop.sell(shop.units(10))
        travel.by(hours=1)
        earlier, order = order, shop.buy(10, 4)
        earlier.post("freight", freight=20)
    expected = {"purchases": 280, "cost_of_sales": -240, "closing": 40}
    assert books(shop) == expected
    for step, body in (
        ("freight", {"freight": 1}),
        ("costs", {"freight": 1}),
        ("corrections", {"items": [shop.units(1)]}),
    ):
        assert first.post(step, **body, status=409)["code"] == "TOO_LATE_TO_CORRECT"
    assert books(shop, first) == expected


def test_a_cost_and_late_freight_are_corrected_also_for_goods_that_went_back(shop):
    order = shop.buy(10, 400)
    sale = shop.sell(shop.units(2))
    order.post("returns", shop.units(2))
    order.post("freight", freight=80)
    order.post("costs", shop.cost(4))
    body = order.post("costs", freight=8)
    assert pick(body["items"][0], "arrived_value returned_value") == ("48.00", "8.00")
    assert order.post("costs", shop.cost(4), freight=8) == body
    shop.on(sale, "returns", items=[shop.units(1)])
    expected = {"purchases": 48, "supplier_returns": -8, "cost_of_sales": Decimal("-4.80"), "closing": Decimal("35.20")}
    assert books(shop, order) == expected
    assert purchase(shop, shop.units(1), supplier_id=body["supplier_id"]).draft["items"][0]["unit_cost"] == "4.00"


def test_the_products_of_an_arrival_share_its_freight_by_their_right_costs(shop):
    other = new_goods(cost=None)
    order = purchase(shop, shop.units(20, unit_cost=400), item(other, 10, unit_cost=4)).sent()
    assert order.post("costs", shop.cost(4), status=409)["code"] == "CONSIGNMENT_STATE_CONFLICT"
    order.post("arrivals", shop.units(10), item(other, 10), freight=10)
    order.post("arrivals", shop.units(10), freight=1)
    for body, param in (({"note": "Typo"}, "items"), ({"freight": 1}, "step"), ({"freight": 1, "step": 1}, "step")):
        assert order.post("costs", **body, status=400)["errors"][0]["param"] == param
    order.post("costs", shop.cost(4), step=2)
    assert (held(shop.product_id), held(other)) == ((20, "4046.00"), (10, "45.00"))
    order.post("costs", shop.cost(5), step=3)
    order.post("corrections", shop.units(15))
    assert books(shop, order) == {"purchases": 25, "closing": 25}


def test_a_late_cost_reaches_missing_units_but_no_delivery_that_cost_the_same(shop):
    order = shop.buy(10, 4)
    shop.count(4)
    shop.count(8)
    shop.adjust(shop.units(1), 8, unit_cost=4)
    order.post("freight", freight=10)
    shop.count(18)
    assert books(shop, order) == {"purchases": 82, "closing": 82}


def test_a_revaluation_by_hand_absorbs_a_correction(shop, travel):
    travel.by(hours=1)
    shop.buy(10, 4)
    order = shop.buy(10, 400)
    shop.revalue(shop.units(1), 4)
    order.post("corrections", shop.units(10))
    assert books(shop, order) == {"purchases": 40, "closing": 40}


def test_a_delivery_without_an_order_gets_its_right_cost_and_an_empty_stock_remembers_it(shop):
    place = StockPlace(UUID(shop.product_id))
    delivery = balances.find_last_movement(place, UUID(shop.adjust(shop.units(1), 10, unit_cost=400)["movement_id"]))
    shop.sell(shop.units(10))
    assert [cost_adjustments.correct_delivery(place, delivery, Decimal("40.00")) for _ in range(2)] == [True, False]
    assert books(shop) == {"purchases": 40, "cost_of_sales": -40}
    assert shop.count(1)["value"] == "4.00"


def test_a_product_that_was_sold_before_its_first_delivery_gets_that_cost(shop):
    sell_ahead(shop, 3)
    order = shop.buy(10, 4)
    order.post("freight", freight=10)
    assert books(shop, order) == {"purchases": 50, "cost_of_sales": -15, "closing": 35}


@pytest.mark.parametrize(
    ("came", "unit_cost", "freight", "average"), [(3, 4, 0, "4.00"), (5, 40, 0, "40.00"), (3, 10, 3, "11.00")]
)
def test_a_stock_that_was_sold_ahead_and_is_empty_remembers_its_deliverys_cost(shop, came, unit_cost, freight, average):
    shop.buy(1, 10)
    shop.sell(shop.units(1))
    sell_ahead(shop, 3)
    order = shop.buy(came, unit_cost)
    if came > 3:
        shop.sell(shop.units(came - 3))
    if freight:
        order.post("freight", freight=freight)
    assert shop.count(1)["value"] == average
    assert books(shop, order)["closing"] == Decimal(average)


def test_two_deliveries_share_what_two_sales_took_ahead(shop):
    shop.buy(1, 4)
    shop.sell(shop.units(1))
    sell_ahead(shop, 3)
    sell_ahead(shop, 3)
    with patch.object(cost_adjustments, "propagate"):  # one replay then meets both deliveries
        shop.buy(2, 10)
    order = shop.buy(8, 10)
    assert books(shop, order) == {"purchases": 104, "cost_of_sales": -64, "closing": 40}


def test_a_delivery_leaves_its_sales_alone_if_other_shops_have_moved_too_much_since(shop, monkeypatch):
    monkeypatch.setattr(replay_windows, "MAX_MOVEMENTS", 8)
    shop.buy(1, 4)
    shop.sell(shop.units(1))
    sell_ahead(shop, 3)
    for _ in range(8):
        shop.count(0, "north")
    order = shop.buy(10, 7)
    assert books(shop, order) == {"purchases": 74, "cost_of_sales": -16, "revaluations": -9, "closing": 49}
    order.post("freight", freight=10)
    assert books(shop, order) == {"purchases": 84, "cost_of_sales": -16, "revaluations": -12, "closing": 56}


def test_the_audit_finds_and_finishes_a_delivery_whose_cost_has_not_reached_its_sales(shop, travel):
    travel.by(hours=1)
    shop.buy(1, 4)
    shop.sell(shop.units(1))
    sell_ahead(shop, 3)
    with patch.object(cost_adjustments, "propagate"):
        order = shop.buy(10, 7)
    [finding] = audit(shop)
    assert finding.code is Code.VALUE_UNEXPLAINED
    finding.repair()
    assert books(shop, order) == {"purchases": 74, "cost_of_sales": -25, "closing": 49}


def test_the_audit_finds_a_replay_that_calls_a_cost_a_revaluation(shop, travel, monkeypatch):
    def list_wrongly(window, list_rightly=Window.list_cost_adjustments):
        found = list_rightly(window) if window.stock.version < 5 else []
        return [one._replace(flow="revaluations") if one.flow == "damaged" else one for one in found]

    travel.by(hours=1)
    order = shop.buy(10, 4)
    shop.adjust(shop.units(1), -3, reason="DAMAGED")
    shop.adjust(shop.units(1), 1, unit_cost=9)
    with monkeypatch.context() as planted:
        planted.setattr(Window, "list_cost_adjustments", list_wrongly)
        order.post("freight", freight=20)
    [finding] = audit(shop)
    assert (finding.code, "revalued -6.00 without a cause" in finding.what) == (Code.VALUE_UNEXPLAINED, True)
    finding.repair()
    assert books(shop, order) == {"purchases": 69, "losses": -18, "closing": 51}


def test_the_audit_accepts_a_first_value_that_an_undo_has_moved_to_the_next_delivery(shop, travel):
    travel.by(hours=1)
    shop.count(6)
    mistake, order = shop.buy(4, 400), shop.buy(5, 4)
    mistake.post("corrections", shop.units(4))
    assert books(shop, order) == {"purchases": 20, "initial_stock": 24, "closing": 44}


@pytest.mark.parametrize(
    ("counts", "surpluses", "losses"),
    [((100, 10), 0, 0), ((100, 50, 7), 0, -12), ((12, 12, 10), 8, -8), ((4, 100, 10), 0, 0)],
)
def test_a_surplus_is_reversed_until_a_count_confirms_it(shop, counts, surpluses, losses):
    shop.buy(10, 4)
    for units in counts:
        shop.count(units)
    found = books(shop)
    assert (found.get("surpluses", 0), found.get("losses", 0)) == (surpluses, losses)


def test_a_first_count_is_no_surplus_to_reverse_and_an_undo_brings_a_reversed_one_back(shop, travel):
    shop.count(10)
    shop.revalue(shop.units(1), 4)
    travel.by(days=8)
    shop.count(9)
    shop.adjust(shop.units(1), 91, reason="FOUND")
    line = {"product_id": shop.product_id, "delta": -91, "reason": "CORRECTION"}
    batch = shop.call("POST", "/batches/adjustments", lines=[line], status=207)
    assert books(shop) == {"losses": -4, "initial_stock": 40, "closing": 36}
    shop.call("DELETE", f"/batches/{batch['batch_id']}", status=207)
    assert books(shop) == {"surpluses": 360, "initial_stock": 40, "closing": 400}


@pytest.mark.parametrize("stops_at", ["propagate", "_correct_documents"])
def test_the_audit_finds_and_finishes_a_late_cost_that_has_not_arrived(shop, travel, stops_at):
    travel.by(hours=1)
    order = shop.buy(10, 4)
    transfer(shop, shop.units(5)).sent()
    with patch.object(cost_adjustments, stops_at, return_value=False):
        order.post("freight", freight=20)
    [finding] = audit(shop)
    assert finding.code is Code.VALUE_UNEXPLAINED
    finding.repair()
    assert books(shop, order) == {"purchases": 60, "closing": 60}


def test_what_version_1_2_has_booked_passes_the_audit_and_a_later_replay(shop, monkeypatch):
    """That version has no `late_costs`. Its undo itself books what the sales have cost too much."""
    order, mistake = shop.buy(10, 4), shop.buy(10, 400)
    shop.sell(shop.units(5))
    undo = Undo({Flow.PURCHASES: Lot(-10, Decimal(-4000)), Flow.COST_OF_SALES: Lot(0, Decimal(990))}, Decimal("20.00"))
    with monkeypatch.context() as older:
        older.setattr(consignment_moves, "Operation", partial(consignment_moves.Operation, undo=undo))
        older.setattr(cost_adjustments, "_correct_stocks", lambda *_: False)
        mistake.post("corrections", shop.units(10))
    with monkeypatch.context() as older:
        older.setattr(settling, "_list_cost_adjustments", lambda *_: ())
        order.post("freight", freight=10)
    assert not any(one.late_costs for one in balances.read_back(balances.get(UUID(shop.product_id)), since=None))
    with upgraded_at(clocks.now(), past_upgrades.TO_1_3):
        assert books(shop, order) == {"purchases": 50, "cost_of_sales": -20, "revaluations": -5, "closing": 25}
        order.post("costs", shop.cost(5))
        assert books(shop, order) == {"purchases": 60, "cost_of_sales": -25, "revaluations": -5, "closing": 30}


def test_the_audit_accepts_an_undo_that_leaves_sold_goods_without_a_value_again(shop):
    shop.count(6)
    line = {"product_id": shop.product_id, "delta": 4, "reason": "RECEIVED", "unit_cost": 400}
    batch = shop.call("POST", "/batches/adjustments", lines=[line], status=207)
    shop.sell(shop.units(3))
    shop.call("DELETE", f"/batches/{batch['batch_id']}", status=207)
    assert (held(shop.product_id), audit(shop)) == ((3, None), [])


def test_the_stored_margins_follow_a_cost_back_to_its_first_value(shop, travel):
    day, order = clocks.now().date(), shop.buy(10, 4)
    shop.sell(shop.units(6))
    costs = []
    for unit_cost in (5, 4):
        travel.by(days=2)
        order.post("costs", shop.cost(unit_cost))
        travel.by(hours=1)
        lines = shop.get(f"/orders/reports/margins?from={day - timedelta(1)}&to={day + timedelta(1)}")["margins"]
        costs += [line["cost"] for line in lines if line["name"] == shop.name]
    assert costs == ["30.00", "24.00"]


def test_freight_is_booked_in_time_and_recovery_takes_it_to_the_sales_of_the_last_lines(shop):
    other = new_goods(cost=None)
    order = purchase(shop, item(other, 10, unit_cost=4), shop.units(10, unit_cost=4)).sent()
    order.post("arrivals", item(other, 10), shop.units(10))
    shop.sell(item(other, 6), shop.units(6))
    with patch.object(consignment_moves, "context", Mock(require_time=iter([10, 9, 4]).__next__)):
        assert order.post("freight", freight=40)["settled"]
    assert [one.code for one in audit(shop)] == [Code.VALUE_UNEXPLAINED]
    list(recovery.recover(recovery.Limits(pending=NO_GRACE, unpaid=None)))
    assert books(shop, order) == {"purchases": 60, "cost_of_sales": -36, "closing": 24}


def test_the_audit_does_not_ask_older_sales_for_a_cost_that_older_servers_never_gave_them(shop, travel, monkeypatch):
    with monkeypatch.context() as older:
        older.setattr(flows, "needs_replay", lambda _: False)
        shop.buy(1, 4)
        sell_ahead(shop, 3)
        shop.buy(2, 7)
    with upgraded_at(clocks.now(), past_upgrades.TO_1_3):
        travel.by(hours=1)
        order, waiting = shop.buy(10, 4), shop.place(shop.units(2))
        shop.on(waiting, "payment", method="CARD")
        shop.on(waiting, "fulfilment", items=[shop.units(1)])
        order.post("freight", freight=20)
        assert audit(shop) == []


def test_freight_passes_through_a_shop_that_has_sent_its_goods_on(shop):
    order = shop.buy(10, 4)
    transfer(shop, shop.units(5)).sent().post("arrivals", shop.units(5))
    onward = transfer(shop, shop.units(5), source="north", to="south").sent()
    order.post("freight", freight=20)
    assert onward.read()["items"][0]["in_transit_value"] == "30.00"
    assert books(shop, order, onward) == {"purchases": 60, "closing": 60}
