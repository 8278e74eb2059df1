"""The backups that are never deleted, because a managed installation may need them after a failed audit.

The machine keeps their names beside its alarms, so a damaged or restored database does not forget them.
Metadata entries of the same names tell the shop's other machines.
"""

from __future__ import annotations

import os
from contextlib import suppress
from typing import TYPE_CHECKING

import structlog

from store_manager import machine_files
from store_manager.dao import metadata as metadata_rows
from store_manager.errors import StoreError

if TYPE_CHECKING:
    from store_manager.machine_files import Note

_MUST_STAY = (
    machine_files.BACKUP_BEFORE_AUDIT,
    machine_files.BACKUP_BEFORE_PASSED_AUDIT,
    machine_files.BACKUPS_KEPT_FOR_GOOD,
)

log = structlog.get_logger(__name__)


def find(note: Note[list[str]]) -> list[str]:
    """Return the addresses that any machine has written last into a note, or else those of this machine."""
    with suppress(StoreError):
        if shared := metadata_rows.find(note.name):
            return shared.splitlines()
    return note.find() or []


def write(note: Note[list[str]], addresses: list[str]) -> None:
    """Replace a note, first on this machine. A failure is only logged, so that an audit still raises its alarm."""
    write_here(note, addresses)
    try:
        metadata_rows.record(note.name, "\n".join(sorted(set(addresses))))
    except StoreError as error:
        log.warning("kept_backups_not_shared", reason=error.message)


def keep_for_good(addresses: list[str]) -> None:
    """Add backups to those that are kept for good, and share those that only this machine knows."""
    note = machine_files.BACKUPS_KEPT_FOR_GOOD
    shared = find(note)
    own = note.find() or []
    if kept := [*addresses, *shared, *own]:
        write(note, kept)


def write_here(note: Note[list[str]], lines: list[str]) -> None:
    """Replace a note on this machine alone. A failure is logged as an error."""
    try:
        note.write(lines)
    except OSError as error:
        log.error("alarm_note_not_written", path=str(note.path), reason=error.strerror)  # noqa: TRY400 - the audit goes on


def are_known() -> bool:
    """Tell whether this machine can read each of its notes about backups that must stay."""
    return all(note.find() is not None or not os.path.lexists(note.path) for note in _MUST_STAY)


def list_names(*notes: Note[list[str]]) -> set[str]:
    """Return the file names in these notes, here or shared. By default, they are all the backups that must stay."""
    notes = notes or _MUST_STAY
    addresses = [address for note in notes for address in note.find() or []]
    for note in notes:
        addresses += (metadata_rows.find(note.name) or "").splitlines()
    return {address.rpartition("/")[2] for address in addresses}
