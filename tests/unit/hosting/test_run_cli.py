"""`store-manager run` and `reset`, as far as they start no node."""

from __future__ import annotations

import socket
import threading
from contextlib import nullcontext
from types import SimpleNamespace
from typing import TYPE_CHECKING
from unittest.mock import MagicMock, Mock
from uuid import uuid4

import pytest
from click.testing import CliRunner

from store_manager import readiness
from store_manager.cli import main
from store_manager.database import connections
from store_manager.hosting.node import clusters, downloads, parent_watch
from store_manager.hosting.run import clock_guard, scheduled_backups, startup
from store_manager.hosting.server import main as server
from store_manager.hosting.system import version_switch
from store_manager.maintenance.backups import ending_lists, fetching, files, restoring, storages
from store_manager.maintenance.cluster import replication
from store_manager.services.privacy.endings import ErasedCustomer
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


@pytest.fixture
def steps(home, monkeypatch):
    """Let `run` start neither nodes nor a server, and record its steps between these two."""
    steps = Mock()
    monkeypatch.chdir(home)
    monkeypatch.delenv("CASSANDRA_HOSTS", raising=False)
    monkeypatch.setattr(downloads, "fetch", Mock())
    monkeypatch.setattr(clusters.LocalCluster, "up", lambda *_: None)
    monkeypatch.setattr(server, "find_address", lambda *_: None)
    monkeypatch.setattr(server, "serve", lambda *_: None)
    monkeypatch.setattr("signal.signal", lambda *_: None)
    monkeypatch.setattr(startup, "_announce", lambda *_: None)
    monkeypatch.setattr(clock_guard, "reset_after_rollback", lambda *_: None)
    monkeypatch.setattr(startup, "sync_schema", steps.sync_schema)
    monkeypatch.setattr(scheduled_backups, "save_before_upgrade", steps.save_before_upgrade)
    monkeypatch.setattr(scheduled_backups, "scheduled", lambda *_: nullcontext())
    monkeypatch.setattr(parent_watch, "die_with_parent", steps.die_with_parent)
    return steps


@pytest.mark.parametrize(("place", "is_trial"), [("", False), ("/mnt/disk", False), ("", True)])
@pytest.mark.usefixtures("steps")
def test_run_backs_up_into_its_home_unless_it_has_a_place_or_is_a_trial(home, monkeypatch, place, is_trial):
    monkeypatch.setenv("BACKUP_TO", place)
    monkeypatch.setattr(scheduled_backups, "scheduled", scheduled := Mock(return_value=nullcontext()))
    if is_trial:
        (home / "restore-trial").touch()

    assert CliRunner().invoke(main, ["run", "--nodes", "2"]).exit_code == 0

    _, settings, target = scheduled.call_args.args
    expected = "" if is_trial else place or str(home / "backups/store-2")
    assert (settings.backup_to, str(target.storage) if target else "") == (expected, expected)
    assert (home / "backups/store-2").is_dir() == (not place and not is_trial)


def test_settings_of_another_cassandra_do_not_apply_to_the_store_s_own(home, steps):
    (home / ".env").write_text("CASSANDRA_TLS=true\nCASSANDRA_USERNAME=u\nCASSANDRA_PASSWORD=p\n", encoding="utf-8")
    (home / "store-1").mkdir()

    done = CliRunner().invoke(main, ["run", "--nodes", "2", "--no-upgrade-backup"])

    assert done.exit_code == 0, done.output
    assert f"Another shop, a 1-node one, is in {home}/store-1" in done.output
    _, own, _ = steps.sync_schema.call_args.args
    assert (own.cassandra_hosts, own.cassandra_replication_factor) == (("127.0.0.1", "127.0.0.2"), 2)
    assert (own.cassandra_tls, own.cassandra_username, own.cassandra_password) == (False, "", "")


@pytest.mark.parametrize(
    ("options", "taken", "confirmed"),
    [
        ("", ["save_before_upgrade", "sync_schema"], ()),
        ("--no-upgrade-backup", ["sync_schema"], ()),
        ("--die-with-parent", ["die_with_parent", "save_before_upgrade", "sync_schema"], ()),
        ("--confirm one --confirm two", ["save_before_upgrade", "sync_schema"], ("one", "two")),
    ],
)
def test_the_options_of_run_choose_its_steps(steps, options, taken, confirmed):
    done = CliRunner().invoke(main, ["run", *options.split()])

    assert done.exit_code == 0, done.output
    assert [name for name, *_ in steps.mock_calls] == taken
    assert steps.sync_schema.call_args.args[2] == confirmed


@pytest.mark.parametrize("command", ["run --restore", "restore --yes"])
@pytest.mark.parametrize(
    ("options", "chosen"),
    [
        ("", (False, (), ())),
        ("--keep-keys --confirm 0001_mine --skip table:old", (True, ("0001_mine",), ("table:old",))),
    ],
)
@pytest.mark.usefixtures("steps")
def test_a_restore_gets_the_backup_its_key_and_the_operator_s_choices(home, monkeypatch, command, options, chosen):
    restore = MagicMock()
    restore.return_value.manifest = files.Manifest("store", "2026-01-01T00:00:00")
    restore.return_value.run.return_value = restoring.Restored(told=[], wrong=[])
    monkeypatch.setattr(restoring, "Restore", restore)
    monkeypatch.setattr(fetching, "fetch", lambda address, _, read_key, _choose: nullcontext((address, read_key())))
    monkeypatch.setattr(files, "verify", Mock())
    monkeypatch.setattr(connections, "connect", Mock())
    monkeypatch.setattr(replication, "plan", lambda *_: [])
    monkeypatch.setattr(version_switch, "restart_variables", {})
    (home / "key").write_text("secret")

    done = CliRunner().invoke(main, f"{command} monday.backup --key key {options}", catch_exceptions=False)

    assert done.exit_code == 0, done.output
    keep_keys, confirmed, skipped = chosen
    assert restore.call_args.args[2:] == (("monday.backup", b"secret"), skipped)
    assert restore.call_args.kwargs["confirmed"] == confirmed
    assert restore.return_value.run.call_args.kwargs == {"keep_keys": keep_keys, "confirmed": confirmed}


@pytest.mark.parametrize("has_backups", [False, True])
@pytest.mark.usefixtures("steps")
def test_the_restore_of_a_file_finds_the_erasures_beside_the_default_backups(home, monkeypatch, has_backups):
    monkeypatch.setattr(startup, "restore_shop", restore_shop := Mock())
    monkeypatch.setattr(fetching, "fetch", lambda address, *_: nullcontext(address))
    monkeypatch.setattr(files, "verify", Mock())
    monkeypatch.setattr(version_switch, "restart_variables", {})
    erased = {ErasedCustomer(uuid4())} if has_backups else set()
    if has_backups:
        (home / "backups/store-1").mkdir(parents=True)
        ending_lists.write(storages.Folder(home / "backups/store-1"), erased)

    assert CliRunner().invoke(main, "run --restore monday.backup", catch_exceptions=False).exit_code == 0

    found = ending_lists.read(restore_shop.call_args.args[1])
    assert (found.endings, found.problems) == (erased, [])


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
