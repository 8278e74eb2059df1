"""The locations in the shop's settings."""

import pytest

from store_manager.errors import RequestInvalid
from store_manager.services.shop import locations
from tests.support.shop.locations import limit_caller

pytestmark = pytest.mark.one_location


@pytest.mark.usefixtures("chain")
def test_a_location_is_added_changed_closed_and_reopened(api):
    new = {"location": " East ", "name": "East", "timezone": "america/halifax", "key": "open-east"}
    created = api.call("POST", "/locations", status=201, **new)
    assert (created["location"], created["timezone"], created["closed"]) == ("east", "America/Halifax", False)
    assert api.call("POST", "/locations", **new) == created
    api.call("POST", "/locations", status=409, location="east", name="Other")
    assert api.send("POST", "/locations", **new | {"location": "west"}).json["code"] == "IDEMPOTENCY_KEY_REUSED"
    listed = api.call("GET", "/locations")["locations"]
    assert [one["location"] for one in listed] == ["main", "north", "south", "east"]

    assert api.call("PATCH", "/locations/east", closed=True) == created | {"closed": True}
    with pytest.raises(RequestInvalid, match="east, which is closed"):
        locations.resolve("east")
    assert locations.resolve("EAST ", allows_closed=True) == "east"
    api.call("PATCH", "/locations/east", closed=False)
    assert (locations.resolve("east"), locations.resolve(None)) == ("east", "main")
    with pytest.raises(RequestInvalid, match="the locations are main, north, south, east"):
        locations.resolve("west")
    api.call("GET", "/locations/west", status=404)


@pytest.mark.usefixtures("till", "chain")
def test_a_wrong_location_is_refused_and_nothing_is_written(api, monkeypatch):
    version = api.call("GET", "/shop")["version"]
    for param, values in [
        ("location", {"location": "all"}),
        ("location", {"location": "east shop"}),
        ("name", {"name": "NORTH"}),
        ("timezone", {"timezone": "America"}),
        ("tax_classes[0].name", {"tax_classes": [{"name": "luxury", "taxes": []}]}),
        ("tax_classes[0].taxes", {"tax_classes": [{"name": "standard", "taxes": ["HST"]}]}),
    ]:
        problem = api.call("POST", "/locations", status=400, **{"location": "east", "name": "East"} | values)
        assert problem["errors"][0]["param"] == param
    api.call("PATCH", "/locations/main", closed=True, status=400)
    limit_caller(monkeypatch, "north", role="owner")
    api.call("POST", "/locations", location="east", name="East", status=403)
    api.call("PATCH", "/locations/south", closed=True, status=403)
    api.call("PATCH", "/shop", name="Mine", status=403)
    assert api.call("GET", "/shop")["version"] == version


@pytest.mark.usefixtures("chain")
def test_a_till_keeps_its_location_for_good(api, till):
    def put(*tills, **more):
        return api.call("PATCH", "/shop", tills=list(tills), **more)

    code = till[::-1]
    put({"till": code, "location": "west"}, status=400)
    put({"till": till, "location": "north"}, status=400)
    put({"till": code, "location": "North"})
    assert put({"till": code, "name": "Front"})["tills"] == [{"till": code, "name": "Front", "location": "north"}]
    api.call("GET", f"/tills/{code}")
    put()
    assert "north" in put({"till": code, "location": "main"}, status=400)["errors"][0]["message"]
    assert put({"till": code})["tills"][0]["location"] == "north"


@pytest.mark.usefixtures("till", "chain")
def test_the_settings_are_shown_as_they_apply_at_a_location(api):
    classes = [{"name": "standard", "taxes": ["GST"]}]
    api.call("PATCH", "/locations/north", address="5 North St", timezone="America/Regina", tax_classes=classes)
    north = api.call("GET", "/shop?location=north")
    assert (north["address"], north["timezone"]) == ("5 North St", "America/Regina")
    assert classes[0] in north["tax_classes"]
    assert classes[0] not in api.call("GET", "/shop")["tax_classes"]
    problem = api.call("PATCH", "/shop", status=400, preset="sales-tax", percent=5)
    assert "north" in problem["errors"][0]["message"]
