"""What units of unknown value count for in a report: the cost that their product had at the time."""

from __future__ import annotations

from typing import TYPE_CHECKING, NamedTuple

from store_manager.dao import products as product_rows
from store_manager.money import ZERO
from store_manager.services.stock import moving_average
from store_manager.services.stock.known_costs import FormerCosts

if TYPE_CHECKING:
    from collections.abc import Iterable
    from datetime import datetime
    from decimal import Decimal
    from uuid import UUID

    from store_manager.models.products import Product

MAX_REMEMBERED = 50_000
"""How many products a scan of all stocks keeps in memory. It reads the others again for each stock."""


class Valued(NamedTuple):
    """Units and their value. With `is_estimated`, the product's cost stands in; without a cost, the value is None."""

    units: int = 0
    value: Decimal | None = ZERO
    is_estimated: bool = False


def sum_valued(several: Iterable[Valued]) -> Valued:
    """Add up units with their values. The value is None while any units without one are left in the sum."""
    units, without_value, value, is_estimated = 0, 0, ZERO, False
    for one in several:
        units += one.units
        without_value += one.units if one.value is None else 0
        value += one.value or ZERO
        is_estimated |= one.is_estimated
    return Valued(units, None if without_value else value, is_estimated)


class Estimator:
    """Values the units of one product. Products that are reported together share their `former` costs."""

    def __init__(self, product: Product, former: FormerCosts | None = None) -> None:
        self.product, self._former = product, former or FormerCosts([product.product_id])

    def value(self, lot: tuple[int, Decimal | None], at: datetime) -> Valued:
        """Return units with their value, or with its estimate for a moment (naive UTC). Units may be negative."""
        units, value = lot
        if value is not None or not units:
            return Valued(units, value or ZERO)
        cost = self._former.find_cost(self.product, at)
        estimate = None if cost is None else moving_average.at_unit_cost(self.product, units, cost)
        return Valued(units, estimate, is_estimated=True)

    def find_first_cost_time(self, after: datetime, until: datetime) -> datetime | None:
        """Return when the product got its first cost, if that was between two moments (naive UTC)."""
        return self._former.find_first_cost_time(self.product, after, until)


class Estimators:
    """The estimators for a scan of all stocks, in which those of one product lie far apart. Threads may share it."""

    def __init__(self) -> None:
        self._known: dict[UUID, Estimator] = {}

    def find_many(self, product_ids: Iterable[UUID]) -> dict[UUID, Estimator]:
        """Return those of the products that exist. A product has only its state, category, prices and costs."""
        known = {key: self._known.get(key) for key in product_ids}
        found = product_rows.find_prices(key for key, one in known.items() if one is None)
        former = FormerCosts(one.product_id for one in found)
        new = {one.product_id: Estimator(one, former) for one in found}
        if len(self._known) < MAX_REMEMBERED:
            self._known |= new
        return {key: one for key, one in known.items() if one} | new
