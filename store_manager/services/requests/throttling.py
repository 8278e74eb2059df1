"""Lets long reports give way to the requests that write, such as sales, with which they share a process."""

from __future__ import annotations

import threading
from contextlib import contextmanager
from typing import TYPE_CHECKING

if TYPE_CHECKING:
    from collections.abc import Iterator

_changed = threading.Condition()
_writers: set[int] = set()


@contextmanager
def writing() -> Iterator[None]:
    """Mark a request that writes."""
    _writers.add(threading.get_ident())
    try:
        yield
    finally:
        _stop_writing()


@contextmanager
def waiting_for_report() -> Iterator[None]:
    """Mark a request that waits for a report. Even if it writes afterwards, no report gives way to it meanwhile."""
    was_writing = threading.get_ident() in _writers
    _stop_writing()
    try:
        yield
    finally:
        if was_writing:
            _writers.add(threading.get_ident())


def _stop_writing() -> None:
    with _changed:
        _writers.discard(threading.get_ident())
        _changed.notify_all()


def give_way(max_s: float) -> bool:
    """Wait until no request of this process writes, but at most `max_s`; return whether none does."""
    with _changed:
        return _changed.wait_for(lambda: not _writers, max_s)
