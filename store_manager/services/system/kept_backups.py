"""The backups that are never deleted, because a managed installation may need them after a failed audit.

The machine keeps their names beside its alarms, so a damaged or restored database does not forget them.
"""

from __future__ import annotations

import os

from store_manager.services.system import alarms

NEWEST, BEFORE_AUDIT, BEFORE_PASSED_AUDIT, FOR_GOOD = "backup-newest", "backup-audited", "backup-sound", "backups-kept"
"""The names of the notes. Each line of one is the address of a backup."""


def read(*notes: str) -> list[str]:
    """Return the addresses in these notes."""
    return [line for note in notes for line in (alarms.read_note(note) or "").splitlines()]


def are_known() -> bool:
    """Tell whether each of these notes that exists can be read."""
    notes = BEFORE_AUDIT, BEFORE_PASSED_AUDIT, FOR_GOOD
    return all(alarms.read_note(note) is not None or not os.path.lexists(alarms.path_of(note)) for note in notes)


def list_names() -> set[str]:
    """Return the file names of the backups that must stay."""
    return {address.rpartition("/")[2] for address in read(BEFORE_AUDIT, BEFORE_PASSED_AUDIT, FOR_GOOD)}
