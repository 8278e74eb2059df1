"""An accountant who recomputes one product from docs/reference/stock-value.md, and knows none of the store's code.

All amounts are exact fractions of the currency, and negative if they leave the stock.
"""

from collections import Counter, defaultdict
from datetime import date
from fractions import Fraction
from typing import NamedTuple

RECOUNT, LOST = "recount", "lost"
"""The kinds of facts that offset each other on one day. Any other kind is a figure of the roll-forward."""


class Fact(NamedTuple):
    """Units that came or left. Freight and a corrected cost have the day of their goods, and no units."""

    day: date
    location: str
    kind: str
    units: int
    paid: Fraction | None = None
    sold_on: date | None = None
    is_in_transit: bool = False


def to_cents(amount):
    """Round a value that is not negative."""
    return Fraction(int(amount * 100 + Fraction(1, 2)), 100)


class Accountant:
    """Knows the facts as they are told, and keeps the totals of the closed months."""

    def __init__(self, first_cost):
        self.first_cost = first_cost
        self.facts = []
        self.revaluations = {}
        self._closed = {}

    def close(self, last_day):
        self._closed[last_day] = self.add_up(last_day)

    def report(self, day_before, last_day, location):
        """Rule 10: return the difference of two running totals."""
        before, after = (self._closed.get(day) or self.add_up(day) for day in (day_before, last_day))
        changes = {name: after[location][name] - before[location][name] for name in after[location] | before[location]}
        return defaultdict(int, changes, opening=before[location]["stock"], closing=after[location]["stock"])

    def add_up(self, last_day):
        """Return each location's running totals at the end of a day."""
        books = _Books(self.first_cost)
        by_day = defaultdict(list)
        for fact in self.facts:
            by_day[fact.day].append(fact)
        for day in sorted(day for day in {*by_day, *self.revaluations} if day <= last_day):
            books.add_day(day, _offset_recounts(_cancel_undone(by_day[day])))
            if day in self.revaluations:
                books.change_cost(self.revaluations[day], "revaluations")  # rule 8
        for (location, _), units in books.units.items():
            books.totals[location]["stock" if units > 0 else "sold_ahead"] += to_cents(abs(units) * books.cost)
        return books.totals


def _cancel_undone(facts):
    """Rule 9: add each correction to what it corrects."""
    sums = {}
    for fact in facts:
        key = fact._replace(units=0, paid=None if fact.paid is None else 0)
        so_far = sums.get(key, key)
        paid = None if fact.paid is None else so_far.paid + fact.paid
        sums[key] = fact._replace(units=so_far.units + fact.units, paid=paid)
    return list(sums.values())


def _offset_recounts(facts):
    """Set the units that a location has found against those that it has missed or lost on the same day."""
    found, gone = Counter(), Counter()
    for fact in facts:
        if fact.kind in (RECOUNT, LOST):
            (found if fact.units > 0 else gone)[fact.day, fact.location] += abs(fact.units)
    return [
        *(fact for fact in facts if fact.kind not in (RECOUNT, LOST)),
        *(Fact(*key, "surpluses", units) for key, units in (found - gone).items()),
        *(Fact(*key, "losses", -units) for key, units in (gone - found).items()),
    ]


class _Books:
    def __init__(self, first_cost):
        self.cost = first_cost
        self.units = Counter()
        self.totals = defaultdict(lambda: defaultdict(int))
        self._cost_on = {}

    def add_day(self, day, facts):
        own_values = [(fact, self._find_own_value(fact)) for fact in facts]
        brought = [(fact.units, value) for fact, value in own_values if fact.units > 0 and value is not None]
        if brought:  # rule 1; by rule 6, owed units have no part in it
            on_hand = sum(units for units in self.units.values() if units > 0)
            value = on_hand * self.cost + sum(value for _, value in brought)
            self.change_cost(value / (on_hand + sum(units for units, _ in brought)), "transfers")
        self._cost_on[day] = self.cost
        for fact, own_value in own_values:
            totals, at_days_cost = self.totals[fact.location], fact.units * self.cost
            self.units[fact.location, fact.is_in_transit] += fact.units
            totals[fact.kind] += at_days_cost if own_value is None else own_value  # rule 2
            if own_value is not None:
                totals["transfers" if fact.units > 0 else "cost_of_sales"] += at_days_cost - own_value  # rules 3 and 5

    def _find_own_value(self, fact):
        if fact.kind == "initial_stock":
            return fact.units * self.cost
        if fact.sold_on and fact.sold_on < fact.day:
            return fact.units * self._cost_on[fact.sold_on]  # rule 4
        return fact.paid

    def change_cost(self, cost, figure):
        for (location, _), units in self.units.items():
            self.totals[location][figure if units > 0 else "cost_of_sales"] += units * (cost - self.cost)  # rule 6
        self.cost = cost
