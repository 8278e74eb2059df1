"""The history checker on the real database: it finds nothing in the store as it is, and each bug that is planted.

Here a script does once what each bug spoils. That shoppers who know of no bug meet each of them is practised by
`make drill DRILLS=histories`.
"""

from __future__ import annotations

from copy import deepcopy
from typing import TYPE_CHECKING

import pytest

from benchmarks.histories.checks import Rule, check
from benchmarks.histories.histories import OperationKind, Outcome
from benchmarks.histories.money_checks import MoneyRule
from store_manager.services.stock import rules
from tests.support.planted import planted_money_bugs as money
from tests.support.planted.planted_bugs import BUGS, Plant, act_at_random, act_by_script, act_short, record
from tests.support.waiting import until

if TYPE_CHECKING:
    from pathlib import Path

    from flask import Flask


ORDERS = 12


def nothing(_: pytest.MonkeyPatch) -> None:
    pass


def test_the_store_as_it_is_keeps_every_rule_while_many_shop(app: Flask, tmp_path: Path) -> None:
    missing = {OperationKind.PLACE, OperationKind.FULFIL, OperationKind.CANCEL}

    def shop_until_each_kind_succeeded(app, shop, tell):
        """A fixed number of orders may by chance contain no cancellation."""

        def note(attempt):
            tell(attempt)
            if attempt.outcome is Outcome.OK:
                missing.discard(attempt.kind)

        until(lambda: act_at_random(app, shop, note, ORDERS) or not missing, "each kind of operation has succeeded")

    assert check(record(app, tmp_path / "history.jsonl", shop_until_each_kind_succeeded, nothing)) == []


def test_the_store_as_it_is_keeps_every_rule_where_each_bug_would_break_one(app: Flask, tmp_path: Path) -> None:
    history = record(app, tmp_path / "history.jsonl", act_by_script, nothing)
    assert check(history) == []
    assert {one.kind for one in history.operations if one.was_unknown and one.outcome is Outcome.OK} >= {
        OperationKind.PLACE,
        OperationKind.ADJUST,
    }


@pytest.mark.breaks_sums
@pytest.mark.parametrize(("plant", "rule"), BUGS)
def test_a_planted_bug_is_found(plant: Plant, rule: Rule, app: Flask, tmp_path: Path) -> None:
    assert rule in {breach.rule for breach in check(record(app, tmp_path / "history.jsonl", act_by_script, plant))}


def test_only_a_request_with_the_flag_may_get_units_that_are_not_there(app, tmp_path):
    history = record(app, tmp_path / "history.jsonl", act_short, nothing)
    assert check(history) == []
    found = []
    for position, operation in enumerate(history.operations):
        if operation.allows_short == (operation.outcome is Outcome.OK):
            spoiled = deepcopy(history)
            spoiled.operations[position].request["allow_short"] = not operation.allows_short
            found.append((operation.kind, {breach.rule for breach in check(spoiled)}))
    kinds = OperationKind.PLACE, OperationKind.FULFIL, OperationKind.ADJUST
    assert found == [(kind, {rule}) for kind in kinds for rule in (Rule.REASON, Rule.BALANCE)]


def test_a_delivery_that_does_not_settle_a_shortage_is_found(app, tmp_path):
    def never_settle(planted):
        planted.setattr(rules, "_settle_sold_ahead", lambda decision: decision)

    history = record(app, tmp_path / "history.jsonl", act_short, never_settle)
    assert Rule.BALANCE in {breach.rule for breach in check(history)}


def test_the_store_as_it_is_keeps_every_rule_for_money(app, tmp_path):
    history = money.record(app, tmp_path / "history.jsonl", money.act_by_script, nothing)
    assert check(history) == []
    assert [one.result.code for one in history.operations if one.result.code] == ["INSUFFICIENT_BALANCE"] * 3
    assert {rule for _, rule in money.BUGS} == set(MoneyRule)


@pytest.mark.breaks_sums
@pytest.mark.parametrize(("plant", "rule"), money.BUGS)
def test_a_planted_money_bug_is_found(plant, rule, app, tmp_path):
    history = money.record(app, tmp_path / "history.jsonl", money.act_by_script, plant)
    assert rule in {breach.rule for breach in check(history)}
