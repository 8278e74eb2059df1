"""Changes and ends a row with unique values.

A unique value, such as an e-mail address, is changed so:

1. Write the new value as pending.
2. Claim it. This commits the change.
3. Replace the old value, and release its claim.

After a crash, the next request that finds the claim does step 3 (`locks`). Without the claim, a pending value has no
effect. A change of several unique values takes the steps of `several_claims` instead.
"""

from __future__ import annotations

from dataclasses import replace
from typing import TYPE_CHECKING, Any

from store_manager.dao import conditional
from store_manager.errors import Contended, OutcomeUnknown
from store_manager.services.requests.optimistic_locking import check_version
from store_manager.services.unique_values import locks, lookups, several_claims

if TYPE_CHECKING:
    from uuid import UUID

    from store_manager.models.base import UniqueModel
    from store_manager.models.claims import Claim
    from store_manager.services.indexes.change_plans import PreparedChange
    from store_manager.services.unique_values.columns import ClaimKey
    from store_manager.services.unique_values.resources import UniqueResource


def change[RowT: UniqueModel](
    resource: UniqueResource[RowT], resource_id: UUID, changes: dict[str, Any], version: int | None
) -> RowT:
    """Change an active row if it still has this version; None accepts any.

    Raises the resource's `not_found_error`, `VersionStale`, and the `error` of a unique column.
    """
    for _ in conditional.attempts():
        row = lookups.get(resource, resource_id)
        check_version(row.version, version)
        resource.locate(row)
        resource.check_change(row, changes)
        if _try_change(resource, row, changes):
            return resource.read(resource_id)
    raise Contended(f"Other requests keep changing this {resource.noun}; nothing was changed.")


def _try_change[RowT: UniqueModel](resource: UniqueResource[RowT], row: RowT, changes: dict[str, Any]) -> bool:
    """Change a row; return False if it was changed meanwhile."""
    if resource.needs_several_claims(row, changes):
        return several_claims.change(resource, row, changes)
    column = resource.changeable
    if column.name not in changes:
        return resource.update(row, changes)
    text = changes[column.name]
    old = column.key_in(row)
    if text is not None and column.key_of(text) != old:
        return _change_unique_value(resource, row, changes, column.key_of(text))
    # The row has this value already, or gives its own up. Both cancel a change to another value.
    given_up = locks.find_held(resource, row, [old]) if text is None else []
    is_changed = resource.update(row, changes | {column.pending: None})
    if is_changed:
        locks.release_all(given_up)
    return is_changed


def _change_unique_value[RowT: UniqueModel](
    resource: UniqueResource[RowT], row: RowT, changes: dict[str, Any], new: ClaimKey
) -> bool:
    """Change a row with a new unique value; return False if the row was changed meanwhile."""
    column = resource.changeable
    holder_id = locks.find_holder(resource, new)
    if holder_id is not None and holder_id != resource.id_of(row):
        raise resource.text_taken_error(column, changes[column.name], holder_id)
    if not resource.rows.change(row, {column.pending: changes[column.name]}):
        return False
    return _claim_pending(resource, row, changes, new)


def _claim_pending[RowT: UniqueModel](
    resource: UniqueResource[RowT], before: RowT, changes: dict[str, Any], new: ClaimKey
) -> bool:
    """Claim a pending value and replace the old one; return False if the value is no longer pending."""
    column = resource.changeable
    resource_id = resource.id_of(before)
    other_fields = changes.keys() - {column.name}
    for _ in conditional.attempts():
        # Read in each attempt: a claim is live only while its holder's row wants the value.
        row = resource.read(resource_id)
        if not resource.has_or_awaits(row, new):
            return False
        holder_id = locks.claim(resource, new, resource_id)
        if holder_id != resource_id:
            if _drop_pending(resource, row):
                raise resource.text_taken_error(column, changes[column.name], holder_id)
        elif any(getattr(row, name) != getattr(before, name) for name in other_fields):
            # Another request has changed one of the same fields meanwhile: keep its change, drop the new value.
            if new in resource.claims_of(row):  # unless a third one has found the claim and finished the change
                raise OutcomeUnknown(f"The {column.title} was changed; another request changed the other fields.")
            if _drop_pending(resource, row):
                return False
        elif _replace_value(resource, row, changes):
            return True
    raise Contended(f"Other requests keep changing this {resource.noun}.")


def _drop_pending[RowT: UniqueModel](resource: UniqueResource[RowT], row: RowT) -> bool:
    return resource.rows.change(row, {resource.changeable.pending: None})


def _replace_value[RowT: UniqueModel](resource: UniqueResource[RowT], row: RowT, changes: dict[str, Any]) -> bool:
    """Do step 3, with the other changes; return False if the row was changed meanwhile."""
    no_longer_needed = resource.claims_of(row).keys() - resource.claims_of(row.replace(**changes))
    held = locks.find_held(resource, row, no_longer_needed)
    is_changed = resource.update(row, changes | {resource.changeable.pending: None})
    if is_changed:
        locks.release_all(held)
    return is_changed


def end[RowT: UniqueModel](resource: UniqueResource[RowT], resource_id: UUID, version: int | None) -> None:
    """End an active row: callers no longer see it, and its unique values are free again.

    Raises the resource's `not_found_error`, and `VersionStale`.
    """
    for _ in conditional.attempts():
        row = lookups.get(resource, resource_id)
        check_version(row.version, version)
        resource.locate(row)
        ending, held = _prepare_ending(resource, row)
        if ending.make():
            locks.release_all(held)
            return
    raise Contended(f"Other requests keep changing this {resource.noun}; nothing was changed.")


def prepare_end[RowT: UniqueModel](resource: UniqueResource[RowT], row: RowT) -> PreparedChange[bool]:
    """Write what must come before the end of an active row. The prepared write also releases its claims."""
    ending, held = _prepare_ending(resource, row)

    def end_and_release() -> bool:
        if is_ended := ending.write():
            locks.release_all(held)
        return is_ended

    return replace(ending, write=end_and_release)


def _prepare_ending[RowT: UniqueModel](
    resource: UniqueResource[RowT], row: RowT
) -> tuple[PreparedChange[bool], list[Claim]]:
    """Return the change that ends a row, and the claims to release after it."""
    held = locks.find_held(resource, row, [*resource.possible_claims_of(row), resource.pending_claim_of(row)])
    return resource.prepare_update(row, dict.fromkeys(resource.erased) | {"state": resource.ended}), held
