"""What a product costs in its next purchase order, if the order does not say."""

from __future__ import annotations

import threading
from decimal import Decimal
from functools import cached_property
from operator import attrgetter
from typing import TYPE_CHECKING, NamedTuple

from store_manager.services.catalogue import suppliers
from store_manager.services.purchasing import queries
from store_manager.services.valuation import shown_values

if TYPE_CHECKING:
    from collections.abc import Iterator, Mapping
    from datetime import datetime

    from store_manager.models.consignments import Consignment
    from store_manager.models.products import Product
    from store_manager.models.suppliers import Supplier

LATEST_ORDERS = 50
"""In how many of a supplier's orders the last price is looked for."""

_COST_PLACES = 4


class UsualCosts:
    """The costs of one supplier's goods. It reads the supplier's orders at most once, also for several threads."""

    def __init__(self, supplier: Supplier | None, last_paid: Mapping[str, str | None] | None = None) -> None:
        self._supplier = supplier
        self._last_paid = last_paid or {}
        """What is known of `find_last_paid`, by the 32 digits of a product's id."""
        self._reading = threading.Lock()

    def is_own(self, product: Product) -> bool:
        """Tell whether a product's code, pack size and purchase cost hold for this supplier."""
        if not product.supplier or not self._supplier:
            return True
        return suppliers.has_name(self._supplier, product.supplier)

    def find(self, product: Product) -> Decimal | None:
        """Return the first that is known of: `purchase_cost`, the last price paid, `cost`, the average cost."""
        cost: Decimal | None = product.purchase_cost if self.is_own(product) else None
        if cost is None:
            cost = self.find_last_paid(product)
        if cost is None:
            cost = product.cost
        if cost is None:
            cost = shown_values.find_costs([product.product_id])[product.product_id].per(product.price_per) or None
        return cost

    def find_last_paid(self, product: Product) -> Decimal | None:
        """Return the unit cost of the product's latest arrival from this supplier."""
        if product.product_id.hex in self._last_paid:
            known = self._last_paid[product.product_id.hex]
            return None if known is None else Decimal(known)
        with self._reading:
            orders = self._orders
        prices = [price for order in orders for price in _list_paid_prices(order, product)]
        prices.sort(key=attrgetter("arrived_at"))
        return _limit_places(prices[-1].unit_cost) if prices else None

    @cached_property
    def _orders(self) -> list[Consignment]:
        return queries.list_latest_orders(self._supplier.supplier_id, LATEST_ORDERS) if self._supplier else []


class _PaidPrice(NamedTuple):
    arrived_at: datetime
    unit_cost: Decimal


def _list_paid_prices(order: Consignment, product: Product) -> Iterator[_PaidPrice]:
    """Yield the price of each arrival that cost something, if it is for the product's present `price_per`.

    A product whose units all went back has none.
    """
    line = order.find_line(product.product_id)
    if line is None or line.row.price_per != product.price_per or line.arrived.units <= line.returned.units:
        return
    for item, units in order.list_arrivals(product.product_id):
        has_paid_units = units > (item.free or 0)
        if item.unit_cost and has_paid_units:
            yield _PaidPrice(order.steps[item.step - 1].row.made_at, item.unit_cost)


def _limit_places(cost: Decimal) -> Decimal:
    """Round a cost that has too many decimal places. 1.23456 becomes 1.2346, and 1.50 stays as it is written."""
    rounded = round(cost, _COST_PLACES)
    return cost if cost == rounded else rounded
