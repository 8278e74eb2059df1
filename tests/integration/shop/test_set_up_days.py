"""The last day of a location's set-up: who sets it, and what keeps it."""

from datetime import UTC, date, datetime, time, timedelta
from uuid import uuid4

import pytest

from store_manager.dao import metadata as metadata_rows
from store_manager.dao import shop_versions as shop_version_rows
from store_manager.services.shop import set_up_days, shop
from tests.support.shop.locations import limit_caller, locations_restored

pytestmark = pytest.mark.one_location

DAY = "2024-02-29"


@pytest.fixture(autouse=True)
def _restored(database):  # noqa: ARG001
    with locations_restored():
        yield


def days_of(api):
    return {one["location"]: one["set_up_until"] for one in api.call("GET", "/locations")["locations"]}


def changes_of(api, code):
    listed = api.call("GET", "/changes?kind=LOCATION&limit=100")["changes"]
    return [one for one in listed if one["label"] == code]


def awaited_by(api, flag="true"):
    return [one["location"] for one in api.call("GET", f"/locations?needs_set_up_until={flag}")["locations"]]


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


def test_other_changes_keep_the_day(api):
    api.call("POST", "/locations", location="east", name="East", set_up_until=DAY, status=201)
    as_in_1_4 = {"name": "Far East", "address": None, "phone": "555 0100", "timezone": None, "tax_classes": []}
    for change in (as_in_1_4, {"closed": True}, {"closed": False}):
        assert "warning" not in api.call("PATCH", "/locations/east", **change)
    api.call("PATCH", "/shop", receipt_footer="See you soon")
    api.call("POST", "/locations", location="east", name="Again", status=409)
    assert days_of(api) == {"main": None, "east": DAY}


def test_a_change_that_loses_a_race_keeps_the_other_day_and_lists_what_it_replaced(api, monkeypatch):
    api.call("POST", "/locations", location="east", name="East", status=201)
    check = set_up_days.require_allowed

    def lose_the_race(*_):
        monkeypatch.setattr(set_up_days, "require_allowed", check)
        shop.update(lambda before: before.with_set_up_days({"main": date(2024, 1, 5), "east": date(2024, 1, 6)}))

    monkeypatch.setattr(set_up_days, "require_allowed", lose_the_race)
    api.call("PATCH", "/locations/east", set_up_until=DAY)
    assert days_of(api) == {"main": "2024-01-05", "east": DAY}
    assert changes_of(api, "east")[0]["details"] == f"set_up_until: 2024-01-06 → {DAY}"


def test_only_an_owner_changes_the_day_and_others_may_send_it_back(api, monkeypatch):
    api.call("PATCH", "/locations/main", set_up_until=DAY)
    limit_caller(monkeypatch, role="deputy")
    for day in ("2024-03-01", None):
        assert "Only an owner" in api.call("PATCH", "/locations/main", set_up_until=day, status=403)["detail"]
    api.call("POST", "/locations", location="east", name="East", set_up_until=DAY, status=403)
    api.call("POST", "/locations", location="east", name="East", set_up_until=None, status=201)
    read = api.call("GET", "/locations/main")
    del read["location"], read["last_set_up_day"]
    assert api.call("PATCH", "/locations/main", **read | {"phone": "555 0100"})["phone"] == "555 0100"
    assert days_of(api) == {"main": DAY, "east": None}


def test_the_day_is_at_most_90_days_after_the_local_today(api, travel, today):
    def ahead(days):
        return str(today + timedelta(days=days))

    with travel.to(datetime.combine(today, time(12), UTC).replace(tzinfo=None)):
        [error] = api.call("PATCH", "/locations/main", set_up_until=ahead(91), status=400)["errors"]
        assert (error["param"], error["message"]) == (
            "set_up_until",
            f"must be at most 90 days ahead: {ahead(90)} or earlier",
        )
        api.call("PATCH", "/locations/main", set_up_until=ahead(90))
        east = {"location": "east", "name": "East", "timezone": "Pacific/Kiritimati"}  # it is tomorrow there
        api.call("POST", "/locations", **east, set_up_until=ahead(92), status=400)
        api.call("POST", "/locations", **east, set_up_until=ahead(91), status=201)
    api.call("PATCH", "/locations/main", set_up_until="0001-01-01")
    assert days_of(api) == {"main": "0001-01-01", "east": ahead(91)}


def test_the_response_warns_if_past_periods_may_change(api, today):
    code = uuid4().hex

    def warns(days):
        day = None if days is None else str(today + timedelta(days=days))
        return "past periods" in api.call("PATCH", f"/locations/{code}", set_up_until=day).get("warning", "")

    api.call("POST", "/locations", location=code, name=code, status=201)
    days = [10, 10, 0, -1, 20, 30, None, -1, None]
    assert [warns(one) for one in days] == [False, False, False, True, True, False, False, True, True]


def test_the_table_of_locations_ends_with_the_day_and_has_no_column_for_the_warning(api, app):
    api.call("PATCH", "/locations/main", set_up_until=DAY)
    header, main = app.test_client().get("/locations", headers={"Accept": "text/csv"}).text.splitlines()
    assert header.endswith(",closed,set_up_until,last_set_up_day")
    assert main.endswith(f",false,{DAY},{DAY}")


def test_the_activity_log_shows_each_change_of_the_day_to_those_who_work_there(api, monkeypatch):
    limit_caller(monkeypatch, role="owner")
    api.call("POST", "/locations", location="west", name="West", set_up_until=DAY, status=201)
    for change in (
        {"set_up_until": "2024-03-31"},
        {"set_up_until": "2024-03-31", "phone": "5"},
        {"set_up_until": None},
    ):
        api.call("PATCH", "/locations/West", **change)
    assert [(one["by"], one["details"]) for one in changes_of(api, "west")] == [
        ("Marie", "set_up_until: 2024-03-31 → none"),
        ("Marie", f"set_up_until: {DAY} → 2024-03-31"),
        ("Marie", f"set_up_until: none → {DAY}"),
    ]
    limit_caller(monkeypatch, "main")
    assert changes_of(api, "west") == []


def test_a_location_is_in_set_up_for_its_first_30_days_unless_it_has_a_day(api, travel):
    def last_day_of(code):
        return date.fromisoformat(api.call("GET", f"/locations/{code}")["last_set_up_day"])

    def go_to(days):
        travel.to(datetime.combine(first_day + timedelta(days=days), time(12)))

    first_day = metadata_rows.find_creation_time().date()
    east, west, shut = (uuid4().hex for _ in range(3))
    go_to(29)
    for code in (east, west, shut):
        api.call("POST", "/locations", location=code, name=code, status=201)
    api.call("PATCH", f"/locations/{west}", set_up_until=DAY)
    api.call("PATCH", f"/locations/{shut}", closed=True)
    assert awaited_by(api) == ["main", east]
    go_to(30)
    api.call("PATCH", f"/locations/{east}", name="Far East")
    assert (awaited_by(api), awaited_by(api, "false")) == ([east], ["main", west, shut])
    assert [(last_day_of(code) - first_day).days for code in ("main", east)] == [29, 29 + 29]
    assert str(last_day_of(west)) == DAY
    go_to(29 + 30)
    assert awaited_by(api) == []
