"""The periods for which sales are summed: quarter-hours and days of UTC, and the months of a time zone.

In every time zone a day begins at a quarter-hour of UTC. So the same quarter-hours and days serve any zone.
"""

from __future__ import annotations

from datetime import UTC, date, datetime, timedelta, tzinfo
from enum import StrEnum
from typing import NamedTuple

from store_manager import clocks

DAY = timedelta(days=1)
QUARTER_HOUR = timedelta(minutes=15)


class Length(StrEnum):
    """How long a period is."""

    MONTH = "month"
    DAY = "day"
    QUARTER_HOUR = "quarter_hour"


class Period(NamedTuple):
    """A period that begins at `start` (naive UTC)."""

    length: Length
    start: datetime
    until: datetime | None = None
    """The end of a month that `month_of` has returned."""

    @property
    def end(self) -> datetime:
        """The start of the next period of this length."""
        if self.length is Length.MONTH:
            return self.until or (self.start + 31 * DAY).replace(day=1)
        return self.start + (DAY if self.length is Length.DAY else QUARTER_HOUR)

    @property
    def span(self) -> date:
        """The first day of the day or month whose sums are stored together with this one's."""
        return self.start.date() if self.length is Length.QUARTER_HOUR else self.month

    @property
    def month(self) -> date:
        """The first day of the period's month."""
        return self.start.date().replace(day=1)

    def split(self) -> list[Period]:
        """Return the quarter-hours of a day; or the days of a month, and the quarter-hours before and after them."""
        if self.length is Length.MONTH:
            return _cut_into_days(self.start, self.end)
        return [Period(Length.QUARTER_HOUR, self.start + n * QUARTER_HOUR) for n in range(DAY // QUARTER_HOUR)]

    def list_days(self) -> list[date]:
        """Return the days of UTC that this period touches."""
        first, last = self.start.date(), (self.end - QUARTER_HOUR).date()
        return [first + number * DAY for number in range((last - first).days + 1)]


def containing(moment: datetime) -> tuple[Period, Period, Period]:
    """Return the month and the day of UTC, and the quarter-hour, of a moment (naive UTC)."""
    midnight = datetime.combine(moment.date(), datetime.min.time())
    return (
        Period(Length.MONTH, midnight.replace(day=1)),
        Period(Length.DAY, midnight),
        Period(Length.QUARTER_HOUR, moment - (moment - midnight) % QUARTER_HOUR),
    )


def month_of(moment: datetime, timezone: tzinfo) -> Period:
    """Return the month of a time zone that contains a moment (naive UTC)."""
    first = clocks.day_of(moment, timezone).replace(day=1)
    start, end = (clocks.bounds_of_day(day, timezone)[0] for day in (first, (first + 31 * DAY).replace(day=1)))
    return Period(Length.MONTH, start, end)


def cut(start: datetime, end: datetime, timezone: tzinfo = UTC) -> list[Period]:
    """Return the longest periods that make up a range of whole quarter-hours (naive UTC), in their order."""
    months, month = [], month_of(start, timezone)
    while month.end <= end:
        if month.start >= start:
            months.append(month)
        month = month_of(month.end + DAY, timezone)
    if not months:
        return _cut_into_days(start, end)
    return [*_cut_into_days(start, months[0].start), *months, *_cut_into_days(months[-1].end, end)]


def _cut_into_days(start: datetime, end: datetime) -> list[Period]:
    found = []
    while start < end:
        is_day = start.time() == datetime.min.time() and start + DAY <= end
        found.append(Period(Length.DAY if is_day else Length.QUARTER_HOUR, start))
        start = found[-1].end
    return found
