"""Finds the savings of a basket in which some units can't get some offers. These functions read and write nothing.

There is still one search, so the other offers count all units together. The units with the same barred offers form a
pool. Each key of their goods gets the pool's number, and an offer names its goods in each pool that may have it.
The till's `basket/barred-offers.js` does the same.
"""

from __future__ import annotations

from collections import Counter
from dataclasses import replace
from typing import TYPE_CHECKING, NamedTuple

from store_manager.money import ZERO
from store_manager.services.shop import savings

if TYPE_CHECKING:
    from collections.abc import Callable, Iterable, Sequence
    from decimal import Decimal

    from store_manager.services.shop.contenders import Budget
    from store_manager.services.shop.savings import Keys, Line, Offer, Saving

_ALL_GOODS: Keys = frozenset([("category", None)])


class Units(NamedTuple):
    """Some or all units of a line, and the indexes of the offers that they can't get."""

    line: int
    goods: Line
    barred: frozenset[int]


def fits(offer: Offer, keys: Keys) -> bool:
    """Tell whether an offer is for goods with these keys."""
    return any(not part.keys or not part.keys.isdisjoint(keys) for part in offer.parts)


def find_savings(
    all_units: Iterable[Units],
    offers: Sequence[Offer],
    currency: str,
    total_with: Callable[[list[Saving]], Decimal] | None,
    budget: Budget,
) -> list[Saving]:
    """Return the savings by the number of their line, as `savings.find_savings` does."""
    joined = _join(all_units, offers)
    pools = list(dict.fromkeys(units.barred for units in joined))
    if not any(pools) and len({units.line for units in joined}) == len(joined):
        return savings.find_savings({units.line: units.goods for units in joined}, offers, currency, total_with, budget)
    goods = {
        number: units.goods._replace(keys=_mark(units.goods.keys | _ALL_GOODS, [pools.index(units.barred)]))
        for number, units in enumerate(joined)
    }
    confined = [
        replace(offer, parts=tuple(part._replace(keys=_mark(part.keys or _ALL_GOODS, own)) for part in offer.parts))
        for at, offer in enumerate(offers)
        if (own := [pool for pool, barred in enumerate(pools) if at not in barred])
    ]

    def by_line(saved: list[Saving]) -> list[Saving]:
        return [_put_on_lines(saving, joined) for saving in saved]

    total_of = (lambda saved: total_with(by_line(saved))) if total_with else None
    return by_line(savings.find_savings(goods, confined, currency, total_of, budget))


def _join(all_units: Iterable[Units], offers: Sequence[Offer]) -> list[Units]:
    """Return the units with only those barred offers that fit them. A line stays whole if that makes them alike."""
    quantities = Counter[Units]()
    for line, goods, barred in all_units:
        fitting = frozenset(at for at in barred if fits(offers[at], goods.keys))
        quantities[Units(line, goods._replace(quantity=0), fitting)] += goods.quantity
    return [units._replace(goods=units.goods._replace(quantity=quantity)) for units, quantity in quantities.items()]


def _mark(keys: Keys, pools: Sequence[int]) -> Keys:
    return frozenset((kind, (pool, name)) for kind, name in keys for pool in pools)


def _put_on_lines(saving: Saving, joined: Sequence[Units]) -> Saving:
    amounts: dict[int, Decimal] = {}
    for number, amount in saving.lines.items():
        amounts[joined[number].line] = amounts.get(joined[number].line, ZERO) + amount
    taken = Counter[int]()
    for number, units in saving.units.items():
        taken[joined[number].line] += units
    return saving._replace(lines=amounts, units=dict(taken))
