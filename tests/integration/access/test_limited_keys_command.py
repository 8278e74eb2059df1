"""`store-manager keys` limits a key or a link to locations, a role and a time."""

import json
from contextlib import nullcontext
from datetime import timedelta

import pytest
from click.testing import CliRunner

from store_manager.cli import keys as command
from store_manager.services.access import keys
from tests.support.browser.sites import unique_word


@pytest.mark.parametrize("verb", ["create", "link"])
@pytest.mark.usefixtures("chain")
def test_a_key_is_limited_to_the_named_locations_and_an_unknown_one_makes_no_key(verb, monkeypatch, settings):
    monkeypatch.setattr(command, "_connected", lambda _: nullcontext())
    monkeypatch.setattr(command, "load", lambda: settings)
    name = unique_word()

    def run(*arguments):
        return CliRunner().invoke(command.keys, arguments)

    try:
        keys.create(f"{name} owner", "owner")  # a link needs a store that asks for keys
        refused = run(verb, name, "--role", "clerk", "--location", "west")
        assert (refused.exit_code, "unknown location 'west'" in refused.stderr) == (2, True)
        assert run(verb, name, "--role", "clerk", "--location", "South ", "--location", "north").exit_code == 0
        listed = json.loads(run("list", "--json").stdout)
        assert [key["locations"] for key in listed if key["name"] == name] == [["north", "south"]]
    finally:
        for key in keys.list_all():
            if key.name.startswith(name):
                keys.remove(key)


@pytest.mark.usefixtures("database")
def test_a_key_lasts_its_days_and_a_link_has_its_role_and_its_address(monkeypatch, settings):
    monkeypatch.setattr(command, "_connected", lambda _: nullcontext())
    monkeypatch.setattr(command, "load", lambda: settings)
    try:
        CliRunner().invoke(command.keys, "create Ada --role owner --days 7")
        link = CliRunner().invoke(command.keys, "link Bob --role manager --url https://shop.example/")
        assert link.stdout.startswith("https://shop.example/sign-in#")
        ada, bob = sorted(keys.list_all(), key=lambda key: key.name)
        assert (ada.role, bob.role) == ("owner", "manager")
        assert round((ada.ends_at - ada.created_at) / timedelta(days=1)) == 7
    finally:
        for key in keys.list_all():
            keys.remove(key)
