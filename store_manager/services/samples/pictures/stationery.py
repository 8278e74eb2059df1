"""Draws paper, pens, tools for the desk and books."""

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
    PINK,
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
)


def _ream(c: Canvas) -> None:
    c.turn(-9)
    c.box(MIST, 27, 20, 44, 60, 2)
    c.turn(4)
    c.box(WHITE, 28, 20, 44, 60, 2)
    c.box(BLUE, 28, 48, 44, 20)
    c.disc(WHITE, 39, 58, 5)
    c.line(WHITE, 2.4, (49, 55), (65, 55))
    c.line(light(BLUE), 2.4, (49, 61), (59, 61))


def _sketchbook(c: Canvas) -> None:
    c.turn(-6)
    c.box(INK, 24, 24, 52, 57, 3)
    c.box(CREAM, 26, 24, 48, 53, 2)
    c.disc(AMBER, 62, 43, 5)
    c.line(INK, 1.6, (31, 67), (43, 46), (52, 61), (58, 54), (69, 67), (31, 67))
    for x in range(32, 70, 6):
        c.line(INK, 2, (x, 20), (x, 28))


def _planner(c: Canvas) -> None:
    c.box(CORAL, 22, 25, 56, 30, 5)
    c.box(WHITE, 22, 45, 56, 33, 5)
    c.box(WHITE, 22, 39, 56, 12)
    for x in (36, 64):
        c.line(INK, 3.5, (x, 21), (x, 30))
    for day in range(12):
        c.box(TEAL if day in (2, 9) else MIST, 28 + day % 4 * 12, 45 + day // 4 * 10, 8, 7, 1.5)


def _sticky_notes(c: Canvas) -> None:
    c.turn(-16)
    c.box(PINK, 25, 25, 48, 48, 1.5)
    c.turn(6)
    c.shape(YELLOW, (27, 27), (75, 27), (75, 63), (63, 75), (27, 75))
    c.shape(AMBER, (75, 63), (63, 75), (63, 63))
    for y, end in ((40, 65), (48, 61), (56, 50)):
        c.line(BROWN, 1.8, (36, y), (end, y))


def _envelope(c: Canvas) -> None:
    c.turn(-12)
    c.box(WOOD, 20, 28, 60, 40, 3)
    c.turn(3)
    c.box(WHITE, 20, 32, 60, 40, 3)
    c.line(MIST, 1.2, (22, 70), (50, 48), (78, 70))
    c.shape(MIST, (21, 33), (79, 33), (50, 57))
    c.disc(RED, 50, 55, 5)


def _card(c: Canvas, colour: str) -> None:
    c.shape(dark(colour), (29, 25), (65, 17), (65, 70), (29, 79))
    c.box(colour, 29, 25, 43, 55, 1.5)


def _birthday_card(c: Canvas) -> None:
    _card(c, WHITE)
    c.box(PINK, 37, 55, 27, 15, 2)
    c.box(CORAL, 37, 53, 27, 6, 3)
    c.line(STEEL, 1.8, (35, 71), (66, 71))
    for x in (43.5, 50.5, 57.5):
        c.box(BLUE, x - 1, 44, 2, 9)
        c.disc(AMBER, x, 40, 1.9, 2.8)


def _thank_you_card(c: Canvas) -> None:
    _card(c, CREAM)
    c.shape(RED, *curve(44.5, 46, 6.5, 6.5, 140, 340), *curve(56.5, 46, 6.5, 6.5, 200, 400), (50.5, 62))
    c.line(WOOD, 2, (41, 70), (60, 70))


def _postcard(c: Canvas) -> None:
    c.turn(-6)
    c.box(WHITE, 17, 27, 66, 46, 2)
    c.box(SKY, 20, 30, 60, 40)
    c.disc(YELLOW, 70, 39, 5)
    c.shape(GREEN, *curve(44, 64, 24, 20, 180, 360))
    for x, top, colour in ((32, 53, CORAL), (42, 42, NAVY), (52, 49, CREAM), (62, 52, NAVY)):
        c.box(colour, x, top, 8, 64 - top)
    c.box(BLUE, 20, 64, 60, 6)


def _notebook(colour: str, c: Canvas) -> None:
    c.turn(6)
    c.box(CREAM, 30, 22, 44, 58, 4)
    c.box(colour, 27, 19, 44, 59, 4)
    c.box(dark(colour), 27, 19, 6, 59, 2)
    c.box(INK, 63, 19, 3, 59)
    c.box(CREAM, 38, 31, 20, 13, 2)
    c.line(STEEL, 1.3, (42, 35.5), (54, 35.5))
    c.line(STEEL, 1.3, (42, 39.5), (50, 39.5))


def _fountain_pen(c: Canvas) -> None:
    c.turn(45)
    c.shape(AMBER, (46, 70), (54, 70), (56, 78), (50, 92), (44, 78))
    c.line(BROWN, 0.9, (50, 80), (50, 90))
    c.disc(BROWN, 50, 79, 1.3)
    c.box(INK, 45, 58, 10, 13, 1.5)
    c.box(NAVY, 43.5, 10, 13, 51, 6)
    c.box(AMBER, 43.5, 42, 13, 3.5)
    c.line(AMBER, 2.4, (50, 17), (50, 35))


def _ink(c: Canvas) -> None:
    c.box(NAVY, 42, 32, 16, 12)
    c.box(INK, 38, 22, 24, 13, 2.5)
    c.box(NAVY, 26, 40, 48, 38, 9)
    c.box(CREAM, 35, 48, 30, 23, 2.5)
    c.shape(BLUE, *curve(50, 62, 5, 5, -30, 210), (50, 52))


def _pencil(c: Canvas, colour: str, x: float, top: float, end: float) -> None:
    c.shape(WOOD, (x - 4.5, top + 13), (x, top), (x + 4.5, top + 13))
    c.shape(INK if colour == AMBER else colour, (x - 1.8, top + 5), (x, top), (x + 1.8, top + 5))
    c.box(colour, x - 4.5, top + 13, 9, end - top - 13)
    c.box(light(colour), x - 1.5, top + 13, 3, end - top - 13)


def _graphite_pencil(c: Canvas) -> None:
    c.turn(225)
    c.box(PINK, 45.5, 78, 9, 12, 3)
    _pencil(c, AMBER, 50, 8, 78)
    c.box(STEEL, 45.5, 76, 9, 6)


def _coloured_pencils(c: Canvas) -> None:
    for index, colour in enumerate((RED, YELLOW, GREEN, BLUE, PLUM)):
        _pencil(c, colour, 30 + 10 * index, 18 + 3 * abs(index - 2), 60)
    c.box(NAVY, 23, 55, 54, 25, 3)
    c.box(CREAM, 37, 63, 26, 9, 4.5)


def _highlighter(c: Canvas) -> None:
    c.line(YELLOW, 7, (27, 77), (66, 77))
    c.turn(40)
    c.shape(AMBER, (43, 74), (50, 74), (50, 81), (43, 85))
    c.shape(INK, (38, 62), (55, 62), (51, 75), (42, 75))
    c.box(YELLOW, 37, 16, 19, 48, 4)
    c.box(INK, 37, 14, 19, 10, 3)
    c.line(light(light(YELLOW)), 3, (42, 31), (42, 56))


def _eraser(c: Canvas) -> None:
    c.turn(-25)
    c.box(dark(PINK), 21, 40, 56, 25, 5)
    c.box(PINK, 21, 35, 56, 25, 5)
    c.box(NAVY, 43, 34, 36, 32, 1.5)
    c.box(WHITE, 43, 44, 36, 9)


def _gel_pen(colour: str, c: Canvas) -> None:
    c.turn(45)
    c.shape(STEEL, (46, 77), (54, 77), (50, 91))
    c.box(colour, 47.5, 9, 5, 10, 2)
    c.box(WHITE, 45, 16, 10, 50, 2)
    c.box(colour, 48.7, 30, 2.6, 32)
    c.box(colour, 44.5, 59, 11, 19, 2)
    c.box(colour, 44.5, 15, 11, 15, 2)
    c.line(colour, 2.4, (54, 19), (58.5, 20), (58.5, 38))


def _scissors(c: Canvas) -> None:
    for angle, colour, side in ((20, STEEL, 1), (-20, WHITE, -1)):
        c.turn(angle)
        c.shape(colour, (50 - 3 * side, 62), (50 - 3 * side, 14), (50 + 3 * side, 24), (50 + 4 * side, 62))
        c.line(CORAL, 4.5, *curve(50 - 3 * side, 71, 7.5, 9.5))
    c.disc(INK, 50, 50, 2)


def _stapler(c: Canvas) -> None:
    c.box(INK, 19, 63, 62, 8, 4)
    c.box(STEEL, 23, 60.5, 13, 3, 1)
    c.box(INK, 66, 50, 14, 17, 4)
    c.turn(13)
    c.box(STEEL, 23, 46, 52, 8, 1.5)
    c.box(RED, 18, 35, 63, 14, 7)
    c.line(light(RED), 2.2, (27, 39.5), (52, 39.5))
    c.disc(WHITE, 74, 43, 2)


def _tape(c: Canvas) -> None:
    c.line(CREAM, 2, (54, 30), (21, 51))
    c.disc(CREAM, 59, 47, 19)
    c.disc(WOOD, 59, 47, 11)
    c.box(TEAL, 19, 58, 63, 15, 5)
    c.box(TEAL, 19, 51, 9, 15, 2)
    c.shape(TEAL, (44, 60), *curve(59, 48, 7, 7, 200, 340), (76, 60))
    c.disc(WHITE, 59, 47.5, 2.6)
    c.box(STEEL, 18, 49, 8, 3, 1)


def _ruler(c: Canvas) -> None:
    c.turn(-35)
    c.box(WHITE, 11, 40, 78, 20, 2.5)
    c.box(STEEL, 11, 56, 78, 4, 2)
    for mark in range(14):
        c.line(INK, 1.1, (16 + 4.7 * mark, 41), (16 + 4.7 * mark, 45 if mark % 4 else 49))
    c.disc(c.background, 83, 50, 2.2)


def _book(c: Canvas, colour: str) -> None:
    c.box(dark(colour), 27, 22, 46, 60, 3)
    c.box(WHITE, 30, 72, 43, 8, 2)
    c.box(colour, 27, 18, 46, 58, 3)
    c.box(dark(colour), 27, 18, 5, 58, 2)
    c.line(CREAM, 2.4, (40, 26), (65, 26))
    c.line(light(colour), 1.8, (45, 31), (60, 31))


def _book_of_walks(c: Canvas) -> None:
    _book(c, TEAL)
    c.line(CREAM, 1.8, (38, 69), (48, 68), (43, 61), (57, 62))
    c.shape(CORAL, *curve(57, 46, 7.5, 7.5, 145, 395), (57, 61))
    c.disc(CREAM, 57, 46, 3)


def _book_of_birds(c: Canvas) -> None:
    _book(c, BLUE)
    c.line(AMBER, 1.4, (52, 60), (52, 68), (55, 68))
    c.shape(AMBER, (62, 43), (69, 46), (62, 48))
    c.shape(WHITE, *curve(50, 49, 13, 13, 0, 180))
    c.disc(WHITE, 57, 46, 6.2)
    c.shape(NAVY, *curve(48, 49, 7, 7, 0, 180))
    c.disc(INK, 58.5, 45, 1.1)


def _book_of_soups(c: Canvas) -> None:
    _book(c, RED)
    c.shape(CREAM, *curve(52.5, 54, 14, 14, 0, 180))
    c.disc(AMBER, 52.5, 54, 14, 3)
    for x in (46, 52.5, 59):
        c.line(CREAM, 1.4, (x + 1, 39), (x - 1, 42), (x + 1, 45), (x - 1, 48))


def _book_on_drawing(c: Canvas) -> None:
    _book(c, PLUM)
    c.disc(YELLOW, 47, 48, 9)
    c.box(PINK, 52, 47, 14, 14, 1)
    c.shape(CREAM, (38, 69), (48, 52), (58, 69))


def _book_of_the_fox(c: Canvas) -> None:
    _book(c, NAVY)
    c.disc(YELLOW, 64, 40, 5)
    c.disc(NAVY, 61.5, 38.5, 4)
    c.shape(CORAL, (39, 43), (46, 50), (54, 50), (61, 43), (63, 59), (50, 70), (37, 59))
    c.shape(CREAM, (37, 59), (46, 61), (50, 68), (54, 61), (63, 59), (50, 70))
    for x, y in ((45, 57), (55, 57), (50, 69)):
        c.disc(INK, x, y, 1.4)


def _photocopy(c: Canvas) -> None:
    c.box(CREAM, 33, 21, 34, 22, 1.5)
    c.box(NAVY, 21, 38, 58, 29, 6)
    c.disc(YELLOW, 71, 45, 2.2)
    c.box(INK, 29, 53, 42, 5, 2.5)
    c.box(WHITE, 33, 55, 34, 25, 1.5)
    for y, end in ((62, 61), (67, 61), (72, 52)):
        c.line(STEEL, 1.6, (39, y), (end, y))


STATIONERY: dict[str, Picture] = {
    "PAPER-LTR": (SKY, _ream),
    "SKETCH-A4": (PEACH, _sketchbook),
    "PLANNER": (MINT, _planner),
    "STICKY": (LILAC, _sticky_notes),
    "ENVELOPE": (SKY, _envelope),
    "CARD-BDAY": (SAND, _birthday_card),
    "CARD-THANKS": (ROSE, _thank_you_card),
    "POSTCARD": (PEACH, _postcard),
    **{
        f"NOTE-{size}-{ruling}": (SAND, partial(_notebook, colour))
        for size in ("A5", "A6")
        for ruling, colour in (("LINED", TEAL), ("DOTTED", CORAL), ("BLANK", BLUE))
    },
    "PEN-FOUNTAIN": (ROSE, _fountain_pen),
    "INK-BLUE": (SKY, _ink),
    "PENCIL-HB": (MINT, _graphite_pencil),
    "PENCIL-SET": (SAND, _coloured_pencils),
    "MARKER": (LILAC, _highlighter),
    "ERASER": (SKY, _eraser),
    **{
        f"GEL-{name}": (PEACH, partial(_gel_pen, colour))
        for name, colour in (("BLACK", INK), ("BLUE", BLUE), ("RED", RED), ("GREEN", GREEN))
    },
    "SCISSORS": (SKY, _scissors),
    "STAPLER": (SAND, _stapler),
    "TAPE": (ROSE, _tape),
    "RULER": (MINT, _ruler),
    "BOOK-WALKS": (SAND, _book_of_walks),
    "BOOK-BIRDS": (PEACH, _book_of_birds),
    "BOOK-SOUPS": (MINT, _book_of_soups),
    "BOOK-DRAW": (ROSE, _book_on_drawing),
    "BOOK-FOX": (LILAC, _book_of_the_fox),
    "COPY": (SKY, _photocopy),
}
"""By SKU."""
