"""A sync on three real nodes, one of which is away: what it says, and that nothing is half done.

The full form, with twenty processes and a rolling deployment of 200,000 rows, is `make schema-drill`.
"""

from __future__ import annotations

import re
import uuid
from contextlib import suppress
from dataclasses import dataclass, replace
from typing import TYPE_CHECKING

import pytest
from cassandra import ConsistencyLevel
from cassandra.cluster import NoHostAvailable
from cassandra.cqlengine import columns
from cassandra.query import SimpleStatement

from store_manager.database.connections import Database, open_database
from store_manager.errors import StoreError
from store_manager.models.base import StoreModel
from store_manager.schema import agreements
from store_manager.schema.comparisons import create_keyspace, plan
from store_manager.schema.errors import NodeAway, SchemaDisagreement, ServersMustStop
from store_manager.schema.runner import SyncOptions
from store_manager.schema.syncs import describe_progress, sync
from tests.support.database.cassandra_fixtures import Place, settings_for
from tests.support.database.drifts import make_model, shelf
from tests.support.database.schemas import new_keyspace, run_cli, sync_at_once
from tests.support.waiting import until

if TYPE_CHECKING:
    from collections.abc import Iterator

    from store_manager.hosting.lab.clusters import Cluster
    from store_manager.hosting.node.nodes import Node
    from store_manager.schema.runner import SyncProgress
    from store_manager.settings import Settings


class First(StoreModel):
    __table_name__ = "first"
    key = columns.Text(partition_key=True)


class Second(StoreModel):
    __table_name__ = "second"
    key = columns.Text(partition_key=True)


class Third(StoreModel):
    __table_name__ = "third"
    key = columns.Text(partition_key=True)


class Fourth(StoreModel):
    __table_name__ = "fourth"
    key = columns.Text(partition_key=True)


@pytest.fixture(scope="module")
def own(three_nodes: Cluster) -> Settings:
    return replace(settings_for(Place(tuple(three_nodes.addresses)), replicas=3), schema_lease_s=6)


@pytest.fixture(scope="module")
def tools(own: Settings) -> Iterator[Database]:
    """A connection to a keyspace with one table."""
    tools = open_database(own)
    sync(tools, own, (First,))
    yield tools
    tools.close()


