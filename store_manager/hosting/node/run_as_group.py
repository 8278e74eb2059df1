"""Runs a command under a group id of its own, by which the packet filter tells the nodes of one machine apart.

Run as a script in front of the command (`python groups.py GID COMMAND...`): then no thread of the parent process
changes its group. The user id stays, so file permissions do not change. Uses the standard library only.
"""

from __future__ import annotations

import os
import sys


def exec_in_group(gid: int, command: list[str]) -> None:
    """Replace this process by a command that runs under a group id; never returns."""
    os.setgid(gid)
    os.execvp(command[0], command)  # noqa: S606 (the caller's own command line, no shell wanted)


if __name__ == "__main__":
    exec_in_group(int(sys.argv[1]), sys.argv[2:])
