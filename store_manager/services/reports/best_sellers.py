"""The products, or their groups, with the most units sold."""

from __future__ import annotations

from dataclasses import dataclass
from heapq import nsmallest
from typing import TYPE_CHECKING
from uuid import UUID

from store_manager.services.indexes.sales_totals import Dimension, Sold, to_money
from store_manager.services.reports import sales
from store_manager.services.reports.groupings import PRODUCT, Filter, Grouping, label_sales
from store_manager.services.reports.product_digests import Digest
from store_manager.services.requests import long_reports

if TYPE_CHECKING:
    from decimal import Decimal

    from store_manager.services.reports.groupings import Group


@dataclass(frozen=True)
class BestSeller:
    """A product or a group, with the units sold and the revenue. A product has the SKU and name of its latest order."""

    product_id: UUID | None
    sku: str | None
    name: str | None
    quantity: int
    revenue: Decimal
    unit: str | None = None


@long_reports.resumable
def find(days: sales.DayRange, by: str = PRODUCT, wanted: Filter = Filter(), *, limit: int) -> list[BestSeller]:  # noqa: B008
    """Return the best sellers. Weighed or measured goods rank by their number of orders. Raises `ReportNotReady`."""
    totals = sales.sum_sales(Dimension.PRODUCT, days)
    present = Digest().read_labels(totals) if by != PRODUCT or wanted.groupings else {}
    labels = {key: label_sales(sold.label, present.get(key)) for key, sold in totals.items()}
    grouping = Grouping(by, wanted, labels.values())
    sums: dict[tuple[str, str | None], tuple[Group, Sold]] = {}
    for key, label in labels.items():
        for group in grouping.list_groups(key, label) if grouping.matches(label) else ():
            sums.setdefault((group.key, label.unit), (group, Sold(0, 0, 0)))[1].add(totals[key])

    def rank(place: tuple[str, str | None]) -> tuple[int, str, str]:
        group, sold = sums[place]
        return -(sold.orders if place[1] else sold.units), group.sku or "", group.name or ""

    found = []
    for key, unit in nsmallest(limit, sums, key=rank):
        group, sold = sums[key, unit]
        product_id = UUID(key) if group.product_id else None
        found.append(BestSeller(product_id, group.sku, group.name, sold.units, to_money(sold.revenue), unit))
    return found
