"""Metrics for Prometheus: requests by route and status, their CQL statements, and the operations of each node.

With several worker processes, prometheus_client keeps the metrics in files of the directory `PROMETHEUS_MULTIPROC_DIR`,
which `store-manager serve` creates.
"""

from __future__ import annotations

import os
from functools import lru_cache
from typing import TYPE_CHECKING, Any

from prometheus_client import CONTENT_TYPE_LATEST, REGISTRY, CollectorRegistry, Counter, Histogram, generate_latest
from prometheus_client.core import CounterMetricFamily, GaugeMetricFamily
from prometheus_client.multiprocess import MultiProcessCollector
from prometheus_client.registry import Collector

if TYPE_CHECKING:
    from collections.abc import Iterable, Iterator, Mapping

    from store_manager.database.statements import Kind

UNKNOWN = "unknown"
"""Label for unknown routes and methods: callers may invent as many as they like."""

_REQUESTS = Histogram("store_http_request_duration_seconds", "Duration of HTTP requests", ["method", "route", "status"])
_STATEMENTS = Counter("store_cql_statements", "Statements sent to Cassandra", ["method", "route"])
_COORDINATED = Counter("store_cql_coordinated", "Statements that a node coordinated", ["coordinator", "kind"])
_STATEMENT_SECONDS = Counter("store_cql_statement_seconds", "Time spent waiting for Cassandra", ["method", "route"])

GAUGES: dict[str, tuple[str, tuple[str, ...]]] = {
    "store_readable": ("Which rows can be read: 1 all, 0.5 some, 0 none", ()),
    "store_writable": ("Which rows can be written: 1 all, 0.5 some, 0 none", ()),
    "store_node_up": ("1 if the node responds", ("node",)),
    "store_node_clock_skew_seconds": ("The node's clock minus the server's", ("node",)),
    "store_node_unsafe_setting": ("1 for each unsafe setting", ("node", "setting")),
    "store_repairs_overdue": ("How many kinds of repair are overdue", ()),
    "store_events_lag_seconds": ("How far the event feed is behind; absent until recovery has run", ()),
    "store_backup_age_seconds": ("Time since the last good backup began; absent without one", ()),
    "store_disk_nearly_full": ("1 if the watched disk has less than DISK_ALARM_MB", ()),
    "store_backup_overdue": ("1 if there is no backup within BACKUP_ALARM_HOURS", ()),
}
"""The description and labels of each gauge. They are measured for each scrape, so no worker keeps them."""

Sample = tuple[str, tuple[str, ...], float | None]
"""A gauge, the values of its labels, and its value. None means that it is unknown."""


def count_request(
    method: str,
    route: str,
    status: int,
    *,
    duration_s: float,
    statements: int,
    statements_s: float,
    responses: Mapping[tuple[str, Kind], int],
) -> None:
    """Count one request, the statements that it sent, and their responses by coordinator and kind."""
    _labelled(_REQUESTS, method, route, str(status)).observe(duration_s)
    if statements:
        _labelled(_STATEMENTS, method, route).inc(statements)
        _labelled(_STATEMENT_SECONDS, method, route).inc(statements_s)
    for (coordinator, kind), number in responses.items():
        _labelled(_COORDINATED, coordinator, kind).inc(number)


def count_refusal(status: int) -> None:
    """Count one request that was refused before anybody looked at it."""
    _labelled(_REQUESTS, UNKNOWN, UNKNOWN, str(status)).observe(0)


@lru_cache(maxsize=4096)
def _labelled(metric: Counter | Histogram, *labels: str) -> Any:
    """Return a metric with these labels; prometheus_client looks each of them up under a lock."""
    return metric.labels(*labels)


class _ReplicaOperations(Collector):
    """The operations that the nodes have counted themselves."""

    def __init__(self, operations: Mapping[tuple[str, Kind], int]) -> None:
        self._operations = operations

    def collect(self) -> Iterator[CounterMetricFamily]:
        documentation = "Reads and writes of the store's rows that a node did as one of their replicas"
        family = CounterMetricFamily("store_replica_operations", documentation, labels=["node", "kind"])
        for (node, kind), count in self._operations.items():
            family.add_metric([node, kind], count)
        yield family


class _Gauges(Collector):
    def __init__(self, samples: Iterable[Sample]) -> None:
        self._samples = list(samples)

    def collect(self) -> Iterable[GaugeMetricFamily]:
        families = {name: GaugeMetricFamily(name, text, labels=labels) for name, (text, labels) in GAUGES.items()}
        for name, labels, value in self._samples:
            if value is not None:
                families[name].add_metric(labels, value)
        return families.values()


def render(replica_operations: Mapping[tuple[str, Kind], int], gauges: Iterable[Sample] = ()) -> tuple[bytes, str]:
    """Return the metrics of all worker processes as text, and its media type.

    `replica_operations` counts what each node did as a replica.
    """
    registry: CollectorRegistry = REGISTRY
    if "PROMETHEUS_MULTIPROC_DIR" in os.environ:
        registry = CollectorRegistry()
        MultiProcessCollector(registry)  # type: ignore[no-untyped-call]
    nodes = CollectorRegistry()
    nodes.register(_ReplicaOperations(replica_operations))
    nodes.register(_Gauges(gauges))
    return generate_latest(registry) + generate_latest(nodes), CONTENT_TYPE_LATEST
