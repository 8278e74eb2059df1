"""What happens at the door: other, damaged and free goods, corrections, late freight, and boxes that turn up."""

from datetime import timedelta
from decimal import Decimal

import pytest

from store_manager import clocks
from store_manager.app import create_app
from store_manager.services.catalogue import supplier_names
from tests.support.shop.locations import chain_of_shops
from tests.support.shop.purchasing import held, item, new_goods, new_supplier, purchase, transfer
from tests.support.shop.stock_api import Stockroom


@pytest.fixture(scope="module")
def api(settings, database):
    with chain_of_shops():
        yield Stockroom(create_app(settings, database))


def days():
    today = clocks.now().date()
    return f"from={today - timedelta(days=1)}&to={today + timedelta(days=1)}"


def books(api, key, *documents):
    """Return the figures of a product's roll-forward that are not zero, once they add up and the audit agrees."""
    report = api.roll_forward(key, days())
    assert -sum(Decimal(one["value"]) for one in write_offs(api, key, "all")) == Decimal(report.get("losses", 0))
    assert [finding for one in documents for finding in one.audit(timedelta(0))] == []
    return report


def write_offs(api, key, location):
    return api.get(f"/stocks/reports/write-offs?{days()}&location={location}&product_id={key}")["write_offs"]


def line(body, *names, at=0):
    return tuple(body["items"][at][name] for name in names)


def is_listed_as_open(api, order):
    found = api.get(f"/purchase-orders?status=OPEN&supplier_id={order.draft['supplier_id']}")["purchase_orders"]
    return len(found) == 1


def test_other_damaged_and_free_goods_arrive(api):
    tea, mug, eraser = (new_goods(cost=None) for _ in range(3))
    order = purchase(api, item(tea, 10, unit_cost=6), item(mug, 1, unit_cost=2)).sent()
    extra = item(eraser, 3, unit_cost=1)
    assert order.post("arrivals", extra, status=422)["code"] == "REFERENCE_INVALID"
    order.post("arrivals", item(eraser, 3), allow_more=True, status=400)
    order.post("arrivals", {"product_id": mug, "damaged": 1}, freight=1, status=400)
    order.post("arrivals", {"product_id": mug, "damaged": 1})
    body = order.post("arrivals", item(tea, 8, free=2, damaged=2), extra, allow_more=True)
    assert line(body, "arrived", "free", "damaged", "outstanding", "arrived_value") == (10, 2, 2, 2, "48.00")
    assert line(body, "arrived", "damaged", "outstanding", at=1) == (0, 1, 1)
    assert line(body, "product_id", "quantity", "arrived", at=2) == (eraser, 0, 3)
    assert (body["total"], held(tea), held(eraser)) == ("62.00", (10, "48.00"), (3, "3.00"))
    order.post("returns", item(eraser, 1))
    assert order.post("arrivals", item(tea, 2), item(mug, 1))["status"] == "CLOSED"
    assert books(api, tea, order) == {"purchases": "60.00", "closing": "60.00"}
    assert books(api, eraser) == {"purchases": "3.00", "supplier_returns": "-1.00", "closing": "2.00"}


def test_goods_go_back_for_what_they_cost_and_may_be_replaced(api):
    tea = new_goods(10, cost="1.00")
    order = purchase(api, item(tea, 10, unit_cost=9)).sent()
    order.post("arrivals", item(tea, 10))
    assert order.post("returns", item(tea, 3))["status"] == "CLOSED"
    body = order.post("returns", item(tea, 7), replace=True)
    assert (line(body, "returned_value", "outstanding"), held(tea)) == (("90.00", 7), (10, "50.00"))
    assert is_listed_as_open(api, order)
    assert order.post("arrivals", item(tea, 7))["status"] == "CLOSED"
    assert not is_listed_as_open(api, order)
    assert books(api, tea, order)["supplier_returns"] == "-90.00"


def test_a_corrected_arrival_is_expected_again(api):
    tea = new_goods(cost=None)
    order = purchase(api, item(tea, 10, unit_cost=4)).sent()
    for _ in range(2):
        order.post("arrivals", item(tea, line(order.read(), "outstanding")[0]))
        assert order.post("corrections", item(tea, 11), status=409)["code"] == "TOO_MANY_UNITS"
        body = order.post("corrections", item(tea, 9))
        assert (body["status"], body["closed_at"], held(tea)) == ("SENT", None, (1, "4.00"))
        assert line(body, "arrived", "returned", "outstanding") == (1, 0, 9)
        assert is_listed_as_open(api, order)
    order.post("arrivals", item(tea, 9, unit_cost=400))
    api.sell(item(tea, 1))
    order.post("arrivals", item(tea, 1), allow_more=True)
    order.post("corrections", item(tea, 1))
    assert books(api, tea, order)["purchases"] == "3604.00"


def test_late_freight_reaches_the_units_that_are_left_and_those_that_were_sold(api):
    tea = new_goods(cost=None)
    order = purchase(api, item(tea, 10, unit_cost=4)).sent()
    order.post("freight", freight=10, status=409)
    order.post("arrivals", item(tea, 10))
    api.sell(item(tea, 2))
    assert line(order.post("freight", freight=10), "arrived", "arrived_value") == (10, "50.00")
    assert books(api, tea, order) == {"purchases": "50.00", "cost_of_sales": "-10.00", "closing": "40.00"}


