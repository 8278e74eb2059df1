"""Transfers: no unit and no cent is lost or doubled between two locations."""

from datetime import timedelta
from decimal import Decimal
from uuid import UUID, uuid4

import pytest

from store_manager import clocks
from store_manager.dao import consignments as consignment_rows
from store_manager.services.purchasing import transit
from store_manager.services.stock import balances
from tests.support.shop.locations import limit_caller
from tests.support.shop.purchasing import held, item, new_goods, purchase, transfer
from tests.support.shop.sale_items import pick

pytestmark = pytest.mark.usefixtures("chain")
UNITS, VALUES = "sent arrived lost in_transit", "sent_value arrived_value lost_value in_transit_value"


def buy(api, product, quantity, unit_cost, location="main"):
    order = purchase(api, item(product, quantity, unit_cost=unit_cost), location=location).sent()
    order.post("arrivals", item(product, quantity))


def test_the_locations_share_one_cost_and_a_transfer_moves_at_it(api):
    product = new_goods()
    for cost, location in (("100.00", "main"), ("80.00", "main"), ("80.00", "north")):
        buy(api, product, 1, cost, location)
    done = transfer(api, item(product, 1)).sent().post("arrivals", item(product, 1), status=201)
    assert (held(product), held(product, "north")) == ((1, "86.67"), (2, "173.33"))
    assert done["status"] == "CLOSED"


def test_a_transfer_arrives_in_parts_and_loses_a_unit(api):
    product = new_goods()
    buy(api, product, 3, "1.00")
    buy(api, product, 8, "1.37")
    api.sell(item(product, 3))
    moving = transfer(api, item(product, 3), item(product, 4))
    key, moments = UUID(product), [clocks.now() - clocks.TICK]
    assert (held(product), transit.count_incoming("north")[key]) == ((8, "10.15"), 0)

    assert pick(moving.post("dispatch")["items"][0], VALUES) == ("8.88", "0.00", "0.00", "8.88")
    assert held(product) == (1, "1.27")
    moments.append(clocks.now())
    assert pick(moving.post("arrivals", item(product, 4))["items"][0], VALUES) == ("8.88", "5.07", "0.00", "3.81")
    assert [transit.count_incoming(one)[key] for one in ("north", "main")] == [3, 0]
    moments.append(clocks.now())
    buy(api, product, 2, "2.035", "north")
    moving.post("arrivals", item(product, 2))
    closed = moving.post("closing", note="Broken")
    moments.append(clocks.now())

    assert held(product, "north") == (8, "11.10")  # 13 units came today for 18.03
    assert pick(closed["items"][0], f"{UNITS} {VALUES}") == (7, 6, 1, 0, "8.88", "7.61", "1.27", "0.00")
    assert moving.post("closing") == moving.read() == closed
    assert [step["action"] for step in closed["steps"]] == ["DISPATCH", "ARRIVAL", "ARRIVAL", "CLOSING"]
    found = transit.list_transfers(moments[0], "main")
    on_the_way = [[one[2:] for one in transit.in_transit_at(at, found) if one.product_id == key] for at in moments]
    assert on_the_way == [[], [(7, Decimal("8.88"))], [(3, Decimal("3.81"))], []]
    [loss] = api.get(f"/stocks/reports/write-offs?product_id={product}")["write_offs"]
    assert pick(loss, "lost_in_transit value") == (1, "1.39")
    assert moving.audit(timedelta(0)) == []


def test_a_draft_changes_and_goods_are_called_back_even_if_their_product_is_retired(api):
    first, second = new_goods(5, "2.00"), new_goods(5, None)
    moving = transfer(api, item(new_goods(), 1), item(first, 1), item(second, 1), note="Monday")
    changed = api.call("PATCH", moving.url, items=[item(second, 2), item(first, 3)], note=None)
    assert moving.read() == changed
    assert ([pick(one, "product_id quantity") for one in changed["items"]], changed["note"]) == (
        [(second, 2), (first, 3)],
        None,
    )
    stale = api.app.test_client().post(f"{moving.url}/dispatch", headers={"If-Match": f'"{moving.draft["version"]}"'})
    assert stale.json["code"] == "VERSION_STALE"
    moving.sent()
    api.call("DELETE", f"/products/{first}", status=204)
    api.call("PATCH", "/locations/north", closed=True)
    assert "closed" in moving.post("arrivals", item(first, 1), status=400)["detail"]
    back = moving.post("arrivals", item(first, 3), item(second, 2), location=" MAIN ")
    assert (back["status"], held(first), held(second)) == ("CLOSED", (5, "10.00"), (5, None))
    assert [pick(one, "recalled sent_value") for one in back["items"]] == [(2, None), (3, "6.00")]


