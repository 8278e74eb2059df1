"""Three real nodes that are all up: each is enough to connect, and the work spreads over them."""

from __future__ import annotations

from collections import Counter
from typing import TYPE_CHECKING, Any
from uuid import uuid4

import pytest
from cassandra import ConsistencyLevel
from cassandra.query import SimpleStatement

from store_manager.database.connections import open_database
from store_manager.database.statements import Statement, run_batch
from tests.support.database.cassandra_fixtures import with_hosts
from tests.support.database.probe_rows import CHANGE, FIND, KEYS, readers, version_of
from tests.support.hosting.nodes import talk_to
from tests.support.waiting import until

if TYPE_CHECKING:
    from store_manager.database.connections import Database
    from store_manager.hosting.lab.clusters import Cluster
    from store_manager.settings import Settings


def test_up_means_that_every_node_reaches_every_other(three_nodes: Cluster) -> None:
    # Asked of each: only a coordinator that sees all three as alive can ask all three.
    everywhere = SimpleStatement(
        "SELECT * FROM system_distributed.view_build_status", consistency_level=ConsistencyLevel.ALL
    )
    for address in three_nodes.addresses:
        with talk_to(address) as session:
            session.execute(everywhere)
    found = three_nodes.status()
    assert [(node.process, node.gossip) for node in found] == [("running", "UN")] * 3
    assert len({node.schema_version for node in found}) == 1
    assert [round(node.owns or 0, 3) for node in found] == [0.333] * 3


@pytest.fixture
def asked(database: Database, monkeypatch: pytest.MonkeyPatch) -> list[Any]:
    """The driver's futures of all statements that this process sends: each knows the nodes it was sent to."""
    futures: list[Any] = []
    send = database.raw.execute_async

    def note(query: Any, **options: Any) -> Any:
        futures.append(send(query, **options))
        return futures[-1]

    monkeypatch.setattr(database.raw, "execute_async", note)
    return futures


def first_asked(futures: list[Any]) -> list[str]:
    return [future.attempted_hosts[0].address for future in futures]


@pytest.mark.parametrize("number", [1, 2, 3])
def test_each_node_alone_is_enough_as_contact_point(settings: Settings, three_nodes: Cluster, number: int) -> None:
    address = three_nodes.node(number).address
    database = open_database(with_hosts(settings, address), settings.cassandra_keyspace)
    try:
        assert [node.address for node in database.health().nodes] == three_nodes.addresses
        assert database.health().warnings == []
        found = database.session.execute(Statement("SELECT beacon_id FROM {keyspace}.beacons"))
        assert {row["beacon_id"] for row in found} == set(KEYS)
    finally:
        database.close()


@pytest.fixture
def trustful(database: Database, monkeypatch: pytest.MonkeyPatch) -> None:
    """Suspect no node: on a busy machine one that was slow once would be asked last for a moment."""
    monkeypatch.setattr(database.session._prober, "suspect", lambda _: None)


@pytest.mark.usefixtures("trustful")
def test_reads_of_one_row_spread_over_its_replicas(asked: list[Any], three_nodes: Cluster) -> None:
    for _ in range(60):
        FIND.one(key=KEYS[0])
    shares = Counter(first_asked(asked))
    assert set(shares) == set(three_nodes.addresses)
    assert min(shares.values()) >= 6


@pytest.mark.usefixtures("trustful")
def test_conditional_writes_of_one_row_go_to_one_replica_whatever_is_read_meanwhile(
    asked: list[Any], three_nodes: Cluster
) -> None:
    first: dict[Any, str] = {}
    for key in KEYS:
        version = version_of(key)
        del asked[:]
        for step in (0, 2):
            assert CHANGE.run(key=key, version=version + step + 1, if_version=version + step)
            assert run_batch([(CHANGE, [version + step + 2, key, version + step + 1])])
            FIND.one(key=key)
        [first[key]] = set(first_asked(asked[0::3] + asked[1::3]))
    assert set(first.values()) == set(three_nodes.addresses), "different rows burden different nodes"


def test_a_schema_change_on_its_way_through_the_nodes_costs_no_read(database: Database) -> None:
    table = f"{database.keyspace}.beacons"
    with readers() as failures:
        for number in range(3):
            database.raw.execute(f"ALTER TABLE {table} ADD extra{number} text")
        for number in range(3):
            database.raw.execute(f"ALTER TABLE {table} DROP extra{number}")
    assert failures == []


def test_every_node_does_its_share_and_each_answer_names_its_coordinator(client: Any, three_nodes: Cluster) -> None:
    body = {"sku": uuid4().hex, "name": "Mouse", "price": 1}
    path = f"/products/{client.post('/products', json=body).json['product_id']}"

    def read() -> str:
        return str(client.get(path).headers["Coordinator-Node"])

    def all_are_asked() -> bool:  # one that was silent is spared for a while
        return {read() for _ in range(12)} == set(three_nodes.addresses)

    until(all_are_asked, "every node is asked")
    named = Counter(read() for _ in range(60))
    assert set(named) == set(three_nodes.addresses)
    assert min(named.values()) >= 6
    work = [(node.reads or 0, node.writes or 0) for node in three_nodes.status()]
    assert min(reads for reads, _ in work) > 0, "each has read its copy"
    assert min(writes for _, writes in work) > 0, "and written it"