def test_freight_stays_with_the_units_that_came(api):
    tea = new_goods(10, cost="1.00")
    order = purchase(api, item(tea, 10, unit_cost=4)).sent()
    order.post("arrivals", item(tea, 10), freight=3)
    order.post("freight", freight=10)
    assert line(order.post("corrections", item(tea, 9)), "arrived_value") == ("17.00",)
    assert line(order.post("corrections", item(tea, 1)), "arrived_value", "waiting_freight") == ("0.00", "10.00")
    assert held(tea) == (10, "10.00")
    body = order.post("arrivals", item(tea, 10), freight=3)
    assert (line(body, "arrived_value", "waiting_freight"), held(tea)) == (("53.00", "0.00"), (20, "63.00"))
    assert "revaluations" not in books(api, tea, order)


def test_a_correction_takes_back_no_more_than_the_shop_has_kept(api):
    tea = new_goods(cost=None)
    order = purchase(api, item(tea, 10, unit_cost=4)).sent()
    order.post("arrivals", item(tea, 5))
    order.post("arrivals", item(tea, 5, unit_cost=6))
    order.post("returns", item(tea, 5))
    order.post("corrections", item(tea, 5))
    assert books(api, tea, order) == {"purchases": "25.00", "supplier_returns": "-25.00"}


@pytest.mark.usefixtures("after_set_up")
@pytest.mark.parametrize(("before", "came"), [(0, 1), (20, 1), (20, 0), (0, 0)])
def test_a_count_stands_when_the_arrival_before_it_is_corrected(api, before, came):
    tea = new_goods(before, cost="4.00")
    order = purchase(api, item(tea, 10, unit_cost=4)).sent()
    order.post("arrivals", item(tea, 10))
    api.call("PUT", f"/stocks/{tea}", quantity=before + came)
    assert line(order.post("corrections", item(tea, 10 - came)), "arrived", "outstanding") == (came, 10 - came)
    assert held(tea) == (before + came, f"{4 * (before + came)}.00")
    assert not {"losses", "revaluations"} & set(books(api, tea, order))


def import_arrival(api, order, *items):
    lines = [{"number": order.draft["number"], "items": items}]
    batch = api.call("POST", "/batches/arrivals", lines=lines, status=207)
    assert batch["lines"][0]["problem"] is None
    return f"/batches/{batch['batch_id']}"


def test_a_file_brings_the_units_that_are_outstanding(api):
    tea = new_goods(cost=None)
    order = purchase(api, item(tea, 10, unit_cost=4)).sent()
    order.post("arrivals", item(tea, 10, free=2))
    order.post("corrections", item(tea, 4))
    order.post("returns", item(tea, 3), replace=True)
    import_arrival(api, order, item(tea, 7))
    assert (order.read()["status"], held(tea)[0]) == ("CLOSED", 12)


def test_the_rest_of_a_closed_order_still_arrives(api):
    tea = new_goods(cost=None)
    order = purchase(api, item(tea, 10, unit_cost=4)).sent()
    order.post("arrivals", item(tea, 6))
    order.post("closing")
    assert order.post("arrivals", item(tea, 5), status=409)["code"] == "TOO_MANY_UNITS"
    body = order.post("arrivals", item(tea, 3))
    assert (body["status"], line(body, "arrived", "lacking", "outstanding")) == ("CLOSED", (9, 1, 0))
    assert not is_listed_as_open(api, order)
    import_arrival(api, order, item(tea, 1))
    assert books(api, tea, order) == {"purchases": "40.00", "closing": "40.00"}
    draft = purchase(api, item(tea, 1, unit_cost=4))
    draft.post("closing")
    assert draft.post("arrivals", item(tea, 1), status=409)["code"] == "CONSIGNMENT_STATE_CONFLICT"


def test_an_undone_arrival_takes_its_cost_along_and_late_freight_waits_for_the_next(api):
    tea = new_goods(10, cost="1.00")
    order = purchase(api, item(tea, 10, unit_cost=4)).sent()
    batch = import_arrival(api, order, item(tea, 5))
    order.post("freight", freight=10)
    api.call("DELETE", batch, status=207)
    assert held(tea) == (10, "10.00")
    order.post("arrivals", item(tea, 5))
    api.call("DELETE", import_arrival(api, order, item(tea, 5, unit_cost=400)), status=207)
    order.post("corrections", item(tea, 2))
    assert held(tea) == (13, "32.00")
    assert "revaluations" not in books(api, tea, order)


def test_a_cost_that_was_corrected_is_not_the_last_price(api):
    tea, supplier_id = new_goods(cost=None), new_supplier(api)
    order = purchase(api, item(tea, 10, unit_cost=4), supplier_id=supplier_id).sent()
    order.post("arrivals", item(tea, 5))
    order.post("arrivals", item(tea, 5, unit_cost=400))
    order.post("corrections", item(tea, 5))
    assert line(purchase(api, item(tea, 1), supplier_id=supplier_id).draft, "unit_cost") == ("4.00",)


