"""The journal, its sums and the tills stay exact through late sales, races and crashes. The audit checks that."""

import csv
import io
import random
from collections import defaultdict
from contextlib import contextmanager, nullcontext
from datetime import datetime, timedelta
from decimal import Decimal
from functools import partial
from itertools import count
from uuid import UUID, uuid4
from zoneinfo import ZoneInfo

import pytest

from store_manager import clocks
from store_manager.dao import gift_cards as card_rows
from store_manager.dao import journal as journal_rows
from store_manager.dao import orders as order_rows
from store_manager.dao import shifts as shift_rows
from store_manager.maintenance.audit import runs
from store_manager.maintenance.audit.findings import Finding, GracePeriod
from store_manager.maintenance.audit.tills import ShiftCheck
from store_manager.models.journal import Figure, Figures
from store_manager.services.money import bookings, books, gift_cards, journal, shifts
from store_manager.services.orders import crash_recovery, sales
from store_manager.services.orders.baskets import Basket, Item
from store_manager.services.orders.payment_entries import Tender
from store_manager.services.reports import accounting
from store_manager.services.reports.sales import DayRange
from store_manager.services.requests.idempotency_keys import IdempotencyKey
from tests.support.crashes import crash_at_each_write
from tests.support.database.schemas import migrate
from tests.support.plugins.times import at
from tests.support.shop import shops
from tests.support.shop.tills import TillClient, configured_shop, pick

NO_GRACE = GracePeriod(timedelta(seconds=-1))
_months = count(1)


@pytest.fixture
def counter(app):
    with configured_shop(accounts=[{"account": "sales", "number": "4000"}]) as till:
        yield TillClient(app, till, price="10.00")


@pytest.fixture
def noon():
    """A time long ago, in a month in which no other test takes money."""
    return datetime.fromisoformat(f"2021-{next(_months):02}-10T12:00")


@contextmanager
def planted(owner, name, replacement):
    with pytest.MonkeyPatch.context() as patch:
        patch.setattr(owner, name, replacement)
        yield


def takings(counter, moment):
    found = counter.get(f"/orders/reports/takings?day={moment.date()}")["methods"]
    return [pick(one, "method payments total") for one in found]


def balances(counter, moment, by="account", per="document"):
    """Return debits less credits in the journal's CSV, without those that are zero."""
    path = f"/orders/reports/journal?from={moment.date()}&to={moment.date()}&per={per}"
    sums = defaultdict(Decimal)
    for row in csv.DictReader(io.StringIO(counter.request("GET", path, Accept="text/csv").data.decode("utf-8-sig"))):
        sums[row[by]] += Decimal(row["debit"]) - Decimal(row["credit"])
    return {name: str(amount) for name, amount in sums.items() if amount}


