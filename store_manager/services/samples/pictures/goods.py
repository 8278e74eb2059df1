"""Draws food, gifts, clothes, and the five products of a first start."""

from __future__ import annotations

from functools import partial

from store_manager.services.samples.pictures.canvas import (
    AMBER,
    BLUE,
    BROWN,
    CORAL,
    CREAM,
    GREEN,
    INK,
    LILAC,
    MINT,
    MIST,
    NAVY,
    PEACH,
    PLUM,
    RED,
    ROSE,
    SAND,
    SKY,
    STEEL,
    TEAL,
    WHITE,
    WOOD,
    YELLOW,
    Canvas,
    Picture,
    curve,
    dark,
    light,
    mix,
)


def _bean(c: Canvas, colour: str, x: float, y: float, size: float) -> None:
    c.disc(colour, x, y, 0.72 * size, size)
    bends = ((0.05, -0.85), (-0.12, -0.35), (0.12, 0.35), (-0.05, 0.85))
    c.line(WOOD, size / 8, *((x + across * size, y + down * size) for across, down in bends))


def _leaf(c: Canvas, colour: str, x: float, y: float, size: float) -> None:
    """Draw an upright leaf from two arcs."""
    c.shape(colour, *curve(x - size / 2, y, size, size, -60, 60), *curve(x + size / 2, y, size, size, 120, 240))
    c.line(light(colour), size / 14, (x, y - size / 2), (x, y + size))


def _coffee_beans(c: Canvas) -> None:
    for angle, colour, x, y in ((-30, BROWN, 42, 34), (35, dark(BROWN), 64, 38), (75, mix(BROWN, AMBER, 0.2), 63, 61)):
        c.turn(angle)
        _bean(c, colour, x, y, 16)


def _tea_leaves(c: Canvas) -> None:
    for angle, colour in ((-48, dark(GREEN)), (48, TEAL), (0, GREEN)):
        c.turn(angle)
        _leaf(c, colour, 50 + angle / 4, 42 if angle else 40, 24)
    c.line(dark(GREEN), 2.4, (50, 62), (50, 79))


def _ground_coffee(c: Canvas) -> None:
    c.shape(BROWN, (33, 25), (67, 25), (72, 40), (72, 80), (28, 80), (28, 40))
    c.box(dark(BROWN), 31, 20, 38, 8, 2)
    c.box(CREAM, 35, 42, 30, 30, 3)
    _bean(c, BROWN, 50, 54, 8)
    c.line(CORAL, 2.2, (43, 67), (57, 67))


def _tea_bag(c: Canvas) -> None:
    c.line(BROWN, 1.1, *curve(55, 33, 15, 13, 180, 360), (70, 46))
    c.shape(WHITE, (32, 32), (48, 32), (57, 43), (57, 79), (23, 79), (23, 43))
    c.box(WOOD, 27, 54, 26, 21, 3)
    c.line(STEEL, 1.4, (37, 38), (43, 38))
    c.box(PLUM, 62, 45, 16, 18, 2)
    _leaf(c, CREAM, 70, 53.5, 6)


def _maple_leaf(c: Canvas, x: float, y: float) -> None:
    half = ((0, -10), (2.2, -5.5), (4.5, -6.5), (3.8, -1), (7, -3.5), (9.5, -2), (8, 2.5), (4, 5.5), (0.6, 5), (0.6, 9))
    c.shape(RED, *((x + right, y + down) for right, down in half), *((x - left, y + down) for left, down in half[::-1]))


def _syrup(c: Canvas) -> None:
    amber = mix(AMBER, BROWN, 0.35)
    c.line(amber, 3.5, *curve(60, 36, 7, 7))
    c.box(amber, 44, 22, 12, 22)
    c.box(RED, 42.5, 17, 15, 8, 2)
    c.box(amber, 31, 38, 38, 44, 12)
    c.disc(CREAM, 50, 61, 14)
    _maple_leaf(c, 50, 61)


def _honey(c: Canvas) -> None:
    c.box(AMBER, 28, 31, 44, 48, 12)
    c.box(BROWN, 31, 23, 38, 10, 3)
    c.box(CREAM, 28, 46, 44, 21)
    c.shape(AMBER, (50, 48.5), (57, 52.5), (57, 60.5), (50, 64.5), (43, 60.5), (43, 52.5))
    c.disc(YELLOW, 50, 56.5, 3.5)
    c.line(light(AMBER), 2.4, (35, 40), (42, 38))


