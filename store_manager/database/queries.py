"""cqlengine queries with named placeholders, compiled once and sent as prepared statements.

    _FIND = prepare(Product.objects.filter(product_id=param()))
    _FIND.one(product_id=key)

cqlengine checks the columns and writes the CQL on import. A call only binds its values.
"""

from __future__ import annotations

import re
from typing import TYPE_CHECKING, Any, cast, overload

from cassandra.cqlengine import columns
from cassandra.cqlengine import statements as cql
from cassandra.cqlengine.connection import get_session
from cassandra.cqlengine.query import QueryException
from cassandra.metadata import protect_name
from cassandra.query import UNSET_VALUE

from store_manager.database.querysets import NULL, Param, Write, param, params
from store_manager.database.statements import STATEMENTS, BatchPart, Statement, run_batch

if TYPE_CHECKING:
    from collections.abc import Callable

    from store_manager.database.querysets import StoreQuerySet
    from store_manager.database.statements import Rows

__all__ = ["NULL", "BatchPart", "Query", "param", "params", "prepare", "run_batch"]


_MARKER = re.compile(r"%\((\w+)\)s")
_QUOTED = re.compile(r'"(\w+)"')


class Query[RowT](Statement):
    """A compiled query. Its methods take the placeholders as keywords, and raise as the session does.

    `level` is a consistency level in place of the request's. A write also takes a row, whose columns fill the
    placeholders that no keyword names.
    """

    def __init__(self, model: Any, statement: cql.BaseCQLStatement) -> None:
        statement.table = model.table_name()
        text, context = " ".join(str(statement).split()), statement.get_context()
        super().__init__(_QUOTED.sub(lambda found: protect_name(found[1]), _MARKER.sub("?", text)))
        self.model = model
        # A counter is saved as a difference, so its row has to remember the value that was read.
        self.make: Callable[[dict[str, Any]], RowT] = (
            model._construct_instance if model._has_counter else model.from_row
        )
        self._order: list[str] = []
        # Constants are bound too: the driver finds a replica only by a bound partition key.
        self._constants: dict[str, Any] = {}
        for marker in _MARKER.findall(text):
            value = context.get(marker, Param(marker))
            value = value.value if isinstance(value, cql.InQuoter) else value
            if not isinstance(value, Param):
                self._constants[marker] = value
            elif value.name in ("", "level"):
                raise QueryException(f"A placeholder needs a name other than `level`: {self.cql}")
            self._order.append(value.name if isinstance(value, Param) else marker)
        self.names = frozenset(self._order) - self._constants.keys()
        self._key_positions = [self._order.index(name) for name in model._partition_keys if name in self._order]
        self._is_insert = isinstance(statement, cql.InsertStatement)
        self._validated = [
            (self._order.index(clause.value.name), column)
            for clause in getattr(statement, "assignments", ())
            if isinstance(clause.value, Param) and _has_rules(column := model._get_column_by_db_name(clause.field))
        ]

    def bind(self, row: RowT | None = None, /, **values: Any) -> list[Any]:
        """Return the values in the order of the markers. An INSERT skips a row's nulls, to write no tombstones.

        Raises `TypeError` for a missing or unknown placeholder, and `ValidationError` if a column refuses its value.
        """
        if not self.names.issuperset(values):
            raise TypeError(f"No placeholder is named {', '.join(sorted(values.keys() - self.names))}: {self.cql}")
        if row is not None:
            own = vars(row)
            if self._is_insert:
                own = {
                    name: UNSET_VALUE if value is None or (type(value) is dict and not value) else value
                    for name, value in own.items()
                }
            values = own | values
        values |= self._constants
        try:
            bound = [values[name] for name in self._order]
        except KeyError as missing:
            raise TypeError(f"No value is given for {missing.args[0]}: {self.cql}") from None
        for position, column in self._validated:
            if bound[position] is not UNSET_VALUE:
                bound[position] = column.validate(bound[position])
            elif self._is_insert:
                column.validate(None)
        return bound

    def one(self, *, level: int | None = None, **values: Any) -> RowT | None:
        """Return the first row, or None."""
        rows = get_session().execute(self, self.bind(**values), level=level).current_rows
        return self.make(rows[0]) if rows else None

    def all(self, *, level: int | None = None, **values: Any) -> list[RowT]:
        """Return every row."""
        return [self.make(row) for row in get_session().execute(self, self.bind(**values), level=level)]

    def rows(self, *, level: int | None = None, fetch_size: int | None = None, **values: Any) -> Rows:
        """Return the rows as the driver's dicts, in pages of `fetch_size`."""
        return cast("Rows", get_session().execute(self, self.bind(**values), level=level, fetch_size=fetch_size))

    def run(self, row: RowT | None = None, /, *, level: int | None = None, **values: Any) -> bool:
        """Write, and return whether the write was applied. Only a condition can prevent that."""
        return bool(get_session().execute(self, self.bind(row, **values), level=level).was_applied)

    def part(self, row: RowT | None = None, /, **values: Any) -> BatchPart:
        """Return this write as a part for `run_batch`."""
        return self, self.bind(row, **values)

    def partition_of(self, bound: list[Any]) -> tuple[Any, ...]:
        """Return the partition key among the values of a part."""
        return tuple(map(bound.__getitem__, self._key_positions))


def _has_rules(column: columns.Column) -> bool:
    """Return whether a column checks more than the type of its value, which the driver checks when it binds."""
    has_length = isinstance(column, columns.Text) and (column.min_length or column.max_length is not None)
    return bool(column.required or has_length or type(column).validate.__module__ != columns.__name__)


@overload
def prepare[RowT](query: StoreQuerySet[RowT], *, at_start: bool = True) -> Query[RowT]: ...
@overload
def prepare[RowT](query: Write[RowT], *, at_start: bool = True) -> Query[RowT]: ...
def prepare[RowT](query: StoreQuerySet[RowT] | Write[RowT], *, at_start: bool = True) -> Query[RowT]:
    """Compile a query. Cassandra prepares it when the server starts or, without `at_start`, when it is first sent."""
    source = query.source if isinstance(query, Write) else query
    source.require_no_send_options()
    compiled = Query[RowT](source.model, query.statement if isinstance(query, Write) else query.all()._select_query())
    if at_start:
        STATEMENTS.append(compiled)
    return compiled
