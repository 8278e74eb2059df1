"""What promotions have saved on the units that a customer has kept. These functions read and write nothing.

Units that cost the same take equal shares of a saving along when they come back. Otherwise each takes that of its lot.
A rest that a cancellation has priced again has saved its regular price, less what it now costs.

    sold at 10.00              back               kept units cost  saved
    4, with three for two      1 returned                   20.00  10.00
    3, with three for two      1 cancelled                  20.00   0.00
    6, with 20 % off from six  1 cancelled                  48.00   2.00
    6, with 20 % off from six  1 not deliverable            40.00  10.00
"""

from __future__ import annotations

from fractions import Fraction
from typing import TYPE_CHECKING

from store_manager.models.order_lots import count_lots, find_part_back
from store_manager.money import ZERO, minor_unit, round_amount, share

if TYPE_CHECKING:
    from collections.abc import Sequence
    from decimal import Decimal

    from store_manager.models.order_lots import CountedLot
    from store_manager.models.orders import Order, OrderLine

type Savings = dict[str, Decimal]
"""Amounts by the id of their promotion."""


def find(order: Order) -> dict[int, Savings]:
    """Return the savings of the kept units, by the number of their line."""
    if not order.terms.promotions:
        return {}
    lines = [line for line in order.present_lines if line.row.quantity and not line.pricing.card_id]
    kept = {line.row.line: line.row.quantity - line.returned - line.given_up for line in lines}
    counted = count_lots(lines, kept, order.head.currency) if any(line.row.lots for line in lines) else {}
    found = {}
    for line in lines:
        number = line.row.line
        if not kept[number]:
            continue
        if line.row.lots:
            found[number] = _follow_lots(order, line, counted[number])
        else:
            found[number] = _share_equally(line, kept[number], order.head.currency)
    return found


def _share_equally(line: OrderLine, kept: int, currency: str) -> Savings:
    """Version 1.5.0 has stored its sums by this rule, and the audit computes them again."""
    back = 1 - Fraction(kept, line.row.quantity)
    return {
        key: saving - round_amount(Fraction(saving) * back, currency) for key, saving in line.pricing.savings.items()
    }


def _follow_lots(order: Order, line: OrderLine, lots: Sequence[CountedLot]) -> Savings:
    """Return a line's savings. One that no lot holds, as on the whole basket, follows the price of the kept units."""
    named = {promotion.promotion_id for promotion in order.terms.promotions}
    own = {str(one.lot.promotion_id): one for one in lots if one.lot.promotion_id in named}
    if line.row.rest_cost is None:
        others = {key: saving for key, saving in line.pricing.savings.items() if key not in own}
    else:
        others = _share_further_saving(order, line, {key: one.lot.saving for key, one in own.items()})
    exact = {key: Fraction(saving) * (1 - find_part_back(lots)) for key, saving in others.items()}
    for key, one in own.items():
        exact[key] = exact.get(key, 0) + Fraction(one.lot.saving) * (1 - Fraction(one.back, one.lot.units))
    return {key: round_amount(saving, order.head.currency) for key, saving in exact.items()}


def _share_further_saving(order: Order, line: OrderLine, in_lots: Savings) -> Savings:
    """Return what a rest saves beyond `in_lots`. The promotions that were booked share it by their amounts."""
    currency = order.head.currency
    price = _undo_discounts(order, line, _undo_taxes(order, line))
    if price is None:
        return {}
    units = sum(lot.units for lot in line.row.lots)
    regular = Fraction(line.row.unit_price) * units / line.pricing.price_per
    further = round_amount(regular - price, currency) - sum(in_lots.values(), ZERO)
    roundings = len(line.pricing.taxes) + len(order.terms.discounts)
    if further <= roundings * minor_unit(currency):
        return {}
    of_line = {key: saving for key, saving in line.pricing.savings.items() if saving}
    of_order = {str(one.promotion_id): one.amount for one in order.terms.promotions if one.amount}
    booked = {key: saving for key, saving in of_line.items() if key not in in_lots} or of_line or of_order
    return dict(zip(booked, share(further, list(booked.values()), currency), strict=True))


def _undo_taxes(order: Order, line: OrderLine) -> Fraction:
    """Return a line's `rest_cost` as prices are given: without added taxes, or with all included ones."""
    terms, currency, cost = order.terms, order.head.currency, line.row.rest_cost
    rates = {code: Fraction(terms.rates[code]) / 100 for code in line.pricing.taxes}
    charged = [rate for code, rate in rates.items() if code not in terms.exempt_from]
    net = Fraction(cost) / (1 + sum(charged))
    if terms.prices_include_tax:
        return net * (1 + sum(rates.values()))
    # Each tax was rounded, so the price may be a neighbour of the nearest amount.
    for step in (0, -1, 1):
        price = round_amount(net, currency) + step * minor_unit(currency)
        if price + sum(round_amount(Fraction(price) * rate, currency) for rate in charged) == cost:
            return Fraction(price)
    return net


def _undo_discounts(order: Order, line: OrderLine, price: Fraction) -> Fraction | None:
    """Return the price of a line's rest before the order's discounts, or None if one of them takes everything."""
    all_rests = sum(row.rest_cost for row in order.lines if row.lots and row.rest_cost)
    part_of_order = Fraction(line.row.rest_cost) / Fraction(all_rests or 1)
    for discount in reversed(order.terms.discounts):
        if discount.line not in (None, line.row.line):
            continue
        if discount.amount is not None:
            price += Fraction(discount.amount) * (part_of_order if discount.line is None else 1)
        elif left := 1 - Fraction(discount.percent or 0) / 100:
            price /= left
        else:
            return None
    return price