def _chocolate(c: Canvas) -> None:
    c.turn(18)
    c.box(dark(BROWN), 33, 18, 34, 40, 2.5)
    for piece in range(6):
        c.box(mix(BROWN, WOOD, 0.15), 35.5 + piece % 3 * 10.2, 20.5 + piece // 3 * 11, 8.6, 9.4, 1)
    c.shape(MIST, (31, 46), (44, 42), (56, 46), (69, 41), (68, 54), (32, 54))
    c.box(RED, 32, 50, 36, 32, 2)
    c.disc(CREAM, 50, 66, 11, 7)


def _fudge(c: Canvas) -> None:
    c.disc(WHITE, 50, 67, 34, 11)
    caramel = mix(AMBER, BROWN, 0.35)
    for x, y in ((36, 50), (64, 50), (50, 31)):
        c.shape(light(caramel), (x - 13, y), (x, y - 6), (x + 13, y), (x, y + 6))
        c.shape(caramel, (x - 13, y), (x, y + 6), (x, y + 21), (x - 13, y + 15))
        c.shape(dark(caramel), (x + 13, y), (x, y + 6), (x, y + 21), (x + 13, y + 15))


def _water(c: Canvas) -> None:
    c.shape(TEAL, (46, 21), (54, 21), (55, 32), (62, 46), (38, 46), (45, 32))
    c.box(TEAL, 37.5, 42, 25, 41, 6)
    c.box(WHITE, 44.5, 17, 11, 5, 1.5)
    c.box(WHITE, 37.5, 54, 25, 18)
    c.shape(BLUE, *curve(50, 65, 4, 4, -30, 210), (50, 57))
    for x, y, radius in ((70, 42, 3.5), (74, 31, 2.2), (66, 25, 1.6), (29, 52, 2.6), (31, 40, 1.7)):
        c.disc(WHITE, x, y, radius)


def _mug(c: Canvas) -> None:
    c.line(dark(TEAL), 5.5, *curve(66, 56, 11, 11))
    c.box(CREAM, 25, 55, 42, 24, 9)
    c.box(TEAL, 25, 38, 42, 28)
    c.disc(light(TEAL), 46, 38, 21, 5)
    c.disc(BROWN, 46, 38.5, 17.5, 3.2)
    for x in (39, 52):
        c.line(WHITE, 2.2, *curve(x, 20, 2, 3, 270, 90), *curve(x, 26, 2, 3, -90, 90))


def _tote(c: Canvas) -> None:
    c.line(BROWN, 3, (39, 43), *curve(50, 32, 11, 13, 180, 360), (61, 43))
    c.shape(CREAM, (28, 39), (72, 39), (75, 81), (25, 81))
    c.disc(CORAL, 50, 60, 11)
    c.shape(TEAL, *curve(50, 60, 11, 11, 0, 180))
    for x in (39, 61):
        c.line(BROWN, 3, (x, 38), (x, 44))


def _candle(c: Canvas) -> None:
    c.shape(CORAL, *curve(50, 31, 6, 6, -30, 210), (50, 16))
    c.disc(YELLOW, 50, 32, 2.8, 4)
    c.line(INK, 1.3, (50, 36), (50, 43))
    c.box(AMBER, 36, 42, 28, 36, 3)
    c.box(YELLOW, 36, 42, 28, 7, 3)
    for x, end in ((41, 58), (47, 52), (58, 54)):
        c.line(YELLOW, 4.5, (x, 46), (x, end))
    c.box(WHITE, 26, 75, 48, 6, 3)


def _ribbon(c: Canvas) -> None:
    c.shape(dark(RED), (44, 60), (83, 60), (77, 66.5), (83, 73), (44, 73))
    c.disc(RED, 44, 49, 24)
    c.line(light(RED), 1.2, *curve(44, 49, 20, 20, 170, 280))
    c.disc(CREAM, 44, 49, 14)
    c.disc(WOOD, 44, 49, 5)


def _gift(c: Canvas) -> None:
    for x in (41, 59):
        c.line(YELLOW, 4, *curve(x, 29, 8, 5.5))
    c.box(dark(CORAL), 27, 44, 46, 10)
    c.box(CORAL, 27, 50, 46, 29, 2)
    c.box(CORAL, 23, 36, 54, 12, 2.5)
    c.box(YELLOW, 45.5, 33, 9, 46)


def _price_tag(c: Canvas) -> None:
    c.turn(40)
    c.shape(TEAL, (43, 24), (57, 24), (67, 38), (67, 80), (33, 80), (33, 38))
    c.disc(WHITE, 50, 34, 3.4)
    c.line(CREAM, 1.5, (50, 33), (50, 22), *curve(55, 18, 5, 5, 180, 360))
    for y, end in ((53, 59), (61, 59), (69, 51)):
        c.line(WHITE, 2.8, (41, y), (end, y))


def _shirt(colour: str, c: Canvas) -> None:
    half = ((10, 23), (21, 26), (34, 42), (24, 50), (19, 44), (19, 78))
    collar = curve(50, 23, 10, 8, 180, 0)
    c.shape(colour, *collar, *((50 + x, y) for x, y in half), *((50 - x, y) for x, y in half[::-1]))
    c.line(dark(colour), 2, *collar)
    c.disc(AMBER, 50, 49, 8)
    c.shape(CORAL, *curve(50, 49, 8, 8, 0, 180))


def _mouse(c: Canvas) -> None:
    c.turn(20)
    c.box(NAVY, 32, 21, 36, 58, 18)
    c.line(light(NAVY), 1.1, (33, 47), (67, 47))
    c.line(light(NAVY), 1.1, (50, 22), (50, 47))
    c.box(CORAL, 47, 29, 6, 12, 3)


def _keyboard(c: Canvas) -> None:
    c.turn(-8)
    c.box(INK, 14, 32, 72, 36, 5)
    for key in range(16):
        c.box(CREAM if key else CORAL, 18.5 + key % 8 * 8.1, 37 + key // 8 * 9, 6.4, 7, 1.4)
    for colour, left, width in ((TEAL, 18.5, 14.5), (CREAM, 34.7, 30.7), (AMBER, 67.1, 14.5)):
        c.box(colour, left, 55, width, 7, 1.4)


def _screen(c: Canvas) -> None:
    c.box(STEEL, 45, 62, 10, 13)
    c.box(INK, 35, 73, 30, 4, 2)
    c.box(INK, 17, 24, 66, 42, 3.5)
    c.box(BLUE, 20, 27, 60, 35, 1)
    c.disc(YELLOW, 68, 37, 4.5)
    c.shape(light(BLUE), (44, 62), (61, 45), (78, 62))
    c.shape(WHITE, (22, 62), (41, 38), (60, 62))


def _cable(c: Canvas) -> None:
    c.line(WHITE, 4, (28, 40), *curve(39, 67, 11, 11, 180, 0), *curve(61, 33, 11, 11, 180, 360), (72, 60))
    for x, body, plug in ((28, 29, 21), (72, 55, 69)):
        c.box(STEEL, x - 4, plug, 8, 10, 2)
        c.box(INK, x - 6, body, 12, 16, 3)


def _lamp(c: Canvas) -> None:
    c.line(INK, 3.2, (63, 76), (73, 50), (50, 28))
    c.disc(CORAL, 73, 50, 3.8)
    c.box(CORAL, 47, 74, 32, 6, 3)
    c.turn(32)
    c.disc(YELLOW, 34, 48, 6.5)
    c.box(dark(CORAL), 29, 24, 10, 10, 2.5)
    c.shape(CORAL, *curve(34, 48, 17, 17, 180, 360))


GOODS: dict[str, Picture] = {
    "COFFEE-BULK": (PEACH, _coffee_beans),
    "TEA-BULK": (SAND, _tea_leaves),
    "COFFEE-340": (MINT, _ground_coffee),
    "TEA-EARL": (LILAC, _tea_bag),
    "SYRUP": (SKY, _syrup),
    "HONEY": (MINT, _honey),
    "CHOCOLATE": (SAND, _chocolate),
    "FUDGE": (ROSE, _fudge),
    "WATER": (SKY, _water),
    "MUG": (PEACH, _mug),
    "TOTE": (MINT, _tote),
    "CANDLE": (LILAC, _candle),
    "RIBBON": (ROSE, _ribbon),
    "WRAP": (MINT, _gift),
    "MISC": (SAND, _price_tag),
    "TEE-NAVY": (SKY, partial(_shirt, NAVY)),
    "TEE-WHITE": (SKY, partial(_shirt, WHITE)),
    "MOUSE-1": (MINT, _mouse),
    "KEYS-FR": (LILAC, _keyboard),
    "SCREEN-27": (PEACH, _screen),
    "CABLE-C": (SKY, _cable),
    "LAMP-1": (SAND, _lamp),
}
"""By SKU, or by its start."""
