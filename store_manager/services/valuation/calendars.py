"""The days of the books. A closed month keeps the time zone in which it was closed.

Invariant: the first open day begins at the moment at which its closing ends, so each moment has exactly one day.
"""

from __future__ import annotations

from dataclasses import dataclass
from datetime import UTC, datetime, time, tzinfo
from typing import TYPE_CHECKING, NamedTuple
from zoneinfo import ZoneInfo

from store_manager import clocks

if TYPE_CHECKING:
    from collections.abc import Sequence
    from datetime import date, timedelta

    from store_manager.models.month_closings import MonthClosing


class _FormerZone(NamedTuple):
    """The time zone of the closed days before `next_day`, which `end` (naive UTC) begins."""

    timezone: tzinfo
    next_day: date
    end: datetime

    @property
    def local_end(self) -> datetime:
        return datetime.combine(self.next_day, time())


@dataclass(frozen=True)
class _ChangedZone(tzinfo):
    """A time zone that was another one in closed months. The day after a change is longer or shorter."""

    former: tuple[_FormerZone, ...]
    present: tzinfo

    def __str__(self) -> str:
        return ",".join([*(f"{one.timezone}<{one.next_day}" for one in self.former), str(self.present)])

    def fromutc(self, moment: datetime, /) -> datetime:
        utc = moment.replace(tzinfo=None)
        timezone = next((one.timezone for one in self.former if utc < one.end), self.present)
        local = utc.replace(tzinfo=UTC).astimezone(timezone).replace(tzinfo=None)
        return max([local, *(one.local_end for one in self.former if one.end <= utc)]).replace(tzinfo=self)

    def utcoffset(self, moment: datetime | None, /) -> timedelta | None:
        if moment is None:
            return None
        local = moment.replace(tzinfo=None)
        timezone = next((one.timezone for one in self.former if local <= one.local_end), self.present)
        utc = local.replace(tzinfo=timezone).astimezone(UTC).replace(tzinfo=None)
        return local - max([utc, *(one.end for one in self.former if one.local_end < local)])

    def dst(self, _: datetime | None, /) -> None:
        return None

    def tzname(self, _: datetime | None, /) -> None:
        return None


def timezone_of(location: str, present: tzinfo, closings: Sequence[MonthClosing]) -> tzinfo:
    """Return the time zone of a location's books, or those of `ALL`. The closings are the valid ones, oldest first.

    A further closing in the `present` zone leaves the result equal, so it outdates no valuation.
    """
    if isinstance(present, _ChangedZone):
        present = present.present
    former: list[_FormerZone] = []
    next_name = str(present)
    for closing in reversed(closings):
        name = closing.timezones.get(location, next_name)  # a location may be younger than a closing
        if name != next_name:
            timezone, day = ZoneInfo(name), closing.first_open_day
            former.insert(0, _FormerZone(timezone, day, clocks.bounds_of_day(day, timezone)[0]))
        next_name = name
    return _ChangedZone(tuple(former), present) if former else present
