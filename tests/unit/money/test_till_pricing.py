"""The till prices a sale without the server, so both must agree to the cent."""

import json
import random
import subprocess
from decimal import Decimal
from pathlib import Path

from store_manager.errors import RequestInvalid
from store_manager.services.money import pricing

SCRIPT = Path(__file__).parents[2] / "support/till_pricing.js"
TAXES = [{}, {"A": "5"}, {"A": "5", "B": "9.975"}, {"B": "9.975", "C": "27"}, {"D": "0"}]


def draw_sale(rng):
    def cents():
        return rng.randrange(rng.choice([4, 300, 10**7]))

    lines = [
        {
            "quantity": rng.randint(1, rng.choice([3, 999])),
            "unitPrice": cents(),
            "taxes": rng.choice(TAXES),
            "pricePer": rng.choice([1, 1, 100, 1000]),
            "isDiscountable": rng.random() < 0.9,
        }
        for _ in range(rng.randint(1, 6))
    ]
    for line in lines:  # the till counts packs, and the server their units
        line["packUnits"] = rng.choice([1, 1, 6, 7, 24]) if line["pricePer"] == 1 else 1
    discounts = [
        rng.choice([{"amount": cents()}, {"percent": str(rng.randint(0, 1000) / 10)}])
        | rng.choice([{}, {"line": rng.randrange(len(lines))}])
        for _ in range(rng.randint(0, 3))
    ]
    terms = {"pricesIncludeTax": rng.random() < 0.5, "exemptFrom": rng.sample("ABC", rng.randint(0, 2))}
    return {"lines": lines, "discounts": discounts, "tendered": cents(), "step": rng.choice([0, 5, 100]), **terms}


def price_on_server(sale):
    def amount(cents):
        return Decimal(cents).scaleb(-2)

    priced = pricing.price(
        [
            pricing.Line(
                line["quantity"] * line["packUnits"],
                amount(line["unitPrice"]),
                {code: Decimal(percent) for code, percent in line["taxes"].items()},
                line["pricePer"] * line["packUnits"],
                line["isDiscountable"],
            )
            for line in sale["lines"]
        ],
        [
            pricing.Discount(Decimal(one.get("percent", 0)), amount(one.get("amount", 0)), one.get("line"))
            for one in sale["discounts"]
        ],
        currency="CAD",
        prices_include_tax=sale["pricesIncludeTax"],
        exempt_from=sale["exemptFrom"],
    )
    try:
        cash = pricing.pay_cash(priced.total, amount(sale["tendered"]), amount(sale["step"]))._asdict()
    except RequestInvalid:
        cash = None
    result = priced._asdict() | {
        "lines": [line._asdict() for line in priced.lines],
        "total": priced.total,
        "cash": cash,
    }
    return json.loads(json.dumps(result, default=lambda value: int(value * 100)))


def draw_sale_with_ties(rng):
    """Return a sale whose lines often have an equal claim to the leftover cent of a discount."""
    sale = draw_sale(rng)
    for line in sale["lines"]:
        line.update(quantity=1, unitPrice=rng.choice([105, 105, 315]), pricePer=1, packUnits=1)
    return sale


def reverse_lines(sale):
    last = len(sale["lines"]) - 1
    discounts = [one | {"line": last - one["line"]} if "line" in one else one for one in sale["discounts"]]
    return sale | {"lines": sale["lines"][::-1], "discounts": discounts}


def test_the_order_of_the_lines_changes_no_total():
    for seed in range(1000):
        sale = draw_sale_with_ties(random.Random(seed))
        assert price_on_server(sale)["total"] == price_on_server(reverse_lines(sale))["total"], seed


def test_the_till_and_the_server_agree_on_random_sales():
    sales = [draw(random.Random(seed)) for draw in (draw_sale, draw_sale_with_ties) for seed in range(1000)]
    done = subprocess.run(["node", SCRIPT], input=json.dumps(sales), capture_output=True, text=True, check=True)
    for seed, (sale, at_till) in enumerate(zip(sales, json.loads(done.stdout), strict=True)):
        assert at_till == price_on_server(sale), seed
