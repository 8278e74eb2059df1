"""Reduced labels price only their own units, and nobody uses one beyond its terms without a flag."""

from datetime import timedelta
from decimal import Decimal
from uuid import UUID, uuid4

import pytest

from store_manager import clocks
from store_manager.dao import orders as order_rows
from store_manager.services.till_records.records import Record
from tests.support import audits
from tests.support.shop import shops
from tests.support.shop.locations import limit_caller
from tests.support.shop.promotions import remove_promotions

REDUCED_LABELS = "4ed0ced0-0000-4000-8000-000000000000"


@pytest.fixture
def reduce(api, today):
    def make_label(quantity=2, price="4.00", stock=50, **product):
        product_id = str(shops.new_product(stock, price=Decimal("10.37"), **product).product_id)
        return api.call(
            "POST", "/reduced-labels", product_id=product_id, price=price, quantity=quantity, valid_until=str(today)
        )

    return make_label


def plain(label, quantity=1):
    return {"product_id": label["product_id"], "quantity": quantity}


def labelled(label, quantity=1, **more):
    return plain(label, quantity) | {"reduced_label": label["code"]} | more


def flags_of(sale):
    return [(flag["kind"], flag["expected"], flag["actual"]) for flag in sale["flags"]]


def offline():
    return {"sold_at": f"{clocks.now().isoformat()}Z"}


def test_a_label_prices_only_its_units_in_a_sale_a_receipt_a_report_and_a_return(api, reduce, today):
    label = reduce()
    half = {"kind": "each", "percent": 50, "products": [label["product_id"]]}
    api.call("POST", "/promotions", name="Half price", **half)
    try:
        typed = labelled(label, 2, reduced_label=f" {label['code'].lower()} ")
        sale = api.sell(plain(label, 2), typed, apply_promotions=True)
    finally:
        remove_promotions()
    assert [(line["reduced_label"], line["discount"]) for line in sale["lines"]] == [
        (None, "10.37"),
        (label["code"], "12.74"),
    ]
    assert (sale["total"], sale["flags"]) == ("18.37", [])
    assert "Reduced label" in api.request("GET", f"/orders/{sale['order_id']}/receipt.html").text
    assert api.on(sale, "returns", items=[plain(label) | {"line": 1}])["returns"][0]["refund"] == "4.00"
    report = api.get(f"/orders/reports/promotions?from={today}&to={today}")["promotions"]
    assert {one["name"]: one["cost"] for one in report} == {"Half price": "10.37", "Reduced label": "6.37"}


def test_a_label_counts_grams_and_never_raises_a_price(api, reduce):
    label = reduce(1500, stock=5000, unit="g", price_per=1000)
    assert api.sell(labelled(label, 333, unit="g"))["total"] == "1.33"
    api.call("PATCH", f"/products/{label['product_id']}", price="3.00")
    assert api.sell(labelled(label, 1000, unit="g"))["total"] == "3.00"


def test_a_use_beyond_the_number_is_sold_and_flagged_but_rejected_and_returned_units_do_not_count(
    api, reduce, monkeypatch
):
    label = reduce()
    limit_caller(monkeypatch, role="clerk")
    api.sell(labelled(label, 99), status=409)
    key = str(uuid4())
    first = [api.sell(labelled(label, 2), key=key) for _ in range(2)][-1]
    assert first["flags"] == []
    api.on(first, "returns", items=[plain(label)])
    assert api.sell(labelled(label))["flags"] == []
    beyond = api.sell(plain(label), labelled(label))
    assert (beyond["total"], flags_of(beyond)) == ("14.37", [("LABEL_OVERUSED", "2", "3")])
    exchange = api.on(beyond, "exchanges", returned=[plain(label) | {"line": 0}], items=[labelled(label)])
    assert flags_of(exchange["sale"]) == [("LABEL_OVERUSED", "2", "4")]
    assert flags_of(api.sell(labelled(label), **offline())) == [("LABEL_OVERUSED", "2", "5")]
    monkeypatch.undo()
    assert beyond["order_id"] in [one["order_id"] for one in api.get("/sales/flagged?limit=100")["orders"]]


