"""A manager corrects a mistyped closing."""

from collections import Counter
from datetime import timedelta
from decimal import Decimal
from unittest.mock import patch

import pytest

from store_manager import clocks
from store_manager.dao import shifts as shift_rows
from store_manager.services.money import journal, recounts
from tests.support import audits
from tests.support.races import follow_once
from tests.support.shop.tills import TillClient, configured_shop, pick


@pytest.fixture
def counter(app):
    """A till that expects 125.00."""
    with configured_shop() as till:
        client = TillClient(app, till)
        client.post(f"{client.shift()}/cash-movements", {"kind": "FLOAT", "amount": 125})
        yield client


def close(counter, counted, shift=1, **more):
    counter.call("POST", f"{counter.shift(shift)}/closing", counted=counted, **more)


def correct(counter, counted, shift=1, **more):
    return counter.call("PATCH", f"{counter.shift(shift)}/closing", counted=counted, note="Typo", **more)


def debits(counter):
    """Return what the till's documents have debited to each account."""
    today, sums = clocks.now().date(), Counter()
    days = f"from={today - timedelta(days=1)}&to={today + timedelta(days=1)}"
    for line in counter.get(f"/orders/reports/journal?per=document&{days}")["lines"]:
        if counter.till in line["document"]:
            sums[line["account"]] += Decimal(line["debit"]) - Decimal(line["credit"])
    return {account: amount for account, amount in sums.items() if amount}


def test_a_correction_takes_the_false_gain_back_once(counter):
    close(counter, 1250, left_in_drawer=100)
    assert debits(counter)["cash_differences"] == -1125
    report = correct(counter, 125)
    assert pick(report, "counted first_counted left_in_drawer difference") == ["125.00", "1250.00", "100.00", "0.00"]
    assert correct(counter, 125) == report == counter.get(f"/tills/{counter.till}/shifts")["shifts"][1]
    assert debits(counter) == {"payments:CASH": 100, "cash_transfers": -100}
    assert counter.get(counter.shift(2))["expected"] == "100.00"
    change = counter.get("/changes?kind=TILL")["changes"][0]
    assert pick(change, "action amount details") == [
        "RECOUNT",
        "-1125.00",
        "shift: 1; counted: 1250.00 → 125.00; note: Typo",
    ]
    assert correct(counter, 120)["difference"] == "-5.00"
    close(counter, 100, shift=2)
    assert debits(counter) == {"payments:CASH": 100, "cash_transfers": -105, "cash_differences": 5}


@pytest.mark.parametrize("is_counted_again", [False, True])
def test_a_mistyped_float_is_corrected_in_the_next_count(counter, is_counted_again):
    close(counter, 1250)
    if is_counted_again:
        close(counter, 125, shift=2)
    assert correct(counter, 125)["left_in_drawer"] == "125.00"
    assert counter.get(f"/tills/{counter.till}")["open_shift"]["expected"] == "125.00"
    close(counter, 125, shift=2)
    report = counter.get(counter.shift(2))
    assert pick(report, "opening_corrected difference first_counted") == ["-1125.00", "0.00", None]
    assert debits(counter) == {"payments:CASH": 125, "cash_transfers": -125}


def test_two_managers_who_correct_at_once_correct_once(counter, monkeypatch):
    close(counter, 1250)
    follow_once(monkeypatch, recounts, "apply", lambda *_: recounts.correct(counter.till, 1, counted=125, note="Too"))
    assert correct(counter, 125)["counted"] == "125.00"
    assert len(counter.get(f"{counter.shift(2)}/cash-movements")["cash_movements"]) == 1


def test_the_audit_brings_a_correction_into_the_journal(counter):
    close(counter, 1250)
    with patch.object(journal, "add"):
        correct(counter, 125)
    (finding,) = audits.find_wrong()
    assert finding.code == "JOURNAL_MISSING"
    finding.repair()
    assert "cash_differences" not in debits(counter)


def test_the_audit_finds_a_shift_that_lacks_the_recount_of_its_posting(counter):
    close(counter, 1250)
    correct(counter, 125)
    find, find_many = shift_rows.find, shift_rows.find_many

    def find_many_without_recounts(*keys):
        return {number: shift.replace(recounts={}) for number, shift in find_many(*keys).items()}

    with (
        patch.object(shift_rows, "find", lambda *key, **how: (one := find(*key, **how)) and one.replace(recounts={})),
        patch.object(shift_rows, "find_many", find_many_without_recounts),
    ):
        assert "SHIFT_SUM_WRONG" in {one.code for one in audits.find_wrong()}


def test_only_a_recent_count_can_be_corrected(counter, travel):
    assert "no count" in correct(counter, 125, status=409)["detail"]
    close(counter, 1250, left_in_drawer=200)
    assert correct(counter, 125, status=400)["errors"][0]["param"] == "left_in_drawer"
    travel.by(days=31)
    assert "30 days" in correct(counter, 225, status=409)["detail"]
