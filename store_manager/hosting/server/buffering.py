"""Takes requests in completely before their turn comes, so that slow clients keep nobody waiting.

granian gives a request to a thread as soon as its headers have arrived, and has no time limit for the body. So there
are as many threads as requests, of which only `HTTP_THREADS` work at the same time: those that wait for a body are
not among them. A client that begins a request and then sends nothing for a while is cut off.

When more is asked than can be done, a part is refused at once, so that the rest is served as fast as ever.
Requests that finish an order go first: its units are held, and its customer is waiting at the till.
"""

from __future__ import annotations

import io
import re
import threading
import time
from collections import deque
from contextlib import closing
from typing import TYPE_CHECKING, Any

from store_manager.errors import field_error
from store_manager.hosting.server import sockets
from store_manager.http.environ import IS_STREAMED

if TYPE_CHECKING:
    from collections.abc import Callable, Iterable

    App = Callable[[dict[str, Any], Any], Any]

PROBES = frozenset(("/livez", "/readyz", "/health", "/health-check", "/metrics"))
PROBE_TURNS = 4


FINISHES_ORDER = re.compile(r"POST /orders/[^/]+/(payment|fulfilment|cancellations)|DELETE /orders/[^/]+")
"""The methods and paths of the urgent requests."""

URGENT_WAIT_S = 2.0
"""How long an urgent request may wait, also in an overload."""

BURST_S = 0.5
"""How long requests may wait in a burst."""

OVERLOAD_WAIT_S = 0.08
"""How long they may wait while others are refused: callers shall learn of a refusal within 0.1 s."""

MIN_TURNS = 4
"""So many requests at once keep a processor busy, also while some of them wait for the database."""

LATE_S = 0.002
"""A thread that goes on so much later than it could was waiting for the processor or for Python's global lock."""


