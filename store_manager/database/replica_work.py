"""The reads and writes that each node did as a replica, by its own count."""

from __future__ import annotations

from typing import TYPE_CHECKING, Any

from cassandra import ConsistencyLevel
from cassandra.query import SimpleStatement

from store_manager.database.health import NodeQuery
from store_manager.database.statements import Kind

if TYPE_CHECKING:
    from collections.abc import Mapping

_COUNTS = {
    kind: SimpleStatement(
        f"SELECT keyspace_name, count FROM system_views.local_{kind}_latency",  # noqa: S608 - our own two words
        consistency_level=ConsistencyLevel.ONE,
    )
    for kind in (Kind.READ, Kind.WRITE)
}
"""Nodes run these queries only if the service's user has the permission to read system views."""


def count_replica_work(raw: Any, keyspace: str, timeout_s: float) -> Mapping[tuple[str, Kind], int]:
    """Ask each node that is up for the reads and writes of a keyspace since it started, in parallel.

    Returns the counts by address and kind, without the nodes that do not respond within the timeout.
    """
    queries = {
        (str(host.address), kind): NodeQuery(raw, query, host, timeout_s)
        for host in raw.cluster.metadata.all_hosts()
        if host.is_up
        for kind, query in _COUNTS.items()
    }
    responses = {key: query.wait_for_rows() for key, query in queries.items()}
    return {
        key: sum(row["count"] for row in rows if row["keyspace_name"] == keyspace)
        for key, rows in responses.items()
        if rows is not None
    }
