"""Sums of what was sold, so that a report on any range reads some dozen rows and the orders of the last minutes.

The sums of a quarter-hour are made of its orders, those of a day of its quarter-hours, those of a month of its days:
by the first report that needs them, or in the background. They are kept, and stay right, by four rules:

1. An order is listed before it can become a sale. So a process that makes a sum finds every order that may still
   become one, or is about to stop being one: it is not settled, and then the sum is not kept.
2. A period is *closed* `CLOSED_AFTER` its end. Only the sums of closed periods are kept.
3. `note_change` is called after an order is listed and before it is confirmed, and after it has ended or is refunded
   and before it is settled, which recovery does if the call cannot. If the period may be closed, the time is noted.
4. A sum is valid if its orders were read after the last noted change.

Each location has its own sums, and so has `ALL`, the whole chain. A report on one location reads no sum of another.
Only the orders are read together, because their listing and the notes of changes name no location.

No rule depends on how long a request or a late write takes. `MAX_CLOCK_SKEW` is how much the clocks of the servers may
differ.
"""

from __future__ import annotations

import random
import time
from collections import defaultdict
from contextlib import suppress
from dataclasses import dataclass, field, replace
from datetime import UTC, datetime, timedelta
from functools import cached_property, partial
from itertools import groupby
from typing import TYPE_CHECKING, NamedTuple

from cassandra import ConsistencyLevel

from store_manager import clocks
from store_manager.dao import chunks
from store_manager.dao import sales_sums as sum_rows
from store_manager.dao.sales_sums import MAX_DAYS, NO_LIMIT, NewSum, NoteKey, SumKey
from store_manager.database import context
from store_manager.errors import DatabaseUnavailable, OutcomeUnknown
from store_manager.models.locations import ALL, MAIN
from store_manager.models.orders import SALE_STATUSES
from store_manager.services.indexes import lifetimes, periods, sales_totals, sold_lines
from store_manager.services.indexes.periods import DAY, Length, Period
from store_manager.services.indexes.sales_totals import EPOCH, Dimension, Sold
from store_manager.services.requests import long_reports
from store_manager.services.system import leases
from store_manager.utils import parallel

if TYPE_CHECKING:
    from collections.abc import Iterable, Iterator, Mapping, Sequence
    from datetime import date, tzinfo
    from uuid import UUID

    from store_manager.models.orders import Order
    from store_manager.models.sales import LocationSum
    from store_manager.services.indexes.sales_totals import Totals

CLOSED_AFTER = timedelta(minutes=1)
"""Nearly every order is placed within this time; one that takes longer costs a statement more."""

MAX_CLOCK_SKEW = timedelta(seconds=5)

PARALLEL_READS = 4

DAYS_AT_ONCE = 8
"""The quarter-hours of how many missing days are in memory together."""

ORDERS_AT_ONCE = 500
"""About how many orders are read before their sums are kept."""

MAX_LISTED = 2_000
"""With this many orders, a range is listed again day by day, and a day by quarter-hours."""

SAFE_LEVELS = (None, ConsistencyLevel.LOCAL_QUORUM, ConsistencyLevel.QUORUM, ConsistencyLevel.ALL)
"""The read levels at which no acknowledged change is missed; None is the configured one."""


def note_change(placed_at: datetime) -> None:
    """Have the sums made again that contain this time (naive UTC), if they may have been made already."""
    now = clocks.now()
    containing = periods.containing(placed_at)
    if now > containing[-1].end + CLOSED_AFTER:
        keys = [NoteKey(one.length, one.span, one.start) for one in containing]
        sum_rows.note_change(keys, changed_at=now + MAX_CLOCK_SKEW)


def find(dimension: Dimension, start: datetime, end: datetime, location: str = ALL, timezone: tzinfo = UTC) -> Totals:
    """Return what one location or the whole chain sold. Takes what `Reading` and its `find` take."""
    return Reading(start, end).find(Subject(location, dimension), timezone)


def store(period: Period, dimension: Dimension, sold: dict[str, Totals], *, summed_at: datetime) -> None:
    """Store what each location sold in a period, and their total."""
    sum_rows.keep(_list_rows(period, dimension, _with_total(sold)), summed_at=summed_at)


class Subject(NamedTuple):
    """Whose sales are summed, those of a location or of `ALL`, and by what."""

    location: str
    dimension: Dimension

    def place_of(self, period: Period) -> SumKey:
        """Return where the sum of a period is stored."""
        span = period.span.replace(month=1) if period.length is Length.MONTH else period.span
        return SumKey(self.location, period.length, span, self.dimension, period.start, period.end)


