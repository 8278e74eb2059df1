"""A square of 100 by 100 units to draw on, and the colours of all pictures."""

from __future__ import annotations

from collections.abc import Callable
from io import BytesIO
from math import cos, radians, sin

from PIL import Image, ImageColor, ImageDraw, ImageFilter

SIDE = 320
OVERSAMPLING = 3
"""Pillow draws hard edges. They become smooth when a larger picture is reduced."""
ZOOM = 0.82
"""Leaves a margin, because a tile that is not square cuts off the top and the bottom."""

INK, NAVY, BLUE, TEAL, GREEN = "#2b3245", "#2f4a7c", "#3f7fd6", "#21968b", "#4d9e5c"
YELLOW, AMBER, CORAL, RED, PINK, PLUM = "#f9cd4b", "#eda032", "#f0745a", "#d6453f", "#f291ac", "#7d5bb0"
WHITE, CREAM, MIST, STEEL, WOOD, BROWN = "#ffffff", "#fff5e0", "#d9dfe8", "#9aa6b8", "#e2b583", "#70452c"

SKY, MINT, SAND, PEACH, ROSE, LILAC = "#b5d6f2", "#b4e0cd", "#f3dfa6", "#f8cbae", "#f5c4cd", "#d0c6ee"
"""The backgrounds."""

Point = tuple[float, float]


def mix(colour: str, other: str, share: float) -> str:
    """Return a colour with a share of another one in it."""
    pairs = zip(ImageColor.getrgb(colour), ImageColor.getrgb(other), strict=True)
    return "#" + "".join(f"{round(own + (added - own) * share):02x}" for own, added in pairs)


def dark(colour: str) -> str:
    """Return the colour in the shade."""
    return mix(colour, INK, 0.2)


def light(colour: str) -> str:
    """Return the colour in the light."""
    return mix(colour, WHITE, 0.35)


def curve(x: float, y: float, across: float, down: float, start: int = 0, end: int = 360) -> list[Point]:
    """Return points on an ellipse with these radii. Degrees count clockwise from the right."""
    angles = (radians(start + (end - start) * step / 40) for step in range(41))
    return [(x + across * cos(angle), y + down * sin(angle)) for angle in angles]


class Canvas:
    """Shapes cover those that were drawn before them. The whole drawing casts one shadow on the background."""

    def __init__(self, background: str) -> None:
        self.background = background
        self._image = Image.new("RGBA", (SIDE * OVERSAMPLING,) * 2)
        self._draw = ImageDraw.Draw(self._image)
        self._angle = 0.0

    def turn(self, degrees: float) -> None:
        """Turn the following shapes clockwise around the centre."""
        self._angle = radians(degrees)

    def shape(self, colour: str, *points: Point) -> None:
        """Fill a polygon."""
        self._draw.polygon([self._place(*point) for point in points], colour)

    def box(self, colour: str, left: float, top: float, width: float, height: float, radius: float = 0) -> None:
        """Fill a rectangle with round corners."""
        near, far, high, low = left + radius, left + width - radius, top + radius, top + height - radius
        corners = enumerate(((far, low), (near, low), (near, high), (far, high)))
        self.shape(colour, *(one for n, at in corners for one in curve(*at, radius, radius, 90 * n, 90 * n + 90)[::4]))

    def disc(self, colour: str, x: float, y: float, radius: float, down: float | None = None) -> None:
        """Fill a circle, or with a second radius an ellipse."""
        self.shape(colour, *curve(x, y, radius, down or radius))

    def line(self, colour: str, width: float, *points: Point) -> None:
        """Draw a line with round ends and corners."""
        pixels = round(width * ZOOM * self._image.width / 100)
        self._draw.line([self._place(*point) for point in points], colour, pixels)
        for point in points:
            self._draw.circle(self._place(*point), pixels / 2 - 0.5, colour)

    def to_jpeg(self) -> bytes:
        """Return the finished picture."""
        drawing = self._image.reduce(OVERSAMPLING)
        picture = Image.new("RGB", drawing.size, self.background)
        shadow = drawing.getchannel("A").filter(ImageFilter.BoxBlur(SIDE / 80))
        picture.paste(mix(self.background, INK, 0.17), (SIDE // 80, SIDE // 40), shadow)
        picture.paste(drawing, mask=drawing)
        picture.save(output := BytesIO(), "JPEG", quality=85, subsampling=0, optimize=True)
        return output.getvalue()

    def _place(self, x: float, y: float) -> Point:
        across, down, side = (x - 50) * ZOOM / 100, (y - 50) * ZOOM / 100, self._image.width
        turned = (
            across * cos(self._angle) - down * sin(self._angle),
            across * sin(self._angle) + down * cos(self._angle),
        )
        return side * (0.5 + turned[0]), side * (0.5 + turned[1])


Picture = tuple[str, Callable[[Canvas], None]]
"""A background, and what draws on it."""
