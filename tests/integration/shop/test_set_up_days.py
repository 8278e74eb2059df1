"""The last day of a location's set-up: who sets it, and what keeps it."""

from datetime import date

import pytest

from store_manager.dao import shop_versions as shop_version_rows
from store_manager.services.shop import shop
from tests.support.shop.locations import locations_restored

pytestmark = pytest.mark.one_location

DAY = "2024-02-29"


@pytest.fixture(autouse=True)
def _restored(database):  # noqa: ARG001
    with locations_restored():
        yield


def days_of(api):
    return {one["location"]: one["set_up_until"] for one in api.call("GET", "/locations")["locations"]}


def test_a_single_shop_has_the_day_in_a_column_and_its_location_still_follows_its_name(api):
    assert days_of(api) == {"main": None}
    assert api.call("PATCH", "/locations/main", set_up_until=DAY)["set_up_until"] == DAY
    api.call("PATCH", "/shop", name="Corner Books")
    main = api.call("GET", "/locations/main")
    assert (main["name"], main["set_up_until"]) == ("Corner Books", DAY)
    assert shop.read().find_location("main").set_up_until == date(2024, 2, 29)

    api.call("POST", "/locations", location="east", name="East", set_up_until="2024-03-31", status=201)
    assert days_of(api) == {"main": DAY, "east": "2024-03-31"}
    row = shop_version_rows.find_newest()
    assert row.set_up_until == {"main": date(2024, 2, 29), "east": date(2024, 3, 31)}
    assert "set_up_until" not in row.document

    api.call("PATCH", "/locations/main", set_up_until=None)
    assert days_of(api) == {"main": None, "east": "2024-03-31"}


@pytest.mark.usefixtures("during_upgrade_to_1_5")
def test_the_day_waits_for_the_upgrade(api):
    assert api.call("PATCH", "/locations/main", set_up_until=DAY, status=409)["code"] == "UPGRADE_UNFINISHED"
    api.call("POST", "/locations", location="east", name="East", set_up_until=DAY, status=409)
    api.call("POST", "/locations", location="east", name="East", set_up_until=None, status=201)
    api.call("PATCH", "/locations/main", phone="555 0100", set_up_until=None)
    assert days_of(api) == {"main": None, "east": None}
