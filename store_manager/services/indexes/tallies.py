"""Tallies: numbers of orders, units and amounts of money by a key, and how they are stored."""

from __future__ import annotations

from collections import defaultdict
from datetime import datetime
from decimal import Decimal
from enum import StrEnum
from fractions import Fraction
from itertools import repeat, zip_longest
from typing import TYPE_CHECKING, Any, TypeAlias

import orjson

from store_manager.models.handovers import RETURNED
from store_manager.models.order_values import value_goods
from store_manager.models.orders import PENDING
from store_manager.money import round_amount
from store_manager.services.common import actor_names, texts
from store_manager.services.indexes import periods

if TYPE_CHECKING:
    from collections.abc import Iterable

    from store_manager.models.order_money import LinePricing
    from store_manager.models.orders import Order, OrderLine

EPOCH = datetime(1970, 1, 1)  # noqa: DTZ001 - naive UTC

MONEY_PLACES = 4
"""Amounts are summed as whole numbers of 1/10,000: no currency has more decimal places."""

MAX_JSON_NUMBER = 2**63 - 1

ENTRIES_PER_PART = 2_000

COSTS = 4
"""Where the amounts about costs begin in an entry of a tally."""


class Dimension(StrEnum):
    """By what sales are summed. The keys are the number of a quarter-hour since 1970, or an id as 32 digits.

    The key of a clerk is the identity of their name in hex digits, and the label is the name.
    """

    TIME = "time"
    PRODUCT = "product"
    CUSTOMER = "customer"
    PROMOTION = "promotion"
    CLERK = "clerk"


FIRST_DIMENSIONS = (Dimension.TIME, Dimension.PRODUCT, Dimension.CUSTOMER)
"""The dimensions that servers of version 1.0.0 know."""


Tally: TypeAlias = dict[Any, list[Any]]
"""By key: the number of orders, the units, the amount in 1/10,000, and the latest SKU, name and any unit of a product.

Where a cost is known, two more amounts follow: the revenue that has a cost, and that cost. If returned units
were written off, their cost is a third. A promotion has its name as the label, and one more amount: what it took off.
"""


def to_time(number: int) -> datetime:
    """Return the start (naive UTC) of a quarter-hour in a tally by time."""
    return EPOCH + number * periods.QUARTER_HOUR


def to_money(amount: int) -> Decimal:
    """Return an amount of a tally in the store's currency."""
    return Decimal(amount).scaleb(-MONEY_PLACES)


def tally_order(order: Order, placed_at: datetime) -> dict[Dimension, Tally]:
    """Return what an order sold, by each dimension, less what came back. An order that came back whole sold nothing.

    Taxes and gift cards are not revenue. In sums over several products, a weighed or measured line counts as one unit.
    A return without an order and an imported credit note take units off, but count as no order.
    """
    head = order.head
    products: Tally = {}
    promotions: Tally = {}
    pieces = 0
    taxes_refunded: dict[int, Decimal] = defaultdict(Decimal)
    written_off: dict[int, int] = defaultdict(int)
    for handover in order.returns:
        for item in handover.items:
            taxes_refunded[item.line] += sum(item.taxes.values())
            written_off[item.line] += item.quantity if handover.kind == RETURNED and not item.restock else 0
    for line in order.present_lines:
        if line.pricing.card_id:
            continue
        row = line.row
        taxes = sum(line.pricing.taxes.values()) - taxes_refunded[row.line]
        units, amount = row.quantity - line.returned - line.given_up, _to_number(line.payable - line.refunded - taxes)
        unit, costs = line.pricing.unit, _list_costs(line.pricing, units, amount, written_off[row.line])
        if units or amount or any(costs):
            is_sold = row.quantity > 0 and bool(units or amount)
            label = [row.sku, row.name, unit] if unit else [row.sku, row.name]
            add(products, {row.product_id.hex: [int(is_sold), units, amount, label, *costs]})
            pieces += max(-1, min(units, 1)) if unit else units
            add(promotions, _tally_savings(order, line, units, amount))
    for product_id, goods in value_goods(
        order
    ).items():  # the value that left the stock replaces the costs of the lines
        if goods.value is not None and (product_id.hex in products or goods.written_off):
            row = next(line for line in order.lines if line.product_id == product_id)
            sold = products.setdefault(product_id.hex, [0, 0, 0, [row.sku, row.name]])
            sold[COSTS:] = [sold[2], _to_number(goods.value), *filter(None, [_to_number(goods.written_off)])]
    if not products:
        return {dimension: {} for dimension in Dimension}
    amount = sum(sold[2] for sold in products.values())
    costed = (sold[COSTS:] for sold in products.values() if len(sold) > COSTS)
    for sold in (*products.values(), *promotions.values()):
        sold[0] = min(sold[0], 1)
    sale = [max(sold[0] for sold in products.values()), pieces, amount, None, *_add_costs(*costed)]
    number = (placed_at - EPOCH) // periods.QUARTER_HOUR
    customers: Tally = {head.user_id.hex: sale} if head.user_id else {}
    return {
        Dimension.TIME: {number: sale},
        Dimension.PRODUCT: products,
        Dimension.CUSTOMER: customers,
        Dimension.PROMOTION: promotions,
        Dimension.CLERK: _tally_clerk(order, sale),
    }


