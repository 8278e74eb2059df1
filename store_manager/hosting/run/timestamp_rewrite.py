"""Copies all rows of a node to an empty one, with no write time in the future.

Unlike a backup, the copy needs no Model. So it has every keyspace, table and column, also before an upgrade.
"""

from __future__ import annotations

import hashlib
import json
from functools import cache
from itertools import groupby, islice
from typing import IO, TYPE_CHECKING, Any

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


def save(database: Database, file: IO[str], latest_s: float) -> str:
    """Write the statements that make the copy, one a line. No row was written after `latest_s`.

    Returns a digest of the rows that never expire.
    """
    digest = hashlib.sha256()
    for one in database.raw.execute("DESCRIBE SCHEMA"):
        cql, keyspace = one["create_statement"].rstrip(";"), one["keyspace_name"]
        is_table = one["type"] == "table"
        print(json.dumps([add_table_id(cql, keyspace, one["name"]) if is_table else cql]), file=file)
        if is_table and one["name"] not in (Lease.__table_name__, BackupChain.__table_name__):
            table = database.cluster.metadata.keyspaces[keyspace.strip('"')].tables[one["name"].strip('"')]
            for write in _list_writes(database, table, int(latest_s)):
                print(json.dumps(write), file=file)
                digest.update(b"" if any(write[3:]) else repr(write[:2]).encode())
    return digest.hexdigest()


def _list_writes(database: Database, table: Any, latest_s: int) -> Iterator[list[Any]]:
    """Yield for each row a statement, its values as JSON, and (unless it has counters) its write time and expiry."""
    name = f"{protect_name(table.keyspace_name)}.{protect_name(table.name)}"
    types = {protect_name(one.name): one.cql_type for one in table.columns.values()}
    key = [protect_name(one.name) for one in table.primary_key]
    without_times = {
        "counter",
        "list",
        "set",
        "map",
        *database.cluster.metadata.keyspaces[table.keyspace_name].user_types,
    }
    timed = [one for one in types if one not in key and types[one].partition("<")[0] not in without_times]
    selected = [*(f"toJson({one})" for one in types), *(f"WRITETIME({one}), TTL({one})" for one in timed)]
    size = LARGE_ROWS_PER_PAGE if "blob" in types.values() or "tally" in types else ROWS_PER_PAGE
    default_ttl_s = table.options["default_time_to_live"]
    static, partition = {protect_name(one.name) for one in table.columns.values() if one.is_static}, None
    for row in database.raw.execute(SimpleStatement(f"SELECT {', '.join(selected)} FROM {name}", fetch_size=size)):  # noqa: S608
        cells, now_s = list(row.values()), int(clocks.system_time().timestamp())
        values = {one: text for one, text in zip(types, cells, strict=False) if text not in (None, "null")}
        previous, partition = partition, [values[one] for one in key[: len(table.partition_key)]]
        if partition == previous:  # a list or a counter would get its values twice
            values = {one: text for one, text in values.items() if one not in static}
        if "counter" in types.values():
            added = ", ".join(f"{one} = {one} + {int(values[one])}" for one in values if one not in key)
            where = " AND ".join(f"{one} = fromJson(?)" for one in key)
            yield [f"UPDATE {name} SET {added} WHERE {where}", [values[one] for one in key]]  # noqa: S608
            continue
        times = [cells[at : at + 2] for at in range(len(types), len(cells), 2) if cells[at] is not None]
        # Cassandra does not tell the times of a row that has only a key.
        if not times:  # a directory must last as long as the rows of its day, which may be in the future
            day_s = Date(json.loads(values["day"])).seconds if types.get("day") == "date" and "day" in values else 0
            times = [[latest_s * 1_000_000, default_ttl_s and default_ttl_s + max(latest_s, day_s) - now_s]]
        written_us, ttls = zip(*times, strict=True)
        marks = ", ".join(["fromJson(?)"] * len(values))
        insert = f"INSERT INTO {name} ({', '.join(values)}) VALUES ({marks}) USING TIMESTAMP ? AND TTL ?"  # noqa: S608
        yield [insert, list(values.values()), max(written_us), now_s + max(ttls) if all(ttls) else 0]


def load(database: Database, file: IO[str]) -> None:
    """Run the statements of `save`. Each row keeps the date of its expiry."""
    prepare = cache(database.raw.prepare)

    def bind(cql: str, values: list[Any], *times: int) -> tuple[Any, list[Any]]:
        values = [json.dumps(_EXACT.decode(text)) for text in values]
        if times:
            (written_us, expires_s), now_s = times, int(clocks.system_time().timestamp())
            ttl_s = expires_s and max(min(min(expires_s, LAST_EXPIRY_S) - now_s, MAX_TTL_S), 1)
            values = [*values, min(written_us, (now_s - 3600) * 1_000_000), ttl_s]
        return prepare(cql), values

    for is_row, lines in groupby(map(json.loads, file), key=lambda line: len(line) > 1):
        if not is_row:
            for (cql,) in lines:
                database.raw.execute(cql)
        while is_row and (some := [bind(*line) for line in islice(lines, ROWS_PER_PAGE)]):
            execute_concurrent(database.raw, some, PARALLEL_WRITES)
