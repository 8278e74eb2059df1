"""The rows of the photos."""

from __future__ import annotations

from typing import TYPE_CHECKING

from store_manager.database.queries import param, prepare
from store_manager.models.photos import ProductPhoto

if TYPE_CHECKING:
    from uuid import UUID

REPLACED_TTL_S = 24 * 3600
"""How long a replaced photo stays: a running backup may have read a product that still names it."""

_FIND = prepare(ProductPhoto.objects.filter(photo_id=param()))
_INSERT = prepare(ProductPhoto.objects.ttl(param()).insert())


def find(photo_id: UUID) -> ProductPhoto | None:
    """Return a photo, or None.

    Consistency: the read level. Idempotent. Partition: (photo_id).
    """
    return _FIND.one(photo_id=photo_id)


def insert(photo: ProductPhoto) -> None:
    """Store a photo.

    Consistency: the write level. Idempotent. Partition: (photo_id).
    """
    _INSERT.run(photo, ttl=0)


def expire(photo_id: UUID) -> None:
    """Let a photo expire after `REPLACED_TTL_S`.

    Consistency: the write level. Idempotent. Partition: (photo_id).
    """
    if photo := find(photo_id):
        _INSERT.run(photo, ttl=REPLACED_TTL_S)
