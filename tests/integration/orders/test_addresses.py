"""The delivery address of an order, from its placing to its deletion."""

from datetime import timedelta
from uuid import UUID, uuid4

import pytest

from store_manager import clocks
from store_manager.controllers.orders import order_inputs, orders
from store_manager.dao import order_addresses as address_rows
from store_manager.dao import orders as order_rows
from store_manager.http.representations import given_field
from store_manager.maintenance.audit import runs as audit
from store_manager.maintenance.audit.addresses import AddressCheck
from store_manager.maintenance.audit.findings import Finding, GracePeriod
from store_manager.models import OrderAddress, OrderRow
from store_manager.services.orders import address_expiry, addresses
from store_manager.services.privacy import erased_addresses
from store_manager.services.recovery import recovery
from store_manager.services.till_records import lost_orders, seals
from store_manager.services.till_records.records import Record
from tests.support.load.dying_servers import AT_ONCE
from tests.support.races import follow_once
from tests.support.shop.sale_items import new_item, one

ADDRESS = {"name": "Zoé <Roy>", "street": "8, rue Neuve", "postcode": "69002", "city": "Lyon", "country": "FR"}
SHOWN = ADDRESS | {"province": None, "phone": None}


def list_cities(order_id):
    return [address.city for address in address_rows.list_all(UUID(order_id))]


def list_all_cities():
    return {address.city for address in OrderAddress.objects.all()}


def hand_over(api, order):
    api.on(order, "payment", method="CARD")
    return api.on(order, "fulfilment")


def test_an_address_changes_until_the_last_unit_is_handed_over(api):
    item, key = new_item(quantity=2), str(uuid4())
    order = api.place(item, address=ADDRESS | {"street": " 8,  rue Neuve "}, key=key)
    api.place(item, address=ADDRESS | {"street": " 8,  rue Neuve "}, key=key)
    url = f"/orders/{order['order_id']}/address"
    first = api.request("GET", url)
    assert (order["has_address"], first.json, list_cities(order["order_id"])) == (True, SHOWN, ["Lyon"])

    moved = ADDRESS | {"city": "Bron", "phone": "04 72 00 00 00"}
    etag = api.request("PUT", url, moved, If_Match=first.headers["ETag"]).headers["ETag"]
    api.request("PUT", url, ADDRESS, If_Match=first.headers["ETag"], status=412)
    assert api.request("PUT", url, moved).headers["ETag"] == etag != first.headers["ETag"]
    assert list_cities(order["order_id"]) == ["Bron"]
    assert "Bron" not in str([api.get("/changes"), api.get("/orders"), api.get("/events")])

    api.on(order, "payment", method="CARD")
    api.on(order, "fulfilment", items=[one(item)])
    api.request("PUT", url, ADDRESS)
    api.on(order, "fulfilment")
    assert "/repeat" in api.request("PUT", url, moved, status=409).json["detail"]
    repeated = api.on(order, "repeat")
    assert api.request("DELETE", url).json["has_address"] is False
    assert (api.get(url, status=404)["code"], list_cities(order["order_id"])) == ("NOT_FOUND", [])
    assert api.on(repeated, "address", "GET") == SHOWN


def test_an_incomplete_address_is_refused_by_its_fields(api):
    refused = api.place(new_item(), address={"name": " ", "city": "Lyon", "country": "France"}, status=400)
    assert {error["param"] for error in refused["errors"]} == {"address.name", "address.street", "address.country"}
    assert api.place(new_item(), address=None)["has_address"] is False


def test_a_handover_that_overtakes_a_change_keeps_its_address(api, monkeypatch):
    order = api.place(new_item(), address=ADDRESS)
    follow_once(monkeypatch, address_rows, "insert", lambda *_: hand_over(api, order))
    api.on(order, "address", "PUT", status=409, **ADDRESS | {"city": "Bron"})
    assert list_cities(order["order_id"]) == ["Lyon"]


def test_an_order_that_was_refused_or_never_written_leaves_no_address(api, monkeypatch):
    api.place(new_item(quantity=51), address=ADDRESS | {"city": "Refused"}, status=409)
    with monkeypatch.context() as planted:
        planted.setattr(order_rows, "insert", lambda _: 1 / 0)
        api.place(new_item(), address=ADDRESS | {"city": "Unwritten"}, status=500)
    assert list_all_cities() & {"Refused", "Unwritten"} == {"Unwritten"}
    list(recovery.recover(recovery.Limits(pending=AT_ONCE, unpaid=None)))
    assert "Unwritten" not in list_all_cities()


