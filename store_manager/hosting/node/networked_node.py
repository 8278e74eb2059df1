"""The node of a machine that shares its shop with others. It listens on the network, and demands certificates.

Of the `cluster` commands that need Java, only `repair` reaches all three machines. `cluster status` shows the first
machine as the owner of the whole ring, although each machine has every row.
"""

from __future__ import annotations

import math
import threading
from contextlib import suppress
from dataclasses import dataclass, field
from typing import TYPE_CHECKING, Any

from cassandra.protocol import ErrorMessage

from store_manager.errors import NodeError
from store_manager.hosting.node import resources
from store_manager.hosting.node.clusters import LocalCluster
from store_manager.hosting.node.monitoring import NodeClient
from store_manager.hosting.node.nodes import Node
from store_manager.utils import tls

if TYPE_CHECKING:
    import ssl
    from pathlib import Path

    from cassandra.cluster import Session

READ_TIMEOUT_S, CHANGE_TIMEOUT_S = 15.0, 60.0

_RING_QUERIES = (
    "SELECT replication FROM system_schema.keyspaces WHERE keyspace_name = %(keyspace)s",
    "SELECT peer, peer_port, tokens FROM system.peers_v2",
    "SELECT address, port, heartbeat FROM system_views.gossip_info",
    "SELECT address, port, received_count FROM system_views.internode_inbound",
    "SELECT completed_tasks FROM system_views.thread_pools WHERE name = 'AntiEntropyStage'",
)

FIRST_START_FLAGS = (
    # By default a new node waits for minutes, so that all others send it their writes before it streams. Here every
    # quorum still has an older node, until the repair that follows.
    "-Dcassandra.ring_delay_ms=8000",
    "-Dcassandra.broadcast_interval_ms=12000",
    "-Dcassandra.gossip_quarantine_delay_ms=60000",
    "-Dcassandra.schema_delay_ms=300000",
)
OWNS_NO_ROW_FLAGS = (
    "-Dcassandra.consistent.rangemovement=false",
    "-Dcassandra.skip_paxos_repair_on_topology_change=true",
)
"""Such a node still bootstraps, so that it has the schema before clients find it."""

CHANGES_FACTOR_ALONE = "-Dcassandra.allow_alter_rf_during_range_movement=true"
"""Else a node keeps its factor while another has shut down, or has not been heard since its own start."""


@dataclass(frozen=True)
class NodeConfig:
    """Where a node stands. `others` and `replaces` name nodes by address and port. `key` has its certificate, too."""

    address: str
    port: int
    token: int
    others: tuple[str, ...]
    authority: Path
    key: Path
    is_new: bool = False
    gets_rows: bool = False
    replaces: str = ""


@dataclass(frozen=True)
class MemberNode(Node):
    """A node on the shop's network, as its `NodeConfig` describes it."""

    config: NodeConfig = field(kw_only=True)

    @property
    def address(self) -> str:
        """The machine's address in the shop's network."""
        return self.config.address

    @property
    def storage_port(self) -> int:
        """The port for other nodes."""
        return self.config.port

    @property
    def endpoints(self) -> tuple[tuple[str, int], ...]:
        """Every address and port that it opens, unless the machine has lost that address."""
        with suppress(NodeError):
            resources.is_port_taken(self.address, 0)
            return super().endpoints
        return super().endpoints[-1:]

    @property
    def streaming_timeout_s(self) -> float:
        """How much longer its start may take."""
        return 3600 if self.config.gets_rows else 0

    def has_failed_to_stream(self) -> bool:
        """Tell whether its first start has stalled. Cassandra then neither ends nor tries again."""
        with suppress(OSError):
            return b"Some data streaming failed" in self.log_path.read_bytes()
        return False

    def make_tls(self) -> ssl.SSLContext:
        """Return what a client needs to reach it."""
        context = tls.make_client_context(self.config.authority)
        context.load_cert_chain(self.config.key)
        return context

    @property
    def _is_single(self) -> bool:
        return not self.config.others

    def _cassandra_flags(self) -> list[str]:
        return [
            *super()._cassandra_flags(),
            CHANGES_FACTOR_ALONE,
            *(FIRST_START_FLAGS if self.joining else ()),
            *(OWNS_NO_ROW_FLAGS if self.joining and not self.config.gets_rows else ()),
            *((f"-Dcassandra.replace_address_first_boot={self.config.replaces}",) if self.config.replaces else ()),
        ]

    def _settings(self) -> dict[str, object]:
        encryption = {
            "optional": False,
            "require_client_auth": True,
            "ssl_context_factory": {"class_name": "org.apache.cassandra.security.PEMBasedSslContextFactory"},
            "keystore": str(self.config.key),
            "truststore": str(self.config.authority),
        }
        return super()._settings() | {
            "paxos_state_purging": "legacy",  # as on the first node, which keeps running while the others join
            "client_encryption_options": encryption | {"enabled": True},
            "server_encryption_options": encryption | {"internode_encryption": "all"},
        }


