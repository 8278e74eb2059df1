"""`Model.objects`: cqlengine's queryset, which also accepts placeholders.

A query without placeholders runs at once, as in cqlengine. A query with placeholders is a declaration for
`store_manager.database.queries.prepare`. This module extends private methods of cqlengine, so the driver is pinned.
"""

from __future__ import annotations

import copy
from dataclasses import dataclass
from typing import TYPE_CHECKING, Any, Self, cast

from cassandra.cqlengine import columns
from cassandra.cqlengine import statements as cql
from cassandra.cqlengine.connection import NOT_SET
from cassandra.cqlengine.functions import BaseQueryFunction
from cassandra.cqlengine.operators import BaseWhereOperator, InOperator
from cassandra.cqlengine.query import ModelQuerySet, QueryException

if TYPE_CHECKING:
    from collections.abc import Iterable


class Param(BaseQueryFunction):
    """A placeholder for a value that each call gives. cqlengine passes its query functions on unconverted."""

    def __init__(self, name: str) -> None:
        super().__init__(None)
        self.name = name

    def update_context(self, ctx: dict[str, Any]) -> None:
        """Take the place of the value among the values of the statement."""
        ctx[str(self.context_id)] = self

    def __format__(self, _spec: str) -> str:
        """Return the marker for LIMIT and TTL, which cqlengine writes into the text."""
        return f"%({self.name})s"


def param(name: str = "") -> Param:
    """Return a placeholder. By default it has the name of the keyword or method that receives it."""
    return Param(name)


def params(*names: str) -> dict[str, Param]:
    """Return a placeholder for each of these columns."""
    return {name: Param(name) for name in names}


NULL = BaseQueryFunction(None)
"""Null in a condition, as in `iff(revoked_at=NULL)`: cqlengine refuses None."""


def _named(value: Any, name: str) -> Any:
    return Param(value.name or name) if isinstance(value, Param) else copy.copy(value)


class _TimestampMarker(int):
    """A placeholder for a timestamp: cqlengine converts every timestamp that is not an int."""

    name: str

    def __format__(self, _spec: str) -> str:
        return f"%({self.name})s"


class _Select(cql.SelectStatement):
    """A SELECT with the two clauses that cqlengine lacks."""

    group_by: tuple[str, ...] = ()
    per_partition_limit: int | Param | None = None

    def __unicode__(self) -> str:
        text: str = super().__unicode__()
        if self.group_by:
            text = _insert(text, f" GROUP BY {', '.join(self.group_by)}", " ORDER BY ", " LIMIT ", " ALLOW ")
        if self.per_partition_limit:
            text = _insert(text, f" PER PARTITION LIMIT {self.per_partition_limit}", " LIMIT ", " ALLOW ")
        return text


def _insert(text: str, clause: str, *later_clauses: str) -> str:
    position = next((text.index(later) for later in later_clauses if later in text), len(text))
    return text[:position] + clause + text[position:]


@dataclass(frozen=True)
class Write[RowT]:
    """An INSERT, UPDATE or DELETE with placeholders, for `prepare`."""

    source: StoreQuerySet[RowT]
    statement: cql.BaseCQLStatement


