"""Tables in `.ods`, by odfdo. The format writes equal neighbours once, with a count; empty ones are never expanded."""

from __future__ import annotations

from dataclasses import dataclass
from decimal import Decimal
from typing import TYPE_CHECKING, Any

from odfdo import Element

from store_manager.spreadsheets.faults import Fault
from store_manager.spreadsheets.formats.cells import Amount, Cell, Formula, number_cell
from store_manager.spreadsheets.formats.workbooks.guards import check_width, refusing_damage

if TYPE_CHECKING:
    from collections.abc import Iterator

    from store_manager.spreadsheets.options import Limits

_HIDDEN_STYLES = "//style:style[style:table-properties/@table:display='false']/@style:name"


@dataclass(frozen=True)
class OdsTable:
    """One sheet of a workbook."""

    table: Any
    name: str
    limits: Limits

    def read_rows(self) -> Iterator[tuple[int, list[Cell]]]:
        """Yield the filled rows with their numbers. Raises Fault."""
        number, size = 1, 0
        with refusing_damage():
            for row in self.table.get_elements("descendant::table:table-row"):
                cells, repeats = _read_row(row), row.repeated or 1
                size += repeats * sum(len(str(cell)) for cell in cells)
                if size > self.limits.unpacked_bytes:
                    raise Fault("too_large_inside", limit=self.limits.unpacked_bytes >> 20)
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
    value = cell.value
    if value in (None, "") and cell.formula:
        return cell.inner_text.strip() or (None if cell.children else Formula(cell.formula))
    if type(value) not in (int, float, Decimal):
        return value
    if cell.currency:
        return Amount(Decimal(str(value)), cell.currency)
    shown = cell.inner_text.strip()
    return number_cell(value, "0" * len(shown) if shown.isdigit() and shown.startswith("0") else "")


def find_tables(content: bytes, limits: Limits) -> list[OdsTable]:
    """Return the visible sheets, given the `content.xml` of a workbook."""
    text = content.decode()
    root = Element.from_tag(text[text.index("<office:document-content") :])
    tables = root.get_elements(f"//office:spreadsheet/table:table[not(@table:style-name = {_HIDDEN_STYLES})]")
    if not tables:
        raise Fault("other_program")
    return [OdsTable(table, table.get_attribute_string("table:name") or "", limits) for table in tables]
