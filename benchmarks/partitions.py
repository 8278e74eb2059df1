"""Measures the stock partition of one product: its rows and bytes, and what single statements have to read.

The latter comes from traces, because the virtual tables of Cassandra 4.1 do not show the SSTables a read.
"""

from __future__ import annotations

import re
from collections import defaultdict
from contextlib import contextmanager
from dataclasses import dataclass
from typing import TYPE_CHECKING, Any

from cassandra.query import TraceUnavailable

from store_manager.dao import scans as scanned_rows

if TYPE_CHECKING:
    from collections.abc import Callable, Iterable, Iterator
    from pathlib import Path
    from uuid import UUID

    from store_manager.database.connections import Database
    from store_manager.hosting.lab.clusters import Cluster

TRACE_TIMEOUT_S = 5.0
TABLE = "stocks"
MAX_VERSION = 2**62
_SSTABLE = re.compile(r"(?:Key cache hit|Partition index with \d+ entries found) for sstable (\d+)")
_TOMBSTONES = re.compile(r"Read \d+ live rows and (\d+) tombstone cells")


@dataclass(frozen=True)
class Touched:
    """The SSTables and tombstones that a statement had to read, at the replica that read most."""

    sstables: int
    tombstones: int


def touched_in(events: Iterable[tuple[str, str]]) -> Touched:
    """Return what a statement touched, from the events of its trace: pairs of node and description."""
    sstables: defaultdict[str, set[str]] = defaultdict(set)
    tombstones = [0]
    for node, event in events:
        sstables[node].update(_SSTABLE.findall(event))
        tombstones += map(int, _TOMBSTONES.findall(event))
    return Touched(max(map(len, sstables.values()), default=0), max(tombstones))


def trace(database: Database, function: Callable[[], object]) -> Touched:
    """Trace every statement of a function, and return the most that one of them touched."""
    with _traced(database) as futures:
        function()
    found = [touched_in(_events_of(future)) for future in futures]
    return Touched(max(one.sstables for one in found), max(one.tombstones for one in found))


@contextmanager
def _traced(database: Database) -> Iterator[list[Any]]:
    """Trace all statements that any thread of this process sends meanwhile."""
    raw, futures = database.session.raw, []

    class TracedSession:
        def __getattr__(self, name: str) -> Any:
            return getattr(raw, name)

        def execute_async(self, query: Any, **options: Any) -> Any:
            futures.append(raw.execute_async(query, **options | {"trace": True}))
            return futures[-1]

    database.session.raw = TracedSession()
    try:
        yield futures
    finally:
        database.session.raw = raw


def _events_of(future: Any) -> list[tuple[str, str]]:
    try:
        query_trace = future.get_query_trace(TRACE_TIMEOUT_S)
    except TraceUnavailable:
        return []
    # There is no trace yet if a background statement, which nobody waited for, is still unanswered.
    return [(event.source, event.description) for event in query_trace.events] if query_trace else []


@dataclass(frozen=True)
class Size:
    """The live rows of a stock partition, and the size of its table at the node that has most of it.

    `tombstones_a_read` is the maximum over all reads of the table since the node started.
    """

    movements: int
    operations: int
    partition_mib: float
    table_mib: float
    sstables: int
    tombstones_a_read: int


def measure(database: Database, cluster: Cluster, product_id: UUID) -> Size:
    """Measure a stock partition and its table."""
    movements = sum(1 for _ in scanned_rows.scan_recent_movements(product_id, until=MAX_VERSION))
    entries = sum(len(page.entries) for page in scanned_rows.scan_stock(product_id))
    files = [_data_files(node.directory, database.keyspace) for node in cluster.nodes]
    return Size(
        movements=movements,
        operations=entries - 1,
        partition_mib=max(_read_virtual_tables(database, "max_partition_size", "mebibytes")),
        table_mib=round(max(sum(path.stat().st_size for path in of_node) for of_node in files) / 2**20, 1),
        sstables=max(len(of_node) for of_node in files),
        tombstones_a_read=int(max(_read_virtual_tables(database, "tombstones_per_read", "max"))),
    )


def _data_files(directory: Path, keyspace: str | None) -> list[Path]:
    return list((directory / "data" / str(keyspace)).glob(f"{TABLE}-*/*-Data.db"))


def _read_virtual_tables(database: Database, view: str, column: str) -> list[float]:
    """Return a value of the stock table from the virtual table of each node, which only knows itself."""
    query = f"SELECT * FROM system_views.{view}"  # noqa: S608 - the names are constants of this module
    rows = (row for host in database.raw.hosts for row in database.raw.execute(query, host=host))
    return [row[column] or 0 for row in rows if (row["keyspace_name"], row["table_name"]) == (database.keyspace, TABLE)]