class StoreQuerySet[RowT](ModelQuerySet):
    """cqlengine's queryset, with placeholders, `group_by` and `per_partition_limit`, and without a default limit."""

    def __init__(self, model: type[RowT]) -> None:
        super().__init__(model)
        self._limit = None  # cqlengine would silently stop at 10,000 rows
        self._group_by: tuple[str, ...] = ()
        self._per_partition_limit = None

    if TYPE_CHECKING:  # cqlengine has no types

        def all(self) -> Self: ...  # noqa: D102
        def only(self, fields: Iterable[str]) -> Self: ...  # noqa: D102
        def defer(self, fields: Iterable[str]) -> Self: ...  # noqa: D102
        def order_by(self, *names: str) -> Self: ...  # noqa: D102
        def if_exists(self) -> Self: ...  # noqa: D102
        def if_not_exists(self) -> Self: ...  # noqa: D102

    @property
    def column_family_name(self) -> str:
        """The table. Its keyspace is not known before the process connects."""
        return str(self.model.column_family_name() if self.model._get_keyspace() else self.model.table_name())

    def filter(self, *clauses: Any, **conditions: Any) -> Self:
        """Add to the WHERE clause. `column__in` takes one placeholder for the whole list."""
        query = super().filter(*clauses)
        for keyword, value in conditions.items():
            name, operator = self._parse_filter_arg(keyword)
            named = _named(value, keyword)
            if operator == "in" and isinstance(value, Param):
                query._where.append(cql.WhereClause(self._column(name).db_field_name, InOperator(), named))
            else:
                query = ModelQuerySet.filter(query, **{keyword: named})
        # cqlengine would not read a column that is compared with a constant.
        query._defer_fields, query._deferred_values = set(self._defer_fields), {}
        return cast("Self", query)

    def iff(self, *clauses: Any, **conditions: Any) -> Self:
        """Add to the IF clause. A placeholder is named `if_<column>`, because the write may also set that column."""
        named = {keyword: _named(value, f"if_{keyword}") for keyword, value in conditions.items()}
        return cast("Self", super().iff(*clauses, **named))

    def limit(self, rows: int | Param | None) -> Self:
        """Read at most this many rows."""
        return self._with(_limit=_named(rows, "limit")) if isinstance(rows, Param) else super().limit(rows)

    def per_partition_limit(self, rows: int | Param) -> Self:
        """Read at most this many rows of each partition."""
        return self._with(_per_partition_limit=_named(rows, "per_partition_limit"))

    def group_by(self, *names: str) -> Self:
        """Read the first row for each value of these leading key columns."""
        return self._with(_group_by=tuple(self._column(name).cql for name in names))

    def ttl(self, seconds: int | Param | None) -> Self:
        """Let the written values expire."""
        return self._with(_ttl=_named(seconds, "ttl"))

    def timestamp(self, at: Any) -> Self:
        """Write with this timestamp. The value of a placeholder is in microseconds."""
        if isinstance(at, Param):
            name, at = at.name or "timestamp", _TimestampMarker(1)
            at.name = name
        return self._with(_timestamp=at)

    def insert(self, *names: str, **constants: Any) -> Write[RowT]:
        """Declare an INSERT with a placeholder for each of these columns, by default for all."""
        return self._declare_insert(params(*names or self.model._columns) | constants)

    def create(self, **values: Any) -> Any:
        """Insert a row and return it. With placeholders, declare the INSERT."""
        return self._declare_insert(values) if self._has_params(values.values()) else super().create(**values)

    def update(self, **values: Any) -> Write[RowT]:
        """Declare an UPDATE; `column__update={key: value}` sets entries of a map. Without placeholders, send it."""
        if not self._has_params(values.values()):
            self.model.require_plain_writes()
            return cast("Write[RowT]", super().update(**values))
        assignments = [self._assign(keyword, value) for keyword, value in values.items()]
        return Write(self, cql.UpdateStatement(self.column_family_name, assignments, ttl=self._ttl, **self._clauses()))

    def delete(self) -> Write[RowT]:
        """Declare a DELETE. Without placeholders, send it."""
        if not self._has_params():
            self.model.require_plain_writes()
            return cast("Write[RowT]", super().delete())
        return Write(self, cql.DeleteStatement(self.column_family_name, **self._clauses()))

    def require_no_send_options(self) -> None:
        """Raise `QueryException` for an option that is not part of the CQL, which a prepared query would ignore."""
        options = (self._consistency, self._fetch_size, self._batch, self._connection)
        if any(option is not None for option in options) or self._values_list or self._timeout is not NOT_SET:
            raise QueryException(
                "A prepared query has no consistency(), fetch_size(), batch(), using(), timeout() or values_list(). "
                "Pass `level` or `fetch_size` when you send it."
            )

    def _with(self, **attributes: Any) -> Self:
        query = self.all()
        query.__dict__.update(attributes)
        return query

    def __deepcopy__(self, memo: dict[int, Any]) -> Self:
        query = super().__deepcopy__(memo)
        query._count = None  # cqlengine would keep the count of a query for a narrower one
        return cast("Self", query)

    def _has_params(self, values: Iterable[Any] = ()) -> bool:
        found = [self._ttl, self._timestamp, self._limit, self._per_partition_limit]
        found += [clause.value for clause in (*self._where, *self._conditional)]
        for value in values:
            found += [*value, *value.values()] if isinstance(value, dict) else [value]
        return any(isinstance(value, Param | _TimestampMarker) for value in found)

    def _column(self, name: str) -> columns.Column:
        column: columns.Column | None = self.model._columns.get(name)
        if column is None:
            raise QueryException(f"{self.model.__name__} has no column {name}")
        return column

    def _declare_insert(self, values: dict[str, Any]) -> Write[RowT]:
        assignments = [self._assign(name, value) for name, value in values.items()]
        options = {"ttl": self._ttl, "timestamp": self._timestamp, "if_not_exists": self._if_not_exists}
        return Write(self, cql.InsertStatement(self.column_family_name, assignments, **options))

    def _assign(self, keyword: str, value: Any) -> cql.AssignmentClause:
        name, operation = self._parse_filter_arg(keyword)
        column = self._column(name)
        if operation is None:
            assigned = _named(value, name) if isinstance(value, Param) else column.validate(value)
            return cql.AssignmentClause(column.db_field_name, assigned)
        if operation == "update" and isinstance(column, columns.Map) and isinstance(value, dict):
            return cql.MapUpdateClause(column.db_field_name, value, operation)
        raise QueryException(f"{keyword} can't be prepared: set the column, or single entries of a map")

    def _clauses(self) -> dict[str, Any]:
        own = self.all()  # a statement numbers its clauses in place
        return {
            "where": own._where,
            "conditionals": own._conditional,
            "timestamp": own._timestamp,
            "if_exists": own._if_exists,
        }

    def _select_fields(self) -> list[str]:
        # Never `*`: Models share tables, and a newer server may have added a column.
        return super()._select_fields() or [column.db_field_name for column in self.model._columns.values()]

    def _select_query(self) -> _Select:
        select = _Select(self.column_family_name)
        select.__dict__.update(vars(super()._select_query()))
        select.group_by, select.per_partition_limit = self._group_by, self._per_partition_limit
        return select

    def _execute(self, statement: cql.BaseCQLStatement) -> Any:
        if self._has_params():
            raise QueryException("A query with placeholders does not run by itself: pass it to prepare()")
        if self.model.__rows_with__ and isinstance(statement, _Select) and not statement.distinct_fields:
            keyword, value = self.model.__rows_with__
            name, operator = self._parse_filter_arg(keyword)
            filtered = {clause.field for clause in self._where}
            if name not in filtered:
                statement.add_where(self._column(name), BaseWhereOperator.get_operator(operator or "EQ")(), value)
                statement.allow_filtering |= not self._column(name).primary_key
                statement.allow_filtering |= not filtered >= self.model._partition_keys.keys()
        return super()._execute(statement)
