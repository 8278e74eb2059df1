"""The scheduled audit of a managed installation: when it is due, how it yields to the tills, and what it repairs."""

from __future__ import annotations

import sys
import time
from datetime import timedelta
from typing import TYPE_CHECKING

from store_manager import clocks, machine_files
from store_manager.dao import intents as intent_rows
from store_manager.dao import listings as listing_rows
from store_manager.maintenance.audit import runs
from store_manager.maintenance.audit.findings import Finding, GracePeriod
from store_manager.maintenance.audit.verdicts import Verdict
from store_manager.models.intents import Scope
from store_manager.services.shop import regions, shop

if TYPE_CHECKING:
    from store_manager.settings import Settings

QUIET_TIME = timedelta(hours=3)
"""How long after the shop's midnight the audit is due."""

WORK_PER_DAY_S, MAX_DAYS = 900, 7
"""Each quarter of an hour that an audit works puts the next one off by another day."""

BUSY_FOR = timedelta(minutes=1)
"""How long the tills count as busy after a sale."""

TURN_S, REST_PER_WORK, MAX_REST_S = 0.2, 4, 30
"""While the tills are busy, the audit works in short turns, and rests after each."""


def is_due() -> bool:
    """Tell whether the time of the next audit has come, or is so far away that a wrong clock has set it."""
    due_at = machine_files.AUDIT_DUE.find()
    if due_at is None:
        return True
    left = due_at - clocks.now()
    return not timedelta(0) < left < timedelta(days=MAX_DAYS + 1)


def run(settings: Settings) -> None:
    """Audit the store, begin or end its alarm, and note when the next audit is due.

    It repairs only if every fault has a repair, and none shows that a row is lost.
    """
    verdict, work_s = _audit(settings, repair=False)
    if verdict.faults and verdict.is_repairable:
        verdict, _ = _audit(settings, repair=True)
    verdict.conclude()
    if verdict.faults:
        sys.stderr.write(f"The audit left {len(verdict.faults):,} wrong. `store-manager audit` shows what.\n")
    shop.read()
    timezone, days = regions.timezone_of(settings), min(1 + work_s // WORK_PER_DAY_S, MAX_DAYS)
    midnight, _ = clocks.bounds_of_day(clocks.day_of(clocks.now(), timezone) + timedelta(days), timezone)
    machine_files.AUDIT_DUE.write_or_log(midnight + QUIET_TIME)


def _audit(settings: Settings, *, repair: bool) -> tuple[Verdict, float]:
    """Return the verdict, and the seconds that the audit took without its rests."""
    verdict, work_s, began_s = Verdict(settings), 0.0, time.monotonic()
    for event in runs.run(runs.plan(GracePeriod.of(settings)), repair=repair):
        if isinstance(event, Finding):
            verdict.add(event)
        elif (turn_s := time.monotonic() - began_s) >= TURN_S:
            if _are_tills_busy():
                time.sleep(min(REST_PER_WORK * turn_s, MAX_REST_S))
            work_s, began_s = work_s + turn_s, time.monotonic()
    return verdict, work_s


def _are_tills_busy() -> bool:
    after, until = listing_rows.time_of(clocks.now() - BUSY_FOR), listing_rows.time_of(clocks.now())
    return bool(intent_rows.list_between([Scope.PLACING], after=after, until=until, limit=1))
