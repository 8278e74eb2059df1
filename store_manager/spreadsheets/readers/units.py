"""The units in which a file counts and prices goods: measures, pieces and cases."""

from __future__ import annotations

import re
from decimal import Decimal
from typing import TYPE_CHECKING

from store_manager.spreadsheets.faults import Fault
from store_manager.spreadsheets.formats.cells import MAX_WORD

if TYPE_CHECKING:
    from store_manager.spreadsheets.formats.cells import Cell
    from store_manager.spreadsheets.readers.rows import Row

MEASURES = (
    dict.fromkeys(("kg", "kgs", "kilo", "kilogram", "kilograms", "kilogramme", "kilogramo"), "g")
    | dict.fromkeys(("l", "litre", "litres", "liter", "liters", "litro"), "ml")
    | dict.fromkeys(("m", "metre", "metres", "meter", "meters", "metro"), "mm")
)
"""The store counts each of these units in thousandths."""

OTHER_MEASURES = frozenset(
    {"g", "ml", "mm", "cl", "cm", "lb", "lbs", "oz", "gram", "milliliter", "centimeter", "pound", "ounce"}
    | {"fluid ounce", "gallon", "foot", "yard"}
)
"""The units that are never converted."""

_CASE = re.compile(
    r"(?:cases?|cs|box(?:es)?|bx|cartons?|ctn|packs?|pk|crates?|trays?|outers?|colis|caisses?|cajas?|caixas?|kartons?)"
    r"(?: ?(?:of|de|x)? ?([1-9]\d{0,3}))?"
)
_DOZENS = frozenset({"dozen", "dozens", "doz", "dz", "douzaine"})
_PER_MEASURE = rf"(?:/ ?|\b(?:per|le|par|el|pro) )({'|'.join(MEASURES)})"
_PER_PIECE = "/? ?(?:each|ea)|/ ?(?:pc|pi[eè]ce|unit)"
_PER = re.compile(rf"(\D*\d.*?) ?(?:{_PER_MEASURE}|{_PER_PIECE})\.?", re.IGNORECASE)


def without_unit(cell: Cell) -> Cell:
    """Return the amount of a cell such as `30,00 / kg` or `2.50 each`."""
    return found[1] if (found := _match_per(cell)) else cell


def measure_of_amount(row: Row, field: str) -> str:
    """Return the measure that stands behind an amount, or an empty text."""
    found = _match_per(row.raw(field))
    return (found[2] or "").lower() if found else ""


def _match_per(cell: Cell) -> re.Match[str] | None:
    if not isinstance(cell, str) or len(cell) > MAX_WORD or cell[-1:].isdigit():
        return None
    return _PER.fullmatch(" ".join(cell.split()))


def unit_of(row: Row) -> str:
    """Return the unit of a row. Square writes a precision behind it: `Kilogram 0.001`."""
    return re.sub("^per |( 0+)* 0*1$", "", row.word("unit"))


def is_case(row: Row) -> bool:
    """Tell whether the unit of a row holds several pieces."""
    return row.word("unit") in _DOZENS or bool(_CASE.fullmatch(row.word("unit")))


def read_case_size(row: Row) -> Decimal | None:
    """Return how many pieces a case has; None if the row does not say, or says it wrongly."""
    if row.word("unit") in _DOZENS:
        return Decimal(12)
    if (found := _CASE.fullmatch(row.word("unit"))) and found[1]:
        return Decimal(found[1])
    size: Decimal | None = row.get("case_size")
    if size is not None and size <= 0:
        row.report("case_size", Fault("no_case_size"))
        return None
    return size
