"""Counts the conditional writes that a process sends, and those that change a stock among them.

It wraps the driver's session and one function of the DAO, so that the store itself stays as it is.
"""

from __future__ import annotations

import threading
from dataclasses import dataclass, field
from functools import wraps
from typing import TYPE_CHECKING, Any

from cassandra.query import BoundStatement

from store_manager.dao import stocks as stock_rows
from store_manager.database.statements import Kind

if TYPE_CHECKING:
    from collections.abc import Callable

    from store_manager.database.connections import Database


@dataclass
class WriteCounter:
    """Counts conditional writes, those that were not applied included, and how many of them changed a stock."""

    conditional: int = 0
    stock: int = 0
    _lock: threading.Lock = field(default_factory=threading.Lock, repr=False)

    def install(self, database: Database) -> None:
        """Count everything that this process sends from now on."""
        database.session.raw = _CountingSession(database.session.raw, self)
        setattr(stock_rows, "commit", self._counting(stock_rows.commit))  # noqa: B010 - mypy knows the real one

    def reset(self) -> dict[str, int]:
        """Return both counts, and begin again at zero."""
        with self._lock:
            counts = {"conditional": self.conditional, "stock": self.stock}
            self.conditional = self.stock = 0
        return counts

    def add(self, *, conditional: int = 0, stock: int = 0) -> None:
        """Count writes that were sent."""
        with self._lock:
            self.conditional += conditional
            self.stock += stock

    def _counting(self, commit: Callable[..., bool]) -> Callable[..., bool]:
        @wraps(commit)
        def count_and_commit(*args: Any) -> bool:
            self.add(stock=1)
            return commit(*args)

        return count_and_commit


class _CountingSession:
    """Stands in front of the driver's session, and counts conditional writes."""

    def __init__(self, raw: Any, counter: WriteCounter) -> None:
        self._raw = raw
        self._counter = counter

    def __getattr__(self, name: str) -> Any:
        return getattr(self._raw, name)

    def execute_async(self, query: Any, **options: Any) -> Any:
        if options.get("execution_profile") == Kind.CONDITIONAL.value and not _is_read(query):
            self._counter.add(conditional=1)
        return self._raw.execute_async(query, **options)


def _is_read(query: Any) -> bool:
    """Tell whether a statement of the conditional profile is a serial read; batches never are."""
    return isinstance(query, BoundStatement) and query.prepared_statement.query_string.startswith("SELECT")
