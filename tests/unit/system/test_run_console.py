"""What `store-manager run` writes to a terminal."""

import sys
from contextlib import nullcontext

import pytest
import structlog

from store_manager import logs
from store_manager.cli import run

log = structlog.get_logger()


@pytest.fixture
def written(monkeypatch, tmp_path, capsys):
    """Run the command around a store that warns whenever it connects, and serves one request."""

    def connect(_settings):
        log.warning("database_warning", reason="one replica")

    def serve(settings):
        logs.configure(settings.log_level, settings.log_format)
        connect(settings)
        log.info("request")
        log.warning("overloaded")

    def run_store(*, on_terminal):
        monkeypatch.setattr(sys.stderr, "isatty", lambda: on_terminal)
        run.run.callback(1, die_with_parent=False)
        text = capsys.readouterr().err
        return [text.count(word) for word in ("one replica", "request", "overloaded")]

    monkeypatch.chdir(tmp_path)
    monkeypatch.delenv("LOG_LEVEL", raising=False)
    monkeypatch.setattr(logs, "muted_warnings", set(), raising=False)
    monkeypatch.setattr("logging.root.handlers", [])
    monkeypatch.setattr("signal.signal", lambda *_: None)
    monkeypatch.setattr(run.owners, "hang_up_with_terminal", lambda: None)
    monkeypatch.setattr(run.own_nodes, "running", lambda settings, _: nullcontext(settings))
    monkeypatch.setattr(run.own_backups, "save_before_upgrade", lambda _: None)
    monkeypatch.setattr(run, "_prepare", connect)
    monkeypatch.setattr(run, "_announce", lambda *_: None)
    monkeypatch.setattr(run.server, "find_address", lambda *_: None)
    monkeypatch.setattr(run.server, "serve", serve)
    return run_store


@pytest.mark.parametrize(("level", "counts"), [("", [1, 0, 1]), ("INFO", [1, 1, 1]), ("ERROR", [0, 0, 0])])
def test_a_terminal_shows_each_warning_once_and_requests_only_if_asked(written, monkeypatch, level, counts):
    monkeypatch.setenv("LOG_LEVEL", level)
    assert written(on_terminal=True) == counts


def test_a_log_collector_gets_every_request(written):
    assert written(on_terminal=False)[1] == 1