class Turns:
    """Lets `count` requests be served at once, and fewer in an overload. Others wait in a queue that stays short.

    As many more may wait as are served, for `BURST_S` at most: so a burst passes, and so does a moment in which the
    database is slow. But when no turn has been free for that long, or a request was refused just now, more is asked
    than can be done, and a queue only makes every response late. Then an eighth as many may wait, which is enough to
    keep every turn in use, and for `OVERLOAD_WAIT_S` only.

    If the threads of this process are short of processor time then, fewer are served at once: they get as much done,
    and each of them is quick. Where they only wait for the database, there are as many as ever.

    Urgent requests have a queue of their own, for `count` of them. It gets every turn before the other queue does.
    """

    def __init__(self, count: int) -> None:
        self._count = self._fewer = count
        """How many are served at once, and how many in an overload."""
        self._busy = 0
        self._full_s = 0.0
        """When the last free turn was taken."""
        self._refused_s = -OVERLOAD_WAIT_S
        """When a request was refused last."""
        self._given_s = 0.0
        """When a turn was last given to a request that waited."""
        self._waiting: deque[threading.Lock] = deque()
        self._urgent: deque[threading.Lock] = deque()
        self._lock = threading.Lock()

    def take(self, *, is_urgent: bool = False) -> bool:
        """Wait for a turn; return whether there was one in time."""
        with self._lock:
            asked_s = time.monotonic()
            self._hand_out(self._urgent, asked_s)  # the end of an overload may have freed turns
            if self._take_free(asked_s):
                return True
            is_burst = asked_s - self._full_s < BURST_S and not self._is_overloaded(asked_s)
            queue = self._urgent if is_urgent else self._waiting
            if len(queue) >= (self._count if is_burst or is_urgent else (self._fewer + 7) // 8):
                self._refused_s = asked_s
                return False
            mine = threading.Lock()
            mine.acquire()
            queue.append(mine)
        wait_s = URGENT_WAIT_S if is_urgent else BURST_S if is_burst else OVERLOAD_WAIT_S
        came = mine.acquire(timeout=wait_s)
        with self._lock:
            now_s = time.monotonic()
            if came or mine not in queue:
                self._adapt(now_s - self._given_s)
                return True
            queue.remove(mine)
            self._adapt(now_s - asked_s - wait_s)  # not late: then those at work only wait for the database
            self._hand_out(self._urgent, now_s)
            if self._take_free(now_s):
                return True
            self._refused_s = now_s
            return False

    def _take_free(self, now_s: float) -> bool:
        if self._busy >= self._limit(now_s):
            return False
        self._busy += 1
        if self._busy == self._count:
            self._full_s = now_s
        return True

    def give_back(self) -> None:
        """Give the turn to the urgent request that has waited longest, or else to another one."""
        with self._lock:
            self._busy -= 1
            now_s = time.monotonic()
            self._hand_out(self._urgent, now_s)
            self._hand_out(self._waiting, now_s)

    def _hand_out(self, queue: deque[threading.Lock], now_s: float) -> None:
        while queue and self._busy < self._limit(now_s):
            self._busy += 1
            self._given_s = now_s
            queue.popleft().release()

    def _is_overloaded(self, now_s: float) -> bool:
        return now_s - self._refused_s <= OVERLOAD_WAIT_S

    def _limit(self, now_s: float) -> int:
        return self._fewer if self._is_overloaded(now_s) else self._count

    def _adapt(self, late_s: float) -> None:
        """Let fewer or more be served in an overload, by how late a thread goes on after it was given a turn."""
        change = -1 if late_s > LATE_S else 1
        self._fewer = min(max(self._fewer + change, MIN_TURNS), self._count)


class _RefusedBody:
    """A body that raises an error when the application reads it."""

    def __init__(self, error: Exception) -> None:
        self._error = error

    def read(self, _size: int) -> bytes:
        raise self._error


def _read_chunked(environ: dict[str, Any], limit: int, *, is_file: bool) -> io.BytesIO | _RefusedBody:
    """Read a body without a length, up to one byte past its limit: that byte makes the application refuse it.

    granian reports a normal end of the body also when the connection has ended. A truncated JSON object is invalid by
    itself, but a truncated file or an empty body may look complete.
    """
    body = environ["wsgi.input"].read(limit + 1)
    if is_file or not body.strip():
        if not sockets.IS_LINUX:
            return _RefusedBody(field_error("Content-Length", "is required for this body, except on a Linux server"))
        if sockets.has_broken_request(int(environ["SERVER_PORT"]), environ.get("REMOTE_ADDR", "")):
            return _RefusedBody(TimeoutError())
    return io.BytesIO(body)


def take_turns(
    app: App,
    refuse: App,
    *,
    turns: int,
    max_body_bytes: int,
    max_file_bytes: Callable[[dict[str, Any]], int] = lambda _: 0,
) -> App:
    """Return a WSGI application that reads each body first, then calls `app`, at most `turns` times at once.

    When more is asked, `refuse` responds. Probes have turns of their own. `max_file_bytes` returns the limit of a
    request that takes a file, else 0.
    """
    requests, probes = Turns(turns), Turns(PROBE_TURNS)

    def respond(environ: dict[str, Any], start_response: Any) -> Iterable[bytes]:
        is_chunked = "HTTP_TRANSFER_ENCODING" in environ
        length = int(environ.get("CONTENT_LENGTH") or 0)
        file_limit = max_file_bytes(environ) if is_chunked or length > max_body_bytes else 0
        limit = file_limit or max_body_bytes
        if is_chunked:
            environ["wsgi.input"] = _read_chunked(environ, limit, is_file=bool(file_limit))
        elif 0 < length <= limit:  # the application refuses a larger body without reading it
            environ["wsgi.input"] = io.BytesIO(environ["wsgi.input"].read(length))
        path = environ.get("PATH_INFO")
        queue = probes if path in PROBES else requests
        if not queue.take(is_urgent=bool(FINISHES_ORDER.fullmatch(f"{environ.get('REQUEST_METHOD')} {path}"))):
            return refuse(environ, start_response)  # type: ignore[no-any-return]
        sockets.in_progress[threading.get_native_id()] = environ.get("REMOTE_ADDR", ""), time.monotonic()
        try:
            body = app(environ, start_response)
            if isinstance(body, list) or IS_STREAMED in environ:
                return body  # type: ignore[no-any-return]
            with closing(body):
                return list(body)  # granian sends a list in one piece, which costs less than an iterator
        finally:
            del sockets.in_progress[threading.get_native_id()]
            queue.give_back()

    return respond
