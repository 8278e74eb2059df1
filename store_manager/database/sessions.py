"""The session: sends every statement of the store within its time, and says what became of it.

`execute` binds the values and decides at which level the statement is sent; `_send` sends it again where that is right;
`_attempt` sends it once and waits. Which nodes are asked, and when a further one is, is in
`store_manager.database.policies`.
"""

from __future__ import annotations

import copy
import logging
import threading
import time
from collections import deque
from concurrent.futures import ThreadPoolExecutor
from contextlib import nullcontext
from contextvars import copy_context
from dataclasses import dataclass
from decimal import Decimal
from functools import partial
from typing import TYPE_CHECKING, Any

import structlog
from cassandra import ConsistencyLevel, OperationTimedOut
from cassandra.cqlengine.usertype import UserType
from cassandra.encoder import Encoder
from cassandra.query import UNSET_VALUE, BatchStatement, BatchType, SimpleStatement, bind_params

from store_manager.database import context, levels, serial_reads, tracing, type_fields
from store_manager.database.context import Resends
from store_manager.database.failures import (
    DRIVER_ERRORS,
    CopyRefused,
    ReplicasBehind,
    WriteUnreadable,
    lacks_schema,
    raise_translated,
)
from store_manager.database.policies import MAX_EXTRA_NODES, MAX_RETRIES
from store_manager.database.replicas import CircuitBreaker
from store_manager.database.statements import Kind, Rows, is_repeatable, kind_of
from store_manager.database.stats import StatementResult
from store_manager.database.work_notes import WorkNotes
from store_manager.errors import DatabaseUnavailable, OutcomeUnknown, SchemaBehind

if TYPE_CHECKING:
    from collections.abc import Iterable, Mapping, Sequence

    from store_manager.database.patience import Patience
    from store_manager.database.probes import Prober
    from store_manager.database.replicas import Replicas, Shortage
    from store_manager.database.statements import Statement

MAX_PREPARED = 512
"""How many prepared statements are kept; beyond it the oldest is prepared again when it comes back."""

MAX_DRIVER_DELAY_S = 1.0
"""How much later than its timeout the driver may end a statement, before it is no longer waited for."""

LOOK_AGAIN_S = 0.05
"""How often a statement that has waited long already looks whether replicas have gone down meanwhile."""

MAX_SCHEMA_LAG_S = 5.0
SCHEMA_LAG_PAUSE_S = 0.05
"""For how long, and after which pauses, a statement is sent again whose replicas lag behind a schema change."""

MAX_PARALLEL_SERIAL_READS = 8
"""For each read that `store_manager.database.serial_reads` splits."""


class _Literals(Encoder):
    """Writes values as CQL. The driver by itself knows a user type only after `sync_type` in the same process."""

    def cql_encode_object(self, val: Any) -> str:
        if isinstance(val, str):  # the driver looks a type up exactly, so it misses the members of an enum
            return str(self.cql_encode_str(str(val)))
        if not isinstance(val, UserType):
            return str(val)
        fields = (f"{field.cql}: {self.cql_encode_all_types(val[name])}" for name, field in val._fields.items())
        return f"{{{', '.join(fields)}}}"


_LITERALS = _Literals()
_LITERALS.mapping |= {Decimal: str, tuple: _LITERALS.cql_encode_tuple}  # the driver would round a decimal to a float

log = structlog.get_logger(__name__)


@dataclass
class OutgoingStatement:
    """A statement that is bound, and how it is sent."""

    query: Any
    texts: tuple[str, ...]
    kind: Kind
    profile: Kind
    level: int
    resends: Resends
    may_be_stale: bool = False

    def accept_one_replica(self) -> None:
        """Accept the response of any one replica from now on, later pages too."""
        self.query.consistency_level = self.level = levels.STALE_READ_LEVEL
        self.may_be_stale = False


