"""Finds and ends the access that a thief may have given out with a leaked key: keys, devices and PINs.

Each key and person has a `lineage`, which names the keys that it came from. What an older release has made records only
the name of its maker. So for a key of that age, everything counts too that a suspect name has done since it became
suspect. The name of each key or person that it made or changed is suspect from then on.
"""

from __future__ import annotations

from contextlib import suppress
from itertools import groupby
from operator import attrgetter
from typing import TYPE_CHECKING, NamedTuple

from store_manager import clocks
from store_manager.errors import AccessKeyNotFound, StaffMemberNotFound
from store_manager.models.changes import ACCESS_KEY, CHANGED, CREATED, STAFF
from store_manager.services.access import keys, staff
from store_manager.services.indexes import change_log
from store_manager.services.text import actor_names

if TYPE_CHECKING:
    from collections.abc import Collection, Iterator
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


def find_ids(name_or_id: str) -> set[UUID]:
    """Return the keys with this id or name, also the sessions and links that only the list of changes still has."""
    present = {key.key_id for key in keys.list_all() if name_or_id in (str(key.key_id), key.name)}
    if name_or_id in map(str, present):
        return present
    listed = _read_grants(ACCESS_KEY)
    return present | {one.holder_id for one in listed if name_or_id in (str(one.holder_id), one.holder_name)}


def find_suspects(leaked_ids: Collection[UUID]) -> Suspects:
    """Return what may have been made or changed with these keys, directly or through others, without these keys."""
    all_keys = keys.list_all()
    ids = _trace_names(set(leaked_ids), all_keys)
    now = clocks.now()
    valid = (key for key in reversed(all_keys) if key.revoked_at is None and key.ends_at > now)
    return Suspects(
        [key for key in valid if key.key_id not in leaked_ids and ids & {key.key_id, *key.lineage}],
        [member for member in staff.list_all() if member.has_pin and ids & {member.staff_id, *member.lineage}],
    )


def revoke_suspects(leaked_ids: Collection[UUID]) -> Suspects:
    """End all that came from these keys, even the last owner's PIN, and return it. Revoke the keys themselves first.

    A suspect may make more until it is revoked, so this looks again until nothing is left.
    """
    ended = Suspects([], [])
    while any(found := find_suspects(leaked_ids)):
        for key in found.keys:
            with suppress(AccessKeyNotFound):  # it has just expired
                keys.revoke(key)
        for member in found.people:
            with suppress(StaffMemberNotFound):
                staff.remove_pin(member.staff_id)
        ended = Suspects(ended.keys + found.keys, ended.people + found.people)
    return ended


def _trace_names(leaked_ids: set[UUID], all_keys: list[AccessKey]) -> set[UUID]:
    """Return these ids, with those of the keys and people that only their makers' names lead to."""
    without_lineage = leaked_ids - {key.key_id for key in all_keys if key.lineage}
    if not without_lineage:
        return leaked_ids
    grants = [_Grant(key.created_at, key.created_by, key.key_id, key.name) for key in all_keys]
    made_at = [one.at for one in grants if one.holder_id in without_lineage]
    since = min(made_at) if len(made_at) == len(without_lineage) else None
    grants += [*_read_grants(ACCESS_KEY, since), *_read_grants(STAFF, since)]
    ids = set(without_lineage)
    names: set[str] = set()
    for _, at_one_time in groupby(sorted(grants, key=attrgetter("at")), key=attrgetter("at")):
        simultaneous = list(at_one_time)
        for grant in simultaneous * len(simultaneous):  # any of them may have come first
            if grant.holder_id in ids or names.intersection(actor_names.names_in(grant.made_by or "")):
                ids.add(grant.holder_id)
                names.add(grant.holder_name)
    return ids | leaked_ids


def _read_grants(kind: str, since: datetime | None = None) -> Iterator[_Grant]:
    """Yield the grants in the list of changes, which also has expired sessions and former names."""
    cursor = None
    while True:
        page = change_log.find_page(limit=CHANGES_PER_PAGE, cursor=cursor, kind=kind, since=since)
        for change in page.items:
            if change.action in (CREATED, CHANGED):
                yield _Grant(change.at, change.made_by, change.key, change.label)
        if (cursor := page.next) is None:
            break
