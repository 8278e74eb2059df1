"""Freight, corrected costs and undos take the day of their delivery, and reach all that has moved since."""

from datetime import timedelta
from decimal import Decimal
from unittest.mock import patch
from uuid import UUID, uuid4

import pytest

from store_manager import clocks
from store_manager.dao import consignments as consignment_rows
from store_manager.dao import stocks as stock_rows
from store_manager.errors import OutcomeUnknown
from store_manager.models.stocks import StockPlace
from store_manager.services.recovery import recovery
from store_manager.services.stock import balances, late_costs
from tests.support.crashes import CrashError
from tests.support.shop import shops
from tests.support.shop.locations import chain_of_shops
from tests.support.shop.purchasing import held, item, new_goods, purchase, transfer
from tests.support.shop.sale_items import pick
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


@pytest.mark.parametrize(("came", "at_north"), [(0, "20.00"), (1, "200.00")])
def test_a_corrected_arrival_reaches_the_other_shop(shop, travel, came, at_north):
    shop.buy(10, 4)
    order = shop.buy(10, 400)
    transfer(shop, shop.units(5)).sent().post("arrivals", shop.units(5))
    travel.by(days=1)
    order.post("corrections", shop.units(10 - came))
    assert shop.worth("north") == (5, at_north)
    assert shop.read_figures(order) == dict.fromkeys(("purchases", "closing"), 40 + 400 * came)


def test_freight_reaches_goods_in_transit_and_lost_ones_on_the_day_of_their_delivery(shop, travel):
    order = shop.buy(10, 4)
    on_its_way, lost = transfer(shop, shop.units(6)).sent(), transfer(shop, shop.units(4)).sent()
    on_its_way.post("arrivals", shop.units(2))
    lost.post("closing")
    travel.by(days=3)
    order.post("freight", freight=20)
    assert shop.read_figures() == {"purchases": 60, "losses": -24, "closing": 36}
    assert shop.read_figures(since_days=1) == {"opening": 36, "closing": 36}
    on_its_way.post("arrivals", shop.units(4))
    lost.post("arrivals", shop.units(4))
    assert shop.worth("north") == (10, "60.00")
    assert shop.read_figures(order, on_its_way, lost) == {"purchases": 60, "closing": 60}


def test_a_retry_finishes_freight_that_died_and_adds_it_once(shop, client):
    order = shop.buy(10, 4)
    request = {"path": f"{order.url}/freight", "json": {"freight": 20}, "headers": {"Idempotency-Key": str(uuid4())}}
    with patch.object(consignment_rows, "mark_settled", side_effect=CrashError):
        assert client.post(**request).status_code == 500
    assert client.post(**request).status_code == 201
    assert shop.read_figures(order) == {"purchases": 60, "closing": 60}


def test_freight_is_shared_by_the_arrivals_of_several_days(shop, travel):
    order = purchase(shop, shop.units(20, unit_cost=4)).sent()
    order.post("arrivals", shop.units(5))
    shop.sell(shop.units(5))
    travel.by(days=3)
    order.post("arrivals", shop.units(15, unit_cost=8))
    order.post("freight", freight=20)
    assert shop.read_figures(order) == {"purchases": 160, "cost_of_sales": -25, "closing": 135}


def test_a_cost_and_late_freight_are_corrected_also_for_goods_that_went_back(shop, travel):
    order = shop.buy(10, 400)
    sale = shop.sell(shop.units(2))
    order.post("returns", shop.units(2))
    travel.by(days=1)
    order.post("freight", freight=80)
    order.post("costs", shop.cost(4))
    body = order.post("costs", freight=8)
    assert pick(body["items"][0], "arrived_value returned_value") == ("48.00", "8.00")
    assert order.post("costs", shop.cost(4), freight=8) == body
    shop.on(sale, "returns", items=[shop.units(1)])
    # A unit costs 4.80. One is sold, and the supplier credits no freight for the two that went back.
    expected = {"purchases": 48, "supplier_returns": -8, "cost_of_sales": Decimal("-6.40"), "closing": Decimal("33.60")}
    assert shop.read_figures(order) == expected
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
    assert (shop.worth(), held(other)) == ((20, "4046.00"), (10, "45.00"))
    order.post("costs", shop.cost(5), step=3)
    order.post("corrections", shop.units(15))
    assert shop.read_figures(order) == {"purchases": 25, "closing": 25}


