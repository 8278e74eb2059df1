"""The rows of the access keys. The services decide who is let in."""

from __future__ import annotations

from typing import TYPE_CHECKING

from cassandra.query import UNSET_VALUE

from store_manager.dao import conditional
from store_manager.database.queries import NULL, param, params, prepare
from store_manager.models.access_keys import AccessKey

if TYPE_CHECKING:
    from datetime import datetime
    from uuid import UUID

ALL = "all"
"""The one partition."""

_KEYS = AccessKey.objects.filter(scope=ALL)
_KEY = _KEYS.filter(key_id=param())
_UNCHANGED = _KEY.iff(digest=param())

_LIST = prepare(_KEYS)
_FIND = prepare(_KEY)
_INSERT = prepare(AccessKey.objects.if_not_exists().ttl(param()).insert())
_REVOKE = prepare(_UNCHANGED.ttl(param()).update(revoked_at=param()))
_EXCHANGED = AccessKey.columns_except("scope", "key_id", "revoked_at")
_EXCHANGE = prepare(_UNCHANGED.iff(revoked_at=NULL).ttl(param()).update(**params(*_EXCHANGED)))
_SET_SESSION = prepare(
    _UNCHANGED.iff(revoked_at=NULL, session_digest=param()).update(
        **params("session_digest", "session_ends_at", "pin_id")
    )
)
_DELETE = prepare(_UNCHANGED.delete())


def list_all() -> list[AccessKey]:
    """Return every key, also those that have ended or were revoked.

    Consistency: SERIAL. A stale read could let in a key that was revoked, or find no key at all and open the store.
    Idempotent. Partition: the only one.
    """
    rows = _LIST.all(level=conditional.SERIAL)
    return [row for row in rows if row.digest]  # columns of a row that expires may go one after the other


def insert(key: AccessKey, ttl_s: int) -> bool:
    """Write a new key, which expires after `ttl_s`, or never if that is 0; return whether it is there.

    Consistency: LWT. Safe to send again. Partition: the only one.
    """
    key.scope = ALL
    return conditional.apply(lambda: _INSERT.run(key, ttl=ttl_s), lambda: find(key.key_id) is not None)


def revoke(key: AccessKey, at: datetime, ttl_s: int) -> bool:
    """Note that a key was revoked; return whether it still exists. `ttl_s` is as for `insert`, from now on.

    Consistency: LWT on the digest, which never changes back. Safe to send again. Partition: the only one.
    """
    return conditional.apply(
        lambda: _REVOKE.run(key, revoked_at=at, ttl=ttl_s, if_digest=key.digest),
        lambda: (row := find(key.key_id)) is not None and row.revoked_at is not None,
    )


def exchange(key: AccessKey, successor: AccessKey, ttl_s: int) -> bool:
    """Replace a key that was not revoked by another one; return whether the new key is now stored.

    Of several successors, only one is stored. All columns are written again, because each expires by itself.

    Consistency: LWT on the digest, which never comes back. Safe to send again. Partition: the only one.
    """
    kept = {name: UNSET_VALUE for name in _EXCHANGED if getattr(successor, name) is None}
    return conditional.apply(
        lambda: _EXCHANGE.run(successor, key_id=key.key_id, ttl=ttl_s, if_digest=key.digest, **kept),
        lambda: (row := find(key.key_id)) is not None and row.digest == successor.digest,
    )


def set_session(device: AccessKey, changed: AccessKey) -> bool:
    """Write the session of a device, unless it was revoked or has another session than was read; return whether it did.

    Consistency: LWT on the session's digest, which never comes back. Safe to send again. Partition: the only one.
    """
    return conditional.apply(
        lambda: _SET_SESSION.run(changed, if_digest=device.digest, if_session_digest=device.session_digest),
        lambda: (row := find(device.key_id)) is not None and row.session_digest == changed.session_digest,
    )


def delete(key: AccessKey) -> bool:
    """Delete a key; return whether it was there.

    Consistency: LWT on the digest. Safe to send again. Partition: the only one.
    """
    return conditional.apply(lambda: _DELETE.run(key, if_digest=key.digest), lambda: find(key.key_id) is None)


def find(key_id: UUID) -> AccessKey | None:
    """Return a key, or None.

    Consistency: SERIAL. Idempotent. Partition: the only one.
    """
    return _FIND.one(key_id=key_id, level=conditional.SERIAL)
