"""Worked examples of promotions in the form that the till takes, and what the server and the till make of them."""

import json
import subprocess
from decimal import Decimal
from pathlib import Path
from uuid import UUID

from store_manager.models import Product
from store_manager.models.shop import Promotion, PromotionPart, PromotionStep
from store_manager.services.money import pricing
from store_manager.services.shop import savings

TILL_SCRIPT = Path(__file__).parents[1] / "till_promotions.js"
CUSTOMER_GROUP = "Métiers"
NO_GOODS = {"categories": [], "brands": [], "tags": [], "families": [], "products": []}
_GROUPING = ("category", "brand", "tags", "family")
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
    return savings.offer_of(Promotion(**numbered(number, shown) | {"parts": parts, "steps": steps}))


def numbered(number, shown):
    """Name a promotion by its number. That is also its id, unless it has one."""
    return {"promotion_id": str(UUID(int=number))} | shown | {"name": str(number)}


def goods_of(basket):
    return {
        number: savings.Line(
            savings.keys_of(Product(**{name: product.get(name) for name in _GROUPING}), UUID(product["product_id"])),
            one["quantity"],
            Decimal(one["unitPrice"]),
            one["pricePer"],
            bool(product.get("unit")),
            bool(product.get("pack_of")),
            Decimal(one["regularPrice"]) if "regularPrice" in one else None,
        )
        for number, one in enumerate(basket["lines"])
        if (product := one.get("product"))
    }


def save_on_server(basket, offers, budget=None):
    def total_with(found):
        return price_on_server(basket, listed(found)).total

    offers = [one for one in offers if one.is_for(basket["customerGroup"])]
    taxes = {frozenset(one["taxes"]) for one in basket["lines"] if one["product"]}
    is_uneven = len(taxes) > 1 and not basket["pricesIncludeTax"]
    return listed(savings.find_savings(goods_of(basket), offers, "CAD", total_with if is_uneven else None, budget))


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
    given = json.dumps(
        {"promotions": [numbered(*one) for one in enumerate(promotions)], "baskets": baskets, "names": names}
    )
    done = subprocess.run(["node", TILL_SCRIPT], input=given, capture_output=True, text=True, check=True)
    return json.loads(done.stdout)


def price_at_till(cases, **terms):
    """Return the till's result for each pair of lines and promotions. A promotion's name is its place in its pair."""
    promotions, baskets = [], []
    for lines, own in cases:
        baskets.append(basket_of(lines, range(len(promotions), len(promotions) + len(own)), **terms))
        promotions += own
    results = ask_till(promotions, baskets)["results"]
    for basket, result in zip(baskets, results, strict=True):
        result["savings"] = [[str(int(name) - basket["chosen"][0]), *rest] for name, *rest in result["savings"]]
    return results


def basket_of(lines, chosen, discounts=(), *, includes_tax=False, group=CUSTOMER_GROUP):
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
        [promotion("spend", minimum="100.00", percent=5), promotion("each", categories=["a"], amount="10.00")],
        "10.00 0.00",
        "99.99",
        [],
    ),
    "each of two groups takes the pieces on which it saves more": (
        [line(2, "20.00"), line(1, "15.00"), line(1, "5.00")],
        [promotion("group", [2], percent=50, discounted=1), promotion("group", [2], percent=20, discounted=2)],
        "10.00 3.00 1.00",
        "46.00",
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
    "a code gives its promotion": (
        [line(3, "10.37"), line(1, "0.00")],
        [promotion("each", percent=10, code="A")],
        "3.11 0.00",
        "28.00",
        [(1, "0.00")],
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
    "a kit applies in place of a better tier, so that the basket reaches a minimum": (
        [line(1, "10.00", product_id=PRODUCTS[0]), line(1, "10.00", product_id=PRODUCTS[1])],
        [promotion("spend", minimum="18.01", amount="5.00"), TRADE, kit("19.00", (1, PRODUCTS[0]), (1, PRODUCTS[1]))],
        "3.00 3.00",
        "14.00",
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
    "a weak set leaves its pieces to a strong offer": (
        [line(6, "10.00")],
        [TRADE, promotion("group", [5], price="49.00"), promotion("each", percent=30)],
        "18.00",
        "42.00",
        [],
    ),
    "the best percent wins, whatever its age": (
        [line(1, "10.00", "tea"), line(1, "5.00")],
        [promotion("each", percent=10), promotion("each", categories=["tea"], percent=30)],
        "3.00 0.50",
        "11.50",
        [],
    ),
    "a set price takes no pack that it does not name": (
        [line(3, "2.00", "beer"), line(3, "10.00", "beer", product_id=CASE, pack_of=PRODUCTS[1])],
        [promotion("group", [3, "beer"], price="5.00")],
        "1.00 0.00",
        "35.00",
        [],
    ),
    "a set price takes the pack that it names": (
        [line(3, "10.00", product_id=CASE, pack_of=PRODUCTS[1])],
        [promotion("group", {"count": 2, "products": [CASE]}, price="18.00")],
        "2.00",
        "28.00",
        [],
    ),
    "a customer group's price competes with a sale price, and an offer for everybody reduces it": (
        [
            line(1, "7.00") | {"regularPrice": "10.00"},
            line(1, "9.50", product_id=MUG) | {"regularPrice": "10.00"},
            line(1, "7.00", "tea", product_id=TEA) | {"regularPrice": "10.00"},
        ],
        [TRADE, tiers((1, 10), categories=["tea"])],
        "0.00 0.50 0.70",
        "22.30",
        [],
    ),
    "weighed goods that are named get a price for the unit of their price": (
        [line(2000, "20.00", product_id=TEA, unit="g"), line(500, "20.00", product_id=MUG, unit="g")],
        [tiers((1, "16.00"), products=[TEA]), promotion("each", products=[MUG], amount="3.00"), tiers((1, "1.00"))],
        "8.00 1.50",
        "40.50",
        [],
    ),
    "weighed goods that are named count together towards a step": (
        [line(1400, "20.00", product_id=TEA, unit="g"), line(1600, "10.00", product_id=MUG, unit="g")],
        [tiers((3, 10), (4, 50), products=[TEA, MUG])],
        "2.80 1.60",
        "39.60",
        [],
    ),
    "the higher minimum comes first, so that both are reached": (
        [line(1, "102.00")],
        [promotion("spend", minimum="50.00", amount="5.00"), promotion("spend", minimum="100.00", amount="15.00")],
        "20.00",
        "82.00",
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
