"""The tables of a real node, which can return to any earlier state.

The state of a table is the sequence of its writes. Only the writes to a statement's partitions decide its answer, so
Cassandra answers it once for each sequence of those writes, and the answer is kept. Before a new question, the node
gets these writes. The table is truncated first if the node has other ones.
"""

import hashlib
import re
from collections import defaultdict
from dataclasses import dataclass
from functools import cache, lru_cache, reduce
from itertools import groupby, product
from operator import attrgetter, or_
from typing import Any, NamedTuple

from cassandra.query import BatchStatement, BatchType

from store_manager import clocks
from store_manager.dao.indexes import microseconds_of
from store_manager.database.failures import DRIVER_ERRORS
from store_manager.database.statements import Kind, kind_of
from store_manager.models import MODELS
from tests.support.waiting import PATIENCE_S

MAX_ATTEMPTS = 3
MAX_OBSERVATIONS = 12
"""How many results of each function `observe` keeps."""

ANY = "any partition"
WHOLE_TABLE = frozenset([ANY])
"""The partitions of a statement whose values don't name them, such as a scan."""

_PARTITION_KEYS = {
    model.__table_name__: [column.db_field_name for column in model._partition_keys.values()] for model in MODELS
}


@dataclass(eq=False)
class Write:
    """A statement for one table. Equal writes are one object, so states compare quickly."""

    query: Any
    kind: Kind
    timestamp_us: int
    partitions: frozenset


UNKNOWN = Write(None, Kind.WRITE, 0, WHOLE_TABLE)
"""Stands for whatever a statement without a response has left on the node."""


class _Statement(NamedTuple):
    """A statement, or the part of a plain batch that is for one table."""

    query: Any
    kind: Kind
    table: str
    parts: tuple
    partitions: frozenset
    paging_state: bytes | None
    sent_us: int | None


@dataclass(eq=False)
class _Answer:
    """Equal answers are one object."""

    rows: list
    paging_state: bytes | None = None


_WRITTEN = _Answer([])


@dataclass(eq=False)
class _Observation:
    """The result of a function, and each statement that the function has sent, with its answer."""

    result: Any
    exchanges: list[tuple[_Statement, _Answer]]


@cache
def _parse(cql):
    return re.search(r'(?:FROM|INTO|UPDATE) \S+?\."?(\w+)', cql)[1], kind_of(cql)


@cache
def _find_key_markers(prepared):
    """Return where each column of the partition key is among a statement's values, or None if one is missing."""
    names = [column.name for column in prepared.column_metadata]
    markers = []
    for key in _PARTITION_KEYS.get(_parse(prepared.query_string)[0], [None]):
        found = [index for index, name in enumerate(names) if name in (key, f"in({key})")]
        if len(found) != 1 or "ALLOW FILTERING" in prepared.query_string:
            return None
        markers += found
    return markers


@lru_cache(maxsize=20_000)
def _list_partitions(prepared, key_values):
    choices = []
    for marker, serialized in zip(_find_key_markers(prepared), key_values, strict=True):
        column = prepared.column_metadata[marker]
        value = column.type.from_binary(serialized, prepared.protocol_version)
        choices.append(value if column.name.startswith("in(") else [value])
    return frozenset(product(*choices))


@lru_cache(maxsize=20_000)
def _select(writes, partitions):
    """Return the writes that may have changed any of these partitions."""
    if ANY in partitions:
        return writes
    return tuple(write for write in writes if ANY in write.partitions or not partitions.isdisjoint(write.partitions))


def _can_catch_up(stored, wanted):
    """Tell whether each partition with `stored` writes needs only later ones to have those `wanted`."""
    for partition in {partition for write in stored for partition in write.partitions}:
        beginning, whole = (_select(writes, frozenset([partition])) for writes in (stored, wanted))
        if whole[: len(beginning)] != beginning:
            return False
    return True


