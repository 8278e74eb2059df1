"""A pytest plugin that lets only one test of three machines run at a time, among all clones on this computer.

Beside each other, their six nodes would time out for lack of processors.
"""

import fcntl
import os
import sys

import pytest

LOCK_PATH = os.environ.get("THREE_MACHINES_LOCK", "/tmp/store-manager-three-machines.lock")
"""Not in `TMPDIR`, which differs between runs."""

LOCK = pytest.StashKey[int]()


def pytest_configure(config):
    config.addinivalue_line(
        "markers", "three_machines: this file starts three machines, so it waits for others that do"
    )


@pytest.hookimpl(wrapper=True, tryfirst=True)  # the wait does not count towards a test's timeout
def pytest_runtest_protocol(item, nextitem):
    """Hold the lock until the file ends, because its tests may share machines."""
    stash = item.config.stash
    if item.get_closest_marker("three_machines") and LOCK not in stash:
        stash[LOCK] = take_lock()
    result = yield
    is_last_of_file = nextitem is None or nextitem.path != item.path
    if LOCK in stash and is_last_of_file:
        os.close(stash[LOCK])
        del stash[LOCK]
    return result


def take_lock():
    """Return the descriptor that holds the lock. The kernel releases it when the process ends."""
    try:
        descriptor = os.open(LOCK_PATH, os.O_RDONLY)
    except FileNotFoundError:  # Linux refuses O_CREAT for another user's file in /tmp
        descriptor = os.open(LOCK_PATH, os.O_RDONLY | os.O_CREAT, 0o644)
    try:
        fcntl.flock(descriptor, fcntl.LOCK_EX | fcntl.LOCK_NB)
    except BlockingIOError:
        print("\nWaiting for another test of three machines to end", file=sys.stderr, flush=True)  # noqa: T201
        fcntl.flock(descriptor, fcntl.LOCK_EX)
    return descriptor
