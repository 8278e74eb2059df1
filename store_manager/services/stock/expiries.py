"""Which units of a stock expire when. Pure functions.

A stock lists the goods that have come, oldest first, from the first that had a day. Those that came first leave first,
so the units on hand are the last ones of that list. A sale therefore never writes it.

    came                                       on hand  probably on the shelf
    10 until 3 May, 5 undated, 8 until 9 May   20       7 until 3 May, 5 undated, 8 until 9 May
    the same                                   11       3 undated, 8 until 9 May
"""

from __future__ import annotations

from itertools import dropwhile, groupby
from operator import attrgetter
from typing import TYPE_CHECKING

from store_manager.models.expiries import DatedUnits, read_expiries

if TYPE_CHECKING:
    from collections.abc import Iterable, Sequence
    from datetime import date

    from store_manager.models.stocks import MovementColumns, Stock

MAX_ENTRIES = 50
"""How long the list of a stock gets. Beyond that, its oldest goods share the earliest of their days."""


def on_shelf(stock: Stock) -> list[DatedUnits]:
    """Return all units on hand with their days, oldest first."""
    known = keep_newest(read_expiries(stock.expiries), stock.on_hand)
    older = stock.on_hand - count(known)
    return [DatedUnits(None, older), *known] if older else known


def count(goods: Iterable[DatedUnits]) -> int:
    """Return how many units these are."""
    return sum(one.units for one in goods)


def keep_oldest(goods: Sequence[DatedUnits], units: int) -> list[DatedUnits]:
    """Return the first units of these goods."""
    kept = []
    for one in goods:
        if units > 0:
            kept.append(one._replace(units=min(one.units, units)))
        units -= one.units
    return kept


def keep_newest(goods: Sequence[DatedUnits], units: int) -> list[DatedUnits]:
    """Return the last units of these goods."""
    return keep_oldest(goods[::-1], units)[::-1]


def if_dated(goods: Iterable[DatedUnits]) -> list[tuple[date | None, int]] | None:
    """Return goods as a movement or an item stores them: None unless one has a day."""
    joined = _join(goods)
    return [*joined] if any(one.day for one in joined) else None


def first_day_of(goods: Iterable[tuple[date | None, int]] | None) -> date | None:
    """Return the earliest day of these goods, if they have one."""
    return min((day for day, _ in goods or () if day), default=None)


def follow(before: Stock | None, movements: Iterable[MovementColumns]) -> list[tuple[date | None, int]] | None:
    """Return a stock's list after these movements."""
    goods = read_expiries(before.expiries if before else None)
    on_hand = before.on_hand if before else 0
    for movement in movements:
        if goods or movement.expiries:
            goods = _follow_one(goods, on_hand, movement)
        on_hand += movement.delta
    return [*goods] or None


def _follow_one(goods: list[DatedUnits], on_hand: int, movement: MovementColumns) -> list[DatedUnits]:
    """Return the list after a movement. `on_hand` is from before it.

    movement                                       its units
    undoes a delivery                              leave the newest goods that have their day
    takes units or none, and names a day           were the last of that day
    a customer's return, or the undo of a removal  are those that left last, so the list stays
    brings other units                             are the newest goods
    takes other units                              are the oldest goods, so the list stays
    """
    moved = read_expiries(movement.expiries) or [DatedUnits(None, abs(movement.delta))]
    if movement.delta < 0 and movement.is_undo:
        return _tidy(_without_newest(goods, moved))
    if movement.delta <= 0 and movement.expiries:
        rest = _without_newest(keep_newest(goods, on_hand), moved)
        return _tidy(one._replace(day=None) if one.day == moved[0].day else one for one in rest)
    comes_back = movement.order_id or movement.is_undo
    if movement.delta > 0 and not comes_back:
        return _tidy([*keep_newest(goods, on_hand), *moved])
    return goods


def _without_newest(goods: Sequence[DatedUnits], leaving: Iterable[DatedUnits]) -> list[DatedUnits]:
    rest = list(goods)
    for day, units in leaving:
        missing = units
        for index in reversed(range(len(rest))):
            taken = min(missing, rest[index].units) if rest[index].day == day else 0
            rest[index] = rest[index]._replace(units=rest[index].units - taken)
            missing -= taken
    return rest


def _join(goods: Iterable[DatedUnits]) -> list[DatedUnits]:
    """Return goods without empty entries, and with one entry for neighbours that have the same day."""
    return [
        DatedUnits(day, count(same)) for day, same in groupby((one for one in goods if one.units), attrgetter("day"))
    ]


def _tidy(goods: Iterable[DatedUnits]) -> list[DatedUnits]:
    dated = list(dropwhile(lambda one: one.day is None, _join(goods)))
    if len(dated) <= MAX_ENTRIES:
        return dated
    oldest, newer = dated[: 1 - MAX_ENTRIES], dated[1 - MAX_ENTRIES :]
    return [DatedUnits(first_day_of(oldest), count(oldest)), *newer]
