"""Who gives access: the caller who makes a key, or adds or changes a person.

Invariant: a cascade misses nothing that is made at the same moment. A maker writes first, and then checks that it still
has access. `leaks` revokes first, and then looks for what was made. So at least one of them sees the other's write.
"""

from __future__ import annotations

from typing import TYPE_CHECKING, NamedTuple

from store_manager.dao import access_keys as access_key_rows
from store_manager.dao import staff as staff_rows
from store_manager.services.access import callers
from store_manager.services.system import upgrades

if TYPE_CHECKING:
    from uuid import UUID


class Maker(NamedTuple):
    """The caller's access as the database has it now, which this process may not know yet."""

    lineage: frozenset[UUID]
    is_revoked: bool


def read() -> Maker:
    """Return the present caller. A command on the server came from no key."""
    caller = callers.caller()
    if caller is None:
        return Maker(frozenset(), is_revoked=False)
    key = access_key_rows.find(caller.key_id)
    member = staff_rows.find(caller.staff_id) if caller.staff_id else None
    lineage = {key.key_id, *key.lineage} if key else set()
    is_revoked = bool(key and key.revoked_at)
    if member:
        lineage |= member.lineage
        is_revoked = is_revoked or not member.has_pin
    return Maker(frozenset(lineage), is_revoked)


def read_lineage(*own_ids: UUID) -> set[UUID]:
    """Return the lineage to store with a grant. Raises `AccessKeyNeeded` if the caller was revoked.

    It is empty during an upgrade, because the older servers would not pass it on.
    """
    maker = read()
    if maker.is_revoked:
        raise callers.access_key_needed_error()
    return {*own_ids, *maker.lineage} if upgrades.is_finished_now() else set()
