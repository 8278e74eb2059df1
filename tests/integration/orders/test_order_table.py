"""Each wish works in each situation of an order, or its refusal names a way that does."""

import re

import pytest

from store_manager.http.html import read_areas
from tests.support.audits import find_wrong
from tests.support.stateful.order_shop import OrderShop, open_shop
from tests.support.stateful.order_table import SITUATIONS, TABLE, WORKS
from tests.support.stateful.order_wishes import WISHES, arrange

REASONS_OF_THE_PAGES = [re.sub(r"\\\{\w+\\\}", ".+", re.escape(reason)) for reason in read_areas()["en"]["refusals"]]


@pytest.fixture(scope="module")
def shop(app, database, settings):
    """All cells share it. In the end, its books must add up."""
    with open_shop(OrderShop, app, database, settings) as shop:
        yield shop
        shop.judge_all()
        assert find_wrong() == []


def is_explained_by_the_pages(refusal):
    reason = refusal.message.partition(". ")[0]
    return any(re.fullmatch(pattern, reason) for pattern in REASONS_OF_THE_PAGES)


@pytest.mark.parametrize("situation", SITUATIONS)
@pytest.mark.parametrize("name", TABLE)
def test_a_wish_comes_true_as_the_table_says(shop, name, situation):
    wish = WISHES[name](shop, arrange(shop, situation))

    ways = wish.pursue()

    assert (ways[0].mark if ways else WORKS) == TABLE[name][situation], wish.refusals
    for deal in wish.touched:
        shop.judge_order(deal)
    conflicts = [refusal for refusal in wish.refusals if refusal.code == "ORDER_STATE_CONFLICT"]
    assert [refusal.message for refusal in conflicts if not is_explained_by_the_pages(refusal)] == []