def test_a_day_of_every_kind_of_document_balances(counter, noon, monkeypatch):
    monkeypatch.setattr(journal, "ROWS_PER_SHARD", 1)
    with at(noon):
        counter.post(f"{counter.shift()}/cash-movements", {"kind": "FLOAT", "amount": 50})
        card = counter.sell_card(20)
        order = counter.sell_units(10, {"gift_card": card["code"], "amount": 15}, {"tendered": 100})
        counter.take_back(order, method="STORE_CREDIT")
        counter.post(f"/gift-cards/{card['card_id']}/payouts", {"method": "CASH", "amount": 2, "till": counter.till})
        for amount, is_cancelled in (("4.00", False), ("3.00", True), ("11.50", True)):
            path = f"/orders/{counter.post('/orders', {'items': counter.items()})['order_id']}"
            counter.post(f"{path}/payment", {"method": "CARD", "amount": amount})
            if is_cancelled:
                counter.request("DELETE", path)
        counter.post(f"{counter.shift()}/closing", {"counted": 167, "left_in_drawer": 60})

    assert balances(counter, noon, by="document") == {}
    assert balances(counter, noon) == {
        "payments:CASH": "60.00",
        "payments:CARD": "4.00",
        "cash_transfers": "57.00",
        "cash_differences": "1.00",
        "cash_rounding": "-0.02",
        "sales": "-110.00",
        "returns": "20.00",
        "tax:GST": "-4.50",
        "tax:QST": "-8.98",
        "gift_cards": "-3.00",
        "store_credit": "-11.50",
        "customer_deposits": "-4.00",
    }
    assert balances(counter, noon, per="day") == balances(counter, noon)
    assert balances(counter, noon, by="account_number")["4000"] == "-110.00"
    period = f"from={noon.date()}&to={noon.date()}"
    taxes = [pick(one, "taxable collected refunded") for one in counter.get(f"/orders/reports/taxes?{period}")["taxes"]]
    assert taxes == [["90.00", "5.50", "1.00"], ["90.00", "10.98", "2.00"]]
    whole = counter.get(f"/orders/reports/journal?{period}")["lines"]
    monkeypatch.setattr(accounting, "MAX_DOCUMENTS", 9)
    for query in ("", "&cursor=start&per=day", "&cursor=other"):
        counter.get(f"/orders/reports/journal?{period}{query}", status=400)
    first = counter.get(f"/orders/reports/journal?{period}&cursor=start")
    last = counter.get(f"/orders/reports/journal?{period}&cursor={first['next']}")
    assert (first["lines"] + last["lines"], last["next"]) == (whole, None)
    table = counter.request("GET", f"/orders/reports/journal?{period}&cursor=start", Accept="text/csv")
    assert first["next"] in table.headers["Link"]


@pytest.mark.parametrize("key", ["bonus 1", "bonus"])
def test_a_booking_of_a_card_is_exported_whatever_the_key_of_its_operation(counter, noon, key, monkeypatch):
    figures = Figures().add(Figure.BALANCES_OPENED, Decimal(5), "GIFT_CARD")
    position = bookings.Position(noon, bookings.CARD, str(uuid4()), key)
    monkeypatch.setattr(journal, "walk", lambda *_: [(position, figures)])
    export = f"/journal/export?layout=hledger&per=document&from={noon.date()}&to={noon.date()}"
    assert "(balance/" in counter.request("GET", export).text


def test_random_sales_that_come_back_whole_leave_nothing_in_any_account(counter, noon):
    chance = random.Random(1)
    with at(noon):
        for preset in ("quebec", "france") * 2:
            counter.request("PATCH", "/shop", {"preset": preset})
            returns = [chance.randint(1, 4) for _ in range(3)]
            payments = {"method": "CARD", "amount": f"{chance.uniform(1, 9):.2f}"}, {"tendered": 200}
            discounts = [{"amount": f"{chance.uniform(1, 9):.2f}", "reason": "Any"}]
            order = counter.sell_units(sum(returns), *payments, discounts=discounts)
            for quantity in returns:
                counter.take_back(order, quantity)
    assert balances(counter, noon, by="document") == {}
    assert balances(counter, noon).keys() == {"sales", "returns"}


def test_old_takings_come_from_sums_and_a_late_sale_counts_on_its_own_day(counter, noon):
    with at(noon):
        for method in ("CASH", "cash", "Cash ", "Cheque"):
            counter.sell_units(1, {"method": method})
    tomorrow = noon + timedelta(days=1)
    with at(tomorrow):
        assert takings(counter, noon) == [["CASH", 3, "34.50"], ["Cheque", 1, "11.50"]]
        counter.sell_units(sold_at=f"{noon.isoformat()}Z")
    expected = [["CASH", 4, "46.00"], ["Cheque", 1, "11.50"]]
    assert (takings(counter, noon), takings(counter, tomorrow)) == (expected, [])
    with planted(journal_rows, "walk", None):
        assert takings(counter, noon) == expected
    with at(tomorrow):
        counter.sell_units(1, {"method": "Cheque"})
    both_days = counter.get(f"/orders/reports/takings?from={noon.date()}&to={tomorrow.date()}")["methods"]
    assert [pick(one, "method total") for one in both_days] == [["CASH", "46.00"], ["Cheque", "23.00"]]
    # Noon in UTC is already the next day on Kiritimati.
    days = DayRange(tomorrow.date(), tomorrow.date(), ZoneInfo("Pacific/Kiritimati"))
    assert accounting.summarise(days).sales == 50
    assert {line.day for line in accounting.journal_per_day(days)} == {tomorrow.date()}
    assert Decimal(counter.get("/orders/reports/taxes?from=0001-01-01&to=9999-12-31")["sales"]) >= 50


