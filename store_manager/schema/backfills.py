"""Back-fills: a migration's function is given every row of a table, and says what to write for it.

The ring is split into parts. Each finished part leaves a checkpoint, so that an interrupted back-fill continues with
the next one. A part that was interrupted is read again from its start, because every write may be sent twice.

Only here, and in `Migrating.read`, is CQL written for tables that no Model has to declare: with values as `%(name)s`.
"""

from __future__ import annotations

import re
import time
from collections.abc import Iterable
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass, field
from functools import partial
from typing import TYPE_CHECKING, Any
from uuid import uuid4

from store_manager.dao import conditional
from store_manager.dao import scans as scanned_rows
from store_manager.database.statements import Statement
from store_manager.errors import OutcomeUnknown
from store_manager.schema.errors import TRANSIENT_ERRORS, MigrationFailed, MigrationInvalid
from store_manager.schema.runner import BackfillProgress
from store_manager.utils.token_ring import FIRST_TOKEN, RING_SIZE

if TYPE_CHECKING:
    from collections.abc import Callable, Iterator, Mapping, Sequence

    from store_manager.database.connections import Database
    from store_manager.database.statements import Rows
    from store_manager.schema.own_tables import Checkpoints
    from store_manager.schema.runner import StepRunner

PAGE_ROWS = 500
MAX_BATCH_ROWS = 60

PARTS = 1024
"""Into how many equal parts the ring is split."""

SMALL_TABLE_PARTS = 16
SMALL_TABLE_ROWS = 10 * PAGE_ROWS
"""A table with fewer rows is split into fewer parts: more checkpoints would take longer than its rows."""

WRITERS = 4
REPORT_EVERY_S = 1.0

type Row = dict[str, Any]


@dataclass(frozen=True)
class Put:
    """A plain row to write with the time of its source; made by `put`."""

    table: str
    values: Mapping[str, Any]
    written_at: int


@dataclass(frozen=True)
class Change:
    """A change of a row that only conditional writes change; made by `change`."""

    table: str
    key: Mapping[str, Any]
    values: Mapping[str, Any]
    version: int


@dataclass(frozen=True)
class Create:
    """A row to create unless it exists, in a table that only conditional writes change; made by `create`."""

    table: str
    values: Mapping[str, Any]


type Write = Put | Change | Create
type Decide = "Callable[[Row], Write | Iterable[Write] | None]"


def put(table: str, values: Mapping[str, Any], *, written_at: int | None) -> Put:
    """Write a row of a table that no conditional write changes; a value that is None is left out.

    `written_at` is the WRITETIME of the source. So a newer row, which a service wrote meanwhile, stays.
    """
    if written_at is None:
        raise MigrationInvalid(
            f"A row for {table} has no time: select the WRITETIME of a column that is set in its source, and skip "
            "rows without one"
        )
    return Put(table, values, written_at)


def change(table: str, key: Mapping[str, Any], values: Mapping[str, Any], *, version: int) -> Change:
    """Change a row that only conditional writes change, if it still has the `version` that was read.

    Its table has the columns `version` and `change_id`, as the store's tables have. If the row has changed meanwhile,
    its source is read again and given to the function again.
    """
    return Change(table, key, values, version)


def create(table: str, values: Mapping[str, Any]) -> Create:
    """Create a row of a table that only conditional writes change; a row that exists stays as it is."""
    return Create(table, values)


VALUE = r"%\((\w+)\)s"
"""Where a statement has a value, by its name."""


def execute(
    database: Database,
    cql: str,
    values: Mapping[str, Any],
    *,
    level: int | None = None,
    fetch_size: int | None = None,
) -> Rows:
    """Send a statement whose values are written as `%(name)s`. Raises as the session does."""
    names = re.findall(VALUE, cql)
    statement = Statement(re.sub(VALUE, "?", cql))  # Cassandra's own named markers can't be reserved words or capitals
    return database.session.execute(statement, [values[name] for name in names], level=level, fetch_size=fetch_size)


def execute_until_response(database: Database, cql: str, values: Mapping[str, Any], **options: Any) -> Rows:
    """Send an idempotent statement until it gets a response, for half a minute or until the deadline."""
    return conditional.retry_until_response(partial(execute, database, cql, values, **options), TRANSIENT_ERRORS)


