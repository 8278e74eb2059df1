"""The worked examples of sales, and their figures according to the pure rules.

They come from `money_examples.json` and from `promotion_examples`. Lines, payments and returns count from 1.
"""

import json
from datetime import datetime
from decimal import Decimal
from pathlib import Path
from zoneinfo import ZoneInfo

from store_manager.services.money import pricing
from tests.support.rules import Example, promotion_examples


def _from_promotion_example(lines, promotions, discounts, total, refunds):
    given = {
        "currency": "CAD",
        "prices_include_tax": True,
        "tax_percent": {code: percent for line in lines for code, percent in line["taxes"].items()},
        "lines": [
            {
                "quantity": line["quantity"],
                "price": line["unitPrice"],
                "price_per": line["pricePer"],
                "taxes": list(line["taxes"]),
                "product": line["product"],
                "regular_price": line.get("regularPrice"),
            }
            for line in lines
        ],
        "customer_group": promotion_examples.CUSTOMER_GROUP,
        "promotions": promotions,
        "returns": [{"line": index + 1, "quantity": 1} for index, _ in refunds],
    }
    if codes := [promotion["code"] for promotion in promotions if promotion["code"]]:
        given["promotion_codes"] = codes
    expected = {"total": total}
    expected |= {f"line.{place}.discount": amount for place, amount in enumerate(discounts.split(), 1)}
    expected |= {f"return.{place}.refund": amount for place, (_, amount) in enumerate(refunds, 1)}
    return Example(given, expected)


_OF_MONEY = json.loads((Path(__file__).parents[1] / "money_examples.json").read_text())["examples"]
_EXAMPLES = {example["name"]: Example(example["given"], example["expected"]) for example in _OF_MONEY}
_EXAMPLES |= {name: _from_promotion_example(*row) for name, row in promotion_examples.EXAMPLES.items()}


def select_examples(*beginnings):
    """Return the examples with only those figures whose names begin so. An example without any is left out."""
    narrowed = {
        name: Example(given, {figure: value for figure, value in expected.items() if figure.startswith(beginnings)})
        for name, (given, expected) in _EXAMPLES.items()
    }
    return {name: example for name, example in narrowed.items() if example.expected}


def name_figures(prefix, taxes=None, **amounts):
    """Return amounts, and the amounts of taxes by their codes, as figures whose names begin with the prefix."""
    amounts |= {f"tax.{code}": tax for code, tax in (taxes or {}).items()}
    return {prefix + name: str(amount) for name, amount in amounts.items()}


def compute(sale):
    """Return all figures of a sale: its prices, its payments and its refunds."""
    priced = _price(sale)
    figures = name_figures("", priced.taxes, total=priced.total, net=priced.net, discount=priced.discount)
    for place, line in enumerate(priced.lines, 1):
        figures |= name_figures(f"line.{place}.", line.taxes, discount=line.discount, payable=line.payable)
    return figures | _pay(sale, priced.total) | _refund(sale, priced)


def _number(text):
    return text and Decimal(text)


def _percent_of(sale, code):
    rates = sale["tax_percent"][code]
    if isinstance(rates, str):
        return Decimal(rates)
    day = datetime.fromisoformat(sale["placed_at"]).astimezone(ZoneInfo(sale["timezone"])).date()
    return Decimal(rates[max(first for first in rates if first <= str(day))])


def _terms_of(sale):
    return {name: sale[name] for name in ("currency", "prices_include_tax")}


def _price(sale):
    if "promotions" in sale:
        return _price_with_promotions(sale)
    lines = [
        pricing.Line(
            line["quantity"],
            Decimal(line["price"]),
            {code: _percent_of(sale, code) for code in line["taxes"]},
            line.get("price_per", 1),
        )
        for line in sale["lines"]
    ]
    discounts = [
        pricing.Discount(
            _number(discount.get("percent")),
            _number(discount.get("amount")),
            discount["line"] - 1 if "line" in discount else None,
        )
        for discount in sale.get("discounts", [])
    ]
    return pricing.price(lines, discounts, exempt_from=sale.get("exempt_from", ()), **_terms_of(sale))


def _price_with_promotions(sale):
    lines = [
        promotion_examples.line(
            line["quantity"],
            line["price"],
            taxes={code: sale["tax_percent"][code] for code in line["taxes"]},
            **line["product"],
        )
        | {"regularPrice": line["regular_price"] or line["price"]}
        for line in sale["lines"]
    ]
    basket = promotion_examples.basket_of(lines, (), includes_tax=sale["prices_include_tax"])
    offers = [promotion_examples.offer_of(*numbered) for numbered in enumerate(sale["promotions"])]
    return promotion_examples.price_on_server(basket, promotion_examples.save_on_server(basket, offers))


def _pay(sale, due):
    figures = {}
    for place, payment in enumerate(sale.get("payments", []), 1):
        most = Decimal(payment.get("amount") or payment.get("balance") or due)
        paid = pricing.Cash(min(most, due), 0, 0)
        if "tendered" in payment:
            paid = pricing.pay_cash(due, Decimal(payment["tendered"]), _number(sale.get("cash_step")))
        due -= paid.amount
        after = {"due_after": due, "balance_after": most - paid.amount}
        figures |= name_figures(f"payment.{place}.", collected=paid.amount + paid.rounding, **paid._asdict(), **after)
    return figures


def _refund(sale, priced):
    figures = {}
    refunded = Decimal(0)
    returned_units = [0] * len(priced.lines)
    for place, returned in enumerate(sale.get("returns", []), 1):
        index = returned["line"] - 1
        line = priced.lines[index]
        units = {"before": returned_units[index], "now": returned["quantity"]}
        sold = sale["lines"][index]["quantity"]
        amount, taxes = pricing.refund_units(line.payable, line.taxes, sold, **units, **_terms_of(sale))
        cash = pricing.cash_out(refunded, amount, _number(sale.get("cash_step")))
        figures |= name_figures(f"return.{place}.", taxes, refund=amount, cash_out=cash)
        refunded += amount
        returned_units[index] += returned["quantity"]
    return figures | {"refunded": str(refunded)}
