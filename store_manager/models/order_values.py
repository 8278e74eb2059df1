"""The values that version 1.5.0 keeps in an order: what left the stock, and each return's share of it.

Its audit compares them with the stocks and the sums of sales, so both follow them while its servers may run.

A return takes its share of the earlier partial fulfilments, and of the final one only once those do not cover it.
So what leaves the stock later never changes what a return has brought back.
"""

from __future__ import annotations

from collections import Counter
from dataclasses import dataclass, field
from decimal import Decimal
from fractions import Fraction
from typing import TYPE_CHECKING

from store_manager.models.handovers import HandoverKind
from store_manager.models.orders import FULFILMENT
from store_manager.money import ZERO, round_amount, round_to_step

if TYPE_CHECKING:
    from uuid import UUID

    from store_manager.models.handovers import Handover
    from store_manager.models.orders import Order


@dataclass
class SoldGoods:
    """The units of one product that the customer has kept or will get, and their value. None means unknown."""

    step: Decimal
    """The smallest amount of the currency."""
    units: int = 0
    value: Decimal | None = ZERO
    written_off: Decimal = ZERO
    """The value of the units that came back and did not go into the stock."""
    restocked: dict[int, Decimal] = field(default_factory=dict)
    """The value that each return has put back into the stock, by its number."""

    def add(self, units: int, value: Decimal | None) -> None:
        """Add units that have left the stock."""
        if units:
            self.units += units
            self.value = None if self.value is None or value is None else self.value + value

    def take_back(self, number: int, restocked: int, written_off: int) -> None:
        """Take off the units of a return."""
        if restocked and (value := self._take(restocked)) is not None:
            self.restocked[number] = value
        if written_off:
            self.written_off += self._take(written_off) or ZERO

    def _take(self, units: int) -> Decimal | None:
        before, self.units = self.units, self.units - units
        if self.value is None:
            return None
        share = round_to_step(Fraction(self.value) * units / max(before, units), self.step)
        self.value -= share
        return share


def value_goods(order: Order) -> dict[UUID, SoldGoods]:
    """Return the goods of the products of which a known value has left the stock.

    Their units that have not left yet, or whose value was unknown, count at the cost in the order's line.
    """
    stored = order.head.stock_values
    if not stored:
        return {}
    if is_return_without_sale(order):
        return {key: _value_without_sale(order.returns[0], key, -value) for key, value in stored[FULFILMENT].items()}
    return _value_sold_goods(order)


def _value_sold_goods(order: Order) -> dict[UUID, SoldGoods]:
    stored = order.head.stock_values
    remaining = dict(order.remaining)
    goods = {key: SoldGoods(_step_of(value)) for by_product in stored.values() for key, value in by_product.items()}
    pricings = {line.row.product_id: line.pricing for line in order.present_lines}

    def add(product_id: UUID, units: int, version: int) -> None:
        value, pricing = stored.get(version, {}).get(product_id), pricings.get(product_id)
        if value is None and pricing is not None and pricing.cost is not None:
            value = round_to_step(Fraction(pricing.cost) * units / pricing.price_per, goods[product_id].step)
        goods[product_id].add(units, value)

    for handover in order.handovers:
        for product_id, units in _count_units(handover).items():
            if product_id in goods and handover.kind == HandoverKind.HANDED_OVER:
                add(product_id, units, handover.version)
            elif product_id in goods and handover.kind == HandoverKind.RETURNED:
                if units > goods[product_id].units:
                    add(product_id, remaining.pop(product_id, 0), FULFILMENT)
                restocked = handover.restocked.get(product_id, 0)
                goods[product_id].take_back(handover.number, restocked, units - restocked)
    for product_id in goods:
        add(product_id, remaining.get(product_id, 0), FULFILMENT)
    return goods


def value_return(order: Order, returned: Handover) -> dict[UUID, Decimal]:
    """Return by product the value that a return puts back into the stock, where it is known."""
    found = value_goods(order).items()
    values = {key: goods.restocked[returned.number] for key, goods in found if returned.number in goods.restocked}
    return _value_at_line_costs(order, returned) | values if is_return_without_sale(order) else values


def is_return_without_sale(order: Order) -> bool:
    """Tell whether an order has sold nothing, and only stands for its return."""
    return order.terms.is_sale and not any(order.demand.values())


def _step_of(value: Decimal) -> Decimal:
    """Return the smallest amount of the currency, whose decimal places a stock's value has."""
    return Decimal(1).scaleb(int(value.as_tuple().exponent))


def _value_without_sale(returned: Handover, product_id: UUID, restocked_value: Decimal) -> SoldGoods:
    """Return the goods of a return without a sale. Its written-off units cost as much as the restocked ones."""
    step = _step_of(restocked_value)
    units = _count_units(returned)[product_id]
    value = round_to_step(Fraction(restocked_value) * units / returned.restocked[product_id], step)
    return SoldGoods(step, -units, -value, value - restocked_value, {returned.number: restocked_value})


def _value_at_line_costs(order: Order, returned: Handover) -> dict[UUID, Decimal]:
    """Value a return without a sale as its margin does."""
    pricings = {line.row.line: line.pricing for line in order.present_lines}
    found: dict[UUID, Decimal] = {}
    for item in returned.items:
        if item.restock:
            cost = pricings[item.line].cost or ZERO
            value = round_amount(Fraction(cost) * item.quantity / pricings[item.line].price_per, order.head.currency)
            found[item.product_id] = found.get(item.product_id, ZERO) + value
    return found


def _count_units(handover: Handover) -> Counter[UUID]:
    units: Counter[UUID] = Counter()
    for item in handover.items:
        units[item.product_id] += item.quantity
    return units
