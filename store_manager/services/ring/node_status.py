"""The present state of the nodes: which ones respond, what each reports of itself, and which others it considers up.

Each node that is up is asked. `store_manager.services.ring.topology` has what the driver knows without asking.
"""

from __future__ import annotations

from dataclasses import dataclass
from enum import StrEnum
from typing import TYPE_CHECKING, Any

from cassandra import ConsistencyLevel
from cassandra.query import SimpleStatement

from store_manager.database.health import NodeQuery
from store_manager.services.ring.heartbeats import Heartbeat
from store_manager.services.ring.topology import Member, Ring, read_ring

if TYPE_CHECKING:
    from collections.abc import Mapping

    from store_manager.services.ring.heartbeats import Heartbeats


_SELF = SimpleStatement("SELECT schema_version FROM system.local", consistency_level=ConsistencyLevel.ONE)
_OTHERS = SimpleStatement(
    "SELECT address, generation, heartbeat, load FROM system_views.gossip_info",
    consistency_level=ConsistencyLevel.ONE,
)
"""Nodes run this query only if the service's user has the permission to read system views."""


class NodeState(StrEnum):
    """The state of a node: it responds, it is connected but silent, or it is not connected.

    The driver does not connect to other data centres. Their nodes have the state that the others report, or UNKNOWN.
    """

    UP = "UP"
    SILENT = "SILENT"
    DOWN = "DOWN"
    UNKNOWN = "UNKNOWN"


@dataclass(frozen=True)
class PeerView:
    """How another node sees this one; `alive` is None until that node was watched for long enough."""

    address: str
    alive: bool | None


@dataclass(frozen=True)
class NodeSurvey:
    """One node. `response_s` is its response time; without a response, it is None, like all that the node reports."""

    member: Member
    state: NodeState
    response_s: float | None
    schema_version: str | None
    load_bytes: int | None
    seen_by: tuple[PeerView, ...]


@dataclass(frozen=True)
class Survey:
    """The whole cluster at one moment; `copies` is the replication factor in each data centre."""

    name: str
    copies: Mapping[str, int]
    ring: Ring
    nodes: tuple[NodeSurvey, ...]

    @property
    def schema_agreed(self) -> bool:
        """Whether all nodes that responded have the same schema."""
        return len({node.schema_version for node in self.nodes if node.schema_version}) <= 1


def survey(raw: Any, keyspace: str, heartbeats: Heartbeats, timeout_s: float) -> Survey:
    """Ask every node that is up, in parallel, and return what they reported within the timeout."""
    ring = read_ring(raw, keyspace)
    queries = {
        str(host.address): (NodeQuery(raw, _SELF, host, timeout_s), NodeQuery(raw, _OTHERS, host, timeout_s))
        for host in raw.cluster.metadata.all_hosts()
        if host.is_up
    }
    reported = {address: _by_node(ring, others.wait_for_rows()) for address, (_, others) in queries.items()}
    views = heartbeats.judge({address: _beats(rows) for address, rows in reported.items()})
    nodes = [
        _build_survey(
            member,
            queries[member.address][0] if member.address in queries else None,
            reported.get(member.address, {}).get(member.address),
            tuple(
                PeerView(observer, seen[member.address]) for observer, seen in views.items() if member.address in seen
            ),
        )
        for member in ring.members
    ]
    return Survey(str(raw.cluster.metadata.cluster_name), _replicas_in(raw, keyspace), ring, tuple(nodes))


def _replicas_in(raw: Any, keyspace: str) -> dict[str, int]:
    kept = raw.cluster.metadata.keyspaces.get(keyspace)
    factors = getattr(kept.replication_strategy, "dc_replication_factors", {}) if kept else {}
    return {str(datacenter): int(copies) for datacenter, copies in factors.items()}


def _by_node(ring: Ring, rows: list[dict[str, Any]] | None) -> dict[str, dict[str, Any]]:
    return {ring.name(str(row["address"])): row for row in rows or ()}


def _beats(rows: Mapping[str, Mapping[str, Any]]) -> dict[str, Heartbeat]:
    return {address: Heartbeat(row["generation"], row["heartbeat"]) for address, row in rows.items()}


def _build_survey(
    member: Member, query: NodeQuery | None, gossip: Mapping[str, Any] | None, seen_by: tuple[PeerView, ...]
) -> NodeSurvey:
    rows = query.wait_for_rows() if query else None
    if not query or not rows:
        return NodeSurvey(
            member, NodeState.SILENT if query else _judge_unasked(member, seen_by), None, None, None, seen_by
        )
    return NodeSurvey(
        member=member,
        state=NodeState.UP,
        response_s=query.took_s,
        schema_version=str(rows[0]["schema_version"]),
        load_bytes=int(float(gossip["load"])) if gossip and gossip["load"] else None,
        seen_by=seen_by,
    )


def _judge_unasked(member: Member, seen_by: tuple[PeerView, ...]) -> NodeState:
    if member.up is not None:
        return NodeState.DOWN
    seen = {view.alive for view in seen_by}
    return NodeState.UP if True in seen else NodeState.DOWN if False in seen else NodeState.UNKNOWN
