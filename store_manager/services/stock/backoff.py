"""Backs off when other processes write the same stock.

A batch that loses a race costs as much as one that applies. So a process that has lost one reads the balance again
before each batch. If it still loses, it pauses between its batches: they become larger, and rarely meet another.
Only the cost depends on this, because every batch is conditioned on the stock's version.
"""

from __future__ import annotations

import random
import time
from typing import TYPE_CHECKING, NamedTuple

from store_manager.services.stock.ledger_archive import MAX_REMEMBERED_PRODUCTS

if TYPE_CHECKING:
    from store_manager.models.stocks import StockId

REMEMBERED_S = 10.0
"""For how long after a lost race a product counts as shared with other processes."""

GROWTH, DECAY = 2.0, 0.95
"""How the pause changes after a batch that lost a race, and after one that did not."""

FIRST_PAUSE_ATTEMPTS, MAX_PAUSE_ATTEMPTS = 2, 5
MAX_PAUSE_S = 1.0
"""The mean pause, counted in attempts to write, and its limit when the database is slow."""


class _Rivalry(NamedTuple):
    pause_s: float
    end_s: float


class Backoff:
    """The products that other processes write too. Only the group commit of a product calls these methods for it."""

    def __init__(self) -> None:
        self._rivalries: dict[StockId, _Rivalry] = {}

    def is_shared(self, stock_id: StockId) -> bool:
        """Tell whether this process has recently lost a race for a product."""
        return self._find(stock_id) is not None

    def note_batch(self, stock_id: StockId, *, lost_races: int, took_s: float) -> None:
        """Adapt the pause of a product to a batch that has just ended."""
        known = self._find(stock_id)
        if lost_races:
            attempt_s = took_s / (lost_races + 1)
            wanted_s = max(GROWTH * known.pause_s, FIRST_PAUSE_ATTEMPTS * attempt_s) if known else 0.0
            if len(self._rivalries) > MAX_REMEMBERED_PRODUCTS:
                self._rivalries.clear()
            pause_s = min(wanted_s, MAX_PAUSE_ATTEMPTS * attempt_s, MAX_PAUSE_S)
            self._rivalries[stock_id] = _Rivalry(pause_s, time.monotonic() + REMEMBERED_S)
        elif known:
            self._rivalries[stock_id] = known._replace(pause_s=DECAY * known.pause_s)

    def choose_pause_s(self, stock_id: StockId) -> float:
        """Return how long to leave a product to the others. It varies, so that two processes do not stay in step."""
        known = self._find(stock_id)
        return known.pause_s * random.uniform(0.5, 1.5) if known else 0.0  # noqa: S311 - no secret

    def _find(self, stock_id: StockId) -> _Rivalry | None:
        known = self._rivalries.get(stock_id)
        return known if known and time.monotonic() < known.end_s else None
