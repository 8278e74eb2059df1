"""The lab on real nodes: its commands, and that no process outlives its owner."""

from __future__ import annotations

import os
import signal
import subprocess
import sys
import uuid
import zlib
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from typing import TYPE_CHECKING

import psutil
import pytest
from cassandra import OperationTimedOut
from cassandra.cluster import NoHostAvailable

from store_manager.database.connections import open_database
from store_manager.database.statements import Statement
from store_manager.errors import DatabaseUnavailable, NodeError
from store_manager.hosting.lab.clusters import Cluster
from store_manager.hosting.node.errors import AlreadyRunning
from tests.support.database.cassandra_fixtures import Place, settings_for
from tests.support.hosting.nodes import states, talk_to
from tests.support.waiting import eventually, until

if TYPE_CHECKING:
    from collections.abc import Iterator

    from store_manager.database.connections import Database

ROOT = Path(__file__).parent.parent.parent
JARS = ROOT / ".lab" / "jars"
NETWORK, OWNED_NETWORK = "127.0.71", "127.0.72"
HEAP_MB = 256
OWNER = """
import sys
from pathlib import Path
from store_manager.hosting.lab.clusters import Cluster
home, jars = map(Path, sys.argv[1:3])
cluster = Cluster(home, 1, network={network!r}, heap_mb={heap_mb}, owned=True, jar_directory=jars)
{act}
"""
UP = "cluster.up(); print('up', flush=True); sys.stdin.read()"


@pytest.fixture(scope="module")
def one_node(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Cluster]:
    """A node in a directory whose name has a space."""
    cluster = _one_node(tmp_path_factory.mktemp("a home"), NETWORK)
    cluster.up()
    yield cluster
    cluster.down()
    assert eventually(lambda: not _processes_under(cluster.home))


@pytest.fixture
def home(tmp_path: Path) -> Iterator[Path]:
    """A directory of which no process is left, even when the test finds one."""
    yield tmp_path
    for process in _processes_under(tmp_path):
        process.kill()


def _one_node(home: Path, network: str) -> Cluster:
    return Cluster(home, 1, network=network, heap_mb=HEAP_MB, owned=True, jar_directory=JARS)


def _processes_under(directory: Path) -> list[psutil.Process]:
    """Every process that names this directory: nodes, and what starts or guards them."""
    found = (process for process in psutil.process_iter(["cmdline"]) if process.pid != os.getpid())
    return [process for process in found if any(str(directory) in part for part in process.info["cmdline"] or ())]


def test_a_running_node_answers_cql_and_has_a_status(one_node: Cluster) -> None:
    (node,) = one_node.status()
    assert (node.process, node.gossip, node.owns) == ("running", "UN", 1.0)
    with talk_to(node.address) as session:
        local = session.execute("SELECT * FROM system.local").one()
        settings = session.execute("SELECT name, value FROM system_views.settings")
        found = {row.name: row.value for row in settings}
    assert (local.release_version, local.data_center) == ("4.1.10", "dc1")
    assert str(local.schema_version) == node.schema_version
    assert (found["commitlog_sync"], found["paxos_variant"]) == ("batch", "v2")
    assert found["dynamic_snitch"] == "false"
    assert found["column_index_size"] == "4KiB"


def test_a_second_up_is_refused_and_changes_nothing(one_node: Cluster) -> None:
    (before,) = one_node.status()
    with pytest.raises(AlreadyRunning, match=before.address):
        _one_node(one_node.home, NETWORK).up()
    with pytest.raises(AlreadyRunning):
        one_node.start(1)
    with pytest.raises(AlreadyRunning):
        one_node.destroy()
    (after,) = one_node.status()
    assert (after.pid, after.process) == (before.pid, "running")


def test_a_frozen_node_answers_nobody_until_it_is_thawed(one_node: Cluster) -> None:
    address = one_node.addresses[0]
    with talk_to(address, timeout_s=1) as session:
        one_node.freeze(1)
        try:
            assert states(one_node) == [("frozen", "?")]
            with pytest.raises((OperationTimedOut, NoHostAvailable)):
                session.execute("SELECT * FROM system.local")
        finally:
            one_node.thaw(1)
    assert states(one_node) == [("running", "UN")]
    with talk_to(address) as session:
        assert session.execute("SELECT * FROM system.local").one()


def _transaction(removed: Path) -> str:
    updated_ms, files = 1000, 8
    checksum = zlib.crc32(f"{removed}REMOVE".encode())
    for number in (updated_ms, 0, files):
        checksum = zlib.crc32(number.to_bytes(4, "big"), checksum)
    committed = zlib.crc32(b"COMMIT" + bytes(12))
    return f"REMOVE:[{removed},{updated_ms},{files}][{checksum}]\nCOMMIT:[,0,0][{committed}]\n"


TABLES = Statement("SELECT keyspace_name FROM system_schema.tables")


@pytest.fixture(scope="module")
def database(one_node: Cluster) -> Iterator[Database]:
    database = open_database(settings_for(Place(tuple(one_node.addresses)), replicas=1))
    assert list(database.session.execute(TABLES))
    yield database
    database.close()


