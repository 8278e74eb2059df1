"""Writes what a store has as a spreadsheet file that `reading` reads back to the same values."""

from __future__ import annotations

import csv
import html
import io
import json
import re
from abc import ABC, abstractmethod
from contextlib import ExitStack, closing
from dataclasses import dataclass
from datetime import datetime
from decimal import Decimal
from typing import TYPE_CHECKING, Any, cast
from zipfile import ZIP_DEFLATED, ZipFile

from store_manager.services.spreadsheets.formats import workbook_parts
from store_manager.services.spreadsheets.formats.cells import needs_apostrophe, trim
from store_manager.services.spreadsheets.formats.escapes import escape
from store_manager.services.spreadsheets.layout.names import letter_of
from store_manager.services.spreadsheets.layout.own_exports import COLUMNS
from store_manager.services.spreadsheets.sheets import Spool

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
    """`.xlsx`, in which text stays text, and prices and units are numbers.

    It writes the XML itself, because openpyxl makes several objects for each cell.
    """

    def __init__(self, file: BinaryIO, what: str, columns: Sequence[str]) -> None:
        self._what = what
        self._letters = [letter_of(column) for column in range(len(columns))]
        self._row_count = 0
        self._style_by_places: dict[int, int] = {}
        self._archive = ZipFile(file, "w", ZIP_DEFLATED)
        self._sheet = io.TextIOWrapper(self._archive.open(workbook_parts.SHEET_PATH, "w"), "utf-8", newline="")
        self._sheet.write(workbook_parts.begin_sheet(_WIDTHS.get(name, _USUAL_WIDTH) for name in columns))
        self._write_row(columns, workbook_parts.HEADER_STYLE)

    def __exit__(self, kind: type[BaseException] | None, *details: object) -> None:
        with self._archive, self._sheet:  # after a failure, the archive lacks the parts that make it a workbook
            super().__exit__(kind, *details)

    def write(self, row: Iterable[Value]) -> None:
        """Add a row."""
        self._write_row(row, workbook_parts.TEXT_STYLE)

    def _write_row(self, row: Iterable[Value], text_style: int) -> None:
        self._row_count += 1
        cells = [
            self._make_cell(f"{self._letters[column]}{self._row_count}", value, text_style)
            for column, value in enumerate(row)
            if value is not None
        ]
        self._sheet.write(f'<row r="{self._row_count}">{"".join(cells)}</row>')

    def _make_cell(self, place: str, value: str | int | Decimal, text_style: int) -> str:
        if isinstance(value, str):
            return f'<c r="{place}" s="{text_style}" t="inlineStr"><is><t>{_escape_for_workbook(value)}</t></is></c>'
        if isinstance(value, Decimal):
            return f'<c r="{place}" s="{self._register_style(value)}"><v>{value:f}</v></c>'
        return f'<c r="{place}"><v>{value:d}</v></c>'

    def _register_style(self, amount: Decimal) -> int:
        """Return the style that shows all decimal places of an amount."""
        places = max(0, -int(amount.as_tuple().exponent))
        return self._style_by_places.setdefault(places, workbook_parts.FIRST_AMOUNT_STYLE + len(self._style_by_places))

    def finish(self) -> None:
        """End the sheet, and add the other parts of a workbook."""
        self._sheet.write(workbook_parts.SHEET_END)
        self._sheet.close()
        for path, xml in workbook_parts.make_other_parts(self._what, list(self._style_by_places)).items():
            self._archive.writestr(path, xml)
        self._archive.close()


def _escape_for_workbook(text: str) -> str:
    text = trim(text)
    if needs_apostrophe(text):
        text = f"'{text}"
    return html.escape(_UNWRITABLE.sub(lambda found: f"_x{ord(found[0]):04X}_", text), quote=False)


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
            return "; ".join(value)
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
