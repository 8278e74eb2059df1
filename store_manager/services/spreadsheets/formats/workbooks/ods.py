"""Tables in `.ods`, by odfdo. The format writes equal neighbours once, with a count; empty ones are never expanded."""

from __future__ import annotations

import re
from decimal import Decimal
from typing import IO, TYPE_CHECKING, Any

from lxml import etree  # type: ignore[import-untyped]
from odfdo import Element

from store_manager.services.spreadsheets.faults import Fault
from store_manager.services.spreadsheets.formats.cells import Amount, Cell, Formula, number_cell
from store_manager.services.spreadsheets.formats.workbooks import stored
from store_manager.services.spreadsheets.formats.workbooks.guards import check_width, refusing_damage

if TYPE_CHECKING:
    from collections.abc import Iterator

    from store_manager.services.spreadsheets.options import Limits

_OFFICE, _STYLE, _TABLE, _TEXT = (
    f"{{urn:oasis:names:tc:opendocument:xmlns:{name}:1.0}}" for name in ("office", "style", "table", "text")
)
_SHEET, _ROW, _SHEET_STYLE = f"{_TABLE}table", f"{_TABLE}table-row", f"{_STYLE}table-properties"

_ERROR = re.compile(r"Err: ?\d+|#(N/?[ADBV]|[^\W\d][\w/]*[!?])")
"""How a formula shows an error, in any language: `Err:502`, `#N/A`, `#WERT!`."""


def find_tables(content: IO[bytes], limits: Limits) -> list[stored.StoredTable]:
    """Return the visible sheets, given the `content.xml` of a workbook. Only one row at a time is held as XML."""
    tags = (_SHEET, _ROW, _SHEET_STYLE)
    tables = stored.store(
        _find_sheets(etree.iterparse(content, ("start", "end"), tag=tags, resolve_entities=False)), limits
    )
    if not tables:
        raise Fault("other_program")
    return tables


def _find_sheets(events: Any) -> Iterator[tuple[str, Iterator[tuple[int, list[Cell]]]]]:
    hidden = set()
    for event, element in events:
        if element.tag == _SHEET_STYLE and element.get(f"{_TABLE}display") == "false":
            hidden.add(element.getparent().get(f"{_STYLE}name"))
        elif (event, element.tag) == ("end", _ROW):  # of a hidden sheet, or after a fault
            element.clear()
        elif (event, element.tag, element.getparent().tag) == ("start", _SHEET, f"{_OFFICE}spreadsheet") and (
            element.get(f"{_TABLE}style-name") not in hidden
        ):
            yield element.get(f"{_TABLE}name", ""), _read_rows(events, element)


def _read_rows(events: Any, sheet: Any) -> Iterator[tuple[int, list[Cell]]]:
    """Yield the filled rows with their numbers. Raises Fault."""
    number = 1
    for event, element in events:
        if element is sheet:
            return
        if (event, element.tag) == ("end", _ROW):
            with refusing_damage():
                # odfdo would write out any number of spaces.
                spaces = sum(abs(int(one.get(f"{_TEXT}c", 1))) for one in element.iter(f"{_TEXT}s"))
                stored.check_length(spaces, number)
                row: Any = Element.from_tag(element)
                cells, repeats = _read_row(row), row.repeated or 1
            element.clear()
            if cells:
                yield from ((one, cells) for one in range(number, number + repeats))
            number += repeats


def _read_row(row: Any) -> list[Cell]:
    cells, width = list[Cell](), 0
    for cell in row.children:
        value, repeats = _read_cell(cell), cell.repeated or 1
        if value is not None:
            check_width(width + repeats)
            cells += [*[None] * (width - len(cells)), *[value] * repeats]
        width += repeats
    return cells


def _read_cell(cell: Any) -> Any:
    if cell.formula and _ERROR.fullmatch(shown := cell.inner_text.strip()):
        return Formula(shown, fails=True)  # OpenOffice stores its value as 0
    value = cell.value
    if value in (None, "") and cell.formula:
        return cell.inner_text.strip() or (None if cell.children else Formula(cell.formula))
    if type(value) not in (int, float, Decimal):
        return value
    if cell.currency:
        return Amount(Decimal(str(value)), cell.currency)
    shown = cell.inner_text.strip()
    return number_cell(value, "0" * len(shown) if shown.isdigit() and shown.startswith("0") else "")
