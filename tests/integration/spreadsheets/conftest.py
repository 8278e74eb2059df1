"""The command line, for tests of imports."""

from datetime import timedelta
from unittest.mock import create_autospec

import pytest
from click.testing import CliRunner

from store_manager.cli import main
from store_manager.database import connections
from store_manager.services.indexes import sales_sums


@pytest.fixture
def command(monkeypatch, tmp_path):
    """Run a command on the connection of this process. `content` becomes the file that is its last argument."""
    monkeypatch.setattr(sales_sums, "MAX_CLOCK_SKEW", timedelta(0))  # an import of past sales would wait that long
    monkeypatch.setattr(connections, "connect", lambda _: create_autospec(connections.Database, instance=True))

    def run(*verb, content=None, status=0):
        if content is not None:
            (tmp_path / "file.csv").write_text(content.replace("¶", "\n"))
            verb += (str(tmp_path / "file.csv"),)
        done = CliRunner().invoke(main, verb, catch_exceptions=False)
        assert done.exit_code == status, done.output
        return done.output

    return run


@pytest.fixture
def undo(command):
    """Undo the latest action, or the one before so many others, as a person would: by the id that the list shows."""

    def run(*options, ago=0, status=0):
        action_id = command("undo").splitlines()[ago].split()[0]
        return command("undo", "--yes", action_id, *options, status=status)

    return run


@pytest.fixture
def run(monkeypatch, tmp_path):
    """The command line, on the connection of this process and in an empty folder."""
    monkeypatch.setattr(connections, "connect", lambda _: create_autospec(connections.Database, instance=True))
    monkeypatch.chdir(tmp_path)
    return lambda *verb, **options: CliRunner().invoke(main, list(verb), **options)
