"""Which nodes consider which others up, judged by the heartbeats that all nodes pass on to each other.

A heartbeat is a number that grows while its node is up. For a node that is down, the others remember the last number.
"""

from __future__ import annotations

import threading
import time
from dataclasses import dataclass
from typing import TYPE_CHECKING

if TYPE_CHECKING:
    from collections.abc import Callable, Mapping

MAX_STILL_S = 5.0
"""A node whose heartbeat has not changed for longer is down. Usually it changes every second or two."""

MAX_LAG = 8
"""A heartbeat that lags no further behind the node's own count was passed on just now."""


@dataclass(frozen=True, order=True)
class Heartbeat:
    """A heartbeat: `number` grows within a `generation`, which changes when the node restarts."""

    generation: int
    number: int


@dataclass(frozen=True)
class _Watched:
    beat: Heartbeat
    since: float
    has_moved: bool


class Heartbeats:
    """Remembers when each heartbeat last changed. One for each process; used by several threads."""

    def __init__(self, clock: Callable[[], float] = time.monotonic) -> None:
        self._clock = clock
        self._watched: dict[tuple[str, str], _Watched] = {}
        self._looking = threading.Lock()

    def judge(self, reported: Mapping[str, Mapping[str, Heartbeat]]) -> dict[str, dict[str, bool | None]]:
        """Return for each node which others it considers up; None if that is not known yet.

        `reported` has, for each node that responded, the heartbeats of all nodes that it knows, including its own.
        """
        with self._looking:
            now = self._clock()
            return {
                observer: {
                    subject: self._sees((observer, subject), beat, reported.get(subject, {}).get(subject), now)
                    for subject, beat in beats.items()
                    if subject != observer
                }
                for observer, beats in reported.items()
            }

    def _sees(self, pair: tuple[str, str], beat: Heartbeat, own: Heartbeat | None, now: float) -> bool | None:
        before = self._watched.get(pair)
        if before is None or beat != before.beat:
            before = self._watched[pair] = _Watched(beat, now, has_moved=before is not None)
        if own is not None and own.generation == beat.generation and own.number - beat.number <= MAX_LAG:
            return True
        if now - before.since > MAX_STILL_S:
            return False
        return True if before.has_moved else None
