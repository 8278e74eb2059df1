"""Looks at the database again and again, so that systemd's journal can tell when an outage begins and ends."""

from __future__ import annotations

from functools import partial
from typing import TYPE_CHECKING

from store_manager import log_outages
from store_manager.dao import metadata as metadata_rows
from store_manager.errors import DatabaseUnavailable
from store_manager.services.system.store_id import STORE_ID
from store_manager.services.upkeep import jobs
from store_manager.utils import journald

if TYPE_CHECKING:
    from collections.abc import Callable

INTERVAL_S = 2.0


def start(require_database: Callable[[], object]) -> None:
    """Begin to look, if this process writes to the journal."""
    if journald.is_wanted():
        log_outages.watch = log_outages.Watch()
        run = partial(look, log_outages.watch, require_database)
        job = jobs.Job("outages", run, INTERVAL_S, "database_not_watched", "database_not_watched", jitter=0)
        jobs.start([job], lambda: None)  # it must also run while there is no connection


def look(watch: log_outages.Watch, require_database: Callable[[], object]) -> None:
    """Read one row, and tell the watch how that went."""
    was_told = watch.is_told()
    try:
        require_database()
        metadata_rows.find(STORE_ID)
    except DatabaseUnavailable:
        watch.note_failure()
    else:
        watch.note_success(was_told=was_told)
