"""The network printer of a till, its drawer, and the gift receipt."""

from datetime import timedelta

import pytest
from structlog.testing import capture_logs

from store_manager import clocks
from store_manager.dao import changes as change_rows
from store_manager.dao import shifts as shift_rows
from store_manager.errors import DatabaseUnavailable
from tests.support.servers.printers import PULSE, printer_of
from tests.support.shop.locations import NORTH, chain_of_shops, limit_caller
from tests.support.shop.sale_items import as_clerk
from tests.support.shop.tills import TillClient, configured_shop


@pytest.fixture
def printer(app, till):
    with printer_of(app, till) as printer:
        yield printer


def send(app, till, job, **query):
    options = {"data": job, "query_string": query, "content_type": "application/octet-stream"}
    response = app.test_client().post(f"/tills/{till}/prints", **options)
    return response.json["code"] if response.data else response.status_code


def openers(api, till):
    listed = api.get("/changes?kind=TILL&limit=100")["changes"]
    return [one["by"] for one in listed if (one["action"], one["label"]) == ("DRAWER_OPENED", till)]


def test_only_a_known_job_of_a_clerk_of_the_location_reaches_the_printer(app, till, printer, monkeypatch):
    largest = b"x" * 65_536
    assert send(app, till, largest) == 204
    assert send(app, till, largest + b"x") == "BODY_TOO_LARGE"
    assert send(app, till, b"") == send(app, till, b"Total\n\x1d(E\x03\x00\x01IN") == "REQUEST_INVALID"
    assert send(app, "no-such-till", b"Total\n") == "SHIFT_NOT_FOUND"
    with chain_of_shops(), monkeypatch.context() as patch:
        limit_caller(patch, NORTH, role="clerk")
        assert send(app, till, b"Total\n") == "OPERATION_NOT_ALLOWED"
    assert printer.jobs == [largest]
    printer.switch_off()
    assert send(app, till, b"Total\n") == "PRINTER_UNREACHABLE"


def test_a_till_without_a_printer_says_so(app, till):
    assert send(app, till, b"Total\n") == "PRINTER_NOT_SET_UP"


def test_a_till_chooses_among_the_named_printers_and_never_by_address(app, till):
    api = TillClient(app, till)
    with printer_of(app, "printer-1") as first, printer_of(app, "printer-2") as second:
        assert api.get(f"/tills/{till}/printers") == {"printers": [{"printer": "printer-1"}, {"printer": "printer-2"}]}
        assert send(app, till, b"Total\n", printer="Printer-2") == 204
        assert send(app, till, b"Total\n", printer=str(first.address)) == "PRINTER_NOT_SET_UP"
        api.request("POST", f"/tills/{till}/drawer-openings?printer=printer-1", {"pulse": True}, status=204)
        assert (first.jobs, second.jobs) == ([PULSE], [b"Total\n"])


def test_the_cash_of_one_till_does_not_explain_a_pulse_for_the_printer_of_another(app, till):
    api = TillClient(app, till)
    other = f"x{till[:9]}"
    with configured_shop(tills=[{"till": till}, {"till": other}]), printer_of(app, other):
        api.sell_units()
        assert send(app, till, PULSE, printer=other) == 204
    assert (len(openers(api, till)), len(openers(api, other))) == (0, 1)


def test_a_pulse_is_listed_despite_its_cash_if_another_till_was_the_last_to_open_that_drawer(app, till):
    other, name = f"x{till[:9]}", f"printer-{till[:9]}"
    with configured_shop(tills=[{"till": till}, {"till": other}]), printer_of(app, name):
        for code in (other, other, till, till):
            (api := TillClient(app, code)).sell_units()
            assert send(app, code, PULSE, printer=name) == 204
    assert (len(openers(api, till)), len(openers(api, other))) == (1, 0)


