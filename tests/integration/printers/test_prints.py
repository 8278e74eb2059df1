"""The network printer of a till, its drawer, and the gift receipt."""

from datetime import timedelta

import pytest
from structlog.testing import capture_logs

from store_manager import clocks
from store_manager.dao import changes, shifts
from store_manager.errors import DatabaseUnavailable
from tests.support.counters import as_clerk
from tests.support.locations import NORTH, chain_of_shops, limit_caller
from tests.support.printers import PULSE, printer_of
from tests.support.tills import TillClient


@pytest.fixture
def printer(app, till):
    with printer_of(app, till) as printer:
        yield printer


def send(app, till, job):
    response = app.test_client().post(f"/tills/{till}/prints", data=job, content_type="application/octet-stream")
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
        patch.setattr(changes, "add", fail)
        patch.setattr(shifts, "find", fail)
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
