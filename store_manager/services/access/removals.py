"""Finds out whether the person and the device that made an offline sale have been removed by the time it arrives.

Only the till knows when it sold, and its clock can be set back. So the time of the sale decides nothing here.
"""

from __future__ import annotations

from typing import TYPE_CHECKING, NamedTuple

from store_manager.dao import access_keys as access_key_rows
from store_manager.dao import staff as staff_rows
from store_manager.models.access_keys import DEVICE, KEY, SESSION
from store_manager.services.access import callers
from store_manager.services.system import restores
from store_manager.services.text.normalization import normalize_code

if TYPE_CHECKING:
    from datetime import datetime
    from uuid import UUID

    from store_manager.models.access_keys import AccessKey


class Origin(NamedTuple):
    """Who made an offline sale, and on which device, as its sender says. Tills up to version 1.5.0 send no ids."""

    seller: str | None = None
    staff_id: UUID | None = None
    device_id: UUID | None = None


class Removal(NamedTuple):
    """The name of a person or a device, and when it lost its access (naive UTC)."""

    name: str
    at: datetime


def find_of_seller(origin: Origin) -> Removal | None:
    """Return the removal of the seller, if any. The caller's own sale costs no read."""
    caller = callers.caller()
    if origin.staff_id is not None:
        is_caller = caller is not None and caller.staff_id == origin.staff_id
        member = None if is_caller else staff_rows.find(origin.staff_id)
        return Removal(member.name, member.removed_at) if member and member.removed_at else None
    if origin.seller is None or (caller and normalize_code(caller.name) == normalize_code(origin.seller)):
        return None
    return _find_by_name(origin.seller)


def find_of_device(origin: Origin) -> Removal | None:
    """Return the revocation of the device, if any. A sale that its own device sends costs no read."""
    caller = callers.caller()
    if origin.device_id is None or (caller and caller.key_id == origin.device_id):
        return None
    for key in access_key_rows.list_all():
        if key.key_id == origin.device_id and key.kind == DEVICE and _was_revoked_by_somebody(key):
            return Removal(key.name, key.revoked_at)
    return None


def _find_by_name(name: str) -> Removal | None:
    """Return the last removal of those who had this name, unless one of them is left. The staff comes before keys."""
    wanted = normalize_code(name)
    ends = [member.removed_at for member in staff_rows.list_with_removed() if normalize_code(member.name) == wanted]
    if not ends:
        holders = [
            key
            for key in access_key_rows.list_all()
            if key.kind in (KEY, SESSION) and normalize_code(key.name) == wanted
        ]
        ends = [key.revoked_at if _was_revoked_by_somebody(key) else None for key in holders]
    return Removal(name, max(ends)) if ends and all(ends) else None


def _was_revoked_by_somebody(key: AccessKey) -> bool:
    """Tell whether a key was revoked, other than by the last restore. That revokes all keys, and suspects nobody."""
    if key.revoked_at is None:
        return False
    backed_up_at, restored_at = restores.find_backup_time(), restores.find_time()
    return not (backed_up_at and restored_at and backed_up_at < key.revoked_at <= restored_at)
