"""Tells a frozen worker from one that is only slow. Linux only.

A thread of each worker sends a pulse every second. That needs no turn, connection or database, so a worker that is busy
or waits keeps its pulse. The pulse ends if the process or its interpreter stops, or if its requests are deadlocked.

Both sides count their own looks, and read no clock. So a suspended machine or a changed clock adds nothing.
"""

from __future__ import annotations

import os
import threading
import time
from contextlib import suppress
from pathlib import Path
from typing import TYPE_CHECKING

from store_manager.hosting.server import sockets

if TYPE_CHECKING:
    from collections.abc import Iterable

    from store_manager.hosting.server.channels import Channel

PULSE_S = 1.0

MAX_SILENT_LOOKS = 30
"""After this many looks without a pulse, a worker is frozen."""

RUNNING_WEIGHT = 1 / 20
"""What a look counts while the worker computes. One call of a library may be long, but not ten minutes long."""

MAX_STILL_PULSES = 90
"""Requests are deadlocked if none has moved for this many pulses. They wait for the database for 50 s at most."""

_RUNNING, _PAGING, _STOPPED, _DEBUGGED = "R", "D", "T", "t"
"""States of a thread in /proc. A paging thread waits for a disk, as on a machine that swaps."""


def start_pulse(channel: Channel, turns: int) -> None:
    """Send this worker's pulse in the background. It serves `turns` requests at once."""
    threading.Thread(target=_send_pulses, args=(channel, turns), name="pulse", daemon=True).start()


def _send_pulses(channel: Channel, turns: int) -> None:
    requests = Requests(turns)
    while True:
        if not requests.look_deadlocked():
            channel.send_pulse()
        time.sleep(PULSE_S)


class Requests:
    """A worker's view of its own requests. They are deadlocked if they hold all turns, and none of them wakes."""

    def __init__(self, turns: int) -> None:
        self._turns = turns
        self._traces: set[tuple[int, float, str]] = set()
        self._still_pulses = 0

    def look_deadlocked(self) -> bool:
        """Look at the requests once more, and tell whether they are deadlocked."""
        threads = sockets.in_progress.copy()
        before = self._traces
        self._traces = set()
        are_all_taken = sockets.IS_LINUX and len(threads) >= self._turns
        if are_all_taken and not _has_child():  # a request may wait long for a child that makes a backup
            with suppress(OSError):  # a thread has just ended
                self._traces = {(thread, since_s, _read_switches(thread)) for thread, (_, since_s) in threads.items()}
        # A probe comes and goes on a turn of its own, so it must not count as movement.
        still = self._traces & before
        self._still_pulses = self._still_pulses + 1 if len(still) >= self._turns else 0
        return self._still_pulses >= MAX_STILL_PULSES


def _has_child() -> bool:
    try:
        os.waitid(os.P_ALL, 0, os.WEXITED | os.WNOHANG | os.WNOWAIT)
    except ChildProcessError:
        return False
    return True


def _read_switches(thread: int) -> str:
    """Return how often a thread of this process has left a processor, as the lines that say so."""
    status = Path(f"/proc/self/task/{thread}/status").read_text(encoding="ascii", errors="replace")
    return " ".join(line for line in status.splitlines() if "ctxt_switches" in line)


class Watch:
    """The main process's view of its workers. A pulse ends a worker's silence, and each look without one adds to it.

    | at a look without a pulse, the worker            | the look counts   |
    |--------------------------------------------------|-------------------|
    | is stopped by a signal                           | 1                 |
    | has never sent a pulse, because it is starting   | 0                 |
    | waits for a disk, or is held by a debugger       | 0                 |
    | computes, or waits for a processor               | `RUNNING_WEIGHT`  |
    | does nothing                                     | 1                 |
    """

    def __init__(self, channel: Channel) -> None:
        self._channel = channel
        self._started: set[int] = set()
        self._silent_looks: dict[int, float] = {}

    def look(self, workers: Iterable[int]) -> list[int]:
        """Look at these processes once more, and return those that are frozen."""
        pids, pulses = set(workers), self._channel.take_pulses()
        self._started = (self._started | pulses) & pids
        self._silent_looks = {pid: self._silent_looks.get(pid, 0) + self._weigh(pid) for pid in pids - pulses}
        return [pid for pid, looks in self._silent_looks.items() if looks >= MAX_SILENT_LOOKS]

    def _weigh(self, pid: int) -> float:
        states = _read_states(pid)
        if _STOPPED in states:
            return 1
        if not states or pid not in self._started or states & {_PAGING, _DEBUGGED}:
            return 0
        return RUNNING_WEIGHT if _RUNNING in states else 1


def _read_states(pid: int) -> set[str]:
    """Return the states of a process's threads, or none if the system does not tell."""
    states = set()
    with suppress(OSError):
        for thread in Path(f"/proc/{pid}/task").iterdir():
            with suppress(OSError):  # it has just ended
                after_name = (thread / "stat").read_bytes().rpartition(b") ")[2]
                states.add(after_name[:1].decode())
    return states
