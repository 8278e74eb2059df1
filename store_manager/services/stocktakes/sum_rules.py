"""What the counts of a product's shelves add up to, if its stock has moved meanwhile. Pure functions.

A batch of counts adds what has moved after a count. Two cases are left in which nobody knows what was on the shelves:

| case | the sum may be | example |
|---|---|---|
| The stock moved between two shelves. | too high or too low by that much | 5 counted, 1 sold, 3 counted: 7 or 8 |
| Goods on their way got their arrival after the count. | too high by all of them | 6 counted, 5 arrive: 6 or 11 |

The result is the possible quantity that is nearest to the stock, so these cases invent no difference. It names them
as doubts. Correcting all shelves of the product ends them; a further shelf would add to the sum.
"""

from __future__ import annotations

from enum import StrEnum
from typing import TYPE_CHECKING, NamedTuple

if TYPE_CHECKING:
    from collections.abc import Iterable


class Doubt(StrEnum):
    """Why a manager should look at a product before the booking."""

    MOVED_BETWEEN_SHELVES = "MOVED_BETWEEN_SHELVES"
    INCLUDES_ARRIVAL = "INCLUDES_ARRIVAL"
    BELOW_RESERVED = "BELOW_RESERVED"


class Sum(NamedTuple):
    """The units that a product had at the time of its last count, without goods whose arrival was entered later."""

    quantity: int
    doubts: tuple[Doubt, ...] = ()


def add_up(counted: int, *, in_stock: int, moved_between: int = 0, later_arrivals: Iterable[int] = ()) -> Sum:
    """Return what the `counted` units of all shelves mean. `in_stock` is the stock at the time of the last count.

    `moved_between` is what came, less what left, between the first and the last count. `later_arrivals` are the units
    that were on their way at the last count, by arrival.
    """
    doubts = [Doubt.MOVED_BETWEEN_SHELVES] if moved_between else []

    def find_nearest(units: int) -> int:
        lowest, highest = sorted((units, units + moved_between))
        return max(min(max(in_stock, lowest), highest), 0)

    for arrived in later_arrivals:
        is_nearer = abs(find_nearest(counted - arrived) - in_stock) < abs(find_nearest(counted) - in_stock)
        if arrived <= counted and is_nearer:
            counted -= arrived
            doubts.append(Doubt.INCLUDES_ARRIVAL)
    return Sum(find_nearest(counted), tuple(dict.fromkeys(doubts)))
