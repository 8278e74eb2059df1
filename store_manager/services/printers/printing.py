"""Prints on a network printer, and opens its drawer. Only the setting PRINTERS names an address."""

from __future__ import annotations

from typing import TYPE_CHECKING

import structlog

from store_manager.errors import PrinterNotSetUp, PrinterSilent
from store_manager.services.access import callers
from store_manager.services.printers import connections, drawers, escpos
from store_manager.services.shop import shop
from store_manager.settings.printers import parse_printers

if TYPE_CHECKING:
    from collections.abc import Callable

    from store_manager.settings import Settings
    from store_manager.settings.printers import PrinterAddress

THREADS_PER_JOB = 4
"""At most a quarter of the server's threads wait for printers."""

log = structlog.get_logger(__name__)


def list_printers(settings: Settings) -> dict[str, PrinterAddress]:
    """Return the printers that the operator has named."""
    return parse_printers(",".join(settings.printers))


def find_owner(printer: str) -> str | None:
    """Return the till whose code a printer has as its name. Only the cash of that till explains its drawer's pulses."""
    return printer if shop.current().location_of_till(printer) else None


def print_job(settings: Settings, till: str, printer: str, job: bytes) -> None:
    """Pass a job to a printer. Raises `RequestInvalid`, `PrinterNotSetUp`, and what `connections.send` does."""
    if not escpos.check(job):
        _send(settings, printer, job)
        return
    try:
        _send(settings, printer, job, lambda: _log_pulse(till))
    except PrinterSilent:  # the drawer may be open
        drawers.account_for_pulse(till, printer)
        raise
    drawers.account_for_pulse(till, printer)


def open_drawer(settings: Settings, till: str, printer: str) -> None:
    """List an opening without a sale, then open the drawer. A printer that can't be reached leaves no entry."""

    def record() -> None:
        drawers.record_opening(till)
        _log_pulse(till)

    _send(settings, printer, escpos.PULSE, record)


def _log_pulse(till: str) -> None:
    log.info("drawer_pulse", till=till, by=callers.caller_name())


def _send(settings: Settings, printer: str, job: bytes, before: Callable[[], None] = lambda: None) -> None:
    address = list_printers(settings).get(printer)
    if address is None:
        raise PrinterNotSetUp(f"The setting PRINTERS has no printer with the name {printer}.")
    connections.send(address, job, max_jobs=max(1, settings.http_threads // THREADS_PER_JOB), before=before)
