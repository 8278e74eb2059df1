"""Traces a read or write of a product: which nodes were asked, which responded, and what each one did.

Cassandra's traces are sentences for people. Only this module knows which sentences mean that a replica was asked or has
responded.
"""

from __future__ import annotations

import ipaddress
import re
import time
from dataclasses import dataclass
from enum import StrEnum
from typing import TYPE_CHECKING

from store_manager.dao import products as product_rows
from store_manager.dao import traces as trace_rows
from store_manager.database import context
from store_manager.database.failures import NO_RESPONSE, Failure
from store_manager.database.tracing import TracedStatement
from store_manager.errors import DatabaseUnavailable, OutcomeUnknown, ProductNotFound
from store_manager.services.catalogue.products import is_on_sale

if TYPE_CHECKING:
    from collections.abc import Iterable, Iterator
    from uuid import UUID

    from store_manager.models import Product
    from store_manager.models.traces import TraceEvent
    from store_manager.services.ring.topology import KeyLocation, Ring

MAX_WAIT_S = 2.0
"""How long to wait for the nodes to write their traces, after the response to the statement."""

PAUSE_S = 0.03

_UUID_TICKS_IN_MS = 10_000
_CLOCKS_DIFFER_MS = 5
"""How far two times of an event may differ because its id counts whole milliseconds."""

NOT_SENT = TracedStatement(asked=(), coordinator=None, trace_id=None, took_s=0.0, failure=None)


class Access(StrEnum):
    """What to trace: a read of the product, or a write that changes nothing."""

    READ = "READ"
    WRITE = "WRITE"


class Outcome(StrEnum):
    """How it ended.

    `REFUSED` is a write whose condition was no longer true; after `UNKNOWN` it may have been applied.
    """

    ANSWERED = "ANSWERED"
    REFUSED = "REFUSED"
    FAILED = "FAILED"
    UNKNOWN = "UNKNOWN"


@dataclass(frozen=True)
class NodeEvent:
    """One step of a node, `elapsed_ms` after it started to work on the statement, at `clock_ms` of its clock.

    A node that gets another message for the same statement starts to count again, even the coordinator.
    """

    node: str
    elapsed_ms: float
    activity: str
    clock_ms: float


@dataclass(frozen=True)
class ReplicaTrace:
    """What one replica did.

    `answered_ms` is the time from the start of the coordinator to the last response of this replica.
    """

    address: str
    up: bool | None
    asked: bool = False
    answered_ms: float | None = None


@dataclass(frozen=True)
class TraceRecord:
    """What Cassandra recorded of a statement; `complete` once every node that responded has recorded its work."""

    duration_ms: float | None
    complete: bool
    events: tuple[NodeEvent, ...]


NO_RECORD = TraceRecord(duration_ms=None, complete=False, events=())


@dataclass(frozen=True)
class Trace:
    """A traced read or write of a product."""

    product_id: UUID
    product: Product | None
    location: KeyLocation
    access: Access
    level: str
    outcome: Outcome
    sent: TracedStatement
    record: TraceRecord
    replicas: tuple[ReplicaTrace, ...]

    @property
    def failure(self) -> Failure | None:
        """Why it failed, or None.

        Without numbers if it was not even sent, because others had just failed.
        """
        return self.sent.failure or (Failure(NO_RESPONSE) if self.outcome is Outcome.FAILED else None)


def trace_product(product_id: UUID, access: Access, level: str, ring: Ring) -> Trace:
    """Read a product at this consistency level, or write it back unchanged, and return the trace.

    A level that can't be reached is an outcome, not an error. Raises `ProductNotFound`.
    """
    sent: list[TracedStatement] = []
    with context.statements(traced=sent):
        act = _read if access is Access.READ else _write
        product, outcome = act(product_id, level)
    if outcome is not Outcome.FAILED and not is_on_sale(product):
        raise ProductNotFound(f"There is no product {product_id}.", product_id=str(product_id))
    location = ring.locate(product_id.bytes)
    last = sent[-1] if sent else NOT_SENT
    record = _read_record(last, ring)
    return Trace(
        product_id=product_id,
        product=product,
        location=location,
        access=access,
        level=level,
        outcome=outcome,
        sent=last,
        record=record,
        replicas=trace_replicas(record.events, last.coordinator, location, ring),
    )


def _read(product_id: UUID, level: str) -> tuple[Product | None, Outcome]:
    try:
        return product_rows.find_at(product_id, level), Outcome.ANSWERED
    except DatabaseUnavailable:
        return None, Outcome.FAILED


