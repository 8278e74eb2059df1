"""What sold goods have cost, for every report outside the stock's books: `CostOfSales._add_lines`.

| A line | Its cost |
|---|---|
| tracked, and its product has a cost | its units times the product's cost on the day of the order |
| untracked, imported, or its product has no cost | the line's own; without one it is unknown, and never zero |

Days are those of the main location. Returned units that were not restocked are written off at the same cost.
"""

from __future__ import annotations

from bisect import bisect_left, bisect_right
from collections import defaultdict
from dataclasses import dataclass
from functools import cache
from operator import itemgetter
from typing import TYPE_CHECKING, Any
from uuid import UUID

from store_manager.database import context
from store_manager.money import decimal_places
from store_manager.services.indexes import sales_sums, sold_lines
from store_manager.services.indexes.periods import DAY
from store_manager.services.indexes.sales_sums import Reading, Span, Subject
from store_manager.services.indexes.sales_totals import MONEY_PLACES, Dimension, to_money, to_time
from store_manager.services.reports import costed_spans
from store_manager.services.reports.costed_spans import CostedSpan
from store_manager.services.reports.paid_sales import PaidReading
from store_manager.services.requests import long_reports
from store_manager.services.valuation import packing, valuations
from store_manager.services.valuation.bases import Basis
from store_manager.services.valuation.rules import FINE, to_cents

if TYPE_CHECKING:
    from collections.abc import Iterable, Mapping
    from datetime import date
    from decimal import Decimal

    from store_manager.services.indexes.sales_totals import Totals
    from store_manager.services.reports.sales import DayRange
    from store_manager.services.valuation.rules import Costs

PRODUCTS_AT_ONCE = 200


@dataclass(slots=True)
class Costed:
    """Some sales with their cost. Revenues are in 1/10,000, and costs in `FINE` parts of the minor unit."""

    revenue: int = 0
    costed_revenue: int = 0
    """The part of the revenue whose cost is known."""
    cost: int = 0
    written_off: int = 0
    """The cost of returned units that did not go back into the stock."""
    lines: int = 0
    costed_lines: int = 0
    label: Any = None
    """The latest SKU, name and any unit of a product."""

    def add(self, other: Costed, sign: int = 1) -> None:
        """Add other sales, or take them off with a `sign` of -1."""
        self.revenue += sign * other.revenue
        self.costed_revenue += sign * other.costed_revenue
        self.cost += sign * other.cost
        self.written_off += sign * other.written_off
        self.lines += sign * other.lines
        self.costed_lines += sign * other.costed_lines


type Groups = defaultdict[Any, Costed]
"""Sales by the keys of the dimension `PRODUCT`, `TIME` or `CLERK`."""


