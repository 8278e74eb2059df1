"""The moving average cost: what a movement does to the value of a stock. Pure functions.

Invariant: a value is never negative, is zero when no units are on hand, and has the decimal places of its currency.
None means unknown. A stock loses its value only by an undo, or if it is empty and units without any cost come in.
"""

from __future__ import annotations

from decimal import Decimal
from fractions import Fraction
from typing import TYPE_CHECKING, NamedTuple

from store_manager.money import ZERO, round_amount, round_to_step

if TYPE_CHECKING:
    from store_manager.models.products import Product


class Valuation(NamedTuple):
    """The value of the units that came in or left, never negative, and the stock's value afterwards.

    `opening` is what the units on hand were valued at, if their value was unknown until now.
    """

    moved: Decimal | None = None
    after: Decimal | None = None
    opening: Decimal | None = None


class Lot(NamedTuple):
    """Units and their value, which is None if it is unknown."""

    units: int = 0
    value: Decimal | None = ZERO

    def plus(self, other: Lot) -> Lot:
        """Return both lots together."""
        is_known = self.value is not None and other.value is not None
        return Lot(self.units + other.units, (self.value or ZERO) + (other.value or ZERO) if is_known else None)

    def negated(self) -> Lot:
        """Return the lot with the other sign."""
        return Lot(-self.units, None if self.value is None else ZERO - self.value)

    def part(self, units: int) -> Lot:
        """Return this many units with their share of the value."""
        if not units:
            return Lot()
        return Lot(units, None if self.value is None else share_of(self.value, units, self.units))


def share_of(value: Decimal, units: int, of_units: int) -> Decimal:
    """Return the value of `units` if `of_units` are worth `value`, rounded half up to the decimals of `value`."""
    step = Decimal(1).scaleb(min(int(value.as_tuple().exponent), 0))
    return round_to_step(Fraction(value) * units / of_units if units else ZERO, step)


def at_unit_cost(product: Product, units: int, unit_cost: Decimal) -> Decimal:
    """Return the value of units at a cost that is for the product's `price_per` units, like its price."""
    return round_amount(Fraction(unit_cost) * units / product.price_per, product.currency)


def at_product_cost(product: Product | None, units: int) -> Decimal | None:
    """Return the value of units at the product's own cost; None if it has none."""
    return None if product is None or product.cost is None else at_unit_cost(product, units, product.cost)


def take(value: Decimal | None, on_hand: int, units: int, exactly: Decimal | None = None) -> Valuation:
    """Value units that leave: at the average, or at `exactly`.

    If the stock is worth less than that, or no unit stays, the units that stay keep their average.
    """
    if value is None:
        return Valuation()
    share = share_of(value, units, on_hand)
    moved = share if exactly is None else exactly
    return Valuation(moved, value - (share if moved > value or units == on_hand else moved))


def reverse(value: Decimal | None, on_hand: int, units: int, brought: Decimal | None) -> Valuation:
    """Value units that never were there: at what they `brought`, or else at the average, so that nothing is left."""
    fits = value is not None and brought is not None and brought <= value and units < on_hand
    return take(value, on_hand, units, brought if fits else None)


def add(value: Decimal | None, on_hand: int, units: int, brought: Decimal | None, product: Product | None) -> Valuation:
    """Value units that come in: at what they `brought`, else at the average, else at the product's cost."""
    if brought is not None and product is not None:
        brought = round_amount(brought, product.currency)
    if not on_hand:
        moved = at_product_cost(product, units) if brought is None else brought
        return Valuation(moved, moved)
    if value is not None:
        moved = share_of(value, units, on_hand) if brought is None else brought
        return Valuation(moved, value + moved)
    if brought is None:
        return Valuation()
    opening = at_product_cost(product, on_hand)
    if opening is None:
        opening = share_of(brought, on_hand, units)
    return Valuation(brought, opening + brought, opening)


def add_freight(value: Decimal | None, on_hand: int, freight: Lot) -> Valuation:
    """Value a cost adjustment of units that came earlier. The stock keeps the share of as many as are still on hand."""
    if value is None:
        return Valuation()
    return Valuation(freight.value, max(value + (freight.part(min(on_hand, freight.units)).value or ZERO), value * 0))
