"""The long form of the stateful test, and the planted bugs that it must find: `make drill DRILLS=stateful`."""

from dataclasses import replace
from datetime import timedelta
from random import Random
from uuid import UUID

import pytest

from store_manager.app import create_app
from store_manager.controllers.purchasing import purchase_orders, transfers
from store_manager.maintenance.audit.findings import GracePeriod
from store_manager.maintenance.audit.stock_books import StockBooksCheck
from store_manager.services.access import approvals
from store_manager.services.batches import stock_lines
from store_manager.services.money import points
from store_manager.services.orders import (
    baskets,
    discount_limits,
    money_taken,
    payment_entries,
    promotion_lines,
    store_credit,
    unpaid_loads,
)
from store_manager.services.purchasing import steps
from store_manager.services.requests.idempotency_keys import IdempotencyKey
from tests.support.audits import find_wrong
from tests.support.database.keyspaces import own_keyspace, reset, used
from tests.support.planted import planted_goods_bugs as goods
from tests.support.planted import planted_money_bugs as money
from tests.support.shop.locations import NORTH, add_location, chain_of_shops
from tests.support.shop.owners import sign_in
from tests.support.stateful import books, clerk, machine, order_stories, shelf_stories


@pytest.mark.timeout(3600)  # 4,000 actions
def test_the_store_agrees_with_the_model_in_many_shops(database, settings, cassandra):
    with own_keyspace(database, settings, kept=cassandra.temporary) as own, used(own):
        machine.run(own, database, shops=50, steps=80, seed=2)
        assert find_wrong() == []


def undo_despite_a_later_count(planted):
    planted.setattr(stock_lines, "_require_no_count", lambda _: None)


def preview_only_the_first_line(planted):
    preview = stock_lines.preview_units
    planted.setattr(stock_lines, "preview_units", lambda lines: preview(lines[:1]))


def share_keys_between_callers(planted):
    planted.setattr(IdempotencyKey, "require_same_request", lambda *_, **__: None)


def never_take_points_back(planted):
    add = points.add
    planted.setattr(points, "add", lambda card, name, amount, *rest: add(card, name, max(amount, 0 * amount), *rest))


def quote_without_promotions(planted):
    quote = baskets.quote
    planted.setattr(baskets, "quote", lambda basket: quote(replace(basket, promotions=None)))


def quote_without_discounts(planted):
    quote = baskets.quote
    planted.setattr(baskets, "quote", lambda basket: quote(replace(basket, discounts=())))


@pytest.mark.parametrize(
    "plant",
    [
        undo_despite_a_later_count,
        preview_only_the_first_line,
        share_keys_between_callers,
        quote_without_discounts,
        quote_without_promotions,
        never_take_points_back,
        money.repeat_a_refund,
        money.refund_a_cent_less,
        money.skip_a_number_after_a_closing,
        money.forget_cash_rounding,
        money.leave_refunds_out_of_the_journal,
        goods.never_restock,
        goods.restock_where_it_was_sold,
        goods.round_the_average_down,
        goods.never_put_back,
        goods.repeat_a_step,
        goods.receive_twice,
        goods.lose_a_cent_in_transit,
        goods.forget_the_freight,
    ],
)
def test_a_few_shops_reveal_a_planted_bug(plant, database, settings, monkeypatch):
    plant(monkeypatch)
    with pytest.raises(AssertionError):
        machine.run(settings, database, shops=20)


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


@pytest.mark.parametrize("seed", range(2, 30))
def test_the_books_of_many_products_close_after_every_action(database, settings, seed):
    reset(database)  # the reports would read the transfers and orders of all earlier cases
    [client] = sign_in(create_app(settings, database), "Ada")
    with chain_of_shops():
        keeper = books.Keeper(client, Random(seed))
        keeper.work(rounds=3, ending=(books.Keeper.retire, books.Keeper.stop_tracking)[seed % 2])
        assert StockBooksCheck(GracePeriod(timedelta(seconds=-1))).inspect(UUID(keeper.key)) == []


@pytest.mark.parametrize("seed", range(300))
def test_many_shelves_and_their_books_agree_with_the_model(database, settings, seed):
    shelf_stories.play(shelf_stories.draw(seed), create_app(settings, database), database)


@pytest.fixture
def new_store(database):
    """The store is empty before and after the test, and has the location `north`."""
    reset(database)
    add_location(NORTH)
    yield
    reset(database)


@pytest.mark.usefixtures("new_store")
@pytest.mark.parametrize("seed", range(2, 22))
def test_orders_stay_right_in_many_stories(database, settings, tmp_path, seed):
    order_stories.play(create_app(settings, database), database, settings, tmp_path, seed=seed, steps=50)


@pytest.mark.usefixtures("new_store")
@pytest.mark.parametrize("plant", [money.leave_refunds_out_of_the_journal, goods.never_restock])
def test_a_story_of_orders_reveals_a_planted_bug(plant, database, settings, tmp_path, monkeypatch):
    plant(monkeypatch)
    with pytest.raises(AssertionError) as failure:
        order_stories.play(create_app(settings, database), database, settings, tmp_path, seed=1, steps=16)
    assert failure.traceback[-1].name.startswith("judge_")
