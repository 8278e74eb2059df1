"""A table of Cassandra in memory, with its order of rows, static columns, write times and times to live.

Values have the types that the driver returns. Times are microseconds of the store's clock. A row expires as a whole,
by the time to live of its last write.
"""

from __future__ import annotations

from bisect import bisect_left, bisect_right, insort
from itertools import product
from operator import itemgetter
from typing import TYPE_CHECKING, Any, NamedTuple

if TYPE_CHECKING:
    from collections.abc import Callable, Iterator, Sequence

type Key = tuple[Any, ...]
type Cell = str | tuple[str, Any]
"""A column, or one key of a map."""

_INVERTED = bytes(range(255, -1, -1))
_EXISTENCE = ""
"""The cell by which an INSERT makes a row exist without values."""


class WriteTime(NamedTuple):
    """When a write happens, the `USING TIMESTAMP` of its statement if any, and when its row expires if ever."""

    now: int
    named: int | None
    expires: int | None


class Bound(NamedTuple):
    """A restriction of a clustering column by `<`, `<=`, `>` or `>=`."""

    operator: str
    value: Any


class Row:
    """The values of a row. `written` is the time of the cells whose writes have named none."""

    __slots__ = ("expires", "named_times", "values", "written")

    def __init__(self) -> None:
        self.values: dict[str, Any] = {}
        self.named_times: dict[Cell, int] = {}
        self.written = 0
        self.expires: int | None = None

    def write(self, cells: dict[Cell, Any], time: WriteTime) -> None:
        """Set the cells that have no later write."""
        self.expires = time.expires
        if time.named is None:
            self.written = time.now
        for cell, value in cells.items():
            if time.named is None:
                self.named_times.pop(cell, None)
            elif time.named >= self._time_of(cell):
                self.named_times[cell] = time.named
            else:
                continue
            if isinstance(cell, str):
                self.values[cell] = value
            else:
                entries = {**(self.values.get(cell[0]) or {}), cell[1]: value}
                self.values[cell[0]] = {key: one for key, one in sorted(entries.items()) if one is not None} or None

    def delete(self, at: int) -> None:
        """Remove the cells that have no later write."""
        self.values = {name: value for name, value in self.values.items() if self._time_of(name) > at}

    def exists(self, now: int) -> bool:
        """Tell whether a query finds this row."""
        is_expired = self.expires is not None and self.expires <= now
        return not is_expired and (_EXISTENCE in self.values or any(one is not None for one in self.values.values()))

    def group_by_time(self) -> dict[int, dict[Cell, Any]]:
        """Return the cells that have a value, by their write times."""
        groups: dict[int, dict[Cell, Any]] = {}
        timed_maps = {cell[0] for cell in self.named_times if isinstance(cell, tuple)}
        for name, value in self.values.items():
            if value is None:
                continue
            cells = [((name, key), one) for key, one in value.items()] if name in timed_maps else [(name, value)]
            for cell, one in cells:
                groups.setdefault(self.named_times.get(cell, self.written), {})[cell] = one
        for group in groups.values():
            group.pop(_EXISTENCE, None)
        return groups

    def _time_of(self, cell: Cell) -> int:
        return self.named_times.get(cell, self.written if cell in self.values else 0)


class Partition:
    """Rows by their sort keys, each with its clustering key. `deleted` has the times of deletions by sort key."""

    __slots__ = ("deleted", "order", "rows", "static")

    def __init__(self) -> None:
        self.rows: dict[Key, tuple[Key, Row]] = {}
        self.order: list[Key] = []
        self.deleted: dict[Key, int] = {}
        self.static = Row()


