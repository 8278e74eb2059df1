"""The pictures of the sample products: flat illustrations, each drawn from a few shapes."""

from __future__ import annotations

from store_manager.services.samples.pictures.canvas import Canvas
from store_manager.services.samples.pictures.goods import GOODS
from store_manager.services.samples.pictures.stationery import STATIONERY

_PICTURES = STATIONERY | GOODS


def draw(sku: str) -> bytes:
    """Return the picture of a sample product as a JPEG. Variants share the picture of the start of their SKU."""
    name = max((name for name in _PICTURES if f"{sku}-".startswith(f"{name}-")), key=len)
    background, paint = _PICTURES[name]
    canvas = Canvas(background)
    paint(canvas)
    return canvas.to_jpeg()
