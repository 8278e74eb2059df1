"""The only wall clock, and the days of the store in its own time zone."""

from __future__ import annotations

from datetime import UTC, date, datetime, time, timedelta, tzinfo

TICK = timedelta(milliseconds=1)
"""The smallest difference between two timestamps of Cassandra."""

USUAL_SKEW = timedelta(minutes=2)
"""How far the clocks of two servers may differ where a wider margin would read or accept too much."""

WORST_SKEW = timedelta(days=1)
"""How far they may differ where a narrower margin would move stock twice, or hide a row."""


def system_time() -> datetime:
    """Return the machine's time (UTC), to compare with other programs' times: write times, files, certificates."""
    return datetime.now(UTC)  # noqa: TID251


def now() -> datetime:
    """Return the store's time as naive UTC in whole milliseconds, which is what a Cassandra timestamp holds.

    Tests move this time, and never `system_time`.
    """
    moment = system_time().replace(tzinfo=None)
    return moment.replace(microsecond=moment.microsecond // 1000 * 1000)


def bounds_of_day(day: date, timezone: tzinfo) -> tuple[datetime, datetime]:
    """Return when a day begins in a time zone, and when the next day does, both as naive UTC.

    A day has 23 to 25 hours where the clocks change. Bounds beyond the calendar are moved to its ends.
    """
    return _start_of(day, 0, timezone), _start_of(day, 1, timezone)


def _start_of(day: date, days_later: int, timezone: tzinfo) -> datetime:
    try:
        midnight = datetime.combine(day + timedelta(days=days_later), time(), timezone)
        return midnight.astimezone(UTC).replace(tzinfo=None)
    except OverflowError:
        return datetime.min if day.year == date.min.year else datetime.max  # noqa: DTZ901 - naive UTC, too


def day_of(moment: datetime, timezone: tzinfo) -> date:
    """Return the day of a moment (naive UTC) in a time zone."""
    return moment.replace(tzinfo=UTC).astimezone(timezone).date()
