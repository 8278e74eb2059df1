"""Finds the lowest total of a small basket by trying every assignment of offers to units. It imports no source.

Baskets and promotions have the form of `promotion_examples`. Amounts are cents, and no discount applies.
"""

from collections import defaultdict
from decimal import Decimal
from fractions import Fraction
from functools import cache
from itertools import combinations, permutations, product
from math import floor


def cents(text):
    return int(Decimal(text) * 100)


def rounded(amount):
    return floor(amount + Fraction(1, 2))


def share_of(percent):
    return Fraction(str(percent)) / 100


def is_named(goods, line):
    return line["product"]["product_id"] in goods["products"]


def matches(goods, line):
    takes_all = not (goods["categories"] or goods["products"])
    return takes_all or is_named(goods, line) or line["product"]["category"] in goods["categories"]


def is_weighed(line):
    return bool(line["product"].get("unit"))


def for_unit(price, line):
    """A weighed line is one unit."""
    return rounded(Fraction(cents(price) * line["quantity"], line["pricePer"])) if is_weighed(line) else cents(price)


def price_of(line):
    return for_unit(line["unitPrice"], line)


def count_units(line):
    return 1 if is_weighed(line) else line["quantity"]


def may_get_price(goods, line):
    return is_named(goods, line) or not (is_weighed(line) or line["product"].get("pack_of"))


def save_by_step(offer, step, line, lines):
    counting = [one for one in lines if matches(offer, one) and (is_named(offer, one) or not is_weighed(one))]
    counted = sum(Fraction(one["quantity"], one["pricePer"]) for one in counting)
    if step["from"] > 1 and (counted < step["from"] or line not in counting):
        return 0
    if step["price"] is not None:
        return price_of(line) - for_unit(step["price"], line) if may_get_price(offer, line) else 0
    start = line.get("regularPrice", line["unitPrice"]) if offer.get("customer_groups") else line["unitPrice"]
    return price_of(line) - for_unit(start, line) * (1 - share_of(step["percent"]))


def save_on_unit(offer, line, lines):
    if offer["kind"] not in ("each", "tiers") or not matches(offer, line):
        return 0
    if offer["kind"] == "tiers":
        return max(0, *(save_by_step(offer, step, line, lines) for step in offer["steps"]))
    if offer["percent"]:
        return price_of(line) * share_of(offer["percent"])
    return min(price_of(line), for_unit(offer["amount"], line)) if is_named(offer, line) or not is_weighed(line) else 0


def fits(offer, part, line):
    return matches(part, line) and not is_weighed(line) and (offer["price"] is None or may_get_price(part, line))


def save_on_group(offer, pieces):
    """The parts take the dearest pieces first. Returns None if the pieces make no group."""
    places = [part for part in offer["parts"] for _ in range(part["count"])]
    orders = [
        [price_of(line) for line in order]
        for order in permutations(pieces)
        if all(fits(offer, part, line) for part, line in zip(places, order, strict=True))
    ]
    if not orders:
        return None
    if offer["price"] is not None:
        return sum(orders[0]) - cents(offer["price"])
    return sum(max(orders)[-offer["discounted"] :]) * share_of(offer["percent"])