def _write(product_id: UUID, level: str) -> tuple[Product | None, Outcome]:
    try:
        product = product_rows.find(product_id)
    except DatabaseUnavailable:
        return None, Outcome.FAILED
    if product is None or not is_on_sale(product):
        return None, Outcome.REFUSED
    try:
        applied = product_rows.touch(product, level)
    except OutcomeUnknown:
        return product, Outcome.UNKNOWN
    except DatabaseUnavailable:
        return product, Outcome.FAILED
    return product, Outcome.ANSWERED if applied else Outcome.REFUSED


def _read_record(sent: TracedStatement, ring: Ring) -> TraceRecord:
    """Read the trace again and again until it is complete or the time is over."""
    if sent.trace_id is None:
        return NO_RECORD
    found: dict[UUID, TraceEvent] = {}
    record = NO_RECORD
    for _ in _poll():
        known = len(found)
        try:
            session = trace_rows.find_session(sent.trace_id)
            found.update({event.event_id: event for event in trace_rows.list_events(sent.trace_id)})
        except DatabaseUnavailable:
            continue
        ended = session is not None and session.duration is not None
        events = tuple(_event(found[event_id], ring) for event_id in sorted(found, key=lambda one: one.time))
        record = TraceRecord(
            duration_ms=session.duration / 1000 if session is not None and ended else None,
            # A late event can't be told from a missing one, so the trace is complete only after a read without news.
            complete=ended
            and len(found) == known < trace_rows.MAX_EVENTS
            and not find_silent(events, sent.coordinator, ring),
            events=events,
        )
        if record.complete:
            break
    return record


def _poll() -> Iterator[None]:
    rest_s = context.remaining_s()
    end_s = time.monotonic() + (MAX_WAIT_S if rest_s is None else min(MAX_WAIT_S, rest_s / 2))
    while time.monotonic() < end_s:
        yield
        time.sleep(PAUSE_S)


def _event(row: TraceEvent, ring: Ring) -> NodeEvent:
    return NodeEvent(
        node=ring.name(str(row.source)),
        elapsed_ms=(row.source_elapsed or 0) / 1000,
        activity=str(row.activity),
        clock_ms=row.event_id.time / _UUID_TICKS_IN_MS,
    )


# What the nodes' sentences mean

_PEER = r"[^/ ]*/(?:(?P<v4>[\d.]+)|\[(?P<v6>[\da-fA-F.:]+)\]):\d+"
_ASKED = re.compile(rf"Sending \w+_REQ message to {_PEER}")
_RESPONDED = re.compile(rf"(?:\w+_RSP message received|Processing response) from {_PEER}")
_OWN_WORK = re.compile(
    r"Executing single-partition query|Read \d+ live|Promising |Permitting |Accepting proposal|Committing proposal"
)
"""How a trace says that the coordinator did the work of a replica itself, without a message."""


def trace_replicas(
    events: Iterable[NodeEvent], coordinator: str | None, location: KeyLocation, ring: Ring
) -> tuple[ReplicaTrace, ...]:
    """Return what each replica did, in the order of the replicas."""
    asked: set[str] = set()
    responded: dict[str, float] = {}
    of_coordinator = [event for event in events if event.node == coordinator]
    began_ms = min((event.clock_ms - event.elapsed_ms for event in of_coordinator), default=0.0)
    for event in of_coordinator:
        own = event.node if _OWN_WORK.match(event.activity) else ""
        if one := own or _peer(_ASKED, event, ring):
            asked.add(one)
        if one := own or _peer(_RESPONDED, event, ring):
            responded[one] = _since(began_ms, event)
    up = {member.address: member.up for member in ring.members}
    return tuple(
        ReplicaTrace(address, up.get(address, False), address in asked | set(responded), responded.get(address))
        for address in location.replicas
    )


def _since(began_ms: float, event: NodeEvent) -> float:
    """Return the time from the start of the coordinator to an event, even if it has started to count again."""
    by_clock_ms = event.clock_ms - began_ms
    return event.elapsed_ms if by_clock_ms - event.elapsed_ms < _CLOCKS_DIFFER_MS else by_clock_ms


def find_silent(events: Iterable[NodeEvent], coordinator: str | None, ring: Ring) -> set[str]:
    """Return the nodes that have responded to the coordinator but have not recorded their work yet."""
    events = list(events)
    responded = {peer for event in events if event.node == coordinator and (peer := _peer(_RESPONDED, event, ring))}
    return responded - {event.node for event in events}


def _peer(sentence: re.Pattern[str], event: NodeEvent, ring: Ring) -> str:
    """Return the address of the node that a sentence names; "" if it is another sentence."""
    found = sentence.match(event.activity)
    return ring.name(str(ipaddress.ip_address(found["v4"] or found["v6"]))) if found else ""
