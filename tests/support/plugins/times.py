"""The time of tests: `today` is the date, `travel` moves the store's clock, and no test runs into midnight.

A test without a database starts at noon. Any other test has the machine's time, because Cassandra has it too.

`--start-at=23:45` chooses another hour than noon, and `.ci/run` has one for each quarter.
"""

import time
from contextlib import ExitStack
from datetime import UTC, datetime, timedelta
from zoneinfo import ZoneInfo

import pytest

from store_manager import clocks
from tests.support.plugins.folders import WITHOUT_DATABASE, folder_of

ZONES = (UTC, ZoneInfo("America/Toronto"))
"""The zones in which the tests' shops count their days. A shop elsewhere takes `zone_at_noon`."""

LONGEST_TEST = timedelta(minutes=2)


def pytest_addoption(parser):
    parser.addoption(
        "--start-at",
        type=_parse_time_of_day,
        default="12:00",
        metavar="HH:MM",
        help="the store's time (UTC) when a test without a database starts",
    )


def _parse_time_of_day(text):
    return datetime.strptime(text, "%H:%M").replace(tzinfo=UTC).time()


@pytest.hookimpl(wrapper=True)
def pytest_runtest_protocol(item):
    """Set the clock before the fixtures read it. It keeps running."""
    if folder_of(item) not in WITHOUT_DATABASE:
        return (yield)
    now = clocks.now()
    start = datetime.combine(now.date(), item.config.option.start_at)
    with Travel().by(milliseconds=(start - now) // clocks.TICK):
        return (yield)


class Travel:
    """Moves `clocks.now` for all threads. Cassandra's write times and TTLs, browsers and other processes stay real.

    A move lasts until the test ends. In a `with` statement, it lasts until the block ends.
    """

    def to(self, moment):
        """Stop the clock at a moment (naive UTC)."""
        return _set_clock(lambda: moment)

    def by(self, **duration):
        """Set the clock forward or back, by the arguments of a `timedelta`. A clock that runs keeps running."""
        before = clocks.now
        return _set_clock(lambda: before() + timedelta(**duration))


def _set_clock(now):
    way_back = ExitStack()
    way_back.callback(setattr, clocks, "now", clocks.now)
    clocks.now = now
    return way_back


at = Travel().to
"""For helpers, which have no fixtures: `with at(moment):`."""


@pytest.fixture
def travel():
    with _set_clock(clocks.now):
        yield Travel()


@pytest.fixture
def today(request):
    """The date in UTC, which is the shop's zone by default. It stays the same until the test ends."""
    if folder_of(request.node) in WITHOUT_DATABASE:
        return clocks.now().date()
    wait_out_midnight()
    return clocks.system_time().date()


@pytest.fixture(autouse=True)
def _store_has_one_day(request):
    """Reports and pages show the present day by default, so a test may depend on the date without naming it."""
    if "database" in request.fixturenames:
        wait_out_midnight()


def wait_out_midnight():
    while left := time_to_midnight(clocks.system_time()):
        time.sleep(left.total_seconds())


def time_to_midnight(moment):
    """Return how long a test has to wait at this moment, so that no day ends while it runs."""
    moment = moment.replace(tzinfo=None)
    left = min(clocks.bounds_of_day(clocks.day_of(moment, zone), zone)[1] for zone in ZONES) - moment
    return left if left <= LONGEST_TEST else timedelta(0)


def zone_at_noon():
    """Return a time zone in which it is about noon, so that its day does not end during a test."""
    return f"Etc/GMT{clocks.system_time().hour - 12:+}"