def test_a_refused_request_writes_nothing(api):
    product, other = new_goods(5), new_goods(5)
    short, moving = transfer(api, item(other, 1), item(product, 6)), transfer(api, item(product, 2)).sent()
    state, new = (short.read(), moving.read(), held(product), held(other)), {"from": "main", "to": "north"}
    api.call("PATCH", "/locations/south", closed=True)
    for url, body, code in (
        ("/transfers", new | {"to": "west", "items": [item(product, 1)]}, "REQUEST_INVALID"),
        ("/transfers", new | {"to": "south", "items": [item(product, 1)]}, "REQUEST_INVALID"),
        ("/transfers", new | {"to": "Main", "items": [item(product, 1)]}, "REQUEST_INVALID"),
        ("/transfers", new | {"items": [item(str(uuid4()), 1)]}, "REFERENCE_INVALID"),
        ("/transfers", new | {"items": [item(new_goods(tracked=False), 1)]}, "REFERENCE_INVALID"),
        (f"{short.url}/dispatch", {}, "STOCK_SHORT"),
        (f"{short.url}/arrivals", {"items": [item(other, 1)]}, "CONSIGNMENT_STATE_CONFLICT"),
        (f"{moving.url}/dispatch", {}, "CONSIGNMENT_STATE_CONFLICT"),
        (f"{moving.url}/arrivals", {"items": [item(product, 2), item(product, 1)]}, "TOO_MANY_UNITS"),
        (f"{moving.url}/arrivals", {"items": [item(product, 3)], "allow_more": True}, "REQUEST_INVALID"),
        (f"{moving.url}/arrivals", {"items": [item(other, 1)]}, "REFERENCE_INVALID"),
        (f"/purchase-orders/{moving.id}/closing", {}, "PURCHASE_ORDER_NOT_FOUND"),
    ):
        assert api.send("POST", url, **body).json["code"] == code, (url, body)
    assert api.send("PATCH", moving.url, note="Late").json["code"] == "CONSIGNMENT_STATE_CONFLICT"
    assert short.post("dispatch", status=409)["lines"] == [
        {"line": 1, "product_id": product, "requested": 6, "available": 3}
    ]
    assert (short.read(), moving.read(), held(product), held(other)) == state
    assert api.call("GET", "/transfers?limit=1")["transfers"] == [moving.read()]
    assert pick(short.post("closing")["items"][0], UNITS) == (0, 0, 0, 0)


def test_a_sale_between_the_check_and_the_dispatch_makes_the_line_short(api, before):
    product = new_goods(5, cost="1.00")
    moving = transfer(api, item(product, 4))
    before(
        consignment_rows,
        "add_step",
        lambda: balances.adjust(UUID(product), balances.Adjustment(delta=-3, reason="LOST")),
    )
    sent = moving.post("dispatch")
    assert pick(sent["items"][0], "quantity sent in_transit_value") == (4, 2, "2.00")
    assert pick(sent["steps"][0]["items"][0], "requested quantity") == (4, 2)
    assert held(product) == (0, "0.00")


def test_two_clerks_can_not_both_receive_the_same_units(api, before):
    product = new_goods(5, cost="1.00")
    moving = transfer(api, item(product, 3)).sent()
    before(consignment_rows, "add_step", lambda: moving.post("arrivals", item(product, 2)))
    assert moving.post("arrivals", item(product, 2), status=409)["code"] == "TOO_MANY_UNITS"
    assert held(product, "north") == (2, "2.00")


def test_lists_find_transfers_by_status_location_and_number_within_the_callers_locations(api, monkeypatch):
    product = new_goods(5)
    closed, sent, draft = (transfer(api, item(product, 1), to=to) for to in ("north", "south", "north"))
    closed.post("closing")
    sent.sent()

    def find(query):
        found = [UUID(one["transfer_id"]) for one in api.call("GET", f"/transfers?{query}")["transfers"]]
        return [one for key in found for one in (closed, sent, draft) if one.id == key]

    assert [find(f"status={one}") for one in ("draft", "SENT", "CLOSED", "OPEN")] == [
        *([draft], [sent], [closed]),
        [draft, sent],
    ]
    assert (find("location=north"), find("location=north&status=OPEN")) == ([draft, closed], [draft])
    assert find(f"number={sent.draft['number'].lower().replace('-', ' ')}") == [sent]

    limit_caller(monkeypatch, "north")
    assert find("") == [draft, closed]
    api.call("GET", sent.url, status=403)
    draft.post("dispatch", status=403)
    api.call("POST", "/transfers", status=403, items=[item(product, 1)], to="south", **{"from": "main"})
    limit_caller(monkeypatch, "main")
    sent.post("arrivals", item(product, 1), status=403)
