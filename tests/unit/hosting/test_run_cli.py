"""`store-manager run` and `reset`, as far as they start no node."""

from __future__ import annotations

import socket
import threading
from types import SimpleNamespace
from typing import TYPE_CHECKING

import pytest
from click.testing import CliRunner

from store_manager import readiness
from store_manager.cli import main
from store_manager.hosting.node import clusters, jars
from store_manager.hosting.server import main as server
from store_manager.settings import Settings

if TYPE_CHECKING:
    from pathlib import Path


@pytest.fixture
def home(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Path:
    monkeypatch.setenv("LAB_HOME", str(tmp_path))
    return tmp_path


def test_a_reset_also_removes_the_data_of_a_failed_start(home: Path) -> None:
    (home / "store-3").mkdir()
    (home / "store-3" / ".lock").touch()

    done = CliRunner().invoke(main, ["reset", "--yes"])

    assert (done.exit_code, list(home.iterdir())) == (0, [])
    assert str(home / "store-3") in done.output


def test_a_reset_leaves_the_jars_and_the_clusters_of_the_lab(home: Path) -> None:
    kept = {home / name for name in ("jars", "store", "store-of-mine")}
    for path in kept:
        path.mkdir()

    done = CliRunner().invoke(main, ["reset", "--yes"])

    assert (done.exit_code, done.output) == (0, "There is no data to remove.\n")
    assert set(home.iterdir()) == kept


def test_a_reset_for_a_number_of_nodes_leaves_the_other_data(home: Path) -> None:
    for nodes in (1, 3):
        (home / f"store-{nodes}").mkdir()

    assert CliRunner().invoke(main, ["reset", "--nodes", "3", "--yes"]).exit_code == 0
    assert [path.name for path in home.iterdir()] == ["store-1"]


def test_a_reset_that_is_not_confirmed_removes_nothing(home: Path) -> None:
    (home / "store-1").mkdir()

    assert CliRunner().invoke(main, ["reset"], input="n\n").exit_code == 1
    assert (home / "store-1").is_dir()


def test_settings_of_another_cassandra_do_not_apply_to_the_store_s_own(
    home: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    used: list[Settings] = []
    monkeypatch.delenv("CASSANDRA_HOSTS", raising=False)
    monkeypatch.setattr(jars, "fetch", lambda *_, **__: [])
    monkeypatch.setattr(clusters.LocalCluster, "up", lambda *_: None)
    monkeypatch.setattr(server, "find_address", lambda *_: None)
    monkeypatch.setattr(server, "serve", lambda _: None)
    monkeypatch.setattr("signal.signal", lambda *_: None)
    monkeypatch.setattr("store_manager.hosting.run.startup._announce", lambda *_: None)
    monkeypatch.setattr("store_manager.hosting.run.startup.sync_schema", lambda _, settings, __: used.append(settings))
    (home / ".env").write_text("CASSANDRA_TLS=true\nCASSANDRA_USERNAME=u\nCASSANDRA_PASSWORD=p\n", encoding="utf-8")
    monkeypatch.chdir(home)
    (home / "store-1").mkdir()

    done = CliRunner().invoke(main, ["run", "--nodes", "2", "--no-upgrade-backup"])

    assert done.exit_code == 0, done.output
    assert f"Another shop, a 1-node one, is in {home}/store-1" in done.output
    (own,) = used
    assert (own.cassandra_hosts, own.cassandra_replication_factor) == (("127.0.0.1", "127.0.0.2"), 2)
    assert (own.cassandra_tls, own.cassandra_username, own.cassandra_password) == (False, "", "")


def test_a_proxy_is_not_asked_about_this_machine(monkeypatch: pytest.MonkeyPatch) -> None:
    for name in ("no_proxy", "NO_PROXY"):
        monkeypatch.delenv(name, raising=False)
    with socket.create_server(("127.0.0.1", 0)) as store:
        monkeypatch.setenv("http_proxy", "http://127.0.0.1:1")
        threading.Thread(target=answer_once, args=(store,), daemon=True).start()
        assert readiness.is_ready(Settings(http_port=store.getsockname()[1]), timeout_s=10)


def answer_once(store: socket.socket) -> None:
    caller, _ = store.accept()
    with caller:
        caller.recv(65536)
        caller.sendall(b"HTTP/1.1 200 OK\r\nContent-Length: 0\r\nConnection: close\r\n\r\n")


def test_on_other_systems_than_linux_setup_says_what_to_do(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr("store_manager.hosting.setup.wizard.sys", SimpleNamespace(platform="darwin"))

    refused = CliRunner().invoke(main, ["setup"])

    assert refused.exit_code == 1
    assert refused.stderr.startswith("Error: ")
    assert "needs Linux" in refused.stderr
    assert len(refused.stderr.splitlines()) == 1
