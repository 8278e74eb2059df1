"""Offline sales and corrections that arrive after a stock or a drawer was counted."""

from datetime import timedelta
from decimal import Decimal
from uuid import uuid4

import pytest

from store_manager import clocks
from store_manager.dao import orders as order_rows
from store_manager.errors import DatabaseUnavailable
from store_manager.maintenance.audit.findings import GracePeriod
from store_manager.maintenance.audit.tills import ShiftCheck
from store_manager.models.journal import Figure, Figures
from store_manager.services.money import shifts
from store_manager.services.orders import offline
from tests.support.shop.sale_items import CARD, as_clerk, balance_of, new_item, pick, stock_of
from tests.support.shop.tills import configured_shop
from tests.support.waiting import until

pytestmark = pytest.mark.usefixtures("database")

CASH = {"method": "CASH"}


@pytest.fixture
def till(api):
    """A till in its first shift, in a shop that rounds cash to 0.05 and has no taxes by default."""
    with configured_shop(default_tax_class="zero") as code:
        api.call("GET", f"/tills/{code}")
        yield code


def moment(**ago):
    """Return a time that is before all that follows."""
    now = clocks.now()
    until(lambda: clocks.now() > now, "the clock moves on")
    return f"{(now - timedelta(**ago)).isoformat(timespec='milliseconds')}Z"


def flags_of(sale):
    return [pick(flag, "kind expected actual") for flag in sale["flags"]]


def count(api, item, quantity):
    api.call("PUT", f"/stocks/{item['product_id']}", quantity=quantity)


def close(api, till, number, counted):
    return api.call("POST", f"/tills/{till}/shifts/{number}/closing", counted=counted)


def shifts_of(api, till, names):
    """Return figures of each shift, oldest first. The list, the single reports and the audit must agree."""
    listed = api.call("GET", f"/tills/{till}/shifts")["shifts"][::-1]
    for shift in listed:
        assert api.call("GET", f"/tills/{till}/shifts/{shift['shift']}") == shift
        assert api.call("GET", f"/tills/{till}/shifts?limit=1")["shifts"] == listed[-1:]
        assert ShiftCheck(GracePeriod(timedelta(0))).inspect((till, shift["shift"])) == []
    return [pick(shift, names) for shift in listed]


def test_units_that_were_sold_before_a_count_are_not_deducted_again(api):
    item = new_item(quantity=3, on_hand=10)
    before = moment()
    count(api, item, 7)
    assert (flags_of(api.sell(item, sold_at=before)), stock_of(item)) == ([("STOCK", None, "3")], (7, 0))
    assert (flags_of(api.sell(item, sold_at=moment())), stock_of(item)) == ([], (4, 0))


def test_an_interrupted_sale_finds_the_counted_units_once(api, monkeypatch):
    item, attempts = new_item(quantity=3, on_hand=10), []
    before = moment()
    count(api, item, 7)

    def fail(order, *_, **__):
        attempts.append(order)
        raise DatabaseUnavailable("Lost before the decision")

    with monkeypatch.context() as planted:
        planted.setattr(order_rows, "complete_sale", fail)
        assert api.send("POST", "/sales", items=[item], payments=[CARD], sold_at=before).status_code >= 500
    sale = api.on({"order_id": offline.complete(attempts[0]).head.order_id}, "review")
    assert (flags_of(sale), stock_of(item)) == ([("STOCK", None, "3")], (7, 0))


def test_a_count_that_is_sent_later_includes_a_sale_that_arrived_in_between(api):
    item = new_item(quantity=3, on_hand=10)
    sold_at, counted_at = moment(), moment()
    api.sell(item, sold_at=sold_at)
    api.sell(item | {"quantity": 1}, sold_at=moment())
    api.send("POST", "/batches/counts", lines=[item | {"quantity": 7, "counted_at": counted_at}])
    assert stock_of(item) == (6, 0)


def test_a_first_count_includes_an_earlier_sale(api):
    product = api.call("POST", "/products", sku=uuid4().hex, name="Tea", price=1)
    item, before = {"product_id": product["product_id"], "quantity": 3}, moment()
    count(api, item, 7)
    api.sell(item, sold_at=before)
    assert stock_of(item) == (7, 0)


@pytest.mark.parametrize(
    ("balance", "second", "paid", "flags"),
    [
        ("25.00", {"tendered": "20.00"}, [("25.00", None), ("15.00", "5.00")], []),
        ("25.00", CARD, [("25.00", None), ("15.00", None)], []),
        ("99.00", CARD | {"amount": 15}, [("25.00", None), ("15.00", None)], []),
        ("5.00", {"tendered": "20.00"}, [("5.00", None), ("15.00", None), ("20.00", "0.00")], ["CARD"]),
    ],
)
def test_a_card_without_an_amount_leaves_the_rest_to_the_next_payment(api, balance, second, paid, flags):
    code = api.new_card(balance)
    sale = api.sell(new_item("40.00"), payments=[{"gift_card": code}, second], sold_at=moment())
    assert [pick(entry, "amount change") for entry in sale["entries"]] == paid
    assert [flag["kind"] for flag in sale["flags"]] == flags
    assert balance_of(code) == (74 if balance == "99.00" else 0)


