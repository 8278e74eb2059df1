"""The health of the nodes, as each reports it, and which part of the data can be read and written."""

from __future__ import annotations

import time
from dataclasses import dataclass
from enum import IntEnum
from typing import Any

from cassandra import ConsistencyLevel
from cassandra.query import SimpleStatement

from store_manager import clocks
from store_manager.database.failures import DRIVER_ERRORS

MAX_CLOCK_SKEW_S = 0.5
"""With a larger difference, plain writes may be ordered wrongly: the one with the latest time wins."""


@dataclass(frozen=True)
class NodeHealth:
    """One node; `clock_skew_s` is its clock minus this service's, None if it did not respond."""

    address: str
    datacenter: str
    up: bool
    clock_skew_s: float | None
    schema_version: str | None


@dataclass(frozen=True)
class Health:
    """All nodes of the data centre that the service uses."""

    nodes: tuple[NodeHealth, ...]

    @property
    def schema_agreed(self) -> bool:
        """Whether all nodes that responded have the same schema."""
        return len({node.schema_version for node in self.nodes if node.schema_version}) <= 1

    @property
    def warnings(self) -> list[str]:
        """What is wrong, in sentences."""
        found = [f"Node {node.address} does not respond" for node in self.nodes if node.clock_skew_s is None]
        found += [
            f"The clocks of node {node.address} and this service differ by {node.clock_skew_s:+.1f} s: run NTP on both"
            for node in self.nodes
            if node.clock_skew_s is not None and abs(node.clock_skew_s) > MAX_CLOCK_SKEW_S
        ]
        return found if self.schema_agreed else [*found, "The nodes have different schemas"]


class Coverage(IntEnum):
    """For which part of the rows something is possible."""

    NONE = 0
    SOME = 1
    ALL = 2

    @classmethod
    def of(cls, enough: int, ranges: int) -> Coverage:
        """Return the coverage if it is possible in `enough` of these token ranges."""
        return cls.ALL if enough == ranges else cls.SOME if enough else cls.NONE


@dataclass(frozen=True)
class Availability:
    """Which part of the rows can be read, even if stale, and which part can be written.

    `exact` names the data that is never read stale, with its own coverage and the setting of its consistency level.
    """

    reading: Coverage
    writing: Coverage
    exact: tuple[tuple[str, Coverage, str], ...] = ()

    @property
    def warnings(self) -> list[str]:
        """What is not possible, in sentences."""
        rows = {Coverage.NONE: "Nothing can be", Coverage.SOME: "Some rows can't be"}
        found = [
            f"{rows[coverage]} {verb}: too few replicas can be reached"
            for verb, coverage in (("read", self.reading), ("written", self.writing))
            if coverage is not Coverage.ALL
        ]
        for data, coverage, setting in self.exact:
            if coverage < self.reading:
                subject = f"Some {data}" if coverage is Coverage.SOME else data.capitalize()
                found.append(f"{subject} can't be read: too few replicas can be reached for {setting}")
        return found


def ask_nodes(raw: Any, datacenter: str, timeout_s: float) -> Health:
    """Ask every node of this data centre that is up, in parallel, and wait for the responses until the timeout."""
    query = SimpleStatement(
        "SELECT schema_version, toUnixTimestamp(now()) AS clock_ms FROM system.local",
        consistency_level=ConsistencyLevel.ONE,
    )
    known = [host for host in raw.cluster.metadata.all_hosts() if host.datacenter == datacenter]
    hosts = sorted(known, key=lambda host: str(host.address))
    queries = [(host, NodeQuery(raw, query, host, timeout_s) if host.is_up else None) for host in hosts]
    return Health(tuple(_read_health(host, query) for host, query in queries))


def read_columns(raw: Any, keyspace: str, address: str, timeout_s: float) -> frozenset[str] | None:
    """Return each `table.column` of a keyspace that one node knows, or None if it does not respond."""
    query = SimpleStatement(
        f"SELECT table_name, column_name FROM system_schema.columns WHERE keyspace_name = '{keyspace}'",  # noqa: S608
        consistency_level=ConsistencyLevel.ONE,
    )
    host = next((host for host in raw.cluster.metadata.all_hosts() if host.address == address), None)
    rows = NodeQuery(raw, query, host, timeout_s).wait_for_rows()
    return None if rows is None else frozenset(f"{row['table_name']}.{row['column_name']}" for row in rows)


class NodeQuery:
    """A query that was sent to one node, with the time of its response."""

    def __init__(self, raw: Any, query: SimpleStatement, host: Any, timeout_s: float) -> None:
        self.sent_at = clocks.system_time().timestamp()
        self._sent_s = time.perf_counter()
        self._responded_s: float | None = None
        self._future = raw.execute_async(query, host=host, timeout=timeout_s)
        self._future.add_callback(self._record_time)

    def _record_time(self, _rows: Any) -> None:
        self._responded_s = time.perf_counter()

    def wait_for_rows(self) -> list[dict[str, Any]] | None:
        """Wait for the rows; return None after an error or the timeout."""
        try:
            return list(self._future.result())
        except DRIVER_ERRORS:
            return None

    @property
    def took_s(self) -> float:
        """The time between the request and the response."""
        # The driver returns the rows shortly before it calls `_record_time`.
        return (self._responded_s or time.perf_counter()) - self._sent_s


def _read_health(host: Any, query: NodeQuery | None) -> NodeHealth:
    address, datacenter, up = str(host.address), str(host.datacenter), bool(host.is_up)
    rows = query.wait_for_rows() if query else None
    if not query or not rows:
        return NodeHealth(address, datacenter, up, clock_skew_s=None, schema_version=None)
    # The node read its clock at some time during the round trip, so the middle is wrong by at most half of it.
    middle = query.sent_at + query.took_s / 2
    return NodeHealth(address, datacenter, up, rows[0]["clock_ms"] / 1000 - middle, str(rows[0]["schema_version"]))
