"""Sell-through: what was there, what came, what was sold and what is left, by groups of products.

The units are those that have moved in the stocks, on the days of the main location. So a pack counts as units of its
base product, a customer's return lowers `sold`, and a delivery that was undone has never come.

    opening + received + transferred - sold - returned + adjusted = left
         10 +       40 +           0 -   30 -        5 +       -1 =   14     30 of 50 are 60 %
"""

from __future__ import annotations

import re
from bisect import bisect_left, bisect_right
from dataclasses import dataclass
from decimal import Decimal
from functools import partial
from operator import add
from typing import TYPE_CHECKING, NamedTuple

from store_manager.models.locations import ALL
from store_manager.money import round_to_step
from store_manager.services.reports.digest_entries import Kind
from store_manager.services.reports.groupings import Group, Grouping
from store_manager.services.reports.product_digests import Digest
from store_manager.services.requests import long_reports, paging
from store_manager.services.requests.page_cache import PageShare

if TYPE_CHECKING:
    from collections.abc import Callable, Iterable

    from store_manager.services.reports.digest_entries import Flow
    from store_manager.services.reports.groupings import Filter
    from store_manager.services.reports.sales import DayRange

_CURSOR = re.compile(r"[1-9]\d{0,8}")

_OPENING, _OFFERED = len(Kind), len(Kind) + 1
"""The places in a list of units that follow those of the kinds."""

_TOTAL = Group("", None)


@dataclass(slots=True)
class Row:
    """The units of those products of a group that are counted in the same `unit`."""

    group: Group
    unit: str | None
    units: list[int]
    """By `Kind`, negative if they have left. Then the opening units, and all that were offered for sale."""
    products: int = 1

    @property
    def opening(self) -> int:
        """The units at the start."""
        return self.units[_OPENING]

    @property
    def received(self) -> int:
        """The units of deliveries and of first counts."""
        return self.units[Kind.RECEIVED]

    @property
    def transferred(self) -> int:
        """The units that came by transfers, less those that left."""
        return self.units[Kind.TRANSFERRED]

    @property
    def sold(self) -> int:
        """The units that customers took, less those that they brought back."""
        return -self.units[Kind.SOLD]

    @property
    def returned(self) -> int:
        """The units that went back to suppliers."""
        return -self.units[Kind.RETURNED]

    @property
    def adjusted(self) -> int:
        """The units that were found, less those that were missed or written off."""
        return self.units[Kind.ADJUSTED]

    @property
    def left(self) -> int:
        """The units at the end."""
        return sum(self.units[:_OFFERED])

    @property
    def share(self) -> float:
        """Which part of the offered units was sold, from 0 to 1."""
        return max(self.sold, 0) / (self.units[_OFFERED] or 1)

    @property
    def percent(self) -> Decimal | None:
        """The `share` in percent; None if nothing was offered."""
        offered = self.units[_OFFERED]
        return round_to_step(Decimal(100 * max(self.sold, 0)) / offered, Decimal("0.1")) if offered else None

    def in_pieces(self, units: int) -> float:
        """Return units for a ranking, in which a kilogram counts like a piece."""
        return units / 1000 if self.unit else units


ORDERS: dict[str, Callable[[Row], float]] = {
    "sold": lambda row: -row.in_pieces(row.sold),
    "left": lambda row: -row.in_pieces(row.left),
    "received": lambda row: -row.in_pieces(row.received),
    "fastest": lambda row: -row.share,
    "slowest": lambda row: row.share,
    "name": lambda _: 0,
}
"""Equal rows follow by their names."""


class Report(NamedTuple):
    """Some rows of `count`, and the totals of all products by unit."""

    days: DayRange
    rows: list[Row]
    totals: list[Row]
    count_of_rows: int
    next: str | None = None


_shared = PageShare[Report]()


def find_page(days: DayRange, by: str, wanted: Filter, order: str, *, limit: int, cursor: str | None) -> Report:
    """Return a page of the groups that had units or movements on these days. Raises `ReportNotReady`."""
    start, subject = int(paging.decode_cursor(cursor, _CURSOR) or 0), (days, by, wanted, order)
    make = partial(_make_report, *subject)
    if not start:
        _shared.begin(subject)
    whole = _shared.get(subject, make) if start else make()  # most callers never ask for a second page
    end = start + limit
    following = paging.encode_cursor(str(end)) if end < whole.count_of_rows else None
    return whole._replace(rows=whole.rows[start:end], next=following)


@long_reports.resumable
def _make_report(days: DayRange, by: str, wanted: Filter, order: str) -> Report:
    digest = Digest(days.start)
    with long_reports.step(0, 0.2):
        labels = digest.read_labels()
    grouping = Grouping(by, wanted, labels.values())
    if wanted.groupings:
        labels = {key: label for key, label in labels.items() if grouping.matches(label)}
    with long_reports.step(0.2, 1):
        flows = digest.read_flows(labels if wanted.groupings else None)
    rows: dict[tuple[str, str | None], Row] = {}
    totals: dict[tuple[str, str | None], Row] = {}
    first, last = days.start.toordinal(), days.end.toordinal()
    for key, label in labels.items():
        if any(units := count_units(flows.get(key, ()), days.location, first, last)):
            _add(totals, _TOTAL, label.unit, units)
            for group in grouping.list_groups(key, label):
                _add(rows, group, label.unit, units)
    rank = ORDERS[order]
    ranked = sorted(rows.values(), key=lambda row: (rank(row), *_sort_by_name(row)))
    return Report(days, ranked, sorted(totals.values(), key=_sort_by_name), len(ranked))


def count_units(flows: Iterable[Flow], location: str, first: int, last: int) -> list[int]:
    """Return the `units` of a product's row at a location or in the chain, between the ordinals of two days.

    Offered are the units that were there or came, also by a count. Returns to the supplier and write-offs stay among
    them, because they did not sell. What a location has sent on does not.
    """
    units = [0] * (_OFFERED + 1)
    for place, kind, days, totals in flows:
        if location in (place, ALL) and (end := bisect_right(days, last)):
            start = bisect_left(days, first)
            before = totals[start - 1] if start else 0
            units[_OPENING] += before
            units[kind] += totals[end - 1] - before
    received, transferred, sold, _, adjusted, opening, _ = units
    offered = opening + received + max(adjusted, 0) + (0 if location == ALL else transferred)
    units[_OFFERED] = max(offered, -sold, 0)
    return units


def _add(rows: dict[tuple[str, str | None], Row], group: Group, unit: str | None, units: list[int]) -> None:
    if row := rows.get((group.key, unit)):
        row.units = list(map(add, row.units, units, strict=True))
        row.products += 1
    else:
        rows[group.key, unit] = Row(group, unit, units)


def _sort_by_name(row: Row) -> tuple[bool, str, str, str]:
    key, name, _ = row.group
    return name is None, (name or "").casefold(), key, row.unit or ""
