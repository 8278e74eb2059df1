"""The lab's clusters and commands, as far as they start no node."""

from __future__ import annotations

import errno
import fcntl
import json
import os
import socket
from types import SimpleNamespace
from typing import TYPE_CHECKING

import pytest
from click.testing import CliRunner

from store_manager.cli import main
from store_manager.errors import NodeError
from store_manager.hosting.lab.clusters import Cluster
from store_manager.hosting.node import clusters, downloads, processes
from tests.support.plugins.skips import needs_loopback_network

if TYPE_CHECKING:
    from pathlib import Path

NETWORK = "127.0.77"


@pytest.fixture(autouse=True)
def _nothing_is_downloaded_or_started(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(downloads, "fetch", lambda *_: pytest.fail("jars were downloaded"))
    monkeypatch.setattr(processes, "spawn", lambda *_: pytest.fail("a process was started"))


@pytest.fixture
def cluster(tmp_path: Path) -> Cluster:
    return Cluster(tmp_path, 2, network=NETWORK)


def _record_cluster(cluster: Cluster) -> None:
    cluster.directory.mkdir()
    shape = {"nodes": cluster.node_count, "network": NETWORK, "heap_mb": 256, "owner_pid": None}
    (cluster.directory / "cluster.json").write_text(json.dumps(shape), encoding="utf-8")


def test_too_little_memory_is_reported_with_what_is_needed_and_free(
    cluster: Cluster, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr("psutil.virtual_memory", lambda: SimpleNamespace(available=100 * 2**20))
    with pytest.raises(NodeError, match=r"2 node\(s\): about 1824 MB are needed, 100 MB are free"):
        cluster.up()


def test_a_full_disk_is_reported_with_what_is_needed_and_free(
    cluster: Cluster, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr("shutil.disk_usage", lambda _: SimpleNamespace(free=100 * 2**20))
    with pytest.raises(NodeError, match=r"too full for 2 node\(s\): 800 MB are needed, 100 MB are free; make room"):
        cluster.up()


def test_an_unusable_home_is_reported(tmp_path: Path) -> None:
    (tmp_path / "file").touch()
    with pytest.raises(NodeError, match=r"file/store can't be used \(not a directory\): correct that, or set another"):
        Cluster(tmp_path / "file", 1, network=NETWORK).up()


def test_a_disk_that_fills_up_while_nodes_start_is_reported(cluster: Cluster, monkeypatch: pytest.MonkeyPatch) -> None:
    def fill_up(_: Cluster, __: object) -> None:
        raise OSError(errno.ENOSPC, os.strerror(errno.ENOSPC))

    monkeypatch.setattr(Cluster, "_prepare", fill_up)
    with pytest.raises(NodeError, match=f"The disk of {cluster.home} is full: make room"):
        cluster.up()


@pytest.mark.parametrize(("node", "endpoint"), [(0, 0), (1, 1), (1, 2)])
@needs_loopback_network
def test_every_port_in_use_is_reported(cluster: Cluster, node: int, endpoint: int) -> None:
    address, port = cluster.nodes[node].endpoints[endpoint]
    with socket.create_server((address, port)), pytest.raises(NodeError, match=f"{address}:{port} is in use"):
        cluster.up()


def test_the_data_of_another_cluster_is_not_used(cluster: Cluster) -> None:
    _record_cluster(cluster)
    for other in (Cluster(cluster.home, 3, network=NETWORK), Cluster(cluster.home, 2, network="127.0.78")):
        with pytest.raises(NodeError, match=r"holds the data of another cluster \(127\.0\.77\.1, 127\.0\.77\.2\)"):
            other.up()


def test_two_commands_do_not_work_on_one_cluster_at_a_time(cluster: Cluster, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(clusters, "LOCK_TIMEOUT_S", 0)
    cluster.directory.mkdir()
    with (cluster.directory / ".lock").open("w") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        with pytest.raises(NodeError, match="Another command is running"):
            cluster.up()


def test_a_cluster_is_loaded_from_its_record(cluster: Cluster) -> None:
    _record_cluster(cluster)
    assert Cluster.load(cluster.home).nodes == Cluster(cluster.home, 2, network=NETWORK, heap_mb=256).nodes


def test_a_damaged_record_is_reported_with_what_to_do(cluster: Cluster) -> None:
    _record_cluster(cluster)
    (cluster.directory / "cluster.json").write_text("{", encoding="utf-8")
    with pytest.raises(NodeError, match="is damaged: put back a copy"):
        Cluster.load(cluster.home)


def test_destroying_removes_the_data_and_keeps_the_jars(cluster: Cluster) -> None:
    _record_cluster(cluster)
    (cluster.home / "jars").mkdir()
    with pytest.raises(NodeError, match="another cluster"):
        Cluster(cluster.home, 1, network=NETWORK).destroy()
    cluster.destroy()
    assert [path.name for path in cluster.home.iterdir()] == ["jars"]
    cluster.destroy()


@pytest.mark.parametrize(
    ("arguments", "sentence"),
    [
        (["status"], "There is no cluster in"),
        (["down"], "There is no cluster in"),
        (["up", "--network", "10.0.0"], "The lab's network is one of 127.0.0 to 127.0.255, not 10.0.0."),
    ],
)
def test_a_failing_command_prints_one_sentence_and_exits_with_1(
    tmp_path: Path, arguments: list[str], sentence: str
) -> None:
    result = CliRunner().invoke(main, ["lab", "--home", str(tmp_path), *arguments])
    assert result.exit_code == 1
    assert result.stderr.startswith(f"Error: {sentence}")
    assert result.stdout == ""


@pytest.mark.parametrize("verb", ["stop", "kill", "freeze", "thaw"])
def test_verbs_on_a_stopped_or_unknown_node_are_refused(cluster: Cluster, verb: str) -> None:
    _record_cluster(cluster)
    stopped = CliRunner().invoke(main, ["lab", "--home", str(cluster.home), verb, "1"])
    assert (stopped.exit_code, stopped.stderr) == (1, "Error: Node 1 (127.0.77.1) is not running.\n")
    unknown = CliRunner().invoke(main, ["lab", "--home", str(cluster.home), verb, "3"])
    assert (unknown.exit_code, unknown.stderr) == (
        1,
        "Error: There is no node 3: this cluster has 2, counted from 1.\n",
    )


def test_the_status_of_stopped_nodes_is_shown_as_json_and_as_text(cluster: Cluster) -> None:
    _record_cluster(cluster)
    told = CliRunner().invoke(main, ["lab", "--home", str(cluster.home), "status", "--json"])
    assert [(node["address"], node["process"]) for node in json.loads(told.stdout)] == [
        ("127.0.77.1", "stopped"),
        ("127.0.77.2", "stopped"),
    ]
    assert CliRunner().invoke(main, ["lab", "--home", str(cluster.home), "status"]).stdout.count("stopped") == 2


def _record_joined(cluster: Cluster, *tokens: int) -> None:
    shape = json.loads((cluster.directory / "cluster.json").read_text(encoding="utf-8"))
    (cluster.directory / "cluster.json").write_text(json.dumps(shape | {"joined": tokens}), encoding="utf-8")


def test_settings_to_connect_are_printed_for_a_shell(cluster: Cluster) -> None:
    _record_cluster(cluster)
    told = CliRunner().invoke(main, ["lab", "--home", str(cluster.home), "settings"])
    assert told.stdout.splitlines() == [
        f"export CASSANDRA_HOSTS={','.join(cluster.addresses)}",
        f"export CASSANDRA_JMX_HOSTS={','.join(cluster.management_hosts)}",
    ]


def test_nodes_that_joined_belong_to_the_cluster_in_every_command(cluster: Cluster) -> None:
    _record_cluster(cluster)
    _record_joined(cluster, 5, 7)
    joined = [(node.address, node.initial_token, node.joining) for node in cluster.nodes[2:]]
    assert joined == [("127.0.77.3", 5, True), ("127.0.77.4", 7, True)]
    assert Cluster.load(cluster.home).addresses == cluster.addresses


def test_a_cluster_of_three_is_not_one_of_two_that_a_third_has_joined(cluster: Cluster) -> None:
    _record_cluster(cluster)
    _record_joined(cluster, 5)
    other = Cluster(cluster.home, 3, network=NETWORK)
    with pytest.raises(NodeError, match="holds the data of another cluster"):
        other.up()


def test_no_node_joins_while_another_one_is_stopped(cluster: Cluster) -> None:
    _record_cluster(cluster)
    with pytest.raises(
        NodeError, match=r"only while all others are running, .*: start 127\.0\.77\.1, 127\.0\.77\.2 first"
    ):
        cluster.join()
    assert len(cluster.nodes) == 2


def test_no_node_is_replaced_whose_data_no_other_node_has(
    cluster: Cluster, tmp_path_factory: pytest.TempPathFactory
) -> None:
    _record_cluster(cluster)
    kept = cluster.directory / "node1" / "data"
    kept.mkdir(parents=True)
    with pytest.raises(
        NodeError, match=r"be replaced only while all others are running, .*: start 127\.0\.77\.2 first"
    ):
        cluster.replace(1)
    assert kept.exists()
    alone = Cluster(tmp_path_factory.mktemp("alone"), 1, network=NETWORK)
    _record_cluster(alone)
    with pytest.raises(NodeError, match="no other one has a copy"):
        alone.replace(1)


def test_a_tenth_node_is_refused(tmp_path: Path) -> None:
    full = Cluster(tmp_path, 9, network=NETWORK)
    _record_cluster(full)
    with pytest.raises(NodeError, match="at most 9 nodes"):
        full.join()


def test_without_root_a_cut_is_refused_in_one_sentence(cluster: Cluster, monkeypatch: pytest.MonkeyPatch) -> None:
    _record_cluster(cluster)
    monkeypatch.setattr("os.geteuid", lambda: 1000)
    for arguments in (["cut", "2"], ["beside", "2", "true"]):
        result = CliRunner().invoke(main, ["lab", "--home", str(cluster.home), *arguments])
        assert (result.exit_code, result.stdout) == (1, "")
        assert result.stderr.startswith("Error: A c")
        assert result.stderr.endswith(" here: only root can change the packet filter.\n")


def test_healing_a_cluster_without_a_cut_is_no_error(cluster: Cluster) -> None:
    _record_cluster(cluster)
    result = CliRunner().invoke(main, ["lab", "--home", str(cluster.home), "heal"])
    assert (result.exit_code, result.stderr) == (0, "The cluster is not cut.\n")


def test_up_starts_the_cluster_that_the_options_describe(tmp_path, monkeypatch):
    started = []
    monkeypatch.setattr(Cluster, "up", lambda cluster, _: started.append(cluster))
    options = ["--name", "mine", "up", "--nodes", "2", "--network", NETWORK, "--heap-mb", "300"]
    told = CliRunner().invoke(main, ["lab", "--home", str(tmp_path), *options])
    assert "CASSANDRA_HOSTS=127.0.77.1,127.0.77.2\n" in told.stderr
    [cluster] = started
    assert (cluster.directory, [node.heap_mb for node in cluster.nodes]) == (tmp_path / "mine", [300, 300])


def test_a_second_data_centre_is_refused_only_if_its_nodes_are_too_many(cluster):
    _record_cluster(cluster)
    add = ["lab", "--home", str(cluster.home), "add-datacenter", "--nodes"]
    assert "at most 9 nodes, and this one has 2" in CliRunner().invoke(main, [*add, "8"]).stderr
    assert "only while all others are running" in CliRunner().invoke(main, [*add, "7"]).stderr


@pytest.mark.parametrize(("options", "stays"), [([], True), (["--remove"], False)])
def test_down_deletes_the_data_only_on_request(cluster, monkeypatch, options, stays):
    _record_cluster(cluster)
    monkeypatch.setattr(Cluster, "down", lambda _: None)
    done = CliRunner().invoke(main, ["lab", "--home", str(cluster.home), "down", *options])
    assert (done.exit_code, cluster.directory.exists()) == (0, stays)
