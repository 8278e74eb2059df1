"""Processes of the operating system: starting one, finding it again from another command, and ending it.

A recorded pid alone is not enough to find a process, because pids are reused: its command line must also contain an
argument that only this process has.
"""

from __future__ import annotations

import os
import sys
import time
from contextlib import suppress
from typing import TYPE_CHECKING

import psutil

from store_manager import machine_files
from store_manager.hosting.node import parent_watch, run_as_group, scheduling

if TYPE_CHECKING:
    from pathlib import Path

EXEC_TIMEOUT_S = 2.0
POLL_S = 0.05


def environment() -> dict[str, str]:
    """Return the environment for a child. Java opens a path with accents only in an installed UTF-8 locale."""
    return os.environ | {"LC_ALL": "C.UTF-8"}


def spawn(command: list[str], output: Path, owner_pid: int | None, gid: int | None = None) -> psutil.Process:
    """Start a command in a process group of its own, which Ctrl-C on the terminal does not reach.

    With an `owner_pid` it is killed when that process ends; otherwise it outlives this one. `gid` is the group id that
    it runs under, which only root can set. It inherits the niceness of the calling thread.
    """
    # It stays in the session of its parent: Linux divides the processors between sessions first (`sched_autogroup`), so
    # in sessions of their own, the niceness of one process would not count against the others.
    if owner_pid is not None:
        command = [sys.executable, "-P", parent_watch.__file__, str(owner_pid), *command]
    if gid is not None:
        command = [sys.executable, "-I", "-S", run_as_group.__file__, str(gid), *command]
    actions = [
        (os.POSIX_SPAWN_OPEN, 0, os.devnull, os.O_RDONLY, 0),
        (os.POSIX_SPAWN_OPEN, 1, str(output), os.O_WRONLY | os.O_CREAT | os.O_TRUNC, 0o644),
        (os.POSIX_SPAWN_DUP2, 1, 2),
    ]
    with scheduling.timer_slack_for_children():
        return psutil.Process(os.posix_spawn(command[0], command, environment(), file_actions=actions, setpgroup=0))


def record(process: psutil.Process, path: Path) -> None:
    """Write the process to a file, from which another command can find it."""
    machine_files.NODE_PROCESS.at(path).write({"pid": process.pid})


def find(path: Path, marker: str) -> psutil.Process | None:
    """Return the recorded process if it is still running with `marker` on its command line, else None."""
    # The start time would not identify it: the system computes that from the clock, which may be set meanwhile.
    try:
        recorded = machine_files.NODE_PROCESS.at(path).read()
        process = psutil.Process(recorded["pid"])
        return process if marker in _command_line(process) and is_alive(process) else None
    except OSError, ValueError, LookupError, TypeError, psutil.Error:
        return None


def _command_line(process: psutil.Process) -> list[str]:
    # It is empty for a moment while a new process executes its command.
    deadline_s = time.monotonic() + EXEC_TIMEOUT_S
    while not (line := process.cmdline()) and is_alive(process) and time.monotonic() < deadline_s:
        time.sleep(POLL_S)
    return list(line)


def is_alive(process: psutil.Process) -> bool:
    """Tell whether a process is still running; reaps it if it is an ended child of this one."""
    with suppress(psutil.TimeoutExpired):
        process.wait(0)
        return False
    with suppress(psutil.Error):
        return bool(process.is_running() and process.status() != psutil.STATUS_ZOMBIE)
    return False


def is_in_group(process: psutil.Process, gid: int) -> bool:
    """Tell whether a process runs under this group id."""
    with suppress(psutil.Error):
        return bool(process.gids().effective == gid)
    return False


def is_frozen(process: psutil.Process) -> bool:
    """Tell whether a process is stopped by SIGSTOP."""
    with suppress(psutil.Error):
        return bool(process.status() == psutil.STATUS_STOPPED)
    return False


def terminate(process: psutil.Process) -> None:
    """Ask a process to end (SIGTERM), and resume it if it is frozen, so that it can."""
    with suppress(psutil.NoSuchProcess):
        process.terminate()
        process.resume()


def kill(process: psutil.Process) -> None:
    """End a process at once (SIGKILL), as a power failure would."""
    with suppress(psutil.NoSuchProcess):
        process.kill()


def wait_until_ended(process: psutil.Process, timeout_s: float) -> bool:
    """Wait until a process has ended; return False if it has not within the timeout."""
    deadline_s = time.monotonic() + timeout_s
    while is_alive(process):
        if time.monotonic() > deadline_s:
            return False
        time.sleep(POLL_S)
    return True