@pytest.fixture(scope="module")
def killed(one_node: Cluster, database: Database) -> str:
    """A table of the numbers from 0 to 49, the last of which was acknowledged just before the node was killed."""
    keyspace = f"kept_{uuid.uuid4().hex[:12]}"
    replication = "{'class': 'NetworkTopologyStrategy', 'dc1': 1}"
    database.raw.execute(f"CREATE KEYSPACE {keyspace} WITH replication = {replication}")
    database.raw.execute(f"CREATE TABLE {keyspace}.numbers (number int PRIMARY KEY)")
    insert = database.raw.prepare(f"INSERT INTO {keyspace}.numbers (number) VALUES (?) IF NOT EXISTS")
    for number in range(50):
        database.raw.execute(insert, [number])
    one_node.kill(1)
    return f"{keyspace}.numbers"


@pytest.mark.usefixtures("killed")
def test_without_its_only_node_the_database_is_unavailable(one_node: Cluster, database: Database) -> None:
    assert states(one_node) == [("stopped", "?")]
    with pytest.raises(DatabaseUnavailable):
        database.session.execute(TABLES)


def test_acknowledged_writes_survive_kill_9_though_a_compaction_was_cleaning_up(
    one_node: Cluster, database: Database, killed: str
) -> None:
    table = next((one_node.nodes[0].directory / "data" / "system").glob("local-*"))
    name = next(table.glob("*-Data.db")).name.removesuffix("Data.db")
    # As Cassandra leaves it: the transaction is committed, and of the old table only its oldest file is still there.
    (table / "nb-9999-big-Summary.db").write_bytes((table / f"{name}Summary.db").read_bytes())
    (table / "nb_txn_compaction_384810e0-e682-11f1-bbb7-3d9bb5098ad0.log").write_text(
        _transaction(table / "nb-9999-big-"), encoding="utf-8"
    )
    one_node.start(1)
    assert states(one_node) == [("running", "UN")]
    until(lambda: is_available(database), "the node is found again")
    found = database.raw.execute(f"SELECT number FROM {killed}")
    assert {row["number"] for row in found} == set(range(50))


def is_available(database: Database) -> bool:
    try:
        return bool(list(database.session.execute(TABLES)))
    except DatabaseUnavailable:
        return False


def test_a_stopped_node_is_gone_with_its_ports(one_node: Cluster) -> None:
    one_node.stop(1)
    assert states(one_node) == [("stopped", "?")]
    assert eventually(lambda: not _processes_under(one_node.directory))


@pytest.mark.parametrize("ending", [signal.SIGINT, signal.SIGTERM])
def test_an_up_that_is_interrupted_leaves_nothing_running(home: Path, ending: signal.Signals) -> None:
    owner = _start_owner(home, "cluster.up()")
    assert eventually((home / "store" / "node1" / "process.json").exists)
    owner.send_signal(ending)
    owner.communicate()
    assert owner.returncode != 0
    assert eventually(lambda: not _processes_under(home))


@pytest.mark.parametrize("ending", [signal.SIGINT, signal.SIGHUP])
def test_a_detached_up_that_is_interrupted_leaves_nothing_running(home: Path, ending: signal.Signals) -> None:
    (home / "jars").symlink_to(JARS)
    arguments = [
        "lab",
        "--home",
        str(home),
        "up",
        "--nodes",
        "1",
        "--network",
        OWNED_NETWORK,
        "--heap-mb",
        str(HEAP_MB),
    ]
    script = "import sys; from store_manager.cli import main; main(sys.argv[1:])"
    command = subprocess.Popen([sys.executable, "-c", script, *arguments], stderr=subprocess.PIPE, text=True, cwd=ROOT)
    assert eventually((home / "store" / "node1" / "process.json").exists)
    command.send_signal(ending)
    command.communicate()
    assert command.returncode != 0
    assert eventually(lambda: not _processes_under(home))


def test_a_cluster_comes_up_after_a_start_that_was_cut_short_and_dies_with_its_owner(
    home: Path,
) -> None:
    owner = _start_owner(home, "cluster.up()")
    assert eventually((home / "store" / "node1" / "data" / "system").exists)
    owner.kill()
    owner.communicate()
    assert eventually(lambda: not _processes_under(home))
    owner = _start_owner(home, UP)
    assert owner.stdout is not None
    assert owner.stdout.readline() == "up\n"
    other = Cluster.load(home)
    assert states(other) == [("running", "UN")]
    other.jar_directory = JARS
    other.stop(1)
    with ThreadPoolExecutor(1) as pool:
        starting = pool.submit(other.start, 1)
        assert eventually(lambda: other.process(other.nodes[0]))
        owner.kill()
        owner.communicate()
        assert isinstance(starting.exception(), NodeError)
    assert eventually(lambda: not _processes_under(home))


def _start_owner(home: Path, act: str) -> subprocess.Popen[str]:
    script = OWNER.format(network=OWNED_NETWORK, heap_mb=HEAP_MB, act=act)
    command = [sys.executable, "-c", script, str(home), str(JARS)]
    pipe = subprocess.PIPE
    return subprocess.Popen(command, stdin=pipe, stdout=pipe, stderr=pipe, text=True, cwd=ROOT)
