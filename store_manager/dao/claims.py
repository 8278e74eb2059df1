"""The claims of unique values. The services decide who may have which claim."""

from __future__ import annotations

from typing import TYPE_CHECKING

from store_manager.dao import chunks, conditional
from store_manager.database.statements import declare
from store_manager.models.claims import KEY, Claim
from store_manager.models.stocks import DONE_TTL_S

if TYPE_CHECKING:
    from collections.abc import Iterable
    from uuid import UUID

MAX_KEYS = 50
"""How many claims one statement reads."""

_FIND = declare(Claim, "SELECT {columns} FROM {table} WHERE kind = ? AND value = ?")
_FIND_MANY = declare(Claim, "SELECT {columns} FROM {table} WHERE kind = ? AND value IN ?")
_TAKE = declare(Claim, "INSERT INTO {table} (kind, value, holder_id, claim_id) VALUES (?, ?, ?, ?) IF NOT EXISTS")
_TAKE_KEY = declare(
    Claim,
    "INSERT INTO {table} (kind, value, holder_id, claim_id) VALUES (?, ?, ?, ?) IF NOT EXISTS "
    f"USING TTL {DONE_TTL_S}",
)
_TAKE_OVER = declare(
    Claim, "UPDATE {table} SET holder_id = ?, claim_id = ? WHERE kind = ? AND value = ? IF claim_id = ?"
)
_RELEASE = declare(Claim, "DELETE FROM {table} WHERE kind = ? AND value = ? IF claim_id = ?")


def find(kind: str, value: str) -> Claim | None:
    """Return the claim of this value, or None.

    Consistency: SERIAL, so that a claim whose write was interrupted is completed first. Idempotent. Partition: (kind,
    value).
    """
    return _FIND.one(kind, value, level=conditional.SERIAL)


def find_many(kind: str, values: Iterable[str]) -> dict[str, Claim]:
    """Return the existing claims of these values, by value; a write may still be in progress.

    Consistency: the read level. Idempotent. Partitions: each (kind, value), `MAX_KEYS` a statement.
    """
    return {claim.value: claim for some in chunks.split(values, MAX_KEYS) for claim in _FIND_MANY.all(kind, some)}


def acquire(kind: str, value: str, holder_id: UUID, claim_id: UUID) -> bool:
    """Claim a value that has no claim; return whether the claim with this id is now in place.

    The claim of an idempotency key expires together with the record of the operation.

    Consistency: LWT. Safe to send again: each attempt to claim has a new `claim_id`. Partition: (kind, value).
    """
    statement = _TAKE_KEY if kind == KEY else _TAKE
    return conditional.apply(
        lambda: statement.run(kind, value, holder_id, claim_id), lambda: _holds(kind, value, claim_id)
    )


def take_over(dead: Claim, holder_id: UUID, claim_id: UUID) -> bool:
    """Replace a dead claim; return whether the new claim is in place.

    Consistency: LWT on the dead claim's id. Safe to send again: that id never comes back. Partition: (kind, value).
    """
    return conditional.apply(
        lambda: _TAKE_OVER.run(holder_id, claim_id, dead.kind, dead.value, dead.claim_id),
        lambda: _holds(dead.kind, dead.value, claim_id),
    )


def release(claim: Claim) -> bool:
    """Delete a claim if it has not been replaced since it was read; return whether it had not.

    Consistency: LWT on the claim's id. Safe to send again: that id never comes back. Partition: (kind, value).
    """
    return conditional.apply(
        lambda: _RELEASE.run(claim.kind, claim.value, claim.claim_id),
        lambda: not _holds(claim.kind, claim.value, claim.claim_id),
    )


def _holds(kind: str, value: str, claim_id: UUID) -> bool:
    claim = find(kind, value)
    return claim is not None and bool(claim.claim_id == claim_id)
