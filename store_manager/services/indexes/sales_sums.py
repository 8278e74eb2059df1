"""Sums of what was sold, so that a report on any range reads some dozen rows and the orders of the last minutes.

The sums of a quarter-hour are made of its orders, those of a day of its quarter-hours, those of a month of its days:
by the first report that needs them, or in the background. They are kept, and stay right, by four rules:

1. An order is listed before it can become a sale. So a process that makes a sum finds every order that may still
   become one, or is about to stop being one: it is not settled, and then the sum is not kept.
2. A period is *closed* `CLOSED_AFTER` its end. Only the sums of closed periods are kept.
3. `note_change` is called after an order is listed and before it is confirmed, and after it is cancelled and before it
   is settled, which recovery does if the call can't. If the period may be closed by then, the time is noted.
4. A sum is valid if its orders were read after the last noted change.

A sum holds all locations. The keys of a branch begin with its code and a slash, and those of the main location don't.

No rule depends on how long a request or a late write takes. `MAX_CLOCK_SKEW` is how much the clocks of the servers may
differ.
"""

from __future__ import annotations

import random
import time
from contextlib import suppress
from dataclasses import dataclass, field
from datetime import datetime, timedelta
from functools import partial
from itertools import groupby
from typing import TYPE_CHECKING, NamedTuple

from cassandra import ConsistencyLevel

from store_manager import clocks
from store_manager.dao import chunks, sales_sums
from store_manager.dao.sales_sums import MAX_DAYS, NO_LIMIT, Place
from store_manager.database import context
from store_manager.errors import DatabaseUnavailable, OutcomeUnknown, ReportNotReady
from store_manager.models.locations import ALL, MAIN
from store_manager.models.orders import SALE_STATUSES
from store_manager.models.sales import LARGE
from store_manager.services.common import leases, parallel
from store_manager.services.indexes import periods, tallies
from store_manager.services.indexes.periods import Length, Period
from store_manager.services.indexes.tallies import EPOCH, Dimension

if TYPE_CHECKING:
    from collections.abc import Callable, Iterator
    from datetime import date
    from typing import Self
    from uuid import UUID

    from store_manager.models.orders import Order
    from store_manager.models.sales import SalesSum
    from store_manager.services.indexes.tallies import Tally

CLOSED_AFTER = timedelta(minutes=1)
"""Nearly every order is placed within this time; one that takes longer costs a statement more."""

MAX_CLOCK_SKEW = timedelta(seconds=5)

PARALLEL_READS = 4

ORDERS_AT_ONCE = 500
"""About how many orders are read before their sums are kept."""

MAX_LISTED = 2_000
"""With this many orders, a range is listed again day by day, and a day by quarter-hours."""

LAST_S = 0.5
"""With less time than this left, a request makes no more sums: it can still say why there is no answer."""

SAFE_LEVELS = (None, ConsistencyLevel.LOCAL_QUORUM, ConsistencyLevel.QUORUM, ConsistencyLevel.ALL)
"""The read levels at which no acknowledged change is missed; None is the configured one."""


def note_change(placed_at: datetime) -> None:
    """Have the sums made again that contain this time (naive UTC), if they may have been made already."""
    now = clocks.now()
    containing = periods.containing(placed_at)
    if now > containing[-1].end + CLOSED_AFTER:
        places = [_place_of(period, dimension) for period in containing for dimension in Dimension]
        sales_sums.note_change(places, changed_at=now + MAX_CLOCK_SKEW)


def find(dimension: Dimension, start: datetime, end: datetime, location: str = ALL) -> Tally:
    """Return what one location or the whole chain sold. Takes and raises as `find_by_location`."""
    found = find_by_location(dimension, start, end)
    if location != ALL:
        return found.get(location, {})
    whole = found.pop(MAIN)
    for tally in found.values():
        tallies.add(whole, tally)
    return whole