class PreparingSession:
    """The driver's session, with the store's rules for time, levels and nodes.

    `prepared_late` lists the newest statements that were first prepared when they were sent: somebody waited for that.
    """

    def __init__(
        self, raw: Any, *, serial_consistency: int, replicas: Replicas, prober: Prober, shortage_timeout_s: float
    ) -> None:
        self.raw = raw
        self.keyspace = ""
        self.prepared_late: deque[str] = deque(maxlen=100)
        self.work_notes = WorkNotes(self.execute_batch)
        self.patience: Patience | None = None
        """Set by a command that rather waits for a busy node than fails."""
        self._serial_level = serial_consistency
        self._replicas = replicas
        self._prober = prober
        self._shortage_timeout_s = shortage_timeout_s
        self._profiles = {kind: raw.get_execution_profile(kind) for kind in Kind}
        self._breaker = CircuitBreaker()
        self._prepared: dict[str, Any] = {}
        self._preparing = threading.Lock()

    @property
    def cluster(self) -> Any:
        """The driver's cluster."""
        return self.raw.cluster

    @property
    def hosts(self) -> Any:
        """The driver's hosts."""
        return self.raw.hosts

    @property
    def encoder(self) -> Any:
        """The driver's encoder of literals, with which cqlengine registers its types."""
        return self.raw.encoder

    @property
    def prepared(self) -> tuple[str, ...]:
        """The statements that are prepared now."""
        return tuple(self._prepared)

    @property
    def serial_reads_see_writes(self) -> bool:
        """Whether each serial read meets a replica that has acknowledged a plain write."""
        return levels.serial_reads_see(self._profiles[Kind.WRITE].consistency_level, self._serial_level)

    def prepare_all(self, statements: Iterable[Statement]) -> None:
        """Prepare these statements, so that no request has to wait for that.

        Raises as `execute`, and SchemaBehind if a user type lacks a field.
        """
        for statement in statements:
            if statement.cql not in self._prepared:
                missing = type_fields.list_missing(statement.model, self._prepare(statement.cql))
                if missing:
                    del self._prepared[statement.cql]
                    raise SchemaBehind(f"The keyspace lacks the field {missing[0]}: run `store-manager schema sync`")

    def execute(
        self,
        statement: Statement | SimpleStatement,
        values: Sequence[Any] | Mapping[str, Any] = (),
        *,
        level: int | None = None,
        fetch_size: int | None = None,
        timeout: object = None,
    ) -> Rows:
        """Send a statement within the deadline and return its rows; at `level`, or as the context and settings say.

        Raises DatabaseUnavailable if it certainly changed nothing, OutcomeUnknown if nobody knows, SchemaBehind if a
        table or column is missing. cqlengine passes a `SimpleStatement` and a `timeout` when a query runs at once.
        """
        if isinstance(statement, SimpleStatement):
            return self._execute_unprepared(statement, values, timeout)
        bound = (self._prepared.get(statement.cql) or self._prepare_late(statement.cql)).bind(values)
        if fetch_size is not None:
            bound.fetch_size = fetch_size
        return self._send(self._route(bound, (statement.cql,), statement.kind, level))

    def execute_batch(self, parts: Iterable[tuple[Statement, Iterable[Any]]]) -> Rows:
        """Send writes as one unlogged batch. Raises as `execute`."""
        batch, texts, kind = BatchStatement(BatchType.UNLOGGED), [], Kind.WRITE
        for statement, values in parts:
            prepared = self._prepared.get(statement.cql) or self._prepare_late(statement.cql)
            if batch.routing_key is None:
                batch.add(prepared.bind(values))
            else:
                batch._add_statement_and_params(True, prepared.query_id, _serialize(prepared, values))  # noqa: FBT003
            texts.append(statement.cql)
            if statement.kind is Kind.CONDITIONAL:
                kind = Kind.CONDITIONAL
        return self._send(self._route(batch, tuple(texts), kind, None))

    def _execute_unprepared(self, query: SimpleStatement, values: Any, timeout_s: object) -> Rows:
        """Send a query as text. Its shapes are unlimited, so preparing them could evict the statements of the DAOs."""
        text = query.query_string
        query = copy.copy(query)
        query._query_string = bind_params(text, values, _LITERALS) if values else text
        query.keyspace = query.keyspace or self.keyspace
        out = self._route(query, (text,), kind_of(text), query.consistency_level)
        query.is_idempotent = is_repeatable(text)
        with context.deadline(timeout_s) if isinstance(timeout_s, int | float) else nullcontext():
            return self._send(out)

    def _prepare_late(self, cql: str) -> Any:
        self.prepared_late.append(cql)
        log.debug("statement_prepared_late", shape=cql)
        return self._prepare(cql)

    def _prepare(self, cql: str) -> Any:
        with self._preparing:
            if cql not in self._prepared:
                while len(self._prepared) >= MAX_PREPARED:
                    del self._prepared[next(iter(self._prepared))]
                ask = partial(self._ask_to_prepare, cql.replace("{keyspace}", self.keyspace))
                prepared = self.patience.send(ask, is_repeatable=True, needs_replicas=False) if self.patience else ask()
                if " IN ?" in cql:  # with pages, Cassandra would read one partition after the other, and not sort them
                    prepared.fetch_size = 0
                self._prepared[cql] = prepared
            return self._prepared[cql]

    def _ask_to_prepare(self, cql: str) -> Any:
        context.require_time()
        for nodes_left in reversed(range(1 + MAX_EXTRA_NODES)):
            try:
                return self.raw.prepare(cql)
            except DRIVER_ERRORS as error:
                if isinstance(error, OperationTimedOut) and error.last_host is not None:
                    self._prober.suspect(error.last_host)
                if not nodes_left or not (isinstance(error, OperationTimedOut) or lacks_schema(error)):
                    raise_translated(error, Kind.READ, attempts=0)
        raise AssertionError("unreachable")

    def _route(self, query: Any, texts: tuple[str, ...], kind: Kind, level: int | None) -> OutgoingStatement:
        """Decide at which level and by which profile a statement is sent, and whether more than one node may get it."""
        terms = context.current()
        resends = terms.resends or Resends()
        query.is_idempotent = kind is not Kind.CONDITIONAL or terms.resends is not None
        if kind is Kind.CONDITIONAL:
            query.consistency_level = level  # of its commit
            return OutgoingStatement(query, texts, kind, kind, self._serial_level, resends)
        if level is not None and ConsistencyLevel.is_serial(level):
            # A read that takes part in Paxos goes where the conditional writes go.
            query.consistency_level = self._serial_level
            return OutgoingStatement(query, texts, kind, Kind.CONDITIONAL, self._serial_level, resends)
        may_be_stale = False
        if kind is Kind.READ and level is None:
            level, may_be_stale = terms.read_level, terms.may_be_stale
        query.consistency_level = level
        profile_level = self._profiles[kind].consistency_level
        return OutgoingStatement(query, texts, kind, kind, level or profile_level, resends, may_be_stale)

    def _send(self, out: OutgoingStatement, paging_state: bytes | None = None) -> Rows:
        """Send a statement, after the note of a write, and with the session's patience."""
        if out.kind is not Kind.READ:
            self.work_notes.note_statements(out.texts)
        if self.patience is None:
            return self._send_now(out, paging_state)
        may_repeat = out.kind is not Kind.CONDITIONAL and out.query.is_idempotent
        return self.patience.send(partial(self._send_now, out, paging_state), is_repeatable=may_repeat)

    def _send_now(self, out: OutgoingStatement, paging_state: bytes | None) -> Rows:
        """Send, and send again what a change of the schema has failed, or a read that any one replica may serve."""
        lag_ends_s, unreadable = time.monotonic() + MAX_SCHEMA_LAG_S, None
        if paging_state is not None:
            out.resends = Resends()  # each page is a request of its own
        while True:
            try:
                if self._may_need_serial_read(out):
                    return self._read_past_failed_nodes(out, paging_state)
                return self._attempt(out, paging_state) if out.kind is Kind.READ else self._attempt_change(out)
            except WriteUnreadable as error:
                if not out.query.is_idempotent or time.monotonic() >= lag_ends_s:
                    raise
                unreadable = error
                time.sleep(SCHEMA_LAG_PAUSE_S)
            except DatabaseUnavailable as error:
                if unreadable:  # a replica may have the earlier copy
                    raise unreadable from error
                if isinstance(error, ReplicasBehind) and time.monotonic() < lag_ends_s:
                    time.sleep(SCHEMA_LAG_PAUSE_S)
                elif out.may_be_stale:
                    log.info("read_lowered", reason=error.message)
                    out.accept_one_replica()
                else:
                    raise

    def _attempt_change(self, out: OutgoingStatement) -> Rows:
        """Send a write once, and note a change unless it was certainly not applied."""
        try:
            rows = self._attempt(out, None)
        except OutcomeUnknown:
            context.note_change()
            raise
        if rows.was_applied:
            context.note_change()
        return rows

    def _may_need_serial_read(self, out: OutgoingStatement) -> bool:
        """Return whether this is a quorum read that may lose more replicas than its coordinator would replace."""
        return (
            out.profile is Kind.READ
            and self._replicas.can_spare_several(out.query.keyspace, out.level)
            and levels.serial_reads_see(out.level, self._serial_level)
        )

    def _needs_serial_read(self, out: OutgoingStatement) -> bool:
        return (
            self._may_need_serial_read(out)
            and self._replicas.have_several_just_failed()
            and self._find_shortage(out) is None
            and serial_reads.can_split(out.query, self.cluster.metadata)
        )

    def _read_past_failed_nodes(self, out: OutgoingStatement, paging_state: bytes | None) -> Rows:
        """Send a quorum read, or serial reads in its place if several nodes fail before or during it."""
        for retries_left in reversed(range(1 + MAX_RETRIES)):
            read = self._read_serially if self._needs_serial_read(out) else self._attempt
            try:
                return read(out, paging_state)
            except DatabaseUnavailable:
                if not (retries_left and self._needs_serial_read(out)):
                    raise
        raise AssertionError("unreachable")

    def _read_serially(self, out: OutgoingStatement, paging_state: bytes | None) -> Rows:
        """Replace a quorum read by a serial read of each of its partitions."""
        queries = serial_reads.split(out.query, self.cluster.metadata, self._prepare)
        parts = [self._route(query, out.texts, Kind.READ, self._serial_level) for query in queries]
        if out.query.routing_key is not None:
            return self._attempt(parts[0], paging_state)
        with ThreadPoolExecutor(MAX_PARALLEL_SERIAL_READS, thread_name_prefix="serial-read") as pool:
            reads = [pool.submit(copy_context().run, self._attempt, part, None) for part in parts]
            try:
                return Rows(serial_reads.merge(out.query, [read.result().current_rows for read in reads]))
            finally:
                pool.shutdown(cancel_futures=True)

    def _attempt(self, out: OutgoingStatement, paging_state: bytes | None) -> Rows:
        """Send once, to as many nodes as the policies say, and return the rows."""
        shortage = self._find_shortage(out)
        if shortage is not None and out.may_be_stale:
            out.accept_one_replica()
            shortage = self._find_shortage(out)
        if shortage is not None and not self._breaker.allows(shortage):
            raise_translated(OperationTimedOut("Earlier statements got no response"), out.kind, 0, shortage)
        timeout_s = self._choose_timeout_s(out, shortage)
        started_s, future, result, failed = time.perf_counter(), None, None, None
        try:
            future = self.raw.execute_async(
                out.query,
                timeout=timeout_s,
                execution_profile=out.profile,
                paging_state=paging_state,
                trace=context.current().traced is not None,
            )
            result = self._wait(future, out, shortage, timeout_s)
        except DRIVER_ERRORS as error:
            failed = error
            shortage = shortage or self._find_shortage(out)
            if shortage is not None and isinstance(error, OperationTimedOut):
                self._breaker.record_failure(shortage)
            raise_translated(error, out.kind, _count_asked(future), shortage)
        finally:
            self._record(out, future, time.perf_counter() - started_s, result, failed)
        if shortage is not None:
            self._breaker.record_success(shortage)
        rows = Rows(
            result.current_rows, kind=out.kind, paging_state=result.paging_state, fetch=partial(self._send, out)
        )
        if not rows.was_applied and out.resends.asked > 1:
            raise CopyRefused("This was sent to several nodes; one of them refused it, perhaps after another wrote it")
        return rows

    def _wait(self, future: Any, out: OutgoingStatement, shortage: Shortage | None, timeout_s: float) -> Any:
        """Return the driver's result; stop waiting once too few replicas can be reached, if there were enough before.

        A replica that died does not respond, and the coordinator would wait for it. The driver ends a statement itself
        after `timeout_s`, but by the wall clock, which may be set back.
        """
        end_s = time.monotonic() + timeout_s + MAX_DRIVER_DELAY_S
        pause_s = self._shortage_timeout_s
        has_probed = False
        while not future._event.wait(pause_s):
            if not has_probed and self._may_need_serial_read(out):
                has_probed = True  # the coordinator may wait for nodes that this process has not asked
                for host in self._replicas.list_quiet(pause_s):
                    self._prober.suspect(host)
            if self._needs_serial_read(out):
                raise OperationTimedOut("The coordinator may wait for failed replicas", last_host=future._current_host)
            if shortage is None and self._find_shortage(out) is not None:
                raise OperationTimedOut("Too few replicas are left", last_host=future._current_host)
            if time.monotonic() > end_s:
                raise OperationTimedOut(
                    "The driver did not finish the statement in time", last_host=future._current_host
                )
            pause_s = min(pause_s, LOOK_AGAIN_S)
        return future.result()

    def _find_shortage(self, out: OutgoingStatement) -> Shortage | None:
        return self._replicas.find_shortage(out.query.keyspace, out.query.routing_key, out.level)

    def _choose_timeout_s(self, out: OutgoingStatement, shortage: Shortage | None) -> float:
        """Return the profile's timeout or what is left of the deadline; briefly, where no response is expected."""
        timeout_s: float = self._profiles[out.profile].request_timeout
        if shortage is not None:
            timeout_s = min(timeout_s, self._shortage_timeout_s)
        return min(timeout_s, context.require_time())

    def _record(
        self, out: OutgoingStatement, future: Any | None, took_s: float, result: Any, error: Exception | None
    ) -> None:
        """Log and count a statement that was sent, and suspect each node that did not respond to it."""
        terms = context.current()
        described = None
        if future is not None:
            out.resends.asked += _count_asked(future)
            if result is not None:
                described = self._describe(out, future.coordinator_host)
            if error is not None or len(future.attempted_hosts) > 1:
                self._suspect_silent(future)
            if terms.traced is not None:
                terms.traced.append(tracing.describe(future, took_s, error))
        if terms.stats is not None:
            terms.stats.add(took_s, described, attempts=out.resends.asked)
        if log.is_enabled_for(logging.DEBUG):
            log.debug(
                "statement",
                cql="; ".join(out.texts).replace("{keyspace}", self.keyspace),
                coordinator=described and described.coordinator,
                consistency=ConsistencyLevel.value_to_name[out.level],
                duration_ms=round(took_s * 1000, 3),
                rows=None if result is None else len(result.current_rows),
            )

    def _describe(self, out: OutgoingStatement, coordinator: Any) -> StatementResult:
        may_miss = False
        if out.kind is Kind.READ and not ConsistencyLevel.is_serial(out.level):
            factor = self._replicas.factor_of(out.query.keyspace)
            write_level = self._profiles[Kind.WRITE].consistency_level
            may_miss = factor is not None and levels.may_miss(out.level, write_level, factor)
        return StatementResult(str(coordinator.address), out.kind, ConsistencyLevel.value_to_name[out.level], may_miss)

    def _suspect_silent(self, future: Any) -> None:
        """Suspect each node that did not respond, or that was overtaken by one that was asked after it."""
        silent = [host for host in future.attempted_hosts if host not in future._errors]
        if future.coordinator_host in silent:
            silent = silent[: silent.index(future.coordinator_host)]
        for host in silent:
            self._prober.suspect(host)


def _serialize(prepared: Any, values: Iterable[Any]) -> list[Any]:
    """Return values as the driver's `bind` does, in under half its time. An imported product has some 50 rows."""
    version = prepared.protocol_version
    return [
        value if value is None or value is UNSET_VALUE else column.type.serialize(value, version)
        for column, value in zip(prepared.column_metadata, values, strict=True)
    ]


def _count_asked(future: Any | None) -> int:
    """Return to how many nodes a statement was sent; the driver lists one twice that first has to prepare it."""
    hosts = future.attempted_hosts if future is not None else ()
    return len(hosts) if len(hosts) < 2 else len(set(hosts))  # noqa: PLR2004 - nearly always there is only one
