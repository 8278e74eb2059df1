"""The key that encrypts backups, and the alarm while the owner has confirmed no copy of its secret half.

Only a confirmed key encrypts, because a key that dies with the disk loses every backup. `setup` confirms a key into
BACKUP_PUBLIC_KEYS. `store-manager backup-key` confirms one into the store, so that it holds on all machines at once.
"""

from __future__ import annotations

from typing import TYPE_CHECKING

from store_manager import machine_files
from store_manager.dao import metadata as metadata_rows
from store_manager.services.system import alarms

if TYPE_CHECKING:
    from store_manager.settings import Settings

ALARM = "BACKUP_KEY_UNCONFIRMED"

PUBLIC_KEY = "backup_public_key"
"""The metadata entry with the public half of the confirmed key."""

OFF_MACHINE = "backups_off_machine"
"""The metadata entry that says in which form the last dated backup has left the machine. It is empty if it stayed."""

ENCRYPTED, UNENCRYPTED = "encrypted", "unencrypted"


def find_confirmed() -> str | None:
    """Return the public key that `store-manager backup-key` has confirmed, or None."""
    return metadata_rows.find(PUBLIC_KEY)


def record_form(*, has_left_machine: bool, is_encrypted: bool) -> None:
    """Record how a dated backup was stored."""
    form = ENCRYPTED if is_encrypted else UNENCRYPTED
    entry = form if has_left_machine else ""
    if entry != (metadata_rows.find(OFF_MACHINE) or ""):
        metadata_rows.record(OFF_MACHINE, entry)


def find_alarm(settings: Settings) -> alarms.Alarm | None:
    """Return the alarm if backups leave the machine, and the owner has yet to confirm a copy of their key."""
    form = metadata_rows.find(OFF_MACHINE)
    if not form:
        return None
    has_key = form == ENCRYPTED or bool(settings.backup_public_keys or find_confirmed())
    if not has_key:
        return alarms.Alarm(ALARM, "The backups are not encrypted.")
    if machine_files.RESTORE_SHEET.path.exists():
        return alarms.Alarm(ALARM, f"{machine_files.RESTORE_SHEET.path} may be the only copy of its key.")
    return None


def update_alarm(settings: Settings) -> None:
    """Begin or end the alarm on the machine of a managed installation, which mails it."""
    if alarm := find_alarm(settings):
        alarms.begin(settings, alarm.code, alarm.detail)
    else:
        alarms.end(settings, ALARM)
