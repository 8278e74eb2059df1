"""A cascade ends all access that came from a leaked key, and nothing else."""

from uuid import UUID

import pytest
from click.testing import CliRunner

from store_manager.cli import keys as command
from store_manager.http.contexts import EXTENSION
from store_manager.services.access import callers, keys, leaks, makers, staff
from store_manager.services.indexes import change_log
from store_manager.services.requests.paging import Page
from tests.support.shop.staff import PIN, new_browser, reopen, sign_in
from tests.support.shop.web_shops import KeyClient, closed_store


@pytest.fixture
def owner(app):
    with closed_store(app) as client:
        yield client


@pytest.fixture
def thief(app, owner):  # noqa: ARG001 - the store needs its owner first
    return KeyClient(app, "Leaked", "owner")


def id_of(name):
    return next(key.key_id for key in keys.list_all() if key.name == name)


def list_access():
    valid = {key.name for key in keys.list_all() if key.revoked_at is None}
    return valid | {member.name for member in staff.list_all() if member.has_pin}


def make_key(browser, name):
    assert browser.post("/keys", json={"name": name, "role": "owner"}).status_code == 201


def enrol(app, maker, name):
    browser = new_browser(app)
    browser.post("/session/device", json={"code": maker.post("/devices", {"name": name})["code"]})
    return browser


def hire(maker, name):
    return maker.post("/staff", {"name": name, "role": "owner", "pin": PIN})["staff_id"]


def test_it_follows_sessions_devices_and_people_without_the_list_of_changes(app, owner, thief, monkeypatch):
    guest, till = new_browser(app), enrol(app, owner, "Till")
    guest.post("/session", json={"code": thief.post("/keys/links", {"name": "Guest", "role": "owner"})["code"]})
    make_key(guest, "By a session")
    keys.remove(keys.get(id_of("Guest")))  # as when its row expires
    ann, bob, foreign = hire(owner, "Ann"), hire(owner, "Bob"), enrol(app, thief, "Foreign")
    sign_in(foreign, ann)
    make_key(foreign, "By a device")
    sign_in(till, bob)
    make_key(till, "By Bob, earlier")
    thief.call("PATCH", f"/staff/{bob}", pin=PIN)
    sign_in(till, bob)
    make_key(till, "By Bob's new PIN")
    sign_in(till, hire(thief, "Eve"))
    make_key(till, "By Eve")
    monkeypatch.setattr(change_log, "find_page", lambda **_: Page([], None))

    owner.request("DELETE", f"/keys/{id_of('Leaked')}?cascade=true")

    assert list_access() == {"Marigold", "Till", "Ann", "By Bob, earlier"}


def test_a_name_finds_what_its_expired_session_has_made(app, owner):
    guest = new_browser(app)
    guest.post("/session", json={"code": owner.post("/keys/links", {"name": "Gone", "role": "owner"})["code"]})
    make_key(guest, "Back door")
    keys.remove(keys.get(id_of("Gone")))

    leaks.revoke_suspects(leaks.find_ids("Gone"))

    assert list_access() == {"Marigold"}


@pytest.mark.usefixtures("owner")
def test_keys_of_an_older_release_are_followed_by_name_also_within_one_millisecond(app, monkeypatch):
    with monkeypatch.context() as older:
        older.setattr(makers, "read_lineage", lambda *_: set())
        at = keys.clocks.now()
        older.setattr(keys.clocks, "now", lambda: at)
        for maker, name in ((None, "Old"), ("Old", "Child"), ("Child", "Grandchild"), ("Grandchild", "Heir")):
            with callers.acting_for(maker):
                secret = keys.create(name, "owner").secret
    app.test_client().post(
        "/keys", json={"name": "New", "role": "clerk"}, headers={"Authorization": f"Bearer {secret}"}
    )

    ended = leaks.revoke_suspects([id_of("Old")])

    assert {key.name for key in ended.keys} == {"Child", "Grandchild", "Heir", "New"}


GRANTS = {"/keys": {"name": "Late", "role": "owner"}, "/staff": {"name": "Late", "role": "owner", "pin": PIN}}


@pytest.mark.parametrize("path", GRANTS)
def test_what_is_made_while_the_cascade_runs_does_not_work(thief, monkeypatch, path):
    read_lineage = makers.read_lineage

    def let_the_cascade_pass(*own_ids):
        lineage = read_lineage(*own_ids)
        keys.revoke(keys.get(id_of("Leaked")))
        leaks.revoke_suspects([id_of("Leaked")])
        return lineage

    monkeypatch.setattr(makers, "read_lineage", let_the_cascade_pass)

    thief.post(path, GRANTS[path], status=401)

    assert list_access() == {"Marigold"}


def test_a_revoked_key_changes_nobody_on_a_server_that_does_not_know_yet(owner, thief):
    ann = hire(owner, "Ann")
    keys.revoke(keys.get(id_of("Leaked")))

    thief.request("PATCH", f"/staff/{ann}", {"role": "clerk"}, status=401)

    assert [(member.role, member.has_pin) for member in staff.list_all() if member.staff_id == UUID(ann)] == [
        ("owner", True)
    ]


def test_only_an_owner_of_all_locations_cascades(app, owner):
    roles = app.extensions[EXTENSION].roles
    roles["hirer"] = roles["clerk"] | {"revoke_key"}
    owner.post("/keys", {"name": "Clerk", "role": "clerk"})
    try:
        KeyClient(app, "Hirer", "hirer").request("DELETE", f"/keys/{id_of('Clerk')}?cascade=true", status=403)
    finally:
        del roles["hirer"]
    assert "Clerk" in list_access()


def test_the_commands_report_only_when_a_running_server_has_followed(app, settings, monkeypatch):
    server = callers.AccessKeys(is_open=True, is_shared=True)
    server.read()
    monkeypatch.setattr(command, "_connected", lambda _: callers.acting_for(None))
    monkeypatch.setattr(command, "load", lambda: settings)
    waits = []
    monkeypatch.setattr(callers, "await_servers", lambda: waits.append(list_access()))
    try:
        for arguments in ("create A --role owner", "create B --role clerk", "revoke B"):
            assert CliRunner().invoke(command.keys, arguments).exit_code == 0
        assert waits == [{"A"}, {"A"}], "it waits after the first key and after a revocation"
        monkeypatch.setattr(callers, "MAX_AGE_S", 0)  # that time has passed, and the regular read is late
        assert not server.is_open()
    finally:
        reopen(app)
