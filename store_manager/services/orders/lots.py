"""What the units of a line cost, if an offer has taken only some of them. These functions read and write nothing.

Such a line has lots: the units of each offer, and the loose ones. `models.order_lots` tells which are back.
"""

from __future__ import annotations

from collections import defaultdict
from fractions import Fraction
from typing import TYPE_CHECKING

from store_manager.models.order_lots import CountedLot, count_lots, find_part_back
from store_manager.models.order_money import read_pricing
from store_manager.models.orders import Lot
from store_manager.models.shop import GROUP
from store_manager.money import ZERO, round_amount
from store_manager.services.money import pricing
from store_manager.services.system import upgrades

if TYPE_CHECKING:
    from collections.abc import Mapping, Sequence
    from decimal import Decimal

    from store_manager.models.orders import Order, OrderLine, OrderRow
    from store_manager.services.shop.savings import Saving


def mark(lines: Sequence[OrderRow], saved: Sequence[Saving]) -> list[OrderRow]:
    """Return lines that have their savings, with the lots of these offers in place of any others.

    If equal shares of each line give the right refunds, no line gets lots. An offer counts only if the lines have just
    its savings: an offline till may have given others.
    """
    by_line: dict[int, list[Lot]] = defaultdict(list)
    splits_cents = False
    for saving in saved:
        taken = _list_taken(lines, saving)
        splits_cents |= _splits_cents(saving, taken)
        for number, lot in taken.items():
            by_line[number].append(lot)
    for number, lots in by_line.items():
        loose = lines[number].quantity - sum(lot.units for lot in lots)
        if loose > 0:
            lots.append(Lot(units=loose, saving=ZERO))
        elif loose < 0:
            lots.clear()
    needs_lots = splits_cents or any(len(lots) > 1 for lots in by_line.values())
    if not (needs_lots and upgrades.is_finished()):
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


def _splits_cents(saving: Saving, taken: Mapping[int, Lot]) -> bool:
    """Tell whether one of several kits has fractions of a cent on its lines, which must be rounded together."""
    if saving.offer.promotion.price is None or len(taken) <= 1:
        return False
    return any((lot.saving / lot.groups).quantize(lot.saving) * lot.groups != lot.saving for lot in taken.values())


def are_in(order: Order) -> bool:
    """Tell whether some units of an order cost more or less than an equal share of their line."""
    return any(row.lots or row.rest_cost is not None for row in order.lines)


def find_costs(order: Order, lines: Sequence[OrderLine], kept: Mapping[int, int]) -> dict[int, Decimal]:
    """Return what the `kept` units of each line cost, with taxes. Both are by the number of the line."""
    by_line = count_lots(lines, kept, order.head.currency)
    return {number: _find_kept_cost(order, lots) if kept[number] else ZERO for number, lots in by_line.items()}


def _find_kept_cost(order: Order, lots: list[CountedLot]) -> Decimal:
    """Return the cost of a line's units that are not back. Discounts and taxes follow the prices of its lots."""
    line, currency = lots[0].line, order.head.currency
    back = find_part_back(lots)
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
