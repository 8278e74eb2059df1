"""Keeps the service's worker processes running: one that has died is started again, however often."""

from __future__ import annotations

import math
import time
from typing import Any

import structlog
from granian.server import MPServer

FIRST_PAUSE_S = 1.0
MAX_PAUSE_S = 30.0
STEADY_S = 60.0
"""After how long a new worker counts as one that works."""

POLL_S = 0.1

log = structlog.get_logger(__name__)


class PersistentServer(MPServer):
    """granian's server, which by itself ends the service when a worker dies within 5.5 s of its start.

    Here the others go on, and each new start comes after a longer pause, until a worker has lived for `STEADY_S`.
    """

    _pause_s = 0.0
    _started_s = -math.inf

    def _respawn_workers(self, workers: list[int], spawn_target: Any, target_loader: Any, delay: float = 0) -> None:
        is_steady = time.monotonic() - self._started_s > STEADY_S
        self._pause_s = 0.0 if is_steady else min(max(2 * self._pause_s, FIRST_PAUSE_S), MAX_PAUSE_S)
        log.error("worker_died", workers=len(workers), pause_s=self._pause_s)
        end_s = time.monotonic() + self._pause_s
        while time.monotonic() < end_s and not self.interrupt_signal:
            time.sleep(POLL_S)
        if self.interrupt_signal:  # the service ends
            return
        super()._respawn_workers(workers, spawn_target, target_loader, delay)
        self._started_s = time.monotonic()
        self.respawned_wrks.clear()  # from these times granian would conclude that it has to end
