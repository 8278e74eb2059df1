"""Starts the audits of `store-manager run`, each in a process of low priority whose memory is free again afterwards."""

from __future__ import annotations

import os
import sys
import threading
import time
from contextlib import closing, contextmanager
from typing import TYPE_CHECKING

from store_manager import machine_files
from store_manager.database import connections
from store_manager.hosting.system import background_tasks
from store_manager.maintenance import clock_reset
from store_manager.maintenance.audit import nightly
from store_manager.maintenance.backups import marks
from store_manager.services.system import alarms
from store_manager.utils.clock_records import to_moment

if TYPE_CHECKING:
    from collections.abc import Callable, Iterator

    from store_manager.hosting.run.deployments import Deployment
    from store_manager.settings import Settings

RETRY_S = 3600.0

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
    watch = deployment.find_clock_watch()
    # A restore or an upgrade may have ended the cause of an alarm.
    is_wanted = any(alarm.code == "AUDIT_FAILED" for alarm in alarms.list_open(settings))
    next_s, tried = 0.0, 0
    # After a start, recovery first finishes what the stop has interrupted.
    while not stopping.wait(settings.order_pending_limit_s + 3 * settings.recovery_interval_s):
        repairs, spans = (watch.record.repairs_due, list(watch.record.wrong_spans)) if watch else (0, [])
        is_due = is_wanted or (settings.store_address and nightly.is_due())
        if not (is_wanted or deployment.is_auditor()):
            next_s = time.monotonic() + RETRY_S  # so no audit begins at the moment when another machine fails
        if repairs > tried or (is_due and time.monotonic() >= next_s):
            attempts = machine_files.AUDIT_ATTEMPTS.find() or 0
            if attempts >= MAX_ATTEMPTS:
                alarms.begin(settings, "AUDIT_UNFINISHED", "The store was stopped meanwhile, or its log has an error.")
            machine_files.AUDIT_ATTEMPTS.write_or_log(attempts + 1)
            is_wanted = not _await_audit(settings, stopping, spans)
            next_s, tried = time.monotonic() + RETRY_S, repairs if is_wanted else 0
            if watch and not is_wanted:
                with watch.changing() as record:
                    record.repairs_due -= repairs
                    del record.wrong_spans[: len(spans)]


def _await_audit(settings: Settings, stopping: threading.Event, spans: list[tuple[float, float]]) -> bool:
    """Run an audit, flag the sales of these times, and tell whether that has finished."""
    try:
        with background_tasks.running(_audit, settings, spans, log_level="ERROR") as audit:
            while not audit.has_ended():
                if stopping.wait(1):
                    return False
    except OSError as error:
        sys.stderr.write(f"The audit did not start: {error}\n")
        return False
    if audit.failure:
        sys.stderr.write(f"The audit did not finish: {audit.failure}\n")
    return not audit.failure


def _audit(settings: Settings, _report: Callable[[float], None], spans: list[tuple[float, float]]) -> None:
    os.nice(10)
    with closing(connections.connect(settings)) as database:
        database.prepare()
        nightly.run(settings)
        marks.mark_kept(settings)
        for first_s, last_s in spans:
            clock_reset.flag_sales(to_moment(first_s), to_moment(last_s))
