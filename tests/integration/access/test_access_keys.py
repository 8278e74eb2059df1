"""Access keys on a real database: made, used, revoked, by the API and by the command line."""

from __future__ import annotations

import json
from concurrent.futures import ThreadPoolExecutor
from typing import TYPE_CHECKING, Any
from unittest.mock import Mock, create_autospec
from uuid import UUID, uuid4

import pytest
from click.testing import CliRunner

from store_manager.app import create_app
from store_manager.cli import main
from store_manager.dao import access_keys as access_key_rows
from store_manager.database import connections
from store_manager.database.connections import Database
from store_manager.errors import DatabaseUnavailable
from store_manager.http.contexts import EXTENSION
from store_manager.services.access import callers, staff
from store_manager.services.access import keys as access_keys

if TYPE_CHECKING:
    from collections.abc import Iterator

    from flask import Flask

    from store_manager.settings import Settings


@pytest.fixture
def app(settings: Settings, database: Database) -> Iterator[Flask]:
    """A store that reads its keys, and forgets them in the end: others use the same keyspace."""
    app = create_app(settings, database)
    yield app
    for key in access_keys.list_all():
        access_keys.remove(key)


@pytest.fixture
def client(app: Flask) -> Any:
    return app.test_client()


def bearer(secret: str) -> dict[str, str]:
    return {"Authorization": f"Bearer {secret}"}


def make(client: Any, maker: str, **values: Any) -> Any:
    return client.post("/keys", json={"name": uuid4().hex, "role": "clerk"} | values, headers=bearer(maker))


def test_the_first_key_closes_the_store_and_may_make_others(client: Any) -> None:
    assert client.get("/products").status_code == 200
    refused = make(client, "", role="manager")
    assert (refused.status_code, refused.json["errors"][0]["param"]) == (400, "role")
    assert client.get("/products").status_code == 200

    made = make(client, "", name=" Marie ", role="owner")
    assert (made.status_code, made.json["name"], made.json["created_by"]) == (201, "Marie", None)
    assert client.get("/products").status_code == 401
    owner = made.json["secret"]
    clerk = make(client, owner).json
    assert clerk["created_by"] == "Marie"
    assert client.get("/orders", headers=bearer(clerk["secret"])).status_code == 200
    listed = client.get("/keys", headers=bearer(owner))
    assert [key["role"] for key in listed.json["keys"]] == ["clerk", "owner"]
    assert "secret" not in listed.text
    assert "digest" not in listed.text


def test_a_revoked_key_lets_nobody_in_and_the_store_stays_closed(client: Any) -> None:
    owner = make(client, "", role="owner").json
    clerk = make(client, owner["secret"]).json
    for _ in range(2):
        assert client.delete(f"/keys/{clerk['key_id']}", headers=bearer(owner["secret"])).status_code == 204
    assert client.get("/orders", headers=bearer(clerk["secret"])).status_code == 401
    assert client.delete(f"/keys/{uuid4()}", headers=bearer(owner["secret"])).json["code"] == "ACCESS_KEY_NOT_FOUND"
    client.delete(f"/keys/{owner['key_id']}", headers=bearer(owner["secret"]))
    assert client.get("/orders").status_code == 401


def test_a_name_has_two_keys_at_a_time(client: Any, travel: Any) -> None:
    owner = make(client, "", role="owner").json["secret"]
    access_keys.create("till", "clerk", days=1)
    travel.by(days=1)  # a key that has ended does not count, and neither does a link
    access_keys.create_link("till", "clerk")
    first, second, third = (make(client, owner, name=name) for name in ("till", "Till", "TILL "))
    assert (first.status_code, second.status_code, third.json["code"]) == (201, 201, "ACCESS_KEY_LIMIT")
    client.delete(f"/keys/{first.json['key_id']}", headers=bearer(owner))
    assert make(client, owner, name="Store-Manager").json["errors"][0]["param"] == "name"
    assert make(client, owner, name="till").status_code == 201


