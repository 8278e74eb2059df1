"""A supplier's deliveries and bills: matching, paying, taking back, and the journal."""

from datetime import timedelta
from decimal import Decimal
from uuid import UUID, uuid4

import pytest

from store_manager.app import create_app
from store_manager.dao import bills as bill_rows
from store_manager.dao import plain_deliveries as plain_delivery_rows
from store_manager.maintenance.audit.bills import BillCheck
from store_manager.maintenance.audit.findings import GracePeriod
from store_manager.models.bills import Section
from tests.support.shop.bills import Supplier
from tests.support.shop.purchasing import item
from tests.support.shop.sale_items import pick
from tests.support.shop.staff import Team, reopen


def audit(supplier):
    return [one.code for one in BillCheck(GracePeriod(timedelta(0))).inspect(UUID(supplier.id))]


def test_one_bill_for_several_deliveries_shows_its_difference_until_the_costs_are_corrected(api, travel, today):
    acme = Supplier(api, payment_days=14)
    mug = acme.goods()
    order = acme.order(item(mug, 20, unit_cost="4.00"))
    order.post("arrivals", item(mug, 10, unit_cost="4.50"), freight="3.00")
    travel.by(minutes=1)
    order.post("arrivals", item(mug, 10, unit_cost="5.00"))
    travel.by(minutes=1)
    acme.receive((mug, 2, {"unit_cost": "6.00"}), reference="DN-7")
    found = acme.deliveries()
    assert [pick(one, "value note") for one in found] == [("12.00", "DN-7"), ("50.00", None), ("48.00", None)]

    bill = acme.bill("F-1", "132.25", *found, tax="17.25")
    assert pick(bill, "net matched difference due_on") == ("115.00", "110.00", "5.00", str(today + timedelta(14)))
    order.post("costs", {"product_id": mug, "unit_cost": "5.50"}, step=3)
    assert api.call("GET", acme.url_of(bill))["difference"] == "0.00"
    detailed = api.call("GET", f"{acme.url}/deliveries/items?purchase_order_id={order.id}")["deliveries"]
    assert [(one["items"][0]["unit_cost"], one["bills"][0]["number"]) for one in detailed] == [
        ("5.50", "F-1"),
        ("4.50", "F-1"),
    ]
    assert audit(acme) == []


def test_a_delivery_without_an_order_follows_its_batches_its_corrected_cost_and_its_undo(api):
    acme, other = Supplier(api), Supplier(api)
    mug, jug, tea = acme.goods(), acme.goods(cost=None), other.goods(cost="1.00")
    first = acme.receive((mug, 10), (tea, 3))
    second = acme.receive((jug, 1), (tea, 5, {"supplier_id": acme.id, "unit_cost": "2"}), action_id=first["action_id"])
    (delivery,) = acme.deliveries()
    assert pick(delivery, "products value is_estimated") == (3, "51.00", True)
    assert [one["value"] for one in other.deliveries()] == ["3.00"]

    items_url = f"{acme.url}/deliveries/items?delivery_id={delivery['delivery_id']}"
    line = api.call("GET", items_url)["deliveries"][0]["items"][0]
    assert pick(line, "product_id location is_estimated") == (mug, "main", True)
    acme.receive((mug, 10, {"arrived_as": line["movement_id"], "value": "45.00"}))
    api.call("DELETE", f"/batches/{second['batch_id']}", status=207)
    (detailed,) = api.call("GET", items_url)["deliveries"]
    assert pick(detailed, "value is_estimated") == ("45.00", False)
    assert [pick(one, "product_id quantity unit_cost") for one in detailed["items"]] == [(mug, 10, "4.50")]
    assert acme.receive((mug, 1, {"supplier_id": str(uuid4())}), status=400)["errors"][0]["param"].endswith(
        "supplier_id"
    )


