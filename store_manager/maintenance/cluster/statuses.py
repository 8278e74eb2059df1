"""The status of every node, read by CQL from its own system tables and virtual tables.

This needs only a connection, so it works wherever the service does. A node may have one address for clients and another
one for the other nodes. So it is identified by its host id, and shown by its address for clients.
"""

from __future__ import annotations

import ipaddress
import re
import time
from collections import Counter
from dataclasses import dataclass, field
from operator import itemgetter
from typing import TYPE_CHECKING, Any

from cassandra import ConsistencyLevel, Unauthorized
from cassandra.query import SimpleStatement

from store_manager.database.failures import DRIVER_ERRORS
from store_manager.errors import DatabaseUnavailable
from store_manager.maintenance.cluster.errors import StatusRefused
from store_manager.utils.token_ring import shares, state_letter

if TYPE_CHECKING:
    from collections.abc import Iterable, Mapping

    from store_manager.database.connections import Database

RESPONSE_TIMEOUT_S = 3.0
"""How long a node may take to respond."""

HEARTBEAT_S = 2.5
"""How long a heartbeat may stay the same before a silent node counts as down: gossip increases it every second."""

POLL_S = 0.5

LOCAL = (
    "SELECT host_id, broadcast_address, data_center, rack, release_version, schema_version, tokens FROM system.local"
)
PEERS = (
    "SELECT peer, native_address, host_id, data_center, rack, release_version, schema_version, tokens "
    "FROM system.peers_v2"
)
GOSSIP = "SELECT address, generation, heartbeat, status_with_port, load FROM system_views.gossip_info"
HINTS = "SELECT host_id, files FROM system_views.pending_hints"
PAXOS = "SELECT mebibytes FROM system_views.disk_usage WHERE keyspace_name = 'system' AND table_name = 'paxos'"
QUERIES = (LOCAL, PEERS, GOSSIP, HINTS, PAXOS)


@dataclass(frozen=True)
class NodeStatus:
    """The status of one node.

    `address` is the one for clients or, if that is unknown, the one for nodes. `state` has nodetool's letters: U or D,
    then N, J, L or M. `share` is its part of the ring, from 0 to 1. `load_bytes` is the size of its data on disk,
    `hints_for_it` the number of files of hints that other nodes store for it, and `paxos_mib` the size of the state of
    its conditional writes. A value that only the node itself knows is None if it does not respond.
    """

    address: str
    host_id: str
    state: str
    datacenter: str
    rack: str
    version: str | None
    schema_version: str | None
    tokens: tuple[int, ...] = field(repr=False)
    share: float
    load_bytes: int | None
    hints_for_it: int
    paxos_mib: int | None


@dataclass(frozen=True)
class ClusterStatus:
    """The status of every node of the cluster."""

    nodes: tuple[NodeStatus, ...]

    @property
    def warnings(self) -> list[str]:
        """A sentence about each problem."""
        found = [f"Node {node.address} is {node.state}, not UN" for node in self.nodes if node.state != "UN"]
        versions = {node.schema_version for node in self.nodes if node.schema_version}
        if len(versions) > 1:
            found.append(f"The nodes have {len(versions)} versions of the schema")
        found += [
            f"{node.hints_for_it} file(s) of hints wait for node {node.address}"
            for node in self.nodes
            if node.hints_for_it
        ]
        return found


def read_status(database: Database) -> ClusterStatus:
    """Return the status of every node: from the node itself if it responds, otherwise from the gossip of the others.

    Raises DatabaseUnavailable if no node responds.
    """
    first = responses = _query_all(database)
    if not first:
        raise DatabaseUnavailable("No node returns its status: try again, and see CASSANDRA_HOSTS")
    known = {address for response in first.values() for address in response.heartbeats}
    end_s = time.monotonic() + HEARTBEAT_S
    alive = {response.internode_address for response in first.values()}
    while known - alive and time.monotonic() < end_s:
        time.sleep(POLL_S)
        responses = responses | _query_all(database)  # keeps the first response of a node that has fallen silent since
        alive |= _find_growing_heartbeats(first, responses)
    return ClusterStatus(tuple(_combine(responses, alive)))


@dataclass(frozen=True)
class _Response:
    """The responses of one node; `address` is the one for clients, `gossip` has the addresses for nodes as keys."""

    address: str
    local: Mapping[str, Any]
    peers: tuple[Mapping[str, Any], ...]
    gossip: Mapping[str, Mapping[str, Any]]
    hints: Mapping[str, int]
    paxos_mib: int | None

    @property
    def internode_address(self) -> str:
        return str(self.local["broadcast_address"])

    @property
    def heartbeats(self) -> dict[str, tuple[int, int]]:
        return {address: (row["generation"], row["heartbeat"]) for address, row in self.gossip.items()}