def find_by_location(dimension: Dimension, start: datetime, end: datetime) -> dict[str, Tally]:
    """Return what each location sold from `start` until before `end` (naive UTC, whole quarter-hours).

    Raises `ReportNotReady` if so many sums have to be made first that the request's time is over; those that were made
    are kept.
    """
    reading = Reading.of_days(start, end)
    if not reading.days:
        return {MAIN: {}}
    first_month, last_month = (periods.containing(_midnight(edge(reading.days)))[0] for edge in (min, max))
    start, end = max(start, first_month.start), min(end, last_month.end)
    tally = reading.read_whole(dimension, periods.cut(start, min(end, reading.closed))).tally
    last_minutes = dict(reading.list_orders(max(start, reading.closed), end))
    for sums in _sum_orders(last_minutes).values():
        tallies.add(tally, sums[dimension].tally)
    found = {MAIN: tally}
    for key in [key for key in tally if isinstance(key, str) and "/" in key]:
        location, _, plain = key.partition("/")
        found.setdefault(location, {})[int(plain) if dimension is Dimension.TIME else plain] = tally.pop(key)
    return found


def find_wrong(length: Length, span: date) -> Iterator[tuple[Dimension, Period]]:
    """Yield the valid sums that are stored together and differ from what they are made of: orders, or other sums."""
    month, day, _ = periods.containing(_midnight(span))
    whole = day if length is Length.QUARTER_HOUR else month
    wanted = [month] if length is Length.MONTH else whole.split()
    reading = Reading.of_days(whole.start, whole.end)
    if length is Length.QUARTER_HOUR:
        for some, placed_at in reading.list_portions(wanted, with_empty=True):
            sold = _sum_orders(placed_at)
            for dimension in Dimension:
                again = {period: sold.get(period, _nothing())[dimension] for period in some}
                yield from _compare(dimension, some, again.__getitem__)
    else:
        for dimension in Dimension:
            yield from _compare(dimension, wanted, partial(reading.add_parts, dimension))


def _compare(
    dimension: Dimension, wanted: list[Period], sum_again: Callable[[Period], Sum]
) -> Iterator[tuple[Dimension, Period]]:
    stored = _find(dimension, wanted)
    for period in wanted:
        if parts := _read_parts(period, dimension, stored.get(period.start, [])):
            again = sum_again(period)
            if again.is_final and tallies.encode(again.tally) != parts:
                yield dimension, period


@dataclass
class Sum:
    """The sales of a period; `is_final` is false while it must not be kept: an order is not settled, or just was."""

    tally: Tally = field(default_factory=dict)
    is_final: bool = True

    def add(self, later: Sum) -> None:
        """Add the sales of a later period."""
        tallies.add(self.tally, later.tally)
        self.is_final &= later.is_final


class _Portion(NamedTuple):
    """Some quarter-hours, and when each of their orders was placed."""

    quarter_hours: list[Period]
    placed_at: dict[UUID, datetime]


