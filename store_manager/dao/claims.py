"""The claims (uniqueness locks) of unique values. The services decide who may have which claim."""

from __future__ import annotations

from typing import TYPE_CHECKING

from store_manager.dao import chunks, conditional
from store_manager.database.queries import param, prepare
from store_manager.models.claims import KEY, Claim
from store_manager.models.stocks import DONE_TTL_S

if TYPE_CHECKING:
    from collections.abc import Iterable
    from uuid import UUID

MAX_KEYS = 50
"""How many claims one statement reads."""

_CLAIM = Claim.objects.filter(kind=param(), value=param())

_FIND = prepare(_CLAIM)
_FIND_MANY = prepare(Claim.objects.filter(kind=param(), value__in=param("values")))
_TAKE = prepare(Claim.objects.if_not_exists().insert())
_TAKE_KEY = prepare(Claim.objects.if_not_exists().ttl(DONE_TTL_S).insert())
_TAKE_OVER = prepare(_CLAIM.iff(claim_id=param()).update(holder_id=param(), claim_id=param()))
_RELEASE = prepare(_CLAIM.iff(claim_id=param()).delete())


def find(kind: str, value: str) -> Claim | None:
    """Return the claim of this value, or None.

    Consistency: SERIAL, so that a claim whose write was interrupted is completed first. Idempotent. Partition: (kind,
    value).
    """
    return _FIND.one(kind=kind, value=value, level=conditional.SERIAL)


def find_many(kind: str, values: Iterable[str]) -> dict[str, Claim]:
    """Return the existing claims of these values, by value; a write may still be in progress.

    Consistency: the read level. Idempotent. Partitions: each (kind, value), `MAX_KEYS` a statement.
    """
    return {
        claim.value: claim
        for some in chunks.split(values, MAX_KEYS)
        for claim in _FIND_MANY.all(kind=kind, values=some)
    }


def acquire(kind: str, value: str, holder_id: UUID, claim_id: UUID) -> bool:
    """Claim a value that has no claim; return whether the claim with this id is now in place.

    The claim of an idempotency key expires together with the record of the operation.

    Consistency: LWT. Safe to send again: each attempt to claim has a new `claim_id`. Partition: (kind, value).
    """
    statement = _TAKE_KEY if kind == KEY else _TAKE
    claim = Claim(kind=kind, value=value, holder_id=holder_id, claim_id=claim_id)
    return conditional.apply(lambda: statement.run(claim), lambda: _holds(kind, value, claim_id))


def take_over(dead: Claim, holder_id: UUID, claim_id: UUID) -> bool:
    """Replace a dead claim; return whether the new claim is in place.

    Consistency: LWT on the dead claim's id. Safe to send again: that id never comes back. Partition: (kind, value).
    """
    return conditional.apply(
        lambda: _TAKE_OVER.run(dead, holder_id=holder_id, claim_id=claim_id, if_claim_id=dead.claim_id),
        lambda: _holds(dead.kind, dead.value, claim_id),
    )


def release(claim: Claim) -> bool:
    """Delete a claim if it has not been replaced since it was read; return whether it had not.

    Consistency: LWT on the claim's id. Safe to send again: that id never comes back. Partition: (kind, value).
    """
    return conditional.apply(
        lambda: _RELEASE.run(claim, if_claim_id=claim.claim_id),
        lambda: not _holds(claim.kind, claim.value, claim.claim_id),
    )


def _holds(kind: str, value: str, claim_id: UUID) -> bool:
    claim = find(kind, value)
    return claim is not None and claim.claim_id == claim_id
