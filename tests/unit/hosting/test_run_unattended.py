"""What lets `store-manager run` do without an operator: restarts, the systemd unit, and a careful reset."""

import os
import subprocess
import sys
import threading

import pytest
from click.testing import CliRunner

from store_manager import machine_files
from store_manager.cli import main, reset
from store_manager.errors import NodeError
from store_manager.hosting.lab.clusters import Cluster
from store_manager.hosting.node import lifecycle, supervisor
from store_manager.hosting.node.cluster_file import ClusterRecord
from store_manager.hosting.run import local_nodes
from store_manager.settings import Settings
from tests.support.waiting import until


@pytest.fixture(autouse=True)
def home(tmp_path, monkeypatch):
    monkeypatch.setenv("LAB_HOME", str(tmp_path))
    return tmp_path


class Nodes(Cluster):
    """A cluster whose nodes are numbers in a set."""

    def begin(self, monkeypatch, *, broken=()):
        self.alive, self.started, self.broken = {node.number for node in self.nodes}, [], broken
        for node in self.nodes:
            node.directory.mkdir(parents=True)
            node.process_path.touch()
        monkeypatch.setattr(lifecycle, "kill", lambda node, _: self.alive.remove(node.number))
        for name, value in {"POLL_S": 0.001, "PAUSES_S": (0, 0, 0), "SPARE_PAUSE_S": 0}.items():
            monkeypatch.setattr(supervisor, name, value)
        return self

    def process(self, node):
        return node.number in self.alive

    def start(self, number):
        self.started.append(number)
        if number in self.broken:
            raise NodeError("The disk is too full")
        self.alive.add(number)


def test_a_node_that_died_is_restarted_and_one_that_a_lab_killed_is_not(home, monkeypatch):
    cluster = Nodes(home, 3).begin(monkeypatch)
    with supervisor.Supervisor(cluster, 1, pytest.fail):
        cluster.kill(1)
        cluster.alive.remove(2)
        until(lambda: 2 in cluster.alive)
    assert cluster.started == [2]


def test_a_node_that_keeps_failing_ends_the_store_with_the_reason(home, monkeypatch):
    cluster, ended = Nodes(home, 1).begin(monkeypatch, broken={1}), threading.Event()
    cluster.alive.clear()
    with (
        pytest.raises(NodeError, match=r"down after 3 restarts\.\nThe disk is too full"),
        supervisor.Supervisor(cluster, 0, ended.set),
    ):
        until(ended.is_set)


def test_a_broken_node_does_not_end_a_store_that_works_without_it(home, monkeypatch):
    cluster, ended = Nodes(home, 3).begin(monkeypatch, broken={3}), threading.Event()
    cluster.alive.remove(3)
    with supervisor.Supervisor(cluster, 1, ended.set):
        until(lambda: len(cluster.started) > 5 or ended.is_set())
    assert not ended.is_set()


@pytest.mark.parametrize("name", ["my shop 100% é", "l'épicerie $HOME"])
def test_systemd_accepts_the_unit(home, monkeypatch, name):
    folder, unit = home / name, home / "shop.service"
    (folder / ".lab" / "store-3").mkdir(parents=True)
    (folder / "store-manager").touch(0o755)
    monkeypatch.setattr(sys, "executable", str(folder / "python"))
    monkeypatch.delenv("LAB_HOME")
    monkeypatch.chdir(folder)
    for _ in range(2):
        assert CliRunner().invoke(main, ["autostart", "--output", str(unit)]).exit_code == 0
    assert '/store-manager" run --nodes 3\n' in unit.read_text()
    checked = subprocess.run(["systemd-analyze", "verify", unit], capture_output=True, text=True, check=False)
    assert (checked.returncode, unit.name in checked.stderr) == (0, False), checked.stderr


def test_the_unit_starts_the_chosen_one_of_two_shops(home):
    for shop in ("store-1", "store-3"):
        (home / shop).mkdir()
    unit = home / "shop.service"
    assert "choose with --nodes" in CliRunner().invoke(main, ["autostart", "--output", str(unit)]).stderr
    assert CliRunner().invoke(main, ["autostart", "--output", str(unit), "--nodes", "3"]).exit_code == 0
    assert " run --nodes 3\n" in unit.read_text()


def test_another_unit_is_not_replaced(home):
    unit = home / "store-manager.service"
    unit.write_text("[Unit]")
    assert (CliRunner().invoke(main, ["autostart", "--output", str(unit)]).exit_code, unit.read_text()) == (1, "[Unit]")


@pytest.mark.parametrize(
    ("marked_s", "is_on_terminal", "stays"),
    [(None, True, True), (1, True, True), (3, True, False), (None, False, False)],
)
def test_make_reset_asks_on_a_terminal_unless_the_last_run_saw_no_sale(
    home, monkeypatch, marked_s, is_on_terminal, stays
):
    shop = home / "store-1"
    shop.mkdir()
    ClusterRecord(1, "127.0.64", 512).write(shop / "cluster.json")
    os.utime(shop / "cluster.json", (2, 2))
    if marked_s:
        (shop / machine_files.NO_SALES.name).touch()
        os.utime(shop / machine_files.NO_SALES.name, (marked_s, marked_s))
    monkeypatch.setenv("LAB_NETWORK", "127.0.65")  # not the addresses that the shop has
    monkeypatch.setattr(reset, "_is_on_terminal", lambda: is_on_terminal)
    done = CliRunner().invoke(main, ["reset", "--ask-if-sold"], input="n\n")
    assert (shop.exists(), "real sales" in done.output) == (stays, stays)


@pytest.mark.parametrize("known_by", [".env", "a faulty .env", "environment", "note"])
@pytest.mark.parametrize(
    ("options", "is_on_terminal", "typed", "stays"),
    [
        ("--ask-if-sold", False, "y\n", True),
        ("--ask-if-sold", True, "\n", True),
        ("--ask-if-sold", True, "y\n", False),
        ("", False, "", True),
        ("--yes", False, "", False),
    ],
)
def test_a_managed_installation_is_erased_only_after_a_confirmation(
    home, monkeypatch, known_by, options, is_on_terminal, typed, stays
):
    (shop := home / "store-1").mkdir()  # it has no sale yet
    monkeypatch.chdir(home)
    if known_by == "note":
        local_nodes.remember_shop(1, "shop.local")
    elif known_by == "environment":
        monkeypatch.setenv("STORE_ADDRESS", "shop.local")
    else:
        (home / ".env").write_text(f"STORE_ADDRESS=shop.local\nHTTP_PORT={5000 if known_by == '.env' else 'none'}\n")
    monkeypatch.setattr(reset, "_is_on_terminal", lambda: is_on_terminal)
    done = CliRunner().invoke(main, ["reset", *options.split()], input=typed)
    assert (shop.exists(), done.exit_code) == (stays, int(stays)), done.output


@pytest.mark.usefixtures("home")
def test_a_shop_on_other_addresses_says_how_commands_reach_it():
    cluster = local_nodes.find_cluster(1, "127.0.65")
    assert "CASSANDRA_HOSTS=127.0.65.1 into .env" in local_nodes.explain_other_hosts(Settings(), cluster)
    assert local_nodes.explain_other_hosts(Settings(cassandra_hosts=("127.0.65.1",)), cluster) is None
    assert local_nodes.explain_other_hosts(Settings(), local_nodes.find_cluster(1)) is None