def test_an_erasure_deletes_the_addresses_that_a_customers_export_has(api, monkeypatch):
    monkeypatch.setattr(erased_addresses, "ORDERS_PER_PAGE", 2)
    user_id, other_id = (api.post("/users", {"name": "Zoé"})["user_id"] for _ in range(2))
    placed = [api.place(new_item(), user_id=one_id, address=ADDRESS) for one_id in (user_id, None, other_id)]
    api.on(placed[1], "customer", "PUT", user_id=user_id)
    for order in (*placed, api.place(new_item(), user_id=user_id)):
        hand_over(api, order)
    export = api.request("GET", f"/users/{user_id}/addresses", Accept="text/csv").text
    assert [order["number"] in export for order in placed] == [True, True, False]
    assert export.count("8, rue Neuve") == 2
    api.request("DELETE", f"/users/{user_id}")
    assert [list_cities(order["order_id"]) for order in placed] == [[], [], ["Lyon"]]
    assert [api.on(order, verb="GET")["has_address"] for order in placed] == [False, False, True]


@pytest.mark.parametrize("is_kept", [True, False])
def test_whoever_replaces_the_customer_says_whether_the_address_stays(api, is_kept):
    former_id, user_id = (api.post("/users", {"name": "Zoé"})["user_id"] for _ in range(2))
    order = api.place(new_item(), user_id=former_id, address=ADDRESS)
    change = {"user_id": user_id, "replaces": former_id}
    assert api.on(order, "customer", "PUT", status=400, **change)["errors"][0]["param"] == "keep_address"
    api.on(order, "customer", "PUT", keep_address=is_kept, **change)
    cities = ["Lyon"] if is_kept else []
    assert (api.on(order, verb="GET")["has_address"], list_cities(order["order_id"])) == (is_kept, cities)
    assert [one["city"] for one in api.get(f"/users/{user_id}/addresses")["addresses"]] == cities


def test_a_guests_address_expires_90_days_after_the_order_has_ended(api, travel):
    user_id = api.post("/users", {"name": "Zoé"})["user_id"]
    placed = [api.place(new_item(), address=ADDRESS) for _ in range(4)]
    delivered, cancelled, named_later, _still_open = placed
    travel.by(days=30)
    hand_over(api, delivered)
    api.on(cancelled, verb="DELETE")
    api.on(hand_over(api, named_later), "customer", "PUT", user_id=user_id)

    def list_kept_after(days):
        travel.by(days=days)
        address_expiry.run_daily_pass()
        return [(bool(list_cities(one["order_id"])), api.on(one, verb="GET")["has_address"]) for one in placed]

    assert list_kept_after(89) == [(True, True)] * 4
    assert list_kept_after(1) == [(False, False)] * 2 + [(True, True)] * 2


def test_the_audit_deletes_what_an_old_backup_brings_back(api, travel):
    order = hand_over(api, api.place(new_item(), address=ADDRESS))
    without_order = uuid4()
    addresses.store(addresses.build(ADDRESS), without_order, 1)
    travel.by(days=100)
    found = [
        one for one in audit.run([AddressCheck(GracePeriod(timedelta(0)))], repair=True) if isinstance(one, Finding)
    ]
    assert {(one.code, one.repaired) for one in found} == {("PERSONAL_DATA_LEFT", True)}
    assert list_cities(order["order_id"]) == list_cities(str(without_order)) == []


def test_a_tills_record_has_no_address_and_brings_back_no_replaced_one(api):
    order = api.place(new_item(), address=ADDRESS)
    stored, restored_at = order_rows.find(UUID(order["order_id"])), clocks.now()
    assert b"Lyon" not in seals.unseal(Record(restored_at, order=stored).seal())

    def bring_back(version):
        lost = stored.replace(address_id=uuid4(), version=version)
        lost_orders.bring_back(lost, Record(restored_at, order=lost), restored_at)

    bring_back(10)
    assert "Enter it again" in api.on(order, "address", "GET", status=404)["detail"]
    assert "The address is missing." in api.request("GET", f"/orders/{order['order_id']}/slip.html?lang=en").text
    repeated = api.on(order, "repeat")
    assert "Enter it again" in api.on(repeated, "address", "GET", status=404)["detail"]
    api.on(order, "address", "PUT", **ADDRESS | {"city": "Bron"})
    bring_back(20)
    assert api.on(order, "address", "GET")["city"] == "Bron"


def test_a_column_that_a_developer_makes_writable_is_stored_by_the_placing(api, monkeypatch):
    name = "payment_reference"
    monkeypatch.setitem(orders.ORDER_NEW.model, name, given_field(OrderRow.column(name), required=False))
    monkeypatch.setattr(order_inputs, "_FURTHER_COLUMNS", {name})
    assert api.on(api.place(new_item(), **{name: "Gift wrap"}), verb="GET")[name] == "Gift wrap"
