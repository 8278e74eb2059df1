"""A change that needs several new claims (uniqueness locks) at once, such as a new SKU or a restored product.

1. The row notes the claims that it requests.
2. Each value is claimed.
3. The row is changed, if it still has the version of step 1. This commits the change.

Invariant: a requested claim is taken over only after the request was withdrawn, which makes step 3 fail. So a crash
before step 3 changes nothing and blocks no value.
"""

from __future__ import annotations

from typing import TYPE_CHECKING, Any

from store_manager.services.unique_values import locks
from store_manager.services.unique_values.columns import ClaimKey

if TYPE_CHECKING:
    from store_manager.models.base import UniqueModel
    from store_manager.services.unique_values.resources import UniqueResource


def change[RowT: UniqueModel](resource: UniqueResource[RowT], row: RowT, changes: dict[str, Any]) -> bool:
    """Change a row; return False if it was changed meanwhile. Raises the `error` of a value that another row has."""
    row_id, after = resource.id_of(row), row.replace(**changes)
    had, needed = ({} if one.state == resource.ended else resource.possible_claims_of(one) for one in (row, after))
    added = [key for key in needed if key not in had]
    # A text that is only spelled anew is claimed again, because an old twin may lack its normalized claim.
    respelled = _list_respelled(resource, row, after)
    new = [key for key in resource.claims_of(after) if key in added or key in respelled]
    for key in added:
        if (holder_id := locks.find_holder(resource, key)) and holder_id != row_id:
            raise resource.taken_error(after, key, holder_id)
    if new:
        request = {"requested_claims": [list(key) for key in new]}
        if not resource.rows.change(row, request):
            return False
        row = row.replace(version=row.version + 1, **request)
    for key in new:
        if (holder_id := locks.claim(resource, key, row_id)) != row_id:
            resource.rows.change(row, {"requested_claims": None})
            _release_unwanted(resource, row, new)
            raise resource.taken_error(after, key, holder_id)
    former = [*had, *resource.requested_by(row), resource.pending_claim_of(row)]
    held = locks.find_held(resource, row, [key for key in former if key not in needed])
    is_changed = resource.update(row, changes | {"requested_claims": None, resource.changeable.pending: None})
    if is_changed:
        locks.release_all(held)
    else:
        _release_unwanted(resource, row, new)
    return is_changed


def _list_respelled[RowT: UniqueModel](resource: UniqueResource[RowT], before: RowT, after: RowT) -> list[ClaimKey]:
    """Return the normalized claims of the texts whose typed claim changes."""
    former = resource.typed_claims_of(before)
    return [column.key_of(key.value) for key, column in resource.typed_claims_of(after).items() if key not in former]


def _release_unwanted[RowT: UniqueModel](resource: UniqueResource[RowT], row: RowT, keys: list[ClaimKey]) -> None:
    # The claims are read before the row: one that is requested again meanwhile gets a new id, and stays.
    if held := locks.find_held(resource, row, keys):
        present = resource.read(resource.id_of(row))
        locks.release_all(claim for claim in held if not resource.wants(present, ClaimKey(claim.kind, claim.value)))