def test_a_time_before_the_previous_shift_is_flagged(api, till, monkeypatch):
    def kinds(sold_at, **body):
        sale = api.sell(item, sold_at=sold_at, **body)
        assert sale["created_at"] == sold_at
        return [flag["kind"] for flag in sale["flags"]]

    item = new_item()
    assert (kinds(moment(days=29), till=till), kinds(moment(hours=1), till=till)) == (["TIME"], [])
    assert kinds(moment(days=29)) == []
    as_clerk(monkeypatch)
    assert (kinds(moment(days=29)), kinds(moment(days=2))) == (["TIME"], [])
    in_first = moment()
    close(api, till, 1, 0)
    assert kinds(in_first, till=till) == []
    in_second = moment()
    close(api, till, 2, 0)
    assert (kinds(in_first, till=till), kinds(in_second, till=till)) == (["TIME"], [])


def sell_in_first_shift_and_send_in_third(api, till):
    item, sold_at = new_item("20.00"), moment()
    close(api, till, 1, 20)
    close(api, till, 2, 20)
    tag = api.send("GET", f"/tills/{till}/shifts/1").headers["ETag"]
    return api.sell(item, payments=[CASH], till=till, sold_at=sold_at), tag


def test_late_cash_explains_the_shift_in_which_it_was_taken(api, till):
    sale, tag = sell_in_first_shift_and_send_in_third(api, till)
    assert shifts_of(api, till, "difference late_cash_in_next_shift late_cash") == [
        ("20.00", "20.00", "0.00"),
        ("0.00", "0.00", "0.00"),
        (None, "0.00", "20.00"),
    ]
    assert api.send("GET", f"/tills/{till}/shifts/1").headers["ETag"] != tag
    api.on(sale, "payment", "PATCH", **CARD)
    assert shifts_of(api, till, "late_cash_in_next_shift late_cash") == [("0.00", "0.00")] * 3


def test_late_cash_that_version_1_0_stored_without_its_shift_explains_the_previous_one(api, till, monkeypatch):
    monkeypatch.setattr(shifts, "_describe_late_cash", lambda _shift, _at, cash: Figures().add(Figure.LATE_CASH, cash))
    sell_in_first_shift_and_send_in_third(api, till)
    assert shifts_of(api, till, "late_cash_in_next_shift late_cash") == [
        ("0.00", "0.00"),
        ("20.00", "0.00"),
        ("0.00", "20.00"),
    ]


def book_wrongly_and_close(api, till, booked):
    """Sell for 40.00 by the wrong method, and close the shift with what the drawer really holds."""
    api.call("POST", f"/tills/{till}/shifts/1/cash-movements", kind="FLOAT", amount=100)
    sale = api.sell(new_item("40.00"), payments=[{"method": booked}], till=till)
    moment()
    return sale, close(api, till, 1, 100 if booked == "CASH" else 140)


@pytest.mark.parametrize(("booked", "right", "drawer"), [("CASH", "CARD", "100.00"), ("CARD", "CASH", "140.00")])
def test_a_correction_after_a_closing_reverses_the_difference_and_leaves_the_drawer(api, till, booked, right, drawer):
    sale, closed = book_wrongly_and_close(api, till, booked)
    api.on(sale, "payment", "PATCH", method=right)
    reversal = f"{-float(closed['difference']):.2f}"
    assert shifts_of(api, till, "expected differences_reversed late_cash")[1] == (drawer, reversal, "0.00")
    assert close(api, till, 2, drawer)["difference"] == "0.00"
    lines = api.call("GET", f"/orders/reports/journal?from={sale['created_at'][:10]}")["lines"]
    own = [line for line in lines if till in line["document"] or sale["number"] in line["document"]]
    differences = [float(one["debit"]) - float(one["credit"]) for one in own if one["account"] == "cash_differences"]
    assert sorted(differences) == [-40, 40]


def test_a_correction_that_a_closing_overtakes_is_late_cash(api, till, before):
    sale = api.sell(new_item("10.00"), payments=[CASH], till=till)
    moment()
    before(order_rows, "add_entries", lambda: shifts.close(till, 1, None, counted=Decimal(0)))
    api.on(sale, "payment", "PATCH", **CARD)
    assert shifts_of(api, till, "late_cash late_cash_in_next_shift") == [("0.00", "-10.00"), ("-10.00", "0.00")]


def test_a_customer_who_later_pays_what_a_card_lacked_puts_cash_into_the_present_drawer(api, till):
    sale = api.sell(new_item("10.00"), payments=[{"gift_card": "none"}], till=till, sold_at=moment())
    close(api, till, 1, 0)
    api.on(sale, "payment", "PATCH", **CASH)
    assert shifts_of(api, till, "expected differences_reversed late_cash")[1] == ("10.00", "0.00", "0.00")


def test_a_corrected_refund_leaves_a_counted_drawer_too(api, till):
    item = new_item()
    sale = api.on(api.sell(item, payments=[CASH], till=till), "returns", items=[item], till=till)
    close(api, till, 1, 10)
    api.on(sale, "payment", "PATCH", entry=2, **CARD)
    assert shifts_of(api, till, "expected difference") == [("0.00", "10.00"), ("10.00", None)]


def test_a_correction_moves_the_drawer_if_nobody_has_counted_it(api, till, monkeypatch):
    with monkeypatch.context() as planted:
        planted.setattr(shifts, "MAX_POSTINGS", 1)
        sale = api.sell(new_item(), payments=[CASH], till=till)
    api.on(sale, "payment", "PATCH", **CARD)
    assert shifts_of(api, till, "expected differences_reversed")[1] == ("0.00", "0.00")
