"""The producers of `tests/support/warnings` that need a database."""

from operator import attrgetter

import pytest

from tests.support import warnings
from tests.support.database.keyspaces import reset
from tests.support.shop.locations import NORTH, add_location


@pytest.mark.parametrize("producer", warnings.list_producers(warnings.ON_CASSANDRA), ids=attrgetter("name"))
def test_a_warning_is_produced_with_its_message(producer, request, database):
    reset(database)  # a producer leaves its faults behind
    add_location(NORTH)
    warnings.assert_produced(producer, request)
