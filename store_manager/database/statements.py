"""What the session sends and returns: statements, batches and rows.

The DAOs make their statements with `store_manager.database.queries`. `store_manager.database.sessions` sends them.
"""

from __future__ import annotations

import re
from enum import StrEnum
from typing import TYPE_CHECKING, Any

from cassandra.cqlengine.connection import get_session

if TYPE_CHECKING:
    from collections.abc import Callable, Iterable, Iterator


class Kind(StrEnum):
    """What a statement does; it is the name of the execution profile that it is sent with."""

    READ = "read"
    WRITE = "write"
    CONDITIONAL = "conditional"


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

    model: Any = None
    """The Model of its table, if it was compiled from one."""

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
        """Ask for the next page, None at the end; it may be asked for again when no response came."""
        if self.paging_state is None or self._fetch is None:
            return None
        return self._fetch(self.paging_state)

    def one(self) -> dict[str, Any] | None:
        """Return the first row, or None."""
        return self.current_rows[0] if self.current_rows else None


STATEMENTS: list[Statement] = []
"""Every declared statement of the modules that are loaded: each is prepared before the first request."""


def run_batch(parts: Iterable[tuple[Statement, Iterable[Any]]]) -> bool:
    """Send writes as one unlogged batch; return whether it applied: all of it or, in one partition, nothing."""
    return bool(get_session().execute_batch(parts).was_applied)
