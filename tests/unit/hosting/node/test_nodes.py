"""The configuration and the command line of the lab's nodes."""

from __future__ import annotations

import json
from dataclasses import replace
from itertools import pairwise
from pathlib import Path
from typing import Any
from xml.etree import ElementTree as ET

import pytest

import store_manager.hosting.node.nodes
from store_manager.errors import NodeError
from store_manager.hosting.lab.clusters import Cluster
from store_manager.hosting.lab.fast_start import FAST_START_FLAGS, LabNode
from store_manager.hosting.node.nodes import Node, joining_node, replacing_node
from store_manager.machine_files import CLASS_ARCHIVE
from store_manager.utils.token_ring import RING_SIZE

JARS = [Path("/jars/jamm-0.3.2.jar"), Path("/jars/cassandra-all-4.1.10.jar")]


def initial_nodes(*arguments, **options):
    return [LabNode(**vars(node)) for node in store_manager.hosting.node.nodes.initial_nodes(*arguments, **options)]


def _nodes(directory: Path, count: int = 3, network: str = "127.0.7") -> list[Node]:
    return initial_nodes(directory, count, network, "store", heap_mb=256)


def _settings(node: Node) -> dict[str, Any]:
    node.write_files()
    settings: dict[str, Any] = json.loads((node.directory / "conf" / "cassandra.yaml").read_text(encoding="utf-8"))
    return settings


def test_initial_nodes_share_the_ring_evenly_and_are_all_seeds(tmp_path: Path) -> None:
    nodes = _nodes(tmp_path)
    tokens = [node.initial_token for node in nodes if node.initial_token is not None]
    gaps = [after - before for before, after in pairwise(tokens)]
    assert len(tokens) == 3
    assert all(abs(gap - RING_SIZE / 3) <= 1 for gap in gaps)
    assert {node.seeds for node in nodes} == {("127.0.7.1", "127.0.7.2", "127.0.7.3")}


def test_no_two_nodes_of_any_network_share_an_endpoint(tmp_path: Path) -> None:
    nodes = [node for network in ("127.0.0", "127.0.1", "127.0.255") for node in _nodes(tmp_path, 9, network)]
    endpoints = [endpoint for node in nodes for endpoint in node.endpoints]
    assert len(set(endpoints)) == len(endpoints)


@pytest.mark.parametrize(("count", "first_heap"), [(1, "-Xms64M"), (3, "-Xms256M")])
def test_only_a_single_node_stops_to_let_its_heap_grow(tmp_path: Path, count: int, first_heap: str) -> None:
    command = _nodes(tmp_path, count)[0].command(Path("java"), JARS)
    assert [flag for flag in command if flag.startswith(("-Xms", "-Xmx"))] == ["-Xmx256M", first_heap]


@pytest.mark.parametrize(("count", "memtables"), [(1, "offheap_objects"), (3, "heap_buffers")])
def test_an_existing_node_saves_memory_but_keeps_its_threads_and_hints(tmp_path, count, memtables):
    node = _nodes(tmp_path, count)[0]
    (node.directory / "conf").mkdir(parents=True)
    (node.directory / "conf" / "cassandra.yaml").write_text("{}")
    settings = _settings(node)
    assert settings["memtable_allocation_type"] == memtables
    assert "-Dio.netty.allocator.maxOrder=6" in node.command(Path("java"), JARS)
    assert not {"hints_flush_period", "native_transport_max_threads", "concurrent_writes"} & settings.keys()


def test_acknowledged_writes_are_on_disk_and_paxos_is_version_2(tmp_path: Path) -> None:
    settings = _settings(_nodes(tmp_path)[0])
    assert settings["commitlog_sync"] == "batch"
    assert settings["paxos_variant"] == "v2"


def test_nodes_that_can_be_repaired_keep_paxos_state_until_then(tmp_path: Path) -> None:
    assert [_settings(node)["paxos_state_purging"] for node in _nodes(tmp_path)] == ["repaired"] * 3
    assert _settings(_nodes(tmp_path, 1)[0])["paxos_state_purging"] == "legacy"


def test_initial_nodes_start_fast_and_do_not_stream(tmp_path: Path) -> None:
    node = _nodes(tmp_path)[0]
    assert _settings(node)["auto_bootstrap"] is False
    assert set(FAST_START_FLAGS) <= set(node.command(Path("/java"), JARS))


def test_nodes_that_share_a_machine_do_one_background_task_at_a_time(tmp_path: Path) -> None:
    alone = _nodes(tmp_path, 1)[0]
    joined = replace(alone, number=2, initial_token=None, joining=True)
    for node, shares in ((alone, False), (joined, True), (_nodes(tmp_path)[0], True)):
        assert ("-Dcassandra.available_processors=1" in node.command(Path("/java"), JARS)) == shares
        assert (_settings(node).get("memtable_flush_writers") == 1) == shares


