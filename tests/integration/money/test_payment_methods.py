"""The shop's own payment methods."""

import pytest

from store_manager import clocks
from tests.support.shop.tills import TillClient, configured_shop, pick

VOUCHER = {"method": "VOUCHER", "name": "Meal <voucher>"}


@pytest.fixture
def counter(app):
    with configured_shop("france") as till:
        yield TillClient(app, till, price="10.00")


def offer(counter, *methods, status=200):
    return counter.call("PATCH", "/shop", payment_methods=methods, status=status)


def receipt_of(counter, order):
    return counter.request("GET", f"/orders/{order['order_id']}/receipt.html").text


def test_a_renamed_or_removed_method_keeps_its_takings_and_its_receipts(counter):
    early = counter.place(*counter.items())
    assert offer(counter, VOUCHER | {"method": " voucher "})["payment_methods"] == [VOUCHER]
    counter.on(early, "payment", method="voucher", till=counter.till)
    first = counter.sell_units(2, {"method": "VOUCHER"})
    offer(counter, VOUCHER | {"name": "Lunch pass"})
    assert "Meal &lt;voucher&gt;" in receipt_of(counter, first)
    assert "Lunch pass" in receipt_of(counter, early)
    offer(counter)
    counter.take_back(first)
    counter.sell_units(1, {"method": "Unlisted"})
    shift = counter.get(counter.shift())
    assert [pick(one, "method total") for one in shift["methods"]] == [["Unlisted", "10.00"], ["VOUCHER", "20.00"]]
    assert shift["expected"] == "0.00"


def test_a_locked_till_may_take_a_listed_method(counter):
    offer(counter, VOUCHER)
    counter.items()  # its product must be counted before the time of the sale
    sale = counter.sell_units(1, {"method": "VOUCHER"}, locked=True, sold_at=clocks.system_time().isoformat())
    assert [flag["kind"] for flag in sale["flags"]] == ["LOCKED"]


@pytest.mark.parametrize("field", ["method", "name"])
def test_a_reserved_or_repeated_spelling_is_refused(counter, field):
    reserved = ("cash", " Card ", "Gift-card", "store credit", "STORE_ACCOUNT", "Espèces", "unverified points", "--")
    for spelling in (*reserved, VOUCHER[field].lower()):
        refusal = offer(counter, VOUCHER, {"method": "CHEQUE", "name": "Cheque", field: spelling}, status=400)
        assert [one["param"] for one in refusal["errors"]] == [f"payment_methods[1].{field}"], spelling


@pytest.mark.usefixtures("during_upgrade_to_1_4")
def test_a_method_waits_until_no_older_server_could_drop_it(counter):
    assert offer(counter, VOUCHER, status=409)["code"] == "UPGRADE_UNFINISHED"
