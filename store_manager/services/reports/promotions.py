"""What each promotion has cost and sold, from the sums of sales."""

from __future__ import annotations

from typing import TYPE_CHECKING, NamedTuple
from uuid import UUID

from store_manager.services.indexes.sales_totals import Dimension, to_money
from store_manager.services.reports.sales import DayRange, sum_sales
from store_manager.services.shop import shop

if TYPE_CHECKING:
    from decimal import Decimal


class PromotionSales(NamedTuple):
    """The lines that got a part of a promotion's saving, less returns. `cost` is what the promotion took off them."""

    promotion_id: UUID
    name: str
    orders: int
    units: int
    sales: Decimal
    cost: Decimal


def sum_promotions(days: DayRange) -> list[PromotionSales]:
    """Return the promotions that were used on these days, the highest cost first. A deleted one has its last name."""
    names = {one.promotion_id.hex: one.name for one in shop.current().promotions}
    found = [
        PromotionSales(
            UUID(key),
            names.get(key, sold.label[0]),
            sold.orders,
            sold.units,
            to_money(sold.revenue),
            to_money(sold.saving),
        )
        for key, sold in sum_sales(Dimension.PROMOTION, days).items()
    ]
    return sorted(found, key=lambda one: (-one.cost, one.name))
