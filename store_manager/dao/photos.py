"""The rows of the photos."""

from __future__ import annotations

from typing import TYPE_CHECKING

from store_manager.database.queries import param, prepare
from store_manager.models.photos import ProductPhoto

if TYPE_CHECKING:
    from uuid import UUID

_PHOTO = ProductPhoto.objects.filter(photo_id=param())
_FIND, _DELETE, _INSERT = prepare(_PHOTO), prepare(_PHOTO.delete()), prepare(ProductPhoto.objects.insert())


def find(photo_id: UUID) -> ProductPhoto | None:
    """Return a photo, or None.

    Consistency: the read level. Idempotent. Partition: (photo_id).
    """
    return _FIND.one(photo_id=photo_id)


def insert(photo: ProductPhoto) -> None:
    """Store a photo.

    Consistency: the write level. Idempotent. Partition: (photo_id).
    """
    _INSERT.run(photo)


def delete(photo_id: UUID) -> None:
    """Delete a photo.

    Consistency: the write level. Idempotent. Partition: (photo_id).
    """
    _DELETE.run(photo_id=photo_id)
