"""`store-manager keys` limits a key or a link to locations."""

import json
from contextlib import nullcontext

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
