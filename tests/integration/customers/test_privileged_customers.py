"""A clerk can't change who a customer with a group, a tax exemption or an account is."""

from uuid import uuid4

import pytest

from tests.support.shop.staff import PIN, Team, reopen
from tests.support.shop.web_shops import KeyClient, closed_store

PRIVILEGES = {
    "group": lambda owner, path: owner.call("PATCH", path, customer_group="Trade"),
    "exemption": lambda owner, path: owner.call("PATCH", path, tax_exemption="Certificate 12"),
    "account": lambda owner, path: owner.call("PUT", f"{path}/account", limit=100),
}


@pytest.fixture
def owner(app):
    with closed_store(app) as client:
        yield client


def new_customer(caller):
    return caller.post("/users", {"name": "Acme", "email": f"{uuid4().hex}@example.ca"})


@pytest.mark.parametrize("grant", PRIVILEGES.values(), ids=PRIVILEGES)
def test_only_a_manager_changes_the_name_the_address_for_mail_or_the_numbers(app, owner, grant):
    clerk, user = KeyClient(app, "Léo", "clerk"), new_customer(owner)
    path = f"/users/{user['user_id']}"
    assert clerk.call("PATCH", path, name="Acme Inc")["name"] == "Acme Inc"
    grant(owner, path)

    for change in ({"name": "Bob"}, {"email": "bob@example.ca"}, {"tax_number": "123"}, {"business_number": "4"}):
        clerk.request("PATCH", path, change, status=403)
        clerk.post("/batches/customers", {"lines": [change | {"user_id": user["user_id"]}]}, status=403)
    clerk.request("PATCH", path, {"email": None}, status=403)
    clerk.post("/batches/customers", {"lines": [{"email": user["email"], "name": "Bob"}]}, status=403)

    clerk.post("/batches/customers", {"lines": [{"email": user["email"].upper(), "name": "Acme Inc", "city": "Laval"}]})
    kept = clerk.call("PATCH", path, name="Acme Inc", phone="555 0100")
    assert (kept["email"], kept["city"], kept["phone"]) == (user["email"], "Laval", "555 0100")
    assert KeyClient(app, "Mia", "manager").call("PATCH", path, name="Apex")["name"] == "Apex"


def test_a_web_shop_keeps_its_own_trade_customer_up_to_date(app, owner):
    web = KeyClient(app, "Web", "webshop")
    path = f"/users/{new_customer(web)['user_id']}"
    PRIVILEGES["group"](owner, path)
    assert web.call("PATCH", path, name="Apex")["name"] == "Apex"


def test_a_manager_approves_a_new_name_by_pin(app):
    try:
        team = Team(app)
        user = team.owner.post("/users", json={"name": "Acme", "customer_group": "Trade"}).json
        clerk, path = team.enrol(), f"/users/{user['user_id']}"
        clerk.post("/session/pin", json={"staff_id": team.add("Léo"), "pin": PIN})
        wish = clerk.patch(path, json={"name": "Apex"}).json["approval_request"]
        given = {"request": wish, "staff_id": team.owner_id, "pin": PIN}
        approval = clerk.post("/session/approvals", json=given).json["approval_id"]
        assert clerk.patch(path, json={"name": "Apex"}, headers={"Approval": approval}).json["name"] == "Apex"
    finally:
        reopen(app)
