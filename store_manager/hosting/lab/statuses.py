"""The status of each node: of its process, and as the other nodes see it."""

from __future__ import annotations

import time
from contextlib import closing
from dataclasses import dataclass
from typing import TYPE_CHECKING

from store_manager.hosting.node import processes
from store_manager.hosting.node.lifecycle import find_process, responsive_addresses
from store_manager.hosting.node.monitoring import ClusterMonitor
from store_manager.utils.token_ring import shares

if TYPE_CHECKING:
    from collections.abc import Sequence

    from store_manager.hosting.node.monitoring import OperationCounts
    from store_manager.hosting.node.nodes import Node

HEARTBEAT_TIMEOUT_S = 4.0
"""How long a node may send no new heartbeat before it counts as down."""

POLL_S = 0.2


@dataclass(frozen=True)
class NodeStatus:
    """The status of one node.

    `process` is running, frozen or stopped. `gossip` is its state for the other nodes, in nodetool's letters (UN, DN,
    UJ ...): several if they disagree, `?` if none responds. `owns` is its part of the ring, between 0 and 1. `reads`
    and `writes` count what it has done as a replica since it started.
    """

    number: int
    address: str
    pid: int | None
    process: str
    gossip: str
    schema_version: str | None
    tokens: tuple[int, ...]
    owns: float | None
    reads: int | None
    writes: int | None


def read_statuses(nodes: Sequence[Node]) -> list[NodeStatus]:
    """Return the status of every node of a cluster."""
    with closing(ClusterMonitor(responsive_addresses(nodes))) as monitor:
        monitor.poll()
        deadline_s = time.monotonic() + HEARTBEAT_TIMEOUT_S
        while any("D" in _gossip_state(node, nodes, monitor) for node in nodes) and time.monotonic() < deadline_s:
            time.sleep(POLL_S)
            monitor.poll()
        counts = monitor.count_operations()
    return [_status_of(node, nodes, monitor, counts.get(node.address)) for node in nodes]


def _gossip_state(node: Node, nodes: Sequence[Node], monitor: ClusterMonitor) -> str:
    observers = [other.address for other in nodes if other != node] or [node.address]
    states = {state for observer in observers if (state := monitor.state(observer, node.address))}
    return "/".join(sorted(states)) or "?"


def _status_of(
    node: Node, nodes: Sequence[Node], monitor: ClusterMonitor, counts: OperationCounts | None
) -> NodeStatus:
    process = find_process(node)
    view = monitor.views.get(node.address)
    return NodeStatus(
        number=node.number,
        address=node.address,
        pid=process.pid if process else None,
        process="stopped" if process is None else "frozen" if processes.is_frozen(process) else "running",
        gossip=_gossip_state(node, nodes, monitor),
        schema_version=view.schema_version if view else None,
        tokens=monitor.tokens.get(node.address, ()),
        owns=shares(monitor.tokens).get(node.address),
        reads=counts.reads if counts else None,
        writes=counts.writes if counts else None,
    )