def test_a_cost_that_has_reached_only_the_stock_reaches_its_delivery_when_it_is_entered_again(api, monkeypatch):
    acme = Supplier(api)
    mug = acme.goods()
    acme.receive((mug, 10))
    movement_id = api.call("GET", f"/stocks/{mug}/movements")["movements"][0]["movement_id"]
    corrected = (mug, 10, {"arrived_as": movement_id, "value": "45.00"})
    with monkeypatch.context() as patch:
        patch.setattr(plain_delivery_rows, "set_value", lambda *_: None)
        acme.receive(corrected)
    acme.receive(corrected)
    assert pick(acme.deliveries()[0], "value is_estimated") == ("45.00", False)


def test_pages_have_each_delivery_and_each_bill_once(api, travel):
    acme = Supplier(api)
    mug = acme.goods(cost="1.00")
    for units in (1, 3, 5):
        acme.order(item(mug, units)).post("arrivals", item(mug, units))
        batch = acme.receive((mug, units))
        acme.receive((mug, 1), action_id=batch["action_id"])
        acme.bill(f"F-{units}", units)
        travel.by(days=1)

    def read_all(name, field):
        found, query = [], ""
        while query is not None:
            page = api.call("GET", f"{acme.url}/{name}?limit=2{query}")
            found += [one[field] for one in page[name]]
            query = page["next"] and f"&cursor={page['next']}"
        return found

    assert sorted(read_all("deliveries", "value")) == [f"{units}.00" for units in range(1, 7)]
    assert read_all("bills", "number") == ["F-5", "F-3", "F-1"]


def test_a_number_and_a_delivery_are_taken_once_until_their_bill_is_void(api):
    acme, other = Supplier(api), Supplier(api)
    acme.receive((acme.goods(), 1))
    (delivery,) = acme.deliveries()
    bill = acme.bill("F-1041", "4.10", delivery)
    assert pick(acme.bill(" f 1041", "9.00", status=409), "code bill_id") == ("BILL_EXISTS", bill["bill_id"])
    assert acme.bill("F-2", "4.10", delivery, status=409)["code"] == "DELIVERY_BILLED"
    assert other.bill("F-2", "4.10", delivery, status=422)["errors"][0]["param"] == "deliveries[0]"
    other.bill("F-1041", "1.00")
    acme.credit("F-1041", "1.00")

    assert api.call("DELETE", acme.url_of(bill))["status"] == "VOID"
    again = acme.bill("F-1041", "4.10")
    changed = api.call("PATCH", acme.url_of(again), deliveries=[delivery["delivery_id"]], note="Came later")
    assert pick(changed, "difference note") == ("0.00", "Came later")
    assert pick(api.call("PATCH", acme.url_of(again), deliveries=[], note=None), "difference note") == (None, None)
    assert api.call("GET", acme.url_of(again))["note"] is None
    assert (acme.deliveries()[0]["bills"], audit(acme)) == ([], [])


@pytest.mark.parametrize("has_bills", [False, True])
def test_of_two_colleagues_who_match_one_delivery_only_the_first_does(api, monkeypatch, has_bills):
    acme = Supplier(api)
    acme.receive((acme.goods(), 1))
    (delivery,) = acme.deliveries()
    if has_bills:
        acme.bill("F-0", "1.00")
    write = bill_rows.write

    def let_a_colleague_come_first(*arguments):
        monkeypatch.setattr(bill_rows, "write", write)
        acme.bill("F-1", "4.10", delivery)
        return write(*arguments)

    monkeypatch.setattr(bill_rows, "write", let_a_colleague_come_first)
    assert acme.bill("F-2", "4.10", delivery, status=409)["code"] == "DELIVERY_BILLED"
    assert [one["number"] for one in acme.deliveries()[0]["bills"]] == ["F-1"]


