"""Lets the later pages of a report use what an earlier page has read, if that is the same for all and takes long."""

from __future__ import annotations

import time
from typing import TYPE_CHECKING

from store_manager.dao.caches import StoreCache

if TYPE_CHECKING:
    from collections.abc import Callable, Hashable


SHARED_S = 120.0


class PageShare[T]:
    """What the pages of one kind of report have read in this process, for `SHARED_S`."""

    def __init__(self) -> None:
        self._kept: StoreCache[dict[Hashable, tuple[float, T]]] = StoreCache(dict)

    def begin(self, key: Hashable) -> None:
        """Call this for a first page, so that no page of this report uses an earlier reading."""
        self._kept.value = {one: kept for one, kept in self._list_recent().items() if one != key}

    def get(self, key: Hashable, read: Callable[[], T]) -> T:
        """Return what was read for this key, or read it."""
        if (kept := self._list_recent().get(key)) is None:
            found = read()
            kept = time.monotonic(), found
            self._kept.value = self._list_recent() | {key: kept}
        return kept[1]

    def _list_recent(self) -> dict[Hashable, tuple[float, T]]:
        oldest_s = time.monotonic() - SHARED_S
        return {key: kept for key, kept in self._kept.value.items() if kept[0] > oldest_s}
