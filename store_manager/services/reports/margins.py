"""The margin of sales. An unknown cost never counts as zero."""

from __future__ import annotations

from dataclasses import dataclass
from decimal import Decimal
from typing import TYPE_CHECKING
from uuid import UUID

from store_manager import clocks
from store_manager.dao import chunks, products
from store_manager.money import ZERO, round_amount, round_to_step
from store_manager.services.catalogue import suppliers
from store_manager.services.common import long_reports, texts
from store_manager.services.consignments import transit
from store_manager.services.indexes.tallies import Dimension, Sold, to_money, to_time
from store_manager.services.reports.sales import DayRange, sum_with_write_offs

if TYPE_CHECKING:
    from collections.abc import Iterator

PERIODS = ("day", "month")
GROUPS = ("product", "category", "supplier", *PERIODS)

PRODUCTS_AT_ONCE = 100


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
    purchases: Decimal | None = None
    """What has arrived from a supplier and stayed."""

    @property
    def margin(self) -> Decimal:
        """What is left of the costed revenue."""
        return self.costed_revenue - self.cost

    @property
    def percent(self) -> Decimal | None:
        """The margin as a share of the costed revenue."""
        return round_to_step(100 * self.margin / self.costed_revenue, Decimal("0.1")) if self.costed_revenue else None


@long_reports.resumable
def sum_margins(days: DayRange, by: str, currency: str) -> list[Margin]:
    """Return the margins by one of `GROUPS`: periods in their order, others with the highest margin first."""
    with long_reports.step(0, 0.8 if by == "supplier" else 1):
        groups = group_margins(days, by, currency)
    if by == "supplier":
        bought = transit.sum_purchases(days.location, *days.bounds)
        for supplier in map(suppliers.get, bought):
            groups.setdefault(supplier.supplier_id.hex, Margin(supplier.name)).purchases = bought[supplier.supplier_id]
        for group in groups.values():
            group.purchases = group.purchases or ZERO
    return sorted(groups.values(), key=lambda one: (0 if by in PERIODS else -one.margin, one.name or ""))


def group_margins(days: DayRange, by: str, currency: str) -> dict[str, Margin]:
    """Return the margins by one of `GROUPS`, under keys that stay the same when a group is renamed."""
    groups = dict[str, Margin]()
    for key, empty, sold in (_by_period if by in PERIODS else _by_product)(days, by):
        long_reports.advance()
        group = groups.setdefault(key, empty)
        group.revenue += to_money(sold.revenue)
        group.costed_revenue += to_money(sold.costed_revenue)
        group.cost += to_money(sold.cost)
        group.written_off += to_money(sold.written_off)
    for group in groups.values():
        group.cost, group.written_off = round_amount(group.cost, currency), round_amount(group.written_off, currency)
    return groups


def _by_period(days: DayRange, by: str) -> Iterator[tuple[str, Margin, Sold]]:
    for number, sold in sum_with_write_offs(Dimension.TIME, days).items():
        name = clocks.day_of(to_time(number), days.timezone).strftime("%Y-%m-%d" if by == "day" else "%Y-%m")
        yield name, Margin(name), sold


def _by_product(days: DayRange, by: str) -> Iterator[tuple[str, Margin, Sold]]:
    with long_reports.step(0, 1 if by == "product" else 0.5):
        tally = sum_with_write_offs(Dimension.PRODUCT, days)
    if by == "product":
        for key, sold in tally.items():
            sku, name, *_ = sold.label
            yield key, Margin(name, sku), sold
        return
    names: dict[str, str | None] = {}
    for some in chunks.split(map(UUID, tally), PRODUCTS_AT_ONCE):
        names |= {key.hex: getattr(product, by) for key, product in products.find_many(some).items()}
        long_reports.advance(0.5 + 0.5 * len(names) / len(tally))
    known = suppliers.find_named({name for name in names.values() if name}) if by == "supplier" else {}
    for key, sold in tally.items():
        text = names.get(key)
        if supplier := known.get(text or ""):
            yield supplier.supplier_id.hex, Margin(supplier.name), sold
        else:
            yield (suppliers.identity_of if by == "supplier" else texts.identity_of)(text or ""), Margin(text), sold
