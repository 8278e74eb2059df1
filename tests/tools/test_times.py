"""Tests move the store's clock, and wait for the end of a day."""

from datetime import datetime, timedelta

import pytest

from store_manager import clocks
from tests.support.plugins.times import time_to_midnight


def test_a_move_in_a_block_ends_with_the_block_and_leaves_the_system_time(travel):
    moment = datetime.fromisoformat("2020-02-03T12:00")
    travel.to(moment)
    with travel.by(days=2):
        assert clocks.now() == moment + timedelta(days=2)
    assert clocks.now() == moment
    assert clocks.system_time().year > 2020


@pytest.mark.parametrize(
    ("moment", "wait_s"),
    [
        ("2026-07-01T23:57:00Z", 0),
        ("2026-07-01T23:59:30Z", 30),
        ("2026-07-02T00:00:00Z", 0),
        ("2026-07-02T03:59:00Z", 60),  # Toronto, in summer
        ("2026-12-02T03:59:00Z", 0),
        ("2026-12-02T04:59:00Z", 60),
    ],
)
def test_a_test_waits_only_just_before_midnight(moment, wait_s):
    assert time_to_midnight(datetime.fromisoformat(moment)) == timedelta(seconds=wait_s)