@dataclass
class Backfill:
    """One back-fill: `columns` are selected in addition to the table's key, `decide` returns what to write for a row.

    `parts` is the number of parts into which the ring is split; 0: as many as suit the size of the table.
    """

    runner: StepRunner
    checkpoints: Checkpoints
    name: str
    table: str
    columns: Sequence[str]
    decide: Decide
    parts: int = 0
    _key: list[str] = field(init=False)
    _partition_key: list[str] = field(init=False)

    def __post_init__(self) -> None:
        """Look up the table's key."""
        self._database = self.runner.database
        self._keyspace = self.runner.settings.cassandra_keyspace
        metadata = self._database.cluster.metadata.keyspaces[self._keyspace].tables.get(self.table)
        if metadata is None:
            raise MigrationInvalid(f"Keyspace {self._keyspace} has no table {self.table} to back-fill from")
        self._key = [column.name for column in metadata.primary_key]
        self._partition_key = [column.name for column in metadata.partition_key]
        named = [name for name in self.columns if name not in self._key]
        self._selected = ", ".join([*self._key, *named])

    def run(self) -> int:
        """Process every part that has no checkpoint; return how many rows were read, earlier runs included."""
        self.parts = self.parts or self._choose_parts()
        done = self.checkpoints.find_parts(self.name, self.parts)
        meter = _Meter(rows=sum(done.values()), done=len(done))
        self._report(meter)
        with ThreadPoolExecutor(WRITERS, thread_name_prefix="backfill") as pool:
            for part in range(self.parts):
                if part not in done:
                    rows = self._process_part(part, pool, meter)
                    self.checkpoints.add(self.name, part, self.parts, rows)
                    meter.done += 1
        self._report(meter)
        return meter.rows

    def _choose_parts(self) -> int:
        """Return the number of parts that suits the size of the table.

        Consistency: the read level. Idempotent. Partitions: the first ones of the ring, up to `SMALL_TABLE_ROWS`.
        """
        keys = f"SELECT {', '.join(self._key)} FROM {self._keyspace}.{self.table} LIMIT {SMALL_TABLE_ROWS}"  # noqa: S608
        rows = sum(map(len, self._read_pages(keys)))
        return SMALL_TABLE_PARTS if rows < SMALL_TABLE_ROWS else PARTS

    def _process_part(self, part: int, pool: ThreadPoolExecutor, meter: _Meter) -> int:
        rows = 0
        for page in self._read_part(part):
            self.runner.lease.require()
            for _ in pool.map(self._process_row, page):
                pass
            rows += len(page)
            meter.count(len(page), self.runner.options.rows_per_s)
            if meter.is_report_due():
                self._report(meter)
        return rows

    def _read_part(self, part: int) -> Iterator[list[Row]]:
        """Yield the pages of a part.

        Consistency: the read level. Idempotent. Partitions: those of one part of the ring.
        """
        first, last = (FIRST_TOKEN + RING_SIZE * edge // self.parts for edge in (part, part + 1))
        token = f"token({', '.join(self._partition_key)})"
        cql = (
            f"SELECT {self._selected} FROM {self._keyspace}.{self.table} "  # noqa: S608 - the migration's own names
            f"WHERE {token} >= %(first)s AND {token} <= %(last)s"
        )
        yield from self._read_pages(cql, {"first": first, "last": last - 1})

    def _read_pages(self, cql: str, values: dict[str, Any] | None = None) -> Iterator[list[Row]]:
        size = scanned_rows.limit_page(self.table, PAGE_ROWS)
        page: Rows | None = execute_until_response(self._database, cql, values or {}, fetch_size=size)
        while page is not None:
            yield page.current_rows
            page = conditional.retry_until_response(page.read_next, TRANSIENT_ERRORS)

    def _process_row(self, row: Row) -> None:
        """Write what the function returns for a row; if a row has changed meanwhile, ask the function again."""
        current: Row | None = row
        for pause_s in conditional.attempts(pause=False):
            if current is None or self._write_all(self._decide(current)):
                return
            time.sleep(pause_s)
            current = self._read_again(row)
        key = ", ".join(f"{name} {row[name]}" for name in self._key)
        raise MigrationFailed(f"A row of {self.table} kept changing ({key}): run the sync again")

    def _decide(self, row: Row) -> list[Write]:
        decided = self.decide(row)
        if decided is None:
            return []
        return list(decided) if isinstance(decided, Iterable) else [decided]

    def _write_all(self, writes: list[Write]) -> bool:
        """Write each; return False if a row has changed since it was read."""
        self._put([write for write in writes if isinstance(write, Put)])
        for write in writes:
            if isinstance(write, Create):
                self._create(write)
        written = [self._change(write) for write in writes if isinstance(write, Change)]
        return all(written)

    def _read_again(self, row: Row) -> Row | None:
        """Return a row as it is now, None if it is gone.

        Consistency: SERIAL. Idempotent. Partition: that of the row.
        """
        cql = f"SELECT {self._selected} FROM {self._keyspace}.{self.table} WHERE {_pairs(self._key, ' AND ')}"  # noqa: S608
        key = {name: row[name] for name in self._key}
        return execute_until_response(self._database, cql, key, level=conditional.SERIAL).one()

    def _put(self, writes: list[Put]) -> None:
        """Write plain rows in batches, each with the time of its source.

        Consistency: the write level. Idempotent. Partitions: those of the rows.
        """
        parts = []
        for write in writes:
            values = {name: value for name, value in write.values.items() if value is not None}
            markers = ", ".join("?" for _ in values)
            cql = (
                f"INSERT INTO {self._keyspace}.{write.table} ({', '.join(values)}) VALUES ({markers}) "  # noqa: S608
                "USING TIMESTAMP ?"
            )
            parts.append((Statement(cql), [*values.values(), write.written_at]))
        for start in range(0, len(parts), MAX_BATCH_ROWS):
            send = partial(self._database.session.execute_batch, parts[start : start + MAX_BATCH_ROWS])
            conditional.retry_until_response(send, TRANSIENT_ERRORS)

    def _create(self, write: Create) -> None:
        """Create a row unless it exists.

        Consistency: LWT. Safe to send again: a row that exists stays. Partition: that of the row.
        """
        markers = ", ".join(f"%({name})s" for name in write.values)
        cql = f"INSERT INTO {self._keyspace}.{write.table} ({', '.join(write.values)}) VALUES ({markers}) IF NOT EXISTS"  # noqa: S608
        execute_until_response(self._database, cql, write.values)

    def _change(self, write: Change) -> bool:
        """Change a row if it has the version that was read; return whether it had.

        Consistency: LWT on the version, which grows. Safe to send again. Partition: that of the row.
        """
        change_id = uuid4()
        assigned = {**write.values, "version": write.version + 1, "change_id": change_id}
        cql = (
            f"UPDATE {self._keyspace}.{write.table} SET {_pairs(assigned, ', ', 'new_')} "  # noqa: S608
            f"WHERE {_pairs(write.key, ' AND ')} IF version = %(read_version)s"
        )
        values = {f"new_{name}": value for name, value in assigned.items()}
        values |= {**write.key, "read_version": write.version}
        try:
            return conditional.apply(
                lambda: execute(self._database, cql, values).was_applied, partial(self._has_landed, write, change_id)
            )
        except TRANSIENT_ERRORS:
            return False  # the row is read again, which shows whether this applied

    def _has_landed(self, write: Change, change_id: object) -> bool:
        """Tell whether the row has this change.

        Consistency: SERIAL. Idempotent. Partition: that of the row.
        """
        cql = f"SELECT change_id FROM {self._keyspace}.{write.table} WHERE {_pairs(write.key, ' AND ')}"  # noqa: S608
        row = execute(self._database, cql, dict(write.key), level=conditional.SERIAL).one()
        if row is None or row["change_id"] != change_id:
            raise OutcomeUnknown("The row has been changed again since")
        return True

    def _report(self, meter: _Meter) -> None:
        migration = self.checkpoints.migration
        self.runner.on_progress(
            BackfillProgress(migration, self.name, meter.done, self.parts, meter.rows, meter.rows_per_s)
        )


def _pairs(names: Iterable[str], joint: str, prefix: str = "") -> str:
    """Return `"name" = %(name)s` for each name, joined."""
    return joint.join(f'"{name}" = %({prefix}{name})s' for name in names)


@dataclass
class _Meter:
    """Counts parts and rows, and limits the speed."""

    rows: int
    done: int
    _rows_of_this_run: int = 0
    _began_s: float = field(default_factory=time.monotonic)
    _reported_s: float = 0.0

    @property
    def rows_per_s(self) -> float:
        return self._rows_of_this_run / max(time.monotonic() - self._began_s, 0.001)

    def count(self, rows: int, max_rows_per_s: int) -> None:
        """Count rows, and wait if they came too fast; 0: they can't."""
        self.rows += rows
        self._rows_of_this_run += rows
        if max_rows_per_s:
            ahead_s = self._rows_of_this_run / max_rows_per_s - (time.monotonic() - self._began_s)
            if ahead_s > 0:
                time.sleep(ahead_s)

    def is_report_due(self) -> bool:
        """Tell whether the last report is `REPORT_EVERY_S` ago, and start the time again if so."""
        now_s = time.monotonic()
        if now_s - self._reported_s < REPORT_EVERY_S:
            return False
        self._reported_s = now_s
        return True
