"""What promotions take off. The till computes that without the server, so both must agree to the cent."""

import json
import random
import subprocess
from collections import Counter
from decimal import Decimal
from functools import cache
from itertools import pairwise
from pathlib import Path
from uuid import UUID

import pytest

from store_manager.models.shop import Promotion, PromotionPart, PromotionStep
from store_manager.services.money import pricing
from store_manager.services.shop import savings
from store_manager.services.text import normalization

SCRIPT = Path(__file__).parents[2] / "support/till_promotions.js"

NO_GOODS = {"categories": [], "families": [], "products": []}
UNSET = dict.fromkeys(("percent", "amount", "price", "minimum", "discounted", "starts_at", "ends_at", "code"))


def promotion(kind, *parts, **values):
    """Return a promotion as the API shows it. A part is a count, or a count and a category."""
    parts = [one if isinstance(one, dict) else {"count": one[0], "categories": list(one[1:])} for one in parts]
    return {**UNSET, **NO_GOODS, "locations": [], "kind": kind, "parts": [NO_GOODS | one for one in parts], **values}


def tiers(*steps, **values):
    """A step is its number of pieces, and a percent or, as a text, a price."""
    shown = [
        {"from": pieces, "percent": None, "price": None} | {"price" if isinstance(gives, str) else "percent": gives}
        for pieces, gives in steps
    ]
    return promotion("tiers", steps=shown, **values)


def kit(price, *parts):
    """A part is a count and the id of a product."""
    return promotion("group", *({"count": count, "products": [key]} for count, key in parts), price=price, barcode="1")


def line(quantity, price, category=None, taxes=None, **product):
    product = {"product_id": str(UUID(int=1)), "category": category, **product}
    per = 1000 if product.get("unit") else 1
    return {"quantity": quantity, "unitPrice": price, "taxes": taxes or {}, "pricePer": per, "product": product}


def offer_of(number, shown):
    parts = [PromotionPart(**one) for one in shown["parts"]]
    steps = [
        PromotionStep(pieces=one["from"], percent=one["percent"], price=one["price"]) for one in shown.get("steps", ())
    ]
    return savings.offer_of(Promotion(**shown | {"name": str(number), "parts": parts, "steps": steps}))


def save_on_server(basket, offers):
    goods = {
        number: savings.Line(
            savings.keys_of([product["category"]], [product.get("family")], [UUID(product["product_id"])]),
            one["quantity"],
            Decimal(one["unitPrice"]),
            one["pricePer"],
            bool(product.get("unit")),
            bool(product.get("pack_of")),
        )
        for number, one in enumerate(basket["lines"])
        if (product := one.get("product"))
    }
    offers = [one for one in offers if one.is_for(basket["customerGroup"])]
    total_of = cache(lambda saved: price_on_server(basket, saved).total)  # many choices save alike
    return listed(savings.find_savings(goods, offers, "CAD", lambda one: total_of(tuple(map(tuple, listed(one))))))


def listed(found):
    return [[one.offer.promotion.name, number, str(part)] for one in found for number, part in one.lines.items()]


def price_on_server(basket, saved):
    lines = [
        pricing.Line(
            one["quantity"],
            Decimal(one["unitPrice"]),
            {code: Decimal(percent) for code, percent in one["taxes"].items()},
            one["pricePer"],
            saving=sum(Decimal(amount) for _, its_line, amount in saved if its_line == number),
        )
        for number, one in enumerate(basket["lines"])
    ]
    discounts = [pricing.Discount(Decimal(one["percent"])) for one in basket["discounts"]]
    return pricing.price(lines, discounts, currency="CAD", prices_include_tax=basket["pricesIncludeTax"])


def ask_till(promotions=(), baskets=(), names=()):
    numbered = [one | {"name": str(number)} for number, one in enumerate(promotions)]
    given = json.dumps({"promotions": numbered, "baskets": baskets, "names": names})
    return json.loads(subprocess.run(["node", SCRIPT], input=given, capture_output=True, text=True, check=True).stdout)


def basket_of(lines, chosen, discounts=(), *, includes_tax=False, group="Métiers"):
    terms = {"pricesIncludeTax": includes_tax, "customerGroup": group}
    return {"lines": lines, "chosen": list(chosen), "discounts": discounts, **terms}


