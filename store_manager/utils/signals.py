"""Lets a command clean up when it is told to stop, however often it is told."""

from __future__ import annotations

import signal
import sys
from contextlib import contextmanager
from typing import TYPE_CHECKING

if TYPE_CHECKING:
    from collections.abc import Iterator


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
