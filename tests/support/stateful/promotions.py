"""The promotions of the model, computed piece by piece. Each is the body that created it. Amounts are cents."""

from collections import Counter
from fractions import Fraction

from tests.support.stateful.amounts import cents, rounded, spread


def find_savings(promotions, lines, amounts, weighed):
    """Return what each promotion takes off each line, and the units that it takes of each.

    `amounts` are the totals, `weighed` ids of products.
    """
    # A weighed line is one unit that no group takes. Each unit is its line's index and its price, dearest first.
    prices = [amount if line.product_id in weighed else line.price for line, amount in zip(lines, amounts, strict=True)]
    ranked = sorted(range(len(lines)), key=lambda at: (-prices[at], lines[at].product_id or "", lines[at].quantity))
    units = [
        (index, prices[index])
        for index in ranked
        if lines[index].product_id
        for _ in range(min(lines[index].quantity, 1) if lines[index].product_id in weighed else lines[index].quantity)
    ]
    left, savings, units_taken = list(amounts), {}, {}
    for promotion in sorted(promotions, key=lambda one: one["kind"] == "spend"):
        taken = []
        if promotion["kind"] == "spend":
            weights = [amount if line.product_id else 0 for line, amount in zip(lines, left, strict=True)]
            saved = min(cents(promotion["amount"]), sum(weights)) if sum(weights) >= cents(promotion["minimum"]) else 0
        else:
            named = promotion.get("parts", [promotion])[0]["products"]
            fitting = [unit for unit in units if lines[unit[0]].product_id in named]
            if promotion["kind"] == "each":
                taken, saved = (
                    fitting,
                    rounded(Fraction(sum(price for _, price in fitting) * promotion["percent"], 100)),
                )
            else:  # three for two
                taken = fitting[: len(fitting) - len(fitting) % 3]
                saved = sum(price for _, price in taken[2::3])
            by_line = Counter()
            for unit in taken:
                units.remove(unit)
                by_line[unit[0]] += unit[1]
            weights = [by_line[index] for index in range(len(lines))]
        if saved:
            units_taken[promotion["promotion_id"]] = Counter(index for index, _ in taken)
            by_rank = spread(saved, [weights[index] for index in ranked])
            parts = savings[promotion["promotion_id"]] = [by_rank[ranked.index(index)] for index in range(len(lines))]
            left = [amount - part for amount, part in zip(left, parts, strict=True)]
    return savings, units_taken
