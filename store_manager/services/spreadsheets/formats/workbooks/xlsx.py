"""Tables in `.xlsx`, row by row, by openpyxl."""

from __future__ import annotations

import re
from dataclasses import dataclass
from typing import TYPE_CHECKING, Any, BinaryIO

from openpyxl import load_workbook
from openpyxl.cell.read_only import ReadOnlyCell
from openpyxl.styles.numbers import is_builtin
from openpyxl.worksheet._reader import FORMULA_TAG, WorkSheetParser

from store_manager.services.spreadsheets.formats.cells import Cell, Formula, number_cell
from store_manager.services.spreadsheets.formats.workbooks.guards import check_width, refusing_damage

if TYPE_CHECKING:
    from collections.abc import Iterator

_ESCAPED = re.compile("_x([0-9A-Fa-f]{4})_")
"""How the format writes characters that XML can't hold."""


class _Parser(WorkSheetParser):  # type: ignore[misc]
    """The parser under `iter_rows`, which would keep each row's format and hide a formula without a result."""

    def parse_row(self, row: Any) -> Any:
        self.row_dimensions.clear()
        return super().parse_row(row)

    def parse_cell(self, element: Any) -> Any:
        cell = super().parse_cell(element)
        if cell["value"] is None and cell["data_type"] != "str" and element.find(FORMULA_TAG) is not None:
            cell["value"] = Formula(f"={element.findtext(FORMULA_TAG)}")
        return cell


@dataclass(frozen=True)
class XlsxTable:
    """One sheet of a workbook."""

    sheet: Any
    name: str

    def read_rows(self) -> Iterator[tuple[int, list[Cell]]]:
        """Yield the rows with their numbers. Raises Fault."""
        sheet, book = self.sheet, self.sheet.parent
        formats = {"date_formats": book._date_formats, "timedelta_formats": book._timedelta_formats}  # noqa: SLF001
        with refusing_damage(), sheet._get_source() as source:  # noqa: SLF001
            parser = _Parser(source, sheet._shared_strings, data_only=True, epoch=book.epoch, **formats)  # noqa: SLF001
            for number, row in parser.parse():
                filled = {cell["column"]: self._read_cell(cell) for cell in row if cell["value"] is not None}
                check_width(width := max(filled, default=0))
                yield number, [filled.get(column) for column in range(1, width + 1)]

    def _read_cell(self, cell: dict[str, Any]) -> Any:
        value = cell["value"]
        if cell["data_type"] == "e" and isinstance(value, str):
            return Formula(value, fails=True)
        if isinstance(value, str) and "_x" in value:
            text = _ESCAPED.sub(lambda found: chr(int(found[1], 16)), value)
            return text.encode("utf-16", "surrogatepass").decode("utf-16", "replace")  # an emoji has two escapes
        if type(value) in (int, float):
            shown = ReadOnlyCell(self.sheet, **cell).number_format
            # The dollar sign of a built-in format stands for the currency of whichever computer opens the file.
            return number_cell(value, "" if is_builtin(shown) else shown)
        return value


def find_tables(file: BinaryIO) -> list[XlsxTable]:
    """Return the visible sheets."""
    book = load_workbook(file, read_only=True, data_only=True, keep_links=False)
    return [XlsxTable(sheet, sheet.title) for sheet in book.worksheets if sheet.sheet_state == "visible"]
