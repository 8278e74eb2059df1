"""What promotions take off. The till computes that without the server, so both must agree to the cent."""

import random
from collections import Counter
from decimal import Decimal
from itertools import pairwise

import pytest

from store_manager.services.money import pricing
from store_manager.services.text import normalization
from tests.support.rules.promotion_examples import (
    EXAMPLES,
    PRODUCTS,
    ask_till,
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


def test_the_till_gets_the_worked_examples_right():
    results = price_at_till([example[:2] for example in EXAMPLES.values()], includes_tax=True)
    for (name, (lines, _, discounts, total, _)), result in zip(EXAMPLES.items(), results, strict=True):
        by_line = [sum(Decimal(one[2]) for one in result["savings"] if one[1] == at) for at in range(len(lines))]
        assert (" ".join(f"{one:.2f}" for one in by_line), result["total"]) == (discounts, total), name


CATEGORIES, FAMILIES = ["Thé", "THE", "Café", "Books"], ["Pâte", "Pâté", "pâté "]
GROUPS = ["Métiers", "METIERS ", "Staff", "Club"]


def draw_amount(rng):
    return f"{Decimal(rng.randrange(rng.choice([4, 300, 3000, 10**7]))).scaleb(-2):f}"


def draw_promotion(rng):
    limits = {"code": [None, None, None, "A", "B", "C"], "exclusion_group": [None, None, "Été", "ete", "Tiers"]}
    if rng.random() < 0.25:
        parts = [(rng.randint(1, 2), key) for key in rng.sample(PRODUCTS, rng.choice([1, 2, 2, 3]))]
        return kit(rng.choice(["1.99", draw_amount(rng)]), *parts)
    deal = draw_tiers(rng) if rng.random() < 0.35 else draw_deal(rng)
    return deal | {name: rng.choice(among) for name, among in limits.items()}


def draw_goods(rng):
    names = {"categories": CATEGORIES, "families": FAMILIES, "products": PRODUCTS}
    goods = {name: rng.sample(among, rng.choice([0, 0, 1, 2])) for name, among in names.items()}
    return goods | {name: rng.sample(CATEGORIES, rng.choice([0, 0, 0, 1])) for name in ("brands", "tags")}


def draw_tiers(rng):
    steps = [
        (pieces, rng.choice([10, 100, rng.randint(1, 10_000) / 100, draw_amount(rng)]))
        for pieces in sorted(rng.sample([1, 2, 3, 6, 12, 1000], rng.randint(1, 3)))
    ]
    return tiers(*steps, **draw_goods(rng), customer_groups=rng.sample(GROUPS, rng.choice([0, 0, 1, 2])))


def draw_deal(rng):
    percent = {"percent": rng.choice([100, 50, rng.randint(1, 10_000) / 100])}
    saving, kind = rng.choice([percent, {"amount": draw_amount(rng)}]), rng.choice(["each", "group", "group", "spend"])
    if kind != "group":
        return promotion(kind, **draw_goods(rng), **saving, minimum=draw_amount(rng) if kind == "spend" else None)
    parts = [{"count": rng.randint(1, 3), **draw_goods(rng)} for _ in range(rng.choice([1, 1, 2, 3]))]
    percent["discounted"] = rng.randint(1, sum(one["count"] for one in parts))
    return promotion(kind, *parts, **rng.choice([percent, {"price": draw_amount(rng)}]))


def draw_line(rng):
    drawn = line(
        rng.randint(1, rng.choice([1, 3, 7, 999, 10**9])),
        rng.choice(["2.00", draw_amount(rng), draw_amount(rng)]),
        rng.choice([None, *CATEGORIES]),
        rng.choice([{}, {"A": "5", "B": "9.975"}]),
        product_id=rng.choice(PRODUCTS),
        family=rng.choice([None, *FAMILIES]),
        brand=rng.choice([None, *CATEGORIES]),
        tags=rng.sample(CATEGORIES, rng.choice([0, 1, 2])),
        unit="g" if rng.random() < 0.15 else None,
        pack_of=PRODUCTS[0] if rng.random() < 0.2 else None,
    )
    return drawn | {"product": None} if rng.random() < 0.05 else drawn


def refund_all(rng, basket, priced):
    """Return what the customer gets back for all units, which come back in up to three parts for each line."""
    terms = {"currency": "CAD", "prices_include_tax": basket["pricesIncludeTax"]}
    refunds = []
    for sold, (_, _, taxes, payable) in zip(basket["lines"], priced.lines, strict=True):
        quantity = sold["quantity"]
        for before, after in pairwise(sorted({0, rng.randint(0, quantity), rng.randint(0, quantity), quantity})):
            refunds.append(pricing.refund_units(payable, taxes, quantity, before=before, now=after - before, **terms))
    return sum(one.amount for one in refunds)


@pytest.mark.slow
def test_the_till_and_the_server_agree_on_10_000_random_baskets():
    rng = random.Random(1)
    promotions, lines = [draw_promotion(rng) for _ in range(1000)], [draw_line(rng) for _ in range(3000)]
    offers = [offer_of(*one) for one in enumerate(promotions)]
    baskets = [
        basket_of(
            rng.sample(lines, rng.randint(1, 5)),
            rng.sample(range(len(promotions)), rng.randint(1, 5)),
            [{"percent": "12.5"}] * rng.randint(0, 1),
            includes_tax=rng.random() < 0.5,
            group=rng.choice([None, *GROUPS]),
        )
        for _ in range(10_000)
    ]
    results = ask_till(promotions, baskets)["results"]
    for number, (basket, at_till) in enumerate(zip(baskets, results, strict=True)):
        saved = save_on_server(basket, [offers[index] for index in basket["chosen"]])
        assert at_till["savings"] == saved, number
        if number % 10 == 0:  # the arithmetic after the savings has a comparison of its own
            priced = price_on_server(basket, saved)
            assert at_till["total"] == str(priced.total), number
            assert all(0 <= one.discount <= one.total for one in priced.lines), number
            assert str(refund_all(rng, basket, priced)) == at_till["total"], number
    kinds = ["kit" if one.get("barcode") else one["kind"] for one in promotions]
    baskets_by_kind = Counter(kind for one in results for kind in {kinds[int(name)] for name, *_ in one["savings"]})
    assert all(baskets_by_kind[kind] > 300 for kind in ("each", "group", "kit", "tiers", "spend")), baskets_by_kind
    assert sum(bool(one["savings"]) for one in results) > 5000


@pytest.mark.slow
def test_entering_a_code_never_raises_the_total():
    rng = random.Random(3)
    offers = [offer_of(number, draw_promotion(rng)) for number in range(300)]
    for number in range(1000):
        lines, chosen = [draw_line(rng) for _ in range(rng.randint(1, 4))], rng.sample(offers, 6)
        codes, totals = [None, *rng.sample("ABC", 3)], []
        basket = basket_of(lines, (), [{"percent": "12.5"}] * rng.randint(0, 1), includes_tax=rng.random() < 0.5)
        for entered in range(1, 5):
            saved = save_on_server(basket, [one for one in chosen if one.promotion.code in codes[:entered]])
            totals.append(price_on_server(basket, saved).total)
        assert totals == sorted(totals, reverse=True), number


def test_the_till_compares_categories_and_families_as_the_server_does():
    rng = random.Random(2)
    signs = [*"aZ1 -'`.nNéÉçñßẞœÆøŁİıΣςж茶×°№½", "n°", "e\u0301", "\U0001f375"]  # noqa: RUF001
    signs += "\t\u00a0\u00ad\u00b4\u200b\u2013\u2019\u201c\u202f\u2033\u3000\ufb01\ufe0f\ufeff\uff21"
    names = ["".join(rng.choices(signs, k=rng.randint(1, 6))) for _ in range(3000)]
    assert ask_till(names=names)["names"] == [
        [normalization.normalize_code(one), normalization.normalize_category(one)] for one in names
    ]
