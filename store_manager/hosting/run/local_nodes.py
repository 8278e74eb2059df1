"""The Cassandra nodes of `store-manager run`. Each number of nodes has a shop of its own, in LAB_HOME."""

from __future__ import annotations

import os
from contextlib import closing, contextmanager, suppress
from dataclasses import replace
from typing import TYPE_CHECKING

import click

from store_manager import machine_files
from store_manager.dao import table_copies as table_rows
from store_manager.database import connections
from store_manager.errors import NodeError, StoreError
from store_manager.hosting.high_availability import member_state
from store_manager.hosting.node import cluster_file, downloads
from store_manager.hosting.node.clusters import DEFAULT_HEAP_MB, DEFAULT_NETWORK, LocalCluster
from store_manager.hosting.node.nodes import CQL_PORT, DATA_CENTER, MAX_NODES
from store_manager.hosting.node.supervisor import Supervisor
from store_manager.maintenance.node_files.errors import damage_error
from store_manager.settings import Settings
from store_manager.settings.replication import MIN_SAFE_REPLICATION_FACTOR
from store_manager.utils import signals
from store_manager.utils.progress import console, showing_steps

if TYPE_CHECKING:
    from collections.abc import Iterator


def are_used() -> bool:
    """Tell whether `run` starts nodes, because the environment names no cluster."""
    return not os.environ.get("CASSANDRA_HOSTS")


def find_cluster(nodes: int, network: str | None = None) -> LocalCluster:
    """Return the cluster of this many nodes, which may not exist yet. Without a `network`, it keeps its addresses."""
    home = machine_files.HOME.path
    shop = machine_files.SHOP.named(nodes)
    cluster_file.mend(shop.path, cluster_file.ClusterRecord(nodes, network or DEFAULT_NETWORK, DEFAULT_HEAP_MB))
    if not network:
        is_recorded = machine_files.CLUSTER_RECORD.inside(shop.path).path.exists()
        network = LocalCluster.load(home, shop.name).network if is_recorded else DEFAULT_NETWORK
    if nodes > 1:
        from store_manager.hosting.lab.clusters import Cluster  # noqa: PLC0415 - several nodes on one machine are an experiment

        return Cluster(home, nodes, name=shop.name, network=network, owned=True)
    # The optimizing compiler slows a start, and pays off in a shop that stays.
    return LocalCluster(home, nodes, name=shop.name, network=network, owned=True, production_jit=shop.path.is_dir())


def find_cluster_to_start(nodes: int) -> LocalCluster:
    """Return the cluster at the addresses that a start gives it: those of LAB_NETWORK, if that is set."""
    return find_cluster(nodes, os.environ.get("LAB_NETWORK"))


def list_shops() -> list[int]:
    """Return the numbers of nodes that have a folder."""
    return [nodes for nodes in range(1, MAX_NODES + 1) if machine_files.SHOP.named(nodes).path.is_dir()]


def choose_nodes(given: int | None) -> int:
    """Return the given number of nodes, else that of the only shop here, else 1. Raises UsageError."""
    shops = list_shops()
    if given is None and len(shops) > 1:
        raise click.UsageError(f"This folder has shops of {' and '.join(map(str, shops))} nodes: choose with --nodes.")
    return given or (shops[0] if shops else 1)


def may_have_sales(cluster: LocalCluster) -> bool:
    """Tell whether a stopped shop has sales, or may have some: after a crash, only its nodes would know."""
    record = machine_files.CLUSTER_RECORD.inside(cluster.directory).path
    mark = machine_files.NO_SALES.inside(cluster.directory).path
    # Every start writes the record, also one by `store-manager lab`.
    return record.exists() and not (mark.exists() and mark.stat().st_mtime_ns > record.stat().st_mtime_ns)


def remember_shop(nodes: int, address: str) -> None:
    """Note outside its folder that a managed installation has data."""
    machine_files.SHOP_ADDRESS.named(nodes).write_or_log(address)


