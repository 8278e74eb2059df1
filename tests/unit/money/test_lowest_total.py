"""A basket gets its lowest total, on the server and in the till, and the search for it is bounded."""

import random
from decimal import Decimal

import pytest

from store_manager.database import context
from store_manager.errors import DatabaseUnavailable
from store_manager.services.shop.contenders import MAX_STEPS, Budget
from tests.support.rules.drawn_baskets import draw_large, draw_small
from tests.support.rules.promotion_examples import (
    MUG,
    TEA,
    TRADE,
    VAT,
    basket_of,
    kit,
    line,
    offer_of,
    price_at_till,
    price_on_server,
    promotion,
    save_on_server,
    tiers,
)
from tests.support.rules.savings_judge import find_lowest_total

ALL_KINDS = ["each", "tiers", "group", "kit", "spend"]


def save(lines, promotions, budget=None):
    return save_on_server(basket_of(lines, ()), [offer_of(*one) for one in enumerate(promotions)], budget)


def total_of(lines, promotions, budget=None):
    return price_on_server(basket_of(lines, ()), save(lines, promotions, budget)).total


@pytest.mark.parametrize("seeds", [range(300), pytest.param(range(300, 6000), marks=pytest.mark.slow)], ids=str)
def test_the_server_and_the_till_find_what_a_judge_finds_by_trying_every_assignment(seeds):
    cases = [draw_small(random.Random(seed)) for seed in seeds]
    ties = 0
    for seed, case, at_till in zip(seeds, cases, price_at_till(cases), strict=True):
        least, most = find_lowest_total(*case)
        total = total_of(*case)
        assert least <= total * 100 <= most, seed
        assert (at_till["total"], at_till["savings"]) == (str(total), save(*case)), seed
        ties += least != most
    assert ties < len(seeds) / 100


LARGE = {
    "tiers in ten exclusion groups": (100, 200, ["tiers", "tiers", "each"], {}),
    "all kinds": (100, 200, ALL_KINDS, {}),
    "many exclusion groups": (100, 200, ALL_KINDS, {"exclusion_groups": 60}),
    "overlapping groups": (100, 200, ["group"], {"exclusion_groups": 0}),
    "groups that exclude each other": (100, 200, ["group"], {"exclusion_groups": 1, "for_all": 1}),
    "kits": (100, 200, ["kit"], {}),
    "near the end of the budget": (30, 12, ALL_KINDS, {"exclusion_groups": 2, "for_all": 0.2}),
}


def draw_shape(name, seed):
    *sizes, options = LARGE[name]
    return draw_large(random.Random(seed), *sizes, **options)


def test_the_server_and_the_till_count_the_same_steps_and_give_the_same_savings_beyond_them():
    cases = [draw_shape(name, seed) for name in LARGE for seed in range(4)]
    budgets = [Budget() for _ in cases]
    for number, (case, budget, at_till) in enumerate(zip(cases, budgets, price_at_till(cases), strict=True)):
        assert (at_till["savings"], at_till["stepsLeft"]) == (save(*case, budget), budget.left), number
        assert budget.left > -MAX_STEPS, number  # the simpler rule has its steps in any case
    assert {budget.is_exact for budget in budgets} == {True, False}


@pytest.mark.parametrize("name", LARGE)
def test_the_order_of_lines_and_promotions_changes_no_saving(name):
    def savings_by_ids(lines, promotions):
        return {
            (promotions[int(name)]["promotion_id"], lines[number]["product"]["product_id"], amount)
            for name, number, amount in save(lines, promotions)
        }

    rng = random.Random(1)
    for seed in range(3):
        case = draw_shape(name, seed)
        assert savings_by_ids(*case) == savings_by_ids(*(rng.sample(some, len(some)) for some in case)), seed


@pytest.mark.slow
@pytest.mark.parametrize("name", LARGE)
def test_the_simpler_rule_is_never_worse_than_any_one_offer_alone(name):
    lines, promotions = draw_shape(name, 1)

    def sum_savings(some):
        return sum(Decimal(amount) for *_, amount in save(lines, some))

    assert sum_savings(promotions) >= max(sum_savings([one]) for one in promotions)


def test_without_any_steps_a_strong_offer_still_beats_a_weak_one_that_takes_its_pieces_first():
    lines = [line(1, "10.00", product_id=TEA), line(2, "10.00", product_id=MUG)]
    budget = Budget(left=0)
    assert total_of(lines, [kit("6.00", (1, TEA)), promotion("group", [3], price="21.00")], budget) == Decimal("21.00")
    assert not budget.is_exact


def test_within_the_exact_search_a_further_promotion_never_raises_the_total():
    compared = 0
    for seed in range(60):
        lines, promotions = draw_large(random.Random(seed), 25, 8, ALL_KINDS, exclusion_groups=3, for_all=0.15)
        budgets = [Budget() for _ in promotions]
        totals = [total_of(lines, promotions[:count], budget) for count, budget in enumerate(budgets)]
        exact = [total for total, budget in zip(totals, budgets, strict=True) if budget.is_exact]
        assert exact == sorted(exact, reverse=True), seed
        compared += len(exact)
    assert compared > 400


def test_a_full_trolley_with_two_groups_and_a_percent_is_searched_exactly():
    lines, _ = draw_large(random.Random(1), 60, 0, ALL_KINDS)
    deals = [promotion("group", [3], percent=100, discounted=1), promotion("group", [2, "c1"], price="9.00"), TRADE]
    budget = Budget()
    assert {name for name, *_ in save(lines, deals, budget)} == {"0", "1", "2"}
    assert budget.is_exact