def test_nobody_gives_or_takes_more_than_their_own_role(app: Flask) -> None:
    context = app.extensions[EXTENSION]
    context.roles["hirer"] = context.roles["clerk"] | {"create_key", "revoke_key"}
    client: Any = app.test_client()
    owner = make(client, "", role="owner").json
    hirer = make(client, owner["secret"], role="hirer").json["secret"]
    assert make(client, hirer, role="clerk").status_code == 201
    assert make(client, hirer, role="manager").json["code"] == "OPERATION_NOT_ALLOWED"
    assert make(client, hirer, role="king").json["errors"][0]["param"] == "role"
    assert client.delete(f"/keys/{owner['key_id']}", headers=bearer(hirer)).status_code == 403


def test_the_command_line_makes_lists_revokes_and_clears_keys(
    client: Any, app: Flask, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(connections, "connect", lambda _: create_autospec(Database, instance=True))

    monkeypatch.setattr(callers, "await_servers", lambda: None)

    def run(*verb: str) -> Any:
        done = CliRunner().invoke(main, ["keys", *verb])
        app.extensions[EXTENSION].keys.read()
        return done

    made = run("create", "till 2", "--role", "clerk", "--days", "7")
    assert made.exit_code == 0, made.output
    secret = made.stdout.strip()
    assert client.get("/orders", headers=bearer(secret)).status_code == 200
    assert "one of viewer, clerk" in run("create", "till 2", "--role", "king").stderr
    assert secret not in run("list").stdout
    [key] = json.loads(run("list", "--json").stdout)
    assert (key["name"], key["role"], key["kind"], key["revoked_at"]) == ("till 2", "clerk", "KEY", None)
    assert run("revoke", "nobody").exit_code == 1
    assert key["key_id"] in run("revoke", "till 2").stdout
    assert client.get("/orders", headers=bearer(secret)).status_code == 401
    assert "revoked" in run("list").stdout
    monkeypatch.setenv("COLUMNS", "60")
    run("create", "shop [web] :key:", "--role", "viewer")
    assert {key["key_id"], "[web]", ":key:", "UTC"} <= set(run("list").stdout.split())

    leaked, other = (run("create", name, "--role", "owner").stdout.strip() for name in ("Marie", "Ada"))
    child = make(client, leaked, name="thief", role="owner").json["secret"]
    grandchild = make(client, child, name="friend", role="clerk").json["secret"]
    assert "(key, clerk) of friend" in run("revoke", "Marie").stdout
    assert client.get("/orders", headers=bearer(grandchild)).status_code == 200

    def hire(name: str, role: str, maker: str) -> str:
        hired = client.post("/staff", json={"name": name, "role": role, "pin": "2580"}, headers=bearer(maker))
        return str(hired.json["staff_id"])

    hire("Ann", "clerk", other)
    client.patch(f"/staff/{hire('Bob', 'clerk', other)}", json={"pin": "1470"}, headers=bearer(child))
    eve = hire("Eve", "owner", child)
    callers.set_caller(callers.Caller("Eve", "owner", uuid4(), UUID(eve)))  # signed in by her PIN
    staff.change(UUID(eve), {"name": "Zed"}, lambda *_: None)
    callers.set_caller(callers.Caller("Zed", "owner", uuid4(), UUID(eve)))
    by_eve = access_keys.create("back door", "owner").secret
    callers.set_caller(None)
    assert "the PIN of Zed (owner)" in run("revoke", "Marie").stdout
    assert all(member.has_pin for member in staff.list_all())

    cascaded = run("revoke", "Marie", "--cascade")
    assert {member.name: member.has_pin for member in staff.list_all()} == {"Ann": True, "Bob": False, "Zed": False}
    assert (cascaded.exit_code, cascaded.stdout.splitlines()[-1]) == (0, "  Ann (clerk)")
    assert "No owner has a PIN now" in cascaded.stdout
    assert client.get("/orders", headers=bearer(by_eve)).status_code == 401
    assert [client.get("/orders", headers=bearer(one)).status_code for one in (child, grandchild, other)] == [
        401,
        401,
        200,
    ]

    assert run("clear", "--yes").exit_code == 0
    assert json.loads(run("list", "--json").stdout) == []


HERE = {"Origin": "http://localhost"}
"""What a browser adds to what a page of the store sends."""


@pytest.fixture
def owner(client: Any) -> str:
    return str(make(client, "", name="Marie", role="owner").json["secret"])


def sign_in(client: Any, link: str, **options: Any) -> Any:
    return client.post("/session", json={"code": link}, **({"headers": HERE} | options))


@pytest.mark.usefixtures("owner")
def test_a_link_signs_one_browser_in_once_under_a_key_that_nobody_knew(client: Any, app: Flask) -> None:
    link = access_keys.create_link("till 1", "clerk").secret
    client.set_cookie("store_session", "smk_planted")
    signed_in = sign_in(client, link)
    assert (signed_in.status_code, signed_in.json["name"], signed_in.json["roles"]) == (
        201,
        "till 1",
        ["viewer", "clerk"],
    )
    cookie, *flags = signed_in.headers["Set-Cookie"].split("; ")
    assert {"HttpOnly", "SameSite=Strict", "Path=/", "Max-Age=43200"} <= set(flags)
    assert "Secure" not in flags
    secret = cookie.removeprefix("store_session=")
    assert secret not in {link, "smk_planted"}
    assert client.get("/orders").status_code == 200
    assert client.get("/keys").status_code == 403
    for wrong in (link, secret, "smk_", callers.make_secret()):
        refused = sign_in(app.test_client(), wrong)
        assert (refused.status_code, refused.json["code"]) == (401, "SIGN_IN_LINK_SPENT")
        assert app.test_client().get("/orders", headers=bearer(wrong)).status_code == 401


@pytest.mark.usefixtures("owner")
def test_of_many_browsers_that_use_a_link_at_once_one_is_signed_in(app: Flask) -> None:
    link = access_keys.create_link("till 1", "clerk").secret
    with ThreadPoolExecutor(4) as pool:
        statuses = list(pool.map(lambda _: sign_in(app.test_client(), link).status_code, range(4)))
    assert sorted(statuses) == [201, 401, 401, 401]


@pytest.mark.usefixtures("owner")
def test_a_link_that_is_used_while_it_is_revoked_leaves_nobody_signed_in(client: Any, app: Flask) -> None:
    link = access_keys.create_link("phone", "clerk")
    assert sign_in(client, link.secret).status_code == 201
    access_keys.revoke(link.key)  # as it was read before its use
    app.extensions[EXTENSION].keys.read()
    assert client.get("/orders").status_code == 401


@pytest.mark.usefixtures("owner")
def test_no_other_page_changes_anything_or_signs_in_for_a_signed_in_browser(client: Any) -> None:
    link = access_keys.create_link("Ada", "manager").secret
    for origin in ({}, {"Origin": "null"}, {"Origin": "http://localhost:8080"}, {"Origin": "https://localhost"}):
        assert sign_in(client, link, headers=origin).json["code"] == "ORIGIN_NOT_ALLOWED"
    assert sign_in(client, link).status_code == 201
    product = {"sku": uuid4().hex, "name": "Pen", "price": 1}
    for origin in ({}, {"Origin": "null"}, {"Origin": "http://evil.example"}):
        assert client.post("/products", json=product, headers=origin).json["code"] == "ORIGIN_NOT_ALLOWED"
    assert client.post("/products", json=product, headers=HERE).status_code == 201


def test_a_session_is_ended_by_its_browser_and_from_elsewhere(client: Any, app: Flask, owner: str) -> None:
    for end_from_elsewhere in (False, True):
        sign_in(client, access_keys.create_link("phone", "clerk").secret)
        [cookie] = [client.get_cookie("store_session").value]
        if end_from_elsewhere:
            keys = app.test_client().get("/keys", headers=bearer(owner)).json["keys"]  # type: ignore[index]
            [session] = [key for key in keys if key["kind"] == "SESSION" and key["revoked_at"] is None]
            assert app.test_client().delete(f"/keys/{session['key_id']}", headers=bearer(owner)).status_code == 204
        else:
            assert client.delete("/session", headers=HERE).status_code == 204
            assert client.get_cookie("store_session") is None
        client.set_cookie("store_session", cookie)
        assert client.get("/orders").status_code == 401


def test_the_list_of_changes_tells_who_let_whom_in_and_never_a_secret(client: Any) -> None:
    names = [uuid4().hex for _ in range(3)]
    marie = make(client, "", name=names[0], role="owner").json
    ada = make(client, marie["secret"], name=names[1], role="clerk").json
    link = {"name": names[2], "role": "viewer"}
    url = client.post("/keys/links", json=link, headers=bearer(marie["secret"])).json["url"]
    for _ in range(2):
        assert client.delete(f"/keys/{ada['key_id']}", headers=bearer(marie["secret"])).status_code == 204

    listed = client.get("/changes?kind=access_key", headers=bearer(marie["secret"]))

    found = [one for one in listed.json["changes"] if one["label"] in names]
    assert [(one["label"], one["action"], one["by"], one["details"]) for one in found] == [
        (names[1], "REVOKED", names[0], "kind: KEY; role: clerk"),
        (names[2], "CREATED", names[0], "kind: LINK; role: viewer"),
        (names[1], "CREATED", names[0], "kind: KEY; role: clerk"),
        (names[0], "CREATED", None, "kind: KEY; role: owner"),
    ]
    assert not any(secret in listed.text for secret in (marie["secret"], ada["secret"], url.partition("#")[2]))


@pytest.mark.usefixtures("owner")
def test_a_browser_that_signs_in_again_has_one_session(client: Any, app: Flask) -> None:
    cookies = []
    for name in ("Marie", "Ada"):
        assert sign_in(client, access_keys.create_link(name, "clerk").secret).status_code == 201
        cookies.append(client.get_cookie("store_session").value)
    assert sign_in(client, "smk_spent").status_code == 401
    assert client.get("/session").json["name"] == "Ada"
    former: Any = app.test_client()
    former.set_cookie("store_session", cookies[0])
    assert former.get("/orders").status_code == 401


@pytest.mark.usefixtures("owner")
def test_a_browser_is_signed_in_though_its_former_session_can_not_be_ended(
    client: Any, monkeypatch: pytest.MonkeyPatch
) -> None:
    links = [access_keys.create_link(name, "clerk").secret for name in ("Marie", "Ada")]
    assert sign_in(client, links[0]).status_code == 201
    monkeypatch.setattr(access_key_rows, "revoke", Mock(side_effect=DatabaseUnavailable("planted")))
    assert sign_in(client, links[1]).json["name"] == "Ada"
    assert client.get("/session").json["name"] == "Ada"


@pytest.mark.usefixtures("owner")
def test_with_https_the_cookie_is_secure_and_no_neighbour_can_plant_one(client: Any) -> None:
    https = {"base_url": "https://localhost", "headers": {"Origin": "https://localhost"}}
    signed_in = sign_in(client, access_keys.create_link("phone", "clerk").secret, **https)
    cookie, *flags = signed_in.headers["Set-Cookie"].split("; ")
    assert cookie.startswith("__Host-store_session=smk_")
    assert "Secure" in flags
    assert client.get("/orders", base_url="https://localhost").status_code == 200
    planted: Any = client.application.test_client()
    planted.set_cookie("store_session", cookie.partition("=")[2])
    assert planted.get("/orders", base_url="https://localhost").status_code == 401


def test_an_owner_gets_a_link_with_its_qr_code_to_the_host_that_she_uses(client: Any, owner: str) -> None:
    body = {"name": "phone", "role": "clerk"}
    link = client.post("/keys/links", json=body, headers=bearer(owner), base_url="http://127.0.0.1:5000").json
    address, _, code = link["url"].partition("#")
    assert address == "http://127.0.0.1:5000/sign-in"
    assert link["qr"].startswith("data:image/svg+xml")
    assert client.get("/sign-in").status_code == 200
    assert sign_in(client, code).status_code == 201


def test_without_keys_nobody_has_to_sign_in(client: Any) -> None:
    assert client.get("/session").json["name"] is None
    assert client.post("/keys/links", json={"name": "phone", "role": "owner"}).status_code == 409
    assert client.get("/readyz").json["reasons"] is not None
