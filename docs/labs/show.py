"""Runs one cqlengine call, and shows the CQL that it sent and the nodes that answered.

    python docs/labs/show.py --via 1 "Product.objects.only(['name']).consistency(ALL).limit(1).first()"

The call may use the store's Models and the consistency levels. The CQL, the level and the coordinator come from the
driver. The replicas come from Cassandra's trace, as on the page /ring.
"""

from __future__ import annotations

import re
import time
from contextlib import closing
from dataclasses import replace
from typing import TYPE_CHECKING, Any

import click
from cassandra import ConsistencyLevel
from cassandra.cqlengine.query import LWTException, ModelQuerySet

from store_manager import logs
from store_manager.dao import traces as trace_rows
from store_manager.database import connections, context
from store_manager.database.failures import TOO_FEW_ALIVE, TOO_FEW_RESPONDED
from store_manager.database.statements import Kind, kind_of
from store_manager.errors import DatabaseUnavailable, StoreError
from store_manager.models import MODELS, Order, StoreModel
from store_manager.services.ring.topology import KeyLocation, read_ring
from store_manager.services.ring.traces import NodeEvent, trace_replicas
from store_manager.settings import load

if TYPE_CHECKING:
    from uuid import UUID

    from store_manager.database.connections import Database
    from store_manager.database.failures import Failure
    from store_manager.database.tracing import TracedStatement
    from store_manager.services.ring.topology import Ring
    from store_manager.services.ring.traces import ReplicaTrace
    from store_manager.settings import Settings

NAMES = {model.__name__: model for model in MODELS} | {"Order": Order} | ConsistencyLevel.name_to_value
TIMEOUT_S = 20
MAX_TRACE_WAIT_S = 10.0
TRACE_PAUSE_S = 0.3
OWN_WRITE = re.compile(r"Adding to \w+ memtable")
REPAIR = re.compile(r"Sending read-repair-mutation to \S*/([\d.]+):")


class Requests:
    """Keeps the driver's traced requests. With a `coordinator`, it sends every request to that node alone."""

    def __init__(self, database: Database, coordinator: str | None) -> None:
        self.traced: list[Any] = []
        self._hosts = [host for host in database.cluster.metadata.all_hosts() if host.address == coordinator]
        database.raw.add_request_init_listener(self._before_sending)

    def _before_sending(self, request: Any) -> None:
        if self._hosts:
            request.query_plan = iter(self._hosts)
        if request.message.tracing:
            self.traced.append(request)


def run(call: str) -> str:
    """Run the call, and return its result or its error as one line."""
    try:
        result = eval(call, dict(NAMES))  # noqa: S307 - the student's own Python
        return describe_result(list(result) if isinstance(result, ModelQuerySet) else result)
    except LWTException as error:
        found = {column: value for column, value in error.existing.items() if column != "[applied]"}
        return f"LWTException: not applied, found {describe_columns(found)}"
    except SyntaxError:
        return "SyntaxError: write a call in Python, not CQL, such as Product.objects.only(['name']).limit(3)"
    except Exception as error:  # noqa: BLE001 - a call that fails is a result, too
        return f"{type(error).__name__}: {error}".removesuffix(": ")


def describe_result(result: object) -> str:
    """Return rows as their columns, and any other value as Python prints it."""
    if isinstance(result, list):
        return "; ".join(map(describe_result, result)) or "no row"
    return describe_columns(vars(result)) if isinstance(result, StoreModel) else str(result)


def describe_columns(row: dict[str, Any]) -> str:
    """Return the columns that have a value."""
    return ", ".join(f"{column}={value}" for column, value in row.items() if value is not None)


def describe_level(message: Any, cql: str) -> str:
    """Return the consistency level of a request. A conditional write has a second one, for Paxos."""
    level = ConsistencyLevel.value_to_name[message.consistency_level]
    if kind_of(cql) is Kind.CONDITIONAL:
        return f"{ConsistencyLevel.value_to_name[message.serial_consistency_level]} to decide, {level} to write"
    return str(level)


