"""Purchase orders: packs, costs, freight, arrivals in parts, returns, and the printed order."""

from decimal import Decimal
from unittest.mock import Mock
from uuid import UUID, uuid4

import pytest

from store_manager.app import create_app
from store_manager.services.purchasing import queries, transit
from tests.support.shop.purchasing import held, item, new_goods, new_supplier, purchase, transfer
from tests.support.shop.sale_items import amounts_in, pick
from tests.support.shop.staff import Team, reopen


@pytest.mark.parametrize(
    ("lines", "freight", "expected"),
    [
        # Eurostop's example of landed cost, and purchase order 2 of AdventureWorks
        ([(1, "1000.00"), (1, "500.00")], "100.00", [("66.67", "1066.67"), ("33.33", "533.33")]),
        ([(3, "45.1200"), (3, "45.5805")], "6.80", [("3.38", "138.74"), ("3.42", "140.16")]),
        ([(1, "0"), (3, "0")], "2.00", [("0.50", "0.50"), ("1.50", "1.50")]),
    ],
)
def test_an_arrival_shares_its_freight_by_value(api, lines, freight, expected):
    items = [item(new_goods(), quantity, unit_cost=cost) for quantity, cost in lines]
    order = purchase(api, *items).sent()
    done = order.post("arrivals", *(item(one["product_id"], one["quantity"]) for one in items), freight=freight)
    assert [pick(one, "freight value") for one in done["steps"][-1]["items"]] == expected
    assert [held(one["product_id"])[1] for one in items] == [value for _, value in expected]


def test_an_order_in_packs_arrives_in_parts_with_a_surplus_and_some_goes_back(api):
    name = f"Acme <{uuid4().hex}>"
    supplier_id, product = new_supplier(api, name=name), new_goods(supplier=name)
    api.call("PATCH", f"/products/{product}", pack_size=6, purchase_cost="1234.0355", supplier_sku="AC-7")
    order = purchase(api, {"product_id": product, "packs": 1}, supplier_id=supplier_id)
    assert pick(order.draft["items"][0], "quantity packs unit_cost value") == (6, 1, "1234.0355", "7404.21")
    client = api.app.test_client()
    pages = [client.get(f"{order.url}/order.html?lang={language}").text for language in ("en", "fr")]
    for text in ("Purchase order " + order.draft["number"], "Draft", "1,234.0355", "7,404.21", "AC-7", "Acme &lt;"):
        assert text in pages[0]
    assert all(text in pages[1] for text in ("Bon de commande", "1\N{NO-BREAK SPACE}234,0355"))

    api.call("PATCH", order.url, items=[item(product, 1, unit_cost="2.035")])
    assert api.call("PATCH", order.url, items=[{"product_id": product, "packs": 2}])["total"] == "24.42"
    assert order.sent().post("arrivals", {"product_id": product, "packs": 1})["status"] == "SENT"
    assert "Draft" not in client.get(f"{order.url}/order.html?lang=en").text
    assert (held(product), transit.count_incoming("main")[UUID(product)]) == ((6, "12.21"), 6)
    assert order.post("arrivals", item(product, 7), status=409)["code"] == "TOO_MANY_UNITS"
    assert order.post("arrivals", item(product, 6, unit_cost="3"))["status"] == "CLOSED"
    order.post("arrivals", item(product, 1), status=409)
    order.post("arrivals", item(product, 1), allow_more=True)
    assert held(product) == (13, "32.25")

    order.post("returns", item(product, 2))
    returned = order.post("returns", item(product, 1))["items"][0]
    assert pick(returned, "arrived arrived_value returned returned_value outstanding") == (13, "32.25", 3, "7.44", 0)
    assert order.post("returns", item(product, 11), status=409)["code"] == "TOO_MANY_UNITS"
    api.place(item(product, 9))
    assert order.post("returns", item(product, 2), status=409)["code"] == "STOCK_SHORT"
    order.post("closing")
    assert order.post("arrivals", item(product, 1), status=409)["code"] == "TOO_MANY_UNITS"
    assert held(product) == (10, "24.81")
    assert api.call("GET", f"/purchase-orders?supplier_id={supplier_id}")["purchase_orders"] == [order.read()]


