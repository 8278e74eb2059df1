"""The rule by which chaos judges sales on an account whose limit changes."""

import pytest

from benchmarks.histories.histories import Attempt, Books, FinalState, History, OperationKind, Outcome
from benchmarks.histories.money_checks import MoneyRule, check_money


def attempt(kind, span, request, outcome=Outcome.OK):
    times, response = {"started_s": span[0], "ended_s": span[1]}, {"entries": [], "receipt_number": None}
    return Attempt(
        kind=kind, operation=str(span), **times, outcome=outcome, code="", request=request, response=response
    )


def limit(amount, *span, outcome=Outcome.OK):
    return attempt(OperationKind.SET_LIMIT, span, {"limit": str(amount)}, outcome)


def breaks_the_limit(spans, limits):
    """Judge a sale of 5 in each span, on an account that was opened with a limit of 12."""
    sales = [attempt(OperationKind.SELL, span, {"order_id": span, "card_id": "a", "till": "1"}) for span in spans]
    entry = {"kind": "PAYMENT", "number": 1, "method": "STORE_ACCOUNT", "amount": "5", "rounding": None}
    stored = {"status": "FULFILLED", "total": "5", "units": 1, "entries": [entry], "returns": []}
    account = {"card_id": "a", "user_id": "u", "debt": "0", "first_limit": "12"}
    books = Books(sales={span: stored | {"order_id": span} for span in spans}, customer_account=account)
    return MoneyRule.LIMIT in [rule for rule, *_ in check_money(History.of(sales + limits, FinalState(books=books)))]


@pytest.mark.parametrize(
    ("limits", "is_broken"),
    [
        ([], False),
        ([limit(6, 3, 4)], True),
        ([limit(6, 13, 14)], False),  # a lowered limit may leave the debt past it
        ([limit(6, 3, 11)], False),  # the sale may have been first
        ([limit(6, 3, 4, outcome=Outcome.UNKNOWN)], False),
        ([limit(6, 3, 4), limit(12, 11, 14)], False),
        ([limit(6, 3, 4), limit(12, 13, 14)], True),
        ([limit(6, 3, 4), limit(12, 5, 6, outcome=Outcome.FAIL)], True),
        ([limit(12, 3, 4, outcome=Outcome.UNKNOWN), limit(6, 5, 6)], False),  # the first may have arrived late
    ],
)
def test_a_sale_is_judged_by_the_highest_limit_that_it_may_have_met(limits, is_broken):
    assert breaks_the_limit([(1, 2), (10, 12)], limits) == is_broken


def test_sales_that_overlap_may_not_pass_the_limit_together():
    assert breaks_the_limit([(1, 4), (2, 5), (3, 6)], [])
