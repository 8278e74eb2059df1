"""A chain for tests. Locations belong to the whole keyspace, so they are taken out of the settings afterwards."""

from contextlib import contextmanager
from dataclasses import replace
from uuid import UUID, uuid4

import pytest

from store_manager.models.locations import MAIN
from store_manager.services.access import callers
from store_manager.services.shop import locations, shop

NORTH, SOUTH = "north", "south"


@contextmanager
def chain_of_shops():
    """Add the locations `north` and `south`."""
    try:
        for code in (NORTH, SOUTH):
            if not shop.read().find_location(code):
                locations.create({"location": code, "name": code.title()})
        yield
    finally:
        remove_locations()


def remove_locations():
    """Leave the shop with one location, which no request can do. The stocks and orders of the others stay."""

    def remove(before):
        tills = tuple(one for one in before.tills if one.location == MAIN)
        return replace(before, locations=(), tills=tills)

    shop.update(remove)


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
    till = shop.Till(uuid4().hex, location=location)
    shop.update(lambda before: replace(before, tills=(*before.tills, till)))
    return till.till


def limit_caller(monkeypatch, *codes, role="manager"):
    """Let a caller who is limited to these locations make the next requests."""
    monkeypatch.setattr(callers, "caller", lambda: callers.Caller("Marie", role, UUID(int=1), locations=codes))