def test_the_cost_of_weighed_goods_is_for_a_kilogram_and_a_closed_order_expects_nothing(api):
    cheese = new_goods(unit="g", price_per=1000)
    order = purchase(api, item(cheese, 2500, unit_cost="12.50")).sent()
    order.post("arrivals", item(cheese, 1200))
    assert order.post("closing")["items"][0]["outstanding"] == transit.count_incoming("main")[UUID(cheese)] == 0
    assert held(cheese) == (1200, "15.00")


def test_a_wrong_order_names_its_field_and_is_not_stored(api):
    product, supplier_id = new_goods(cost=None), new_supplier(api)
    good = item(product, 1, unit_cost="1")
    for body, param in (
        ({"items": [good | {"unit_cost": "-0.01"}]}, "items[0].unit_cost"),
        ({"items": [good | {"unit_cost": "0.00001"}]}, "items[0].unit_cost"),
        ({"items": [item(product, 1)]}, "items[0].unit_cost"),
        ({"items": [good, good | {"unit_cost": "2"}]}, "items[1].unit_cost"),
        ({"items": [good | {"packs": 1}]}, "items[0]"),
        ({"items": [{"product_id": product, "packs": 1, "unit_cost": "1"}]}, "items[0].packs"),
        ({"location": "west"}, "location"),
        ({"supplier_id": str(uuid4())}, "supplier_id"),
    ):
        refused = api.send("POST", "/purchase-orders", **{"supplier_id": supplier_id, "items": [good]} | body)
        assert [error["param"] for error in refused.json["errors"]] == [param]
    assert api.call("GET", f"/purchase-orders?supplier_id={supplier_id}")["purchase_orders"] == []
    order = purchase(api, good).sent()
    assert order.post("arrivals", item(product, 1), freight="-1", status=400)["errors"][0]["param"] == "freight"


@pytest.mark.usefixtures("chain")
def test_a_clerk_receives_goods_but_sees_no_cost_and_hides_no_loss(api, settings, database):
    product, app = new_goods(9, "7.77"), create_app(settings, database)
    order, moving = purchase(api, item(product, 3)).sent(), transfer(api, item(product, 3)).sent()
    one, costs = {"items": [item(product, 1)]}, {Decimal("7.77") * units for units in (1, 2, 3)}
    assert amounts_in(api.send("GET", order.url).text) & costs
    try:
        team = Team(app)
        clerk = team.till_of(team.add("Ada"))
        for url in (order.url, moving.url):
            received = clerk.post(f"{url}/arrivals", json=one)
            assert (received.status_code, received.json["steps"][-1]["made_by"]) == (201, "Ada")
            listed = clerk.get(url.rpartition("/")[0], headers={"Accept": "text/csv"})
            assert listed.status_code == 200
            assert amounts_in(received.text + listed.text) & costs == set()
        for url, body in (
            (f"{order.url}/arrivals", one | {"freight": "1"}),
            (f"{order.url}/arrivals", one | {"allow_more": True}),
            (f"{order.url}/arrivals", {"items": [item(product, 1, unit_cost="0")]}),
            (f"{order.url}/returns", one),
            (f"{order.url}/closing", {}),
            (f"{moving.url}/arrivals", one | {"location": "main"}),
            (f"{moving.url}/closing", {}),
            ("/transfers", one | {"from": "main", "to": "north"}),
        ):
            assert clerk.post(url, json=body).json["code"] == "OPERATION_NOT_ALLOWED", (url, body)
        assert clerk.get(f"{order.url}/order.html").status_code == 403
    finally:
        reopen(app)


def test_a_batch_of_orders_without_costs_reads_the_suppliers_latest_orders_once(api, monkeypatch):
    name = uuid4().hex
    supplier_id, product = new_supplier(api, name=name), new_goods()
    earlier = purchase(api, item(product, 1, unit_cost="7.25"), supplier_id=supplier_id).sent()
    earlier.post("arrivals", item(product, 1))
    monkeypatch.setattr(queries, "list_latest_orders", read := Mock(wraps=queries.list_latest_orders))
    lines = [{"number": uuid4().hex, "supplier": name, "items": [item(product, 2)]} for _ in range(5)]
    api.call("POST", "/batches/purchases", lines=lines, status=207)
    drafts = api.call("GET", f"/purchase-orders?supplier_id={supplier_id}&status=DRAFT")["purchase_orders"]
    assert ([draft["total"] for draft in drafts], read.call_count) == (["14.50"] * 5, 1)
