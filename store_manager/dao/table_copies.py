"""Reads and writes whole tables for backups. The statements are CQL text: cqlengine has no TTL() and no JSON."""

from __future__ import annotations

from functools import partial
from itertools import groupby
from operator import itemgetter
from typing import TYPE_CHECKING, Any, NamedTuple

import orjson
from cassandra import ConsistencyLevel
from cassandra.cqlengine import columns
from cassandra.cqlengine.connection import get_session
from cassandra.metadata import protect_name
from cassandra.query import SimpleStatement
from cassandra.util import Date

from store_manager import clocks
from store_manager.dao import scans as scanned_rows
from store_manager.dao.conditional import attempts, retry_until_response
from store_manager.database.statements import BatchPart, Statement, run_batch
from store_manager.errors import Contended, DatabaseUnavailable, OutcomeUnknown
from store_manager.models import LargeSalesSum, LocationSum, PromotionList, SalesSum
from store_manager.models.stocks import HEAD, MOVEMENT, NO_OPERATION, OPERATION

if TYPE_CHECKING:
    from collections.abc import Callable, Container, Iterator
    from uuid import UUID

    from store_manager.database.statements import Rows
    from store_manager.models import StoreModel


ROWS_PER_PAGE, LARGE_ROWS_PER_PAGE = 500, 20
SUMS_PER_PAGE = 100
"""Most sums have under 1 kB, and none has over `MAX_SMALL_BYTES`."""

MAX_NARROW_COLUMNS, NARROW_PAGE_FACTOR = 8, 4
"""Tables with few columns, such as indexes, are read in larger pages. So are the stocks, whose rows fill only few."""

UNPAGED = 0
FIRST_TOKEN, LAST_TOKEN = -(2**63), 2**63 - 1

_FIRST_ROWS = "PER PARTITION LIMIT 1"

_WITHOUT_TIMES = (columns.BaseContainerColumn, columns.Counter)
"""Cassandra does not tell the write time and the expiry of these."""