def test_nodes_use_the_first_compiler_alone_unless_asked_otherwise(tmp_path: Path) -> None:
    quick = _nodes(tmp_path)[0]
    optimizing = Cluster(tmp_path, 1, production_jit=True).nodes[0]
    differing = set(quick.command(Path("/java"), JARS)) - set(optimizing.command(Path("/java"), JARS))
    assert "-XX:TieredStopAtLevel=1" in differing
    assert "-XX:MaxInlineLevel=3" in optimizing.command(Path("/java"), JARS)


def test_a_node_uses_the_archive_of_its_classes_where_there_is_one(tmp_path: Path) -> None:
    node, jars = _nodes(tmp_path)[0], [tmp_path / "jamm-0.3.2.jar"]
    without = node.command(Path("/java"), jars)
    (tmp_path / CLASS_ARCHIVE.name).touch()
    assert set(node.command(Path("/java"), jars)) - set(without) == {
        f"-XX:SharedArchiveFile={tmp_path}/{CLASS_ARCHIVE.name}"
    }


def test_a_joining_node_streams_its_data_and_has_no_fast_start(tmp_path: Path) -> None:
    node = replace(_nodes(tmp_path)[0], number=4, initial_token=None, joining=True)
    settings = _settings(node)
    assert settings["auto_bootstrap"] is True
    assert "initial_token" not in settings
    assert not set(FAST_START_FLAGS) & set(node.command(Path("/java"), JARS))


def test_a_replacement_streams_its_data_from_the_other_nodes(tmp_path: Path) -> None:
    node = replacing_node(_nodes(tmp_path)[1], ("127.0.7.1", "127.0.7.3"))
    settings = _settings(node)
    assert settings["auto_bootstrap"] is True
    assert settings["seed_provider"][0]["parameters"] == [{"seeds": "127.0.7.1,127.0.7.3"}]
    command = node.command(Path("/java"), JARS)
    assert "-Dcassandra.replace_address_first_boot=127.0.7.2" in command
    assert not set(FAST_START_FLAGS) & set(command)


def test_a_directory_may_have_spaces_and_special_characters(tmp_path: Path) -> None:
    node = _nodes(tmp_path / "a & b <c>")[0]
    node.write_files()
    file = ET.parse(node.directory / "conf" / "logback.xml").findtext(".//file")
    assert file == str(node.log_path)
    assert any("cassandra.yaml" in part and " " not in part for part in node.command(Path("/java"), JARS))


@pytest.mark.parametrize("count", [0, 10])
def test_an_impossible_number_of_nodes_is_refused(tmp_path: Path, count: int) -> None:
    with pytest.raises(NodeError, match=f"1 to 9 nodes, not {count}"):
        _nodes(tmp_path, count)


@pytest.mark.parametrize("network", ["10.0.0", "127.0", "127.0.256", "127.0.0.1", "127.0.x"])
def test_a_network_that_is_not_loopback_is_refused(tmp_path: Path, network: str) -> None:
    with pytest.raises(NodeError, match=r"127\.0\.0 to 127\.0\.255"):
        _nodes(tmp_path, network=network)


def test_the_log_tail_is_the_end_of_the_logs(tmp_path: Path) -> None:
    node = _nodes(tmp_path)[0]
    assert "left no log" in node.log_tail()
    node.write_files()
    node.log_path.write_text("".join(f"line {number}\n" for number in range(100)), encoding="utf-8")
    assert node.log_tail().endswith("line 98\nline 99")
    assert "line 1\n" not in node.log_tail()


def test_the_log_tail_leaves_out_stack_frames_so_that_the_error_is_in_it(tmp_path: Path) -> None:
    (node,) = initial_nodes(tmp_path, 1, "127.0.0", "c", 256)
    node.write_files()
    frames = "".join(f"\tat org.apache.Some.frame({number})\n" for number in range(50))
    node.log_path.write_text(f"ERROR [main] Exception\njava.lang.Exception: full\n{frames}\t... 12 common frames\n")
    assert node.log_tail().endswith("ERROR [main] Exception\njava.lang.Exception: full")


def test_a_joining_node_has_a_token_and_a_directory_of_its_own_and_is_no_seed(tmp_path: Path) -> None:
    nodes = _nodes(tmp_path)
    node = joining_node(nodes[0], 4, 7)
    settings = _settings(node)
    assert (node.address, node.directory, settings["initial_token"]) == ("127.0.7.4", tmp_path / "node4", "7")
    assert settings["auto_bootstrap"] is True
    assert not set(FAST_START_FLAGS) & set(node.command(Path("/java"), JARS))
    assert node.address not in node.seeds


def test_no_two_nodes_of_any_network_share_a_group_id(tmp_path: Path) -> None:
    nodes = [node for number in range(256) for node in _nodes(tmp_path, 9, f"127.0.{number}")]
    groups = {node.gid for node in nodes}
    assert len(groups) == len(nodes)
    # What a user namespace maps, and below what is handed out to services.
    assert max(groups) < 61184


def test_the_fast_start_flags_do_not_let_nodes_forget_one_that_joins() -> None:
    delays = dict(flag.removeprefix("-Dcassandra.").split("=") for flag in FAST_START_FLAGS)
    assert int(delays["ring_delay_ms"]) < 30_000
    assert int(delays["gossip_quarantine_delay_ms"]) >= 2 * 30_000
