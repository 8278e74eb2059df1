"""Copies that differ, and what brings them together: a read that meets them, and a repair of all.

No test of `make test-all`, which does not find it by its name: `make drill`.
"""

from __future__ import annotations

import json
from contextlib import contextmanager
from datetime import timedelta
from typing import TYPE_CHECKING, Any

import pytest
from cassandra import ConsistencyLevel

from store_manager import clocks
from store_manager.dao import repairs as repair_rows
from store_manager.database.keyspace_ages import KeyspaceAge
from store_manager.maintenance.cluster import management, replication
from store_manager.maintenance.cluster.errors import MaintenanceFailed
from store_manager.maintenance.cluster.management import Endpoint
from store_manager.services.system.repair_alarms import FULL, PAXOS, find_overdue
from tests.support.database.cassandra_fixtures import Place, lab_cluster, settings_for, store_keyspace
from tests.support.hosting import cluster_commands, replicas
from tests.support.shop import shops
from tests.support.waiting import until

if TYPE_CHECKING:
    from collections.abc import Iterator

    from store_manager.database.connections import Database
    from store_manager.hosting.lab.clusters import Cluster
    from store_manager.settings import Settings

NETWORK = "127.0.75"
LOSER = 3
GRACE = timedelta(days=10)


@pytest.fixture(scope="module")
def cluster() -> Iterator[Cluster]:
    with lab_cluster("drill-repair", 3, NETWORK) as cluster:
        yield cluster


@pytest.fixture(scope="module")
def settings(cluster: Cluster) -> Settings:
    return settings_for(Place(tuple(cluster.addresses)), replicas=3)


@pytest.fixture(scope="module")
def database(settings: Settings) -> Iterator[Database]:
    with store_keyspace(settings, kept=True) as database:
        yield database


def lose_products(cluster: Cluster, keyspace: str) -> None:
    cluster.stop(LOSER)
    replicas.delete_files_of_products(cluster.node(LOSER), keyspace)
    cluster.start(LOSER)


@contextmanager
def left_alone(cluster: Cluster) -> Iterator[None]:
    """Stop the others, so that the loser answers with what it has itself, and nothing else."""
    others = [node.number for node in cluster.nodes if node.number != LOSER]
    for number in others:
        cluster.stop(number)
    yield
    for number in others:
        cluster.start(number)


def counted(cluster: Cluster, settings: Settings, name: str) -> int:
    """What all nodes that answer have counted together."""
    healing: dict[str, dict[str, int]] = json.loads(cluster_commands.run(cluster, settings, "healing", "--json"))
    return sum(node[name] for node in healing.values())


def warned_to_replicate(cluster: Cluster, settings: Settings) -> bool:
    told = json.loads(cluster_commands.run(cluster, settings, "status", "--json"))
    return any("replicate-system" in warning for warning in told["warnings"])


def states(cluster: Cluster, settings: Settings) -> list[str]:
    told = json.loads(cluster_commands.run(cluster, settings, "status", "--json"))
    return [node["state"] for node in told["nodes"]]


@pytest.mark.usefixtures("database")
def test_what_a_node_misses_is_kept_for_it_and_brought_when_it_is_back(cluster: Cluster, settings: Settings) -> None:
    assert states(cluster, settings) == ["UN"] * 3
    stored = counted(cluster, settings, "hints_stored")
    cluster.stop(LOSER)
    for _ in range(3):
        shops.new_product(1)
    assert states(cluster, settings) == ["UN", "UN", "DN"]
    assert counted(cluster, settings, "hints_stored") > stored
    replayed = counted(cluster, settings, "hints_replayed")
    cluster.start(LOSER)
    until(lambda: counted(cluster, settings, "hints_replayed") > replayed, "a hint is replayed")
    assert states(cluster, settings) == ["UN"] * 3


def test_a_read_mends_the_row_that_it_meets_and_a_repair_all_of_them(
    cluster: Cluster, settings: Settings, database: Database
) -> None:
    product_ids = [shops.new_product().product_id for _ in range(10)]
    loser, keyspace = cluster.node(LOSER), settings.cassandra_keyspace
    lose_products(cluster, keyspace)
    assert replicas.list_files_of_products(loser, keyspace) == []
    before = counted(cluster, settings, "read_repairs")
    with replicas.asking_only(loser, keyspace) as session:
        assert all(replicas.has_product(session, product_id, ConsistencyLevel.QUORUM) for product_id in product_ids[:3])
    assert counted(cluster, settings, "read_repairs") > before

    old = KeyspaceAge(clocks.now() - GRACE, GRACE)
    assert len(find_overdue(old, 3, percent=70, paxos_hours=6)) == 2
    began = clocks.now()
    told = json.loads(cluster_commands.run(cluster, settings, "repair", "--json"))
    assert told["nodes"] == cluster.addresses
    assert replicas.list_files_of_products(loser, keyspace) != []
    with left_alone(cluster), replicas.asking_only(loser, keyspace) as session:
        assert all(replicas.has_product(session, product_id, ConsistencyLevel.ONE) for product_id in product_ids)
    assert find_overdue(old, 3, percent=70, paxos_hours=6) == [], "a full repair is one of Paxos as well"
    assert began <= noted(FULL).started_at <= noted(FULL).finished_at <= clocks.now()
    assert database.keyspace_age() is not None


def noted(kind: str) -> Any:
    repair = repair_rows.find_repair(kind)
    assert repair is not None
    assert repair.nodes == 3
    return repair


@pytest.mark.usefixtures("database")
def test_a_paxos_repair_is_noted_apart(cluster: Cluster, settings: Settings) -> None:
    cluster_commands.run(cluster, settings, "repair")
    full, paxos = noted(FULL).started_at, noted(PAXOS).started_at
    cluster_commands.run(cluster, settings, "repair", "--paxos")
    assert noted(PAXOS).started_at > paxos
    assert noted(FULL).started_at == full


def test_the_systems_keyspaces_get_as_many_copies_as_the_stores(
    cluster: Cluster, settings: Settings, database: Database
) -> None:
    shown = cluster_commands.run(cluster, settings, "replicate-system", "--dry-run")
    assert {change.cql for change in replication.plan(database, settings.cassandra_keyspace)} == {
        line.removesuffix(";") for line in shown.splitlines()
    }
    assert "system_auth" in shown
    assert warned_to_replicate(cluster, settings)
    cluster_commands.run(cluster, settings, "replicate-system")
    assert not warned_to_replicate(cluster, settings)
    assert replication.plan(database, settings.cassandra_keyspace) == []
    cluster_commands.run(cluster, settings, "cleanup")


def test_a_node_that_dies_during_its_upkeep_does_not_hide_why_that_ended(cluster: Cluster) -> None:
    def fail_beside_a_dead_node() -> None:
        with management.connect([Endpoint.parse(host) for host in cluster.management_hosts]):
            cluster.kill(LOSER)
            raise MaintenanceFailed("planted")

    with pytest.raises(MaintenanceFailed):
        fail_beside_a_dead_node()