class Tables:
    """Starts with empty tables. Assign to `state` to return to an earlier one."""

    def __init__(self, database):
        self.state = {}
        """The writes of each table. The dict is replaced, never changed."""
        self._raw, self._cluster, self._keyspace = database.raw, database.cluster, database.keyspace
        self._on_node, self._writes = {}, {}
        self._answers, self._answers_by_digest = {}, {}
        self._observations = defaultdict(list)
        self._exchanges = None

    def split(self, query):
        """Return the kind of a prepared statement or batch, and its parts by table."""
        if isinstance(query, BatchStatement):
            parts = [part[1:] for part in query._statements_and_parameters]
        else:
            parts = [(query.prepared_statement.query_id, query.values)]
        kinds, by_table = set(), defaultdict(tuple)
        for query_id, values in parts:
            table, kind = _parse(self._cluster._prepared_statements[query_id].query_string)
            kinds.add(kind)
            by_table[table] += ((query_id, tuple(values)),)
        return Kind.CONDITIONAL if Kind.CONDITIONAL in kinds else kinds.pop(), by_table

    def execute(self, query, paging_state=None):
        """Return the rows of a statement in the present state, and the paging state that follows them."""
        kind, by_table = self.split(query)
        sent_us = None if kind is Kind.READ else microseconds_of(clocks.now())
        for table, parts in by_table.items():
            partitions = reduce(or_, (self._find_partitions(*part) for part in parts))
            own_query = _make_batch(parts) if kind is Kind.WRITE else query
            statement = _Statement(own_query, kind, table, parts, partitions, paging_state, sent_us)
            answer = self._run(statement)
            if self._exchanges is not None:
                self._exchanges.append((statement, answer))
        return [dict(row) for row in answer.rows], answer.paging_state

    def observe(self, name, read):
        """Return what a function reads, and undo its writes.

        The function does not run if the statements of an earlier run get the same answers again.
        """
        state, earlier = self.state, self._observations[name]
        for observation in earlier:
            is_repeated = all(self._run(statement) is answer for statement, answer in observation.exchanges)
            self.state = state
            if is_repeated:
                earlier.remove(observation)
                break
        else:
            observation = self._record(read)
            self.state = state
        earlier[:] = [observation, *earlier][:MAX_OBSERVATIONS]
        return observation.result

    def clear(self):
        """Empty the node's tables, also of deletions."""
        self.state = {}
        for table in self._on_node:
            self._store(table, WHOLE_TABLE)

    def _record(self, read):
        self._exchanges = []
        try:
            return _Observation(read(), self._exchanges)
        finally:
            self._exchanges = None

    def _find_partitions(self, query_id, values):
        prepared = self._cluster._prepared_statements[query_id]
        markers = _find_key_markers(prepared)
        return _list_partitions(prepared, tuple(values[marker] for marker in markers)) if markers else WHOLE_TABLE

    def _run(self, statement):
        if statement.kind is Kind.WRITE:
            self._append(statement)
            return _WRITTEN
        table = statement.table
        writes = _select(self.state.get(table, ()), statement.partitions)
        question = writes, statement.parts, statement.query.fetch_size, statement.paging_state
        if statement.kind is Kind.READ and not writes:  # without a row, the answer is the same for all values
            question = statement.query.prepared_statement.query_id
        if is_new := question not in self._answers:
            self._answers[question] = self._ask(statement)
        answer = self._answers[question]
        if statement.kind is Kind.CONDITIONAL and answer.rows[0]["[applied]"]:
            write = self._append(statement)
            if is_new:
                self._on_node[table] += (write,)
        return answer

    def _append(self, statement):
        earlier = self.state.get(statement.table, ())
        timestamp_us = statement.sent_us + len(earlier)
        new = Write(statement.query, statement.kind, timestamp_us, statement.partitions)
        write = self._writes.setdefault((statement.parts, timestamp_us), new)
        self.state = self.state | {statement.table: (*earlier, write)}
        return write

    def _ask(self, statement):
        """A busy node may time out. The store must not see that fault, so the table is written again."""
        for attempts_left in reversed(range(MAX_ATTEMPTS)):
            try:
                self._store(statement.table, statement.partitions)
                result = self._send(statement.query, statement.paging_state).result()
            except DRIVER_ERRORS:
                self._on_node[statement.table] = (UNKNOWN,)
                if not attempts_left:
                    raise
            else:
                answer = _Answer(result.current_rows, result.paging_state)
                digest = hashlib.sha256(repr(answer).encode()).digest()  # `==` takes 1.0 for 1.00
                return self._answers_by_digest.setdefault(digest, answer)
        raise AssertionError("unreachable")

    def _store(self, table, partitions):
        wanted, stored = _select(self.state.get(table, ()), partitions), self._on_node.get(table, ())
        if not _can_catch_up(_select(stored, partitions), wanted):
            self._send(f"TRUNCATE {self._keyspace}.{table}").result()
            stored = ()
        missing = [write for write in wanted if write not in stored]
        for kind, writes in groupby(missing, attrgetter("kind")):
            responses = (self._send(write.query, timestamp_us=write.timestamp_us) for write in writes)
            if kind is Kind.WRITE:  # their timestamps order them, so they are sent together
                responses = list(responses)
            for response in responses:
                response.result()
        self._on_node[table] = (*stored, *missing)

    def _send(self, query, paging_state=None, timestamp_us=None):
        usual, self._cluster.timestamp_generator = self._cluster.timestamp_generator, lambda: timestamp_us
        try:
            if not isinstance(query, str):
                query.is_idempotent = False  # a second copy could arrive after the next truncation
            return self._raw.execute_async(
                query, timeout=PATIENCE_S, execution_profile=Kind.CONDITIONAL, paging_state=paging_state
            )
        finally:
            self._cluster.timestamp_generator = usual


def _make_batch(parts):
    batch = BatchStatement(BatchType.UNLOGGED)
    batch._statements_and_parameters = [(True, *part) for part in parts]
    return batch