@dataclass
class Sum:
    """The sales of a period; `is_final` is false while it must not be kept: an order is not settled, or just was.

    A stored sum has `parts` instead of `totals`.
    """

    totals: Totals = field(default_factory=dict)
    is_final: bool = True
    parts: Sequence[str] = ()

    def add(self, later: Sum) -> None:
        """Add the sales of a later period."""
        sales_totals.add(self.totals, later.totals)
        for part in later.parts:
            sales_totals.add_part(self.totals, part)
            long_reports.advance()
        self.is_final &= later.is_final


@dataclass
class _Sales:
    """What the orders of a period sold, by each dimension at each location."""

    sold: dict[Dimension, dict[str, Totals]] = field(default_factory=lambda: {one: {ALL: {}} for one in Dimension})
    is_final: bool = True

    def count(self, order: Order, placed_at: datetime) -> None:
        self.is_final &= bool(order.head.settled)
        sold = sales_totals.total_order(order, placed_at) if order.head.status in SALE_STATUSES else {}
        if lifetime := lifetimes.find(order, placed_at):
            sold[Dimension.LIFETIMES] = {order.head.order_id.hex: Sold(0, 0, 0, lifetime.to_label())}
        for dimension, totals in sold.items():
            for location in (order.terms.location or MAIN, ALL) if totals else ():
                sales_totals.add(self.sold[dimension].setdefault(location, {}), totals)

    def add(self, later: _Sales) -> None:
        self.is_final &= later.is_final
        for dimension, by_location in later.sold.items():
            for location, totals in by_location.items():
                sales_totals.add(self.sold[dimension].setdefault(location, {}), totals)

    def sum_of(self, subject: Subject) -> Sum:
        return Sum(self.sold[subject.dimension].get(subject.location, {}), self.is_final)


class Span(NamedTuple):
    """Closed periods in a row. A final sum of them stays right as long as the other fields stay the same."""

    periods: tuple[Period, ...]
    days_with_orders: frozenset[date]
    changed_at: datetime


class _Portion(NamedTuple):
    """Some quarter-hours, and when each of their orders was placed."""

    quarter_hours: list[Period]
    placed_at: dict[UUID, datetime]


