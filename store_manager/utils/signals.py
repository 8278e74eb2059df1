"""Lets a command clean up when it is told to stop, however often it is told."""

from __future__ import annotations

import os
import signal
import sys
import threading
from contextlib import contextmanager, suppress
from dataclasses import dataclass
from typing import TYPE_CHECKING

if TYPE_CHECKING:
    from collections.abc import Iterator


_STOP_SIGNALS = (signal.SIGTERM, signal.SIGINT, getattr(signal, "SIGHUP", signal.SIGTERM))


@dataclass
class _Stops:
    """How many signals to stop have come, and how many the process has sent itself. The pipe has the uncounted ones."""

    pipe: int | None = None
    received: int = 0
    own: int = 0


_stops = _Stops()


@contextmanager
def remembering_stops() -> Iterator[None]:
    """Count the signals for `was_told_to_stop`, whichever handler gets them, and even if it ignores them."""
    reader, writer = os.pipe()
    os.set_blocking(reader, False)
    os.set_blocking(writer, False)
    before = signal.set_wakeup_fd(writer, warn_on_full_buffer=False)
    _stops.pipe = reader
    _stops.received = _stops.own = 0
    try:
        yield
    finally:
        _stops.pipe = None
        signal.set_wakeup_fd(before)
        os.close(reader)
        os.close(writer)


def interrupt_self() -> None:
    """End what the main thread does, as SIGTERM would. This is not counted as being told to stop."""
    _stops.own += 1
    # Two signals to the process could merge into one. One to a thread stays apart from them.
    signal.pthread_kill(threading.main_thread().ident or 0, signal.SIGTERM)


def was_told_to_stop() -> bool:
    """Tell whether a signal to stop has come within `remembering_stops`, apart from those of `interrupt_self`."""
    if _stops.pipe is None:
        return False
    with suppress(BlockingIOError):
        _stops.received += sum(number in _STOP_SIGNALS for number in os.read(_stops.pipe, 65536))
    return _stops.received > _stops.own


@contextmanager
def exiting() -> Iterator[None]:
    """Raise `SystemExit` on SIGTERM and SIGHUP. A SIGHUP that is ignored, as under `nohup`, stays ignored."""
    hangup = () if signal.getsignal(signal.SIGHUP) is signal.SIG_IGN else (signal.SIGHUP,)
    before = {number: signal.signal(number, _exit) for number in (signal.SIGTERM, *hangup)}
    try:
        yield
    finally:
        for number, handler in before.items():
            signal.signal(number, handler)


def _exit(number: int, _frame: object) -> None:
    # A second exception would cut the cleanup short. A flag would be wrong: `__del__` can swallow the first exception.
    error = sys.exception()
    while error is not None:
        if isinstance(error, SystemExit | KeyboardInterrupt):
            return
        error = error.__context__
    sys.exit(128 + number)
