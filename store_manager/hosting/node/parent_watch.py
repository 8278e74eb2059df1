"""Ends a process when its owner or its terminal ends, in the same way on Linux and macOS.

Run it as a script in front of a command: `python owners.py OWNER_PID COMMAND...`. The command then never runs without
its watchdog.
"""

from __future__ import annotations

import os
import signal
import sys
import threading
import time
from contextlib import suppress

import psutil

POLL_S = 0.2
TERMINAL_POLL_S = 0.05
"""Short, because output to a closed terminal fails until it is discarded."""


def die_with_parent(parent_pid: int) -> None:
    """Kill this process when its parent has ended."""

    def watch() -> None:
        while os.getppid() == parent_pid:
            time.sleep(POLL_S)
        os.kill(os.getpid(), signal.SIGKILL)

    threading.Thread(target=watch, name="parent", daemon=True).start()


def start_watchdog(owner_pid: int) -> None:
    """Fork a watchdog, which kills this process when its owner has ended, and ends with this process."""
    watched_pid = os.getpid()
    if os.fork():
        os.wait()
        return
    # These may reach the whole process group. The kernel sends SIGHUP when the parent of a frozen process ends.
    for number in (signal.SIGHUP, signal.SIGINT, signal.SIGTERM):
        signal.signal(number, signal.SIG_IGN)
    # Forked twice, the watchdog is no child of the watched process, which would have to reap it.
    if os.fork():
        os._exit(0)
    while _is_running(watched_pid):
        if not _is_running(owner_pid):
            with suppress(ProcessLookupError):
                os.kill(watched_pid, signal.SIGKILL)
        time.sleep(POLL_S)
    os._exit(0)


def _is_running(pid: int) -> bool:
    try:
        return bool(psutil.Process(pid).status() != psutil.STATUS_ZOMBIE)
    except (psutil.Error, OSError) as error:
        return not isinstance(error, psutil.NoSuchProcess)


def hang_up_with_terminal() -> None:
    """Send this process SIGHUP when its terminal, if it has one, is closed; later output is discarded.

    The kernel signals only the first process of the terminal. If that is `make`, it does not pass the signal on.
    """
    terminals = [descriptor for descriptor in range(3) if os.isatty(descriptor)]
    if terminals:
        threading.Thread(target=_await_hangup, args=(terminals,), name="terminal", daemon=True).start()


def _await_hangup(terminals: list[int]) -> None:
    terminal = os.dup(terminals[0])
    while os.isatty(terminal):
        time.sleep(TERMINAL_POLL_S)
    null = os.open(os.devnull, os.O_RDWR)
    for descriptor in terminals:
        os.dup2(null, descriptor)
    os.kill(os.getpid(), signal.SIGHUP)


if __name__ == "__main__":
    start_watchdog(int(sys.argv[1]))
    os.execv(sys.argv[2], sys.argv[2:])  # noqa: S606 (the caller's own command line, no shell wanted)
