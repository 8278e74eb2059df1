"""Decides which changes are listed by day instead of by month, so that no partition grows too large.

Each process counts what it lists in a scope on a day. After `QUIET_CHANGES`, it announces the day, and from then on
uses the day's partitions. Readers read the months and the announced days, so either partition is right for any change.
"""

from __future__ import annotations

from collections import Counter
from datetime import date
from functools import partial

from store_manager.dao import changes as change_rows
from store_manager.dao.caches import StoreCache
from store_manager.utils import parallel

QUIET_CHANGES = 1_000
MAX_COUNTED = 10_000

_counts = StoreCache(Counter[tuple[str, date]])
_announced = StoreCache(set[tuple[str, date]])


def count_change(scope: str, day: date) -> bool:
    """Count a change, and return whether to list it by day. It never waits for the database."""
    scope_day, counts = (scope, day), _counts.value
    if scope_day in _announced.value:
        return True
    if len(counts) > MAX_COUNTED:
        counts.clear()
        _announced.value.clear()
    counts[scope_day] += 1
    if counts[scope_day] >= QUIET_CHANGES:
        counts[scope_day] = 0  # if the announcement fails, a later change tries again
        parallel.run_in_background(partial(_announce, scope_day))
    return False


def _announce(scope_day: tuple[str, date]) -> None:
    change_rows.announce_day(*scope_day)
    _announced.value.add(scope_day)
