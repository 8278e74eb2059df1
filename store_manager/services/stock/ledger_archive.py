"""Archives old movements: moves them from a stock's partition to the ledger, so that a hot product stays fast.

A background thread copies them to the ledger. The next batch that changes the stock also deletes them from the
partition, so that no caller waits for the copy, and the deletion costs no extra round trip. If several processes sell
the product, one of them copies under a lease. Two copies would be equal, and only one deletion applies.
"""

from __future__ import annotations

import time
from concurrent.futures import ThreadPoolExecutor
from contextlib import suppress
from dataclasses import dataclass
from datetime import timedelta
from typing import TYPE_CHECKING
from uuid import uuid4

import structlog

from store_manager import clocks
from store_manager.dao import clock_resets as clock_reset_rows
from store_manager.dao import stocks as stock_rows
from store_manager.dao.caches import StoreCache
from store_manager.errors import StoreError
from store_manager.services.system import leases

if TYPE_CHECKING:
    from store_manager.models.stocks import Stock, StockId

MIN_MOVEMENTS = 256
"""A stock's movements are archived once its partition has at least this many movements."""

ARCHIVE_SIZE = 128
"""How many movements one archive run copies."""

MIN_VERSIONS_BETWEEN = 64
"""How many versions of a stock lie between two archive runs: half of `ARCHIVE_SIZE`, so that they catch up."""

MIN_AGE = timedelta(seconds=60)
"""Only movements older than any request are archived, because a request may still look for its own operation."""

PAUSE_S = 5.0
"""How long a product is left alone when its movements are not old enough."""

THREADS = 8

MAX_COPIED_PRODUCTS = 1_000
MAX_REMEMBERED_PRODUCTS = 10_000

log = structlog.get_logger(__name__)


@dataclass(frozen=True)
class _Cooldown:
    """No archive run for a product before it has this version, nor before this time (monotonic)."""

    version: int
    end_s: float

    def is_over(self, version: int) -> bool:
        return version >= self.version and time.monotonic() >= self.end_s


class Archiver:
    """Runs the archiving of this process."""

    def __init__(self) -> None:
        self._holder = uuid4()
        self._cooldowns: StoreCache[dict[StockId, _Cooldown]] = StoreCache(dict)
        self.copied: StoreCache[dict[StockId, stock_rows.LedgerCopy]] = StoreCache(dict)
        """By product, the movements that the next batch may delete from the stock partition."""
        self._pool = ThreadPoolExecutor(THREADS, thread_name_prefix="stock-drain")

    def consider(self, head: Stock, *, is_shared: bool = False) -> None:
        """Start an archive run if this stock, which was just changed, has many movements in its partition."""
        copied = self.copied.value.get(head.stock_id)
        if copied is not None:
            if head.drained != copied.drained:  # they were deleted
                self.copied.value.pop(head.stock_id, None)
            return
        if head.version - head.drained < MIN_MOVEMENTS:
            return
        cooldown = self._cooldowns.value.get(head.stock_id)
        if cooldown is not None and not cooldown.is_over(head.version):
            return
        if len(self._cooldowns.value) > MAX_REMEMBERED_PRODUCTS:
            self._cooldowns.value.clear()
        self._cooldowns.value[head.stock_id] = _Cooldown(
            head.version + MIN_VERSIONS_BETWEEN, time.monotonic() + PAUSE_S
        )
        with suppress(RuntimeError):  # no thread can be started: a later change will try again
            self._pool.submit(self._copy, head, is_shared=is_shared)

    def _copy(self, head: Stock, *, is_shared: bool) -> None:
        before = clocks.now() - MIN_AGE
        try:
            oldest = stock_rows.list_unarchived(head, limit=ARCHIVE_SIZE)
            movements = [
                row for row in oldest if row.created_at < before or clock_reset_rows.is_left_behind(row.created_at)
            ]
            if len(movements) < ARCHIVE_SIZE:
                return
            if is_shared and not leases.hold_for_a_term(f"ledger {head.stock_id}", self._holder):
                return
            copied = stock_rows.copy_to_ledger(head, movements)
        except StoreError:
            return  # a later change will try again
        except Exception:  # nobody waits for this thread, so the error would be lost
            log.exception("copy_to_ledger_failed", product_id=str(head.stock_id))
            return
        if len(self.copied.value) > MAX_COPIED_PRODUCTS:
            self.copied.value.clear()  # they will be copied again
        self.copied.value[head.stock_id] = copied
        self._cooldowns.value[head.stock_id] = _Cooldown(head.version + MIN_VERSIONS_BETWEEN, 0.0)
