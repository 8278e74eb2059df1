"""The leases on background work. A late write can only keep a lease for one more term, so none is sent twice."""

from __future__ import annotations

from typing import TYPE_CHECKING

from store_manager.dao import chunks
from store_manager.database.queries import NULL, param, prepare
from store_manager.models.leases import Lease

if TYPE_CHECKING:
    from collections.abc import Iterable
    from uuid import UUID

MAX_NAMES = 100
"""How many leases one statement reads."""

_LEASE = Lease.objects.filter(name=param())
_ACQUIRE = prepare(_LEASE.ttl(param()).iff(holder=NULL).update(holder=param()))
_EXTEND = prepare(_LEASE.ttl(param()).iff(holder=param()).update(holder=param()))
_TAKE = prepare(_LEASE.ttl(param()).if_exists().update(holder=param()))
_RELEASE = prepare(_LEASE.iff(holder=param()).delete())
_FIND_MANY = prepare(Lease.objects.filter(name__in=param("names")))


def acquire(name: str, holder: UUID, term_s: int) -> bool:
    """Take a lease that nobody holds; return whether it was free.

    Consistency: LWT. Safe to send again. Partition: (name).
    """
    return _ACQUIRE.run(name=name, holder=holder, ttl=term_s)


def extend(name: str, holder: UUID, term_s: int) -> bool:
    """Begin a new term of a lease; return whether this holder still had it.

    Consistency: LWT. Safe to send again. Partition: (name).
    """
    return _EXTEND.run(name=name, holder=holder, if_holder=holder, ttl=term_s)


def take(name: str, holder: UUID, term_s: int) -> bool:
    """Take a lease from whoever holds it; return whether somebody did.

    Consistency: LWT. Safe to send again. Partition: (name).
    """
    return _TAKE.run(name=name, holder=holder, ttl=term_s)


def release(name: str, holder: UUID) -> None:
    """Free a lease if this holder still has it.

    Consistency: LWT. Safe to send again. Partition: (name).
    """
    _RELEASE.run(name=name, if_holder=holder)


def is_any_held(names: Iterable[str]) -> bool:
    """Tell whether somebody holds one of these leases.

    Consistency: the read level. Idempotent. Partitions: each (name), `MAX_NAMES` a statement.
    """
    return any(_FIND_MANY.all(names=some) for some in chunks.split(names, MAX_NAMES))
