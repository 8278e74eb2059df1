"""Creates a row with unique values, such as a product with its SKU.

1. Write the row as a DRAFT, which callers do not see.
2. Claim its values, always in the same order. The last claim commits: from here on the resource exists.
3. Add it to the listings, and make it ACTIVE.

After a crash, the next request that finds the last claim, or the row, does step 3. Without the last claim, the draft
stays hidden. A request that wants a value which such a draft has claimed completes the draft first (`locks`).

An import takes many products through each of these steps together (`store_manager.services.batches.new_products`).
"""

from __future__ import annotations

from typing import TYPE_CHECKING, Any
from uuid import UUID, uuid4

from store_manager import clocks
from store_manager.errors import Conflict, Contended, KeyInUse
from store_manager.models.claims import ResourceState
from store_manager.services.access import callers
from store_manager.services.requests.idempotency_keys import IdempotencyKey, key_spent_error
from store_manager.services.unique_values import locks, lookups

if TYPE_CHECKING:
    from store_manager.models.base import UniqueModel
    from store_manager.services.unique_values.resources import UniqueResource


def create[RowT: UniqueModel](
    resource: UniqueResource[RowT], values: dict[str, Any], key: IdempotencyKey | None
) -> RowT:
    """Create a resource, or return what the first call with this idempotency key created.

    Raises the `error` of a unique column; with a key also `KeyReused`, `KeyInUse` and `KeySpent`.
    """
    if key and (first := _find_first_call(resource, key)):
        return _resume_first_call(resource, first, values, key)
    draft = resource.build_draft(values, key, at=clocks.now(), by=callers.caller_name(), change_id=uuid4())
    resource.locate(draft)
    if not resource.rows.insert(draft):
        raise KeyInUse("The first request with this idempotency key is still being processed.")
    return _claim_and_finish(resource, draft)


def _find_first_call[RowT: UniqueModel](resource: UniqueResource[RowT], key: IdempotencyKey) -> RowT | None:
    """Return the row that an earlier request with this key has written, in any state."""
    key.recall(lambda former_id: resource.rows.find(former_id, serial=True) is not None)
    return None if key.is_fresh else resource.rows.find(key.resource_id, serial=True)


def _resume_first_call[RowT: UniqueModel](
    resource: UniqueResource[RowT], row: RowT, values: dict[str, Any], key: IdempotencyKey
) -> RowT:
    """Return the outcome of a key's first call; finish that call if it has been unfinished for too long."""
    key.require_same_request(row.request_digest)
    if row.state == ResourceState.DRAFT:
        key.require_lease_over(row.created_at)
        return _claim_and_finish(resource, row)
    if row.state == ResourceState.REFUSED:
        # The values of the request, because a refused row may have lost its own.
        taken = _find_taken(resource, resource.model(**values))
        if taken is None:
            raise key_spent_error()
        key.mark_replayed()
        raise taken
    key.mark_replayed()
    return row


def _find_taken[RowT: UniqueModel](resource: UniqueResource[RowT], wanted: RowT) -> Conflict | None:
    """Return the error for the first of these values that another row has, or None."""
    for key in resource.possible_claims_of(wanted):
        holder_id = locks.find_holder(resource, key)
        if holder_id is not None:
            return resource.taken_error(wanted, key, holder_id)
    return None


def _claim_and_finish[RowT: UniqueModel](resource: UniqueResource[RowT], draft: RowT) -> RowT:
    resource.locate(draft)
    locks.claim_or_refuse(resource, draft)
    return require_created(resource.finish(draft))


def require_created[RowT: UniqueModel](row: RowT) -> RowT:
    """Return a row that was finished. Raises `Contended` if another request has refused its draft."""
    if row.state == ResourceState.REFUSED:
        raise Contended("The creation took too long and was abandoned; nothing was created.")
    return row


def abandon[RowT: UniqueModel](resource: UniqueResource[RowT], resource_id: UUID) -> RowT | None:
    """Refuse a draft that lacks its last claim, so that nobody finishes it later. Return the row if it is active."""
    row = resource.rows.find(resource_id, serial=True)
    if row is None or row.state == ResourceState.ACTIVE:
        return row
    is_uncommitted = row.state == ResourceState.DRAFT and not locks.has_claims(resource, row)
    if is_uncommitted and locks.refuse(resource, row):
        return None
    return lookups.find(resource, resource_id)
