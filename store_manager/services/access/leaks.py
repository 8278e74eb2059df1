"""Finds the access that a thief may have given out with a leaked key: keys, devices and PINs.

Keys and changes record only the name of their maker. So everything counts that a suspect name has done since it became
suspect. The name of each key or person that it made or changed is suspect from then on.
"""

from __future__ import annotations

from operator import attrgetter
from typing import TYPE_CHECKING, NamedTuple

from store_manager import clocks
from store_manager.models.changes import ACCESS_KEY, CHANGED, CREATED, STAFF
from store_manager.services.access import keys, staff
from store_manager.services.indexes import change_log
from store_manager.services.text import actor_names

if TYPE_CHECKING:
    from collections.abc import Iterator
    from datetime import datetime
    from uuid import UUID

    from store_manager.models import AccessKey, StaffMember

CHANGES_PER_PAGE = 100


class Suspects(NamedTuple):
    """The valid keys, links, sessions and devices, and the people with a PIN, that a thief may control."""

    keys: list[AccessKey]
    people: list[StaffMember]


class _Grant(NamedTuple):
    """Somebody made a key, or added or changed a person."""

    at: datetime
    made_by: str | None
    holder_id: UUID
    holder_name: str


def find_suspects(leaked: list[AccessKey]) -> Suspects:
    """Return what may have been made or changed with these keys, directly or through others, without these keys."""
    if not leaked:
        return Suspects([], [])
    all_keys, leaked_ids = keys.list_all(), {key.key_id for key in leaked}
    grants = [_Grant(key.created_at, key.created_by, key.key_id, key.name) for key in all_keys]
    grants += _read_grants(since=min(key.created_at for key in leaked))
    ids, names = set(leaked_ids), set[str]()
    for grant in sorted(grants, key=attrgetter("at")):
        if grant.holder_id in ids or names.intersection(actor_names.names_in(grant.made_by or "")):
            ids.add(grant.holder_id)
            names.add(grant.holder_name)
    now, made = clocks.now(), ids - leaked_ids
    return Suspects(
        [key for key in reversed(all_keys) if key.key_id in made and key.revoked_at is None and key.ends_at > now],
        [member for member in staff.list_all() if member.staff_id in made and member.has_pin],
    )


def _read_grants(since: datetime) -> Iterator[_Grant]:
    """Yield the grants in the list of changes, which also has expired sessions and former names."""
    for kind in (ACCESS_KEY, STAFF):
        cursor = None
        while True:
            page = change_log.find_page(limit=CHANGES_PER_PAGE, cursor=cursor, kind=kind, since=since)
            for change in page.items:
                if change.action in (CREATED, CHANGED):
                    yield _Grant(change.at, change.made_by, change.key, change.label)
            if (cursor := page.next) is None:
                break
