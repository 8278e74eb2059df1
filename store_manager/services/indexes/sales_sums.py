"""Sums of what was sold, so that a report on any range reads some dozen rows and the orders of the last minutes.

The sums of a quarter-hour are made of its orders, those of a day of its quarter-hours, those of a month of its days:
by the first report that needs them, or in the background. They are kept, and stay right, by four rules:

1. An order is listed before it can become a sale. So a process that makes a sum finds every order that may still
   become one, or is about to stop being one: it is not settled, and then the sum is not kept.
2. A period is *closed* `CLOSED_AFTER` its end. Only the sums of closed periods are kept.
3. `note_change` is called after an order is listed and before it is confirmed, and after it is cancelled and before it
   is settled, which recovery does if the call can't. If the period may be closed by then, the time is noted.
4. A sum is valid if its orders were read after the last noted change.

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
from operator import itemgetter
from typing import TYPE_CHECKING

from cassandra import ConsistencyLevel

from store_manager.dao import chunks, sales_sums
from store_manager.dao.sales_sums import Place
from store_manager.database import context
from store_manager.errors import DatabaseUnavailable, OutcomeUnknown, ReportNotReady
from store_manager.models.orders import SALE_STATUSES
from store_manager.services.common import clocks, parallel
from store_manager.services.indexes import periods, tallies
from store_manager.services.indexes.periods import Length, Period
from store_manager.services.indexes.tallies import EPOCH, Dimension

if TYPE_CHECKING:
    from collections.abc import Iterator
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


def find(dimension: Dimension, start: datetime, end: datetime) -> Tally:
    """Return what was sold from `start` until before `end` (naive UTC, whole quarter-hours).

    Raises `ReportNotReady` if so many sums have to be made first that the request's time is over; those that were made
    are kept.
    """
    reading = Reading.of_days(start, end)
    if not reading.days:
        return {}
    first_month, last_month = (periods.containing(_midnight(edge(reading.days)))[0] for edge in (min, max))
    start, end = max(start, first_month.start), min(end, last_month.end)
    tally = reading.read_whole(dimension, periods.cut(start, min(end, reading.closed))).tally
    for sums in _sum_orders(reading.list_orders(max(start, reading.closed), end)).values():  # the last minutes
        tallies.add(tally, sums[dimension].tally)
    return tally


def find_wrong(length: Length, span: date) -> Iterator[tuple[Dimension, Period]]:
    """Yield the valid sums that are stored together and differ from what they are made of: orders, or other sums."""
    month, day, _ = periods.containing(_midnight(span))
    whole = day if length is Length.QUARTER_HOUR else month
    wanted = [month] if length is Length.MONTH else whole.split()
    reading = Reading.of_days(whole.start, whole.end)
    sold = _sum_orders(reading.list_orders(whole.start, whole.end)) if length is Length.QUARTER_HOUR else {}
    for dimension in Dimension:
        stored = _find(dimension, wanted)
        for period in wanted:
            parts = _valid_parts(stored.get(period.start, []))
            if not parts:
                continue
            if length is Length.QUARTER_HOUR:
                again = sold.get(period, _nothing())[dimension]
            else:
                again = reading.read_whole(dimension, period.split())
            if again.is_final and tallies.encode(again.tally) != [part.tally for part in parts]:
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


@dataclass(frozen=True)
class Reading:
    """Reads the sums of closed periods, and makes those that are missing or not valid.

    It began at `now`, when there were orders on these `days` (UTC). One that `rests` works half of the time.
    """

    now: datetime
    days: set[date]
    rests: bool = False

    @classmethod
    def of_days(cls, start: datetime, end: datetime, *, rests: bool = False) -> Self:
        """Begin to read the sums of a range."""
        return cls(clocks.now(), sales_sums.find_days(start.date(), end.date()), rests)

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

    def list_orders(self, start: datetime, end: datetime) -> dict[UUID, datetime]:
        """Return the orders that were placed from `start` until before `end`, each with its time."""
        days = sorted(day for day in self.days if start.date() <= day <= end.date())
        some = [days[first : first + sales_sums.MAX_DAYS] for first in range(0, len(days), sales_sums.MAX_DAYS)]
        found = parallel.run(*(partial(sales_sums.list_orders, these, start, end) for these in some)) if some else ()
        return {key: at for placed_at in found for key, at in placed_at.items()}

    def _has_orders(self, period: Period) -> bool:
        if period.length is Length.MONTH:
            return any(day.start.date() in self.days for day in period.split())
        return period.start.date() in self.days

    def _read(self, dimension: Dimension, wanted: list[Period]) -> Iterator[tuple[Period, Sum]]:
        """Yield each of these periods that has orders, with its sum."""
        with_orders = filter(self._has_orders, wanted)
        together = [list(some) for _, some in groupby(with_orders, key=lambda period: (period.length, period.month))]
        for first in range(0, len(together), PARALLEL_READS):
            some = together[first : first + PARALLEL_READS]
            reads = [partial(_find, dimension, these) for these in some]
            for these, stored in zip(some, parallel.run(*reads), strict=True):
                kept = {period: parts for period in these if (parts := _valid_parts(stored.get(period.start, [])))}
                made = self._make(dimension, [period for period in these if period not in kept])
                for period in these:
                    one = made[period] if period in made else Sum(tallies.decode(part.tally for part in kept[period]))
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
        """Return the sums of these quarter-hours; keep those with orders, by all dimensions."""
        made = {period: Sum() for period in missing}
        placed_at = {
            key: at
            for key, at in self.list_orders(missing[0].start, missing[-1].end).items()
            if periods.containing(at)[-1] in made
        }
        for some in _cut_between_quarter_hours(placed_at):
            began_s = time.monotonic()
            found = _sum_orders(some)
            self._keep({(period, one): sums[one] for period, sums in found.items() for one in Dimension})
            made |= {period: sums[dimension] for period, sums in found.items()}
            _require_time()
            if self.rests:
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
    return sales_sums.find(wanted[0].length, spans, dimension, wanted[0].start, wanted[-1].end)


def _place_of(period: Period, dimension: Dimension) -> Place:
    return Place(period.length, period.span, dimension, period.start)


def _midnight(day: date) -> datetime:
    return datetime.combine(day, datetime.min.time())


def _valid_parts(stored: list[SalesSum]) -> list[SalesSum]:
    """Return the parts of a stored sum, none if one is missing, or older than the last change."""
    if not stored or stored[0].parts is None:
        return []
    changed_at, parts = stored[0].changed_at or EPOCH, stored[: stored[0].parts]
    is_valid = len(parts) == stored[0].parts and all(part.summed_at and part.summed_at > changed_at for part in parts)
    return parts if is_valid else []


def _cut_between_quarter_hours(placed_at: dict[UUID, datetime]) -> Iterator[dict[UUID, datetime]]:
    """Yield these orders, oldest first, in portions of about `ORDERS_AT_ONCE` that share no quarter-hour."""
    portion: dict[UUID, datetime] = {}
    by_time = sorted(placed_at.items(), key=itemgetter(1))
    for _, some in groupby(by_time, key=lambda placed: periods.containing(placed[1])[-1]):
        portion |= some
        if len(portion) >= ORDERS_AT_ONCE:
            yield portion
            portion = {}
    if portion:
        yield portion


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
        for dimension, tally in tallies.tally_order(order, placed_at).items():
            tallies.add(sums[dimension].tally, tally)


# In the background


def make_missing(*, since: datetime = EPOCH) -> datetime:
    """Make the sums that are missing of periods which have closed after `since` (naive UTC), the newest month first.

    Returns until when everything is made.
    """
    closed = Reading(clocks.now(), set()).closed
    if closed <= since:
        return since
    days = sales_sums.find_days(since.date(), closed.date())
    months = sorted({periods.containing(_midnight(day))[0] for day in days}, reverse=True)
    newest, older = months[:1], months[1:]
    for month in (*newest, *random.sample(older, len(older))):  # several processes rarely make the same one
        reading = Reading.of_days(month.start, month.end, rests=True)
        for dimension in Dimension:
            reading.read_whole(dimension, periods.cut(month.start, min(month.end, closed)))
    return closed
