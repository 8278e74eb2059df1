"""Goods that go back to a supplier, with and without a purchase order, and the credit that is expected for them."""

from datetime import timedelta
from uuid import UUID, uuid4

import pytest

from store_manager.maintenance.audit.findings import GracePeriod
from store_manager.maintenance.audit.purchasing import ConsignmentCheck
from tests.support.shop.bills import Supplier
from tests.support.shop.purchasing import held, item
from tests.support.shop.sale_items import pick


def stock_of(api, product):
    return pick(api.call("GET", f"/stocks/{product}"), "quantity available short")


def test_a_reserved_lamp_goes_back_for_a_replacement_and_its_order_waits_again(api):
    acme = Supplier(api)
    lamp = acme.goods(0)
    ordered = api.place(item(lamp, 1), allow_short=True)
    purchase = acme.order(item(lamp, 1))
    purchase.post("arrivals", item(lamp, 1))
    order_url = f"/orders/{ordered['order_id']}"
    assert not api.call("GET", order_url)["waiting"]

    refused = purchase.post("returns", item(lamp, 1), replace=True, status=409)
    assert pick(refused, "code are_reserved") == ("STOCK_SHORT", True)
    returned = purchase.post("returns", item(lamp, 1), replace=True, allow_short=True)
    assert pick(returned["items"][0], "returned outstanding") == (1, 1)
    assert stock_of(api, lamp) == (0, 0, 1)
    assert api.call("GET", order_url)["waiting"]
    assert acme.balance()["expected_credit"] == "0.00"

    purchase.post("closing")  # no replacement comes
    assert acme.balance()["expected_credit"] == "4.10"
    assert purchase.audit(timedelta(0)) == []


def test_a_reserved_unit_that_never_came_is_taken_off_its_delivery(api):
    acme = Supplier(api)
    mug = acme.goods()
    purchase = acme.order(item(mug, 10))
    purchase.post("arrivals", item(mug, 10))
    api.place(item(mug, 10))
    purchase.post("corrections", item(mug, 1), status=409)
    purchase.post("corrections", item(mug, 1), allow_short=True)
    assert stock_of(api, mug) == (9, 0, 1)
    assert [one["value"] for one in acme.deliveries()] == ["36.90"]


def test_goods_go_back_without_an_order_but_never_more_than_are_there(api):
    acme = Supplier(api)
    mug, cheese = acme.goods(5), acme.goods(2000, "12.50", unit="g", price_per=1000)
    api.place(item(mug, 4))
    refused = acme.send_back(item(mug, 6), allow_short=True, status=409)
    assert (refused["lines"][0]["available"], "are_reserved" in refused) == (5, False)
    acme.send_back(item(mug, 2), status=409)
    assert acme.deliveries() == []

    body = {"supplier_id": acme.id, "items": [item(mug, 2, unit_cost="3.00"), item(cheese, 500)], "allow_short": True}
    client, headers = api.app.test_client(), {"Idempotency-Key": uuid4().hex}
    sent, again = (client.post("/supplier-returns", json=body, headers=headers).json for _ in range(2))
    assert (sent, sent["total"]) == (again, "12.25")
    assert (stock_of(api, mug), held(cheese)) == ((3, 0, 1), (1500, "18.75"))
    assert pick(acme.deliveries()[0], "kind value expected_credit") == ("RETURN", "12.25", "12.25")
    assert api.call("GET", f"/purchase-orders?supplier_id={acme.id}")["purchase_orders"] == []

    url = f"/supplier-returns/{sent['supplier_return_id']}"
    note = acme.credit("C-1", "5.00", sent)
    assert api.call("POST", f"{url}/recall", status=409)["code"] == "CONSIGNMENT_STATE_CONFLICT"
    api.call("DELETE", acme.url_of(note))
    assert [api.call("POST", f"{url}/recall")["was_recalled"] for _ in range(2)] == [True, True]
    assert (stock_of(api, mug), held(cheese)) == ((5, 1, 0), (2000, "25.00"))
    assert (acme.balance()["expected_credit"], acme.deliveries()) == ("0.00", [])
    assert ConsignmentCheck(GracePeriod(timedelta(0))).inspect(UUID(sent["supplier_return_id"])) == []


def test_credit_notes_settle_returns_in_parts_and_the_oldest_first(api, travel):
    acme = Supplier(api)
    mug = acme.goods(20, "10.00")
    purchase = acme.order(item(mug, 5))
    purchase.post("arrivals", item(mug, 5))
    purchase.post("returns", item(mug, 3))
    travel.by(minutes=1)
    acme.send_back(item(mug, 2))
    first, second = acme.balance()["returns"]

    note = acme.credit("C-1", "46.00", second, first, tax="6.00")
    assert pick(note, "matched difference") == ("40.00", "0.00")
    assert pick(acme.balance(), "owed expected_credit") == ("-46.00", "10.00")
    assert [one["delivery_id"] for one in acme.balance()["returns"]] == [second["delivery_id"]]
    assert acme.credit("C-2", "1.00", first, status=409)["code"] == "DELIVERY_BILLED"

    rest = acme.credit("C-2", "4.00", second, is_final=True)
    assert acme.balance()["expected_credit"] == "0.00"
    api.call("DELETE", acme.url_of(rest))
    assert acme.balance()["expected_credit"] == "10.00"

    deducting = acme.bill("F-1", "40.00", acme.deliveries()[-1], second)  # 50.00 of goods, less the rest of the return
    assert (deducting["difference"], acme.balance()["expected_credit"]) == ("0.00", "0.00")


def test_the_part_of_a_void_credit_note_is_expected_again_although_another_has_credited_the_rest(api):
    acme = Supplier(api)
    sent = acme.send_back(item(acme.goods(2, "10.00"), 2))
    mistaken = acme.credit("C-1", "15.00", sent)
    acme.credit("C-2", "5.00", sent)
    assert pick(acme.balance(), "expected_credit returns") == ("0.00", [])
    api.call("DELETE", acme.url_of(mistaken))
    assert acme.balance()["expected_credit"] == "15.00"
    assert acme.credit("C-1", "17.25", sent, tax="2.25")["difference"] == "0.00"


@pytest.mark.usefixtures("during_upgrade")
def test_returns_and_bills_wait_for_the_upgrade(api):
    acme = Supplier(api)
    mug = acme.goods(5)
    refused = [
        acme.send_back(item(mug, 1), status=409),
        acme.bill("F-1", "1.00", status=409),
        acme.receive((mug, 1, {"supplier_id": acme.id}), status=409),
        api.call("PATCH", acme.url, payment_days=10, status=409),
        api.call("PATCH", "/shop", bills_exported_from="2020-01-01", status=409),
    ]
    assert {one["code"] for one in refused} == {"UPGRADE_UNFINISHED"}
    acme.receive((mug, 1))
    assert (held(mug)[0], acme.deliveries()) == (6, [])