@pytest.fixture(autouse=True)
def _short_patience(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(agreements, "SILENCE_S", 2.0)


@pytest.fixture(scope="module")
def other(three_nodes: Cluster, tools: Database) -> Node:
    """A node that is not the one that the driver asks about the others."""
    control = tools.cluster.get_control_connection_host().address
    return next(node for node in three_nodes.nodes if node.address != control)


def sync_patiently(tools: Database, own: Settings, *models: type[StoreModel]) -> None:
    """Sync as an operator would once a node is back: again, until it works and every node has every table."""
    names = {model.__table_name__ for model in models}

    def is_done() -> bool:
        with suppress(StoreError, NoHostAvailable):  # also while the driver has not found the node again
            sync(tools, own, models)
            return all(find_tables(tools, own, host) >= names for host in tools.cluster.metadata.all_hosts())
        return False

    until(is_done, "it works and every node has every table")


def find_tables(tools: Database, own: Settings, host: object) -> set[str]:
    """Return the tables that a node knows, itself."""
    query = f"SELECT table_name FROM system_schema.tables WHERE keyspace_name = '{own.cassandra_keyspace}'"
    return {row["table_name"] for row in tools.raw.execute(query, host=host)}


@dataclass(frozen=True)
class Stopped:
    """A sync in the middle of which a node began to hang: its steps, and why it stopped."""

    steps: list[str]
    error: str


@pytest.fixture(scope="module")
def stopped(own: Settings, tools: Database, three_nodes: Cluster, other: Node) -> Stopped:
    """The node hangs from now on."""
    steps: list[str] = []

    def freeze_at_the_first_step(news: SyncProgress) -> None:
        steps.append(describe_progress(news))
        three_nodes.freeze(other.number)
        # Only from here on: healthy nodes may need longer on a busy machine.
        short.setattr(agreements, "SILENCE_S", 2.0)
        short.setattr(tools.cluster, "max_schema_agreement_wait", 2.0)

    with pytest.MonkeyPatch.context() as short, pytest.raises(SchemaDisagreement) as stopped:
        sync(tools, own, (First, Second, Third), on_progress=freeze_at_the_first_step)
    return Stopped(steps, str(stopped.value))


def test_a_node_that_hangs_in_the_middle_of_a_step_stops_the_sync_after_it(stopped: Stopped) -> None:
    assert stopped.steps == ["create table second"]
    assert "does not respond" in stopped.error


@pytest.mark.usefixtures("stopped")
def test_a_node_that_hangs_is_named_before_anything_is_run_and_can_be_left_out(
    own: Settings, tools: Database, other: Node
) -> None:
    told: list[SyncProgress] = []
    with pytest.raises(NodeAway, match=re.escape(f"--without {other.address})")):
        sync(tools, own, (First, Second, Third), on_progress=told.append)
    assert told == []
    sync(tools, own, (First, Second, Third), options=SyncOptions(without=(other.address,)))


@pytest.mark.usefixtures("stopped")
def test_a_node_that_is_back_gets_what_it_missed(
    own: Settings, tools: Database, three_nodes: Cluster, other: Node
) -> None:
    three_nodes.thaw(other.number)
    sync_patiently(tools, own, First, Second, Third)


def test_first_comers_on_three_coordinators_make_each_table_once(own: Settings, tools: Database) -> None:
    with new_keyspace(own, tools) as new:
        sync_at_once(tools, [replace(new, cassandra_hosts=(host,)) for host in new.cassandra_hosts])


SHELVES = make_model("shelves", shelf())


def write_all(tools: Database, keyspace: str, rows: list[str]) -> None:
    for row in rows:
        cql = f"INSERT INTO {keyspace}.shelves (aisle, level, label) VALUES ('{row}', 1, 'x')"
        tools.raw.execute(SimpleStatement(cql, consistency_level=ConsistencyLevel.QUORUM))


def read_all(tools: Database, keyspace: str, rows: list[str]) -> list[str]:
    """Return those of the rows that a quorum finds."""
    found = []
    for row in rows:
        cql = f"SELECT label FROM {keyspace}.shelves WHERE aisle = '{row}'"
        found += [row] * len(list(tools.raw.execute(SimpleStatement(cql, consistency_level=ConsistencyLevel.QUORUM))))
    return found


def test_copies_are_added_one_at_a_time_so_that_no_quorum_misses_a_row(own: Settings, tools: Database) -> None:
    with new_keyspace(own, tools) as new:
        keyspace = new.cassandra_keyspace
        sync(tools, replace(new, cassandra_replication_factor=1), (SHELVES,))
        rows = [str(number) for number in range(20)]
        write_all(tools, keyspace, rows)
        for copies, is_last in ((2, False), (3, True)):
            (step,) = plan(tools, new, (SHELVES,)).steps
            assert (step.destroys, f"'dc1': '{copies}'" in step.cql) == (f"replicas:{keyspace}", True)
            assert ("only then plan again" in str(step.follow_up)) is not is_last
            sync(tools, new, (SHELVES,))
            assert plan(tools, new, (SHELVES,)).steps == (step,), "nobody has allowed it"
            tools.raw.execute(step.cql)
            # Reading a row at a quorum of two repairs it: what stands for the repair that the step asks for.
            assert read_all(tools, keyspace, rows) == rows
        assert plan(tools, new, (SHELVES,)).is_in_line


def find_columns(tools: Database, keyspace: str) -> set[tuple[str, str]]:
    query = f"SELECT table_name, column_name FROM system_schema.columns WHERE keyspace_name = '{keyspace}'"
    return {(row["table_name"], row["column_name"]) for row in tools.raw.execute(query)}


def test_a_late_column_is_named_and_stops_a_sync_before_anything_is_run(own: Settings, tools: Database) -> None:
    with new_keyspace(own, tools) as new:
        keyspace = new.cassandra_keyspace
        tools.raw.execute(create_keyspace(new).cql)
        tools.raw.execute(f"CREATE TABLE {keyspace}.products (product_id uuid PRIMARY KEY)")
        before = find_columns(tools, keyspace)
        planned, refused = run_cli(new, "plan"), run_cli(new, "sync")
        assert re.search(r"add column products.requested_claims +needs stopped servers", planned.stdout)
        assert refused.exit_code == 1
        for said in ("products.requested_claims", own.cassandra_hosts[2], "Upgrade Cassandra", "--servers-stopped"):
            assert said in refused.stderr
        assert find_columns(tools, keyspace) == before


def test_a_migration_adds_a_late_column_only_with_stopped_servers(own, tools, tmp_path):
    wide = make_model("wide", shelf() | {f"c{number:02}": columns.Text() for number in range(30)})
    with new_keyspace(own, tools) as new:
        sync(tools, new, (wide,))
        (tmp_path / "0001_add.py").write_text(
            '"""Add columns."""\ndef migrate(step):\n    for name in ("x", "y"):\n'
            '        step.ddl("ALTER TABLE {keyspace}.wide ADD IF NOT EXISTS " + name + " text")\n'
        )
        before = find_columns(tools, new.cassandra_keyspace)
        with pytest.raises(ServersMustStop, match=r"migration 0001_add.*add column wide\.y"):
            sync(tools, new, (wide,), options=SyncOptions(migrations=tmp_path))
        assert find_columns(tools, new.cassandra_keyspace) - before == {("wide", "x")}
        sync(tools, new, (wide,), options=SyncOptions(migrations=tmp_path, servers_stopped=True))
        assert ("wide", "y") in find_columns(tools, new.cassandra_keyspace)


def test_nodes_that_do_not_agree_stop_a_sync_before_anything_is_run(
    own: Settings, tools: Database, other: Node, monkeypatch: pytest.MonkeyPatch
) -> None:
    """Not right after a thaw: while a node catches up, it writes its real version over the pretended one."""
    monkeypatch.setattr(tools.cluster, "max_schema_agreement_wait", 2.0)
    host = next(host for host in tools.cluster.metadata.all_hosts() if host.address == other.address)
    pretend = "UPDATE system.local SET schema_version = {} WHERE key = 'local'"
    tools.raw.execute(pretend.format(uuid.uuid4()), host=host)
    told: list[SyncProgress] = []
    try:
        with pytest.raises(SchemaDisagreement, match=re.escape(f"{other.address} has ")):
            sync(tools, own, (First, Second, Third, Fourth), on_progress=told.append)
        assert told == []
    finally:
        truthful = next(one for one in tools.cluster.metadata.all_hosts() if one != host)
        (row,) = tools.raw.execute("SELECT schema_version FROM system.local", host=truthful)
        tools.raw.execute(pretend.format(row["schema_version"]), host=host)
    sync_patiently(tools, own, First, Second, Third, Fourth)