def test_a_pricing_ends_with_the_deadline_of_its_request():
    with context.deadline(0), pytest.raises(DatabaseUnavailable):
        save(*draw_shape("all kinds", 1), Budget(context.require_time))


def test_an_offer_is_left_out_if_the_taxes_would_raise_the_total():
    case = (
        [line(1, "10.00", "tea", VAT, product_id=TEA), line(1, "10.00", product_id=MUG)],
        [promotion("each", categories=["tea"], amount="3.00"), kit("16.90", (1, TEA), (1, MUG))],
    )
    assert str(total_of(*case)) == price_at_till([case])[0]["total"] == "18.40"  # with the kit, 18.59


def test_an_offer_without_a_rival_is_left_out_if_the_basket_would_miss_a_minimum():
    case = (
        [line(5, "10.00", "tea"), line(1, "10.00", "mug", product_id=MUG)],
        [each("tea", percent=10), each("mug", amount="1.00"), spend("59.00", amount="15.00")],
    )
    assert str(total_of(*case)) == price_at_till([case])[0]["total"] == "44.00"  # only the mug keeps its offer


def test_ids_break_a_tie_and_place_the_cent_that_is_left():
    lower, higher = ({"promotion_id": key} for key in (TEA, MUG))
    case = (
        [line(1, "0.25", product_id=MUG), line(1, "0.25", product_id=TEA)],
        [promotion("each", percent=10) | higher, promotion("each", percent=10) | lower],
    )
    assert save(*case) == price_at_till([case])[0]["savings"] == [["1", 0, "0.02"], ["1", 1, "0.03"]]


def each(category=None, **values):
    return promotion("each", categories=[category] if category else [], **values)


def spend(minimum="0.00", **values):
    return promotion("spend", minimum=minimum, **values)


SHIRT, SAUCE = line(1, "20.00", "shirt"), line(1, "5.00", "sauce", product_id=MUG)
FREE_SAUCE = promotion("group", [1, "shirt"], [1, "sauce"], percent=100, discounted=1)
THREE_FOR_TWO = promotion("group", [3], percent=100, discounted=1)
PAIRS = [promotion("group", [2], percent=50, discounted=1), promotion("group", [2], percent=20, discounted=2)]
PITFALLS = {  # what users of other shop programs have reported: lines, promotions, and the right total
    "offers on different goods both apply": (
        [SHIRT, SAUCE],
        [each("shirt", percent=10), each("sauce", percent=20)],
        "22.00",
    ),
    "two percents on one product don't add up": ([SHIRT], [each(percent=10), each("shirt", percent=25)], "15.00"),
    "a free item beats a small amount off it": ([SHIRT, SAUCE], [each("sauce", amount="2.00"), FREE_SAUCE], "20.00"),
    "a second shirt gets its percent, and the sauce stays free": (
        [line(2, "20.00", "shirt"), SAUCE],
        [each("shirt", percent=20), FREE_SAUCE],
        "36.00",
    ),
    "an offer on an item beats a smaller one on the basket that excludes it": (
        [SHIRT],
        [spend(amount="2.00", exclusion_group="x"), each(amount="4.00", exclusion_group="x")],
        "16.00",
    ),
    "a piece does not earn its own reduction": (
        [SHIRT],
        [promotion("group", [1], [1], percent=100, discounted=1)],
        "20.00",
    ),
    "only complete groups have a free piece": ([line(8, "3.00")], [THREE_FOR_TWO], "18.00"),
    "no total falls below zero": ([SAUCE], [each(amount="4.00"), spend(amount="3.00"), spend(amount="9.00")], "0.00"),
    "of three codes, the amount comes last": (
        [line(1, "100.00")],
        [spend(amount="5.00", code="A"), spend(percent=10, code="B"), spend(percent=30, code="C")],
        "58.00",
    ),
    "a free piece does not switch off an offer on the basket": (
        [line(3, "300.00")],
        [spend("500.00", percent=10), THREE_FOR_TWO],
        "540.00",
    ),
    "a minimum counts what the customer pays": (
        [line(1, "60.00")],
        [spend("50.00", amount="5.00"), each(percent=50)],
        "30.00",
    ),
    "a coupon takes nothing off a free item": ([SHIRT, SAUCE], [spend(percent=20, code="A"), FREE_SAUCE], "16.00"),
    "a member's percent does not block a kit": (
        [line(1, "200.00", product_id=TEA), line(1, "20.00", product_id=MUG)],
        [TRADE, kit("190.00", (1, TEA), (1, MUG))],
        "190.00",
    ),
    "pieces of one price all get the deal on the second piece": ([line(4, "15.00")], PAIRS[::-1], "45.00"),
    "a dear piece among cheap ones gets the percent on both": (
        [line(1, "100.00"), line(3, "10.00", product_id=MUG)],
        PAIRS,
        "103.00",
    ),
    "two small sets beat a large one and a loose piece": (
        [line(4, "2.00")],
        [promotion("group", [3], price="4.80"), promotion("group", [2], price="3.30"), tiers((4, 5))],
        "6.60",
    ),
}


def test_the_pitfalls_of_overlapping_offers_give_the_right_total():
    at_till = price_at_till([pitfall[:2] for pitfall in PITFALLS.values()])
    for (name, (lines, promotions, total)), result in zip(PITFALLS.items(), at_till, strict=True):
        assert (str(total_of(lines, promotions)), result["total"]) == (total, total), name
