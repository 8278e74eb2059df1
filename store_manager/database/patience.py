"""Lets a long command wait for nodes that are too busy to respond, where a request would be refused."""

from __future__ import annotations

import threading
import time
from contextlib import contextmanager
from typing import TYPE_CHECKING, Protocol

from store_manager.database import context
from store_manager.errors import DatabaseUnavailable, OutcomeUnknown

if TYPE_CHECKING:
    from collections.abc import Callable, Iterator

MAX_WAIT_S = 300
PAUSE_S = 1.0


class Patience:
    """Sends statements again, until the database has failed them for `MAX_WAIT_S` without a break."""

    def __init__(self, say: Callable[[str], object]) -> None:
        self._say = say
        self._gives_up_s: float | None = None
        self._has_read = False
        self._lock = threading.Lock()

    def send[T](self, attempt: Callable[[], T], *, is_repeatable: bool, needs_replicas: bool = True) -> T:
        """Return what `attempt` returns. A write with an unknown outcome is sent again only if it `is_repeatable`."""
        while True:
            try:
                result = attempt()
            except (DatabaseUnavailable, OutcomeUnknown) as error:
                may_repeat = is_repeatable or isinstance(error, DatabaseUnavailable)
                if not (may_repeat and self._waits_after(error)):
                    raise
                time.sleep(PAUSE_S)
            else:
                self._has_read |= needs_replicas
                self._gives_up_s = None
                return result

    def _waits_after(self, error: DatabaseUnavailable | OutcomeUnknown) -> bool:
        # A node responds, and its peers were missing from the start: they are lost, not busy.
        lacks_peers = not self._has_read and error.details.get("replicas_alive")
        if lacks_peers or context.is_time_over():
            return False
        with self._lock:
            gives_up_s = self._gives_up_s
            if gives_up_s is None:
                gives_up_s = self._gives_up_s = time.monotonic() + MAX_WAIT_S
                self._say(f"The database is busy, or does not respond. Waiting for up to {MAX_WAIT_S} s.")
        return time.monotonic() < gives_up_s


class _Session(Protocol):
    patience: Patience | None


@contextmanager
def waiting(session: _Session, say: Callable[[str], object]) -> Iterator[None]:
    """Let a session wait for busy nodes until the block ends."""
    session.patience = Patience(say)
    try:
        yield
    finally:
        session.patience = None
