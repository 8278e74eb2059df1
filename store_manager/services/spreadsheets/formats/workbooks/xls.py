"""Tables in `.xls`, by xlrd. The format is not compressed, and a sheet has at most 65,536 rows."""

from __future__ import annotations

import io
from dataclasses import dataclass
from typing import TYPE_CHECKING, Any, BinaryIO

import xlrd

from store_manager.services.spreadsheets.formats.cells import Cell, number_cell
from store_manager.services.spreadsheets.formats.workbooks.guards import refusing_damage

if TYPE_CHECKING:
    from collections.abc import Iterator


@dataclass(frozen=True)
class XlsTable:
    """One sheet of a workbook."""

    sheet: Any
    name: str

    def read_rows(self) -> Iterator[tuple[int, list[Cell]]]:
        """Yield the rows with their numbers. Raises Fault."""
        with refusing_damage():
            for number, row in enumerate(self.sheet.get_rows(), 1):
                yield number, [self._read_cell(cell) for cell in row]

    def _read_cell(self, cell: Any) -> Any:
        book = self.sheet.book
        match cell.ctype:
            case xlrd.XL_CELL_NUMBER:
                shown = book.format_map.get(book.xf_list[cell.xf_index].format_key)
                return number_cell(cell.value, (shown and shown.format_str) or "")
            case xlrd.XL_CELL_DATE:
                return xlrd.xldate_as_datetime(cell.value, book.datemode)
            case xlrd.XL_CELL_BOOLEAN:
                return bool(cell.value)
            case xlrd.XL_CELL_ERROR:
                return xlrd.error_text_from_code[cell.value]
        return cell.value


def find_tables(file: BinaryIO) -> list[XlsTable]:
    """Return the visible sheets."""
    file.seek(0)
    book = xlrd.open_workbook(
        file_contents=file.read(),
        logfile=io.StringIO(),
        formatting_info=True,
        ragged_rows=True,
        ignore_workbook_corruption=True,  # web shops export files whose sectors overlap, and Excel opens them
    )
    return [XlsTable(sheet, sheet.name) for sheet in book.sheets() if not sheet.visibility]
