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

    def reversal(self, delta: int) -> Lot:
        """Return what a change of `delta` units takes back of this lot: nothing unless their signs are opposite.

        Of -3 units at -36.00, a change of 2 takes back 2 at 24.00, and a change of 5 takes back 3 at 36.00.
        """
        if self.units * delta >= 0:
            return Lot()
        return self.part(min(delta, -self.units, key=abs))


def at_least_zero(amount: Decimal, *, places_of: Decimal) -> Decimal:
    """Return an amount, or a zero with the decimal places of another value if the amount is negative."""
    return places_of * 0 if amount < 0 else amount


def share_of(value: Decimal, units: int, of_units: int) -> Decimal:
    """Return the value of `units` if `of_units` are worth `value`, rounded half up to the decimals of `value`."""
    step = Decimal(1).scaleb(min(int(value.as_tuple().exponent), 0))
    return round_to_step(Fraction(value) * units / of_units if units else ZERO, step)


def at_unit_cost(product: Product, units: int, unit_cost: Decimal) -> Decimal:
    """Return the value of units at a cost that is for the product's `price_per` units, like its price."""
    return round_amount(Fraction(unit_cost) * units / product.price_per, product.currency)


def at_product_cost(product: Product | None, units: int) -> Decimal | None:
    """Return the value of units at the product's known cost; None if it has none."""
    if product is None or product.estimated_cost is None:
        return None
    return at_unit_cost(product, units, product.estimated_cost)


def take(value: Decimal | None, on_hand: int, units: int, exactly: Decimal | None = None) -> Valuation:
    """Value units that leave: at the average, or at `exactly`.

    If the stock is worth less than that, or no unit stays, it loses only their share at the average. For 10 units that
    are worth 100.00:

    | Units | `exactly` | Moved | After |
    |---|---|---|---|
    | 2 | None | 20.00 | 80.00 |
    | 2 | 30.00 | 30.00 | 70.00 |
    | 2 | 130.00 | 130.00 | 80.00 |
    | 10 | 90.00 | 90.00 | 0.00 |
    """
    if value is None:
        return Valuation()
    at_average = share_of(value, units, on_hand)
    moved = at_average if exactly is None else exactly
    if moved > value or units == on_hand:
        return Valuation(moved, after=value - at_average)
    return Valuation(moved, after=value - moved)


def reverse(value: Decimal | None, on_hand: int, units: int, brought: Decimal | None) -> Valuation:
    """Value units that never were there: at what they `brought`.

    They leave at the average if that is unknown, if the stock is worth less, or if no unit stays.
    """
    is_affordable = value is not None and brought is not None and brought <= value
    if is_affordable and units < on_hand:
        return take(value, on_hand, units, exactly=brought)
    return take(value, on_hand, units)


def add(value: Decimal | None, on_hand: int, units: int, brought: Decimal | None, product: Product | None) -> Valuation:
    """Value units that come in, at what they `brought` if that is known.

    | The stock | If `brought` is None | The units on hand |
    |---|---|---|
    | is empty | they come at the product's cost | |
    | has a value | they come at the average | keep their value |
    | has units of unknown value | at the product's cost | open at the product's cost, else at that of the new units |

    If 2 units bring 30.00 to 10 of unknown value, and the product has no cost, the opening value is 150.00. Without any
    cost, all stays unknown.
    """
    if brought is not None and product is not None:
        brought = round_amount(brought, product.currency)
    if on_hand and value is not None:
        moved = share_of(value, units, on_hand) if brought is None else brought
        return Valuation(moved, after=value + moved)
    if brought is None:
        brought = at_product_cost(product, units)
    if brought is None or not on_hand:
        return Valuation(brought, after=brought)
    opening = at_product_cost(product, on_hand)
    if opening is None:
        opening = share_of(brought, on_hand, units)
    return Valuation(brought, after=opening + brought, opening=opening)


def limit_to_1_4(product: Product | None, brought: Decimal | None) -> Product | None:
    """Return the product with which `add` gives units on hand their first value as version 1.4.0 does.

    That version knows only `cost`, and waits for units that bring a value.
    """
    return None if product is None or brought is None else product.replace(purchase_cost=None)


def add_freight(value: Decimal | None, on_hand: int, freight: Lot) -> Valuation:
    """Value a cost adjustment of units that came earlier. The stock keeps the share of as many as are still on hand.

    If freight of 20.00 is for 10 units and 4 are on hand, the stock gains 8.00.
    """
    if value is None:
        return Valuation()
    kept = freight.part(min(on_hand, freight.units))
    return Valuation(freight.value, after=at_least_zero(value + (kept.value or ZERO), places_of=value))
