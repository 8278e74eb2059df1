"""The margin of sales. An unknown cost never counts as zero."""

from __future__ import annotations

from dataclasses import dataclass
from decimal import Decimal
from typing import TYPE_CHECKING
from uuid import UUID

from store_manager import clocks
from store_manager.dao import products
from store_manager.money import ZERO, round_amount, round_to_step
from store_manager.services.common import texts
from store_manager.services.indexes.tallies import Dimension, Sold, to_money, to_time
from store_manager.services.reports.sales import DayRange, sum_with_write_offs

if TYPE_CHECKING:
    from collections.abc import Iterator

GROUPS = ("product", "category", "day", "month")


@dataclass
class Margin:
    """The sales of one group. `costed_revenue` is the part of the revenue whose cost is known."""

    name: str | None
    sku: str | None = None
    revenue: Decimal = ZERO
    costed_revenue: Decimal = ZERO
    cost: Decimal = ZERO
    written_off: Decimal = ZERO
    """The cost of the units that came back and did not go into the stock."""

    @property
    def margin(self) -> Decimal:
        """What is left of the costed revenue."""
        return self.costed_revenue - self.cost

    @property
    def percent(self) -> Decimal | None:
        """The margin as a share of the costed revenue."""
        return round_to_step(100 * self.margin / self.costed_revenue, Decimal("0.1")) if self.costed_revenue else None


def sum_margins(days: DayRange, by: str, currency: str) -> list[Margin]:
    """Return the margins by one of `GROUPS`: periods in their order, others with the highest margin first."""
    is_period, groups = by in ("day", "month"), dict[str, Margin]()
    for key, empty, sold in (_by_period if is_period else _by_product)(days, by):
        group = groups.setdefault(key, empty)
        group.revenue += to_money(sold.revenue)
        group.costed_revenue += to_money(sold.costed_revenue)
        group.cost += to_money(sold.cost)
        group.written_off += to_money(sold.written_off)
    for group in groups.values():
        group.cost, group.written_off = round_amount(group.cost, currency), round_amount(group.written_off, currency)
    return sorted(groups.values(), key=lambda one: (0 if is_period else -one.margin, one.name or ""))


def _by_period(days: DayRange, by: str) -> Iterator[tuple[str, Margin, Sold]]:
    for number, sold in sum_with_write_offs(Dimension.TIME, days).items():
        name = clocks.day_of(to_time(number), days.timezone).strftime("%Y-%m-%d" if by == "day" else "%Y-%m")
        yield name, Margin(name), sold


def _by_product(days: DayRange, by: str) -> Iterator[tuple[str, Margin, Sold]]:
    tally = sum_with_write_offs(Dimension.PRODUCT, days)
    if by == "product":
        for key, sold in tally.items():
            sku, name, *_ = sold.label
            yield key, Margin(name, sku), sold
        return
    categories = {key.hex: product.category for key, product in products.find_many(map(UUID, tally)).items()}
    for key, sold in tally.items():
        yield texts.identity_of(categories.get(key) or ""), Margin(categories.get(key)), sold
