"""Value stays in the books where two features meet: counts, offline sales, undos, returns and retired products."""

from datetime import timedelta
from decimal import Decimal
from uuid import UUID

import pytest

from store_manager import clocks
from tests.support.shop import shops
from tests.support.shop.locations import chain_of_shops
from tests.support.shop.purchasing import item, transfer
from tests.support.stories import Shop, note_moment, own_sales_sums

pytestmark = pytest.mark.usefixtures("after_set_up")


@pytest.fixture(scope="module", autouse=True)
def _chain(database):  # noqa: ARG001
    with chain_of_shops():
        yield


@pytest.fixture
def shop(app, database):
    with own_sales_sums(database):
        yield Shop(app)


def receive(shop, units, unit_cost, location="main"):
    return shop.adjust(shop.units(1), units, location, unit_cost=unit_cost)


def read_inventory(shop, query=""):
    lines = shop.get(f"/stocks/reports/inventory?product_id={shop.product_id}{query}")["stocks"]
    return [line["value"] for line in lines]


# Counts


@pytest.mark.parametrize(("days_between", "value"), [(1, "5.50"), (0, "7.43")])
def test_the_last_unit_after_a_surplus_and_a_dear_delivery_has_the_average_cost(shop, travel, days_between, value):
    receive(shop, 2, 1)
    travel.by(days=days_between)
    shop.count(5)
    travel.by(days=days_between)
    receive(shop, 5, 10)
    shop.sell(shop.units(6))
    assert shop.count(1)["value"] == value
    assert shop.read_figures()["closing"] == Decimal(value)


def test_a_return_without_an_order_does_not_hide_what_a_count_has_missed(shop):
    receive(shop, 20, 10)
    shop.count(14)
    shop.call("POST", f"/stocks/{shop.product_id}/adjustments", delta=6, reason="RETURNED")
    assert shop.read_figures() == {"purchases": 200, "losses": -60, "surpluses": 60, "closing": 200}


@pytest.mark.parametrize("typed", [(0,), (400,), (4, 0, 400)])
def test_a_count_by_mistake_leaves_no_trace_if_it_is_corrected_on_its_day(shop, typed):
    receive(shop, 100, 4)
    for quantity in typed:
        shop.count(quantity)
    assert shop.count(100)["value"] == "400.00"
    assert (shop.read_write_offs("value"), shop.read_figures()) == ([], {"purchases": 400, "closing": 400})


def test_on_a_later_day_only_an_undo_cancels_a_count(shop, travel):
    receive(shop, 10, 4)
    mistake = shop.batch("counts", quantity=4)
    travel.by(days=1)
    assert shop.undo(mistake) is None
    assert shop.read_figures() == {"purchases": 40, "closing": 40}
    shop.count(4)
    travel.by(days=1)
    shop.count(10)
    assert shop.read_figures() == {"purchases": 40, "losses": -24, "surpluses": 24, "closing": 40}


def test_lost_units_turn_up_on_their_day_but_damaged_ones_do_not(shop):
    receive(shop, 10, 4)
    shop.adjust(shop.units(1), -1, reason="DAMAGED")
    shop.adjust(shop.units(1), -2, reason="LOST")
    assert shop.adjust(shop.units(1), 3, reason="FOUND")["value_delta"] == "12.00"
    assert shop.read_write_offs("damaged lost missing value") == [(1, 0, 0, "4.00")]
    assert shop.read_figures() == {"purchases": 40, "losses": -4, "surpluses": 4, "closing": 40}


@pytest.mark.parametrize("counts", [1, 2])
def test_a_count_stands_without_a_loss_when_an_arrival_of_an_earlier_day_never_came(shop, travel, counts):
    receive(shop, 5, 4)
    order = shop.buy(10, 400)
    for _ in range(counts):
        travel.by(days=1)
        shop.count(5)
    order.post("corrections", shop.units(10))
    assert (shop.worth(), shop.read_figures(order)) == ((5, "20.00"), {"purchases": 20, "closing": 20})


def test_an_empty_or_new_stock_has_the_cost_of_the_chain(shop):
    receive(shop, 1000, "0.0041")
    assert shop.count(100, "north")["value"] == "0.41"
    shop.sell(shop.units(1000))
    assert shop.adjust(shop.units(1), 2000)["value_delta"] == "8.20"


def test_the_sign_of_an_adjustment_must_agree_with_its_reason(shop):
    receive(shop, 50, 4)
    for delta, reason in [(-5, "RECEIVED"), (-5, "FOUND"), (-5, "RETURNED"), (5, "LOST"), (5, "DAMAGED")]:
        assert shop.adjust(shop.units(1), delta, reason=reason, status=400)["errors"][0]["param"] == "reason"
        assert shop.batch("adjustments", delta=delta, reason=reason)["lines"][0]["problem"]
    shop.adjust(shop.units(1), -5, reason="CORRECTION", note="Taken back: by the driver")  # an undo has such a note
    assert shop.read_write_offs("corrected corrected_value value") == [(5, "20.00", "20.00")]


