"""A node that joins a cluster with data while it sells, or takes the place of a dead one: afterwards it has what was
written before and meanwhile.

No test of `make test-all`, which does not find it by its name: `make drill`.
"""

from __future__ import annotations

import threading
from contextlib import contextmanager
from typing import TYPE_CHECKING
from uuid import UUID, uuid4

import pytest
from cassandra import ConsistencyLevel

from tests.support.database.cassandra_fixtures import lab_cluster
from tests.support.hosting.nodes import talk_to
from tests.support.waiting import eventually

if TYPE_CHECKING:
    from collections.abc import Iterator

    from cassandra.cluster import Session
    from cassandra.query import PreparedStatement

    from store_manager.hosting.lab.clusters import Cluster

NETWORK = "127.0.74"
ROWS = 500
PAUSE_S = 0.02


@pytest.fixture(scope="module")
def cluster() -> Iterator[Cluster]:
    with lab_cluster("drill-join", 3, NETWORK) as cluster:
        with talk_to(*cluster.addresses, level=ConsistencyLevel.QUORUM, timeout_s=30) as session:
            session.execute("CREATE KEYSPACE drill WITH replication = {'class': 'NetworkTopologyStrategy', 'dc1': 3}")
            session.execute("CREATE TABLE drill.numbers (number uuid PRIMARY KEY) WITH speculative_retry = 'NONE'")
        yield cluster


def write_some(session: Session) -> tuple[PreparedStatement, list[UUID]]:
    """Write some rows; return how one is written, and which ones were."""
    insert = session.prepare("INSERT INTO drill.numbers (number) VALUES (?) IF NOT EXISTS")
    written = [uuid4() for _ in range(ROWS)]
    for key in written:
        session.execute(insert, [key])
    return insert, written


@contextmanager
def writing(session: Session, insert: PreparedStatement, written: list[UUID]) -> Iterator[None]:
    """Write all the while, a row after the other; what is in `written` was acknowledged."""
    stop = threading.Event()

    def write() -> None:
        while not stop.wait(PAUSE_S):
            key = uuid4()
            session.execute(insert, [key])
            written.append(key)

    thread = threading.Thread(target=write)
    thread.start()
    try:
        yield
    finally:
        stop.set()
        thread.join()


def test_a_node_that_joins_has_what_was_written_before_and_meanwhile(cluster: Cluster) -> None:
    steps: list[str] = []
    with talk_to(*cluster.addresses, level=ConsistencyLevel.QUORUM, timeout_s=30) as session:
        insert, written = write_some(session)
        with writing(session, insert, written):
            node = cluster.join(steps.append)
        assert len(written) > 2 * ROWS
    assert any("is joining (UJ)" in step for step in steps)
    found = cluster.status()
    assert [one.gossip for one in found] == ["UN"] * 4
    assert sorted(round(one.owns or 0, 2) for one in found) == [0.17, 0.17, 0.33, 0.33]

    assert find_missing(cluster, node.number, written) == []


def ask_for_missing(address: str, written: list[UUID]) -> list[UUID]:
    """Return the rows that a node should have and does not return. At level ONE it reads its own, and repairs none."""
    with talk_to(address, level=ConsistencyLevel.ONE, timeout_s=30) as session:
        replicas = session.cluster.metadata.get_replicas
        owned = [key for key in written if address in {host.address for host in replicas("drill", key.bytes)}]
        assert len(owned) > len(written) / 2
        select = session.prepare("SELECT number FROM drill.numbers WHERE number = ?")
        return [key for key in owned if session.execute(select, [key]).one() is None]


def find_missing(cluster: Cluster, number: int, written: list[UUID]) -> list[UUID]:
    """Return what a node lacks of the rows that are its; all others are stopped, so it answers with what it has."""
    for other in cluster.nodes:
        if other.number != number:
            cluster.stop(other.number)
    return ask_for_missing(cluster.node(number).address, written)


def test_a_cluster_that_a_node_has_joined_comes_up_as_a_whole(cluster: Cluster) -> None:
    cluster.down()
    cluster.up()
    assert [one.gossip for one in cluster.status()] == ["UN"] * 4


def test_an_empty_node_in_the_place_of_a_dead_one_has_what_was_written_before_and_meanwhile(cluster: Cluster) -> None:
    dead = 2
    with talk_to(cluster.node(1).address, level=ConsistencyLevel.QUORUM, timeout_s=30) as session:
        insert, written = write_some(session)
        cluster.kill(dead)
        assert eventually(lambda: cluster.status()[dead - 1].gossip == "DN")
        with writing(session, insert, written):
            cluster.replace(dead)
    # What was written while it streamed comes as hints. `pending_hints` does not list those that are still in memory.
    eventually(lambda: not ask_for_missing(cluster.node(dead).address, written))
    assert [one.gossip for one in cluster.status()] == ["UN"] * len(cluster.nodes)
    assert find_missing(cluster, dead, written) == []
    cluster.down()
    cluster.up()
    assert [one.gossip for one in cluster.status()] == ["UN"] * len(cluster.nodes)
