"""The long form of the stateful test, and the planted bugs that it must find: `make drill DRILLS=stateful`."""

from dataclasses import replace

import pytest

from store_manager.services.batches import stock_lines
from store_manager.services.money import points
from store_manager.services.orders import (
    baskets,
)
from store_manager.services.requests.idempotency_keys import IdempotencyKey
from tests.support.audits import find_wrong
from tests.support.database.keyspaces import own_keyspace, used
from tests.support.planted import planted_goods_bugs as goods
from tests.support.planted import planted_money_bugs as money
from tests.support.stateful import machine


@pytest.mark.timeout(5400)  # 4,000 actions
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
        goods.halve_the_average,
        goods.never_put_back,
        goods.repeat_a_step,
        goods.receive_twice,
        goods.forget_the_freight,
    ],
)
def test_a_few_shops_reveal_a_planted_bug(plant, database, settings, monkeypatch):
    plant(monkeypatch)
    with pytest.raises(AssertionError):
        machine.run(settings, database, shops=20)
