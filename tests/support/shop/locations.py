"""A chain for tests. Locations belong to the whole keyspace, so they are taken out of the settings afterwards."""

from contextlib import contextmanager
from dataclasses import replace
from uuid import UUID, uuid4

import pytest

from store_manager.services.access import callers
from store_manager.services.shop import locations, set_up_days, shop
from store_manager.services.shop.values import Till

NORTH, SOUTH = "north", "south"


def add_location(code):
    """Add a location, unless the store has it."""
    if not shop.read().find_location(code):
        locations.create({"location": code, "name": code.title()})


@contextmanager
def chain_of_shops():
    """Give the store the locations `north` and `south`."""
    with locations_restored():
        add_location(NORTH)
        add_location(SOUTH)
        yield


@contextmanager
def locations_restored():
    """Remove the locations that the block adds, which no request can do. Their stocks and orders stay.

    The other locations get their former details back.
    """
    former = shop.read()
    former_codes = {location.location for location in former.all_locations}

    def restore(present):
        tills = tuple(till for till in present.tills if till.location in former_codes)
        return replace(present, locations=former.locations, sole_set_up_until=former.sole_set_up_until, tills=tills)

    try:
        yield
    finally:
        shop.update(restore)


@pytest.fixture
def chain(database):  # noqa: ARG001
    """The store has the locations `main`, `north` and `south` during this test."""
    with chain_of_shops():
        yield


@pytest.fixture(autouse=True)
def _one_time_zone_without_database(request, monkeypatch):
    """A unit test has no settings to read, so every location has the time zone of the store."""
    if request.path.is_relative_to(request.config.rootpath / "tests" / "unit"):
        monkeypatch.setattr(locations, "timezone_of", lambda _, default: default)


def add_till(location):
    """Return the code of a new till at a location."""
    till = Till(uuid4().hex, location=location)
    shop.update(lambda before: replace(before, tills=(*before.tills, till)))
    return till.till


def limit_caller(monkeypatch, *codes, role="manager"):
    """Let a caller who is limited to these locations make the next requests."""
    monkeypatch.setattr(callers, "caller", lambda: callers.Caller("Marie", role, UUID(int=1), locations=codes))


@pytest.fixture
def after_set_up(monkeypatch):
    """No location is in set-up unless the test names its day, so that a count's difference is a loss or a surplus."""
    monkeypatch.setattr(set_up_days, "USUAL_DAYS", -10_000)