def test_the_migration_writes_the_documents_of_older_orders(app, noon, database, settings):
    counter = TillClient(app, price="10.00")
    with at(noon), planted(books, "record_booking", lambda _: None):
        returned, cancelled, _unpaid = (counter.post("/orders", {"items": counter.items(3)}) for _ in range(3))
        counter.post(f"/orders/{returned['order_id']}/payment", {"method": "cash"})
        counter.post(f"/orders/{returned['order_id']}/fulfilment", {"items": counter.items(2)})
        counter.take_back(returned)
        counter.post(f"/orders/{cancelled['order_id']}/payment")
        counter.request("DELETE", f"/orders/{cancelled['order_id']}")
    keys = [UUID(one["order_id"]) for one in (returned, cancelled)]
    for key in keys:  # version 0.1.0 did not have these columns
        database.raw.execute(
            f'UPDATE {settings.cassandra_keyspace}.orders SET terms = null, "entries" = null '
            f"WHERE order_id = {key} IF version > 0"
        )
    assert takings(counter, noon) == []

    migrate(database, settings, "0007")

    assert takings(counter, noon) == [[None, 1, "0.00"], ["cash", 1, "20.00"]]
    derived = {one.position: one.figures for key in keys for one in bookings.of_order(order_rows.find(key))}
    assert dict(journal.walk(noon, noon + timedelta(hours=1))) == derived


def read_till(counter):
    """Return the number of receipts and the cash of all shifts, which have to pass the audit."""
    found = counter.get(f"/tills/{counter.till}/shifts?limit=100")["shifts"]
    assert [fault for one in found for fault in ShiftCheck(NO_GRACE).inspect((counter.till, one["shift"]))] == []
    return sum(one["receipts"] for one in found), sum(Decimal(one["cash_taken"]) for one in found)


def close(till):
    return shifts.close(till, shifts.current(till).shift, None, counted=Decimal(0))


def test_each_sale_is_in_one_shift_while_servers_post_it_twice_and_close(counter):
    with planted(books, "record_booking", lambda _: None):
        sold = [bookings.of_order(order_rows.find(UUID(counter.sell_units()["order_id"])))[0] for _ in range(5)]
    acts = [partial(books.record_booking, booking) for booking in sold * 2] + [partial(close, counter.till)] * 2
    with planted(shifts, "_turn", nullcontext):  # as if each thread were a server
        numbers = [posting.number for posting in shops.at_once(12, lambda index: acts[index]())[:10]]
    close(counter.till)
    assert numbers[:5] == numbers[5:] == [books.record_booking(booking).number for booking in sold]
    assert sorted(numbers[:5]) == [1, 2, 3, 4, 5]
    assert read_till(counter) == (5, Decimal("57.50"))


def test_sales_that_crash_skip_no_number_and_lose_no_cent(counter, database, noon):
    card, keys = counter.sell_card(100), [IdempotencyKey(uuid4(), "digest", timedelta(0)) for _ in range(30)]
    basket = Basket([Item(UUID(counter.product_id), 1)], shops.CURRENCY, ZoneInfo("UTC"))
    tenders = [Tender("GIFT_CARD", amount=Decimal("1.50"), gift_card=card["code"]), Tender("CASH")]
    with at(noon):
        died = crash_at_each_write(database, (partial(sales.sell, basket, tenders, counter.till, key) for key in keys))
    close(counter.till)
    tried = [key.resource_id for key in keys[: died + 1]]
    assert all(crash_recovery.finish_placing(key, pending_before=clocks.now()) for key in tried)

    sold = sum(order.head.status == "FULFILLED" for order in order_rows.find_many(tried).values())
    assert 1 < sold < died
    assert read_till(counter) == (1 + sold, 100 + 10 * sold)
    assert gift_cards.balance(UUID(card["card_id"])) == 100 - Decimal("1.50") * sold
    assert takings(counter, noon)[0] == ["CASH", sold, f"{10 * sold}.00"]


