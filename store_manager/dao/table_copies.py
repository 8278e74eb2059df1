"""Reads and writes whole tables for backups. The statements are CQL text: cqlengine has no TTL() and no JSON."""

from __future__ import annotations

from functools import partial
from itertools import groupby
from typing import TYPE_CHECKING, Any, NamedTuple

import orjson
from cassandra import ConsistencyLevel
from cassandra.cqlengine import columns
from cassandra.cqlengine.connection import get_session
from cassandra.metadata import protect_name
from cassandra.query import SimpleStatement
from cassandra.util import Date

from store_manager import clocks
from store_manager.dao.conditional import retry_until_response
from store_manager.dao.scans import limit_page
from store_manager.database.statements import BatchPart, Statement, run_batch
from store_manager.errors import DatabaseUnavailable, OutcomeUnknown
from store_manager.models import LargeSalesSum, LocationSum, PromotionList, SalesSum

if TYPE_CHECKING:
    from collections.abc import Callable, Container, Iterator

    from store_manager.database.statements import Rows
    from store_manager.models import StoreModel


ROWS_PER_PAGE, LARGE_ROWS_PER_PAGE = 500, 20
UNPAGED = 0

_WITHOUT_TIMES = (columns.BaseContainerColumn, columns.Counter)
"""Cassandra does not tell the write time and the expiry of these."""

_WITH_LARGE_ROWS = (LocationSum, SalesSum, LargeSalesSum, PromotionList)
"""These are read in small pages, as are the tables with a blob."""


class RowCopy(NamedTuple):
    """The columns of a row that are not null, its latest write time, and its expiry. Times count from 1970."""

    values: dict[str, Any]
    written_us: int
    expires_s: int | None

    def read_as[RowT: StoreModel](self, model: type[RowT]) -> RowT:
        """Return the row as an instance of its Model, as a query would."""
        return model.from_row(dict.fromkeys(model.columns_except()) | self.values)


