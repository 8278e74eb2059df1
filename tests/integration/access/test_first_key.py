"""The first key from `STORE_FIRST_KEY`: a new store takes it once, and nothing brings it back."""

from contextlib import nullcontext
from dataclasses import replace

import pytest
from click.testing import CliRunner
from structlog.testing import capture_logs

from store_manager import app as application
from store_manager.cli import keys as command
from store_manager.cli import main
from store_manager.dao import access_keys as access_key_rows
from store_manager.errors import SettingError
from store_manager.http.contexts import EXTENSION
from store_manager.services.access import callers, first_key, keys
from store_manager.services.system import restores
from tests.support.database import keyspaces


@pytest.fixture
def secret():
    return CliRunner().invoke(main, ["keys", "generate"]).stdout.strip()


@pytest.fixture
def start(settings, database, monkeypatch):
    """Give a function that starts a server for other machines on a new store, and returns a client of it."""
    keyspaces.reset(database)
    monkeypatch.setattr(application, "connect", lambda _settings: database)
    monkeypatch.setattr(database, "close", lambda: None)

    def start_server(secret):
        chosen = replace(settings, store_first_key=secret, http_trusted_proxies=("127.0.0.2",))
        application.require_key(chosen)
        app = application.create_app(chosen, has_jobs=False)
        app.extensions[EXTENSION].connector.require()
        return app.test_client()

    return start_server


def list_keys(client, secret):
    return client.get("/keys", headers={"Authorization": f"Bearer {secret}"})


def test_a_new_store_gets_one_key_of_an_owner_however_often_it_starts(start, secret):
    with capture_logs() as logged:
        start(secret)
        client = start(secret)
    [key] = list_keys(client, secret).json["keys"]
    assert (key["name"], key["role"], key["kind"]) == ("First key", "owner", "KEY")
    assert client.get("/products").status_code == 401
    assert "first_key_ignored" not in str(logged)
    assert secret not in str(logged)


def test_a_revoked_key_stays_revoked_at_the_next_start_which_says_so(start, secret):
    start(secret)
    keys.revoke(keys.get(first_key.KEY_ID))
    with capture_logs() as logged:
        assert list_keys(start(secret), secret).status_code == 401
    assert "first_key_ignored" in str(logged)
    assert secret not in str(logged)


def test_a_slow_server_does_not_revive_the_key_that_another_one_has_created(start, secret, before):
    def create_and_revoke():
        start(secret)
        keys.revoke(*keys.list_all())

    before(access_key_rows, "insert", create_and_revoke)
    assert list_keys(start(secret), secret).status_code == 401
    assert len(keys.list_all()) == 1


def test_another_value_adds_no_key_and_leaves_the_first_one_valid(start, secret):
    start(secret)
    other = callers.make_secret()
    client = start(other)
    assert (list_keys(client, other).status_code, list_keys(client, secret).status_code) == (401, 200)


def test_a_store_that_has_a_key_of_its_own_takes_none_from_the_setting(start, secret):
    keys.revoke(keys.create("Marie", "clerk").key)
    assert list_keys(start(secret), secret).status_code == 401


def test_the_key_does_not_return_after_all_keys_were_removed(start, secret):
    start(secret)
    keys.remove(keys.get(first_key.KEY_ID))
    with pytest.raises(SettingError, match=r"keys create NAME.* STORE_FIRST_KEY is ignored"):
        start(secret)
    first_key.create_once(secret)
    assert keys.list_all() == []


def test_the_setting_does_not_revive_a_key_that_was_revoked_and_cleared_before_it_was_set(start, monkeypatch):
    leaked = keys.create("Marie", "owner")
    keys.revoke(leaked.key)
    monkeypatch.setattr(command, "_connected", lambda _: nullcontext())
    assert CliRunner().invoke(command.keys, ["clear", "--yes"]).exit_code == 0
    with pytest.raises(SettingError, match="STORE_FIRST_KEY is ignored"):
        start(leaked.secret)


def test_a_store_that_was_restored_from_before_its_first_key_does_not_take_it(start, secret):
    restores.record()
    with pytest.raises(SettingError, match="STORE_FIRST_KEY is ignored after a restore"):
        start(secret)


@pytest.mark.parametrize(
    "spoil",
    [lambda _: "changeme", lambda _: "smk_" + "0" * 40, lambda secret: secret[:-1], str.upper],
    ids=["password", "zeros", "cut", "capitals"],
)
def test_a_value_that_is_no_key_stops_the_start_and_is_not_shown(start, secret, spoil):
    with pytest.raises(SettingError, match="store-manager keys generate") as refused:
        start(spoil(secret))
    assert spoil(secret) not in refused.value.message
    assert keys.list_all() == []
