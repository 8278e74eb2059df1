"""What the units of a line cost, if an offer has taken only some of them. These functions read and write nothing.

Such a line has lots: the units of each offer, and the loose ones. A return names only lines and quantities. So all
units that have come back count together: first as whole kits or groups, and then as the dearest units of their lines.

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

from store_manager.models.order_money import read_pricing
from store_manager.models.orders import Lot
from store_manager.models.shop import GROUP
from store_manager.money import ZERO, round_amount
from store_manager.services.money import pricing
from store_manager.services.system import upgrades

if TYPE_CHECKING:
    from collections.abc import Iterable, Mapping, Sequence
    from decimal import Decimal
    from uuid import UUID

    from store_manager.models.orders import Order, OrderLine, OrderRow
    from store_manager.services.shop.savings import Saving


def mark(lines: Sequence[OrderRow], saved: Sequence[Saving]) -> list[OrderRow]:
    """Return lines that have their savings, with the lots of these offers in place of any others.

    If each line's units cost the same, no line gets lots. An offer counts only if the lines have just its savings: an
    offline till may have given others.
    """
    by_line: dict[int, list[Lot]] = defaultdict(list)
    for saving in saved:
        for number, lot in _list_taken(lines, saving).items():
            by_line[number].append(lot)
    for number, lots in by_line.items():
        loose = lines[number].quantity - sum(lot.units for lot in lots)
        if loose > 0:
            lots.append(Lot(units=loose, saving=ZERO))
        elif loose < 0:
            lots.clear()
    if all(len(lots) < 2 for lots in by_line.values()) or not upgrades.is_finished():  # noqa: PLR2004 - several
        by_line.clear()
    return [row if row.lots == (own := by_line.get(row.line) or None) else row.replace(lots=own) for row in lines]


def _list_taken(lines: Sequence[OrderRow], saving: Saving) -> dict[int, Lot]:
    """Return the lot of an offer in each line of pieces."""
    promotion = saving.offer.promotion
    groups = None
    if promotion.kind == GROUP:
        groups = sum(saving.units.values()) // sum(part.count for part in promotion.parts)
    taken = {}
    for number, pieces in saving.units.items():
        sold_as, amount = read_pricing(lines[number].pricing), saving.lines.get(number, ZERO)
        if sold_as.savings.get(str(promotion.promotion_id), ZERO) != amount:
            return {}
        if not sold_as.unit:
            units = pieces * sold_as.units_per_item
            taken[number] = Lot(promotion_id=promotion.promotion_id, units=units, saving=amount, groups=groups)
    return taken


def are_in(order: Order) -> bool:
    """Tell whether some units of an order cost more or less than an equal share of their line."""
    return any(row.lots or row.rest_cost is not None for row in order.lines)


@dataclass
class _Counted:
    """A lot of a line, the `price` of each of its units after the offer, and how many of them count as `back`."""

    line: OrderLine
    lot: Lot
    price: Fraction
    back: int = 0


def find_costs(order: Order, lines: Sequence[OrderLine], kept: Mapping[int, int]) -> dict[int, Decimal]:
    """Return what the `kept` units of each line cost, with taxes. Both are by the number of the line."""
    by_line = {line.row.line: _list_lots(line) for line in lines}
    uncounted = {number: sum(one.lot.units for one in lots) - kept[number] for number, lots in by_line.items()}
    for of_offer in _list_groups(by_line):
        _count_whole_groups(of_offer, uncounted)
    for number, lots in by_line.items():
        _count_back(lots, uncounted[number], uncounted)
    return {number: _find_kept_cost(order, lots) if kept[number] else ZERO for number, lots in by_line.items()}


def _list_lots(line: OrderLine) -> list[_Counted]:
    """Return the lots of a line, the dearest first."""
    row = line.row
    regular = Fraction(row.unit_price) / line.pricing.price_per
    lots = row.lots or [Lot(units=row.quantity, saving=ZERO)]
    counted = [_Counted(line, lot, max(regular - Fraction(lot.saving) / lot.units, Fraction())) for lot in lots]
    return sorted(counted, key=lambda one: -one.price)


def _list_groups(by_line: Mapping[int, list[_Counted]]) -> list[list[_Counted]]:
    """Return the lots of each offer that comes back in whole groups. A larger group may contain a smaller one."""
    by_offer: dict[UUID, list[_Counted]] = defaultdict(list)
    for lots in by_line.values():
        for one in lots:
            if one.lot.groups:
                by_offer[one.lot.promotion_id].append(one)
    whole = [lots for lots in by_offer.values() if not _rewards_single_returns(lots, by_line)]
    return sorted(whole, key=lambda lots: -Fraction(sum(one.lot.units for one in lots), lots[0].lot.groups))


def _rewards_single_returns(of_offer: list[_Counted], by_line: Mapping[int, list[_Counted]]) -> bool:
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


def _count_whole_groups(of_offer: list[_Counted], uncounted: dict[int, int]) -> None:
    """Count as back the groups that the `uncounted` units make. Groups of differing products count only together."""
    by_product: dict[UUID, list[_Counted]] = defaultdict(list)
    for one in of_offer:
        by_product[one.line.pricing.pack_id or one.line.row.product_id].append(one)
    pieces = [sum(one.lot.units // one.line.pricing.units_per_item for one in lots) for lots in by_product.values()]
    equal_groups = gcd(of_offer[0].lot.groups, *pieces)
    parts = [(lots, sum(one.lot.units for one in lots) // equal_groups) for lots in by_product.values()]
    whole = min(sum(min(one.lot.units, uncounted[one.line.row.line]) for one in lots) // size for lots, size in parts)
    for lots, size in parts:
        _count_back(lots, whole * size, uncounted)


def _count_back(lots: Iterable[_Counted], units: int, uncounted: dict[int, int]) -> None:
    """Count so many units as back, from one lot after the other. This lowers `uncounted`."""
    for one in lots:
        number = one.line.row.line
        taken = min(units, one.lot.units - one.back, uncounted[number])
        one.back += taken
        uncounted[number] -= taken
        units -= taken


def _find_kept_cost(order: Order, lots: list[_Counted]) -> Decimal:
    """Return the cost of a line's units that are not back. Discounts and taxes follow the prices of its lots."""
    line, currency = lots[0].line, order.head.currency
    whole = sum(one.price * one.lot.units for one in lots)
    back = sum((one.price * one.back for one in lots), Fraction()) / (whole or 1)
    if line.row.rest_cost is not None:
        return round_amount(Fraction(line.row.rest_cost) * (1 - back), currency)
    refund = pricing.refund_units(
        line.payable,
        line.pricing.taxes,
        back.denominator,
        before=0,
        now=back.numerator,
        currency=currency,
        prices_include_tax=order.terms.prices_include_tax,
    )
    return line.payable - refund.amount
