"""How far the long requests of this process are, so that a caller who waits can ask for it."""

from __future__ import annotations

import threading

from store_manager import logs

MAX_REQUESTS = 100
"""The progress of so many requests is kept. The one that began first makes room."""

_percents: dict[str, int] = {}
_lock = threading.Lock()


def note(done: float) -> None:
    """Note which share of the present request's work is done. It never falls, and stays below 100 %."""
    if request_id := logs.request_id.get():
        with _lock:
            _percents[request_id] = max(_percents.get(request_id, 0), min(int(100 * done), 99))
            if len(_percents) > MAX_REQUESTS:
                del _percents[next(iter(_percents))]


def find_percent(request_id: str) -> int | None:
    """Return how far a request is, or None if it has noted nothing in this process."""
    return _percents.get(request_id)