@pytest.mark.usefixtures("chain")
def test_a_label_that_is_not_valid_is_refused_online_and_flagged_offline(api, reduce, travel):
    label, other, withdrawn = reduce(), reduce(), reduce()
    api.request("DELETE", f"/reduced-labels/{withdrawn['code']}", status=204)
    codes = [one["code"] for one in api.get("/reduced-labels")["labels"]]
    assert (label["code"] in codes, withdrawn["code"] in codes) == (True, False)

    def require_invalid(item, reason, **body):
        assert reason in api.sell(item, status=400, **body)["errors"][0]["message"]
        assert ("LABEL_INVALID", None, item["reduced_label"]) in flags_of(api.sell(item, **offline(), **body))

    require_invalid(labelled(label, reduced_label="R000000000000"), "is no label")
    require_invalid(labelled(label, reduced_label=other["code"]), "is no label")
    require_invalid(labelled(label), "is no label", location="north")
    require_invalid(labelled(withdrawn), "withdrawn")
    travel.by(days=1)
    require_invalid(labelled(label), "was valid until")
    assert api.get("/reduced-labels")["labels"] == []


def test_an_offline_till_is_booked_as_it_charged_and_flagged_for_a_larger_saving(api, reduce):
    label = reduce(9)

    def sell(item, amount):
        savings = [{"promotion_id": REDUCED_LABELS, "line": 0, "amount": amount, "name": "Reduced label"}]
        return api.sell(item | {"unit_price": "10.37"}, savings=savings, **offline())

    honest = sell(labelled(label), "6.37")
    assert (honest["total"], honest["flags"]) == ("4.00", [])
    assert flags_of(sell(labelled(label), "9.00")) == [("PROMOTION", "6.37", "9.00")]
    assert flags_of(sell(plain(label), "6.37")) == [("PROMOTION", "0.00", "6.37")]
    sealed = Record(clocks.now(), order=order_rows.find(UUID(honest["order_id"]))).seal()
    assert Record.unseal(sealed).order.head.reduced_label == label["code"]


def test_goods_that_come_back_without_an_order_get_the_price_of_their_label(api, reduce):
    returned = api.call("POST", "/returns", items=[labelled(reduce())], method="CASH")
    assert returned["returns"][0]["refund"] == "4.00"
    assert audits.find_wrong() == []


def test_the_activity_log_names_who_made_and_withdrew_a_label(api, reduce, today, monkeypatch):
    limit_caller(monkeypatch, role="manager")
    label = reduce(1500, unit="g", price_per=1000, sku=(sku := uuid4().hex))
    for _ in range(2):
        api.request("DELETE", f"/reduced-labels/{label['code']}", status=204)
    listed = [one for one in api.get("/changes?kind=PROMOTION")["changes"] if one["label"] == sku]
    assert {one["action"]: one["details"] for one in listed} == {
        "WITHDRAWN": f"code: {label['code']}",
        "REDUCED": f"code: {label['code']}; price: 10.37 -> 4.00; quantity: 1500 g; valid_until: {today}",
    }
    assert [one["by"] for one in listed] == [label["created_by"]] * 2


def test_a_label_has_a_price_that_a_till_can_charge(api, reduce):
    label = reduce(price="4")
    assert label["price"] == "4.00"
    refused = api.call("POST", "/reduced-labels", status=400, **plain(label), price="3.999")
    assert refused["errors"][0]["param"] == "price"


def test_a_group_price_reduces_only_the_units_without_a_label(api, reduce):
    label, user = reduce(), shops.new_user(customer_group="Trade")
    steps = [{"from": 1, "percent": 10}]
    api.call("POST", "/promotions", name="Trade", kind="tiers", steps=steps, customer_groups=["Trade"])
    try:
        sale = api.sell(plain(label), labelled(label), user_id=str(user.user_id), apply_promotions=True)
    finally:
        remove_promotions()
    assert [line["discount"] for line in sale["lines"]] == ["1.04", "6.37"]


def test_an_order_takes_no_label(api, reduce):
    assert api.place(labelled(reduce()), status=400)["errors"][0]["param"] == "items[0].reduced_label"


def test_a_label_is_made_once_and_only_for_a_lower_price_and_a_coming_day(api, reduce, today):
    body = {"product_id": reduce()["product_id"], "price": "5", "quantity": 1, "valid_until": str(today)}
    key = str(uuid4())
    assert api.call("POST", "/reduced-labels", key=key, **body) == api.call("POST", "/reduced-labels", key=key, **body)
    for name, value in {"price": "10.37", "valid_until": str(today - timedelta(days=1))}.items():
        assert api.call("POST", "/reduced-labels", status=400, **body | {name: value})["errors"][0]["param"] == name


@pytest.mark.usefixtures("during_upgrade")
def test_a_label_waits_for_the_upgrade(api, today):
    body = {"product_id": api.product_id, "price": "5", "quantity": 1, "valid_until": str(today)}
    assert api.call("POST", "/reduced-labels", status=409, **body)["code"] == "UPGRADE_UNFINISHED"
