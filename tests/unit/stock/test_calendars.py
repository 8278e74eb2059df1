"""Each moment has one day of the books, whatever time zones their closings have."""

from datetime import date, datetime, timedelta
from itertools import product
from zoneinfo import ZoneInfo

import pytest

from store_manager import clocks
from store_manager.models import MonthClosing
from store_manager.services.valuation import calendars

ZONES = ("Pacific/Pago_Pago", "America/Toronto", "Pacific/Kiritimati")
"""The first and the last are 25 hours apart."""


def closing(month, **timezones):
    return MonthClosing(month=date(2026, month, 1), timezones=timezones)


@pytest.mark.parametrize(("february", "march", "present"), list(product(ZONES, repeat=3)))
def test_each_moment_lies_within_its_day_and_a_closed_month_ends_where_it_did(february, march, present):
    timezone = calendars.timezone_of("main", ZoneInfo(present), [closing(2, main=february), closing(3, main=march)])
    for hours in range(40 * 24):
        moment = datetime.fromisoformat("2026-02-25") + timedelta(hours=hours)
        start, end = clocks.bounds_of_day(clocks.day_of(moment, timezone), timezone)
        assert start <= moment < end
    for day, name in ((date(2026, 2, 28), february), (date(2026, 3, 31), march), (date(2026, 4, 3), present)):
        assert clocks.bounds_of_day(day, timezone) == clocks.bounds_of_day(day, ZoneInfo(name))
    assert clocks.bounds_of_day(date.min, timezone)[0].year == 1
    assert clocks.bounds_of_day(date.max, timezone)[1].year == 9999


def test_closings_in_the_present_zone_and_those_before_a_location_change_nothing():
    paris = ZoneInfo("Europe/Paris")
    closings = [closing(1, main="UTC"), closing(2, main="Europe/Paris", north="Europe/Paris")]
    assert calendars.timezone_of("north", paris, closings) is paris
    assert calendars.timezone_of("main", paris, closings) == calendars.timezone_of("main", paris, closings[:1])
