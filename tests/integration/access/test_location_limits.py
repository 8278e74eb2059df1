"""Staff and keys that are limited to locations."""

from uuid import uuid4

import pytest

from tests.support.shop.locations import NORTH, SOUTH
from tests.support.shop.promotions import remove_promotions
from tests.support.shop.staff import PIN, Team, reopen


@pytest.fixture
def team(app):
    try:
        yield Team(app)
    finally:
        reopen(app)


@pytest.mark.usefixtures("chain")
def test_a_limited_owner_can_not_widen_any_limit(app, team):
    ada, owner = team.add("Ada", "owner"), team.owner
    assert owner.patch(f"/staff/{ada}", json={"locations": ["west"]}).status_code == 400
    assert owner.patch(f"/staff/{ada}", json={"locations": [" North"]}).json["locations"] == [NORTH]
    assert owner.patch(f"/staff/{team.owner_id}", json={"locations": [SOUTH]}).json["code"] == "LAST_OWNER"
    wide = owner.post("/keys", json={"name": "Web", "role": "viewer"}).json
    north = team.till_of(ada)
    assert north.get("/session").json["locations"] == [NORTH]
    for wider in ({}, {"locations": []}, {"locations": [NORTH, SOUTH]}):
        body = {"name": "Bo", "role": "manager"} | wider
        for path, more in (("/keys", {}), ("/keys/links", {}), ("/staff", {"pin": PIN})):
            assert north.post(path, json=body | more).status_code == 403
    assert north.patch(f"/staff/{ada}", json={"locations": None}).status_code == 403
    assert north.patch(f"/staff/{team.owner_id}", json={"pin": PIN}).status_code == 403
    assert north.delete(f"/keys/{wide['key_id']}").status_code == 403

    limited = {"name": "Bo", "role": "manager", "locations": [NORTH]}
    headers = {"Authorization": f"Bearer {north.post('/keys', json=limited).json['secret']}"}
    for location, status in ((NORTH, 200), (SOUTH, 403)):
        assert app.test_client().get(f"/tills?location={location}", headers=headers).status_code == status
    code = north.post("/keys/links", json=limited).json["url"].partition("#")[2]
    phone = team.enrol("Phone")
    phone.post("/session", json={"code": code})
    assert phone.get("/session").json["locations"] == [NORTH]


@pytest.mark.usefixtures("chain")
def test_an_approval_holds_only_where_the_manager_works(team):
    manager, ada = team.add("Max", "manager"), team.add("Ada")
    till = team.till_of(ada)
    team.owner.patch(f"/staff/{manager}", json={"locations": [NORTH]})
    items = [{"product_id": team.product(), "quantity": 1}]
    for of_clerk, location, status in (
        ([], SOUTH, 403),
        ([], NORTH, 201),
        ([NORTH, SOUTH], SOUTH, 403),
        ([NORTH, SOUTH], NORTH, 201),
        ([SOUTH], SOUTH, 403),
    ):
        assert team.owner.patch(f"/staff/{ada}", json={"locations": of_clerk}).status_code == 200
        body = {"items": items, "method": "CASH", "location": location}
        request = till.post("/returns", json=body).json["approval_request"]
        approval = till.post("/session/approvals", json={"request": request, "staff_id": manager, "pin": PIN}).json
        approved = till.post("/returns", json=body, headers={"Approval": approval["approval_id"]})
        assert approved.status_code == status, (of_clerk, location)


@pytest.mark.usefixtures("chain")
def test_a_limited_owner_can_not_reach_the_data_and_settings_of_other_locations(team):
    ada = team.add("Ada", "owner")
    team.owner.patch(f"/staff/{ada}", json={"locations": [NORTH]})
    north, levels = team.till_of(ada), {"reorder_points": {SOUTH: 2}, "reorder_targets": {SOUTH: 5}}
    url = f"/products/{team.product(**levels)}"
    for refused in (
        north.patch(url, json={"reorder_points": None}),
        north.patch(url, json={"reorder_targets": {SOUTH: 500}}),
        north.post("/mail-sending/resumption"),
        north.get("/backup"),
    ):
        assert refused.status_code == 403
    own = {name: values | {NORTH: 3} for name, values in levels.items()}
    assert north.patch(url, json=own).json["reorder_points"] == {SOUTH: 2, NORTH: 3}


@pytest.mark.usefixtures("chain")
def test_a_branch_does_not_change_the_whole_chain(team):
    ada = team.add("Ada", "owner")
    team.owner.patch(f"/staff/{ada}", json={"locations": [NORTH]})
    north, product_id = team.till_of(ada), team.product()
    url = f"/products/{product_id}"
    for refused in (
        *(north.patch(url, json=one) for one in ({"sale_price": "0.50"}, {"price": "0.50"}, {"tracked": False})),
        *(north.patch(url, json=one) for one in ({"supplier": "Mine"}, {"purchase_cost": "9"}, {"pack_size": 6})),
        north.delete(url),
        north.delete(team.owner.post("/suppliers", json={"name": uuid4().hex}).location),
        north.post("/batches/prices", json={"lines": [{"product_id": product_id, "price": "0.50"}]}),
        north.post("/restore/waivers", json={"till": "front"}),
        north.post("/restore/applications"),
        north.put(f"{team.owner.post('/users', json={'name': 'Roy'}).location}/account", json={"limit": 100}),
    ):
        assert refused.status_code == 403
    assert north.patch(url, json={"prices": {NORTH: "0.50"}}).status_code == 200


@pytest.mark.usefixtures("chain")
def test_a_percentage_changes_the_prices_of_the_branches_too(team):
    category = uuid4().hex
    url = f"/products/{team.product(price='10.00', prices={NORTH: '12.00'}, category=category)}"
    batch = team.owner.post("/batches/prices", json={"category": category, "percent": -50})
    assert batch.json["lines"][0]["to"] == {"price": "5.00", "prices": {NORTH: "6.00"}}
    assert team.owner.get(url).json["prices"] == {NORTH: "6.00"}
    undone = team.owner.delete(f"/batches/{batch.json['batch_id']}")
    assert undone.json["lines"][0]["taken_back"] == "changed"
    assert team.owner.get(url).json["prices"] == {NORTH: "12.00"}


@pytest.mark.usefixtures("chain")
def test_a_branch_reads_only_its_own_codes_and_each_use_is_listed(team, request):
    request.addfinalizer(remove_promotions)
    ada = team.add("Ada", "manager")
    team.owner.patch(f"/staff/{ada}", json={"locations": [NORTH]})
    for code, places in (("OURS", [NORTH]), ("THEIRS", [SOUTH]), ("ALL", [])):
        tenth = {"name": "Tenth", "kind": "each", "percent": 10}
        team.owner.post("/promotions", json=tenth | {"code": code, "locations": places})
    north = team.till_of(ada)
    assert [one["code"] for one in north.get("/promotions").json["promotions"]] == ["OURS", "***", "ALL"]
    assert "THEIRS" not in north.get("/changes").text
    items = [{"product_id": team.product(price="10.00"), "quantity": 1}]
    team.owner.put(f"/stocks/{items[0]['product_id']}?location={NORTH}", json={"quantity": 1})
    sale = {"items": items, "payments": [{"method": "CARD"}], "location": NORTH, "promotion_codes": ["ours"]}
    assert north.post("/sales", json=sale).status_code == 201
    assert north.get("/changes?only=discounts").json["changes"][0]["discount"] == "1.00"
