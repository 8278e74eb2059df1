"""The long form of the dishonest clerk's test, and the removed guards that it must find."""

import pytest

from store_manager.controllers.purchasing import purchase_orders, transfers
from store_manager.services.access import approvals
from store_manager.services.money import points
from store_manager.services.orders import (
    discount_limits,
    money_taken,
    payment_entries,
    promotion_lines,
    store_credit,
    unpaid_loads,
)
from store_manager.services.purchasing import steps
from tests.support.audits import find_wrong
from tests.support.database.keyspaces import own_keyspace, used
from tests.support.stateful import clerk


@pytest.mark.timeout(1800)  # 300 schemes
def test_a_dishonest_clerk_can_give_nothing_away_in_many_shops(database, settings, cassandra):
    with own_keyspace(database, settings, kept=cassandra.temporary) as own, used(own):
        clerk.run(own, database, shops=4, rounds=3, seed=2)
        assert find_wrong() == []


def forget_points(*refund, money_by_kind=money_taken.money_by_kind):
    return money_by_kind(*refund) | {"STORE_POINTS": 0}


@pytest.mark.parametrize(
    ("module", "name", "result", "finding"),
    [
        (unpaid_loads, "list_flags", [], "a balance can be spent that nobody has paid"),
        (discount_limits, "find_extended_discounts", [], "an order costs less than a manager approved"),
        (store_credit, "require_owner", None, "another customer's credit has paid"),
        (store_credit, "is_payout", False, "a customer's credit went onto a gift card"),
        (points, "find_missing", 0, "points were spent, and their sale was refunded"),
        (money_taken, "money_by_kind", forget_points, "points have become money"),
        (
            payment_entries,
            "_find_unpaid_goods",
            10**6,
            "a balance can be spent|points have become|went onto a gift card|has paid for a gift card",
        ),
        (promotion_lines, "list_flags", [], "a claim has no flag|an order costs less than a manager approved"),
        (approvals, "require_unchanged", None, "than a manager approved"),
        (transfers, "require_operation", None, "goods were called back without a manager"),
        (purchase_orders, "require_operation", None, "other units came than a manager ordered"),
        (steps, "require_at_most", None, "than a manager ordered|lost or made in a transfer"),
    ],
    ids=[
        "unpaid load",
        "moved discount",
        "credit of another",
        "credit onto a card",
        "spent points",
        "points as cash",
        "points onto a card",
        "invented saving",
        "outdated approval",
        "recall",
        "own cost and surplus",
        "arrival above what was sent",
    ],
)
def test_the_clerk_finds_a_guard_that_was_removed(module, name, result, finding, database, settings, monkeypatch):
    monkeypatch.setattr(module, name, result if callable(result) else lambda *_: result)
    with pytest.raises(AssertionError, match=finding):
        clerk.run(settings, database, shops=3)
