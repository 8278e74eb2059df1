"""Copies all rows of a node to an empty one, with no write time in the future.

Unlike a backup, the copy needs no Model. So it has every keyspace, table and column, also before an upgrade.
"""

from __future__ import annotations

import hashlib
import json
from functools import cache
from itertools import groupby, islice
from typing import IO, TYPE_CHECKING, Any, NamedTuple

from cassandra.concurrent import execute_concurrent
from cassandra.metadata import protect_name
from cassandra.query import SimpleStatement
from cassandra.util import Date

from store_manager import clocks
from store_manager.dao.table_copies import LARGE_ROWS_PER_PAGE, ROWS_PER_PAGE
from store_manager.models import BackupChain, Lease
from store_manager.schema.tables import add_table_id

if TYPE_CHECKING:
    from collections.abc import Iterator

    from store_manager.database.connections import Database

MAX_TTL_S = 20 * 365 * 24 * 3600
LAST_EXPIRY_S = 2**31 - 24 * 3600
"""Cassandra 4.1 refuses an expiry after January 2038."""

PARALLEL_WRITES = 32

_EXACT = json.JSONDecoder(parse_float=str)
"""Cassandra would round a decimal that is not in quotes."""

_WITHOUT_ROWS = (Lease.__table_name__, BackupChain.__table_name__)
"""The copy has these tables, but they are empty."""

_TYPES_WITHOUT_TIMES = ("counter", "list", "set", "map")
"""Cassandra tells no write time or TTL for these, nor for a user type that is not frozen."""


class _CellTimes(NamedTuple):
    """When a cell was written, and for how long it still lives. Without a TTL, it never expires."""

    written_us: int
    ttl_s: int | None


def save(database: Database, file: IO[str], latest_s: float) -> str:
    """Write the statements that make the copy, one a line. No row was written after `latest_s`.

    Returns a digest of the rows that never expire. Each line is a JSON list:

    | the line       | has                                                                         |
    |----------------|-----------------------------------------------------------------------------|
    | of the schema  | its statement                                                               |
    | of counters    | a statement, and the key's values as JSON                                   |
    | of another row | a statement, the values as JSON, the write time, and the expiry or else 0   |
    """
    digest = hashlib.sha256()
    for element in database.raw.execute("DESCRIBE SCHEMA"):
        cql = element["create_statement"].rstrip(";")
        keyspace = element["keyspace_name"]
        is_table = element["type"] == "table"
        print(json.dumps([add_table_id(cql, keyspace, element["name"]) if is_table else cql]), file=file)
        if not is_table or element["name"] in _WITHOUT_ROWS:
            continue
        table = database.cluster.metadata.keyspaces[keyspace.strip('"')].tables[element["name"].strip('"')]
        for write in _TableReader(database, table, int(latest_s)).list_writes():
            print(json.dumps(write), file=file)
            statement_and_values, expiry = write[:2], write[3:]
            if not any(expiry):
                digest.update(repr(statement_and_values).encode())
    return digest.hexdigest()


