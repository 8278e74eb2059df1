"""Closes a month by itself, 35 days after its end, once the store has run undisturbed for a week.

After an upgrade, a restore, a reopening or a jump of the clock, people need time to enter what is missing. So the store
counts the days on which a server has run since then.
"""

from __future__ import annotations

from datetime import date, timedelta
from typing import NamedTuple

import structlog

from store_manager import clocks
from store_manager.dao import clock_resets as clock_reset_rows
from store_manager.dao import metadata as metadata_rows
from store_manager.dao import month_closings as closing_rows
from store_manager.models.locations import MAIN
from store_manager.models.month_closings import ClosingAction, next_month
from store_manager.services.reports import closed_stock_sums, month_closings
from store_manager.services.system import leases, restores, upgrades
from store_manager.services.valuation.bases import Basis

INTERVAL_S = 300.0

CLOSES_AFTER = timedelta(days=35)
WAITING_DAYS = 7
"""How many running days pass between the day of a disturbance and that of a closing."""

MAX_PAUSE = timedelta(days=5)
"""A longer time without a server counts as a jump of the clock. A shorter jump still leaves offline tills 30 days."""

RUNNING_DAYS = "running_days"
"""The name of the metadata entry. It is not written before the upgrade is finished."""

log = structlog.get_logger(__name__)


class RunningDays(NamedTuple):
    """How many days a server has run after the day of the last of some `disturbances`, and which day was the last."""

    days: int
    last_day: date
    disturbances: str

    def __str__(self) -> str:
        return f"{self.days} {self.last_day} {self.disturbances}"

    @classmethod
    def parse(cls, text: str) -> RunningDays:
        """Return the count that was stored as this text."""
        days, last_day, disturbances = text.split(" ", 2)
        return cls(int(days), date.fromisoformat(last_day), disturbances)


class Schedule(NamedTuple):
    """The last closed day, the oldest month that can be closed now, and the day on which that closes by itself."""

    closed_until: date | None
    next_month: date | None
    closes_on: date | None


def read_schedule() -> Schedule:
    """Return what is closed, and what comes next if a server runs on every day from now on."""
    closed_until = month_closings.find_closed_until()
    month = month_closings.find_next_month(closed_until) if upgrades.is_finished() else None
    if month is None:
        return Schedule(closed_until, None, None)
    basis = Basis.of()
    today = basis.day_of(clocks.now())
    running = _count_day(metadata_rows.find(RUNNING_DAYS), today)
    after_waiting = today + timedelta(days=max(0, WAITING_DAYS + 1 - running.days))
    after_set_up = dict(basis.set_up_days)[MAIN] + timedelta(days=1)
    return Schedule(closed_until, month, max(_due_day_of(month), after_waiting, after_set_up))


def catch_up() -> None:
    """Count today as a running day, sum the closed months that lack their sums, and close the months that are due."""
    if not upgrades.is_finished():
        return
    today = Basis.of().day_of(clocks.now())
    stored = metadata_rows.find(RUNNING_DAYS)
    running = str(_count_day(stored, today))
    if running != stored:
        metadata_rows.record(RUNNING_DAYS, running)
    with leases.hold("month closings") as is_mine:
        if is_mine:
            closed_stock_sums.catch_up()
            _close_due_months(today)


def _close_due_months(today: date) -> None:
    _, month, closes_on = read_schedule()
    if month is None or closes_on is None or closes_on > today:
        return
    while _due_day_of(next_month(month)) <= today:
        month = next_month(month)
    _, is_new = month_closings.close(month)
    if is_new:
        log.info("month_closed", month=f"{month:%Y-%m}")


def _due_day_of(month: date) -> date:
    return next_month(month) - timedelta(days=1) + CLOSES_AFTER


def _count_day(stored: str | None, today: date) -> RunningDays:
    """Return the stored count with today, or a new count if something has disturbed the store."""
    disturbances = _describe_disturbances()
    former = RunningDays.parse(stored) if stored else None
    if former and former.disturbances == disturbances and timedelta(0) <= today - former.last_day <= MAX_PAUSE:
        return RunningDays(former.days + (today > former.last_day), today, disturbances)
    return RunningDays(0, today, disturbances)


def _describe_disturbances() -> str:
    """Return a text that changes with each upgrade, restore, reset of the clock and reopening."""
    reopenings = sum(row.action == ClosingAction.REOPENED for row in closing_rows.list_all())
    return f"{upgrades.RELEASE}/{restores.find_time()}/{clock_reset_rows.find_mark()}/{reopenings}"
