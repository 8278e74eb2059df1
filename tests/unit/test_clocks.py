"""The days of the store in its own time zone."""

from __future__ import annotations

from datetime import date, datetime, timedelta
from zoneinfo import ZoneInfo

import pytest

from store_manager.clocks import TICK, bounds_of_day, day_of


@pytest.mark.parametrize(
    ("day", "timezone", "start", "hours"),
    [
        (date(2026, 7, 1), "UTC", datetime.fromisoformat("2026-07-01T00:00"), 24),
        (date(2026, 7, 1), "America/Toronto", datetime.fromisoformat("2026-07-01T04:00"), 24),
        (date(2026, 3, 8), "America/Toronto", datetime.fromisoformat("2026-03-08T05:00"), 23),
        (date(2026, 11, 1), "America/Toronto", datetime.fromisoformat("2026-11-01T04:00"), 25),
        (date(2026, 7, 1), "Asia/Kolkata", datetime.fromisoformat("2026-06-30T18:30"), 24),
        (date(2026, 3, 8), "America/Havana", datetime.fromisoformat("2026-03-08T05:00"), 23),  # 0:00 does not exist
        (date(2026, 11, 1), "America/Havana", datetime.fromisoformat("2026-11-01T04:00"), 25),  # 0:00 comes twice
    ],
)
def test_a_day_begins_and_ends_at_midnight_of_the_store(day: date, timezone: str, start: datetime, hours: int) -> None:
    zone = ZoneInfo(timezone)
    assert bounds_of_day(day, zone) == (start, start + timedelta(hours=hours))
    assert day_of(start, zone) == day_of(start + timedelta(hours=hours) - TICK, zone) == day
    assert day_of(start - TICK, zone) == day - timedelta(days=1)


@pytest.mark.parametrize("timezone", ["Pacific/Kiritimati", "UTC", "Pacific/Pago_Pago"])
def test_the_first_and_the_last_day_of_the_calendar_have_bounds(timezone: str) -> None:
    for day in (date.min, date.max):
        start, end = bounds_of_day(day, ZoneInfo(timezone))
        assert start < end
