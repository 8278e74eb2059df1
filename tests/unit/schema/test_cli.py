"""The command line's root: verbs are imported when they are used, and an error is one line."""

from __future__ import annotations

import subprocess
import sys
from contextlib import nullcontext
from pathlib import Path
from unittest.mock import Mock

import click
import pytest
from click.testing import CliRunner

from store_manager import cli
from store_manager.errors import StoreError
from store_manager.schema.runner import SyncOptions
from store_manager.schema.syncs import SyncResult
from store_manager.settings import Settings

PACKAGE = Path(cli.__file__).parent


class TooTired(StoreError):
    code = "TOO_TIRED"


@pytest.fixture
def failing(monkeypatch: pytest.MonkeyPatch) -> str:
    """A verb that fails in the store's own way."""

    @click.command()
    def fail() -> None:
        raise TooTired("The store is too tired: let it sleep")

    monkeypatch.setitem(cli.COMMANDS, "fail", ("settings", "Fail."))
    monkeypatch.setattr("store_manager.cli.settings.fail", fail, raising=False)
    return "fail"


def test_an_error_of_the_store_is_one_line_on_standard_error_and_status_1(failing: str) -> None:
    result = CliRunner().invoke(cli.main, [failing])
    assert (result.exit_code, result.stdout, result.stderr) == (1, "", "Error: The store is too tired: let it sleep\n")


def test_a_verb_that_this_installation_was_made_without_says_so(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setitem(sys.modules, "store_manager.hosting.lab", None)
    monkeypatch.delitem(sys.modules, "store_manager.cli.lab", raising=False)
    result = CliRunner().invoke(cli.main, ["lab", "status"])
    assert result.exit_code == 1
    assert result.stderr.startswith("Error: `store-manager lab` is not part of this installation")
    assert result.stderr.endswith(": install store-manager[lab]\n")
    assert result.stderr.count("\n") == 1


@pytest.mark.parametrize("verb", ["schema check", "audit"])
def test_a_check_that_was_not_made_has_another_status_than_one_that_found_something(
    monkeypatch: pytest.MonkeyPatch, verb: str
) -> None:
    monkeypatch.setenv("CASSANDRA_PORT", "none")
    result = CliRunner().invoke(cli.main, verb.split())
    assert (result.exit_code, result.stdout, result.stderr.count("\n")) == (3, "", 1)


def test_an_unknown_verb_is_a_mistake_of_the_caller() -> None:
    result = CliRunner().invoke(cli.main, ["dance"])
    assert result.exit_code == 2
    assert "No such command 'dance'" in result.stderr


def test_the_help_names_every_verb_and_imports_none() -> None:
    script = (
        "import sys; from store_manager.cli import main; main(['--help'], standalone_mode=False); "
        "print(*[name for name in sys.modules if name.startswith(('store_manager.', 'cassandra', 'flask'))])"
    )
    told = subprocess.run([sys.executable, "-c", script], capture_output=True, text=True, check=True, timeout=60).stdout
    *lines, imported = told.splitlines()
    assert {line.split()[0] for line in lines if line.startswith("  ") and line.split()} >= set(cli.COMMANDS)
    assert set(imported.split()) == {
        "store_manager.cli",
        "store_manager.errors",
        "store_manager.utils",
        "store_manager.utils.journald",
    }


@pytest.mark.parametrize("verb", ["keys", "export"])
def test_a_verb_that_checks_no_input_of_the_api_starts_without_the_controllers(verb: str) -> None:
    script = (
        f"import sys; from store_manager.cli import main; main.get_command(None, '{verb}'); "
        "sys.exit('store_manager.controllers' in sys.modules)"
    )
    assert subprocess.run([sys.executable, "-c", script], check=False, timeout=60).returncode == 0


def test_every_file_of_verbs_is_reached_and_every_verb_is_there() -> None:
    paths = [path for path in PACKAGE.rglob("*.py") if "@click." in path.read_text(encoding="utf-8")]
    files = {Path(path.relative_to(PACKAGE).parts[0]).stem for path in paths} - {"__init__"}
    assert {module.partition(".")[0] for module, _ in cli.COMMANDS.values()} == files
    for name in cli.COMMANDS:
        command = cli.main.get_command(click.Context(cli.main), name)
        assert command is not None
        assert command.help


@pytest.mark.parametrize(
    ("options", "reason"),
    [
        ("--fill products.colour", "No Model declares"),
        ("--fill products.product_id", "partition key"),
        ("--fill orders.note", "handle null"),
        ("--fill products.name --from products.sku", "without the table"),
        ("--from sku", "needs --fill"),
    ],
)
def test_no_back_fill_is_written_that_could_not_run(options, reason, tmp_path):
    result = CliRunner().invoke(cli.main, ["schema", "new", "Fill", "--migrations", str(tmp_path), *options.split()])
    assert reason in result.stderr
    assert not list(tmp_path.iterdir())


def test_a_back_fill_is_written_that_copies_the_named_column(tmp_path):
    options = ["--migrations", str(tmp_path), "--fill", "products.description", "--from", "name"]
    assert CliRunner().invoke(cli.main, ["schema", "new", "Fill", *options]).exit_code == 0
    written = (tmp_path / "0001_fill.py").read_text()
    assert 'step.fill("products", "description", columns=["name"]' in written
    assert 'return row["name"]' in written


@pytest.mark.parametrize(
    ("option", "chosen"),
    [
        ("--without 10.0.0.2 --without 10.0.0.3", {"without": ("10.0.0.2", "10.0.0.3")}),
        ("--servers-stopped", {"servers_stopped": True}),
        ("--wait-s 2.5", {"wait_s": 2.5}),
    ],
)
def test_a_sync_gets_the_options_about_other_nodes_and_processes(monkeypatch, option, chosen):
    monkeypatch.setattr("store_manager.cli.schema._connected", lambda **_: nullcontext((Mock(), Settings())))
    monkeypatch.setattr("store_manager.cli.schema.sync", sync := Mock(return_value=SyncResult()))
    assert CliRunner().invoke(cli.main, f"schema sync {option}").exit_code == 0
    assert sync.call_args.kwargs["options"] == SyncOptions(**chosen)