class Table:
    """A table that the driver's metadata describe."""

    def __init__(self, metadata: Any) -> None:
        self.name: str = metadata.name
        self.partition_names: list[str] = [column.name for column in metadata.partition_key]
        self.clustering_names: list[str] = [column.name for column in metadata.clustering_key]
        self.static_names = {name for name, column in metadata.columns.items() if column.is_static}
        self.default_ttl_s: int = metadata.options["default_time_to_live"]
        self.is_descending = [column.is_reversed for column in metadata.clustering_key]
        self.partitions: dict[Key, Partition] = {}
        self._sorters = [_choose_sorter(one.cql_type, is_descending=one.is_reversed) for one in metadata.clustering_key]

    def sort_key_of(self, clustering: Sequence[Any]) -> Key:
        """Return what sorts a clustering key, or its beginning, as Cassandra does."""
        return tuple([sorter(value) for sorter, value in zip(self._sorters, clustering, strict=False)])

    def write(self, key: Key, clustering: Key, cells: dict[Cell, Any], time: WriteTime, *, is_insert: bool) -> None:
        """Write cells of one row, and static ones."""
        partition = self.partitions.get(key) or self.partitions.setdefault(key, Partition())
        sort_key = self.sort_key_of(clustering)
        if time.named is not None and time.named <= max(partition.deleted.get(one, -1) for one in ((), sort_key)):
            return
        if self.static_names:
            static = {
                cell: cells.pop(cell)
                for cell in list(cells)
                if (cell if isinstance(cell, str) else cell[0]) in self.static_names
            }
            partition.static.write(static, time)
        if len(clustering) < len(self.clustering_names):
            return
        if is_insert:
            cells[_EXISTENCE] = True
        found = partition.rows.get(sort_key)
        if found is None:
            insort(partition.order, sort_key)
        if found is None or not found[1].exists(time.now):
            found = partition.rows[sort_key] = (clustering, Row())
        found[1].write(cells, time)

    def delete(self, key: Key, choices: list[list[Any]], bounds: list[Bound], at: int) -> None:
        """Delete the rows that `find` would return."""
        partition = self.partitions.get(key) or self.partitions.setdefault(key, Partition())
        if not choices and not bounds:
            partition.static.delete(at)
        for beginning in () if bounds else map(self.sort_key_of, product(*choices)):
            partition.deleted[beginning] = max(at, partition.deleted.get(beginning, 0))
        for sort_key in self._list_sort_keys(partition, choices, bounds):
            row = partition.rows[sort_key][1]
            row.delete(at)
            if not row.values:
                del partition.rows[sort_key]
                del partition.order[bisect_left(partition.order, sort_key)]

    def find(
        self, key: Key, choices: list[list[Any]], bounds: list[Bound], now: int, *, is_reversed: bool = False
    ) -> Iterator[tuple[Key, dict[str, Any]]]:
        """Yield rows of a partition with their sort keys.

        `choices` has the wanted values of the first clustering columns, and `bounds` restricts the next column.
        """
        partition = self.partitions.get(key)
        if partition is None:
            return
        shared = dict(zip(self.partition_names, key, strict=True)) | partition.static.values
        sort_keys = self._list_sort_keys(partition, choices, bounds)
        has_rows = False
        for sort_key in reversed(sort_keys) if is_reversed else sort_keys:
            clustering, row = partition.rows[sort_key]
            if row.exists(now):
                has_rows = True
                yield sort_key, shared | dict(zip(self.clustering_names, clustering, strict=True)) | row.values
        if not (has_rows or choices or bounds) and partition.static.exists(now):
            yield (), shared

    def find_for_condition(self, key: Key, clustering: Key, now: int) -> tuple[bool, dict[str, Any]]:
        """Return whether a row exists, and its values with the static ones. Without `clustering`, it is the latter."""
        partition = self.partitions.get(key)
        if partition is None:
            return False, {}
        if len(clustering) < len(self.clustering_names):
            return partition.static.exists(now), partition.static.values
        found = partition.rows.get(self.sort_key_of(clustering))
        if found is None or not found[1].exists(now):
            return False, partition.static.values
        return True, partition.static.values | found[1].values

    def list_rows(self, now: int) -> Iterator[tuple[dict[str, Any], Row]]:
        """Yield each row that exists with its key. The static columns of a partition count as a row."""
        for key, partition in self.partitions.items():
            shared = dict(zip(self.partition_names, key, strict=True))
            if partition.static.exists(now):
                yield shared, partition.static
            for clustering, row in partition.rows.values():
                if row.exists(now):
                    yield shared | dict(zip(self.clustering_names, clustering, strict=True)), row

    def _list_sort_keys(self, partition: Partition, choices: list[list[Any]], bounds: list[Bound]) -> list[Key]:
        order, length, found = partition.order, len(choices), []
        beginnings = sorted(set(map(self.sort_key_of, product(*choices))))
        if length == len(self.clustering_names):
            return [one for one in beginnings if one in partition.rows]
        for beginning in beginnings:
            first = bisect_left(order, beginning)
            end = bisect_right(order, beginning, key=itemgetter(slice(length)))
            for operator, value in bounds:
                limit = (*beginning, self._sorters[length](value))
                is_start = operator.startswith(">") != self.is_descending[length]
                locate = bisect_left if operator.endswith("=") == is_start else bisect_right
                place = locate(order, limit, key=itemgetter(slice(length + 1)))
                first, end = (max(first, place), end) if is_start else (first, min(end, place))
            found += order[first:end]
        return found


def _choose_sorter(cql_type: str, *, is_descending: bool) -> Callable[[Any], Any]:
    if cql_type in {"text", "blob"} and is_descending:
        return lambda value: (value.encode() if cql_type == "text" else value).translate(_INVERTED) + b"\xff\xff"
    ascending: Callable[[Any], Any] = {
        "uuid": lambda value: (value.int >> 76 & 0xF) << 128 | value.int,  # its version counts first
        "date": lambda value: value.days_from_epoch,
        "timestamp": lambda value: value - value.min,
    }.get(cql_type, lambda value: value)
    return (lambda value: -ascending(value)) if is_descending else ascending