def test_the_chain_reorders_what_all_its_locations_lack(api):
    supplier_id = new_supplier(api)
    levels = {"reorder_points": {"north": 20}, "reorder_targets": {"north": 50}}
    tea = new_goods(40, supplier=api.get(f"/suppliers/{supplier_id}")["name"], **levels)
    api.sell(item(tea, 30))
    transfer(api, item(tea, 6)).sent().post("arrivals", item(tea, 2))
    purchase(api, item(tea, 5), location="north").sent()
    [one] = api.get(f"/reorder-suggestions?supplier_id={supplier_id}&location=all")["suggestions"]
    names = ("available", "incoming", "sold", "sent", "point", "target", "quantity")
    assert [one[name] for name in names] == [6, 9, 30, 0, 20 + 14, 50 + 44, 79]
    api.call("POST", "/reorder-suggestions/draft", supplier_id=supplier_id, location="all", status=400)


def test_both_shops_see_a_loss_until_the_box_turns_up(api):
    tea = new_goods(10, cost="4.00")
    box = transfer(api, item(tea, 5)).sent()
    box.post("closing")
    assert [(one["quantity"], one["lost_incoming_value"]) for one in write_offs(api, tea, "north")] == [(0, "20.00")]
    assert line(box.post("arrivals", item(tea, 3)), "arrived", "lost", "lost_value", "in_transit") == (3, 2, "8.00", 0)
    assert [one["lost_incoming"] for one in write_offs(api, tea, "north")] == [2]
    assert (books(api, tea, box)["losses"], held(tea, "north")) == ("-8.00", (3, "12.00"))
    assert box.post("arrivals", item(tea, 3), status=409)["code"] == "TOO_MANY_UNITS"
    box.post("arrivals", item(tea, 2), location="main")
    assert "losses" not in books(api, tea, box)


def test_a_retired_product_moves_in_kilograms_and_comes_on_another_day(api):
    cheese = new_goods(9000, unit="g", cost="1.00")
    api.call("DELETE", f"/products/{cheese}", status=204)
    box = transfer(api, item(cheese, 5, unit="kg")).sent()
    changed = api.call("PATCH", box.url, expected_on="2099-01-02")
    assert (changed, changed["expected_on"]) == (box.read(), "2099-01-02")
    assert box.post("arrivals", item(cheese, 5, unit="l"), status=400)["errors"][0]["param"] == "items[0].unit"
    assert box.post("arrivals", item(cheese, 5000, unit="g"))["status"] == "CLOSED"
    assert held(cheese, "north") == (5000, "5.00")


def test_a_warehouse_reorders_what_it_sent_at_the_last_price_from_a_renamed_supplier(api):
    supplier_id, other = new_supplier(api), new_supplier(api)
    url = f"/suppliers/{supplier_id}"
    old = api.get(url)["name"]
    tea = new_goods(cost="1.00", supplier=old)
    purchase(api, item(tea, 10, unit_cost=3), supplier_id=supplier_id).sent().post(
        "arrivals", item(tea, 10, unit_cost=4)
    )
    transfer(api, item(tea, 10)).sent()
    assert api.call("PATCH", url, name=f"New {old}")["former_names"] == [old]
    assert [one["name"] for one in api.get(f"/suppliers?search={old}")["suppliers"]] == [f"New {old}"]
    assert api.call("POST", "/suppliers", name=f"new {old}", status=409)["supplier_id"] == supplier_id
    assert api.call("PATCH", f"/suppliers/{other}", name=f"new {old}", status=409)["supplier_id"] == supplier_id
    for name in (old, f"New {old}"):
        api.call("PATCH", f"/products/{tea}", supplier=name)
        [one] = api.get(f"/reorder-suggestions?supplier_id={supplier_id}")["suggestions"]
        assert (one["sent"], one["quantity"], one["unit_cost"], one["supplier"]) == (10, 15, "4.00", f"New {old}")
    assert line(api.call("POST", "/reorder-suggestions/draft", supplier_id=supplier_id), "unit_cost") == ("4.00",)
    assert api.call("PATCH", url, name=old)["former_names"] == [f"New {old}"]


def test_the_products_of_a_renamed_supplier_get_its_name_and_keep_their_terms(api, travel):
    url = f"/suppliers/{new_supplier(api)}"
    old = api.get(url)["name"]
    tea, other = new_goods(supplier=old.upper(), pack_size=12), new_goods(supplier=f"Not {old}")
    api.call("PATCH", url, name=f"New {old}")
    travel.by(minutes=1)
    supplier_names.catch_up()
    found = [api.get(f"/products/{key}") for key in (tea, other)]
    assert [(one["supplier"], one["pack_size"]) for one in found] == [(f"New {old}", 12), (f"Not {old}", None)]
    api.call("PATCH", f"/products/{tea}", supplier=old)
    supplier_names.catch_up()  # the catalogue is read only after a renaming
    assert api.get(f"/products/{tea}")["supplier"] == old
