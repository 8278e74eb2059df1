"""The units in which a file counts and prices goods: measures, pieces and cases."""

from __future__ import annotations

import re
from decimal import Decimal
from typing import TYPE_CHECKING

from store_manager.spreadsheets.faults import Fault
from store_manager.spreadsheets.measures import MEASURES, OTHER_MEASURES, split_amount

if TYPE_CHECKING:
    from store_manager.spreadsheets.readers.rows import Row

_CASE = re.compile(
    r"(?:cases?|cs|box(?:es)?|bx|cartons?|ctn|packs?|pk|crates?|trays?|outers?|colis|caisses?|cajas?|caixas?|kartons?)"
    r"(?: ?(?:of|de|x)? ?([1-9]\d{0,3}))?"
)
PIECES = frozenset({"", "each", "ea", "pc", "pcs", "piece", "pieces", "u", "un", "unit", "units", "unite", "stk"})
_DOZENS = frozenset({"dozen", "dozens", "doz", "dz", "douzaine"})


def measure_of_amount(row: Row, field: str) -> str:
    """Return the measure that stands behind an amount, or an empty text."""
    return split_amount(row.raw(field))[1]


def unit_of(row: Row) -> str:
    """Return the unit of a row. Square writes a precision behind it: `Kilogram 0.001`."""
    return re.sub("^per |( 0+)* 0*1$", "", row.word("unit"))


def is_case(row: Row) -> bool:
    """Tell whether the unit of a row holds several pieces."""
    return row.word("unit") in _DOZENS or bool(_CASE.fullmatch(row.word("unit")))


def note_unknown(row: Row) -> None:
    """Add a note if the unit of a row is no piece, case or measure that the import knows."""
    unit = unit_of(row)
    if not (unit in PIECES or unit in MEASURES or unit in OTHER_MEASURES or is_case(row)):
        row.notes.append(Fault("unknown_unit"))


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
