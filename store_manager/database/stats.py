"""Statistics of the statements that a request sent: their number, their time, and who responded at which level.

Nothing here sends or logs. `store_manager.database.context` says which statistics count a statement.
"""

from __future__ import annotations

import threading
from collections import defaultdict
from typing import TYPE_CHECKING, NamedTuple

if TYPE_CHECKING:
    from store_manager.database.statements import Kind


class StatementResult(NamedTuple):
    """How one statement was served: by which node, at which level; whether it may have missed a write."""

    coordinator: str
    kind: Kind
    level: str
    may_miss: bool = False


class StatementStats:
    """The number of statements sent, and the seconds that were spent waiting for them, over all threads.

    `responses` counts the statements of each kind that each node served; `levels` are those in use, in their order;
    `attempts` is how often one statement was sent at most, to whatever nodes; `may_miss` says whether a read may have
    missed a write.
    """

    def __init__(self) -> None:
        self.statements = 0
        self.seconds = 0.0
        self.attempts = 0
        self.may_miss = False
        self.responses: defaultdict[tuple[str, Kind], int] = defaultdict(int)
        self.levels: dict[str, None] = {}
        self._lock = threading.Lock()

    @property
    def coordinators(self) -> list[str]:
        """The nodes that responded, in the order in which they first did."""
        return list(dict.fromkeys(coordinator for coordinator, _ in self.responses))

    def add(self, seconds: float, result: StatementResult | None = None, *, attempts: int = 0) -> None:
        """Count one statement that took `seconds` and was sent `attempts` times, and its result, if it has one."""
        with self._lock:
            self.statements += 1
            self.seconds += seconds
            self.attempts = max(self.attempts, attempts)
            if result is not None:
                self.responses[result.coordinator, result.kind] += 1
                self.levels[result.level] = None
                self.may_miss |= result.may_miss

    def absorb(self, other: StatementStats) -> None:
        """Count what others have counted for the same work."""
        with self._lock:
            self.statements += other.statements
            self.seconds += other.seconds
            self.attempts = max(self.attempts, other.attempts)
            self.may_miss |= other.may_miss
            for key, number in other.responses.items():
                self.responses[key] += number
            self.levels |= other.levels
