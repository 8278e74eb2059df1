"""Draws barcodes as SVG, for receipts and labels. The libraries load on first use, so a store starts faster."""

from __future__ import annotations

import math
import re
from io import BytesIO

from store_manager.services.text.barcodes import is_gtin

_FITS_LABEL = re.compile(r"[ -~]{1,13}|[0-9]{14,24}")
"""A longer Code 128 would need bars of less than two dots. Two digits take the room of one letter."""

_QUIET_MODULES = 11
_DOT_MM = 0.125
"""Of a 203 dpi printer. A bar is a whole number of dots wide, or else its neighbours would come out uneven."""
_LABEL_DOTS = 408
"""The 51 mm between the margins of the narrowest label."""
_PIXEL_MM = 25.4 / 96
_HEIGHT_PX = 38


def draw_for_label(code: str) -> str:
    """Return a product's code as EAN or UPC if it is one, else as Code 128, or as a QR code if that does not fit."""
    if is_gtin(code) and len(code) in (8, 12, 13):
        from barcode import EAN8, EAN13  # noqa: PLC0415

        # A UPC-A has the bars of the EAN-13 that begins with a zero.
        modules = (EAN8(code) if len(code) == EAN8.digits + 1 else EAN13(code.zfill(13))).build()[0]
    elif _FITS_LABEL.fullmatch(code):
        modules = encode_128(code)
    else:
        import segno  # noqa: PLC0415

        square = BytesIO()
        segno.make_qr(code, encoding="utf-8").save(square, kind="svg", omitsize=True, light="white")
        return square.getvalue().decode()
    return _draw_in_dots(modules.center(len(modules) + 2 * _QUIET_MODULES, "0"))


def _draw_in_dots(modules: str) -> str:
    """Return bars of three dots a module, or of two where three do not fit.

    A browser rounds a picture's size to whole pixels, and would stretch the bars. So a frame has that size.
    """
    width_mm = len(modules) * min(3, _LABEL_DOTS // len(modules)) * _DOT_MM
    bars = draw_bars(modules, f' width="{width_mm}mm" height="100%"')
    frame_px = math.ceil(width_mm / _PIXEL_MM)
    size = f'width="{frame_px}" height="{_HEIGHT_PX}" viewBox="0 0 {frame_px} {_HEIGHT_PX}"'
    return f'<svg xmlns="http://www.w3.org/2000/svg" {size} preserveAspectRatio="none">{bars}</svg>'


def encode_128(text: str) -> str:
    """Return the modules of a Code 128, 1 for black."""
    from barcode import Code128  # noqa: PLC0415

    symbol = Code128(text)
    symbol._charset = "B"  # noqa: SLF001 - python-barcode 0.16.1 drops a leading "99" if it starts in code set C
    return str(symbol.build()[0])


def draw_bars(modules: str, attributes: str = "") -> str:
    """Return modules as a picture that stretches to any size."""
    bars = "".join(f"M{bar.start()} 0h{len(bar[0])}v1h-{len(bar[0])}z" for bar in re.finditer("1+", modules))
    return (
        f'<svg xmlns="http://www.w3.org/2000/svg"{attributes} viewBox="0 0 {len(modules)} 1" '
        f'preserveAspectRatio="none" shape-rendering="crispEdges"><path d="{bars}"/></svg>'
    )
