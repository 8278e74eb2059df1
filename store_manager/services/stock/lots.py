"""Units with their value, and shares of them. Pure functions."""

from __future__ import annotations

from decimal import Decimal
from fractions import Fraction
from functools import reduce
from typing import TYPE_CHECKING, NamedTuple

from store_manager.money import ZERO, round_amount, round_to_step

if TYPE_CHECKING:
    from collections.abc import Iterable

    from store_manager.models.products import Product


class Lot(NamedTuple):
    """Units and their value, which is None if it is unknown."""

    units: int = 0
    value: Decimal | None = ZERO

    def plus(self, other: Lot) -> Lot:
        """Return both lots together. If one value is unknown, so is the sum."""
        units = self.units + other.units
        if self.value is None or other.value is None:
            return Lot(units, None)
        return Lot(units, (self.value or ZERO) + (other.value or ZERO))

    def minus(self, other: Lot) -> Lot:
        """Return what is left without the other lot."""
        return self.plus(other.negated())

    def negated(self) -> Lot:
        """Return the lot with the other sign."""
        return Lot(-self.units, None if self.value is None else ZERO - self.value)

    def part(self, units: int) -> Lot:
        """Return this many units with their share of the value."""
        if not units:
            return Lot()
        return Lot(units, None if self.value is None else share_of(self.value, units, self.units))


def sum_lots(lots: Iterable[Lot]) -> Lot:
    """Return all these lots together."""
    return reduce(Lot.plus, lots, Lot())


def share_of(value: Decimal, units: int, of_units: int) -> Decimal:
    """Return the value of `units` if `of_units` are worth `value`, rounded half up to the decimals of `value`."""
    step = Decimal(1).scaleb(min(int(value.as_tuple().exponent), 0))
    return round_to_step(Fraction(value) * units / of_units if units else ZERO, step)


def at_unit_cost(product: Product, units: int, unit_cost: Decimal) -> Decimal:
    """Return the value of units at a cost that is for the product's `price_per` units, like its price."""
    return round_amount(Fraction(unit_cost) * units / product.price_per, product.currency)