class Reading:
    """Reads the sums from `start` until before `end`, and makes those that are missing or not valid.

    `now` is when the reading began, and `days` are the days (UTC) that had orders then. A reading `in_background`
    sleeps as long as it works. It skips the quarter-hours that other processes are summing, and notes them in `left`.
    What locations share is read only once.
    """

    def __init__(self, start: datetime, end: datetime, *, in_background: bool = False) -> None:
        self.start, self.end, self.in_background = start, end, in_background
        self.now = clocks.now()
        self.closed = _closed_at(self.now)
        self.days = sum_rows.find_days(start.date(), end.date())
        self.left: set[Period] = set()
        self._changed_days = _find_changed_days(self.days)
        self._changed_quarter_hours: dict[date, dict[datetime, datetime]] = {}
        self._sellers: dict[tuple[Dimension, Period], set[str] | None] = {}
        """The locations that sold in a quarter-hour; None if it has no valid sum."""
        self._not_kept: dict[Period, _Sales] = {}

    def find(self, subject: Subject, timezone: tzinfo) -> Totals:
        """Return what was sold in the range (naive UTC, whole quarter-hours), with the months of this time zone."""
        whole = self.read_whole(subject, self._cut(timezone))
        whole.add(Sum(self.find_last_minutes(subject)))
        return whole.totals

    def list_spans(self, timezone: tzinfo) -> list[Span]:
        """Return the closed periods of the range in spans: each month, the days before and after them, and today."""
        today = _midnight(self.closed.date())
        spans = []
        for _, some in groupby(self._cut(timezone), key=lambda period: (period.until, period.start >= today)):
            in_span = tuple(some)
            days = {day for period in in_span for day in period.list_days()}
            changed_at = max(self._changed_days.get(day, EPOCH) for day in days)
            spans.append(Span(in_span, frozenset(days & self.days), changed_at))
        return spans

    def find_last_minutes(self, subject: Subject) -> Totals:
        """Return what was sold in the range after its closed periods."""
        whole = Sum()
        for sales in self._last_minutes:
            whole.add(sales.sum_of(subject))
        return whole.totals

    @cached_property
    def last_orders(self) -> list[tuple[Order, datetime]]:
        """The orders that were placed in the range after its closed periods, each with its time."""
        return _read_orders(dict(self.list_orders(max(self.start, self.closed), self.end)))

    @cached_property
    def _last_minutes(self) -> list[_Sales]:
        return list(_sum_orders(self.last_orders).values())

    def _cut(self, timezone: tzinfo) -> list[Period]:
        """Return the closed periods of the range, without the months before the first order and after the last."""
        if not self.days:
            return []
        start = max(self.start, periods.month_of(_midnight(min(self.days)), timezone).start)
        end = min(self.end, periods.month_of(_midnight(max(self.days)) + DAY, timezone).end)
        return periods.cut(start, min(end, self.closed), timezone)

    def read_whole(self, subject: Subject, wanted: list[Period]) -> Sum:
        """Return the sum of all these periods, which are in their order."""
        whole = Sum()
        for period, one in self._read(subject, wanted):
            whole.add(one)
            self._advance(period)
        return whole

    def read_stored(self, subject: Subject, wanted: list[Period]) -> Iterator[tuple[Period, list[str]]]:
        """Yield those of these periods, which are of one length, that have a valid sum, each with its parts."""
        for period, row in self._find_valid(subject, wanted).items():
            if parts := sum_rows.read_parts(subject.place_of(period), row):
                yield period, parts

    def make_missing(self, subject: Subject, wanted: list[Period]) -> None:
        """Make those sums of these periods that are missing or not valid, without adding up the others."""
        for these in self._group(wanted):
            valid = self._find_valid(subject, these, with_totals=False)
            for _ in self._make(subject, [period for period in these if period not in valid]):
                pass

    def find_sellers(self, dimension: Dimension, quarter_hours: list[Period]) -> dict[Period, set[str] | None]:
        """Return the locations that have a sum of each quarter-hour; None where nothing valid says so."""
        if unknown := [period for period in quarter_hours if (dimension, period) not in self._sellers]:
            valid = self._find_valid(Subject(ALL, dimension), unknown, with_totals=False)
            self._sellers |= {(dimension, one): valid[one].locations if one in valid else None for one in unknown}
        return {period: self._sellers[dimension, period] for period in quarter_hours}

    def list_orders(self, start: datetime, end: datetime, limit: int = NO_LIMIT) -> list[tuple[UUID, datetime]]:
        """Return the orders that were placed from `start` until before `end`, each with its time.

        Some may be missing if it returns `limit` or more.
        """
        days = sorted(day for day in self.days if start.date() <= day <= end.date())
        reads = [partial(sum_rows.list_orders, some, start, end, limit) for some in chunks.split(days, MAX_DAYS)]
        return [order for found in (parallel.run(*reads) if reads else ()) for order in found]

    def list_portions(self, wanted: list[Period], *, with_empty: bool = False) -> Iterator[_Portion]:
        """Yield the orders of these quarter-hours, in portions that share no quarter-hour.

        Quarter-hours without orders are yielded `with_empty`, and on a busy day: without a stored sum for the night,
        each report would list all orders between two nights.
        """
        limit = MAX_LISTED if len(wanted) > 1 else NO_LIMIT
        listed = self.list_orders(wanted[0].start, wanted[-1].end, limit)
        if len(listed) >= limit:
            days = [list(some) for _, some in groupby(wanted, key=lambda period: period.span)]
            for some in days if len(days) > 1 else [[period] for period in wanted]:
                yield from self.list_portions(some, with_empty=with_empty or len(days) == 1)
            return
        by_period: dict[Period, dict[UUID, datetime]] = {period: {} for period in wanted}
        for key, at in listed:
            by_period.get(periods.containing(at)[-1], {})[key] = at
        portion = _Portion([], {})
        for period, placed_at in by_period.items():
            if placed_at or with_empty:
                portion.quarter_hours.append(period)
                portion.placed_at.update(placed_at)
            if len(portion.placed_at) >= ORDERS_AT_ONCE:
                yield portion
                portion = _Portion([], {})
        if portion.quarter_hours:
            yield portion

    def is_valid(self, row: LocationSum, period: Period) -> bool:
        """Tell whether a stored sum was made after the last change of its period."""
        return row.summed_at > self._changed_at(period)

    def _advance(self, period: Period) -> None:
        """Note that a report has come to the end of this period."""
        first, last = self._first_and_last_day
        long_reports.advance((period.end - first) / (last + DAY - first))

    @cached_property
    def _first_and_last_day(self) -> tuple[datetime, datetime]:
        return _midnight(min(self.days, default=EPOCH)), _midnight(max(self.days, default=EPOCH))

    def _group(self, wanted: list[Period]) -> list[list[Period]]:
        """Return those of these periods that may have orders, in groups that one statement reads."""

        def group_of(period: Period) -> tuple[Length, object]:
            return period.length, period.start.year if period.length is Length.MONTH else period.month

        with_orders = (period for period in wanted if not self.days.isdisjoint(period.list_days()))
        return [list(some) for _, some in groupby(with_orders, key=group_of)]

    def _changed_at(self, period: Period) -> datetime:
        """Return when a period last changed. A month changes with each day that it touches."""
        changed_at = max(self._changed_days.get(day, EPOCH) for day in period.list_days())
        if period.length is not Length.QUARTER_HOUR or changed_at == EPOCH:
            return changed_at
        if period.span not in self._changed_quarter_hours:
            self._changed_quarter_hours[period.span] = sum_rows.find_changes(period.length, [period.span])
        return self._changed_quarter_hours[period.span].get(period.start, EPOCH)

    def _has_just_changed(self, period: Period) -> bool:
        """Tell whether a sum of this reading would not be valid, so that it is not worth keeping."""
        return self._changed_at(period) >= self.now

    def _find_valid(
        self, subject: Subject, wanted: list[Period], *, with_totals: bool = True
    ) -> dict[Period, LocationSum]:
        """Return the rows of the valid sums of these periods, which are of one length."""
        by_key = {subject.place_of(period): period for period in wanted}
        stored = sum_rows.find(list(by_key), with_totals=with_totals) if by_key else {}
        return {by_key[at]: row for at, row in stored.items() if self.is_valid(row, by_key[at])}

    def _read(self, subject: Subject, wanted: list[Period]) -> Iterator[tuple[Period, Sum]]:
        """Yield each of these periods that may have orders with its sum, in their order."""
        together = self._group(wanted)
        for first in range(0, len(together), PARALLEL_READS):
            some = together[first : first + PARALLEL_READS]
            reads = [partial(self._find_valid, subject, these) for these in some]
            for these, valid in zip(some, parallel.run(*reads), strict=True):
                made = self._make(subject, [period for period in these if period not in valid])
                for period in these:
                    if period not in valid:
                        yield next(made)
                    elif parts := sum_rows.read_parts(subject.place_of(period), valid[period]):
                        yield period, Sum(parts=parts, is_final=not self._has_just_changed(period))
                    else:
                        yield from self._make(subject, [period])

    def _make(self, subject: Subject, missing: list[Period]) -> Iterator[tuple[Period, Sum]]:
        """Yield these periods, which are of one group, in their order. Each sum is kept before it is yielded."""
        if missing and missing[0].length is Length.QUARTER_HOUR:
            made = self._make_quarter_hours(subject, missing)
            yield from ((period, made.get(period) or Sum()) for period in missing)
            return
        at_once = DAYS_AT_ONCE if missing and missing[0].length is Length.DAY else 1
        for first in range(0, len(missing), at_once):
            some = missing[first : first + at_once]
            made = {period: Sum() for period in some}
            whole_of = {part: period for period in made for part in period.split()}
            for part, one in self._read(subject, list(whole_of)):
                made[whole_of[part]].add(one)
                self._advance(part)
            for period, one in made.items():
                one.is_final &= not self._has_just_changed(period)
            final = {period: one.totals for period, one in made.items() if one.is_final}
            self._keep(
                NewSum(subject.place_of(period), sales_totals.encode(totals)) for period, totals in final.items()
            )
            yield from made.items()

    def _make_quarter_hours(self, subject: Subject, missing: list[Period]) -> dict[Period, Sum]:
        """Return the sums of those quarter-hours that have sales, and keep them for all locations and dimensions."""
        made = {period: self._not_kept[period].sum_of(subject) for period in missing if period in self._not_kept}
        missing = [period for period in missing if period not in made]
        if subject.location != ALL:
            sellers = self.find_sellers(subject.dimension, missing)
            missing = [period for period, codes in sellers.items() if not codes or subject.location in codes]
        for portion in self.list_portions(missing) if missing else ():
            is_shared = self.in_background and portion.placed_at
            found = self._share(subject, portion) if is_shared else self._sum(portion)
            made |= {period: sales.sum_of(subject) for period, sales in found.items()}
            self._advance(portion.quarter_hours[-1])
        return made

    def _sum(self, portion: _Portion) -> dict[Period, _Sales]:
        found = {period: _Sales() for period in portion.quarter_hours} | _sum_orders(_read_orders(portion.placed_at))
        rows: list[NewSum] = []
        for period, sales in found.items():
            sales.is_final &= not self._has_just_changed(period)
            if not sales.is_final:
                self._not_kept[period] = sales
                continue
            for dimension, sold in sales.sold.items():
                rows += _list_rows(period, dimension, sold)
                self._sellers[dimension, period] = set(sold)
        self._keep(rows)
        return found

    def _share(self, subject: Subject, portion: _Portion) -> dict[Period, _Sales]:
        """Sum a portion and rest, unless another process is summing it or just has. Then its sums are not final."""
        began_s, first = time.monotonic(), portion.quarter_hours[0]
        with leases.hold(f"sales sums {first.start.isoformat()}") as is_mine:
            if not is_mine or self._is_summed(subject, first):
                self.left.update(portion.quarter_hours)
                return {period: _Sales(is_final=False) for period in portion.quarter_hours}
            made = self._sum(portion)
        time.sleep(time.monotonic() - began_s)
        return made

    def _is_summed(self, subject: Subject, quarter_hour: Period) -> bool:
        """Look again whether a quarter-hour has a valid sum, or needs none."""
        self._sellers.pop((subject.dimension, quarter_hour), None)
        codes = self.find_sellers(subject.dimension, [quarter_hour])[quarter_hour]
        return bool(codes and subject.location not in codes) or bool(self._find_valid(subject, [quarter_hour]))

    def _keep(self, sums: Iterable[NewSum]) -> None:
        """Store these sums, if the database responds and their orders were read at a safe level."""
        if context.current().read_level in SAFE_LEVELS:
            with suppress(DatabaseUnavailable, OutcomeUnknown):
                sum_rows.keep(sums, summed_at=self.now)


