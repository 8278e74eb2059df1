"""The periods for which sales are summed: months, days and quarter-hours of UTC, each made of whole shorter ones.

In every time zone a day begins at a quarter-hour of UTC. So the same sums serve the days of any zone.
"""

from __future__ import annotations

from datetime import date, datetime, timedelta
from enum import StrEnum
from typing import NamedTuple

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

    @property
    def end(self) -> datetime:
        """The start of the next period of this length."""
        if self.length is Length.MONTH:
            return (self.start + 31 * DAY).replace(day=1)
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
        """Return the days of a month, or the quarter-hours of a day."""
        length, step = (Length.DAY, DAY) if self.length is Length.MONTH else (Length.QUARTER_HOUR, QUARTER_HOUR)
        return [Period(length, self.start + number * step) for number in range((self.end - self.start) // step)]


def containing(moment: datetime) -> tuple[Period, Period, Period]:
    """Return the month, the day and the quarter-hour of a moment (naive UTC)."""
    midnight = datetime.combine(moment.date(), datetime.min.time())
    return (
        Period(Length.MONTH, midnight.replace(day=1)),
        Period(Length.DAY, midnight),
        Period(Length.QUARTER_HOUR, moment - (moment - midnight) % QUARTER_HOUR),
    )


def cut(start: datetime, end: datetime) -> list[Period]:
    """Return the longest periods that make up a range of whole quarter-hours (naive UTC), in their order."""
    found = []
    while start < end:
        period = next(one for one in containing(start) if one.start == start and one.end <= end)
        found.append(period)
        start = period.end
    return found
