"""Starts the audits of `store-manager run`, each in a process of low priority whose memory is free again afterwards."""

from __future__ import annotations

import os
import threading
import time
from contextlib import closing, contextmanager
from dataclasses import dataclass
from typing import TYPE_CHECKING

from store_manager import machine_files
from store_manager.database import connections
from store_manager.hosting.system import background_tasks
from store_manager.maintenance import clock_reset
from store_manager.maintenance.audit import nightly
from store_manager.maintenance.backups import marks
from store_manager.services.system import alarms, upgrades
from store_manager.utils import journald
from store_manager.utils.clock_records import to_moment

if TYPE_CHECKING:
    from collections.abc import Callable, Iterator

    from store_manager.hosting.run.deployments import Deployment
    from store_manager.settings import Settings

RETRY_S = 3600.0
"""How long the schedule rests after an audit."""

MAX_ATTEMPTS = 3
"""After this many audits in a row have failed to finish, for example at closing time, the owner is told."""


@contextmanager
def scheduled(deployment: Deployment, settings: Settings) -> Iterator[None]:
    """Audit a managed installation whenever that is due, and any watched shop after a long pause or a wrong clock."""
    if not (settings.store_address or deployment.find_clock_watch()):
        yield
        return
    stopping = threading.Event()
    thread = threading.Thread(target=_audit_when_due, args=(deployment, settings, stopping), name="audits", daemon=True)
    thread.start()
    try:
        yield
    finally:
        stopping.set()
        thread.join()


def _audit_when_due(deployment: Deployment, settings: Settings, stopping: threading.Event) -> None:
    """Ask the schedule again and again, and run each audit that is due, until the store stops."""
    schedule = _Schedule(deployment, settings)
    # After a start, recovery first finishes what the stop has interrupted.
    pause_s = settings.order_pending_limit_s + 3 * settings.recovery_interval_s
    while not stopping.wait(pause_s):
        clock_work = schedule.read_clock_work()
        schedule.postpone_unless_auditor()
        if not schedule.is_due(clock_work):
            continue
        _count_attempt(settings)
        if _await_audit(settings, stopping, clock_work.wrong_spans):
            schedule.note_finished(clock_work)
        else:
            schedule.note_unfinished(clock_work)


@dataclass(frozen=True)
class _ClockWork:
    """What the clock's record asks of an audit at one moment. The record may ask for more while that audit runs."""

    repairs: int
    """How many long pauses and leaps of the clock have asked for an audit."""
    wrong_spans: list[tuple[float, float]]
    """The times, from 1970, whose sales have yet to be flagged."""


class _Schedule:
    """Decides when an audit begins. After each audit, the schedule rests for `RETRY_S`, which is an hour.

    | an audit begins if                                           | on             | during the rest |
    |--------------------------------------------------------------|----------------|-----------------|
    | the clock asks for more repairs than were tried in vain      | this machine   | yes             |
    | AUDIT_FAILED was open at the start, or the last did not end  | this machine   | no              |
    | the nightly audit of a managed installation is due           | the auditor    | no              |

    So if the audit for one leap is interrupted at 10:00, the next begins at 11:00, or at once after a second leap.
    """

    def __init__(self, deployment: Deployment, settings: Settings) -> None:
        self._deployment = deployment
        self._settings = settings
        self._watch = deployment.find_clock_watch()
        # A restore or an upgrade may have ended the cause of the alarm.
        self._must_repeat = any(alarm.code == "AUDIT_FAILED" for alarm in alarms.list_open(settings))
        self._rests_until_s = 0.0
        self._repairs_tried_in_vain = 0

    def read_clock_work(self) -> _ClockWork:
        """Return what the clock's record asks for now. A shop whose clock is not watched has no such work."""
        if self._watch is None:
            return _ClockWork(repairs=0, wrong_spans=[])
        return _ClockWork(self._watch.record.repairs_due, list(self._watch.record.wrong_spans))

    def postpone_unless_auditor(self) -> None:
        """Keep resting while another machine audits, so that no audit begins at the moment when that one fails."""
        if not self._must_repeat and not self._deployment.is_auditor():
            self._rest()

    def is_due(self, clock_work: _ClockWork) -> bool:
        """Tell whether an audit begins now."""
        if clock_work.repairs > self._repairs_tried_in_vain:
            return True
        if time.monotonic() < self._rests_until_s:
            return False
        is_managed = bool(self._settings.store_address)
        return self._must_repeat or (is_managed and nightly.is_due())

    def note_finished(self, done: _ClockWork) -> None:
        """Rest, and take the work that the audit has done from the clock's record."""
        self._must_repeat = False
        self._repairs_tried_in_vain = 0
        self._rest()
        if self._watch:
            with self._watch.changing() as record:
                record.repairs_due -= done.repairs
                del record.wrong_spans[: len(done.wrong_spans)]

    def note_unfinished(self, tried: _ClockWork) -> None:
        """Rest, and repeat the audit afterwards."""
        self._must_repeat = True
        self._repairs_tried_in_vain = tried.repairs
        self._rest()

    def _rest(self) -> None:
        self._rests_until_s = time.monotonic() + RETRY_S


def _count_attempt(settings: Settings) -> None:
    """Count an audit that begins, and tell the owner if the last `MAX_ATTEMPTS` have not finished.

    The count is on the disk, so it outlasts a restart. An audit that finishes deletes it.
    """
    unfinished = machine_files.AUDIT_ATTEMPTS.find() or 0
    if unfinished >= MAX_ATTEMPTS:
        alarms.begin(settings, "AUDIT_UNFINISHED", "The store was stopped meanwhile, or its log has an error.")
    machine_files.AUDIT_ATTEMPTS.write_or_log(unfinished + 1)


def _await_audit(settings: Settings, stopping: threading.Event, spans: list[tuple[float, float]]) -> bool:
    """Run `_audit` in a child process, and tell whether it has finished. The store's stop ends it early."""
    try:
        with background_tasks.running(_audit, settings, spans, log_level="ERROR") as audit:
            while not audit.has_ended():
                if stopping.wait(1):
                    return False
    except OSError as error:
        journald.say(f"The audit did not start: {error}")
        return False
    if audit.lacks_database and journald.is_wanted():  # the outage has its own warning
        journald.write("The audit is put off, because the database does not respond.", journald.Priority.INFO)
    elif audit.failure:
        journald.say(f"The audit did not finish: {audit.failure}")
    return not audit.failure


def _audit(settings: Settings, _report: Callable[[float], None], spans: list[tuple[float, float]]) -> None:
    """Audit the store, mark the backups that must stay, and flag the sales of these times."""
    os.nice(10)
    with closing(connections.connect(settings)) as database:
        database.prepare()
        upgrades.require_servable()
        nightly.run(settings)
        marks.mark_kept(settings)
        for first_s, last_s in spans:
            clock_reset.flag_sales(to_moment(first_s), to_moment(last_s))
