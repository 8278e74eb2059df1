"""Chooses the offers that give a basket its lowest total. The till has the same in `best-offers.js`.

The simpler rule gives a first plan. The search then leaves out offers, for their exclusion group or because they raise
the total, until no choice can be better (branch and bound). If the budget ends before that, the best plan so far stays.
"""

from __future__ import annotations

from collections import Counter
from operator import ge, mul
from typing import TYPE_CHECKING

from store_manager.models.shop import SPEND
from store_manager.services.shop.contenders import HUNDRED_PERCENT, divide, sum_prices
from store_manager.services.shop.saving_plans import Planner

if TYPE_CHECKING:
    from collections.abc import Callable, Iterator
    from decimal import Decimal

    from store_manager.services.shop.contenders import Budget, Contender, Row
    from store_manager.services.shop.saving_plans import Plan

_STEPS_TO_PRICE_A_ROW = 100
"""With its discounts and taxes."""


def choose(
    rows: list[Row], contenders: list[Contender], budget: Budget, total_with: Callable[[Plan], Decimal] | None
) -> Plan:
    """Return the plan with the lowest total. That is the sum of the rows, unless `total_with` tells it."""
    planner = Planner(rows, contenders, budget)
    if len(contenders) == 1:
        return planner.plan(contenders[0].bit)
    search = _Search(rows, contenders, planner, budget)
    search.try_each_alone()
    search.lower_sum()
    if total_with:
        search.lower_total(total_with)
    return search.best


def _bits_of(contenders: list[Contender]) -> int:
    return sum(one.bit for one in contenders)