def _closed_at(now: datetime) -> datetime:
    """Return the end of the last closed quarter-hour."""
    return periods.containing(now - CLOSED_AFTER - MAX_CLOCK_SKEW)[-1].start


def _midnight(day: date) -> datetime:
    return datetime.combine(day, datetime.min.time())


def _find_changed_days(days: set[date]) -> dict[date, datetime]:
    """Return when the days in the months of these days last changed, if they did after they had begun to close."""
    changes = sum_rows.find_changes(Length.DAY, sorted({day.replace(day=1) for day in days}))
    return {start.date(): changed_at for start, changed_at in changes.items()}


def _with_total(sold: dict[str, Totals]) -> dict[str, Totals]:
    whole: Totals = {}
    for totals in sold.values():
        sales_totals.add(whole, totals)
    return {**sold, ALL: whole}


def _list_rows(period: Period, dimension: Dimension, sold: dict[str, Totals]) -> Iterator[NewSum]:
    """Yield the sums of all locations. A quarter-hour has no empty ones: the chain's sum lists the others."""
    is_short = period.length is Length.QUARTER_HOUR
    for code, totals in sold.items():
        key = Subject(code, dimension).place_of(period)
        yield NewSum(key, sales_totals.encode(totals), set(sold) if is_short and code == ALL else None)