class TableCopier:
    """The statements for the named columns of a Model. `is_owned` says that LWT writes its table."""

    def __init__(self, model: type[StoreModel], names: Container[str], *, is_owned: bool) -> None:
        declared = map(model.column, model.columns_except())
        self.columns: dict[str, columns.Column] = {
            column.db_field_name: column for column in declared if column.db_field_name in names
        }
        self.with_user_types = set(self._list_names(_has_user_type))
        self.counters = set(self._list_names(lambda column: isinstance(column, columns.Counter)))
        self._key = self._list_names(lambda column: column.partition_key)
        self._clustering = self._list_names(_is_clustering)
        self.key_names = self._key + self._clustering
        self._static = self._key + self._list_names(lambda column: column.static)
        with_times = self._list_names(_has_times)
        self._times = {name: (f"written_{index}", f"ttl_{index}") for index, name in enumerate(with_times)}
        """By column: the names under which a scan returns its write time and its TTL."""

        self._name = model.__table_name__
        self._table = model.table_name()
        self._is_owned = is_owned
        self._has_capitals = not all(map(str.islower, self.columns))
        has_blobs = any(isinstance(self.columns[name], columns.Blob) for name in with_times)
        self._has_large_rows = has_blobs or issubclass(model, _WITH_LARGE_ROWS)
        self._default_ttl_s = int(model.__options__.get("default_time_to_live", 0))

        self._scan = self._make_scan()
        self._find = self._make_find()
        self._insert = Statement(f"INSERT INTO {self._table} JSON ? DEFAULT UNSET USING TIMESTAMP ? AND TTL ?")
        self._insert_static = self._make_static_insert()

    def _list_names(self, is_wanted: Callable[[columns.Column], bool]) -> list[str]:
        return [name for name, column in self.columns.items() if is_wanted(column)]

    def _make_scan(self) -> Statement:
        """Return the query for all columns, and then for the write time and TTL of each that has them."""
        selected = [protect_name(name) for name in self.columns]
        for name, (written, ttl) in self._times.items():
            selected.append(f"WRITETIME({protect_name(name)}) AS {written}, TTL({protect_name(name)}) AS {ttl}")
        return Statement(f"SELECT {', '.join(selected)} FROM {self._table}")

    def _make_find(self) -> Statement:
        """Return the scan of one partition."""
        where = " AND ".join(f"{protect_name(name)} = ?" for name in self._key)
        return Statement(f"{self._scan.cql} WHERE {where}")

    def _make_static_insert(self) -> Statement:
        """Return the insert of a partition's key and static columns, each as JSON."""
        names = ", ".join(map(protect_name, self._static))
        marks = ", ".join(["fromJson(?)"] * len(self._static))
        return Statement(f"INSERT INTO {self._table} ({names}) VALUES ({marks}) USING TIMESTAMP ? AND TTL ?")

    def scan(self) -> Iterator[tuple[tuple[Any, ...], list[RowCopy]]]:
        """Yield the key and the rows of each partition. Only a partition that LWT does not own may come in parts.

        Consistency: LOCAL_QUORUM. Idempotent. Partitions: all of the table.
        """
        size = LARGE_ROWS_PER_PAGE if self._has_large_rows else ROWS_PER_PAGE
        page: Rows | None = _read(self._scan, (), limit_page(self._name, size))
        read_whole = None
        while page is not None:
            for key, rows in groupby(page.current_rows, self._key_of):
                if key == read_whole:
                    continue
                if self._is_owned and page.paging_state and key == self._key_of(page.current_rows[-1]):
                    read_whole = key  # the next page could show a later version of this partition
                    yield key, self.find(key)
                else:
                    yield key, [self._copy(row) for row in rows]
            page = retry_until_response(page.read_next)

    def find(self, key: tuple[Any, ...]) -> list[RowCopy]:
        """Return a partition by one read, so that all rows are of the same version.

        Consistency: LOCAL_QUORUM. Idempotent. Partition: `key`.
        """
        return [self._copy(row) for row in _read(self._find, key, UNPAGED)]

    def read(self, key: tuple[Any, ...], *, start: object = None, size: int = ROWS_PER_PAGE) -> Iterator[RowCopy]:
        """Yield the rows whose primary key begins with `key`; with `start`, those whose next column is at least that.

        Consistency: LOCAL_QUORUM. Idempotent. Partition: that of `key`.
        """
        names = [protect_name(name) for name in self.key_names]
        where, values = [f"{name} = ?" for name in names[: len(key)]], key
        if start is not None:
            where, values = [*where, f"{names[len(key)]} >= ?"], (*key, start)
        return self._read_pages(f"WHERE {' AND '.join(where)}", values, size)

    def scan_first_rows(self) -> Iterator[RowCopy]:
        """Yield the first row of each partition.

        Consistency: LOCAL_QUORUM. Idempotent. Partitions: all of the table.
        """
        return self._read_pages("PER PARTITION LIMIT 1", (), ROWS_PER_PAGE)

    def _read_pages(self, clause: str, values: tuple[Any, ...], size: int) -> Iterator[RowCopy]:
        page: Rows | None = _read(Statement(f"{self._scan.cql} {clause}"), values, size)
        while page is not None:
            yield from map(self._copy, page.current_rows)
            page = retry_until_response(page.read_next)

    def make_insert(self, values: dict[str, Any], written_us: int, ttl_s: int) -> BatchPart:
        """Return the insert of a row, for `write`. The values are in the form of JSON."""
        if self._clustering and self._clustering[0] not in values:  # a partition that has only static values
            texts = [orjson.dumps(values.get(name)).decode() for name in self._static]
            return self._insert_static, [*texts, written_us, ttl_s]
        if self._has_capitals:  # without quotes, Cassandra would change a name to lower case
            values = {f'"{name}"': value for name, value in values.items()}
        return self._insert, [orjson.dumps(values).decode(), written_us, ttl_s]

    def add_counts(self, values: dict[str, Any]) -> None:
        """Add a row's numbers to its counters, which can't be set. The values are in the form of JSON.

        Consistency: the write level. Not idempotent, so it raises `OutcomeUnknown`. Partition: that of the row.
        """
        session, quoted = get_session(), {name: protect_name(name) for name in values}
        added = [f"{quoted[name]} = {quoted[name]} + {int(values[name])}" for name in values if name in self.counters]
        key = {name: orjson.dumps(value).decode() for name, value in values.items() if name not in self.counters}
        where = " AND ".join(f"{quoted[name]} = fromJson(%({name})s)" for name in key)
        update = f"UPDATE {self._table.format(keyspace=session.keyspace)} SET {', '.join(added)} WHERE {where}"
        if added:
            retry_until_response(partial(session.execute, SimpleStatement(update), key), (DatabaseUnavailable,))

    def _key_of(self, row: dict[str, Any]) -> tuple[Any, ...]:
        return tuple(map(row.get, self._key))

    def _copy(self, row: dict[str, Any]) -> RowCopy:
        values = {name: row[name] for name in self.columns if row[name] is not None}
        times = [self._times[name] for name in values if name in self._times]
        now_s = int(clocks.system_time().timestamp())
        # Cassandra does not tell the times of a row that has only a key.
        written_us = max((row[written] for written, _ in times), default=now_s * 1_000_000)
        ttls = [row[ttl] for _, ttl in times] or [self._default_ttl_s]
        if not times and isinstance(day := values.get("day"), Date):
            now_s = max(now_s, day.seconds)  # a directory must last until its day, if a wrong clock has written it
        return RowCopy(values, written_us, now_s + max(ttls) if all(ttls) else None)


def _is_clustering(column: columns.Column) -> bool:
    return bool(column.primary_key and not column.partition_key)


def _has_times(column: columns.Column) -> bool:
    return not column.primary_key and not isinstance(column, _WITHOUT_TIMES)


def _has_user_type(column: columns.Column) -> bool:
    return isinstance(column, columns.UserDefinedType) or any(map(_has_user_type, column.sub_types))


def _read(statement: Statement, values: tuple[Any, ...], size: int) -> Rows:
    send = partial(get_session().execute, statement, values, level=ConsistencyLevel.LOCAL_QUORUM, fetch_size=size)
    page: Rows = retry_until_response(send)
    return page


def has_rows(table: str) -> bool:
    """Tell whether a table of the keyspace has a row.

    Consistency: LOCAL_QUORUM. Idempotent. Partitions: up to the first row.
    """
    first = Statement(f"SELECT * FROM {{keyspace}}.{protect_name(table)} LIMIT 1")
    return any(_read(first, (), 1))


def write(parts: list[BatchPart]) -> None:
    """Insert rows. They carry their write times, so a late copy of the batch overwrites nothing newer.

    Consistency: the write level. Idempotent. Partitions: those of the rows.
    """
    retry_until_response(partial(run_batch, parts), (DatabaseUnavailable, OutcomeUnknown))