# Offline sales


def test_an_offline_sale_has_the_cost_of_its_own_day(shop, travel):
    receive(shop, 2, 1)
    sold_at = note_moment()
    travel.by(days=1)
    receive(shop, 8, 10)
    assert shop.worth() == (10, "82.00")
    shop.sell(shop.units(2), sold_at=sold_at)
    assert (shop.worth(), shop.read_margin()) == ((8, "80.00"), ("2.00",))
    assert shop.read_figures() == {"purchases": 82, "cost_of_sales": -2, "closing": 80}


def test_goods_that_were_sold_ahead_are_owed_until_their_delivery_brings_its_price(shop, travel):
    receive(shop, 2, 4)
    shop.sell(shop.units(5), sold_at=note_moment())
    assert (shop.worth(), shop.read_margin()) == ((0, "0.00"), ("20.00",))
    travel.by(days=1)
    [line] = shop.batch("adjustments", delta=10, reason="RECEIVED", unit_cost=5)["lines"]
    assert (line["to"], shop.worth()) == ({"quantity": 7}, (7, "35.00"))
    assert shop.read_figures() == {"purchases": 58, "cost_of_sales": -23, "closing": 35}


@pytest.mark.parametrize(("for_sale", "is_counted", "units"), [(True, False, 7), (True, True, 10), (False, False, 10)])
def test_only_units_found_for_a_sale_since_the_last_count_are_taken_off_a_delivery(shop, for_sale, is_counted, units):
    shop.adjust(shop.units(1), 3, reason="FOUND", for_sale=for_sale)
    shop.sell(shop.units(3))
    if is_counted:
        shop.count(0)
    receive(shop, 10, 4)
    assert (shop.worth(), shop.read_figures()["closing"]) == ((units, f"{4 * units}.00"), 4 * units)


def test_a_sale_that_arrives_after_the_count_takes_back_its_write_off(shop, travel):
    receive(shop, 10, 4)
    sold_at = note_moment()
    travel.by(days=1)
    shop.count(6)
    travel.by(days=1)
    shop.sell(shop.units(3), sold_at=sold_at)
    assert shop.read_write_offs("missing missing_value value") == [(1, "4.00", "4.00")]
    assert shop.read_figures() == {"purchases": 40, "cost_of_sales": -12, "losses": -4, "closing": 24}


def test_a_count_sets_units_that_were_sold_beyond_the_stock_against_the_missing_ones(shop):
    receive(shop, 10, 4)
    shop.count(0)
    shop.sell(shop.units(3), sold_at=note_moment())
    shop.count(7)
    assert shop.read_figures() == {"purchases": 40, "cost_of_sales": -12, "closing": 28}


# The first cost


def test_a_branchs_first_delivery_gives_the_chains_initial_stock_its_cost(shop, travel):
    shop.count(10)
    transfer(shop, shop.units(5)).sent().post("arrivals", shop.units(5))
    assert shop.worth() == (5, None)
    travel.by(days=1)
    receive(shop, 5, 4, "north")
    assert (shop.worth(), shop.worth("north")) == ((5, "20.00"), (10, "40.00"))
    assert shop.read_figures() == {"initial_stock": 40, "purchases": 20, "closing": 60}


def test_the_undo_of_the_only_cost_leaves_no_value_at_any_location(shop):
    shop.count(5, "north")
    mistake = shop.batch("adjustments", delta=5, reason="RECEIVED", unit_cost=40, location="north")
    transfer(shop, shop.units(2), source="north", to="main").sent().post("arrivals", shop.units(2))
    shop.sell(shop.units(1))
    assert shop.read_margin() == ("40.00",)
    assert shop.undo(mistake) is None
    assert (shop.worth(), shop.worth("north"), shop.read_figures()) == ((1, None), (3, None), {})
    assert shop.read_margin() == ("0.00",)


# Returns


@pytest.mark.parametrize(
    ("unit_costs", "sold", "returned", "returned_at"),
    [((6, 4), 14, 5, 6), ((6, 4), 14, 5, 4), ((6, 4), 9, 10, 4), ((4, 6), 8, 10, 6)],
)
def test_a_return_to_a_supplier_leaves_the_other_units_their_cost(shop, unit_costs, sold, returned, returned_at):
    orders = {unit_cost: shop.buy(10, unit_cost) for unit_cost in unit_costs}
    shop.sell(shop.units(sold))
    orders[returned_at].post("returns", shop.units(returned))
    left, credit = 20 - sold - returned, returned * returned_at
    assert shop.worth() == (left, f"{5 * left}.00")
    cost_of_sales = 5 * sold + 5 * returned - credit
    expected = {"purchases": 100, "supplier_returns": -credit, "cost_of_sales": -cost_of_sales, "closing": 5 * left}
    assert shop.read_figures(*orders.values()) == expected


