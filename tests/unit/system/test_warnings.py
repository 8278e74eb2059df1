"""Each warning of the store has a producer in `tests/support/warnings`. Those that need no database run here."""

from operator import attrgetter

import pytest

from tests.support import warnings
from tests.support.warnings import census

OF_STOCK_VALUE = {"VALUE_WRONG", "STOCK_BOOKS_WRONG", "VALUATION_WRONG", "CLOSED_STOCK_WRONG"}
"""Only the tests of the stock's value produce these."""


def test_each_warning_has_a_producer():
    producers = warnings.list_producers((*warnings.WITHOUT_DATABASE, *warnings.ON_CASSANDRA))
    lacking = {one.place: one.template for one in census.list_all() if not any(map(one.is_asserted_by, producers))}
    unexcused = {place: text for place, text in lacking.items() if place not in OF_STOCK_VALUE}
    assert unexcused == {}, "add their producers: see tests/support/warnings/__init__.py"
    assert lacking.keys() == OF_STOCK_VALUE


@pytest.mark.parametrize("producer", warnings.list_producers(warnings.WITHOUT_DATABASE), ids=attrgetter("name"))
def test_a_warning_is_produced_with_its_message(producer, request):
    warnings.assert_produced(producer, request)


@pytest.mark.parametrize(
    ("source", "templates"),
    [
        ('click.echo(f"Warning: {disk} is slow.")', ["Warning: {} is slow."]),
        ('log.warning("disk_slow", reason="It needs a second to write")', ["log disk_slow: "]),
        ('journald.say("The disk needs a second to write")', ["The disk needs a second to write"]),
        ('journald.say("The disk is fast again now", Priority.INFO)', []),
        ('reasons.append(f"The disk needs {time_s} s")', ["The disk needs {} s"]),
        ('Room(warning="The disk has no room left")', ["The disk has no room left"]),
        ('def check():\n "Return a warning if it is slow."\n return "It is a slow disk"', ["It is a slow disk"]),
        ('def warnings():\n raise DiskError("The disk can not be read")', []),
        ('click.echo("The backup was made and verified")', []),
    ],
)
def test_the_census_finds_each_form_of_a_warning_and_no_other_text(source, templates):
    assert [one.template for one in census.find_in_source(source, "disks")] == templates
