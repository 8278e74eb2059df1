"""Where the Cassandra of a test answers, and a store on it: for the fixtures, and for tests that make their own."""

from __future__ import annotations

from contextlib import contextmanager
from dataclasses import dataclass, replace
from pathlib import Path
from typing import TYPE_CHECKING

import pytest

from store_manager.database.connections import Database, connect
from store_manager.hosting.lab.clusters import Cluster
from store_manager.hosting.node import lifecycle
from store_manager.hosting.node.clusters import DEFAULT_HEAP_MB
from store_manager.models import MODELS
from store_manager.schema import syncs
from store_manager.services.system import upgrades
from store_manager.settings import Settings
from tests.support.database import java_options
from tests.support.plugins.seeds import unique_suffix
from tests.support.waiting import PATIENCE_S

if TYPE_CHECKING:
    from collections.abc import Iterator

    from store_manager.models import StoreModel
    from store_manager.schema.steps import Step

LAB = Path(__file__).parents[3] / ".lab"
SHARED_NODE_HEAP_MB = 1024
"""The node of a worker keeps the keyspaces of all its test files. Each takes about 20 MB of heap, even when empty."""


@dataclass(frozen=True)
class Place:
    """Where Cassandra answers CQL; a `temporary` one ends with the run, and all of its keyspaces with it."""

    hosts: tuple[str, ...]
    port: int = 9042
    temporary: bool = False


class LocalhostCluster(Cluster):
    """One node on 127.0.0.1, which every system has. Its network only chooses its ports."""

    def _initial_nodes(self):
        (node,) = super()._initial_nodes()
        return [replace(node, on_localhost=True, seeds=("127.0.0.1",))]


@contextmanager
def lab_cluster(
    name: str, nodes: int, network: str, options: tuple[str, ...] = (), heap_mb: int = DEFAULT_HEAP_MB, kind=Cluster
) -> Iterator[Cluster]:
    """A cluster of processes that has no past, and of which nothing is left afterwards.

    The Java `options` are for its first start only.
    """
    cluster = kind(LAB, nodes, name=name, network=network, heap_mb=heap_mb, owned=True)
    cluster.destroy()
    with java_options.given(*options):
        cluster.up()
    try:
        yield cluster
    finally:
        kill_and_destroy(cluster)


def kill_and_destroy(cluster: Cluster) -> None:
    """End the nodes that run, and delete their data."""
    for node in cluster.nodes:  # a graceful stop would flush what is deleted next
        if process := cluster.process(node):
            lifecycle.kill(node, process)
    cluster.down()
    cluster.destroy()


def settings_for(place: Place, replicas: int) -> Settings:
    """Return settings for a keyspace that nobody has used before, patient where others keep the machine busy."""
    return Settings(
        cassandra_hosts=place.hosts,
        cassandra_port=place.port,
        cassandra_keyspace=f"test_{unique_suffix()}",
        cassandra_replication_factor=replicas,
        cassandra_read_timeout_s=5,
        cassandra_write_timeout_s=5,
        cassandra_conditional_timeout_s=5,
    )


def sync_new_keyspace(database: Database, settings: Settings, models: tuple[type[StoreModel], ...] = MODELS) -> None:
    """Run a sync that only creates the tables, one after the other.

    By itself it renews its lock and writes to its history for each, and the driver reads each table twice. A keyspace
    that nobody else knows does not need that. It still waits until all nodes have a table before it creates the next
    one: on a busy machine a node may miss one of several changes that follow each other at once.
    """

    def send(runner: syncs.StepRunner, step: Step) -> None:
        syncs.send(database, step, runner._coordinator)

    control_connection = database.cluster.control_connection
    with pytest.MonkeyPatch.context() as hasty:
        hasty.setattr(syncs.StepRunner, "run", send)
        hasty.setattr(database.cluster, "max_schema_agreement_wait", PATIENCE_S)
        hasty.setattr(control_connection, "_schema_meta_enabled", False)
        hasty.setattr(control_connection, "_schema_event_refresh_window", -1)
        syncs.sync(database, settings, models)


@contextmanager
def store_keyspace(settings: Settings, *, kept: bool = False, is_new: bool = True) -> Iterator[Database]:
    """Connect the Models to a keyspace, which gets all tables if it is new. Drop it at the end, unless it is `kept`."""
    database = connect(settings)
    try:
        if is_new:
            sync_new_keyspace(database, settings)
        database.prepare()
        upgrades.read()
        yield database
    finally:
        if not kept:
            database.raw.execute(f"DROP KEYSPACE IF EXISTS {settings.cassandra_keyspace}")
        database.close()


def with_hosts(settings: Settings, *hosts: str) -> Settings:
    """Return the same settings with other contact points."""
    return replace(settings, cassandra_hosts=hosts)
