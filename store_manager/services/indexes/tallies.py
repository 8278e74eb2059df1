"""Tallies: numbers of orders, units and amounts of money by a key, and how they are stored."""

from __future__ import annotations

from collections import defaultdict
from datetime import datetime
from decimal import Decimal
from enum import StrEnum
from itertools import repeat
from typing import TYPE_CHECKING, Any, TypeAlias

import orjson

from store_manager.services.indexes import periods

if TYPE_CHECKING:
    from collections.abc import Iterable

    from store_manager.models.orders import Order

EPOCH = datetime(1970, 1, 1)  # noqa: DTZ001 - naive UTC

MONEY_PLACES = 4
"""Amounts are summed as whole numbers of 1/10,000: no currency has more decimal places."""

MAX_JSON_NUMBER = 2**63 - 1

ENTRIES_PER_PART = 2_000


class Dimension(StrEnum):
    """By what sales are summed. The keys are the number of a quarter-hour since 1970, or an id as 32 digits."""

    TIME = "time"
    PRODUCT = "product"
    CUSTOMER = "customer"


Tally: TypeAlias = dict[Any, list[Any]]
"""By key: the number of orders, the units, the amount in 1/10,000, and the latest SKU and name of a product."""


def to_time(number: int) -> datetime:
    """Return the start (naive UTC) of a quarter-hour in a tally by time."""
    return EPOCH + number * periods.QUARTER_HOUR


def to_money(amount: int) -> Decimal:
    """Return an amount of a tally in the store's currency."""
    return Decimal(amount).scaleb(-MONEY_PLACES)


def tally_order(order: Order, placed_at: datetime) -> dict[Dimension, Tally]:
    """Return what an order sold, by each dimension, less what came back. An order that came back whole sold nothing.

    Taxes and gift cards are not revenue.
    """
    head = order.head
    products: Tally = {}
    taxes_refunded: dict[int, Decimal] = defaultdict(Decimal)
    for transfer in order.returns:
        for item in transfer.items:
            taxes_refunded[item.line] += sum(item.taxes.values())
    for line in order.present_lines:
        if line.pricing.card_id:
            continue
        row = line.row
        taxes = sum(line.pricing.taxes.values()) - taxes_refunded[row.line]
        units, amount = row.quantity - line.returned - line.given_up, _to_number(line.payable - line.refunded - taxes)
        if units or amount:
            add(products, {row.product_id.hex: [0, units, amount, [row.sku, row.name]]})
    if not products:
        return {dimension: {} for dimension in Dimension}
    amount = sum(sold[2] for sold in products.values())
    sale = [1, sum(sold[1] for sold in products.values()), amount, None]
    for sold in products.values():
        sold[0] = 1
    number = (placed_at - EPOCH) // periods.QUARTER_HOUR
    customers: Tally = {head.user_id.hex: sale} if head.user_id else {}
    return {Dimension.TIME: {number: sale}, Dimension.PRODUCT: products, Dimension.CUSTOMER: customers}


def _to_number(amount: Decimal) -> int:
    return int(amount.scaleb(MONEY_PLACES))


def decode(parts: Iterable[str]) -> Tally:
    """Return the tally that was stored in these parts."""
    tally: Tally = {}
    for part in parts:
        names, orders, units, amounts, labels = orjson.loads(part)
        rows = zip(orders, units, map(int, amounts), labels or repeat(None), strict=False)
        tally.update(zip(names, map(list, rows), strict=True))
    return tally


def encode(tally: Tally) -> list[str]:
    """Return a tally in parts, at least one; the same ones for the same sales."""
    names = sorted(tally)
    parts = []
    for first in range(0, len(names) or 1, ENTRIES_PER_PART):
        some = names[first : first + ENTRIES_PER_PART]
        orders, units, amounts, labels = zip(*(tally[name] for name in some), strict=True) if some else [()] * 4
        # JSON's numbers end at 64 bits here.
        written = [amount if abs(amount) <= MAX_JSON_NUMBER else str(amount) for amount in amounts]
        parts.append(orjson.dumps([some, orders, units, written, labels if any(labels) else None]).decode())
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