@dataclass(frozen=True)
class Reading:
    """Reads the sums of closed periods, and makes those that are missing or not valid.

    It began at `now`, when there were orders on these `days` (UTC). One `in_background` works half of the time, and
    has `left` some quarter-hours to the processes that are summing them.
    """

    now: datetime
    days: set[date]
    in_background: bool = False
    left: set[Period] = field(default_factory=set)

    @classmethod
    def of_days(cls, start: datetime, end: datetime, *, in_background: bool = False) -> Self:
        """Begin to read the sums of a range."""
        return cls(clocks.now(), sales_sums.find_days(start.date(), end.date()), in_background)

    @property
    def closed(self) -> datetime:
        """The end of the last closed quarter-hour."""
        return periods.containing(self.now - CLOSED_AFTER - MAX_CLOCK_SKEW)[-1].start

    def read_whole(self, dimension: Dimension, wanted: list[Period]) -> Sum:
        """Return the sum of all these periods, which are in their order."""
        whole = Sum()
        for _, one in self._read(dimension, wanted):
            whole.add(one)
        return whole

    def add_parts(self, dimension: Dimension, period: Period) -> Sum:
        """Return the sum of a month's days, or of a day's quarter-hours."""
        return self.read_whole(dimension, period.split())

    def make_missing(self, dimension: Dimension, wanted: list[Period]) -> None:
        """Make those sums of these periods that are missing or not valid, without adding up the others."""
        for these in self._group(wanted):
            stored = _find(dimension, these)
            self._make(dimension, [period for period in these if not _is_valid(stored.get(period.start, []))])

    def list_orders(self, start: datetime, end: datetime, limit: int = NO_LIMIT) -> list[tuple[UUID, datetime]]:
        """Return the orders that were placed from `start` until before `end`, each with its time.

        Some may be missing if it returns `limit` or more.
        """
        days = sorted(day for day in self.days if start.date() <= day <= end.date())
        reads = [partial(sales_sums.list_orders, some, start, end, limit) for some in chunks.split(days, MAX_DAYS)]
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

    def _group(self, wanted: list[Period]) -> list[list[Period]]:
        """Return those of these periods that may have orders, in groups of one length and month."""
        with_orders = filter(self._has_orders, wanted)
        return [list(some) for _, some in groupby(with_orders, key=lambda period: (period.length, period.month))]

    def _has_orders(self, period: Period) -> bool:
        if period.length is Length.MONTH:
            return any(day.start.date() in self.days for day in period.split())
        return period.start.date() in self.days

    def _read(self, dimension: Dimension, wanted: list[Period]) -> Iterator[tuple[Period, Sum]]:
        """Yield each of these periods that has orders, with its sum."""
        together = self._group(wanted)
        for first in range(0, len(together), PARALLEL_READS):
            some = together[first : first + PARALLEL_READS]
            reads = [partial(_find, dimension, these) for these in some]
            for these, stored in zip(some, parallel.run(*reads), strict=True):
                kept = {period: _read_parts(period, dimension, stored.get(period.start, [])) for period in these}
                made = self._make(dimension, [period for period in these if not kept[period]])
                for period in these:
                    one = made[period] if period in made else Sum(tallies.decode(kept[period]))
                    one.is_final &= not self._has_just_changed(stored.get(period.start, []))
                    yield period, one

    def _has_just_changed(self, stored: list[SalesSum]) -> bool:
        """Tell whether a sum of this reading would not be valid, so that it is not worth keeping."""
        return bool(stored and stored[0].changed_at and stored[0].changed_at >= self.now)

    def _make(self, dimension: Dimension, missing: list[Period]) -> dict[Period, Sum]:
        """Return the sums of these periods, which are of one length and month, made of their parts or orders."""
        if missing and missing[0].length is Length.QUARTER_HOUR:
            return self._make_quarter_hours(dimension, missing)
        made = {period: Sum() for period in missing}
        for part, one in self._read(dimension, [part for period in missing for part in period.split()]):
            [whole] = (period for period in periods.containing(part.start) if period in made)
            made[whole].add(one)
        self._keep({(period, dimension): one for period, one in made.items()})
        return made

    def _make_quarter_hours(self, dimension: Dimension, missing: list[Period]) -> dict[Period, Sum]:
        """Return the sums of these quarter-hours, and keep them by all dimensions."""
        made = {period: Sum() for period in missing}
        for portion in self.list_portions(missing):
            is_shared = self.in_background and portion.placed_at
            made |= self._share(dimension, portion) if is_shared else self._sum(dimension, portion)
            _require_time()
        return made

    def _sum(self, dimension: Dimension, portion: _Portion) -> dict[Period, Sum]:
        found = {period: _nothing() for period in portion.quarter_hours} | _sum_orders(portion.placed_at)
        self._keep({(period, one): sums[one] for period, sums in found.items() for one in Dimension})
        return {period: sums[dimension] for period, sums in found.items()}

    def _share(self, dimension: Dimension, portion: _Portion) -> dict[Period, Sum]:
        """Sum a portion and rest, unless another process is summing it or just has. Then its sums are not final."""
        began_s, first = time.monotonic(), portion.quarter_hours[0]
        with leases.hold(f"sales sums {first.start.isoformat()}") as is_mine:
            if not is_mine or _read_parts(first, dimension, _find(dimension, [first]).get(first.start, [])):
                self.left.update(portion.quarter_hours)
                return {period: Sum(is_final=False) for period in portion.quarter_hours}
            made = self._sum(dimension, portion)
        time.sleep(time.monotonic() - began_s)
        return made

    def _keep(self, sums: dict[tuple[Period, Dimension], Sum]) -> None:
        """Store the final ones of these sums, if the database answers and their orders were read at a safe level."""
        if context.current().read_level in SAFE_LEVELS:
            rows = [(_place_of(*place), tallies.encode(one.tally)) for place, one in sums.items() if one.is_final]
            with suppress(DatabaseUnavailable, OutcomeUnknown):
                sales_sums.keep(rows, summed_at=self.now)