def _read_orders(placed_at: dict[UUID, datetime]) -> list[tuple[Order, datetime]]:
    """Return these orders, oldest first, each with its time."""
    orders: list[Order] = []
    ids = list(chunks.split(placed_at, sum_rows.MAX_KEYS))
    for first in range(0, len(ids), PARALLEL_READS):
        reads = [partial(sum_rows.find_orders, some) for some in ids[first : first + PARALLEL_READS]]
        orders += [order for found in parallel.run(*reads) for order in found]
        long_reports.advance()
    orders.sort(key=lambda order: (placed_at[order.head.order_id], order.head.order_id))
    return [(order, placed_at[order.head.order_id]) for order in orders]


def _sum_orders(orders: list[tuple[Order, datetime]]) -> dict[Period, _Sales]:
    """Return the sales of each quarter-hour in which one of these orders was placed, in their order."""
    found: dict[Period, _Sales] = defaultdict(_Sales)
    for order, moment in orders:
        found[periods.containing(moment)[-1]].count(order, moment)
        long_reports.advance()
    return dict(found)


# For the audit


def find_wrong_months(location: str, year: date) -> Iterator[tuple[Subject, Period]]:
    """Yield a location's valid sums of the months of a year that differ from the sums of their days."""
    for subject in (Subject(location, dimension) for dimension in Dimension):
        bounds = sum_rows.list_periods(location, Length.MONTH, year, subject.dimension)
        if stored := [Period(Length.MONTH, *at) for at in bounds]:
            reading = Reading(stored[0].start, max(period.end for period in stored))
            for period, parts in reading.read_stored(subject, stored):
                if _differs(parts, reading.read_whole(subject, period.split())):
                    yield subject, period