class _Search:
    """Has the `best` plan so far. It begins with that of the simpler rule."""

    def __init__(self, rows: list[Row], contenders: list[Contender], planner: Planner, budget: Budget) -> None:
        self._rows = rows
        self._contenders = contenders
        self._planner = planner
        self._budget = budget
        self._units = [row.units for row in rows]
        self._full_price = sum_prices(rows)
        self._most_of_spend = {one: one.save_on_spent(sum_prices(one.rows)) for one in planner.spends}
        by_name: dict[str, list[Contender]] = {}
        for contender in contenders:
            if contender.offer.exclusion_group is not None:
                by_name.setdefault(contender.offer.exclusion_group, []).append(contender)
        self._exclusion_groups = [members for members in by_name.values() if len(members) > 1]
        self.best = planner.plan_simply(self._choose_simply())

    def _choose_simply(self) -> int:
        """Take from each exclusion group in turn the offer that may add the most to those that are taken."""
        allowed = _bits_of(self._contenders) - sum(map(_bits_of, self._exclusion_groups))
        taken = [one.values for one in self._contenders if one.bit & allowed and one.values]
        bases = list(map(max, zip([0] * len(self._rows), *taken, strict=True)))
        for members in self._exclusion_groups:
            self._budget.count(len(members) * len(self._rows) // 6)
            gains = [self._estimate_gain(one, bases) for one in members]
            chosen = members[gains.index(max(gains))]
            allowed |= chosen.bit
            if chosen.values:
                bases = list(map(max, bases, chosen.values, strict=True))
        return allowed

    def _estimate_gain(self, contender: Contender, bases: list[int]) -> int:
        if contender.offer.kind == SPEND:
            saved = sum([bases[row.index] * row.units for row in contender.rows]) // HUNDRED_PERCENT
            return contender.save_on_spent(sum_prices(contender.rows) - saved) * HUNDRED_PERCENT
        by_row = zip(contender.values, bases, self._units, strict=True)
        return sum([(value - base) * units for value, base, units in by_row if value > base])

    def try_each_alone(self) -> None:
        """Make sure that the best plan is no worse than any one offer, whatever is left of the budget.

        Only a group whose parts share rows needs steps for its best pieces. Without them, it gets the simpler rule.
        """
        most = {one: self._bound_saving_alone(one) for one in self._contenders}
        for contender in sorted(most, key=lambda one: -most[one]):
            if self._full_price - most[contender] >= sum(self.best.left):
                break
            self._keep_if_lower(self._planner.plan(contender.bit))

    def _bound_saving_alone(self, contender: Contender) -> int:
        if contender.offer.kind == SPEND:
            return self._most_of_spend[contender]
        roundings = len(contender.rows) if contender.offer.steps else 1
        return _bound_rounded(sum(map(mul, contender.values, self._units, strict=True)), roundings)

    def _keep_if_lower(self, plan: Plan) -> None:
        if sum(plan.left) < sum(self.best.left):
            self.best = plan

    def lower_sum(self) -> None:
        """Look for the plan with the lowest sum of the rows."""
        for plan in self._walk(lambda plan, allowed: self._bound_sum(plan, allowed) < sum(self.best.left)):
            self._keep_if_lower(plan)

    def _bound_sum(self, plan: Plan, allowed: int) -> int:
        """Return a sum that no choice among these offers gets below. `plan` is that of all of them."""
        left = max(self._full_price - _bound_rounded(plan.exact, len(self._rows) + len(self._planner.groups)), 0)
        further = 0
        for spend in (one for one in self._planner.spends if one.bit & allowed):
            if spend.amount is None and len(spend.rows) == len(self._rows):
                left -= divide(left * spend.rate, HUNDRED_PERCENT)
            else:
                further += self._most_of_spend[spend]
        return max(left - further, 0)

    def lower_total(self, total_with: Callable[[Plan], Decimal]) -> None:
        """Look for a plan that costs less after discounts and taxes, because it saves on other rows."""
        steps = _STEPS_TO_PRICE_A_ROW * (1 + len(self._rows))
        lowest = None
        for plan in self._walk(lambda _plan, _allowed: True):
            if all(map(ge, plan.left, self.best.left, strict=True)):
                continue
            if not self._budget.allows(2 * steps if lowest is None else steps):
                return
            if lowest is None:
                lowest = total_with(self.best)
            if (total := total_with(plan)) < lowest:
                self.best = plan
                lowest = total

    def _walk(self, is_promising: Callable[[Plan, int], bool]) -> Iterator[Plan]:
        """Yield the plan of each choice that keeps to the exclusion groups, unless a wider one is not promising."""
        waiting = [_bits_of(self._contenders)]
        seen = set(waiting)
        contested = None
        while waiting and self._budget.allows(10 + len(self._contenders)):
            allowed = waiting.pop()
            plan = self._planner.plan(allowed)
            if not is_promising(plan, allowed):
                continue
            narrower = self._resolve_clash(plan, allowed)
            if not narrower:
                yield plan
                if contested is None:
                    contested = self._find_contested()
                doubtful = plan.used if plan.misses_minimum else plan.used & contested
                narrower = [allowed - one.bit for one in self._contenders if one.bit & doubtful]
            waiting += [choice for choice in reversed(narrower) if choice not in seen]
            seen.update(narrower)

    def _resolve_clash(self, plan: Plan, allowed: int) -> list[int]:
        """Return the choices that settle the first exclusion group of which a plan uses several offers, if any."""
        for members in self._exclusion_groups:
            used = [one for one in members if one.bit & plan.used]
            if len(used) > 1:
                others = allowed & ~_bits_of(members)
                return [*(others | one.bit for one in used), allowed - _bits_of(used)]
        return []

    def _find_contested(self) -> int:
        """Return the offers that share a row with another. To leave out any other helps only to reach a minimum."""
        on_units = [one for one in self._contenders if one.offer.kind != SPEND]
        offers_by_row = Counter(row for one in on_units for row in one.rows)
        return _bits_of([one for one in on_units if any(offers_by_row[row] > 1 for row in one.rows)])


def _bound_rounded(exact: int, roundings: int) -> int:
    """Return the most that an exact amount can become if it is rounded in so many parts."""
    return (2 * exact + roundings * HUNDRED_PERCENT) // (2 * HUNDRED_PERCENT)
