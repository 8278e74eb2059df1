"""Priorities of processes and their threads, so that many nodes can share the processors of one machine. Linux only."""

from __future__ import annotations

import ctypes
import os
import re
from contextlib import contextmanager, suppress
from pathlib import Path
from typing import TYPE_CHECKING

if TYPE_CHECKING:
    from collections.abc import Iterator

    import psutil

PR_SET_TIMERSLACK = 29
TIMER_SLACK_NS = 1_000_000
"""How late the kernel may wake a node's threads from a sleep; its default is 50 µs.

Idle threads of Cassandra wait for work by sleeping for 10 µs, again and again. With the default, that is half of a
node's processor time for a sale. `compose/` sets the same value.
"""

CAP_SYS_NICE = 1 << 23


def set_niceness(process: psutil.Process, niceness: int) -> None:
    """Set the niceness of all threads of a process; to lower it, this process must be able to raise priorities."""
    for thread in process.threads():
        with suppress(ProcessLookupError):
            os.setpriority(os.PRIO_PROCESS, thread.id, niceness)


def can_raise_priority() -> bool:
    """Tell whether this process may raise priorities (CAP_SYS_NICE), which root in a container may lack."""
    with suppress(OSError):
        status = Path("/proc/self/status").read_text(encoding="utf-8")
        if capabilities := re.search(r"^CapEff:\s*(\w+)", status, re.MULTILINE):
            return bool(int(capabilities[1], 16) & CAP_SYS_NICE)
    return False


def give_idle_priority(process: psutil.Process, name_prefixes: tuple[str, ...]) -> None:
    """Let threads with these names run only while the processor is idle, and all others of the process as usual.

    Does nothing if this process could not undo it.
    """
    # A new thread inherits the priority of the one that started it, so repeat until there was nothing to correct.
    while can_raise_priority() and _schedule_threads(process, name_prefixes):
        pass


def _schedule_threads(process: psutil.Process, idle_prefixes: tuple[str, ...]) -> bool:
    """Return whether the policy of any thread had to be changed."""
    changed = False
    with suppress(OSError):  # the process has just ended
        for path in Path(f"/proc/{process.pid}/task").iterdir():
            with suppress(OSError):  # this thread has just ended
                is_idle = (path / "comm").read_text(encoding="utf-8", errors="replace").startswith(idle_prefixes)
                changed |= _set_policy(int(path.name), os.SCHED_IDLE if is_idle else os.SCHED_OTHER)
    return changed


def _set_policy(thread_id: int, policy: int) -> bool:
    if os.sched_getscheduler(thread_id) == policy:
        return False
    os.sched_setscheduler(thread_id, policy, os.sched_param(0))
    return True


@contextmanager
def timer_slack_for_children() -> Iterator[None]:
    """Give `TIMER_SLACK_NS` to the processes that this thread starts meanwhile."""
    libc = ctypes.CDLL(None)
    if not hasattr(libc, "prctl"):
        yield
        return
    libc.prctl(PR_SET_TIMERSLACK, TIMER_SLACK_NS)
    try:
        yield
    finally:
        libc.prctl(PR_SET_TIMERSLACK, 0)  # 0 restores this thread's default