def _require_time() -> None:
    """Raise `ReportNotReady` if the request's time is nearly over."""
    left_s = context.remaining_s()
    if left_s is not None and left_s < LAST_S:
        raise ReportNotReady("There was no time to sum all orders of these days; what was summed is kept.")


def _find(dimension: Dimension, wanted: list[Period]) -> dict[datetime, list[SalesSum]]:
    """Return the stored parts of these periods, which are of one length and month, by their start."""
    spans = sorted({period.span for period in wanted})
    find_by = partial(sales_sums.find, wanted[0].length, spans, start=wanted[0].start, end=wanted[-1].end)
    found = find_by(dimension)
    if found and dimension not in tallies.FIRST_DIMENSIONS:
        # A server of version 1.0.0 notes a change only in the dimensions that it knows. Every server does so by time.
        for start, by_time in find_by(Dimension.TIME).items():
            if start in found:
                found[start][0] = found[start][0].replace(changed_at=by_time[0].changed_at)
    return found


def _place_of(period: Period, dimension: Dimension) -> Place:
    return Place(period.length, period.span, dimension, period.start)


def _midnight(day: date) -> datetime:
    return datetime.combine(day, datetime.min.time())


def _is_valid(stored: list[SalesSum]) -> bool:
    """Tell whether a sum was made by the present rules, and after the last change."""
    if not stored or stored[0].parts != 0 or not stored[0].tally:
        return False
    return bool(stored[0].summed_at > (stored[0].changed_at or EPOCH))


def _read_parts(period: Period, dimension: Dimension, stored: list[SalesSum]) -> list[str]:
    """Return the parts of a stored sum, none if it is not valid."""
    if not _is_valid(stored):
        return []
    if stored[0].tally != LARGE:
        return [stored[0].tally]
    return sales_sums.find_large(_place_of(period, dimension), stored[0].summed_at)


def _sum_orders(placed_at: dict[UUID, datetime]) -> dict[Period, dict[Dimension, Sum]]:
    """Return the sums of each quarter-hour in which one of these orders was placed, in their order."""
    orders: list[Order] = []
    ids = list(chunks.split(placed_at, sales_sums.MAX_KEYS))
    for first in range(0, len(ids), PARALLEL_READS):
        reads = [partial(sales_sums.find_orders, some) for some in ids[first : first + PARALLEL_READS]]
        orders += [order for found in parallel.run(*reads) for order in found]
    orders.sort(key=lambda order: (placed_at[order.head.order_id], order.head.order_id))
    found: dict[Period, dict[Dimension, Sum]] = {}
    for order in orders:
        moment = placed_at[order.head.order_id]
        sums = found.setdefault(periods.containing(moment)[-1], _nothing())
        _count(order, moment, sums)
    return found


def _nothing() -> dict[Dimension, Sum]:
    return {dimension: Sum() for dimension in Dimension}


def _count(order: Order, placed_at: datetime, sums: dict[Dimension, Sum]) -> None:
    """Add an order to the sums of its quarter-hour."""
    if not order.head.settled:
        for one in sums.values():
            one.is_final = False
    if order.head.status in SALE_STATUSES:
        branch = order.terms.location
        for dimension, tally in tallies.tally_order(order, placed_at).items():
            keyed = {f"{branch}/{key}": sold for key, sold in tally.items()} if branch else tally
            tallies.add(sums[dimension].tally, keyed)


# In the background


def make_missing(*, since: datetime = EPOCH) -> datetime:
    """Make the sums that are missing of periods which have closed after `since` (naive UTC), the newest month first.

    Returns until when everything is made. That is `since` if something was left to another process, which may die.
    """
    closed = Reading(clocks.now(), set()).closed
    if closed <= since:
        return since
    days = sales_sums.find_days(since.date(), closed.date())
    months = sorted({periods.containing(_midnight(day))[0] for day in days}, reverse=True)
    newest, older = months[:1], months[1:]
    done = closed
    for month in (*newest, *random.sample(older, len(older))):  # several processes rarely make the same one
        reading = Reading.of_days(month.start, month.end, in_background=True)
        for dimension in Dimension:
            reading.make_missing(dimension, periods.cut(month.start, min(month.end, closed)))
            if reading.left:
                done = since
                break
    return done
