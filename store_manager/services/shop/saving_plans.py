"""What a basket saves with one choice of offers. The till has the same in `saving-plans.js`.

Each unit gets at most one offer, so that the units save the most. The offers from a minimum spend follow.
Tiers are rounded for each line. Any other saving is rounded once and shared among the lines that earned it. So each
return refunds its part of the price, and taxes need no rule of their own.
"""

from __future__ import annotations

from dataclasses import dataclass, field
from operator import gt
from typing import TYPE_CHECKING, NamedTuple

from store_manager.models.shop import EACH, GROUP, SPEND, TIERS
from store_manager.services.shop import piece_groups
from store_manager.services.shop.contenders import HUNDRED_PERCENT, divide
from store_manager.services.shop.piece_groups import Groups, Taken

if TYPE_CHECKING:
    from store_manager.services.shop.contenders import Budget, Contender, Row


class Award(NamedTuple):
    """What an offer takes off each row, and the units that it takes."""

    contender: Contender
    amounts: dict[Row, int]
    units: dict[Row, int]


@dataclass
class Plan:
    """The awards of a choice of offers, and what each row costs after them.

    `used` has the offers that have taken a unit or an amount. `exact` is what the units save before any rounding.
    """

    left: list[int]
    awards: list[Award] = field(default_factory=list)
    used: int = 0
    exact: int = 0
    misses_minimum: bool = False

    def add(self, award: Award) -> None:
        """Take an award off its rows."""
        self.used |= award.contender.bit
        for row, amount in award.amounts.items():
            self.left[row.index] -= amount
        if any(award.amounts.values()):
            self.awards.append(award)


class Planner:
    """Makes the plans of a basket, and remembers them."""

    def __init__(self, rows: list[Row], contenders: list[Contender], budget: Budget) -> None:
        self._rows = rows
        self._budget = budget
        self._for_units = [one for one in contenders if one.offer.kind in (EACH, TIERS)]
        self.groups = [one for one in contenders if one.offer.kind == GROUP]
        self.spends = [one for one in contenders if one.offer.kind == SPEND]
        """In their order: percents first, and the highest minimum first, as each lowers what the next one counts."""
        self.spends.sort(key=lambda one: (one.amount is not None, -one.minimum))
        self._plans: dict[int, Plan] = {}
        self._best_groups: dict[tuple[int, ...], Groups] = {}

    def plan(self, allowed: int) -> Plan:
        """Return the best plan with these offers, whatever their exclusion groups."""
        if allowed not in self._plans:
            self._plans[allowed] = self._make_plan(allowed, is_simple=False)
        return self._plans[allowed]

    def plan_simply(self, allowed: int) -> Plan:
        """Return a plan with these offers, whose groups are formed without a search."""
        return self._make_plan(allowed, is_simple=True)

    def _make_plan(self, allowed: int, *, is_simple: bool) -> Plan:
        rows = self._rows
        for_units = [one for one in self._for_units if one.bit & allowed]
        groups = [one for one in self.groups if one.bit & allowed]
        self._budget.count(10 + 3 * len(rows) + len(rows) * (len(for_units) + 2 * len(groups)) // 16)
        by_row = list(zip(*(one.values for one in for_units), strict=True))
        bases = list(map(max, by_row)) or [0] * len(rows)
        groups = [one for one in groups if any(map(gt, one.values, bases, strict=True))]
        if is_simple:
            takings = piece_groups.form_in_turn(groups, bases, rows, self._budget)
        else:
            takings = self._form_best_groups(groups, bases)
        for row, units in zip(rows, self._count_loose(takings), strict=True):
            if units and (base := bases[row.index]):
                taken = takings.setdefault(for_units[by_row[row.index].index(base)], Taken())
                taken.units[row] = units
                taken.saving += base * units
        plan = Plan([row.price * row.units for row in rows])
        for contender, taken in takings.items():
            plan.exact += taken.saving
            plan.add(Award(contender, _round_saving(contender, taken), taken.units))
        self._add_spends(plan, allowed)
        return plan

    def _count_loose(self, groups: Groups) -> list[int]:
        loose = [row.units for row in self._rows]
        for taken in groups.values():
            for row, units in taken.units.items():
                loose[row.index] -= units
        return loose

    def _form_best_groups(self, contenders: list[Contender], bases: list[int]) -> Groups:
        groups = Groups()
        for rivals in piece_groups.split(contenders):
            self._budget.count(sum(4 + len(one.rows) // 4 for one in rivals))
            key = (sum(one.bit for one in rivals), *[bases[row.index] for one in rivals for row in one.rows])
            if key not in self._best_groups:
                self._best_groups[key] = piece_groups.form_best(rivals, bases, self._rows, self._budget)
            groups |= self._best_groups[key]
        return groups

    def _add_spends(self, plan: Plan, allowed: int) -> None:
        for spend in (one for one in self.spends if one.bit & allowed):
            weights = {row: plan.left[row.index] for row in spend.rows}
            amount = spend.save_on_spent(sum(weights.values()))
            self._budget.count(4 + len(weights) // (1 if amount else 8))
            if amount:
                plan.add(Award(spend, _share(amount, weights), {}))
            else:
                plan.misses_minimum = True


def _round_saving(contender: Contender, taken: Taken) -> dict[Row, int]:
    if contender.offer.kind == GROUP:
        weights = {row: row.price * units for row, units in taken.units.items()}
    else:
        weights = {row: contender.values[row.index] * units for row, units in taken.units.items()}
    if contender.offer.kind == TIERS:
        return {row: divide(exact, HUNDRED_PERCENT) for row, exact in weights.items()}
    return _share(divide(taken.saving, HUNDRED_PERCENT), weights)


def _share(amount: int, weights: dict[Row, int]) -> dict[Row, int]:
    """Split an amount as `money.share` does. Of two equal remainders, the earlier row gets the minor unit."""
    if not amount:
        return {}
    whole = sum(weights.values())
    parts = {row: amount * weight // whole for row, weight in weights.items()}
    by_remainder = sorted([(-(amount * weight % whole), row.index, row) for row, weight in weights.items()])
    for _, _, row in by_remainder[: amount - sum(parts.values())]:
        parts[row] += 1
    return parts