_WITH_LARGE_ROWS = (LargeSalesSum, PromotionList)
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
        self._partition_of = itemgetter(*self._key)
        self._clustering = self._list_names(_is_clustering)
        self.key_names = self._key + self._clustering
        self._static = self._key + self._list_names(lambda column: column.static)
        with_times = self._list_names(_has_times)
        self._with_times = with_times
        self._write_times = slice(len(self.columns), len(self.columns) + len(with_times))
        self._ttls = slice(self._write_times.stop, None)

        self._name = model.__table_name__
        self._table = model.table_name()
        self._is_owned = is_owned
        self._has_capitals = not all(map(str.islower, self.columns))
        has_blobs = any(isinstance(self.columns[name], columns.Blob) for name in with_times)
        self._has_large_rows = has_blobs or issubclass(model, _WITH_LARGE_ROWS)
        self._has_sums = issubclass(model, (LocationSum, SalesSum))
        self._default_ttl_s = int(model.__options__.get("default_time_to_live", 0))

        self._scan = self._make_scan()
        self._find = self._make_find()
        self._insert = Statement(f"INSERT INTO {self._table} JSON ? DEFAULT UNSET USING TIMESTAMP ? AND TTL ?")
        self._insert_static = self._make_static_insert()

    def _list_names(self, is_wanted: Callable[[columns.Column], bool]) -> list[str]:
        return [name for name, column in self.columns.items() if is_wanted(column)]

    def _make_scan(self) -> Statement:
        """Return the query for all columns, then for the write times of those that have one, then for their TTLs."""
        selected = [protect_name(name) for name in self.columns]
        for function in ("WRITETIME", "TTL"):
            selected += [f"{function}({protect_name(name)})" for name in self._with_times]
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
        return self._scan_by(self._scan, ())

    def _scan_by(self, scan: Statement, values: tuple[Any, ...]) -> Iterator[tuple[tuple[Any, ...], list[RowCopy]]]:
        page: Rows | None = _read(scan, values, scanned_rows.limit_page(self._name, self._choose_page_size()))
        read_whole = None
        while page is not None:
            for _, group in groupby(page.current_rows, self._partition_of):
                rows = list(group)
                key = self._key_of(rows[0])
                if key == read_whole:
                    continue
                if self._is_owned and page.paging_state and rows[-1] is page.current_rows[-1]:
                    read_whole = key  # the next page could show a later version of this partition
                    yield key, self.find(key)
                else:
                    yield key, list(map(self._copy, rows))
            page = retry_until_response(page.read_next)

    def _choose_page_size(self) -> int:
        if self._has_large_rows:
            return LARGE_ROWS_PER_PAGE
        if self._has_sums:
            return SUMS_PER_PAGE
        is_narrow = len(self.columns) <= MAX_NARROW_COLUMNS or self._name in ("stocks", "stock_ledger")
        return ROWS_PER_PAGE * NARROW_PAGE_FACTOR if is_narrow else ROWS_PER_PAGE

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
        return self._read_pages(_FIRST_ROWS, (), ROWS_PER_PAGE)

    def _read_pages(self, clause: str, values: tuple[Any, ...], size: int) -> Iterator[RowCopy]:
        return map(self._copy, _read_all(Statement(f"{self._scan.cql} {clause}"), values, size))

    def drop_repeats(self, rows: list[RowCopy]) -> list[RowCopy]:
        """Return the rows of a partition, of which only the first one keeps the static values."""
        static = self._static[len(self._key) :]
        if not static:
            return rows
        own = self.columns.keys() - static
        return rows[:1] + [
            RowCopy({name: value for name, value in values.items() if name in own}, written_us, expires_s)
            for values, written_us, expires_s in rows[1:]
        ]

    def split_partitions(self, rows: list[Any]) -> Iterator[list[Any]]:
        """Yield the rows of a backup's line by partition. In an increment, a line may have several."""
        return (list(some) for _, some in groupby(rows, lambda row: self._partition_of(row[0])))

    def make_insert(self, values: dict[str, Any], written_us: int, ttl_s: int) -> tuple[BatchPart, int]:
        """Return the insert of a row, for `write`, and about its bytes. The values are in the form of JSON."""
        if self._clustering and self._clustering[0] not in values:  # a partition that has only static values
            texts = [orjson.dumps(values.get(name)).decode() for name in self._static]
            return (self._insert_static, [*texts, written_us, ttl_s]), sum(map(len, texts))
        if self._has_capitals:  # without quotes, Cassandra would change a name to lower case
            values = {f'"{name}"': value for name, value in values.items()}
        encoded = orjson.dumps(values)
        return (self._insert, [encoded.decode(), written_us, ttl_s]), len(encoded)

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
        cells = tuple(row.values())
        values = {name: cell for name, cell in zip(self.columns, cells) if cell is not None}  # noqa: B905 - times follow
        written = [cell for cell in cells[self._write_times] if cell is not None]
        if not written:
            return self._copy_key(values)
        ttls = cells[self._ttls]
        if any(ttls) and sum(map(bool, ttls)) == len(written):
            return RowCopy(values, max(written), _read_clock_s() + max(filter(None, ttls)))
        return RowCopy(values, max(written), None)

    def _copy_key(self, values: dict[str, Any]) -> RowCopy:
        """Return a row that has only a key. Cassandra does not tell its times."""
        now_s = lasts_from_s = _read_clock_s()
        if isinstance(day := values.get("day"), Date):
            lasts_from_s = max(now_s, day.seconds)  # a directory must last until its day, if a wrong clock wrote it
        return RowCopy(values, now_s * 1_000_000, lasts_from_s + self._default_ttl_s if self._default_ttl_s else None)