@dataclass
class MemberCluster(LocalCluster):
    """The folder of a shop of one node, whose node has this configuration."""

    config: NodeConfig = field(kw_only=True)

    @property
    def nodes(self) -> list[Node]:
        """The one node."""
        return [self.member_node]

    @property
    def member_node(self) -> MemberNode:
        """The node with its configuration. A seed does not stream data, so a new node is not among its own seeds."""
        config = self.config
        seeds = config.others if config.is_new else (f"{config.address}:{config.port}", *config.others)
        changed: dict[str, Any] = {
            "seeds": seeds,
            "initial_token": config.token,
            "joining": config.is_new,
            "config": config,
        }
        return MemberNode(**vars(super().nodes[0]) | changed)


@dataclass(frozen=True)
class Ring:
    """What a node knows: the factor of a keyspace, and by its token the address and port of each other node."""

    factor: int
    owners: dict[int, str]
    heartbeats: dict[str, int] = field(default_factory=dict)
    """By address and port, each node's heartbeat in the gossip."""
    received: dict[str, int] = field(default_factory=dict)
    """By address and port, how many messages have come from each node."""
    repair_messages: int = 0
    """How many messages of repairs it has handled. Each table adds some."""


class Contacts:
    """`heard_s` tells by token when a node has last heard each other node of its ring.

    Both counters must grow. A heartbeat also travels through a third node, and a node that can't receive still sends.
    """

    def __init__(self) -> None:
        self.heard_s: dict[int, float] = {}
        self._ring = Ring(0, {})
        self._beat_s: dict[str, float] = {}
        self._received_s: dict[str, float] = {}

    def update(self, ring: Ring, now_s: float) -> None:
        """Compare a reading with the one before it."""
        for times_s, before, after in (
            (self._beat_s, self._ring.heartbeats, ring.heartbeats),
            (self._received_s, self._ring.received, ring.received),
        ):
            times_s.update({node: now_s for node, count in after.items() if count > before.get(node, count)})
        self._ring = ring
        self.heard_s = {
            token: min(self._beat_s.get(node, -math.inf), self._received_s.get(node, -math.inf))
            for token, node in ring.owners.items()
        }


class MemberClient(NodeClient):
    """A connection to a member's own node, which several threads may use. Its statements need no quorum."""

    def __init__(self, node: Node) -> None:
        super().__init__(node.address, node.cql_port, node.make_tls())
        self._node, self._lock, self._has_ended = node, threading.Lock(), False

    def copy(self) -> MemberClient:
        """Return a second connection."""
        return MemberClient(self._node)

    def end(self) -> None:
        """Close it for good, after any question that is under way."""
        with self._lock:
            self._has_ended = True
            self.close()

    def read_ring(self, keyspace: str) -> Ring | None:
        """Return the ring, or None if the node does not respond, or lacks the keyspace."""

        def read(session: Session) -> Ring | None:
            # All are sent at once, because each may wait for seconds during a repair.
            sent = [session.execute_async(one, {"keyspace": keyspace}, timeout=READ_TIMEOUT_S) for one in _RING_QUERIES]
            found, peers, gossip, inbound, pools = (list(one.result()) for one in sent)
            if not found:
                return None
            return Ring(
                int(found[0].replication.get(self._node.datacenter, 0)),
                {int(token): f"{row.peer}:{row.peer_port}" for row in peers for token in row.tokens or ()},
                {f"{row.address}:{row.port}": row.heartbeat or 0 for row in gossip},
                {f"{row.address}:{row.port}": row.received_count for row in inbound},
                sum(row.completed_tasks for row in pools),
            )

        with self._lock:
            return None if self._has_ended else self._ask(read)

    def change_schema(self, cql: str) -> str:
        """Send a change, and return the reason if the node refuses it. Only a later read tells whether it was made."""

        def change(session: Session) -> str:
            session.cluster.max_schema_agreement_wait = 0  # the other nodes may be dead
            try:
                session.execute(cql, timeout=CHANGE_TIMEOUT_S)
            except ErrorMessage as error:
                return str(error.message)
            return ""

        return self._ask(change) or ""
