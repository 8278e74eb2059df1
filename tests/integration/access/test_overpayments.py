"""A credit on an account lets its customer buy past the limit, so a clerk alone can leave only a small one."""

from uuid import uuid4

import pytest

from store_manager.app import create_app
from tests.support.shop.staff import PIN, Team


@pytest.fixture(scope="module")
def team(settings, database):
    return Team(create_app(settings, database))


@pytest.fixture(scope="module")
def clerk(team):
    return team.till_of(team.add("Ada"))


def open_account(team, debt, limit):
    user_id = team.owner.post("/users", json={"name": "Tom"}).json["user_id"]
    path = f"/users/{user_id}/account"
    team.owner.put(path, json={"limit": 500})
    if debt:
        items = [{"product_id": team.product(price=debt), "quantity": 1}]
        team.owner.post("/sales", json={"items": items, "user_id": user_id, "payments": [{"method": "STORE_ACCOUNT"}]})
    assert team.owner.put(path, json={"limit": limit}).json["debt"] == f"{debt}.00"
    return path


@pytest.mark.parametrize(
    ("debt", "limit", "amounts", "statuses", "debt_left"),
    [
        (30, 500, ["31.00"], [201], "-1.00"),
        (0, 500, ["9000.00", "50.01", "50.00"], [403, 403, 201], "-50.00"),
        (0, 500, ["30.00", "30.00"], [201, 403], "-30.00"),
        (30, 0, ["33.01", "33.00"], [403, 201], "-3.00"),
    ],
)
def test_a_clerk_leaves_a_credit_of_at_most_a_tenth(team, clerk, debt, limit, amounts, statuses, debt_left):
    path = open_account(team, debt, limit)
    responses = [clerk.post(f"{path}/payments", json={"amount": amount, "method": "CARD"}) for amount in amounts]
    assert ([one.status_code for one in responses], clerk.get(path).json["debt"]) == (statuses, debt_left)


def test_a_manager_approves_a_large_overpayment_which_is_booked_once(team, clerk):
    path, key = open_account(team, 0, 500), {"Idempotency-Key": uuid4().hex}
    body = {"amount": "9000.00", "method": "CARD"}
    refusal = clerk.post(f"{path}/payments", json=body, headers=key).json
    assert "buy past the credit limit" in refusal["detail"]

    asked = {"request": refusal["approval_request"], "staff_id": team.add("Max", "manager"), "pin": PIN}
    approval = {"Approval": clerk.post("/session/approvals", json=asked).json["approval_id"]}
    for headers in (key | approval, key):
        assert clerk.post(f"{path}/payments", json=body, headers=headers).status_code == 201
    assert clerk.get(path).json["debt"] == "-9000.00"