def find_wrong_of_day(locations: list[str], day: date) -> Iterator[tuple[Subject, Period]]:
    """Yield the valid sums of a day (UTC) and of its quarter-hours that differ from the orders, which it reads once."""
    period, whole = Period(Length.DAY, _midnight(day)), _Sales()
    reading = Reading(period.start, period.end)
    for some, placed_at in reading.list_portions(period.split(), with_empty=True):
        again = {one: _Sales() for one in some} | _sum_orders(_read_orders(placed_at))
        yield from _compare(reading, locations, again)
        for sales in again.values():
            whole.add(sales)
    yield from _compare(reading, locations, {period: whole})


def _compare(reading: Reading, locations: list[str], again: dict[Period, _Sales]) -> Iterator[tuple[Subject, Period]]:
    """Yield the valid sums of these periods, which share a partition, that differ from their sales."""
    first, by_bounds = min(again), {(period.start, period.end): period for period in again}
    for row in sum_rows.walk(locations, first.length, first.span, list(Dimension), (first.start, max(again).end)):
        subject, period = Subject(row.location, Dimension(row.dimension)), by_bounds.get((row.start, row.until))
        if period and reading.is_valid(row, period) and (sales := again[period]).is_final:
            parts = sum_rows.read_parts(subject.place_of(period), row)
            has_wrong_sellers = row.locations and row.locations != set(sales.sold[subject.dimension])
            if has_wrong_sellers or (parts and _differs(parts, sales.sum_of(subject))):
                yield subject, period


def _differs(parts: list[str], again: Sum) -> bool:
    """Compare the figures. A stored sum that was split from one of version 1.1.0 may name a product differently."""
    stored, made = sales_totals.decode(parts), again.totals
    return again.is_final and (
        stored.keys() != made.keys()
        or any(sold != made[key] and _to_figures(sold) != _to_figures(made[key]) for key, sold in stored.items())
    )


def _to_figures(sold: Sold) -> Sold:
    return replace(sold, label=None, lines=sold_lines.sort(sold.lines))


# In the background


def make_missing(timezones: Mapping[str, tzinfo] | None = None, *, since: datetime = EPOCH) -> datetime:
    """Make the sums of the months that have closed periods or late changes after `since` (naive UTC), newest first.

    `timezones` names the locations, by default the main one in UTC. Returns until when everything is made. That is
    `since` if something was left to another process, which may die.
    """
    closed = _closed_at(clocks.now())
    if closed <= since:
        return since
    days = sum_rows.find_days(EPOCH.date(), closed.date())
    changed = {day for day, changed_at in _find_changed_days(days).items() if changed_at > since}
    # In another time zone, a day may belong to the month before or after, and a month ends on a day without orders.
    touched = {day + step * DAY for day in days if day >= since.date() - DAY or day in changed for step in (-1, 0, 1)}
    if since > EPOCH:
        touched |= {since.date() - DAY, since.date() + DAY}
    months = sorted({day.replace(day=15) for day in touched}, reverse=True)
    newest, older = months[:2], months[2:]
    # Several processes rarely make the same month.
    zones = timezones or {MAIN: UTC}
    zones = {ALL: zones[MAIN], **zones} if len(zones) > 1 else zones
    is_done = [_make_month(_midnight(middle), zones) for middle in (*newest, *random.sample(older, len(older)))]
    return closed if all(is_done) else since


def _make_month(middle: datetime, timezones: Mapping[str, tzinfo]) -> bool:
    """Make each location's sums of the month around this time. Returns False if another process has a part of it."""
    whole = periods.month_of(middle, UTC)
    reading = Reading(whole.start - DAY, whole.end + DAY, in_background=True)
    for number, (code, timezone) in enumerate(timezones.items() if reading.days else ()):
        month = periods.month_of(middle, timezone)
        wanted = periods.cut(month.start, min(month.end, reading.closed), timezone)
        if number:  # the first one has made the quarter-hours of all
            wanted = [period for period in wanted if period.length is not Length.QUARTER_HOUR]
        for dimension in Dimension:
            reading.make_missing(Subject(code, dimension), wanted)
            if reading.left:
                return False
    return True
