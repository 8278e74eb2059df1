"""Stocks by location, their value, and the reports on it."""

from datetime import timedelta
from unittest.mock import patch

from store_manager import clocks
from tests.support.effects import LONG_AGO, Call, Refused, case
from tests.support.effects.reports import day
from tests.support.shop.locations import chain_of_shops

NORTH = {"?location": "north"}


def stocked_twice(shop):
    """Return a product that has units at two locations, and has lost some at both."""
    shop.enter_context(chain_of_shops())
    product_id = shop.product(5, cost=2)
    for location, received, units in (("main", 4, 6), ("north", 9, 3)):
        shop.send("PATCH", f"/locations/{location}", {"set_up_until": LONG_AGO})
        shop.send(
            "POST", f"/stocks/{product_id}/adjustments?location={location}", {"delta": received, "reason": "RECEIVED"}
        )
        shop.send("PUT", f"/stocks/{product_id}?location={location}", {"quantity": units})
    return product_id


@case("set_stock")
def set_stock(shop):
    return Call("/stocks", {"product_id": stocked_twice(shop), "quantity": 1}, NORTH)


@case("count_stock")
def count_stock(shop):
    return Call(f"/stocks/{stocked_twice(shop)}", {"quantity": 1}, NORTH)


@case("adjust_stock")
def deliver(shop):
    url = f"/stocks/{stocked_twice(shop)}"
    return Call(f"{url}/adjustments", {"delta": 1, "reason": "RECEIVED"}, NORTH | {"unit_cost": 7}, f"{url}/locations")


@case("adjust_stock")
def find_for_a_sale(shop):
    vary = {"for_sale": Refused(value=True, code="REQUEST_INVALID")}
    return Call(f"/stocks/{shop.product(5)}/adjustments", {"delta": 1, "reason": "RECEIVED"}, vary)


@case("batch_adjustments")
def deliver_in_a_batch(shop):
    product_id = shop.product(5)
    lines = [{"product_id": product_id, "delta": 1, "reason": "RECEIVED"}]
    return Call("/batches/adjustments", {"lines": lines}, {"lines.unit_cost": 7}, f"/stocks/{product_id}")


@case("revalue_stock")
def revalue(shop):
    vary = NORTH | {"unit_cost": 7, "note": "The invoice"}
    return Call(f"/stocks/{stocked_twice(shop)}/revaluations", {"unit_cost": 3}, vary)


@case("get_stock")
def get_stock(shop):
    return Call(f"/stocks/{stocked_twice(shop)}", vary=NORTH)


@case("list_movements")
def list_movements(shop):
    return Call(f"/stocks/{stocked_twice(shop)}/movements", vary=NORTH)


def list_at_north(operation, url):
    @case(operation)
    def prepare(shop):
        shop.send("PATCH", f"/products/{stocked_twice(shop)}", {"low_stock_at": 10})
        return Call(f"{url}?limit=1", vary=NORTH)


list_at_north("list_stocks", "/stocks")
list_at_north("report_stocks", "/stocks/reports/overview-stocks")
list_at_north("report_low_stock", "/stocks/reports/low-stock")


@case("report_stock_value")
def stock_value(shop):
    before = clocks.system_time().isoformat()
    stocked_twice(shop)
    future = Refused(day(3), "REQUEST_INVALID")
    return Call("/stocks/reports/value", vary=NORTH | {"?at": before, "?day": future})


@case("report_inventory")
def inventory(shop):
    url = f"/stocks/reports/inventory?location=all&product_id={stocked_twice(shop)}"
    soon = f"{clocks.system_time() + timedelta(minutes=1):%FT%TZ}"
    call = shop.pages(f"{url}&at={soon}", NORTH | {"?product_id": shop.product(), "?at": f"{LONG_AGO}T00:00Z"})
    call.only = ("stocks",)
    return [call, Call(url, vary={"?day": LONG_AGO, "?top": 1}, only=("stocks",))]


@case("report_write_offs")
def write_offs(shop):
    url = f"/stocks/reports/write-offs?location=all&product_id={stocked_twice(shop)}&from={day(-3)}&to={day(3)}"
    call = shop.pages(url, NORTH | {"?product_id": shop.product(), "?from": day(3), "?to": day(-3)})
    call.only = ("write_offs",)
    return [call, Call(url, vary={"?top": 1}, only=("write_offs",))]


@case("report_unsold")
def unsold(shop):
    with patch.object(clocks, "now", return_value=clocks.now() - timedelta(days=100)):
        stocked_twice(shop)
        stocked_twice(shop)
    return [
        shop.pages("/stocks/reports/unsold", NORTH | {"?days": 200}),
        Call("/stocks/reports/unsold", vary={"?top": 1}),
    ]


def period_of(product_id):
    return f"location=all&product_id={product_id}&from={day(-3)}&to={day(3)}"


def other_periods(shop):
    only_by_event = Refused("booking", "REQUEST_INVALID")
    return {"?product_id": shop.product(), "?from": day(3), "?to": day(-3), "?dates": only_by_event}


@case("report_roll_forward")
def roll_forward(shop):
    url = f"/stocks/reports/roll-forward?{period_of(stocked_twice(shop))}"
    cursor = Refused(shop.send("GET", url.replace("?", "/stocks?limit=1&"))["next"], "REQUEST_INVALID")
    return Call(url, vary=NORTH | other_periods(shop) | {"?cursor": cursor}, only=("opening", "losses", "closing"))


@case("report_roll_forward_stocks")
def roll_forward_stocks(shop):
    url = f"/stocks/reports/roll-forward/stocks?{period_of(stocked_twice(shop))}"
    call = shop.pages(url, NORTH | other_periods(shop) | {"?figure": "cost_of_sales"})
    call.only = ("stocks",)
    return [call, Call(url, vary={"?top": 1}, only=("stocks",))]


@case("report_roll_forward_movements")
def roll_forward_movements(shop):
    url = f"/stocks/reports/roll-forward/movements?at_location=main&{period_of(stocked_twice(shop))}"
    vary = {"?location": Refused("north", "REQUEST_INVALID"), "?at_location": "north", "?figure": "losses"}
    call = shop.pages(url, other_periods(shop) | vary)
    call.only = ("movements",)
    return call