class _TableReader:
    """Turns the rows of one table, which the driver's metadata describe, into writes. All names are quoted for CQL."""

    def __init__(self, database: Database, table: Any, latest_s: int) -> None:
        self._database = database
        self._latest_s = latest_s
        self._name = f"{protect_name(table.keyspace_name)}.{protect_name(table.name)}"
        self._types = {protect_name(column.name): column.cql_type for column in table.columns.values()}
        self._key = [protect_name(column.name) for column in table.primary_key]
        self._partition_key = self._key[: len(table.partition_key)]
        self._static = {protect_name(column.name) for column in table.columns.values() if column.is_static}
        self._user_types = database.cluster.metadata.keyspaces[table.keyspace_name].user_types
        self._default_ttl_s: int = table.options["default_time_to_live"]

    def list_writes(self) -> Iterator[list[Any]]:
        """Yield the line of each row. Only the first row of a partition has its static values."""
        has_counters = "counter" in self._types.values()
        previous_partition = None
        for row in self._database.raw.execute(self._select_all()):
            cells = list(row.values())
            now_s = int(clocks.system_time().timestamp())
            values = self._read_values(cells)
            partition = [values[column] for column in self._partition_key]
            if partition == previous_partition:  # a list or a counter would get its values twice
                values = {column: text for column, text in values.items() if column not in self._static}
            previous_partition = partition
            if has_counters:
                yield self._make_counter_update(values)
            else:
                yield self._make_insert(values, self._read_times(cells), now_s)

    def _select_all(self) -> SimpleStatement:
        """Return the query for every column as JSON, and then for the write time and TTL of each that has them."""
        selected = [f"toJson({column})" for column in self._types]
        selected += [f"WRITETIME({column}), TTL({column})" for column in self._types if self._has_times(column)]
        has_large_rows = "blob" in self._types.values() or "tally" in self._types
        page_size = LARGE_ROWS_PER_PAGE if has_large_rows else ROWS_PER_PAGE
        return SimpleStatement(f"SELECT {', '.join(selected)} FROM {self._name}", fetch_size=page_size)  # noqa: S608

    def _has_times(self, column: str) -> bool:
        outer_type = self._types[column].partition("<")[0]
        return column not in self._key and outer_type not in (*_TYPES_WITHOUT_TIMES, *self._user_types)

    def _read_values(self, cells: list[Any]) -> dict[str, str]:
        """Return the JSON of each column that is not null."""
        return {column: text for column, text in zip(self._types, cells, strict=False) if text not in (None, "null")}

    def _read_times(self, cells: list[Any]) -> list[_CellTimes]:
        """Return the times of the columns that have them and are not null."""
        times = cells[len(self._types) :]
        pairs = zip(times[::2], times[1::2], strict=True)
        return [_CellTimes(written_us, ttl_s) for written_us, ttl_s in pairs if written_us is not None]

    def _make_counter_update(self, values: dict[str, str]) -> list[Any]:
        counters = [column for column in values if column not in self._key]
        added = ", ".join(f"{column} = {column} + {int(values[column])}" for column in counters)
        where = " AND ".join(f"{column} = fromJson(?)" for column in self._key)
        update = f"UPDATE {self._name} SET {added} WHERE {where}"  # noqa: S608
        return [update, [values[column] for column in self._key]]

    def _make_insert(self, values: dict[str, str], times: list[_CellTimes], now_s: int) -> list[Any]:
        """Return the line of a row. It has the latest write time of its cells, and expires with the last of them.

        At the time 1000, cells with TTLs of 50 s and 70 s give the expiry 1070. If one has no TTL, they give 0.
        """
        times = times or [self._assume_times(values, now_s)]
        written_us = max(cell.written_us for cell in times)
        ttls_s = [cell.ttl_s or 0 for cell in times]
        expires_s = now_s + max(ttls_s) if all(ttls_s) else 0
        marks = ", ".join(["fromJson(?)"] * len(values))
        insert = f"INSERT INTO {self._name} ({', '.join(values)}) VALUES ({marks}) USING TIMESTAMP ? AND TTL ?"  # noqa: S608
        return [insert, list(values.values()), written_us, expires_s]

    def _assume_times(self, values: dict[str, str], now_s: int) -> _CellTimes:
        """Return the latest possible times of a row for which Cassandra tells none, such as one with only a key."""
        written_us = self._latest_s * 1_000_000
        if not self._default_ttl_s:
            return _CellTimes(written_us, None)
        # A directory must last as long as the rows of its day, which may be in the future.
        has_day = self._types.get("day") == "date" and "day" in values
        day_s = Date(json.loads(values["day"])).seconds if has_day else 0
        expires_s = max(self._latest_s, day_s) + self._default_ttl_s
        return _CellTimes(written_us, expires_s - now_s)


def load(database: Database, file: IO[str]) -> None:
    """Run the statements of `save`. Each row keeps the date of its expiry."""
    prepare = cache(database.raw.prepare)

    def bind(cql: str, values: list[Any], *times: int) -> tuple[Any, list[Any]]:
        values = [json.dumps(_EXACT.decode(text)) for text in values]
        if times:
            written_us, expires_s = times
            now_s = int(clocks.system_time().timestamp())
            an_hour_ago_us = (now_s - 3600) * 1_000_000
            values = [*values, min(written_us, an_hour_ago_us), _compute_ttl_s(expires_s, now_s)]
        return prepare(cql), values

    for are_rows, lines in groupby(map(json.loads, file), key=lambda line: len(line) > 1):
        if are_rows:
            while writes := [bind(*line) for line in islice(lines, ROWS_PER_PAGE)]:
                execute_concurrent(database.raw, writes, PARALLEL_WRITES)
        else:
            for (cql,) in lines:
                database.raw.execute(cql)


def _compute_ttl_s(expires_s: int, now_s: int) -> int:
    """Return the TTL for an expiry, within Cassandra's limits. Both are 0 for never, so a past expiry gives 1."""
    if not expires_s:
        return 0
    left_s = min(expires_s, LAST_EXPIRY_S) - now_s
    return max(min(left_s, MAX_TTL_S), 1)
