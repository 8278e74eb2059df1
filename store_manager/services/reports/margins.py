"""The margin of sales. An unknown cost never counts as zero."""

from __future__ import annotations

from collections import Counter, defaultdict
from dataclasses import dataclass, replace
from decimal import Decimal
from itertools import groupby
from operator import itemgetter
from typing import TYPE_CHECKING, NamedTuple
from uuid import UUID

from store_manager import clocks
from store_manager.errors import field_error
from store_manager.money import ZERO, round_to_step
from store_manager.services.catalogue import suppliers
from store_manager.services.indexes import sales_totals
from store_manager.services.indexes.periods import DAY
from store_manager.services.indexes.sales_totals import Dimension, to_money, to_time
from store_manager.services.purchasing import transit
from store_manager.services.reports.cost_of_sales import Costed, CostOfSales, Groups
from store_manager.services.reports.groupings import BY, PRODUCT, Filter, Group, Grouping, label_sales
from store_manager.services.reports.product_digests import Digest
from store_manager.services.requests import long_reports
from store_manager.services.shop.facets import SUPPLIER, key_of

if TYPE_CHECKING:
    from collections.abc import Iterator
    from datetime import date

    from store_manager.services.reports.sales import DayRange

PERIODS = ("day", "month")
GROUPS = (*BY, *PERIODS)

MAX_DELIVERY_AGE = 400 * DAY
"""How long before a period a delivery still tells the supplier of its sales. It covers goods that come once a year."""


@dataclass
class Margin:
    """The sales of one group. `costed_revenue` is the part of the revenue whose cost is known."""

    name: str | None
    sku: str | None = None
    product_id: UUID | None = None
    revenue: Decimal = ZERO
    costed_revenue: Decimal = ZERO
    cost: Decimal = ZERO
    written_off: Decimal = ZERO
    """The cost of the units that came back and did not go into the stock."""
    purchases: Decimal | None = None
    """What has arrived from a supplier and stayed."""
    assumed_revenue: Decimal = ZERO
    """The part of the revenue that counts here only because of the product's present names."""

    @property
    def margin(self) -> Decimal:
        """What is left of the costed revenue."""
        return self.costed_revenue - self.cost

    @property
    def percent(self) -> Decimal | None:
        """The margin as a share of the costed revenue."""
        return round_to_step(100 * self.margin / self.costed_revenue, Decimal("0.1")) if self.costed_revenue else None


class Margins(NamedTuple):
    """The margins of some groups, and that of all their sales. A product with several tags counts once in it."""

    groups: dict[str, Margin]
    total: Margin


class _Sales(NamedTuple):
    """Sales and the groups in which they count. `is_assumed` if that follows from the product as it is today."""

    groups: list[Group]
    sold: Costed
    is_assumed: bool = False


@long_reports.resumable
def sum_margins(days: DayRange, by: str, wanted: Filter = Filter()) -> Margins:  # noqa: B008 - it is immutable
    """Return the margins by one of `GROUPS`: periods in their order, others with the highest margin first.

    Raises `RequestInvalid` for periods with a filter.
    """
    if by in PERIODS and wanted.groupings:
        raise field_error("by", f"must not be {by} together with `{min(wanted.groupings)}`")
    has_purchases = by == SUPPLIER.name and not wanted.groupings
    with long_reports.step(0, 0.8 if has_purchases else 1):
        groups, total = group_margins(days, by, CostOfSales(), wanted)
    if has_purchases:
        bought = transit.sum_purchases(days.location, *days.bounds)
        for supplier in map(suppliers.get, bought):
            groups.setdefault(key_of(supplier.name), Margin(supplier.name)).purchases = bought[supplier.supplier_id]
        for group in groups.values():
            group.purchases = group.purchases or ZERO
        total.purchases = sum(bought.values(), ZERO)
    ranked = sorted(groups, key=lambda key: (0 if by in PERIODS else -groups[key].margin, groups[key].name or ""))
    return Margins({key: groups[key] for key in ranked}, total)


def group_margins(days: DayRange, by: str, costs: CostOfSales, wanted: Filter = Filter()) -> Margins:  # noqa: B008
    """Return the margins by one of `GROUPS`, under keys that are the same for all days."""
    named: dict[str, Group] = {}
    sums: Groups = defaultdict(Costed)
    assumed = Counter[str | None]()
    sales = _by_period(days, by, costs) if by in PERIODS else _by_product(days, by, costs, wanted)
    for groups, sold, is_assumed in sales:
        long_reports.advance()
        for group in groups:
            named.setdefault(group.key, group)
        for key in (None, *(group.key for group in groups)):
            sums[key].add(sold)
            assumed[key] += sold.revenue if is_assumed else 0

    def describe(key: str | None, group: Group) -> Margin:
        return Margin(
            group.name,
            group.sku,
            product_id=UUID(group.key) if group.product_id else None,
            revenue=to_money(sums[key].revenue),
            costed_revenue=to_money(sums[key].costed_revenue),
            cost=costs.round(sums[key].cost),
            written_off=costs.round(sums[key].written_off),
            assumed_revenue=to_money(assumed[key]),
        )

    return Margins({key: describe(key, group) for key, group in named.items()}, describe(None, Group("", None)))


def _by_period(days: DayRange, by: str, costs: CostOfSales) -> Iterator[_Sales]:
    by_day: Groups = defaultdict(Costed)
    for number, sold in costs.sum_days(days, Dimension.TIME).items():
        by_day[clocks.day_of(to_time(number), days.timezone)].add(sold)
    for day, sold in by_day.items():
        name = day.strftime("%Y-%m-%d" if by == "day" else "%Y-%m")
        yield _Sales([Group(name, name)], sold)


def _by_product(days: DayRange, by: str, costs: CostOfSales, wanted: Filter) -> Iterator[_Sales]:
    """Group and filter by the products as they are today, but by the supplier of a delivery where there is one."""
    with long_reports.step(0, 0.8):
        if SUPPLIER.name in {by, *wanted.groupings}:
            totals = _split_by_delivery(days, costs)
        else:
            totals = {(key, None): sold for key, sold in costs.sum_days(days, Dimension.PRODUCT).items()}
    with long_reports.step(0.8, 1):
        present = Digest().read_labels({key for key, _ in totals}) if by != PRODUCT or wanted.groupings else {}
    delivering = {key: suppliers.get(key).name for key in {supplier_id for _, supplier_id in totals} if key}
    labels = {}
    for (key, supplier_id), sold in totals.items():
        label = label_sales(sold.label, present.get(key))
        labels[key, supplier_id] = label._replace(supplier=delivering[supplier_id]) if supplier_id else label
    grouping = Grouping(by, wanted, labels.values())
    for (key, supplier_id), label in labels.items():
        if grouping.matches(label):
            is_certain = by == PRODUCT or (by == SUPPLIER.name and supplier_id is not None)
            yield _Sales(grouping.list_groups(key, label), totals[key, supplier_id], not is_certain)


def _split_by_delivery(days: DayRange, costs: CostOfSales) -> dict[tuple[str, UUID | None], Costed]:
    """Return the sales by product and by the supplier of its latest delivery, which is None before any delivery.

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
    for number, (first, last) in enumerate(zip(firsts, [*(one - DAY for one in firsts[1:]), days.end], strict=True)):
        latest |= changes[first]
        with long_reports.step(number / len(firsts), (number + 1) / len(firsts)):
            for key, sold in costs.sum_days(replace(days, start=first, end=last), Dimension.PRODUCT).items():
                part = delivered[key, latest.get(key)]
                part.add(sold)
                part.label = sold.label
    return delivered