class CostOfSales:
    """Gives sold lines their costs. It reads each product's costs once, so use it for one report only."""

    def __init__(self) -> None:
        self._basis = basis = Basis.of()
        self._packed_costs: dict[str, str] = {}
        self._unpack_costs = cache(packing.unpack_costs)
        self._day_of = cache(lambda quarter_hour: basis.day_of(to_time(quarter_hour)))
        self._fine_per_amount: int = FINE * 10 ** decimal_places(basis.currency) // 10**MONEY_PLACES

    def sum_days(self, days: DayRange, by: Dimension, reading: PaidReading | None = None) -> Groups:
        """Return the paid sales of some days, of which the caller may have a `reading`. Raises `ReportNotReady`."""
        groups: Groups = defaultdict(Costed)
        reading = reading or PaidReading(*days.bounds)
        subject = Subject(days.location, Dimension.LINES)
        for span in reading.list_spans(days.timezone):
            _add_groups(groups, self._sum_span(reading, subject, span, by))
        self._add_lines(groups, reading.find_last_minutes(subject), by)
        for key, unpaid in self.sum_lines(reading.find_unpaid(subject), by).items():
            groups[key].add(unpaid, sign=-1)
            if groups[key].lines <= 0:
                del groups[key]
        return groups

    def sum_lines(self, lines: Totals, by: Dimension) -> Groups:
        """Return the sales of these totals of the dimension `LINES`. Raises `ReportNotReady`."""
        groups: Groups = defaultdict(Costed)
        self._add_lines(groups, lines, by)
        return groups

    def _add_lines(self, groups: Groups, lines: Totals, by: Dimension) -> None:
        """Add each line with its cost to its group."""
        self._read_costs(_list_tracked(lines))
        day_of = self._day_of
        is_by_product = by is Dimension.PRODUCT
        is_by_time = by is Dimension.TIME
        for number, (product, sold) in enumerate(lines.items()):
            costs = self._find_costs(product) if product in self._packed_costs else None
            for quarter_hour, clerk, units, revenue, written_off, is_tracked, own_cost, own_off in sold_lines.read(
                sold.lines
            ):
                cost = costs.on(day_of(quarter_hour)) if costs and is_tracked else None
                is_known = cost is not None or own_cost is not None
                if not (is_known or units or revenue):  # all came back, and what was written off is unknown
                    continue
                group = groups[product if is_by_product else quarter_hour if is_by_time else clerk]
                group.lines += 1
                group.revenue += int(revenue)
                if cost is not None:
                    group.cost += units * cost
                    group.written_off += written_off * cost
                elif own_cost is not None:
                    group.cost += int(own_cost) * self._fine_per_amount
                    group.written_off += int(own_off) * self._fine_per_amount
                if is_known:
                    group.costed_revenue += int(revenue)
                    group.costed_lines += 1
            if is_by_product and product in groups:
                groups[product].label = sold.label
            if number % PRODUCTS_AT_ONCE == 0:
                long_reports.advance()

    def _sum_span(self, reading: Reading, subject: Subject, span: Span, by: Dimension) -> Mapping[Any, Costed]:
        """Return the sales of a span: as they were remembered, if that is still right, or else from their lines."""
        key = (subject, span, by, self._basis)
        first = self._basis.day_of(span.periods[0].start)
        last = self._basis.day_of(span.periods[-1].end)
        kept = costed_spans.find(key)
        if kept and self._has_same_costs(kept, first, last):
            return kept.groups
        lines = reading.read_whole(subject, list(span.periods))
        groups = self.sum_lines(lines.totals, by)
        if lines.is_final and context.current().read_level in sales_sums.SAFE_LEVELS:
            hashes = {product: self._hash_costs(product, first, last) for product in _list_tracked(lines.totals)}
            costed_spans.keep(key, CostedSpan(dict(groups), hashes))
        return groups

    def _has_same_costs(self, kept: CostedSpan, first: date, last: date) -> bool:
        self._read_costs(kept.cost_hashes)
        for product, (of_all_days, of_span) in kept.cost_hashes.items():
            if hash(self._packed_costs[product]) != of_all_days:
                hashes = self._hash_costs(product, first, last)
                if hashes[1] != of_span:
                    return False
                kept.cost_hashes[product] = hashes  # so that the next report need not unpack them
        return True

    def _hash_costs(self, product: str, first: date, last: date) -> tuple[int, int]:
        """Return the hash of a product's costs of all days, and that of those from `first` to `last`."""
        costs = self._find_costs(product)
        start = bisect_left(costs.changes, first, key=itemgetter(0))
        end = bisect_right(costs.changes, last, key=itemgetter(0))
        return hash(self._packed_costs[product]), hash((costs.after(first - DAY), *costs.changes[start:end]))

    def _read_costs(self, products: Iterable[str]) -> None:
        if unread := [UUID(product) for product in products if product not in self._packed_costs]:
            rows = valuations.find(unread, self._basis, "costs")
            self._packed_costs |= {product_id.hex: row.costs for product_id, row in rows.items()}

    def _find_costs(self, product: str) -> Costs:
        return self._unpack_costs(self._packed_costs[product])

    def round(self, fine: int) -> Decimal:
        """Return a total of costs in the currency."""
        return self._basis.to_money(to_cents(fine))

    def round_finely(self, fine: int) -> Decimal:
        """Return a cost with four decimal places."""
        return to_money(to_cents(fine * FINE // self._fine_per_amount))

    def find_margin(self, sales: Costed) -> Decimal:
        """Return what is left of the costed revenue."""
        return to_money(sales.costed_revenue) - self.round(sales.cost)


def _list_tracked(lines: Totals) -> list[str]:
    return [product for product, sold in lines.items() if sold_lines.has_tracked(sold.lines)]


def _add_groups(groups: Groups, later: Mapping[Any, Costed]) -> None:
    for key, sales in later.items():
        group = groups[key]
        group.add(sales)
        group.label = sales.label
    long_reports.advance()


def total(parts: Iterable[Costed]) -> Costed:
    """Return the sum of these sales."""
    whole = Costed()
    for sales in parts:
        whole.add(sales)
    return whole