VAT = {"VAT": "20"}
PRODUCTS = [str(UUID(int=number)) for number in range(6)]
TRADE = tiers((1, 10), customer_groups=["Staff", " METIERS"])
TEA, MUG, CASE = PRODUCTS[2:5]
EXAMPLES = {  # lines, promotions, the discount of each line, the total, and the refunds for single units of lines
    "the second one is free, and both share that": (
        [line(1, "30.00"), line(1, "20.00")],
        [promotion("group", [2], percent=100, discounted=1)],
        "12.00 8.00",
        "30.00",
        [(0, "18.00"), (1, "12.00")],
    ),
    "the cheapest of three is free": (
        [line(1, "5.99"), line(2, "13.99")],
        [promotion("group", [3], percent=100, discounted=1)],
        "1.06 4.93",
        "27.98",
        [(0, "4.93"), (1, "11.53"), (1, "11.52")],
    ),
    "the three dearest cost a set price": (
        [line(2, "13.00"), line(2, "12.00")],
        [promotion("group", [3], price="22.00")],
        "10.95 5.05",
        "34.00",
        [],
    ),
    "the minimum counts after the other promotions": (
        [line(1, "60.00", "a"), line(1, "50.00", "b")],
        [promotion("spend", minimum="100.00", percent=15), promotion("each", categories=["a"], amount="10.00")],
        "17.50 7.50",
        "85.00",
        [],
    ),
    "a cent below the minimum saves nothing": (
        [line(1, "60.00", "a"), line(1, "49.99", "b")],
        [promotion("spend", minimum="100.00", percent=15), promotion("each", categories=["a"], amount="10.00")],
        "10.00 0.00",
        "99.99",
        [],
    ),
    "the first promotion takes the units": (
        [line(2, "20.00"), line(1, "15.00"), line(1, "5.00")],
        [promotion("group", [2], percent=50, discounted=1), promotion("group", [2], percent=20, discounted=2)],
        "8.33 3.13 1.04",
        "47.50",
        [],
    ),
    "a meal is shared before its taxes are found": (
        [line(1, "2.85", "main"), line(2, "1.10", "snack", VAT), line(1, "1.95", "drink", VAT)],
        [promotion("group", [1, "main"], [1, "snack"], [1, "drink"], price="3.90")],
        "0.97 0.37 0.66",
        "5.00",
        [(2, "1.29"), (1, "0.92")],
    ),
    "weighed goods take a percent, but no amount and no group": (
        [line(1500, "4.00", "Thé", unit="g"), line(1, "0.40", "the")],
        [
            promotion("group", [2], price="0.10"),
            promotion("each", amount="0.50"),
            promotion("each", categories=["THE "], percent=10),
        ],
        "0.60 0.40",
        "5.40",
        [],
    ),
    "a code rests if it would displace a better promotion": (
        [line(3, "10.00")],
        [promotion("each", percent=10, code="A"), promotion("group", [3], percent=100, discounted=1)],
        "10.00",
        "20.00",
        [],
    ),
    "a code rests if the basket would miss a minimum": (
        [line(5, "10.00")],
        [promotion("each", percent=10, code="A"), promotion("spend", minimum="50.00", amount="15.00")],
        "15.00",
        "35.00",
        [],
    ),
    "a wide part leaves the only tea to the part that needs it": (
        [line(1, "5.00", "mug"), line(1, "20.00", "tea")],
        [promotion("group", [1], [1, "tea"], percent=50, discounted=1)],
        "2.00 8.00",
        "15.00",
        [],
    ),
    "only the best tier applies": (
        [line(1, "120.00")],
        [
            promotion("spend", minimum="50.00", amount="5.00", exclusion_group="Tiers"),
            promotion("spend", minimum="100.00", amount="15.00", exclusion_group="tiers"),
            promotion("spend", minimum="200.00", amount="40.00", exclusion_group="Tiers"),
        ],
        "15.00",
        "105.00",
        [],
    ),
    "a rival is chosen with the later groups in mind": (
        [line(1, "100.00")],
        [
            promotion("each", percent=10, exclusion_group="First"),
            promotion("spend", minimum="50.00", amount="5.00", exclusion_group="First"),
            promotion("each", percent=30, exclusion_group="Second"),
            promotion("each", percent=20, exclusion_group="Second"),
        ],
        "35.00",
        "65.00",
        [],
    ),
    "each line gets its best saving, so an offer on tea leaves the trade discount on the rest": (
        [line(1, "10.37", "tea"), line(4, "9.99", "wine"), line(2, "7.45", "wine"), line(333, "21.90", unit="g")],
        [TRADE, tiers((6, 15), categories=["wine"]), promotion("each", categories=["tea"], percent=30)],
        "3.11 5.99 2.24 0.73",
        "60.45",
        [(1, "8.49"), (1, "8.50"), (2, "6.33")],
    ),
    "neither weighed nor other goods count towards a step": (
        [line(3, "9.99", "wine"), line(2, "7.45", "wine"), line(1500, "4.00", "wine", unit="ml"), line(1, "1.00")],
        [tiers((6, 15), categories=["wine"])],
        "0.00 0.00 0.00 0.00",
        "51.87",
        [],
    ),
    "the price of a later step leaves a cheap bottle its percent": (
        [line(6, "5.00"), line(6, "10.00")],
        [tiers((6, 10), (12, "8.50"))],
        "3.00 9.00",
        "78.00",
        [],
    ),
    "the price of another group is not given": (
        [line(1, "10.00")],
        [tiers((1, "5.00"), customer_groups=["Staff"]), TRADE],
        "1.00",
        "9.00",
        [],
    ),
    "a tier adds only what a kit has not saved, and a minimum counts after both": (
        [line(1, "10.00", product_id=PRODUCTS[0]), line(1, "10.00", product_id=PRODUCTS[1])],
        [promotion("spend", minimum="18.01", amount="5.00"), TRADE, kit("19.00", (1, PRODUCTS[0]), (1, PRODUCTS[1]))],
        "1.00 1.00",
        "18.00",
        [],
    ),
    "a unit price skips a pack, which counts as one piece and keeps the percent": (
        [line(11, "10.00", "wine"), line(1, "55.00", "wine", product_id=CASE, pack_of=PRODUCTS[1])],
        [tiers((6, 10), (12, "8.50"), categories=["wine"]), tiers((1, "9.00"), products=[PRODUCTS[1]])],
        "16.50 5.50",
        "143.00",
        [],
    ),
    "a pack that is named gets the unit price": (
        [line(2, "55.00", product_id=CASE, pack_of=PRODUCTS[1])],
        [tiers((2, "50.00"), products=[CASE])],
        "10.00",
        "100.00",
        [],
    ),
    "a kit rests if its parts have a better offer, and another kit still applies": (
        [line(1, "10.00", product_id=TEA), line(1, "20.00", product_id=MUG), line(2, "5.00")],
        [
            promotion("each", products=[TEA], percent=30),
            kit("29.00", (1, TEA), (1, MUG)),
            kit("8.00", (2, PRODUCTS[1])),
        ],
        "3.00 0.00 2.00",
        "35.00",
        [],
    ),
    "a kit rests if the basket would miss a minimum": (
        [line(2, "25.00", product_id=TEA)],
        [kit("49.00", (2, TEA)), promotion("spend", minimum="50.00", amount="5.00")],
        "5.00",
        "45.00",
        [],
    ),
    "loose units get their tier beside a kit": (
        [line(3, "10.00", product_id=TEA), line(1, "20.00", product_id=MUG)],
        [TRADE, kit("21.00", (1, TEA), (1, MUG))],
        "5.00 6.00",
        "39.00",
        [],
    ),
    "a strong offer on one unit does not hide a weak set on its line from a tier": (
        [line(6, "10.00")],
        [TRADE, promotion("group", [5], price="49.00"), promotion("each", percent=30)],
        "8.00",
        "52.00",
        [],
    ),
    "a billion pieces are not counted one by one": (
        [line(10**9, "3.00")],
        [promotion("group", [3], percent=100, discounted=1)],
        "999999999.00",
        "2000000001.00",
        [],
    ),
}