class StockCopier(TableCopier):
    """Reads the stocks in ranges, because Cassandra refuses a read that meets too many deleted rows.

    Each sale leaves one in its stock for ten days. A stock has at most as many as its `drained` says.
    """

    def scan(self) -> Iterator[tuple[tuple[Any, ...], list[RowCopy]]]:
        """Yield the key and the rows of each stock.

        Consistency: LOCAL_QUORUM. Idempotent. Partitions: all of the table, first their heads.
        """
        heads = Statement(f"SELECT token(product_id) AS place, product_id, drained FROM {self._table} {_FIRST_ROWS}")
        between = Statement(f"{self._scan.cql} WHERE token(product_id) > ? AND token(product_id) <= ?")
        done, deleted = FIRST_TOKEN, 0
        for head in _read_all(heads, (), ROWS_PER_PAGE):
            deleted += head["drained"] or 0
            if deleted >= scanned_rows.MAX_DELETED_PER_SLICE:
                yield from self._scan_by(between, (done, head["place"] - 1))
                yield (head["product_id"],), self.find((head["product_id"],))
                done, deleted = head["place"], 0
        yield from self._scan_by(between, (done, LAST_TOKEN))

    def find(self, key: tuple[Any, ...]) -> list[RowCopy]:
        """Return the rows of a stock, all of the same version.

        Consistency: LOCAL_QUORUM. Idempotent. Partition: `key`, in slices if many operations were deleted from it.
        """
        head = next(self.read((*key, HEAD)), None)
        slices = (head.values.get("drained", 0) if head else 0) // scanned_rows.MAX_DELETED_PER_SLICE + 1
        return super().find(key) if slices == 1 else self._find_by_names(key, slices)

    def _find_by_names(self, key: tuple[Any, ...], slices: int) -> list[RowCopy]:
        """Read the head and the operations at once by their keys, which meets no deleted row.

        The slices tell the older keys, and the movements tell the newer ones. A movement never changes.
        """
        by_names = Statement(f"{self._find.cql} AND (kind, sequence, operation_id) IN ?")
        movements = list(self.read((*key, MOVEMENT)))  # newest first
        operation_ids = set(self._list_operation_ids(key, slices))
        for _ in attempts():
            known = movements[0].values["sequence"] if movements else 0
            movements[:0] = self.read((*key, MOVEMENT), start=known + 1)
            operation_ids.update(row.values["operation_id"] for row in movements)
            names = [(HEAD, 0, NO_OPERATION), *((OPERATION, 0, one) for one in operation_ids)]
            head, *operations = map(self._copy, _read(by_names, (*key, names), UNPAGED))
            drained = head.values["drained"]
            present = [row for row in movements if row.values["sequence"] > drained]
            if head.values["version"] == (present[0].values["sequence"] if present else drained):
                return [head, *operations, *present]
        raise Contended(f"The stock {key[0]} kept changing while it was copied. Try again")

    def _list_operation_ids(self, key: tuple[Any, ...], slices: int) -> Iterator[UUID]:
        in_slice = Statement(
            f"SELECT operation_id FROM {self._table} WHERE product_id = ? AND kind = {OPERATION} AND sequence = 0 "
            "AND operation_id > ? AND operation_id <= ?"
        )
        for bounds in scanned_rows.list_slices(slices):
            yield from (row["operation_id"] for row in _read_all(in_slice, (*key, *bounds), ROWS_PER_PAGE))


class StocktakeCopier(TableCopier):
    """Reads the static columns of a stocktake once. Cassandra would repeat them for each of up to 100,000 counts."""

    def __init__(self, model: type[StoreModel], names: Container[str], *, is_owned: bool) -> None:
        super().__init__(model, names, is_owned=is_owned)
        own = {name for name, column in self.columns.items() if not column.static}
        self._rows = TableCopier(model, own | {"version"}, is_owned=is_owned)

    def scan(self) -> Iterator[tuple[tuple[Any, ...], list[RowCopy]]]:
        """Yield the key and the rows of each stocktake.

        Consistency: LOCAL_QUORUM. Idempotent. Partitions: all of the table, first their heads.
        """
        for head in self._rows.scan_first_rows():
            key = self._key_of(head.values)
            yield key, self.find(key)

    def find(self, key: tuple[Any, ...]) -> list[RowCopy]:
        """Return the rows of a stocktake, all of the same version. Only the first has all static values.

        Consistency: LOCAL_QUORUM. Idempotent. Partition: `key`.
        """
        for _ in attempts():
            head = next(self.read(key, size=1), None)
            rows = self._rows.find(key)
            if head is None or not rows:
                return []
            if head.values.get("version") == rows[0].values.get("version"):
                return [head, *rows[1:]]
        raise Contended(f"The stocktake {key[0]} kept changing while it was copied. Try again")


def _read_clock_s() -> int:
    return int(clocks.system_time().timestamp())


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


def _read_all(statement: Statement, values: tuple[Any, ...], size: int) -> Iterator[dict[str, Any]]:
    page: Rows | None = _read(statement, values, size)
    while page is not None:
        yield from page.current_rows
        page = retry_until_response(page.read_next)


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