class Judge:
    """Offers and lines are known by their number. An assignment has the offer of each unit, or None."""

    def __init__(self, lines, offers):
        self.lines = sorted(lines, key=lambda line: (-price_of(line), line["product"]["product_id"], line["quantity"]))
        self.offers = sorted(offers, key=lambda offer: offer["promotion_id"])
        self.units = [number for number, line in enumerate(self.lines) for _ in range(count_units(line))]
        self.on_unit = [[save_on_unit(offer, line, self.lines) for line in self.lines] for offer in self.offers]
        self.save = cache(self._save)

    def _save(self, number, units):
        """Return what an offer saves if it takes just these units, or None if it can't."""
        offer = self.offers[number]
        if offer["kind"] != "group" or not units:
            return sum(self.on_unit[number][unit] for unit in units)
        found = []
        for others in combinations(range(1, len(units)), sum(part["count"] for part in offer["parts"]) - 1):
            first = save_on_group(offer, [self.lines[units[place]] for place in (0, *others)])
            rest = self.save(number, tuple(unit for place, unit in enumerate(units) if place and place not in others))
            if first is not None and rest is not None:
                found.append(first + rest)
        return max(found, default=None)

    def list_assignments(self):
        """Return what each possible assignment saves, and the units of each of its offers, the best first."""
        found = {}
        for assignment in product(*map(self.list_options, self.units)):
            taken = defaultdict(tuple)
            for unit, number in zip(self.units, assignment, strict=True):
                if number is not None:
                    taken[number] += (unit,)
            savings = [self.save(*one) for one in taken.items()]
            if all(saving is not None and saving > 0 for saving in savings):
                found[frozenset(taken.items())] = sum(savings), taken
        return sorted(found.values(), key=lambda one: -one[0])

    def list_options(self, unit):
        return [None] + [
            number
            for number, offer in enumerate(self.offers)
            if self.on_unit[number][unit] or any(fits(offer, part, self.lines[unit]) for part in offer["parts"])
        ]

    def list_choices(self):
        """Yield each set of offers that has at most one of each exclusion group."""
        for size in range(len(self.offers) + 1):
            for choice in combinations(range(len(self.offers)), size):
                names = [name for number in choice if (name := self.offers[number].get("exclusion_group"))]
                if len(names) == len(set(names)):
                    yield set(choice)

    def loses_tie(self, taken, choice):
        """Tell whether a unit has an offer although one with a lower id saves as much on it."""
        return any(
            self.on_unit[number][unit] and self.on_unit[other][unit] == self.on_unit[number][unit]
            for number, units in taken.items()
            for unit in units
            for other in choice
            if other < number
        )

    def total_of(self, taken, choice):
        left = [price_of(line) * count_units(line) for line in self.lines]
        for number, units in taken.items():
            kind = self.offers[number]["kind"]
            each = [price_of(line) for line in self.lines] if kind == "group" else self.on_unit[number]
            weights = [worth * units.count(place) for place, worth in enumerate(each)]
            parts = map(rounded, weights) if kind == "tiers" else spread(rounded(self.save(number, units)), weights)
            left = [amount - part for amount, part in zip(left, parts, strict=True)]
        spends = [self.offers[number] for number in sorted(choice) if self.offers[number]["kind"] == "spend"]
        for offer in sorted(spends, key=lambda one: (not one["percent"], -cents(one["minimum"]))):
            weights = [amount * matches(offer, line) for amount, line in zip(left, self.lines, strict=True)]
            if (spent := sum(weights)) >= cents(offer["minimum"]):
                saved = rounded(spent * share_of(offer["percent"])) if offer["percent"] else cents(offer["amount"])
                left = [amount - part for amount, part in zip(left, spread(min(saved, spent), weights), strict=True)]
        rates = [share_of(line["taxes"].get("VAT", 0)) for line in self.lines]
        return sum(left) + rounded(sum(amount * rate for amount, rate in zip(left, rates, strict=True)))


def spread(amount, weights):
    """The cents that are left go to the largest remainders."""
    exact = [Fraction(amount * weight) / sum(weights) if amount else 0 for weight in weights]
    lucky = sorted(range(len(exact)), key=lambda place: -(exact[place] % 1))[: amount - sum(map(floor, exact))]
    return [floor(part) + (place in lucky) for place, part in enumerate(exact)]


def find_lowest_total(lines, offers):
    """Return the lowest total with the tax `VAT` added, as its least and its most.

    They differ only if groups of other pieces save exactly as much, and then round or reach a minimum differently.
    """
    judge = Judge(lines, offers)
    assignments = judge.list_assignments()
    by_choice = []
    for choice in judge.list_choices():
        possible = [(saving, taken) for saving, taken in assignments if taken.keys() <= choice]
        best = [taken for saving, taken in possible if saving == possible[0][0] and not judge.loses_tie(taken, choice)]
        by_choice.append([judge.total_of(taken, choice) for taken in best])
    return min(map(min, by_choice)), min(map(max, by_choice))