def _query_all(database: Database) -> dict[str, _Response]:
    """Query every node that the driver considers up, all at once; return the responses by host id."""
    up = [host for host in database.cluster.metadata.all_hosts() if host.is_up]
    sent = {str(host.address): [_send(database, query, host) for query in QUERIES] for host in up}
    responses = {}
    for address, futures in sent.items():
        try:
            results = [tuple(future.result()) for future in futures]
        except Unauthorized as error:
            raise StatusRefused(
                "CASSANDRA_USERNAME may not read the status of the nodes: GRANT SELECT ON KEYSPACE system_views to it"
            ) from error
        except DRIVER_ERRORS:
            continue
        response = _read(address, *results)
        responses[str(response.local["host_id"])] = response
    return responses


def _send(database: Database, query: str, host: Any) -> Any:
    statement = SimpleStatement(query, consistency_level=ConsistencyLevel.ONE)
    return database.raw.execute_async(statement, host=host, timeout=RESPONSE_TIMEOUT_S)


def _read(
    address: str,
    local: Iterable[Any],
    peers: Iterable[Any],
    gossip: Iterable[Any],
    hints: Iterable[Any],
    paxos: Iterable[Any],
) -> _Response:
    return _Response(
        address=address,
        local=next(iter(local)),
        peers=tuple(peers),
        gossip={str(row["address"]): row for row in gossip},
        hints={str(row["host_id"]): row["files"] for row in hints},
        paxos_mib=next((row["mebibytes"] for row in paxos), None),
    )


def _find_growing_heartbeats(before: Mapping[str, _Response], now: Mapping[str, _Response]) -> set[str]:
    """Return the nodes, by their address for nodes, whose heartbeat has grown in the gossip of any node."""
    return {
        address
        for observer, response in now.items()
        for address, heartbeat in response.heartbeats.items()
        if observer in before and before[observer].heartbeats.get(address, heartbeat) < heartbeat
    }


def _combine(responses: Mapping[str, _Response], alive: set[str]) -> list[NodeStatus]:
    """Combine the responses of all nodes about themselves and about each other."""
    members = _find_members(responses)
    # The newest gossip counts: a node may still remember the predecessor of a replacement as normal.
    rows = [row for response in responses.values() for row in response.gossip.values()]
    gossip = {str(row["address"]): row for row in sorted(rows, key=itemgetter("generation", "heartbeat"))}
    owned = shares({host_id: _tokens(member.row) for host_id, member in members.items()})
    hints = Counter[str]()
    for response in responses.values():
        hints.update(response.hints)
    statuses = []
    for host_id, member in sorted(members.items(), key=lambda item: _sort_key(item[1].address)):
        row, gossiped, itself = member.row, gossip.get(member.internode_address, {}), responses.get(host_id)
        up = member.internode_address in alive
        statuses.append(
            NodeStatus(
                address=member.address,
                host_id=host_id,
                state=("U" if up else "D") + state_letter(gossiped.get("status_with_port") or ""),
                datacenter=row["data_center"],
                rack=row["rack"],
                version=row["release_version"],
                schema_version=str(itself.local["schema_version"]) if itself else None,
                tokens=_tokens(row),
                share=owned[host_id],
                load_bytes=_parse_load(gossiped.get("load")),
                hints_for_it=hints[host_id],
                paxos_mib=itself.paxos_mib if itself else None,
            )
        )
    return statuses


@dataclass(frozen=True)
class _Member:
    """A node of the ring: its two addresses, and the row that describes it, from the node itself if it responded."""

    address: str
    internode_address: str
    row: Mapping[str, Any]


def _find_members(responses: Mapping[str, _Response]) -> dict[str, _Member]:
    """Return every node of the ring by its host id."""
    rows = [row for response in responses.values() for row in response.peers if row["host_id"]]
    members = {
        str(row["host_id"]): _Member(str(row["native_address"] or row["peer"]), str(row["peer"]), row) for row in rows
    }
    return members | {
        host_id: _Member(response.address, response.internode_address, response.local)
        for host_id, response in responses.items()
    }


def _tokens(row: Mapping[str, Any]) -> tuple[int, ...]:
    return tuple(sorted(map(int, row["tokens"] or ())))


def _parse_load(load: str | None) -> int | None:
    return int(float(load)) if load and re.fullmatch(r"[\d.]+(E\d+)?", load) else None


def _sort_key(address: str) -> tuple[int, int]:
    parsed = ipaddress.ip_address(address)
    return parsed.version, int(parsed)
