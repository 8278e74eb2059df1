"""The shop's logo, which is stored as a photo.

Invariant: a logo is stored before a version of the settings names it. It never expires, because receipts and invoices
keep theirs. A crash leaves at most an unused one.
"""

from __future__ import annotations

from base64 import b64encode
from dataclasses import replace
from typing import TYPE_CHECKING
from uuid import UUID, uuid4

from store_manager.dao import photos as photo_rows
from store_manager.errors import NotFound
from store_manager.models.photos import ProductPhoto
from store_manager.services.catalogue import photos
from store_manager.services.requests import outcomes
from store_manager.services.shop import shop

if TYPE_CHECKING:
    from store_manager.services.shop.values import Shop

MAX_SIDE = 480
"""In pixels. Each paper and each mail carries the whole logo."""


def get() -> ProductPhoto:
    """Return the present logo. Raises `NotFound`."""
    logo_id = shop.read().logo_id
    logo = photo_rows.find(logo_id) if logo_id else None
    if logo is None:
        raise NotFound("The shop has no logo.")
    return logo


def embed(logo_id: UUID) -> str | None:
    """Return a logo as a `data:` address. A backup that was made during its upload may lack it."""
    logo = photo_rows.find(logo_id)
    return f"data:image/jpeg;base64,{b64encode(logo.jpeg).decode()}" if logo else None


def store(file: bytes) -> Shop:
    """Make an image the logo of all later papers. Raises `RequestInvalid`."""
    logo = ProductPhoto(photo_id=uuid4(), jpeg=photos.resize(file, MAX_SIDE))
    with outcomes.preparing():
        photo_rows.insert(logo)
    return assign(logo.photo_id)


def assign(logo_id: UUID | None) -> Shop:
    """Let the settings name a stored logo, or none."""
    return shop.update(lambda before: replace(before, logo_id=logo_id))
