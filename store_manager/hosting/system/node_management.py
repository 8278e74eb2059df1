"""Finds the nodes' management interfaces (JMX), whose addresses depend on how the nodes were started."""

from __future__ import annotations

import os
from contextlib import contextmanager, suppress
from typing import TYPE_CHECKING

from store_manager import machine_files
from store_manager.errors import StoreError
from store_manager.hosting.node import java_package
from store_manager.maintenance.cluster import management, repairs, statuses
from store_manager.maintenance.cluster.management import Endpoint

if TYPE_CHECKING:
    from collections.abc import Callable, Iterator, Sequence

    from store_manager.database.connections import Database
    from store_manager.settings import Settings


@contextmanager
def connect(
    database: Database,
    settings: Settings,
    *,
    say: Callable[[str], object],
    require_all: bool = True,
    timeout_s: int = management.RESPONSE_TIMEOUT_S,
) -> Iterator[Sequence[tuple[statuses.NodeStatus, management.Management]]]:
    """Yield every node of the ring with its management; unless `require_all`, only those that respond.

    A machine of `machines invite` reaches only the management of its own node.
    """
    if management.lacks_java() and (package := java_package.find_pinned()):
        java_package.fetch(machine_files.JARS.path, package)
    found = statuses.read_status(database)
    addresses = [node.address for node in found.nodes]
    endpoints = [
        Endpoint.parse(host) for host in settings.cassandra_jmx_hosts or _find_lab_hosts(addresses) or addresses
    ]
    user, password = settings.cassandra_jmx_username, settings.cassandra_jmx_password
    with management.connect(endpoints, user, password, require_all=require_all, timeout_s=timeout_s) as managed:
        if is_one_of_three() and len(addresses) > 1:
            say("This uses the node of this machine alone.")
            require_all = False
        yield repairs.match_all(found, managed) if require_all else repairs.match_reached(found, managed)


def is_one_of_three() -> bool:
    """Tell whether the commands reach the cluster as a machine of `machines invite`."""
    return not os.environ.get("CASSANDRA_HOSTS") and machine_files.CONNECTION.path.exists()


def _find_lab_hosts(addresses: list[str]) -> list[str]:
    """Return the management interfaces of these nodes if `run` or the lab has started them: each has its own port."""
    any_record = machine_files.CLUSTER.named(f"*/{machine_files.CLUSTER_RECORD.name}")
    for record in sorted(any_record.list_matches()):
        with suppress(ModuleNotFoundError, StoreError):
            from store_manager.hosting.node.clusters import LocalCluster  # noqa: PLC0415 - it needs the extra `lab`

            lab = LocalCluster.load(machine_files.HOME.path, record.parent.name)
            hosts = {node.address: host for node, host in zip(lab.nodes, lab.management_hosts, strict=True)}
            if hosts.keys() >= set(addresses) and any(map(lab.process, lab.nodes)):
                return [hosts[address] for address in addresses]
    return []