def require_same_shop(settings: Settings, nodes: int) -> None:
    """Raise NodeError if an empty shop would replace a managed installation. Warn if its settings are lost."""
    if (address := machine_files.SHOP_ADDRESS.named(nodes).find()) is None:
        return
    data = find_cluster(nodes).nodes[0].directory / "data"
    if not any(data.glob("*/orders-*")):
        raise damage_error(f"the shop's tables are missing from {data}")
    if not (data / settings.cassandra_keyspace).is_dir():
        raise NodeError(
            f"The shop is not in keyspace {settings.cassandra_keyspace}: correct CASSANDRA_KEYSPACE in .env."
        )
    if not settings.store_address:
        say(f"Warning: .env has lost the shop's address, {address}, and perhaps more. Run `store-manager setup` again.")


@contextmanager
def running(settings: Settings, nodes: int) -> Iterator[Settings]:
    """Start the nodes, yield the settings to use them, restart those that die, and stop them when the store ends."""
    cluster = find_cluster_to_start(nodes)
    if warning := explain_other_hosts(settings, cluster):
        console.print(warning)
    with started(cluster):
        own = point_at(cluster, settings)
        factor = own.cassandra_replication_factor
        if nodes > MIN_SAFE_REPLICATION_FACTOR:
            with closing(connections.open_database(own)) as database:
                factor = database.replication_factor()  # an existing shop keeps its own, whatever the setting says
            console.print(f"With replication factor {factor}, {connections.describe_survival(own, nodes, factor)}.")
        with Supervisor(cluster, (factor - 1) // 2, end_store):
            yield own
        _note_if_unsold(cluster, own)


@contextmanager
def started(cluster: LocalCluster) -> Iterator[None]:
    """Start the nodes, and stop them when the block ends."""
    # Apart from `up`: its progress bar can't be inside another one.
    downloads.fetch(machine_files.JARS.path, cluster.release, console)
    with showing_steps("Preparing the database") as report:
        cluster.up(report)
    try:
        yield
    finally:
        with showing_steps("Stopping Cassandra"):
            cluster.down()


def explain_other_hosts(settings: Settings, cluster: LocalCluster) -> str | None:
    """Return a warning if other commands, which follow the settings, would not reach this shop."""
    if set(settings.cassandra_hosts) & set(cluster.addresses):
        return None
    if settings.cassandra_hosts != Settings().cassandra_hosts:
        return "`run` starts its own nodes. For the CASSANDRA_HOSTS of .env, use `store-manager serve`."
    return f"Put CASSANDRA_HOSTS={cluster.addresses[0]} into .env, or commands such as `backup` may reach another shop."


def point_at_shop(settings: Settings, nodes: int) -> Settings:
    """Return the settings that reach the database of a running `run`."""
    if not are_used() or (nodes == 1 and member_state.exists()):
        return settings
    return point_at(find_cluster_to_start(nodes), settings)


def point_at(cluster: LocalCluster, settings: Settings) -> Settings:
    """Return the settings that reach nodes on loopback."""
    return replace(
        settings,
        cassandra_hosts=tuple(cluster.addresses),
        cassandra_port=CQL_PORT,
        cassandra_datacenter=DATA_CENTER,
        cassandra_replication_factor=min(cluster.node_count, settings.cassandra_replication_factor),
        # These nodes have neither TLS nor users, whatever `.env` says of another cluster.
        cassandra_tls=False,
        cassandra_tls_ca="",
        cassandra_tls_cert="",
        cassandra_tls_key="",
        cassandra_username="",
        cassandra_password="",
        disk_alarm_path=settings.disk_alarm_path or str(cluster.directory),
    )


def say(text: str) -> None:
    """Write a line into the log."""
    click.echo(text, err=True)


def end_store() -> None:
    """End the server, or the start that is under way."""
    signals.interrupt_self()


def _note_if_unsold(cluster: LocalCluster, settings: Settings) -> None:
    """Let `make reset` know if it need not ask. Another keyspace on these nodes may be another shop."""
    if not all(map(cluster.process, cluster.nodes)):
        return
    with suppress(StoreError, OSError), closing(connections.connect(settings)) as database:
        keyspaces = database.cluster.metadata.keyspaces
        shops = [name for name, keyspace in keyspaces.items() if "orders" in keyspace.tables]
        if shops == [settings.cassandra_keyspace] and not table_rows.has_rows("orders"):
            machine_files.NO_SALES.inside(cluster.directory).path.touch()
