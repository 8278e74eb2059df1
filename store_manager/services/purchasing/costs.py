"""What a product costs in its next purchase order, if the order does not say."""

from __future__ import annotations

from functools import cached_property
from operator import attrgetter
from typing import TYPE_CHECKING, NamedTuple

from store_manager.services.catalogue import suppliers
from store_manager.services.purchasing import queries
from store_manager.services.valuation import shown_values

if TYPE_CHECKING:
    from collections.abc import Iterator
    from datetime import datetime
    from decimal import Decimal
    from uuid import UUID

    from store_manager.models.consignments import Consignment
    from store_manager.models.products import Product
    from store_manager.models.suppliers import Supplier

LATEST_ORDERS = 50
"""In how many of a supplier's orders the last price is looked for."""

_COST_PLACES = 4


class UsualCosts:
    """The costs of one supplier's goods. It reads the supplier's orders at most once."""

    def __init__(self, supplier: Supplier | None) -> None:
        self._supplier = supplier

    def is_own(self, product: Product) -> bool:
        """Tell whether a product's code, pack size and purchase cost hold for this supplier."""
        if not product.supplier or not self._supplier:
            return True
        return suppliers.has_name(self._supplier, product.supplier)

    def find(self, product: Product) -> Decimal | None:
        """Return the first that is known of: `purchase_cost`, the last price paid, `cost`, the average cost."""
        cost: Decimal | None = product.purchase_cost if self.is_own(product) else None
        if cost is None:
            cost = self._last_paid.get((product.product_id, product.price_per), product.cost)
        if cost is None:
            cost = shown_values.find_costs([product.product_id])[product.product_id].per(product.price_per) or None
        return cost

    @cached_property
    def _last_paid(self) -> dict[tuple[UUID, int], Decimal]:
        """The unit cost of the latest arrival from this supplier, by product and `price_per`."""
        if not self._supplier:
            return {}
        orders = queries.list_latest_orders(self._supplier.supplier_id, LATEST_ORDERS)
        prices = [price for order in orders for price in _list_paid_prices(order)]
        prices.sort(key=attrgetter("arrived_at"))
        latest = {(price.product_id, price.price_per): price.unit_cost for price in prices}
        return {key: _limit_places(unit_cost) for key, unit_cost in latest.items()}


class _PaidPrice(NamedTuple):
    arrived_at: datetime
    product_id: UUID
    price_per: int
    unit_cost: Decimal


def _list_paid_prices(order: Consignment) -> Iterator[_PaidPrice]:
    """Yield the price of each arrival that cost something. A product whose units all went back has none."""
    for product_id, line in order.lines.items():
        if line.arrived.units <= line.returned.units:
            continue
        for item, units in order.list_arrivals(product_id):
            has_paid_units = units > (item.free or 0)
            if item.unit_cost and has_paid_units:
                arrival = order.steps[item.step - 1]
                yield _PaidPrice(arrival.row.made_at, product_id, line.row.price_per, item.unit_cost)


def _limit_places(cost: Decimal) -> Decimal:
    """Round a cost that has too many decimal places. 1.23456 becomes 1.2346, and 1.50 stays as it is written."""
    rounded = round(cost, _COST_PLACES)
    return cost if cost == rounded else rounded
