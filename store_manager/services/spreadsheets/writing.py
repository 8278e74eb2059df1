"""Writes what a store has as a spreadsheet file that `reading` reads back to the same values."""

from __future__ import annotations

import csv
import io
import json
import re
from abc import ABC, abstractmethod
from contextlib import ExitStack, closing
from dataclasses import dataclass
from datetime import datetime
from decimal import Decimal
from typing import TYPE_CHECKING, Any, cast

from store_manager.services.spreadsheets.formats.cells import needs_apostrophe, trim
from store_manager.services.spreadsheets.formats.escapes import escape
from store_manager.services.spreadsheets.layout.own_exports import COLUMNS
from store_manager.services.spreadsheets.sheets import Spool
from store_manager.services.text import tag_lists

if TYPE_CHECKING:
    from collections.abc import Callable, Iterable, Iterator, Sequence
    from typing import BinaryIO

Value = str | int | Decimal | None

_WIDTHS = {"name": 40, "description": 60, "email": 32}
_USUAL_WIDTH = 18

_UNWRITABLE = re.compile("[\x00-\x08\x0b-\x1f\ufffe\uffff]|_(?=x[0-9A-Fa-f]{4}_)")
"""Characters that XML can't hold, and what begins like the way in which the format writes them."""


class Writer(ABC):
    """A file that gets row after row. Use it as a context manager: it is complete at the end."""

    def __enter__(self) -> Writer:  # noqa: PYI034 - the subclasses add nothing
        return self

    def __exit__(self, kind: type[BaseException] | None, *_: object) -> None:
        if kind is None:
            self.finish()

    @abstractmethod
    def write(self, row: Iterable[Value]) -> None:
        """Add a row."""

    @abstractmethod
    def finish(self) -> None:
        """Write what is left; the file stays open."""


class CsvWriter(Writer):
    """CSV in UTF-8, with the byte-order mark without which Excel does not read that."""

    def __init__(self, file: BinaryIO, columns: Sequence[str]) -> None:
        self._text = io.TextIOWrapper(file, "utf-8-sig", newline="", write_through=True)
        self._rows = csv.writer(self._text)
        self._rows.writerow(columns)

    def write(self, row: Iterable[Value]) -> None:
        """Add a row."""
        self._rows.writerow(escape(trim(value)) if isinstance(value, str) else value for value in row)

    def finish(self) -> None:
        """Detach from the file, so that it stays open."""
        self._text.detach()


class WorkbookWriter(Writer):
    """`.xlsx`, in which text stays text, and prices and units are numbers."""

    def __init__(self, file: BinaryIO, what: str, columns: Sequence[str]) -> None:
        from openpyxl import Workbook  # noqa: PLC0415 - only these files need it, and it takes a while
        from openpyxl.cell import WriteOnlyCell  # noqa: PLC0415
        from openpyxl.styles import Font  # noqa: PLC0415
        from openpyxl.utils import get_column_letter  # noqa: PLC0415

        self._file, self._new_cell = file, WriteOnlyCell
        self._book = Workbook(write_only=True)
        self._sheet = self._book.create_sheet(what)
        self._sheet.freeze_panes = "A2"
        self._styles: dict[str, Any] = {}
        headers = []
        for number, name in enumerate(columns, 1):
            self._sheet.column_dimensions[get_column_letter(number)].width = _WIDTHS.get(name, _USUAL_WIDTH)
            header = WriteOnlyCell(self._sheet, name)
            header.font = Font(bold=True)
            headers.append(header)
        self._sheet.append(headers)

    def write(self, row: Iterable[Value]) -> None:
        """Add a row."""
        self._sheet.append(list(map(self._make, row)))

    def _make(self, value: Value) -> Any:
        if isinstance(value, str):
            return self._make_text(value)
        if isinstance(value, Decimal):
            places = -int(value.as_tuple().exponent)
            return self._make_formatted(value, f"0.{'0' * places}" if places > 0 else "0")
        return value

    def _make_text(self, text: str) -> Any:
        text = trim(text)
        if needs_apostrophe(text):
            text = f"'{text}"
        text = _UNWRITABLE.sub(lambda found: f"_x{ord(found[0]):04X}_", text)
        cell = self._make_formatted(text, "@")  # so that a barcode stays text when somebody corrects it
        cell.data_type = "s"  # openpyxl takes `=1+1` for a formula
        return cell

    def _make_formatted(self, value: Value, number_format: str) -> Any:
        """Return a cell that shares the style of its format, because looking a style up costs as much as a cell."""
        cell = self._new_cell(self._sheet, value)
        if number_format not in self._styles:
            cell.number_format = number_format
            self._styles[number_format] = cell._style  # noqa: SLF001 - openpyxl has no public name for it
        cell._style = self._styles[number_format]  # noqa: SLF001
        return cell

    def finish(self) -> None:
        """Write the file."""
        self._book.save(self._file)


def cell_of(value: Any) -> Value:
    """Return any value of a product as the cell that is read back to it."""
    match value:
        case bool():
            return "yes" if value else "no"
        case datetime():
            return f"{value.isoformat()}Z"
        case dict() if not any(isinstance(one, str) for one in value.values()):
            return "; ".join(f"{location}: {one}" for location, one in value.items())
        case dict():
            return json.dumps(value, ensure_ascii=False)
        case list() | tuple():
            return tag_lists.join(value)
    return cast("Value", value)


def open_writer(file: BinaryIO, what: str, *, is_workbook: bool, columns: tuple[str, ...] = ()) -> Writer:
    """Return a writer for one of `COLUMNS`, which writes to this file. `columns` replaces its usual ones."""
    columns = columns or COLUMNS[what]
    return WorkbookWriter(file, what, columns) if is_workbook else CsvWriter(file, columns)


@dataclass(frozen=True)
class _SpooledRow:
    key: str
    start: int


def sort_rows(rows: Iterable[list[Value]], key_of: Callable[[list[Value]], str]) -> Iterator[list[Value]]:
    """Read all rows at once, and return them in the order of their keys. Only the keys are kept in memory."""
    spool: Spool[list[Value]] = Spool()
    with ExitStack() as on_failure:
        on_failure.callback(spool.close)
        spooled = [_SpooledRow(key_of(row), spool.add(row)) for row in rows]
        on_failure.pop_all()
    return _read_spooled(spool, sorted(spooled, key=lambda one: one.key))


def _read_spooled(spool: Spool[list[Value]], spooled: list[_SpooledRow]) -> Iterator[list[Value]]:
    with closing(spool):
        for entry in spooled:
            yield spool.get(entry.start)
