"""Repair and the replication of Cassandra's own keyspaces: what is done in which order, and what is refused."""

from __future__ import annotations

import json
import socket
import subprocess
import sys
from contextlib import nullcontext
from dataclasses import replace
from datetime import datetime
from types import SimpleNamespace
from typing import TYPE_CHECKING, Any, cast
from unittest.mock import Mock

import pytest
from click.testing import CliRunner

from store_manager.cli import main
from store_manager.dao import repairs as repair_rows
from store_manager.database.node_settings import UnsafeSetting
from store_manager.maintenance.cluster import management, repairs, replication
from store_manager.maintenance.cluster.errors import MaintenanceFailed, ManagementError
from store_manager.maintenance.cluster.management import Endpoint, RepairEvent, RepairMessage
from store_manager.maintenance.cluster.statuses import ClusterStatus, NodeStatus
from store_manager.schema.errors import NodeAway
from store_manager.services.system.repair_alarms import FULL, PAXOS

if TYPE_CHECKING:
    from collections.abc import Iterator

    from store_manager.database.connections import Database
    from store_manager.maintenance.cluster.management import Management

ONE, TWO = "10.0.0.1", "10.0.0.2"
KEYSPACES = ("store", "system_auth")


def node(address: str, state: str = "UN") -> NodeStatus:
    return NodeStatus(
        address=address,
        host_id=f"id of {address}",
        state=state,
        datacenter="dc1",
        rack="rack1",
        version="4.1.10",
        schema_version="s1",
        tokens=(0,),
        share=0.5,
        load_bytes=0,
        hints_for_it=0,
        paxos_mib=0,
    )


class FakeManagement:
    """A node's management that repairs in two steps, or refuses."""

    def __init__(self, address: str, repaired: list[tuple[str, str]], *, refuses: str = "") -> None:
        self.host_id, self._address = f"id of {address}", address
        self._repaired, self._refuses = repaired, refuses

    def repair(self, keyspace: str, options: dict[str, str]) -> Iterator[RepairMessage]:
        assert options == repairs.FULL_OPTIONS
        if keyspace == self._refuses:
            raise ManagementError(f"The repair of {keyspace} failed on {self._address}")
        yield RepairMessage("repair:1", RepairEvent.PROGRESS, 1, 2, "")
        yield RepairMessage("repair:1", RepairEvent.COMPLETE, 2, 2, "")
        self._repaired.append((self._address, keyspace))


def pairs(*managed: FakeManagement, states: str = "UN UN") -> list[tuple[NodeStatus, Management]]:
    nodes = [node(address, state) for address, state in zip((ONE, TWO), states.split(), strict=True)]
    return repairs.match_all(ClusterStatus(tuple(nodes)), cast("tuple[Management, ...]", managed))


def test_every_node_repairs_every_keyspace_one_after_the_other() -> None:
    repaired: list[tuple[str, str]] = []
    nodes = pairs(FakeManagement(TWO, repaired), FakeManagement(ONE, repaired))
    steps = list(repairs.repair(nodes, KEYSPACES, repairs.FULL_OPTIONS))
    assert repaired == [(address, keyspace) for address in (ONE, TWO) for keyspace in KEYSPACES]
    reached = [step.reached for step in steps]
    assert reached == sorted(reached)
    assert (reached[0], reached[-1]) == (0.0, 1.0)
    assert 0.125 in reached, "half of the first of four"


def test_a_repair_that_fails_ends_the_run_and_says_where() -> None:
    repaired: list[tuple[str, str]] = []
    nodes = pairs(FakeManagement(ONE, repaired, refuses="system_auth"), FakeManagement(TWO, repaired))
    with pytest.raises(MaintenanceFailed, match=rf"The repair of system_auth failed on {ONE}; .* run it again"):
        list(repairs.repair(nodes, KEYSPACES, repairs.FULL_OPTIONS))
    assert repaired == [(ONE, "store")]


def test_no_repair_begins_while_a_node_is_away() -> None:
    with pytest.raises(MaintenanceFailed, match=f"and {TWO} is not"):
        pairs(FakeManagement(ONE, []), FakeManagement(TWO, []), states="UN DN")


def test_no_repair_begins_that_would_leave_a_node_out() -> None:
    with pytest.raises(MaintenanceFailed, match=f"CASSANDRA_JMX_HOSTS leaves out {TWO}"):
        pairs(FakeManagement(ONE, []))


