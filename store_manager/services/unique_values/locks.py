"""Claims the unique values of a row (`claims`), and finishes what the holder of a claim has left undone.

What a request does with the claim of a value that it wants depends on the holder's row:

the holder's row                     the request                            the holder keeps the value
has the value, and is active         does nothing                           yes
is a draft with the value            claims its other values, and finishes  yes, unless one of those is taken
has the value as its pending one     finishes that change                   yes
requests it, among several claims    withdraws that request                 no
is in another table, such as a kit   asks the resource                      as that says
is missing, or does not want it      does nothing                           no

All drafts claim in the same order, so two of them never wait for each other.
"""

from __future__ import annotations

from functools import partial
from typing import TYPE_CHECKING

from store_manager.dao import claims as claim_rows
from store_manager.errors import Conflict, DatabaseUnavailable, OutcomeUnknown
from store_manager.models.claims import Claim, ResourceState
from store_manager.services.access import callers
from store_manager.services.unique_values import claims

if TYPE_CHECKING:
    from collections.abc import Iterable
    from uuid import UUID

    from store_manager.models.base import UniqueModel
    from store_manager.services.unique_values.columns import ClaimKey
    from store_manager.services.unique_values.resources import UniqueResource


def claim[RowT: UniqueModel](resource: UniqueResource[RowT], key: ClaimKey, holder_id: UUID) -> UUID:
    """Claim a value for a holder whose row already wants it; return the id of the row that has the claim now."""
    return claims.acquire(*key, holder_id, partial(_resolve_holder, resource, key))


def _resolve_holder[RowT: UniqueModel](resource: UniqueResource[RowT], key: ClaimKey, holder_id: UUID) -> bool:
    """Finish or withdraw what the holder of a claim has begun; return whether the holder keeps the value."""
    while True:  # again if another request changes the holder first
        holder = resource.rows.find(holder_id, serial=True)
        if holder is None:
            return resource.is_kept_elsewhere(key, holder_id)
        if not resource.wants(holder, key):
            return False
        if not resource.has_or_awaits(holder, key):
            if resource.rows.change(holder, {"requested_claims": None}):
                return False
        elif holder.state == ResourceState.DRAFT:
            return _complete_draft(resource, holder, key)
        elif key in resource.possible_claims_of(holder) or finish_change(resource, holder):
            return True


def find_holder[RowT: UniqueModel](resource: UniqueResource[RowT], key: ClaimKey) -> UUID | None:
    """Return the id of the row that has a value or may still get it, or None. A draft is completed first."""
    found = claim_rows.find(*key)
    if found is None:
        return None
    holder = resource.rows.find(found.holder_id, serial=True)
    if holder is None or not resource.has_or_awaits(holder, key):
        return None
    if holder.state == ResourceState.DRAFT and not _complete_draft(resource, holder, key):
        return None
    return resource.id_of(holder)


def find_held[RowT: UniqueModel](
    resource: UniqueResource[RowT], row: RowT, keys: Iterable[ClaimKey | None]
) -> list[Claim]:
    """Return those of these claims that a row has."""
    held = [claims.find_held(*key, resource.id_of(row)) for key in keys if key is not None]
    return [found for found in held if found is not None]


def has_claims[RowT: UniqueModel](resource: UniqueResource[RowT], draft: RowT) -> bool:
    """Tell whether a draft has its last claim, and with it all that it needs. It may need none."""
    needed = list(resource.claims_of(draft))
    return not needed or claims.find_held(*needed[-1], resource.id_of(draft)) is not None


def claim_or_refuse[RowT: UniqueModel](resource: UniqueResource[RowT], draft: RowT) -> None:
    """Claim the values of a stored draft. If another row has one, refuse the draft and raise that `error`."""
    taken = _find_typed_claim_taken(resource, draft) or _claim_all(resource, draft)
    if taken is not None and refuse(resource, draft):
        raise taken


def _find_typed_claim_taken[RowT: UniqueModel](resource: UniqueResource[RowT], draft: RowT) -> Conflict | None:
    """Return the error for a text that another row has by its typed claim. An old twin may have no other claim."""
    for key in resource.typed_claims_of(draft).keys() - resource.claims_of(draft).keys():
        found = claim_rows.find(*key)
        is_foreign = found is not None and found.holder_id != resource.id_of(draft)
        if is_foreign and (holder_id := find_holder(resource, key)):
            return resource.taken_error(draft, key, holder_id)
    return None


def _claim_all[RowT: UniqueModel](resource: UniqueResource[RowT], draft: RowT) -> Conflict | None:
    """Claim the values of a draft, in order; return the error for the first one that belongs to another row."""
    for key in resource.claims_of(draft):
        holder_id = claim(resource, key, resource.id_of(draft))
        if holder_id != resource.id_of(draft):
            return resource.taken_error(draft, key, holder_id)
    return None


def refuse[RowT: UniqueModel](resource: UniqueResource[RowT], draft: RowT) -> bool:
    """Refuse a draft, and release what it has claimed; return False if the draft was finished meanwhile."""
    all_but_last = list(resource.claims_of(draft))[:-1]
    held = find_held(resource, draft, all_but_last)
    # A late write of its last claim may have been found, and the draft finished, by another request.
    is_refused = resource.rows.change(draft, dict.fromkeys(resource.erased) | {"state": ResourceState.REFUSED})
    if not is_refused and resource.read(resource.id_of(draft)).state != ResourceState.REFUSED:
        return False
    release_all(held)
    return True


def _complete_draft[RowT: UniqueModel](resource: UniqueResource[RowT], draft: RowT, found_by: ClaimKey) -> bool:
    """Finish a draft that was found by one of its claims; return False if another row has one of its values."""
    last_claim = list(resource.claims_of(draft))[-1]
    is_committed = found_by == last_claim or has_claims(resource, draft)
    if not is_committed:
        taken = _claim_all(resource, draft)
        if taken is not None and refuse(resource, draft):
            return False
    return bool(resource.finish(draft).state == ResourceState.ACTIVE)


def finish_change[RowT: UniqueModel](resource: UniqueResource[RowT], row: RowT) -> bool:
    """Replace a unique value by the pending one, which is claimed; return False if the row has changed."""
    column = resource.changeable
    held = find_held(resource, row, [column.key_in(row)])
    with callers.as_service():  # the present caller has only come across it
        is_changed = resource.update(row, {column.name: getattr(row, column.pending), column.pending: None})
    if is_changed:
        release_all(held)
    return is_changed


def release_all(held: Iterable[Claim]) -> None:
    """Release claims whose holder no longer wants their values."""
    try:
        for found in held:
            claims.release(found)
    except DatabaseUnavailable, OutcomeUnknown:
        return  # the next row with this value takes over a dead claim
