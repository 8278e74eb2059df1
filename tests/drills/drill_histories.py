"""Shoppers who know of no bug meet each one that is planted in the store, and audits look on while many buy.

No test of `make test-all`, which does not find it by its name: `make drill`.
"""

from __future__ import annotations

from functools import partial
from random import Random
from typing import TYPE_CHECKING
from unittest.mock import patch

import pytest

from benchmarks.histories.checks import Rule, check
from benchmarks.histories.stockrooms import LINES_PER_IMPORT
from store_manager.app import create_app
from store_manager.errors import DatabaseUnavailable
from store_manager.services.catalogue.products import PRODUCTS
from store_manager.services.unique_values import locks
from tests.support.database.keyspaces import own_keyspace, used
from tests.support.load import concurrent_buyers
from tests.support.planted import planted_goods_bugs as goods
from tests.support.planted import planted_money_bugs as money
from tests.support.planted.planted_bugs import BUGS, Plant, act_at_random, at_once, record

if TYPE_CHECKING:
    from pathlib import Path

    from flask import Flask

    from store_manager.database.connections import Database
    from store_manager.settings import Settings

MAX_ROUNDS = 30
"""The timing of threads decides whether one round of shopping meets a bug, so the shoppers go on until one does."""


@pytest.fixture(scope="module")
def app(settings: Settings, database: Database) -> Flask:
    return create_app(settings, database)


@pytest.mark.parametrize(("plant", "rule"), BUGS)
def test_shoppers_meet_a_planted_bug(plant: Plant, rule: Rule, app: Flask, tmp_path: Path) -> None:
    histories = (record(app, tmp_path / f"{number}.jsonl", act_at_random, plant) for number in range(MAX_ROUNDS))
    assert any(breach.rule is rule for history in histories for breach in check(history))


@pytest.mark.parametrize(("plant", "rule"), money.BUGS)
def test_a_cashier_meets_a_planted_bug(plant, rule, app, tmp_path):
    history = money.record(app, tmp_path / "history.jsonl", money.act_at_random, plant)
    assert rule in {breach.rule for breach in check(history)}


@pytest.mark.parametrize(("plant", "rule"), goods.BUGS)
def test_clerks_and_cashiers_meet_a_planted_bug(plant, rule, app, tmp_path):
    history = money.record(app, tmp_path / "history.jsonl", goods.act_by_script, plant)
    assert rule in {breach.rule for breach in check(history)}


def test_competing_cashiers_keep_every_rule(app, tmp_path):
    def compete(checkout, new_client):
        at_once(*(partial(money.act_at_random, checkout, new_client, seed) for seed in range(3)))

    assert check(money.record(app, tmp_path / "history.jsonl", compete, lambda _: None)) == []


def test_competing_clerks_and_cashiers_keep_every_rule(app, tmp_path):
    def work(acts, client, seed):
        random = Random(seed)
        for act in acts:
            act(client, random)

    def compete(checkout, new_client):
        stockroom = checkout.stockroom
        selling = [stockroom.import_products, *[checkout.sell_scarce_goods, checkout.act] * 5] * 3
        roles = [[stockroom.move_goods] * 40, selling] * 2
        at_once(*(partial(work, acts, new_client(), seed) for seed, acts in enumerate(roles)))

    assert check(money.record(app, tmp_path / "history.jsonl", compete, lambda _: None)) == []


def test_an_import_that_was_given_up_leaves_no_draft_once_it_is_repeated(app, tmp_path):
    def give_up_and_repeat(checkout, new_client):
        for owner, step in ((locks, "claim_or_refuse"), (type(PRODUCTS), "activate")):
            with patch.object(owner, step, side_effect=DatabaseUnavailable("No node responds.")):
                checkout.stockroom.import_products(new_client(retry_timeout_s=0.0), Random(step))
        assert len(checkout.stockroom.unfinished_imports) == 2
        checkout.stockroom.finish_imports(new_client())

    history = money.record(app, tmp_path / "history.jsonl", give_up_and_repeat, lambda _: None)
    assert (check(history), len(history.final.goods.imported)) == ([], 2 * LINES_PER_IMPORT)


def test_many_audits_find_nothing_wrong_while_many_buy(database, settings, cassandra):
    # The shared keyspace has the damage of the planted bugs.
    with own_keyspace(database, settings, kept=cassandra.temporary) as own, used(own):
        assert concurrent_buyers.audit_while_many_buy(audits=12) == []