def test_an_installation_without_jpype_says_so_in_one_sentence(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setitem(sys.modules, "jpype", None)
    with (
        pytest.raises(ManagementError, match=r"^This needs .* which this installation lacks: run it from"),
        management.connect([Endpoint(ONE)]),
    ):
        pass


@pytest.mark.parametrize(("text", "endpoint"), [("node", Endpoint("node", 7199)), ("node:1", Endpoint("node", 1))])
def test_an_endpoint_has_the_usual_port_unless_one_is_named(text: str, endpoint: Endpoint) -> None:
    assert Endpoint.parse(text) == endpoint


NETWORK = "org.apache.cassandra.locator.NetworkTopologyStrategy"
SIMPLE = "org.apache.cassandra.locator.SimpleStrategy"


def database_with(**keyspaces: dict[str, str]) -> Database:
    rows = [{"keyspace_name": name, "replication": replication} for name, replication in keyspaces.items()]
    return cast("Database", SimpleNamespace(raw=SimpleNamespace(execute=lambda _: rows)))


def test_the_systems_keyspaces_follow_the_stores() -> None:
    database = database_with(
        store={"class": NETWORK, "dc1": "3"},
        system_auth={"class": SIMPLE, "replication_factor": "1"},
        system_traces={"class": NETWORK, "dc1": "3"},
        system={"class": "org.apache.cassandra.locator.LocalStrategy"},
    )
    [change] = replication.plan(database, "store")
    assert change.cql == f"ALTER KEYSPACE system_auth WITH replication = {{'class': '{NETWORK}', 'dc1': '3'}}"
    assert change.why == ("it has class SimpleStrategy, factor 1, store has class NetworkTopologyStrategy, dc1 3")


def test_without_the_stores_keyspace_there_is_nothing_to_follow() -> None:
    with pytest.raises(MaintenanceFailed, match="There is no keyspace store: run"):
        replication.plan(database_with(system_auth={"class": SIMPLE, "replication_factor": "1"}), "store")


def test_while_a_node_is_away_nothing_is_changed_and_what_is_advised_can_be_done(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    def require_nodes(_: Database) -> None:
        raise NodeAway("run the sync again, with --without", nodes=[TWO])

    monkeypatch.setattr(replication, "require_nodes", require_nodes)
    database: Any = SimpleNamespace(cluster=Mock(), raw=None)
    with pytest.raises(
        MaintenanceFailed, match=f"^No response from {TWO}, so nothing more was changed: start the node"
    ):
        replication.apply(database, [replication.ReplicationChange("system_auth", "ALTER", "")])


SYSTEM = {"system_auth": {"class": SIMPLE, "replication_factor": "1"}, "system_traces": {"class": NETWORK, "dc1": "3"}}
THREE_FROM_THE_START = {"system_auth": {"class": SIMPLE, "replication_factor": "3"}}
FOLLOW = "Other replication than that of store_manager: system_auth; run `store-manager cluster replicate-system`"


@pytest.mark.parametrize(
    ("nodes", "keyspaces", "warnings"),
    [
        (2, SYSTEM | {"store_manager": {"class": NETWORK, "dc1": "3"}}, [FOLLOW]),
        (2, {"store_manager": SYSTEM["system_auth"], "system_auth": SYSTEM["system_auth"]}, []),
        (1, SYSTEM | {"store_manager": {"class": NETWORK, "dc1": "1"}}, []),
        (2, SYSTEM, []),
        (2, THREE_FROM_THE_START | {"store_manager": {"class": NETWORK, "dc1": "3"}}, []),
        (2, THREE_FROM_THE_START | {"store_manager": {"class": NETWORK, "dc1": "3", "dc2": "3"}}, [FOLLOW]),
    ],
    ids=["one copy", "as the store", "a single node", "no store yet", "enough copies", "two data centres"],
)
def test_the_status_warns_of_system_keyspaces_that_do_not_follow_the_stores(
    monkeypatch: pytest.MonkeyPatch, nodes: int, keyspaces: dict[str, dict[str, str]], warnings: list[str]
) -> None:
    database = database_with(**keyspaces)
    monkeypatch.setattr(database, "close", lambda: None, raising=False)
    monkeypatch.setattr(database, "unsafe_settings", lambda _: [], raising=False)
    found = ClusterStatus(tuple(node(address) for address in (ONE, TWO)[:nodes]))
    monkeypatch.setattr("store_manager.database.connections.connect", lambda _: database)
    monkeypatch.setattr("store_manager.maintenance.cluster.statuses.read_status", lambda _: found)
    told = CliRunner().invoke(main, ["cluster", "status", "--json"], env={"CASSANDRA_KEYSPACE": "store_manager"})
    assert json.loads(told.stdout)["warnings"] == warnings


def test_the_status_names_an_unsafe_setting(monkeypatch: pytest.MonkeyPatch) -> None:
    unsafe = [UnsafeSetting(ONE, "commitlog_sync", "periodic")]
    database = SimpleNamespace(close=lambda: None, unsafe_settings=lambda _: unsafe)
    monkeypatch.setattr("store_manager.database.connections.connect", lambda _: database)
    monkeypatch.setattr("store_manager.maintenance.cluster.statuses.read_status", lambda _: ClusterStatus((node(ONE),)))
    assert f"Node {ONE} has `commitlog_sync: periodic`" in CliRunner().invoke(main, ["cluster", "status"]).stdout


@pytest.mark.parametrize("began", ["yesterday", "2999-01-01T00:00:00Z"])
def test_a_repair_can_only_be_noted_of_a_moment_that_has_been(began: str, monkeypatch: pytest.MonkeyPatch) -> None:
    connected: Any = lambda *_: pytest.fail("it was connected")  # noqa: E731
    monkeypatch.setattr("store_manager.database.connections.connect", connected)
    result = CliRunner().invoke(main, ["cluster", "note-repair", "--began", began])
    assert result.exit_code == 2


NOBODY = """
import sys
from store_manager.maintenance.cluster import management
from store_manager.maintenance.cluster.errors import ManagementError
management.MAX_CONNECT_S = 2
for port in sys.argv[1:]:
    try:
        with management.connect([management.Endpoint("127.0.0.1", int(port))]):
            pass
    except ManagementError as error:
        print(error.message)
"""


@pytest.mark.slow
def test_a_host_that_refuses_or_drops_packets_is_given_up_soon_and_told_with_where_it_was_sought() -> None:
    with socket.create_server(("127.0.0.1", 0)) as former:
        refusing = former.getsockname()[1]
    with socket.socket() as server, socket.socket() as first:
        server.bind(("127.0.0.1", 0))
        server.listen(0)
        first.connect(server.getsockname())  # the queue is full now, so the kernel drops what comes after it
        ports = [str(refusing), str(server.getsockname()[1])]
        # In a process of its own: a Java runtime stays where it was started.
        command = [sys.executable, "-c", NOBODY, *ports]
        told = subprocess.run(command, capture_output=True, text=True, check=True, timeout=60)
    assert told.stdout.splitlines() == [
        f"No management interface (JMX) responds at 127.0.0.1:{port}: see CASSANDRA_JMX_HOSTS" for port in ports
    ]


@pytest.fixture
def ring(monkeypatch):
    """Two nodes for the commands, of which the second is in another data centre. They share one management."""
    ring = Mock()
    ring.database.health().nodes = [node(ONE), node(TWO)]
    ring.management.repair.return_value = []
    managed = [(node(ONE), ring.management), (replace(node(TWO), datacenter="east"), ring.management)]
    monkeypatch.setattr("store_manager.database.connections.connect", lambda _: ring.database)
    monkeypatch.setattr("store_manager.cli.cluster._managed", lambda *_, **__: nullcontext(managed))
    monkeypatch.setattr(repair_rows, "find_repair", Mock())
    monkeypatch.setattr(repair_rows, "note_repair", ring.note_repair)
    return ring


def run(words):
    done = CliRunner().invoke(main, f"cluster {words}", catch_exceptions=False)
    assert done.exit_code == 0, done.output
    return done.stdout


@pytest.mark.parametrize(("option", "kinds", "paxos_only"), [("", [FULL, PAXOS], None), ("--paxos", [PAXOS], "true")])
def test_a_repair_of_paxos_repairs_and_records_nothing_else(ring, option, kinds, paxos_only):
    told = json.loads(run(f"repair --json {option}"))
    assert (told["kinds"], told["nodes"]) == (kinds, [ONE, TWO])
    assert {call.args[1].get("paxosOnly") for call in ring.management.repair.call_args_list} == {paxos_only}
    assert [call.args[0] for call in ring.note_repair.call_args_list] == kinds


@pytest.mark.parametrize(("option", "kinds"), [("", [FULL, PAXOS]), ("--paxos", [PAXOS])])
def test_a_noted_repair_has_its_kinds_and_its_beginning_in_utc(ring, option, kinds):
    run(f"note-repair --began 2020-11-22T03:00:00+02:00 {option}")
    noted = [(call.args[0], call.kwargs["started_at"]) for call in ring.note_repair.call_args_list]
    assert noted == [(kind, datetime.fromisoformat("2020-11-22T01:00")) for kind in kinds]


def test_the_counters_of_each_node_are_printed_as_json(ring):
    ring.management.read_counter.side_effect = range(8)
    told = json.loads(run("healing --json"))
    assert told[TWO] == {"hints_stored": 4, "hints_replayed": 5, "hints_failed": 6, "read_repairs": 7}


def test_a_new_data_centre_gets_the_chosen_number_of_replicas(ring, monkeypatch):
    monkeypatch.setattr(replication, "add_datacenter", ring.add_datacenter)
    monkeypatch.setattr("store_manager.services.system.sites.take_over", ring.take_over)
    assert "at least 3 nodes" in CliRunner().invoke(main, "cluster extend east").stderr
    assert run("extend east --replicas 1").startswith(f"{TWO}: rebuilt")
    assert ring.add_datacenter.call_args.args[2:] == ("east", 1)
    assert [name for name, *_ in ring.mock_calls if name in {"take_over", "add_datacenter"}] == [
        "take_over",
        "add_datacenter",
    ]


def test_a_dry_run_prints_the_cql_and_changes_no_replication(ring, monkeypatch):
    changes = [replication.ReplicationChange("system_auth", "ALTER KEYSPACE system_auth", "")]
    monkeypatch.setattr(replication, "plan", lambda *_: changes)
    monkeypatch.setattr(replication, "apply", ring.apply)
    assert (run("replicate-system --dry-run"), ring.apply.called) == ("ALTER KEYSPACE system_auth;\n", False)
    run("replicate-system")
    assert ring.apply.call_args.args[1] == changes
