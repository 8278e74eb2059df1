"""Statements: the CQL of the DAOs, each declared once next to the function that sends it, and prepared at the start.

The Model gives a statement its table and its columns, and makes its rows. How a statement is sent is in
`store_manager.database.sessions`.
"""

from __future__ import annotations

import re
from enum import StrEnum
from typing import TYPE_CHECKING, Any, Generic, Protocol, TypeVar, cast

from cassandra.cqlengine.connection import get_session
from cassandra.metadata import protect_names

if TYPE_CHECKING:
    from collections.abc import Callable, Iterable, Iterator
    from typing import Self


class Kind(StrEnum):
    """What a statement does; it is the name of the execution profile that it is sent with."""

    READ = "read"
    WRITE = "write"
    CONDITIONAL = "conditional"


class Row(Protocol):
    """What a Model offers to the statements on its table."""

    @classmethod
    def from_row(cls, row: dict[str, Any]) -> Self:
        """Return a row of the driver as an instance."""

    @classmethod
    def table_name(cls) -> str:
        """Return the table, with its keyspace or the place for it."""


RowT = TypeVar("RowT", bound=Row)

_CONDITION = re.compile(r"\sIF\s")
_NOT_REPEATABLE = re.compile(r"\b(now|uuid)\(\)|\b(\w+) = (\2 [+-]|\? \+ \2\b)| [+-]= ")
"""A value that the server chooses, and a column that is computed from itself."""


def kind_of(cql: str) -> Kind:
    """Return what a statement does."""
    if cql.startswith("SELECT"):
        return Kind.READ
    return Kind.CONDITIONAL if _CONDITION.search(cql) else Kind.WRITE


def is_repeatable(cql: str) -> bool:
    """Return whether a statement or a batch is known to have the same effect and response when it is sent twice."""
    plain = re.sub(r"%\(\w+\)s", "?", cql).replace('"', "")
    is_on_rows = plain.startswith(("SELECT", "INSERT", "UPDATE", "DELETE", "BEGIN"))
    return is_on_rows and kind_of(cql) is not Kind.CONDITIONAL and not _NOT_REPEATABLE.search(plain)


class Statement:
    """One CQL statement: `?` stands for each value, in the order of the text, `{keyspace}` for the store's keyspace."""

    def __init__(self, cql: str) -> None:
        self.cql = cql
        self.kind = kind_of(cql)
        if self.kind is Kind.WRITE and _NOT_REPEATABLE.search(cql):
            raise ValueError(f"a plain write has to do the same when it is sent twice: {cql}")

    def __repr__(self) -> str:
        return f"{type(self).__name__}({self.cql!r})"


BatchPart = tuple[Statement, list[Any]]
"""A statement of a batch, with its values."""


class Rows:
    """The rows of a statement, as dicts; further pages are fetched while iterating, each within its own timeout."""

    def __init__(
        self,
        current_rows: list[dict[str, Any]],
        *,
        kind: Kind = Kind.READ,
        paging_state: bytes | None = None,
        fetch: Callable[[bytes], Rows] | None = None,
    ) -> None:
        self.current_rows = current_rows
        self.paging_state = paging_state
        self._fetch = fetch
        self.was_applied = kind is not Kind.CONDITIONAL or not current_rows or bool(current_rows[0]["[applied]"])
        """Whether a conditional statement or batch was applied, however many of its conditions failed."""

    def __iter__(self) -> Iterator[dict[str, Any]]:
        page: Rows | None = self
        while page is not None:
            yield from page.current_rows
            page = None if page.paging_state is None else page.read_next()

    def read_next(self) -> Rows | None:
        """Ask for the page that follows, None at the end; it may be asked for again when no answer came."""
        if self.paging_state is None or self._fetch is None:
            return None
        return self._fetch(self.paging_state)

    def one(self) -> dict[str, Any] | None:
        """Return the first row, or None."""
        return self.current_rows[0] if self.current_rows else None


class ModelStatement(Statement, Generic[RowT]):
    """A statement on the table of a Model, whose rows are the Model's instances."""

    def __init__(self, cql: str, model: type[RowT]) -> None:
        super().__init__(cql)
        self.make = model.from_row

    def one(self, *values: Any, level: int | None = None) -> RowT | None:
        """Return the first row, or None; at the context's level, or at this one. Raises as the session does."""
        rows = get_session().execute(self, values, level=level).current_rows
        return self.make(rows[0]) if rows else None

    def all(self, *values: Any, level: int | None = None) -> list[RowT]:
        """Return every row. Raises as the session does."""
        return [self.make(row) for row in get_session().execute(self, values, level=level)]

    def rows(self, *values: Any, level: int | None = None) -> Rows:
        """Return the rows as the driver gives them, where instances would cost more than they help."""
        return cast("Rows", get_session().execute(self, values, level=level))

    def run(self, *values: Any, level: int | None = None) -> bool:
        """Write, and return whether it applied: only a condition can keep it from that. Raises as the session does."""
        return bool(get_session().execute(self, values, level=level).was_applied)


STATEMENTS: list[Statement] = []
"""Every declared statement of the modules that are loaded: each is prepared before the first request."""


def build(model: type[RowT], cql: str, *, columns: Iterable[str] = ()) -> ModelStatement[RowT]:
    """Return a statement on a Model's table.

    In its text `{table}` stands for the table, `{columns}` for the names of these columns (by default, of all),
    `{markers}` for as many `?`, and `{assignments}` for `name = ?` of each.
    """
    names = protect_names(columns or model._columns)  # type: ignore[attr-defined]
    for place, text in {
        "{table}": model.table_name(),
        "{columns}": ", ".join(names),
        "{markers}": ", ".join("?" for _ in names),
        "{assignments}": ", ".join(f"{name} = ?" for name in names),
    }.items():
        cql = cql.replace(place, text)
    return ModelStatement(cql, model)


def declare(model: type[RowT], cql: str, *, columns: Iterable[str] = ()) -> ModelStatement[RowT]:
    """Return a statement as `build` does, and have it prepared before the first request."""
    statement = build(model, cql, columns=columns)
    STATEMENTS.append(statement)
    return statement


def run_batch(parts: Iterable[tuple[Statement, Iterable[Any]]]) -> bool:
    """Send writes as one unlogged batch; return whether it applied: all of it or, in one partition, nothing."""
    return bool(get_session().execute_batch(parts).was_applied)