def test_a_bill_is_due_until_it_is_paid_and_a_late_repeat_does_not_pay_it_again(api, today):
    acme = Supplier(api)
    late = acme.bill("F-1", "30.00", dated_on=str(today - timedelta(31)))
    acme.bill("F-2", "20.00")

    def due():
        found = api.call("GET", f"/bills?due_until={today}&limit=100")["bills"]
        return [one["number"] for one in found if one["supplier_name"] == acme.name]

    assert (due(), pick(acme.balance(), "owed overdue")) == (["F-1"], ("50.00", "30.00"))
    url, client, headers = acme.url_of(late), api.app.test_client(), {"Idempotency-Key": uuid4().hex}
    assert client.post(f"{url}/payment", headers=headers).json["paid_on"] == str(today)
    assert (due(), acme.balance()["owed"]) == ([], "20.00")
    assert api.call("POST", f"{url}/payment", status=409)["code"] == "BILL_STATE_CONFLICT"
    assert api.call("DELETE", url, status=409)["code"] == "BILL_STATE_CONFLICT"

    api.call("DELETE", f"{url}/payment")
    assert client.post(f"{url}/payment", headers=headers).json["status"] == "OPEN"
    assert due() == ["F-1"]
    api.call("PATCH", url, due_on=str(today + timedelta(1)))
    assert (due(), audit(acme)) == ([], [])


def test_the_credit_note_of_one_supplier_does_not_lower_what_is_due_to_another(api):
    acme, other = Supplier(api), Supplier(api)
    before = Decimal(api.call("GET", "/bills")["owed"])
    acme.bill("F-1", "100.00")
    acme.credit("C-1", "10.00")
    other.credit("C-1", "60.00")
    assert Decimal(api.call("GET", "/bills")["owed"]) - before == 90
    assert other.balance()["owed"] == "-60.00"


def test_a_wrong_bill_names_its_field(api, today):
    acme = Supplier(api)
    acme.receive((acme.goods(), 1))
    for body, param in (
        ({"tax": "10.01"}, "tax"),
        ({"total": "0"}, "total"),
        ({"total": "-1"}, "total"),
        ({"dated_on": "0207-01-01"}, "dated_on"),
        ({"due_on": str(today - timedelta(1))}, "due_on"),
        ({"deliveries": ["nonsense"]}, "deliveries[0]"),
        ({"kind": "CREDIT_NOTE", "deliveries": [acme.deliveries()[0]["delivery_id"]]}, "deliveries"),
    ):
        refused = api.send("POST", f"{acme.url}/bills", **{"number": "F-1", "total": "10.00"} | body)
        assert [error["param"] for error in refused.json["errors"]] == [param]
    assert api.call("GET", f"{acme.url}/bills")["bills"] == []


def test_the_audit_finds_a_bill_that_has_lost_a_row(api):
    acme = Supplier(api)
    acme.bill("F-1", "1.00")
    rows = [row for row in bill_rows.list_all(UUID(acme.id)) if row.section != Section.HEAD]
    assert bill_rows.write(rows[0], rows, [row for row in rows if row.section != Section.OPEN])
    assert audit(acme) == ["BILL_WRONG"]
    api.call("DELETE", f"{acme.url}/bills/{rows[0].bill_id}")


@pytest.mark.usefixtures("chain")
def test_a_clerk_has_no_bills_and_a_manager_only_those_of_the_own_location(api, settings, database):
    acme = Supplier(api)
    mug = acme.goods()
    acme.receive((mug, 1))
    (at_main,) = acme.deliveries()
    bill = acme.bill("F-1", "4.10")
    acme.receive((mug, 2, {"location": "north"}))
    app = create_app(settings, database)
    try:
        team = Team(app)
        clerk = team.till_of(team.add("Ada"))
        bea = team.add("Bea", "manager")
        assert team.owner.patch(f"/staff/{bea}", json={"locations": ["north"]}).status_code == 200
        manager = team.till_of(bea)
        for path in ("/bills", f"{acme.url}/deliveries", f"{acme.url}/balance", acme.url_of(bill)):
            assert clerk.get(path).status_code == 403
        assert [one["value"] for one in manager.get(f"{acme.url}/deliveries").json["deliveries"]] == ["8.20"]
        assert manager.get(f"{acme.url}/bills").json["bills"] == manager.get("/bills").json["bills"] == []
        assert manager.post(f"{acme.url_of(bill)}/payment").status_code == 403
        body = {"number": "F-2", "total": "4.10"}
        assert (
            manager.post(f"{acme.url}/bills", json=body | {"deliveries": [at_main["delivery_id"]]}).status_code == 422
        )
        assert manager.post(f"{acme.url}/bills", json=body).json["location"] == "north"
    finally:
        reopen(app)
