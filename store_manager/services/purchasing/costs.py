"""What a product costs in its next purchase order, if the order does not say."""

from __future__ import annotations

from decimal import Decimal
from functools import cached_property
from typing import TYPE_CHECKING

from store_manager.services.catalogue import suppliers
from store_manager.services.purchasing import queries
from store_manager.services.stock import balances

if TYPE_CHECKING:
    from collections.abc import Mapping
    from uuid import UUID

    from store_manager.models.products import Product
    from store_manager.models.stocks import Stock
    from store_manager.models.suppliers import Supplier

LATEST_ORDERS = 50
"""In how many of a supplier's orders the last price is looked for."""


class UsualCosts:
    """The costs of one supplier's goods for one location. It reads the supplier's orders at most once."""

    def __init__(self, supplier: Supplier | None, location: str) -> None:
        self._supplier, self._location = supplier, location

    def is_own(self, product: Product) -> bool:
        """Tell whether a product's code, pack size and purchase cost hold for this supplier."""
        return not (product.supplier and self._supplier) or suppliers.has_name(self._supplier, product.supplier)

    def find(self, product: Product, stocks: Mapping[UUID, Stock] | None = None) -> Decimal | None:
        """Return the first that is known of: `purchase_cost`, the last price paid, `cost`, the stock's average.

        `stocks` are those of the location by product, if the caller has read them.
        """
        cost: Decimal | None = product.purchase_cost if self.is_own(product) else None
        if cost is None:
            cost = self._last_paid.get((product.product_id, product.price_per), product.cost)
        if cost is None:
            key = product.product_id
            stock = balances.find(key, self._location) if stocks is None else stocks.get(key)
            if stock and stock.value:
                cost = (stock.value * product.price_per / stock.on_hand).quantize(Decimal("0.0001"))
        return cost

    @cached_property
    def _last_paid(self) -> dict[tuple[UUID, int], Decimal]:
        orders = queries.list_latest_orders(self._supplier.supplier_id, LATEST_ORDERS) if self._supplier else []
        paid = [
            (order.steps[item.step - 1].row.made_at, (key, line.row.price_per), item.unit_cost)
            for order in orders
            for key, line in order.lines.items()
            if line.arrived.units > line.returned.units
            for item, units in order.list_arrivals(key)
            if item.unit_cost and units > (item.free or 0)
        ]
        latest = {key: cost for _, key, cost in sorted(paid, key=lambda one: one[0])}
        return {key: cost if cost == round(cost, 4) else round(cost, 4) for key, cost in latest.items()}