def test_a_closing_that_crashes_is_finished_by_the_next_sale(counter, database, noon):
    def closings():
        while True:
            counter.sell_units()
            yield partial(close, counter.till)

    with at(noon):
        assert crash_at_each_write(database, closings()) == 7
    assert read_till(counter) == (8, Decimal("92.00"))
    assert balances(counter, noon)["cash_differences"] == "92.00"


def test_the_audit_finds_each_planted_bug_and_repairs_the_copies(counter, noon):
    commit_shift, commit_card, add = shift_rows.commit, card_rows.commit, journal_rows.add
    cent, expected = Figures().add(Figure.SALES, Decimal("0.01")), {}

    def nothing(*_):
        return None

    def skip_a_number(shift, posting):
        return commit_shift(shift.replace(last_number=posting.number + 1), posting.replace(number=posting.number + 1))

    with at(noon):
        sound, card, other_card = counter.sell_units()["order_id"], counter.sell_card(50), counter.sell_card(50)
        expected[sound] = set()
        for bug, finding in (
            (planted(journal, "add", nothing), ("JOURNAL_MISSING", True)),
            (planted(journal_rows, "add", lambda position, *_: add(position, cent.encode())), ("JOURNAL_WRONG", True)),
            (planted(shifts, "post", nothing), ("POSTING_MISSING", True)),
        ):
            with bug:
                expected[counter.sell_units()["order_id"]] = {finding}
        with planted(gift_cards, "debit", nothing):
            expected[counter.sell_units(1, {"gift_card": other_card["code"]})["order_id"]] = {
                ("CARD_OPERATION_WRONG", False)
            }
        with planted(card_rows, "commit", lambda row, _, operation: commit_card(row, row.balance, operation)):
            twice = counter.sell_units(1, {"gift_card": card["code"]})["order_id"]
        expected[card["card_id"]] = {("CARD_BALANCE_WRONG", False)}

        close(counter.till)
        shifts._add_receipt(shifts.current(counter.till), bookings.of_order(order_rows.find(UUID(twice)))[0])
        expected[twice] = {("POSTING_WRONG", False)}
        for bug, code in (
            (skip_a_number, "RECEIPT_NUMBER_WRONG"),
            (lambda shift, posting: commit_shift(shift.replace(figures=cent.encode()), posting), "SHIFT_SUM_WRONG"),
        ):
            expected[f"{counter.till}, {close(counter.till).shift + 1}"] = {(code, False)}
            with planted(shift_rows, "commit", bug):
                counter.sell_units()
        close(counter.till)

    nobody, later = uuid4(), noon + timedelta(days=2)
    gift_cards.credit(UUID(other_card["card_id"]), "gift", Decimal(1), nobody)
    expected[str(nobody)] = {("CARD_OPERATION_WRONG", False), ("JOURNAL_DEAD", False)}
    with planted(journal, "note_change", nothing):
        for part in "12":
            journal.add(bookings.Position(later, bookings.ORDER, str(nobody), part), cent)
            takings(counter, later)
    expected[f"from {later.date()}"] = {("JOURNAL_SUM_WRONG", True)}

    checks = [
        one
        for one in runs.plan(NO_GRACE)
        if one.name in ("orders", "payments", "journal", "journal_sums", "shifts", "gift_cards")
    ]
    found = [one for one in runs.run(checks, repair=True) if isinstance(one, Finding)]
    assert {name: {(one.code, one.repaired) for one in found if name in one.where} for name in expected} == expected
