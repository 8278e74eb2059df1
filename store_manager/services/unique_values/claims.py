"""Claims are uniqueness locks. They keep values such as SKUs unique, even if a process dies between two writes.

1. The holder's row names the value that it wants: a DRAFT its SKU, a user the pending e-mail.
2. The claim is written. This commits the change.
3. The holder's row is updated: it now has the value.

A claim is *live* while its holder has or wants the value; a request that finds such a claim finishes step 3. Any other
claim is *dead*, and the next holder takes it over.
"""

from __future__ import annotations

from typing import TYPE_CHECKING
from uuid import UUID, uuid4

from store_manager.dao import claims as claim_rows
from store_manager.dao import conditional
from store_manager.errors import Contended

if TYPE_CHECKING:
    from collections.abc import Callable

    from store_manager.models.claims import Claim


def acquire(kind: str, value: str, holder_id: UUID, is_live: Callable[[UUID], bool]) -> UUID:
    """Claim a value for a holder whose row already wants it; return who holds it now, which may be another holder.

    `is_live` tells whether another holder still has or wants the value, after finishing what it left undone.
    """
    for _ in conditional.attempts():
        claim_id = uuid4()
        if claim_rows.acquire(kind, value, holder_id, claim_id):
            return holder_id
        claim = claim_rows.find(kind, value)
        if claim is None:
            continue
        # The holder's own older claim gets a new id, so that nobody who considers it dead can take it over.
        if claim.holder_id != holder_id and is_live(claim.holder_id):
            return UUID(str(claim.holder_id))
        if claim_rows.take_over(claim, holder_id, claim_id):
            return holder_id
    raise Contended("Other requests keep claiming the same value; nothing was changed.")


def find_held(kind: str, value: str, holder_id: UUID) -> Claim | None:
    """Return the claim that this holder has on a value, or None.

    To release a claim, read it before the holder's row changes: if the holder claims the value again meanwhile, the new
    claim has another id and stays.
    """
    claim = claim_rows.find(kind, value)
    return claim if claim is not None and claim.holder_id == holder_id else None


def release(claim: Claim | None) -> None:
    """Release a claim, if there is one, once its holder's row no longer wants the value."""
    if claim is not None:
        claim_rows.release(claim)
