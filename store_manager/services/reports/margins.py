"""The margin of sales. An unknown cost never counts as zero."""

from __future__ import annotations

from collections import defaultdict
from dataclasses import dataclass, replace
from decimal import Decimal
from itertools import groupby
from operator import attrgetter, itemgetter
from typing import TYPE_CHECKING
from uuid import UUID

from store_manager import clocks
from store_manager.dao import chunks
from store_manager.dao import products as product_rows
from store_manager.money import ZERO, round_to_step
from store_manager.services.catalogue import suppliers
from store_manager.services.indexes import sales_totals
from store_manager.services.indexes.periods import DAY
from store_manager.services.indexes.sales_totals import Dimension, to_money, to_time
from store_manager.services.purchasing import transit
from store_manager.services.reports.cost_of_sales import Costed, CostOfSales, Groups
from store_manager.services.requests import long_reports
from store_manager.services.shop import shop
from store_manager.services.text import normalization

if TYPE_CHECKING:
    from collections.abc import Iterator
    from datetime import date

    from store_manager.services.reports.sales import DayRange

PERIODS = ("day", "month")
GROUPS = ("product", "category", "supplier", *PERIODS)

PRODUCTS_AT_ONCE = 100

MAX_DELIVERY_AGE = 400 * DAY
"""How long before a period a delivery still tells the supplier of its sales. It covers goods that come once a year."""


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
    assumed_revenue: Decimal = ZERO
    """The part of the revenue that counts here only because of the product's present category or supplier."""

    @property
    def margin(self) -> Decimal:
        """What is left of the costed revenue."""
        return self.costed_revenue - self.cost

    @property
    def percent(self) -> Decimal | None:
        """The margin as a share of the costed revenue."""
        return round_to_step(100 * self.margin / self.costed_revenue, Decimal("0.1")) if self.costed_revenue else None


@long_reports.resumable
def sum_margins(days: DayRange, by: str) -> list[Margin]:
    """Return the margins by one of `GROUPS`: periods in their order, others with the highest margin first."""
    with long_reports.step(0, 0.8 if by == "supplier" else 1):
        groups = group_margins(days, by, CostOfSales())
    if by == "supplier":
        bought = transit.sum_purchases(days.location, *days.bounds)
        for supplier in map(suppliers.get, bought):
            groups.setdefault(supplier.supplier_id.hex, Margin(supplier.name)).purchases = bought[supplier.supplier_id]
        for group in groups.values():
            group.purchases = group.purchases or ZERO
    return sorted(groups.values(), key=lambda one: (0 if by in PERIODS else -one.margin, one.name or ""))


def group_margins(days: DayRange, by: str, costs: CostOfSales) -> dict[str, Margin]:
    """Return the margins by one of `GROUPS`, under keys that stay the same when a group is renamed."""
    groups = dict[str, Margin]()
    sums: Groups = defaultdict(Costed)
    list_sales = _by_period if by in PERIODS else _by_product if by == "product" else _by_origin
    for key, own, sold in list_sales(days, by, costs):
        long_reports.advance()
        if groups.setdefault(key, own) is not own:
            groups[key].assumed_revenue += own.assumed_revenue
        sums[key].add(sold)
    for key, group in groups.items():
        group.revenue = to_money(sums[key].revenue)
        group.costed_revenue = to_money(sums[key].costed_revenue)
        group.cost = costs.round(sums[key].cost)
        group.written_off = costs.round(sums[key].written_off)
    return groups


def _by_period(days: DayRange, by: str, costs: CostOfSales) -> Iterator[tuple[str, Margin, Costed]]:
    by_day: Groups = defaultdict(Costed)
    for number, sold in costs.sum_days(days, Dimension.TIME).items():
        by_day[clocks.day_of(to_time(number), days.timezone)].add(sold)
    for day, sold in by_day.items():
        name = day.strftime("%Y-%m-%d" if by == "day" else "%Y-%m")
        yield name, Margin(name), sold


def _by_product(days: DayRange, _by: str, costs: CostOfSales) -> Iterator[tuple[str, Margin, Costed]]:
    for key, sold in costs.sum_days(days, Dimension.PRODUCT).items():
        sku, name, *_ = sold.label
        yield key, Margin(name, sku), sold


def _by_origin(days: DayRange, by: str, costs: CostOfSales) -> Iterator[tuple[str, Margin, Costed]]:
    """Group by category or supplier. Sales that no delivery explains are grouped by the product as it is today."""
    with long_reports.step(0, 0.5):
        delivered, totals = (
            _split_by_delivery(days, costs) if by == "supplier" else ({}, costs.sum_days(days, Dimension.PRODUCT))
        )
    for supplier_id, sold in delivered.items():
        yield supplier_id.hex, Margin(suppliers.get(supplier_id).name), sold
    names: dict[str, str | None] = {}
    name_of = shop.current().category_of if by == "category" else attrgetter(by)
    for some in chunks.split(map(UUID, totals), PRODUCTS_AT_ONCE):
        names |= {key.hex: name_of(product) for key, product in product_rows.find_many(some).items()}
        long_reports.advance(0.5 + 0.5 * len(names) / len(totals))
    known = suppliers.find_named({name for name in names.values() if name}) if by == "supplier" else {}
    for key, sold in totals.items():
        text, assumed = names.get(key), to_money(sold.revenue)
        if supplier := known.get(text or ""):
            yield supplier.supplier_id.hex, Margin(supplier.name, assumed_revenue=assumed), sold
        else:
            normalized = (suppliers.normalize_name if by == "supplier" else normalization.normalize_code)(text or "")
            yield normalized, Margin(text, assumed_revenue=assumed), sold


def _split_by_delivery(days: DayRange, costs: CostOfSales) -> tuple[Groups, Groups]:
    """Return the sales by the supplier of each product's latest delivery, and by product those before any delivery.

    The period is cut at each day on which a product first came from another supplier than before.
    """
    changes = defaultdict["date", dict[str, UUID]](dict, {days.start: {}})
    since = max(days.bounds[0], sales_totals.EPOCH) - MAX_DELIVERY_AGE
    for product_id, deliveries in transit.list_deliveries(days.location, since).items():
        for supplier_id, run in groupby(deliveries, key=itemgetter(1)):
            if (day := clocks.day_of(next(run)[0], days.timezone)) <= days.end:
                changes[max(day, days.start)][product_id.hex] = supplier_id
    firsts, latest = sorted(changes), dict[str, UUID]()
    delivered: Groups = defaultdict(Costed)
    others: Groups = defaultdict(Costed)
    for number, (first, last) in enumerate(zip(firsts, [*(one - DAY for one in firsts[1:]), days.end], strict=True)):
        latest |= changes[first]
        with long_reports.step(number / len(firsts), (number + 1) / len(firsts)):
            for key, sold in costs.sum_days(replace(days, start=first, end=last), Dimension.PRODUCT).items():
                group = delivered[latest[key]] if key in latest else others[key]
                group.add(sold)
    return delivered, others