def describe_replicas(sent: TracedStatement, ring: Ring) -> dict[str, str]:
    """Return the lines that say which replicas answered, and which ones the coordinator repaired."""
    if sent.failure is not None:
        return {"answered": describe_failure(sent.failure)}
    events = read_trace(sent, ring)
    answered = {replica.address for replica in list_replicas(events, sent, ring) if replica.answered_ms is not None}
    answered |= {event.node for event in events if event.node == sent.coordinator and OWN_WRITE.match(event.activity)}
    lines = {"answered": ", ".join(sorted(answered)) or "unknown: the trace can't be read"}
    if repaired := {found[1] for event in events if (found := REPAIR.match(event.activity))}:
        lines["repaired"] = ", ".join(sorted(repaired))
    return lines


def describe_failure(failure: Failure) -> str:
    """Return what is known of the replicas of a failed request, for which the driver gets no trace."""
    if failure.reason == TOO_FEW_ALIVE:
        return f"none was asked: {failure.required} needed, {failure.found} alive"
    if failure.reason == TOO_FEW_RESPONDED:
        return f"too few in time: {failure.required} needed, {failure.found} answered"
    return "unknown: the coordinator did not respond"


def list_replicas(events: list[NodeEvent], sent: TracedStatement, ring: Ring) -> tuple[ReplicaTrace, ...]:
    """Return what each node of the cluster did as a replica. So the trace alone says which nodes took part."""
    everywhere = KeyLocation(key=b"", token=0, replicas=tuple(member.address for member in ring.members))
    return trace_replicas(events, sent.coordinator, everywhere, ring)


def read_trace(sent: TracedStatement, ring: Ring) -> list[NodeEvent]:
    """Return the events of a trace. Nodes write them late, so wait for every replica that was asked and is up."""
    events: list[NodeEvent] = []
    end_s = time.monotonic() + MAX_TRACE_WAIT_S
    while sent.trace_id is not None and time.monotonic() < end_s:
        time.sleep(TRACE_PAUSE_S)
        before = events
        events = read_events(sent.trace_id)
        replicas = list_replicas(events, sent, ring)
        is_awaited = any(replica.up and replica.asked and replica.answered_ms is None for replica in replicas)
        if events and events == before and not is_awaited:
            break
    return events


def read_events(trace_id: UUID) -> list[NodeEvent]:
    """Return the events that are written so far, without their times; none until the coordinator has finished."""
    try:
        session = trace_rows.find_session(trace_id)
        rows = trace_rows.list_events(trace_id) if session and session.duration is not None else []
    except DatabaseUnavailable:
        return []
    return [NodeEvent(node=str(row.source), elapsed_ms=0, activity=str(row.activity), clock_ms=0) for row in rows]


def load_patient_settings() -> Settings:
    """Return the store's settings with long waits, so that one coordinator has the time to give its own answer."""
    return replace(
        load(),
        cassandra_read_timeout_s=TIMEOUT_S,
        cassandra_write_timeout_s=TIMEOUT_S,
        cassandra_conditional_timeout_s=TIMEOUT_S,
        cassandra_shortage_timeout_s=TIMEOUT_S,
        cassandra_speculative_delay_ms=TIMEOUT_S * 1000,
    )


def print_lines(lines: dict[str, str]) -> None:
    """Print labels and values in two columns."""
    for label, value in lines.items():
        print(f"{label:<12} {value}")


@click.command(help=__doc__)
@click.option("--via", type=click.IntRange(1), metavar="NODE", help="The number of the node that is to coordinate.")
@click.argument("call")
def main(via: int | None, call: str) -> None:
    """Print some lines for each statement of the call, then its result."""
    logs.configure("CRITICAL", "console")  # the driver would report each node that a lab has stopped
    settings = load_patient_settings()
    if via and via > len(settings.cassandra_hosts):
        raise click.BadParameter(f"CASSANDRA_HOSTS has only {len(settings.cassandra_hosts)} nodes", param_hint="--via")
    with closing(connections.connect(settings)) as database:
        requests = Requests(database, settings.cassandra_hosts[via - 1] if via else None)
        statements: list[TracedStatement] = []
        with context.statements(traced=statements):
            result = run(call)
        ring = read_ring(database.raw, settings.cassandra_keyspace)
        for request, sent in zip(requests.traced, statements, strict=True):
            cql = request.query.query_string
            print_lines({"CQL": cql, "level": describe_level(request.message, cql)})
            print_lines({"coordinator": sent.coordinator or "none", **describe_replicas(sent, ring)})
    print_lines({"result": result})
    print()


if __name__ == "__main__":
    try:
        main()
    except StoreError as error:
        raise SystemExit(f"Error: {error}") from error
