"""Which units of an order's lots count as back. These functions read and write nothing.

A return names only lines and quantities. So all units that have come back count together: first as whole kits
or groups, and then as the dearest units of their lines.

A kit of 2 A (10.00 each) and 1 B (20.00) costs 30.00. It is sold with five more A, for 80.00 in all.

    back so far  counted as           cost
    A            a loose A           10.00
    2 A          two loose A         20.00
    B            the kit's B         15.00
    2 A and B    the kit             30.00
    6 A          5 loose, the kit's  57.50
"""

from __future__ import annotations

from collections import defaultdict
from dataclasses import dataclass
from fractions import Fraction
from math import gcd
from typing import TYPE_CHECKING

from store_manager.models.orders import Lot
from store_manager.money import ZERO, round_amount, share

if TYPE_CHECKING:
    from collections.abc import Iterable, Mapping, Sequence
    from uuid import UUID

    from store_manager.models.orders import OrderLine


@dataclass
class CountedLot:
    """A lot of a line, the `price` of each of its units after the offer, and how many of them count as `back`."""

    line: OrderLine
    lot: Lot
    price: Fraction
    back: int = 0
    rounding: Fraction = Fraction()
    """What is added to the price of the units that are back, so that the lines of whole kits add up to their price."""

    @property
    def price_back(self) -> Fraction:
        """The price of all units that are back."""
        whole = self.price * self.lot.units
        return whole if self.back == self.lot.units else min(self.price * self.back + self.rounding, whole)


def count_lots(lines: Sequence[OrderLine], kept: Mapping[int, int], currency: str) -> dict[int, list[CountedLot]]:
    """Return the lots of each line, of which all but the `kept` units are back. Both are by the number of the line."""
    by_line = {line.row.line: _list_lots(line) for line in lines}
    uncounted = {number: sum(one.lot.units for one in lots) - kept[number] for number, lots in by_line.items()}
    for of_offer in _list_groups(by_line):
        _count_whole_groups(of_offer, uncounted)
        _round_together(of_offer, currency)
    for number, lots in by_line.items():
        _count_back(lots, uncounted[number], uncounted)
    return by_line


def find_part_back(lots: Sequence[CountedLot]) -> Fraction:
    """Return which part of the price of a line's lots is back, from 0 to 1."""
    whole = sum(one.price * one.lot.units for one in lots)
    return sum((one.price_back for one in lots), Fraction()) / (whole or 1)


def _list_lots(line: OrderLine) -> list[CountedLot]:
    """Return the lots of a line, the dearest first."""
    row = line.row
    regular = Fraction(row.unit_price) / line.pricing.price_per
    lots = row.lots or [Lot(units=row.quantity, saving=ZERO)]
    counted = [CountedLot(line, lot, max(regular - Fraction(lot.saving) / lot.units, Fraction())) for lot in lots]
    return sorted(counted, key=lambda one: -one.price)


def _list_groups(by_line: Mapping[int, list[CountedLot]]) -> list[list[CountedLot]]:
    """Return the lots of each offer that comes back in whole groups. A larger group may contain a smaller one."""
    by_offer: dict[UUID, list[CountedLot]] = defaultdict(list)
    for lots in by_line.values():
        for one in lots:
            if one.lot.groups:
                by_offer[one.lot.promotion_id].append(one)
    whole = [lots for lots in by_offer.values() if not _rewards_single_returns(lots, by_line)]
    return sorted(whole, key=lambda lots: -Fraction(sum(one.lot.units for one in lots), lots[0].lot.groups))


def _rewards_single_returns(of_offer: list[CountedLot], by_line: Mapping[int, list[CountedLot]]) -> bool:
    """Tell whether a group within one line costs less than fewer of the line's dearest units.

    With three for 15.00 and two loose units at 10.00, two units refund 20.00. So three can't count as the group.
    """
    own, *others = of_offer
    if others:
        return False
    size = own.lot.units // own.lot.groups
    missing, dearest = size - 1, Fraction()
    for one in by_line[own.line.row.line]:
        units = min(missing, one.lot.units)
        dearest += units * one.price
        missing -= units
    return dearest > size * own.price


def _count_whole_groups(of_offer: list[CountedLot], uncounted: dict[int, int]) -> None:
    """Count as back the groups that the `uncounted` units make. Groups of differing products count only together."""
    by_product: dict[UUID, list[CountedLot]] = defaultdict(list)
    for one in of_offer:
        by_product[one.line.pricing.pack_id or one.line.row.product_id].append(one)
    pieces = [sum(one.lot.units // one.line.pricing.units_per_item for one in lots) for lots in by_product.values()]
    equal_groups = gcd(of_offer[0].lot.groups, *pieces)
    parts = [(lots, sum(one.lot.units for one in lots) // equal_groups) for lots in by_product.values()]
    whole = min(sum(min(one.lot.units, uncounted[one.line.row.line]) for one in lots) // size for lots, size in parts)
    for lots, size in parts:
        _count_back(lots, whole * size, uncounted)


def _round_together(of_offer: list[CountedLot], currency: str) -> None:
    """Share the price of the groups that are back in whole cents. Alone, 13.285 and 8.715 would round to 22.01."""
    exact = [one.price * one.back for one in of_offer]
    shares = share(round_amount(sum(exact, Fraction()), currency), exact, currency)
    for one, price, rounded in zip(of_offer, exact, shares, strict=True):
        one.rounding = Fraction(rounded) - price


def _count_back(lots: Iterable[CountedLot], units: int, uncounted: dict[int, int]) -> None:
    """Count so many units as back, from one lot after the other. This lowers `uncounted`."""
    for one in lots:
        number = one.line.row.line
        taken = min(units, one.lot.units - one.back, uncounted[number])
        one.back += taken
        uncounted[number] -= taken
        units -= taken
