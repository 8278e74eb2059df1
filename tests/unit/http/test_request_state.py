"""No context variable outlives the request or the command that set it."""

from contextvars import Context

import click
import pytest
from click.testing import CliRunner

from store_manager import cli
from store_manager.http.fields import DECIMAL_PLACES


@pytest.mark.parametrize("path", ["/livez", "/nowhere", "/products?limit=0", "/swagger.json"])
def test_a_request_leaves_no_context_variable_behind(client, path):
    context = Context()
    context.run(client.get, path)
    assert [variable.name for variable in context] == []


def test_a_command_leaves_no_context_variable_behind(monkeypatch):
    verb = click.Command("import", callback=lambda: DECIMAL_PLACES.set(0))
    monkeypatch.setattr(cli, "_import_command", lambda _name: verb)
    context = Context()
    assert context.run(CliRunner().invoke, cli.main, ["import"]).exit_code == 0
    assert [variable.name for variable in context] == []
