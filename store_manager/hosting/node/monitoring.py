"""Asks each node over CQL how it sees its cluster, and tells what is still missing until the cluster is up.

An open port is not enough: nodes accept clients before they know each other and agree on the schema.
"""

from __future__ import annotations

import socket
from dataclasses import dataclass
from typing import TYPE_CHECKING

from cassandra import DriverException, OperationTimedOut
from cassandra.cluster import EXEC_PROFILE_DEFAULT, Cluster, ExecutionProfile, NoHostAvailable, Session
from cassandra.connection import ConnectionException
from cassandra.policies import WhiteListRoundRobinPolicy
from cassandra.protocol import ErrorMessage

from store_manager.hosting.node.nodes import CQL_PORT
from store_manager.utils.token_ring import state_letter

if TYPE_CHECKING:
    import ssl
    from collections.abc import Callable, Iterable, Mapping

RESPONSE_TIMEOUT_S = 2.0
PROTOCOL_VERSION = 5


@dataclass(frozen=True)
class GossipState:
    """What gossip knows of one node.

    `generation` changes with each start of the node; `heartbeat` then grows for as long as the node is alive.
    """

    status: str
    generation: int
    heartbeat: int

    @property
    def letter(self) -> str:
        """The second letter of nodetool's state; `?` while the status is unknown."""
        return state_letter(self.status)


@dataclass(frozen=True)
class ClusterView:
    """The cluster as one node sees it: by address, each node's tokens and gossip state, its own included."""

    schema_version: str
    tokens: Mapping[str, tuple[int, ...]]
    gossip: Mapping[str, GossipState]


@dataclass(frozen=True)
class OperationCounts:
    """How many reads and writes of users' tables a node has done as a replica since it started."""

    reads: int
    writes: int


class NodeClient:
    """A CQL connection to one node and no other."""

    def __init__(self, address: str, port: int, tls: ssl.SSLContext | None = None) -> None:
        """Prepare a client; it connects when it is first used."""
        self.address, self.port, self._tls = address, port, tls
        self._cluster: Cluster | None = None
        self._session: Session | None = None

    def read_view(self) -> ClusterView | None:
        """Return how the node sees its cluster now, None if it does not respond."""
        return self._ask(self._read_view)

    def count_operations(self) -> OperationCounts | None:
        """Return the node's counts, None if it does not respond; it computes them over all tables, so ask rarely."""
        return self._ask(lambda session: OperationCounts(self._sum(session, "read"), self._sum(session, "write")))

    def _ask[T](self, question: Callable[[Session], T]) -> T | None:
        try:
            return question(self._session or self._connect())
        except NoHostAvailable, OperationTimedOut, ConnectionException, DriverException, ErrorMessage, OSError:
            self.close()
            return None

    def close(self) -> None:
        """Close the connection."""
        if self._cluster is not None:
            self._cluster.shutdown()
        self._cluster = self._session = None

    def _connect(self) -> Session:
        # Tried first because the driver needs long to find out that nobody listens, and logs it.
        socket.create_connection((self.address, self.port), RESPONSE_TIMEOUT_S).close()
        profile = ExecutionProfile(WhiteListRoundRobinPolicy([self.address]), request_timeout=RESPONSE_TIMEOUT_S)
        self._cluster = Cluster(
            [self.address],
            port=self.port,
            ssl_context=self._tls,
            execution_profiles={EXEC_PROFILE_DEFAULT: profile},
            protocol_version=PROTOCOL_VERSION,
            connect_timeout=RESPONSE_TIMEOUT_S,
            control_connection_timeout=RESPONSE_TIMEOUT_S,
            schema_metadata_enabled=False,
            token_metadata_enabled=False,
            executor_threads=1,
        )
        self._session = self._cluster.connect()
        return self._session

    def _read_view(self, session: Session) -> ClusterView:
        local = session.execute("SELECT schema_version, tokens FROM system.local WHERE key = 'local'").one()
        peers = session.execute("SELECT peer, tokens FROM system.peers_v2")
        gossip = session.execute(
            "SELECT address, generation, heartbeat, status_with_port FROM system_views.gossip_info"
        )
        # An address that another node had before is listed twice.
        gossip = sorted(gossip, key=lambda row: row.generation or 0)
        tokens = {self.address: local.tokens} | {row.peer: row.tokens for row in peers if row.tokens}
        return ClusterView(
            schema_version=str(local.schema_version),
            tokens={address: tuple(sorted(map(int, some or ()))) for address, some in tokens.items()},
            gossip={
                row.address: GossipState(row.status_with_port or "", row.generation, row.heartbeat) for row in gossip
            },
        )

    @staticmethod
    def _sum(session: Session, operation: str) -> int:
        rows = session.execute(f"SELECT keyspace_name, count FROM system_views.local_{operation}_latency")  # noqa: S608
        return sum(row.count for row in rows if not row.keyspace_name.startswith("system"))


class ClusterMonitor:
    """Polls nodes for their views; from the second poll on, a heartbeat that grows shows which nodes are alive."""

    def __init__(self, addresses: Iterable[str], port: int = CQL_PORT, tls: ssl.SSLContext | None = None) -> None:
        """Prepare a client for each address."""
        self.views: dict[str, ClusterView | None] = {}
        self._clients = [NodeClient(address, port, tls) for address in addresses]
        self._first_heartbeats: dict[tuple[str, str, int], int] = {}
        self._alive: set[tuple[str, str, int]] = set()

    def poll(self) -> None:
        """Ask every node for its view once."""
        for client in self._clients:
            view = self.views[client.address] = client.read_view()
            for address, gossip in view.gossip.items() if view else ():
                seen = client.address, address, gossip.generation
                is_alone = view is not None and view.gossip.keys() == {client.address}  # its response is proof enough
                if is_alone or self._first_heartbeats.setdefault(seen, gossip.heartbeat) < gossip.heartbeat:
                    self._alive.add(seen)

    def count_operations(self) -> dict[str, OperationCounts | None]:
        """Ask every node that responded to the last poll for its counts."""
        return {client.address: client.count_operations() for client in self._clients if self.views.get(client.address)}

    @property
    def responsive(self) -> set[str]:
        """The addresses that responded to the last poll."""
        return {address for address, view in self.views.items() if view}

    @property
    def tokens(self) -> Mapping[str, tuple[int, ...]]:
        """The tokens by address, from the view that has most of them."""
        return max((view.tokens for view in self.views.values() if view), key=len, default={})

    def state(self, observer: str, address: str) -> str | None:
        """Return how `observer` sees a node, in nodetool's letters (UN, DN, UJ ...); None if it did not respond."""
        view = self.views.get(observer)
        if view is None:
            return None
        gossip = view.gossip.get(address)
        if gossip is None:
            return "?"
        return ("U" if (observer, address, gossip.generation) in self._alive else "D") + gossip.letter

    def find_problems(self) -> list[str]:
        """Return a phrase for each reason why the nodes are not one cluster yet; none once they are."""
        problems = []
        for observer, view in self.views.items():
            if view is None:
                problems.append(f"{observer} does not respond to CQL")
                continue
            problems += [
                f"{observer} does not see {address} as up and normal"
                for address in self.views
                if self.state(observer, address) != "UN" or address not in view.tokens
            ]
        versions = {view.schema_version for view in self.views.values() if view}
        if len(versions) > 1:
            problems.append(f"the nodes have {len(versions)} versions of the schema")
        return problems

    def close(self) -> None:
        """Close every connection."""
        for client in self._clients:
            client.close()
