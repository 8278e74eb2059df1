"""A customer's group decides prices, so only somebody who may change prices sets it."""

from uuid import UUID, uuid4

import pytest

from store_manager.services.customers import users
from tests.support.races import follow_once
from tests.support.shop.web_shops import KeyClient, closed_store


@pytest.fixture
def owner(app):
    with closed_store(app) as client:
        yield client


def test_a_clerk_and_a_web_shop_can_only_repeat_the_group(app, owner):
    clerk, web = KeyClient(app, "Léo", "clerk"), KeyClient(app, "Web shop", "webshop")
    new = {"name": f"Café {uuid4().hex}", "email": f"{uuid4().hex}@example.ca"}
    for caller in (clerk, web):
        caller.post("/users", new | {"customer_group": "Trade"}, status=403)
    clerk.post("/batches/customers", {"lines": [new | {"customer_group": "Trade"}]}, status=403)
    url = f"/users/{web.post('/users', new)['user_id']}"
    owner.call("PATCH", url, customer_group="Métiers", phone="555 0100")

    for group in ("Staff", None):
        for caller in (clerk, web):
            caller.request("PATCH", url, {"customer_group": group}, status=403)
        for named in ({"email": new["email"].upper()}, {"name": new["name"], "phone": "555-0100"}):
            clerk.post("/batches/customers", {"lines": [named | {"customer_group": group}]}, status=403)
    for caller in (clerk, web):
        assert caller.call("PATCH", url, city="Laval")["customer_group"] == "Métiers"
        assert caller.call("PATCH", url, customer_group=" METIERS")["customer_group"] == "Métiers"
    repeated = clerk.post("/batches/customers", {"lines": [new | {"customer_group": "metiers"}]}, status=207)
    assert repeated["lines"][0]["outcome"] == "unchanged"

    removed = owner.post("/batches/customers", {"lines": [new | {"customer_group": None}]}, status=207)
    assert removed["lines"][0]["from"] == {"customer_group": "Métiers"}
    assert owner.get(url)["customer_group"] is None
    changes = owner.get(f"/changes?kind=USER&id={url.removeprefix('/users/')}")["changes"]
    assert [one["by"] for one in changes if "customer_group" in (one["details"] or "")] == ["Marigold"] * 2


def test_a_repeated_group_does_not_come_back_after_a_manager_has_removed_it(app, owner, monkeypatch):
    clerk = KeyClient(app, "Léo", "clerk")
    user_id = owner.post("/users", {"name": "Ada", "customer_group": "Trade"})["user_id"]
    follow_once(monkeypatch, users, "get", lambda _: users.change(UUID(user_id), {"customer_group": None}, None))
    changed = clerk.call("PATCH", f"/users/{user_id}", city="Laval", customer_group="Trade")
    assert (changed["city"], changed["customer_group"]) == ("Laval", None)
