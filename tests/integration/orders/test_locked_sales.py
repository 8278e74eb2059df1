"""The sales of a locked till, and the numbers on offline slips."""

from datetime import datetime, timedelta
from uuid import uuid4

import pytest

from store_manager import clocks
from store_manager.dao import metadata as metadata_rows
from store_manager.models.orders import number_of
from store_manager.services.requests.idempotency_keys import derive_id
from store_manager.services.system import restores
from tests.support.shop.staff import Team, reopen


@pytest.fixture
def team(app):
    try:
        yield Team(app)
    finally:
        reopen(app)


def sale_of(product_id, quantity=1):
    return {"items": [{"product_id": product_id, "quantity": quantity}], "payments": [{"method": "CARD"}]}


def offline():
    return {"sold_at": clocks.system_time().isoformat()}


def test_a_locked_sale_names_only_its_sender_and_gets_nothing_from_his_role(team):
    sale = sale_of(team.product(20, price=10)) | offline()
    nobody = {f"Locked till (via {team.name})"}

    def send(**more):
        booked = team.owner.post("/sales", json=sale | more).json
        assert team.owner.post(f"/orders/{booked['order_id']}/review").status_code == 200
        assert {step["by"] for step in booked["history"] + booked["entries"]} == nobody
        return booked["total"], [flag["kind"] for flag in booked["flags"]]

    assert send(locked=True) == ("10.00", ["LOCKED"])
    assert send(sold_by="locked TILL") == ("10.00", ["LOCKED"])
    discounts = [{"percent": 50, "reason": "Friend"}]
    assert send(locked=True, discounts=discounts) == ("5.00", ["LOCKED", "BEYOND_LOCKED", "DISCOUNT"])
    assert send(locked=True, items=[sale["items"][0] | {"unit_price": "1.00"}]) == ("1.00", ["LOCKED", "PRICE"])
    repair = {"product_id": team.product(open_price=True), "quantity": 1, "unit_price": "0.01"}
    assert send(locked=True, items=[repair]) == ("0.01", ["LOCKED", "BEYOND_LOCKED"])
    assert send(locked=True, payments=[{"method": "CHEQUE"}]) == ("10.00", ["LOCKED", "BEYOND_LOCKED"])
    assert send(locked=True, promotion_codes=["STAFF"])[1] == ["LOCKED", "BEYOND_LOCKED", "PROMOTION_CODE"]

    def refused(body):
        return team.owner.post("/sales", json=body).json["errors"][0]["param"]

    assert refused(sale_of(repair["product_id"]) | {"locked": True}) == "locked"
    assert refused(sale | {"locked": True, "sold_by": "Ada"}) == "sold_by"

    ends_at = datetime.fromisoformat(team.owner.get("/session").json["ends_at"])
    assert timedelta(hours=11) < ends_at - clocks.system_time() <= timedelta(hours=12)


def flags_of(team, sale, session=None):
    """Send a sale, with the ids of the session in which it was made. Return the kind and the name of each flag."""
    headers = {"Till-Seller": session["staff_id"], "Till-Device": session["device_id"]} if session else {}
    booked = team.owner.post("/sales", json=sale, headers=headers).json
    listed = [order["order_id"] for order in team.owner.get("/sales/flagged").json["orders"]]
    assert listed == [booked["order_id"]] * bool(booked["flags"])
    team.owner.post(f"/orders/{booked['order_id']}/review")
    return [(flag["kind"], flag["actual"]) for flag in booked["flags"]]


def test_a_sale_of_a_removed_seller_or_a_revoked_device_is_flagged_whatever_its_time(team):
    backdated = (clocks.system_time() - timedelta(hours=5)).isoformat()
    sale = sale_of(team.product(20)) | {"sold_at": backdated, "sold_by": "Zoé"}
    session = team.till_of(team.add("Zoé", "manager")).get("/session").json
    assert flags_of(team, sale, session) == flags_of(team, sale) == []

    team.owner.delete(f"/staff/{session['staff_id']}")
    assert flags_of(team, sale, session) == [("SELLER_REMOVED", "Zoé")]
    assert flags_of(team, sale) == [("SELLER_REMOVED", "Zoé")], "a till of 1.5.0 sends only the name"

    team.add("Zoé")
    team.owner.delete(f"/devices/{session['device_id']}")
    assert flags_of(team, sale, session) == [("SELLER_REMOVED", "Zoé"), ("DEVICE_REVOKED", "Till")]
    assert flags_of(team, sale) == [], "the name is now that of a colleague"

    refused = team.owner.post("/sales", json=sale, headers={"Till-Device": "front"})
    assert (refused.status_code, refused.json["errors"][0]["param"]) == (400, "Till-Device")


def test_a_flag_names_a_removed_seller_only_to_those_who_see_the_staff(team):
    team.owner.delete(f"/staff/{team.add('Zoé')}")
    user_id = team.owner.post("/users", json={"name": "Ada"}).json["user_id"]
    sale = sale_of(team.product()) | offline() | {"sold_by": "Zoé", "user_id": user_id}
    assert flags_of(team, sale) == [("SELLER_REMOVED", "Zoé")]

    export = team.owner.get(f"/users/{user_id}/export").json

    (flag,) = export["orders"][0]["flags"]
    assert (flag["kind"], flag["actual"]) == ("SELLER_REMOVED", None)


def test_a_revoked_key_flags_its_sales_unless_a_restore_has_revoked_it(team, request):
    request.addfinalizer(lambda: metadata_rows.record(restores.RESTORED, ""))
    sale = sale_of(team.product()) | offline()
    key_ids = {
        name: team.owner.post("/keys", json={"name": name, "role": "clerk"}).json["key_id"] for name in ("Van", "Stall")
    }
    team.owner.delete(f"/keys/{key_ids['Van']}")
    backup_began_at = clocks.now()
    assert flags_of(team, sale | {"sold_by": "Stall"}) == []

    team.owner.delete(f"/keys/{key_ids['Stall']}")
    restores.record(backup_began_at)
    assert flags_of(team, sale | {"sold_by": "Van"}) == [("SELLER_REMOVED", "Van")]
    assert flags_of(team, sale | {"sold_by": "Stall"}) == []


def test_the_number_of_a_slip_finds_a_sale_whose_first_attempt_failed(team):
    key, sale = str(uuid4()), sale_of(team.product(1), 2)
    headers = {"Idempotency-Key": key}
    slip_number = number_of(derive_id("POST /sales", key))
    assert team.owner.post("/sales", json=sale, headers=headers).json["code"] == "STOCK_SHORT"
    booked = team.owner.post("/sales", json=sale | offline() | {"locked": True}, headers=headers).json
    team.owner.post(f"/orders/{booked['order_id']}/review")

    def find(number):
        return [order["order_id"] for order in team.owner.get(f"/orders?search={number}").json["orders"]]

    assert booked["number"] != slip_number
    assert find(booked["number"]) == [booked["order_id"]]
    assert find(slip_number) == [booked["order_id"]]
