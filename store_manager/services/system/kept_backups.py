"""The backups that are never deleted, because a managed installation may need them after a failed audit.

The machine keeps their names beside its alarms, so a damaged or restored database does not forget them.
Metadata entries of the same names tell the shop's other machines.
"""

from __future__ import annotations

import os
from contextlib import suppress
from typing import TYPE_CHECKING

import structlog

from store_manager.dao import metadata as metadata_rows
from store_manager.errors import StoreError
from store_manager.services.system import alarms
from store_manager.utils import durable_files

if TYPE_CHECKING:
    from collections.abc import Iterable

NEWEST, BEFORE_AUDIT, BEFORE_PASSED_AUDIT, FOR_GOOD = "backup-newest", "backup-audited", "backup-sound", "backups-kept"
"""The names of the notes. Each line of one is the address of a backup."""

log = structlog.get_logger(__name__)


def find(note: str) -> list[str]:
    """Return the addresses that any machine has written last into a note, or else those of this machine."""
    with suppress(StoreError):
        if shared := metadata_rows.find(note):
            return shared.splitlines()
    return (alarms.read_note(note) or "").splitlines()


def write(note: str, addresses: list[str]) -> None:
    """Replace a note, first on this machine. A failure is only logged, so that an audit still raises its alarm."""
    write_lines(note, addresses)
    try:
        metadata_rows.record(note, "\n".join(sorted(set(addresses))))
    except StoreError as error:
        log.warning("kept_backups_not_shared", reason=error.message)


def keep_for_good(addresses: list[str]) -> None:
    """Add backups to those that are kept for good, and share those that only this machine knows."""
    if kept := [*addresses, *find(FOR_GOOD), *(alarms.read_note(FOR_GOOD) or "").splitlines()]:
        write(FOR_GOOD, kept)


def write_lines(note: str, lines: Iterable[str]) -> None:
    """Replace a note so that a power cut can't empty it. The store can read it also if root ran the audit."""
    path = alarms.path_of(note)
    try:
        path.parent.mkdir(mode=0o700, parents=True, exist_ok=True)
        durable_files.write(path, "".join(f"{line}\n" for line in sorted(set(lines))), 0o644)
    except OSError as error:
        log.error("alarm_note_not_written", path=str(path), reason=error.strerror)  # noqa: TRY400 - the audit goes on


def are_known() -> bool:
    """Tell whether each of these notes that exists can be read."""
    notes = BEFORE_AUDIT, BEFORE_PASSED_AUDIT, FOR_GOOD
    return all(alarms.read_note(note) is not None or not os.path.lexists(alarms.path_of(note)) for note in notes)


def list_names(*notes: str) -> set[str]:
    """Return the file names in these notes, here or shared. By default, they are all the backups that must stay."""
    notes = notes or (BEFORE_AUDIT, BEFORE_PASSED_AUDIT, FOR_GOOD)
    texts = filter(None, (*map(alarms.read_note, notes), *map(metadata_rows.find, notes)))
    return {address.rpartition("/")[2] for text in texts for address in text.splitlines()}
