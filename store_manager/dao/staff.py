"""The rows of the staff."""

from __future__ import annotations

from typing import TYPE_CHECKING

from store_manager.dao import conditional
from store_manager.database.queries import param, params, prepare
from store_manager.models.staff import StaffMember

if TYPE_CHECKING:
    from uuid import UUID

ALL = "all"
"""The one partition."""

_STAFF = StaffMember.objects.filter(scope=ALL)
_MEMBER = _STAFF.filter(staff_id=param())

_LIST = prepare(_STAFF)
_FIND = prepare(_MEMBER)
_SAVE = prepare(_MEMBER.iff(version=param()).update(**params(*StaffMember.columns_except("scope", "staff_id"))))


def read() -> tuple[list[StaffMember], int | None]:
    """Return the people who were not removed, and the version of the list; None if it was never written.

    Consistency: SERIAL. A stale read could let in a person who was removed. Idempotent. Partition: the only one.
    """
    rows = list_with_removed()
    return [row for row in rows if row.removed_at is None], rows[0].version if rows else None


def list_with_removed() -> list[StaffMember]:
    """Return everybody who has ever worked in the shop.

    Consistency: SERIAL. Idempotent. Partition: the only one.
    """
    return _LIST.all(level=conditional.SERIAL)


def find(staff_id: UUID) -> StaffMember | None:
    """Return a person, also a removed one, or None.

    Consistency: SERIAL. Idempotent. Partition: the only one.
    """
    return _FIND.one(staff_id=staff_id, level=conditional.SERIAL)


def save(member: StaffMember, version: int | None, change_id: UUID) -> bool:
    """Write a new or changed person if the list still has this version; return whether it had.

    Consistency: LWT on the static `version`. Safe to send again. Partition: the only one.
    """
    row = member.replace(version=(version or 0) + 1, change_id=change_id)
    return conditional.apply(
        lambda: _SAVE.run(row, if_version=version),
        lambda: conditional.has_written(find(row.staff_id), row.change_id, row.version),
    )