@pytest.mark.parametrize("name", EXAMPLES)
def test_a_worked_example_is_right_to_the_cent(name):
    lines, promotions, discounts, total, refunds = EXAMPLES[name]
    saved = save_on_server(basket_of(lines, (), includes_tax=True), [offer_of(*one) for one in enumerate(promotions)])
    priced = price_on_server(basket_of(lines, (), includes_tax=True), saved)
    assert (" ".join(str(one.discount) for one in priced.lines), str(priced.total)) == (discounts, total)
    for place, (number, amount) in enumerate(refunds):
        _, _, taxes, payable = priced.lines[number]
        units = {"before": [one for one, _ in refunds[:place]].count(number), "now": 1}
        quantity = lines[number]["quantity"]
        refund = pricing.refund_units(payable, taxes, quantity, **units, currency="CAD", prices_include_tax=True)
        assert str(refund.amount) == amount


def test_the_till_gets_the_worked_examples_right():
    promotions, baskets = [], []
    for lines, own, *_ in EXAMPLES.values():
        baskets.append(basket_of(lines, range(len(promotions), len(promotions) + len(own)), includes_tax=True))
        promotions += own
    results = ask_till(promotions, baskets)["results"]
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
    return {name: rng.sample(among, rng.choice([0, 0, 1, 2])) for name, among in names.items()}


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
        assert all(Decimal(at_till["total"]) <= Decimal(one) for one in at_till["withoutEachKit"]), number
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