def test_a_customers_return_brings_the_cost_of_its_sale(shop, travel):
    receive(shop, 1, 4)
    sale = shop.sell(shop.units(1))
    travel.by(days=1)
    receive(shop, 1, 6)
    shop.on(sale, "returns", items=[shop.units(1)], location="north")
    assert (shop.worth(), shop.worth("north")) == ((1, "5.00"), (1, "5.00"))
    assert shop.read_figures() == {"purchases": 10, "closing": 10}


@pytest.mark.parametrize("first_handover", [None, 1])
def test_a_returned_pack_brings_the_cost_of_the_day_on_which_it_was_handed_over(shop, travel, first_handover):
    receive(shop, 12, 4)
    six = str(shops.new_product(pack_of=UUID(shop.product_id), pack_units=6).product_id)
    order = shop.on(shop.place(item(six, 2)), "payment")
    shop.on(order, "fulfilment", **({"items": [item(six, first_handover)]} if first_handover else {}))
    travel.by(days=1)
    receive(shop, 6, 10)
    shop.on(order, "returns", items=[item(six, 1)])
    assert shop.read_figures().get("cost_of_sales", 0) == (0 if first_handover else -24)


def test_a_return_that_is_not_restocked_is_a_loss(shop):
    receive(shop, 10, 4)
    shop.on(shop.sell(shop.units(2)), "returns", items=[shop.units(2, restock=False)])
    assert shop.read_write_offs("damaged damaged_value value") == [(2, "8.00", "8.00")]
    assert shop.read_figures() == {"purchases": 40, "losses": -8, "closing": 32}
    assert shop.adjust(shop.units(1), -1, reason="DAMAGED")["written_off"] == 0
    movements = shop.get(f"/stocks/{shop.product_id}/movements")["movements"]
    assert [(one["delta"], one["written_off"]) for one in movements[:3]] == [(-1, 0), (0, 2), (-2, 0)]


def test_a_return_without_a_receipt_has_the_cost_of_its_day(shop):
    receive(shop, 10, 4)
    shop.sell(shop.units(1))
    shop.call("POST", "/returns", items=[shop.units(1)], method="CARD")
    assert (shop.read_margin("cost written_off"), shop.worth()) == (("0.00", "0.00"), (10, "40.00"))
    shop.call("POST", "/returns", items=[shop.units(1, restock=False)], method="CARD")
    assert (shop.read_margin("cost written_off"), shop.worth()) == (("-4.00", "4.00"), (10, "40.00"))
    assert shop.read_figures() == {"purchases": 40, "cost_of_sales": 4, "losses": -4, "closing": 40}


# Products that change


def test_a_past_stock_does_not_follow_todays_product(shop, travel):
    url = f"/products/{shop.product_id}"
    shop.count(11)
    shop.call("PATCH", url, cost=4)
    shop.adjust(shop.units(1), -1, reason="LOST")
    moment = note_moment()
    travel.by(days=2)
    shop.call("PATCH", url, cost=6)
    shop.call("PATCH", url, tracked=False)
    for query in (f"&at={moment}", f"&day={clocks.now() - timedelta(days=1):%F}", ""):
        assert read_inventory(shop, query) == ["40.00"]
    assert shop.read_write_offs("value") == [("4.00",)]


@pytest.mark.parametrize(("verb", "body"), [("DELETE", None), ("PATCH", {"tracked": False})])
def test_what_is_left_of_a_retired_or_untracked_product_has_one_value_and_can_be_cleared(shop, verb, body):
    category, stock = shops.new_key(), f"/stocks/{shop.product_id}"
    shop.call("PATCH", f"/products/{shop.product_id}", category=category)
    receive(shop, 6, 4)
    shop.request(verb, f"/products/{shop.product_id}", body)
    for query in ("", f"?at={note_moment()}"):
        lines = shop.get(f"/stocks/reports/value{query}")["categories"]
        assert [line["at_cost"] for line in lines if line["category"] == category] == ["24.00"]
    shop.adjust(shop.units(1), 1, status=404)
    shop.call("PUT", stock, quantity=7, status=404)
    shop.count(6)
    shop.adjust(shop.units(1), -2, reason="DAMAGED")
    shop.count(0)
    assert (read_inventory(shop), shop.read_write_offs("value")) == ([], [("24.00",)])
