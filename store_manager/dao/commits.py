"""The rows that this process has just committed, for the thread that sends webhooks at once."""

from __future__ import annotations

import threading
from collections import deque
from typing import TYPE_CHECKING

from store_manager.dao.caches import StoreCache

if TYPE_CHECKING:
    from store_manager.models.base import StoreModel

MAX_ROWS = 2_000
"""If nobody takes the rows, the oldest are dropped. The feed has their events."""

_rows: StoreCache[deque[StoreModel]] = StoreCache(lambda: deque(maxlen=MAX_ROWS))
_has_rows = threading.Event()


def note(row: StoreModel) -> None:
    """Note a row that a conditional write has stored. This never waits."""
    _rows.value.append(row)
    if not _has_rows.is_set():
        _has_rows.set()


def wait() -> None:
    """Wait until a row was noted."""
    _has_rows.wait()


def take() -> list[StoreModel]:
    """Return the noted rows, and forget them. Only one thread may call this."""
    _has_rows.clear()
    noted = _rows.value
    return [noted.popleft() for _ in range(len(noted))]