def test_a_revaluation_stands_when_a_delivery_before_it_is_corrected(shop, travel):
    shop.buy(10, 4)
    order = shop.buy(10, 400)
    shop.revalue(shop.units(1), 3)
    travel.by(days=1)
    order.post("corrections", shop.units(10))
    assert shop.read_figures(order) == {"purchases": 40, "revaluations": -10, "closing": 30}


def test_a_delivery_without_an_order_gets_its_right_cost_once_and_an_empty_stock_remembers_it(shop, travel):
    place = StockPlace(UUID(shop.product_id))
    delivery = balances.find_last_movement(place, UUID(shop.adjust(shop.units(1), 10, unit_cost=400)["movement_id"]))
    shop.sell(shop.units(10))
    travel.by(days=1)
    for value in ("70.00", "40.00", "40.00"):
        late_costs.correct_delivery(place, delivery, Decimal(value))
    movements = shop.get(f"/stocks/{shop.product_id}/movements")["movements"]
    assert [one["value_delta"] for one in movements if not one["order_id"]] == ["-30.00", "-3930.00", "4000.00"]
    assert shop.read_figures() == {"purchases": 40, "cost_of_sales": -40}
    assert shop.count(1)["value"] == "4.00"


def test_a_product_that_was_sold_before_its_first_delivery_gets_that_cost(shop, travel):
    shop.sell(shop.units(3), sold_at=note_moment())
    travel.by(days=1)
    order = shop.buy(10, 4)
    order.post("freight", freight=10)
    assert (shop.worth(), shop.read_margin()) == ((7, "35.00"), ("15.00",))
    assert shop.read_figures(order) == {"purchases": 50, "cost_of_sales": -15, "closing": 35}


def test_the_margins_of_a_past_day_follow_a_cost_back_to_its_first_value(shop, travel):
    day, order = clocks.now().date(), shop.buy(10, 4)
    shop.sell(shop.units(6))
    costs = []
    for unit_cost in (5, 4):
        travel.by(days=2)
        order.post("costs", shop.cost(unit_cost))
        lines = shop.get(f"/orders/reports/margins?from={day - timedelta(1)}&to={day + timedelta(1)}")["margins"]
        costs += [line["cost"] for line in lines if line["name"] == shop.name]
    assert costs == ["30.00", "24.00"]


def test_an_undo_corrects_the_cost_of_what_has_left_since(shop, travel):
    shop.buy(10, 4)
    travel.by(days=1)
    mistake = shop.batch("adjustments", delta=10, reason="RECEIVED", unit_cost=400)
    sale = shop.sell(shop.units(2))
    order = shop.on(shop.place(shop.units(2)), "payment")
    shop.on(order, "fulfilment", items=[shop.units(1)])
    travel.by(days=1)
    shop.on(order, "fulfilment")
    shop.on(sale, "returns", items=[shop.units(1)])
    shop.adjust(shop.units(1), -1, reason="DAMAGED")
    assert shop.undo(mistake) is None
    assert shop.read_figures() == {"purchases": 40, "cost_of_sales": -12, "losses": -4, "closing": 24}
    assert (shop.read_margin(), shop.read_write_offs("damaged_value")) == (("12.00",), [("4.00",)])


def test_the_value_follows_the_units_of_an_undo_whose_write_comes_late(shop):
    shop.buy(10, 4)
    batch = shop.batch("adjustments", delta=10, reason="RECEIVED", unit_cost=400)
    with patch.object(stock_rows, "commit", side_effect=OutcomeUnknown("The database did not respond.")) as lost:
        assert shop.undo(batch)
    note_moment()
    assert all(one.finished for one in recovery.recover(recovery.limits_of(0, 0)))
    assert shop.worth() == (20, "4040.00")
    stock_rows.commit(*lost.call_args.args)
    assert shop.read_figures() == {"purchases": 40, "closing": 40}


@pytest.mark.parametrize(("unit_cost", "value"), [(None, None), (4, "36.00")])
def test_the_undo_of_imported_purchase_orders_takes_their_cost_along(shop, unit_cost, value):
    shop.adjust(shop.units(1), 10, unit_cost=unit_cost)
    supplier = shop.call("POST", "/suppliers", name=shops.new_key())["name"]
    items = [shop.units(10, received=10, unit_cost=400)]
    lines = [{"number": shops.new_key(), "supplier": supplier, "items": items} for _ in range(2)]
    batch = shop.call("POST", "/batches/purchases", lines=lines, status=207)
    shop.sell(shop.units(1))
    assert shop.undo(batch) is None
    assert shop.worth() == (9, value)
    assert shop.read_figures() == ({"purchases": 40, "cost_of_sales": -4, "closing": 36} if value else {})