@pytest.mark.usefixtures("printer")
def test_a_sale_that_arrives_after_its_pulse_explains_that_pulse_and_no_other(app, till, monkeypatch, travel):
    api = TillClient(app, till)
    item = {"product_id": api.product_id, "quantity": 1, "unit_price": "10.00"}
    as_clerk(monkeypatch)

    def sell_offline(method, at, key):
        body = {"items": [item], "payments": [{"method": method}], "till": till, "sold_at": f"{at.isoformat()}Z"}
        response = app.test_client().post("/sales", json=body, headers={"Idempotency-Key": f"{till}-{key}"})
        assert response.status_code == 201, response.text
        return len(openers(api, till))

    sold_at = clocks.now()
    assert send(app, till, PULSE) == send(app, till, PULSE) == 204
    api.request("POST", f"/tills/{till}/drawer-openings", {"pulse": True}, status=204)
    travel.by(minutes=30)
    assert sell_offline("CARD", sold_at, "card") == 3
    assert sell_offline("CASH", sold_at + timedelta(minutes=10), "later") == 3
    assert [sell_offline("CASH", sold_at, "first") for _ in range(2)] == [2, 2]
    assert sell_offline("CASH", sold_at, "second") == 1
    assert sell_offline("CASH", sold_at, "third") == 1  # an opening that the clerk asked for stays
    assert [one["label"] for one in api.get("/changes?kind=TILL&by=Marie")["changes"]].count(till) == 1

    sold_at = clocks.now()
    assert sell_offline("CASH", sold_at, "prompt") == 1
    assert send(app, till, PULSE) == send(app, till, PULSE) == 204
    assert sell_offline("CASH", sold_at, "prompt") == 2  # it has explained one of them already


@pytest.mark.usefixtures("printer")
def test_each_booking_of_cash_explains_one_pulse_and_all_others_are_listed(app, till, monkeypatch, travel):
    api = TillClient(app, till)

    def pulse_is_listed():
        before = len(openers(api, till))
        assert send(app, till, b"Thank you\n" + PULSE) == 204
        return len(openers(api, till)) > before

    order = api.sell_units(2)
    assert [pulse_is_listed(), pulse_is_listed()] == [False, True]
    api.take_back(order)
    assert not pulse_is_listed()
    api.post(f"{api.shift()}/cash-movements", {"kind": "IN", "amount": 5})
    assert [pulse_is_listed(), pulse_is_listed()] == [False, True]
    by_card = api.sell_units(1, {"method": "CARD"})
    api.on(by_card, "payment", "PATCH", method="CASH")
    assert pulse_is_listed()

    api.sell_units()
    travel.by(minutes=2)
    as_clerk(monkeypatch)
    with capture_logs() as logged:
        assert pulse_is_listed()
    assert openers(api, till)[0] == "Marie"
    assert [(one["till"], one["by"]) for one in logged if one["event"] == "drawer_pulse"] == [(till, "Marie")]


def test_an_opening_without_a_sale_is_listed_once_and_before_the_pulse(app, till, printer, monkeypatch):
    api, path = TillClient(app, till), f"/tills/{till}/drawer-openings"
    as_clerk(monkeypatch)
    api.request("POST", path, {"pulse": True}, status=204)
    earlier = {"opened_at": f"{(clocks.now() - timedelta(hours=1)).isoformat()}Z"}
    for _ in range(2):
        api.request("POST", path, earlier, status=204)
    api.request("POST", path, earlier | {"pulse": True}, status=400)
    assert (openers(api, till), printer.pulses) == (["Marie"] * 2, 1)

    def fail(*_, **__):
        raise DatabaseUnavailable("down")

    with monkeypatch.context() as patch:
        patch.setattr(change_rows, "add", fail)
        patch.setattr(shift_rows, "find", fail)
        api.request("POST", path, {"pulse": True}, status=503)
        assert send(app, till, PULSE) == 204  # for the cash of an offline sale
    assert printer.pulses == 2
    printer.switch_off()
    api.request("POST", path, {"pulse": True}, status=503)
    assert len(openers(api, till)) == 2


def test_a_gift_receipt_has_the_goods_and_the_barcode_but_no_amount(app, till):
    api = TillClient(app, till)
    order = api.sell_units(3, discounts=[{"percent": 10, "reason": "Regular"}])
    path = f"/orders/{order['order_id']}/receipt.html?lang=en&gift=true"
    page = api.request("GET", path).text
    assert all(part in page for part in ("Gift receipt", "<td>3</td>", f'data-code="{order["number"]}"'))
    assert not [part for part in ("10.00", "30.00", order["total"], "Regular", "Cash", "Total") if part in page]
    api.take_back(order)
    api.request("GET", f"{path}&entry=2", status=400)
