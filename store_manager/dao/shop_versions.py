"""The versions of the shop's settings, and those of the state of its currency."""

from __future__ import annotations

from typing import Any
from uuid import uuid4

from store_manager.dao import conditional
from store_manager.database.queries import param, prepare
from store_manager.models.shop import ShopVersion

SCOPE, CURRENCY = "shop", "currency"

_NEWEST = prepare(ShopVersion.objects.filter(scope=param()).limit(1))
_NEWEST_NUMBER = prepare(ShopVersion.objects.filter(scope=param()).only(["version"]).limit(1))
_FIND = prepare(ShopVersion.objects.filter(scope=param(), version=param()))
_INSERT = prepare(ShopVersion.objects.if_not_exists().insert())


def find_newest(*, serial: bool = False, scope: str = SCOPE) -> ShopVersion | None:
    """Return the newest version, or None.

    Consistency: the read level, or SERIAL when asked. Idempotent. Partition: (scope).
    """
    return _NEWEST.one(scope=scope, level=conditional.SERIAL if serial else None)


def find_newest_number() -> int:
    """Return the number of the newest version of the settings, or 0.

    Consistency: the read level. Idempotent. Partition: (scope).
    """
    row = _NEWEST_NUMBER.one(scope=SCOPE)
    return row.version if row else 0


def find(version: int) -> ShopVersion | None:
    """Return a version, or None.

    Consistency: the read level. Idempotent. Partition: (scope).
    """
    return _FIND.one(scope=SCOPE, version=version)


def insert(version: int, document: str | None = None, *, scope: str = SCOPE, **columns: Any) -> bool:
    """Write a version with these columns unless it exists, and return whether it was written.

    Consistency: LWT. Safe to send again. Partition: (scope).
    """
    row = ShopVersion(scope=scope, version=version, document=document, change_id=uuid4(), **columns)
    return conditional.apply(
        lambda: _INSERT.run(row),
        lambda: conditional.has_written(
            _FIND.one(scope=scope, version=version, level=conditional.SERIAL), row.change_id, version
        ),
    )
