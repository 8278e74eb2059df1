"""The terms under which statements are sent: their deadline, their consistency level, who counts them.

One context variable holds all of it. A thread that runs in a copy of the context (`contextvars.copy_context`) works
under the same terms.
"""

from __future__ import annotations

import math
import time
from contextlib import contextmanager
from contextvars import ContextVar
from dataclasses import dataclass
from typing import TYPE_CHECKING, Any, NamedTuple

from store_manager.errors import DatabaseUnavailable

if TYPE_CHECKING:
    from collections.abc import Iterator

    from store_manager.database.stats import StatementStats
    from store_manager.database.tracing import TracedStatement


MIN_ATTEMPT_S = 0.01
"""With less than this left, a statement is refused: it could only end unknown."""


@dataclass
class Resends:
    """To how many nodes one conditional write was sent until now, all attempts together."""

    asked: int = 0


@dataclass
class Outcome:
    """Whether a request may have changed the store until now, and the URL that shows the change."""

    may_have_changed: bool = False
    location: str | None = None


class StatementContext(NamedTuple):
    """The terms of statements; None and False mean: as configured, without a limit, uncounted."""

    end_s: float | None = None
    """The deadline, by the monotonic clock: a moment survives a freeze of the process, a duration does not."""
    read_level: int | None = None
    """The level of plain reads that name none themselves."""
    may_be_stale: bool = False
    """Whether plain reads accept the response of any one replica when too few respond."""
    stats: StatementStats | None = None
    """Counts every statement."""
    traced: list[TracedStatement] | None = None
    """Has Cassandra trace every statement, and collects them."""
    resends: Resends | None = None
    """Allows a conditional write to go to a second node: set by `dao.conditional`, which then finds out the outcome."""
    outcome: Outcome | None = None
    """Takes note of each write that was applied, or that got no response."""
    deferred_tables: set[str] | None = None
    """Collects written tables in place of their notes: set by `work_notes.deferring`."""


_current: ContextVar[StatementContext] = ContextVar("statement_context", default=StatementContext())  # noqa: B039
current = _current.get


class statements:  # noqa: N801 - used as a function; `contextmanager` would cost each request twice as much
    """Send every statement inside under these terms, and otherwise under those outside."""

    def __init__(self, **changes: Any) -> None:
        self._changes = changes

    def __enter__(self) -> None:
        self._token = _current.set(_current.get()._replace(**self._changes))

    def __exit__(self, *_: object) -> None:
        _current.reset(self._token)


@contextmanager
def deadline(seconds: float = 0.0, *, end_s: float | None = None) -> Iterator[None]:
    """End everything inside within `seconds`, or at `end_s` of the monotonic clock; an earlier deadline stays."""
    wanted_s = time.monotonic() + seconds if end_s is None else end_s
    outer_s = current().end_s
    with statements(end_s=wanted_s if outer_s is None else min(outer_s, wanted_s)):
        yield


def note_change() -> None:
    """Note that the present request may have changed the store."""
    if outcome := current().outcome:
        outcome.may_have_changed = True


def remaining_s() -> float | None:
    """Return the seconds that are left, negative once the deadline has passed, None without a deadline."""
    end_s = current().end_s
    return None if end_s is None else end_s - time.monotonic()


def require_time() -> float:
    """Return the seconds that are left, infinity without a deadline; raises DatabaseUnavailable if they are too few."""
    end_s = current().end_s
    if end_s is None:
        return math.inf
    rest_s = end_s - time.monotonic()
    if rest_s < MIN_ATTEMPT_S:
        raise DatabaseUnavailable("The request timed out before the database was queried")
    return rest_s


def is_time_over() -> bool:
    """Tell whether too little time is left for any statement."""
    rest_s = remaining_s()
    return rest_s is not None and rest_s < MIN_ATTEMPT_S
