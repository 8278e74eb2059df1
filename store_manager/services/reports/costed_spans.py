"""What this process remembers of the cost of sales, so that the next report reads no lines of the same days.

`cost_of_sales` uses an entry only after it has read that neither the span's sales nor their costs have changed.
"""

from __future__ import annotations

import threading
import time
from dataclasses import dataclass, field
from typing import TYPE_CHECKING, Any

from store_manager.dao.caches import StoreCache

if TYPE_CHECKING:
    from collections.abc import Hashable


MAX_SIZE = 150_000
"""How many groups and products all entries may have together. They need about 50 MB."""

MAX_AGE_S = 3_600.0
"""Nothing tells a process that the nodes were set back to a snapshot, so it trusts no entry for longer."""


@dataclass(frozen=True)
class CostedSpan:
    """The sales of a span by their groups."""

    groups: dict[Any, Any]
    cost_hashes: dict[str, tuple[int, int]]
    """For each tracked product, the hash of its costs of all days, and that of its costs in the span."""
    made_s: float = field(default_factory=time.monotonic)

    @property
    def size(self) -> int:
        """What it counts towards `MAX_SIZE`."""
        return 100 + len(self.groups) + len(self.cost_hashes)


_kept: StoreCache[dict[Hashable, CostedSpan]] = StoreCache(dict)
_lock = threading.Lock()


def find(key: Hashable) -> CostedSpan | None:
    """Return an entry, unless it is too old."""
    found = _kept.value.get(key)
    return found if found and time.monotonic() - found.made_s < MAX_AGE_S else None


def keep(key: Hashable, span: CostedSpan) -> None:
    """Remember an entry, and forget the oldest ones to make room."""
    kept = _kept.value
    with _lock:
        kept.pop(key, None)
        kept[key] = span
        size = sum(one.size for one in kept.values())
        while size > MAX_SIZE:
            size -= kept.pop(next(iter(kept))).size