def _tally_clerk(order: Order, sale: list[Any]) -> Tally:
    """Count a sale for the one who made it. An imported sale was not made by the one who imported it."""
    signature = None if order.terms.imported_number else order.name_for(PENDING)
    name = actor_names.names_in(signature)[0] if signature else None
    return {texts.identity_of(name or "").encode().hex(): [*sale[:3], name, *sale[COSTS:]]}


def _tally_savings(order: Order, line: OrderLine, units: int, amount: int) -> Tally:
    """Return what a line adds to its promotions. `units` were kept; the others take their share of a saving along."""
    tally, sold = {}, line.row.quantity
    for one in order.terms.promotions:
        if (saving := line.pricing.savings.get(str(one.promotion_id))) and (units or amount):
            cost = saving - round_amount(Fraction(saving) * (sold - units) / sold, order.head.currency)
            pieces = min(units, 1) if line.pricing.unit else units
            tally[one.promotion_id.hex] = [1, pieces, amount, [one.name], _to_number(cost)]
    return tally


def _list_costs(pricing: LinePricing, units: int, amount: int, not_restocked: int) -> list[int]:
    if pricing.cost is None:
        return []
    costs = [amount, _to_number(pricing.cost * units / pricing.price_per)]
    if not_restocked and pricing.tracked:  # a product without a stock is never restocked
        costs.append(_to_number(pricing.cost * not_restocked / pricing.price_per))
    return costs


def _add_costs(*costs: list[int]) -> list[int]:
    return list(map(sum, zip_longest(*costs, fillvalue=0)))


def _to_number(amount: Decimal) -> int:
    return int(amount.scaleb(MONEY_PLACES))


def decode(parts: Iterable[str]) -> Tally:
    """Return the tally that was stored in these parts."""
    tally: Tally = {}
    for part in parts:
        names, orders, units, amounts, labels, *costed = orjson.loads(part)
        rows = zip(orders, units, map(int, amounts), labels or repeat(None), strict=False)
        tally.update(zip(names, map(list, rows), strict=True))
        for name, *costs in costed:
            tally[name] += map(int, costs)
    return tally


def encode(tally: Tally) -> list[str]:
    """Return a tally in parts, at least one; the same ones for the same sales."""
    names = sorted(tally, key=lambda name: (isinstance(name, str), name))  # a branch's quarter-hours are texts
    parts = []
    for first in range(0, len(names) or 1, ENTRIES_PER_PART):
        some = names[first : first + ENTRIES_PER_PART]
        orders, units, amounts, labels = zip(*(tally[name][:COSTS] for name in some), strict=True) if some else [()] * 4
        # JSON's numbers end at 64 bits here.
        written = [amount if abs(amount) <= MAX_JSON_NUMBER else str(amount) for amount in amounts]
        costed = [[name, *map(str, tally[name][COSTS:])] for name in some if len(tally[name]) > COSTS]
        parts.append(orjson.dumps([some, orders, units, written, labels if any(labels) else None, *costed]).decode())
    return parts


def add(tally: Tally, more: Tally) -> None:
    """Add the sales of a later period, whose labels are newer."""
    for key, sold in more.items():
        sum_ = tally.get(key)
        if sum_ is None:
            tally[key] = sold.copy()
        else:
            sum_[0] += sold[0]
            sum_[1] += sold[1]
            sum_[2] += sold[2]
            sum_[3] = sold[3]
            if len(sold) > COSTS:
                sum_[COSTS:] = _add_costs(sum_[COSTS:], sold[COSTS:])
