"""The photo of a product: check, resize, store, remove.

Invariant: a photo is stored before a product names it, and expires after. A crash leaves at most an unused photo.
"""

from __future__ import annotations

import threading
from contextlib import suppress
from io import BytesIO
from typing import TYPE_CHECKING
from uuid import UUID, uuid4

from store_manager.dao import conditional, photos
from store_manager.errors import (
    Contended,
    DatabaseUnavailable,
    FieldError,
    NotFound,
    OutcomeUnknown,
    RequestInvalid,
    VersionStale,
)
from store_manager.models.photos import ProductPhoto
from store_manager.services.catalogue import products
from store_manager.services.common import outcomes

if TYPE_CHECKING:
    from store_manager.models.products import Product

FORMATS = ("JPEG", "PNG", "WEBP")
MAX_BYTES = 10_000_000
MAX_PIXELS = 25_000_000
MAX_SIDE = 800

_decoding = threading.Lock()
"""A decoded image takes up to 100 MB, so a process decodes one at a time."""


def resize(file: bytes) -> bytes:
    """Return an image as an upright JPEG without metadata, such as where it was taken. Raises `RequestInvalid`."""
    from PIL import Image, ImageOps  # noqa: PLC0415 - most processes never need it

    try:
        with _decoding, Image.open(BytesIO(file), formats=FORMATS) as image:
            image.draft("RGB", (MAX_SIDE, MAX_SIDE))  # a large JPEG is decoded at a fraction of its size
            if image.width * image.height > MAX_PIXELS:
                raise _photo_error(f"must have at most {MAX_PIXELS:,} pixels")
            image.thumbnail((MAX_SIDE, MAX_SIDE))
            upright = ImageOps.exif_transpose(image).convert("RGBA")
    except (Image.DecompressionBombError, Image.DecompressionBombWarning) as error:
        raise _photo_error(f"must have at most {MAX_PIXELS:,} pixels") from error
    except (OSError, SyntaxError, ValueError) as error:
        raise _photo_error("must be a complete JPEG, PNG or WebP image") from error
    canvas, output = Image.new("RGB", upright.size, "white"), BytesIO()
    canvas.paste(upright, mask=upright)
    canvas.save(output, "JPEG", quality=85)
    return output.getvalue()


def _photo_error(message: str) -> RequestInvalid:
    return RequestInvalid(f"The photo {message}.", [FieldError("body", message)])


def get(product_id: UUID) -> ProductPhoto:
    """Return the photo of a product. Raises `ProductNotFound`, and `NotFound` if it has none."""
    photo_id = products.get(product_id).photo_id
    photo = photos.find(photo_id) if photo_id else None
    if photo is None:
        raise NotFound(f"Product {product_id} has no photo.")
    return photo


def store(product_id: UUID, file: bytes) -> Product:
    """Give a product this photo in place of its former one. Raises `ProductNotFound`, `RequestInvalid`."""
    products.get(product_id)
    photo = ProductPhoto(photo_id=uuid4(), jpeg=resize(file))
    with outcomes.nothing_follows():
        photos.insert(photo)
    return assign(product_id, photo.photo_id)


def assign(product_id: UUID, photo_id: UUID | None) -> Product:
    """Let a product name a stored photo, or none; its former one expires. Raises `ProductNotFound`."""
    for _ in conditional.attempts():
        before = products.get(product_id)
        if before.photo_id == photo_id:
            return before
        with suppress(VersionStale):
            after = products.change(product_id, {"photo_id": photo_id}, before.version)
            if before.photo_id:
                with suppress(DatabaseUnavailable, OutcomeUnknown):
                    photos.expire(before.photo_id)
            return after
    raise Contended("Other requests keep changing this product; nothing was changed.")
