"""Reads a spreadsheet file: what it is, and its rows as lines for `/batches`.

1. The encoding is found, or the sheet, then the row with the names of the columns. The separator is the one with which
   that row has the most known names.
2. All rows are read once, into a temporary file: so the decimal sign of the whole file is known before `1,234` is a
   number, and the lines can be gone through as often as needed without much memory.
"""

from __future__ import annotations

import hashlib
from collections.abc import Callable, Iterable
from dataclasses import dataclass, field
from itertools import islice
from tempfile import SpooledTemporaryFile
from typing import TYPE_CHECKING, Any

import orjson

from store_manager.services.common import texts
from store_manager.spreadsheets import cells, columns, csv_tables, workbooks
from store_manager.spreadsheets.cells import Cell, is_empty
from store_manager.spreadsheets.encodings import find_encoding
from store_manager.spreadsheets.faults import Fault
from store_manager.spreadsheets.numbers import UnclearNumber

if TYPE_CHECKING:
    from collections.abc import Iterator, Mapping, Sequence
    from types import TracebackType
    from typing import BinaryIO, Protocol, Self

    from store_manager.spreadsheets.columns import Kind

    class Table(Protocol):
        """Rows that can be read again and again."""

        @property
        def name(self) -> str | None:
            """The name of the sheet."""

        def read_rows(self) -> Iterator[tuple[int, list[Cell]]]:
            """Yield the rows with their numbers."""


LAST_ROW = 1_048_576
"""The last row of a sheet in Excel."""

MAX_NAME_LENGTH = 100
"""Longer text is no name of a column."""

Check = Callable[[str, dict[str, Any]], Iterable[tuple[str, str]]]

MAX_HEADER_ROW = 50
"""How far down the names of the columns may stand."""

TOTALS = frozenset({"total", "totals", "grand total", "subtotal", "sous total", "total general", "totaux"})
"""What stands before the sums of a table; such a row is no product."""

SPOOLED = 8 << 20
"""More lines than these bytes are kept on disk."""


@dataclass(frozen=True)
class Limits:
    """How large a file may be."""

    rows: int
    file_bytes: int
    unpacked_bytes: int


COMMAND_LIMITS = Limits(rows=200_000, file_bytes=100 << 20, unpacked_bytes=400 << 20)


@dataclass(frozen=True)
class Hints:
    """What people say of a file where it does not say it itself; `named` is the field of a column by its header."""

    kind: str | None = None
    encoding: str | None = None
    decimal_sign: str | None = None
    sheet: str | None = None
    named: Mapping[str, str] = field(default_factory=dict)


@dataclass(frozen=True)
class WrongCell:
    """A cell that can't be taken as it stands, by its place such as B7."""

    place: str
    reason: str
    message: str


@dataclass(frozen=True)
class Line:
    """A row of the file: the values for a line of a batch, and what is wrong with it."""

    row: int
    values: dict[str, Any]
    wrong: list[WrongCell]


@dataclass
class Sheet:
    """A file that was read. Close it, or use it as a context manager."""

    kind: Kind
    encoding: str | None
    name: str | None
    columns: dict[str, str]
    """The headers that are read, by the letters of their column."""
    unread: dict[str, str]
    """The others."""
    letters: dict[str, str]
    """The column of each value of a line."""
    decimal_sign: str | None = None
    rows: int = 0
    wrong: int = 0
    """How many rows have a wrong cell."""
    skipped: int = 0
    """How many rows name a product and say nothing of it, or are a total."""
    digest: str = ""
    """The same for the same lines, however the file is saved."""
    _spool: Any = field(default_factory=lambda: SpooledTemporaryFile(SPOOLED))  # noqa: SIM115 - `close` ends it

    def __enter__(self) -> Self:
        return self

    def __exit__(
        self, kind: type[BaseException] | None, error: BaseException | None, trace: TracebackType | None
    ) -> None:
        self.close()

    def close(self) -> None:
        """Remove what was read."""
        self._spool.close()

    def lines(self) -> Iterator[Line]:
        """Yield the rows that have something to say, in their order."""
        self._spool.seek(0)
        for text in self._spool:
            row, values, wrong = orjson.loads(text)
            yield Line(row, values, [WrongCell(*one) for one in wrong])

    def place_of(self, line: Line, name: str) -> str:
        """Return the cell of a value."""
        return f"{self.letters.get(name, '')}{line.row}"

    def replace_lines(self, lines: Iterator[Line]) -> None:
        """Keep these lines instead, and count them."""
        spool = SpooledTemporaryFile(SPOOLED)  # noqa: SIM115 - `close` ends it
        digest = hashlib.sha256(self.kind.name.encode())
        self.rows = self.wrong = 0
        for line in lines:
            values = orjson.dumps(line.values, option=orjson.OPT_SORT_KEYS)
            digest.update(values)
            wrong = orjson.dumps([[one.place, one.reason, one.message] for one in line.wrong])
            spool.write(b"[%d,%b,%b]\n" % (line.row, values, wrong))
            self.rows += 1
            self.wrong += bool(line.wrong)
        self._spool.close()
        self._spool, self.digest = spool, digest.hexdigest()


def read(
    file: BinaryIO,
    *,
    currency: str,
    hints: Hints | None = None,
    limits: Limits = COMMAND_LIMITS,
    language: str = "en",
    check: Check | None = None,
) -> Sheet:
    """Read a file of products, prices, stock or customers; messages are in this language.

    `check` says what else is wrong with the values of a line for this batch: the names of the values, and why.

    Raises `SpreadsheetUnreadable` if it can't be read as a whole. What is wrong in single cells is said in its lines.
    """
    try:
        return _Reader(file, currency, hints or Hints(), limits, language, check).read()
    except Fault as fault:
        raise fault.as_error(language) from fault


class _Reader:
    """Reads one file."""

    def __init__(
        self, file: BinaryIO, currency: str, hints: Hints, limits: Limits, language: str, check: Check | None
    ) -> None:
        self._file, self._currency, self._hints, self._check = file, currency, hints, check
        self._limits, self._language = limits, language
        self._signs: set[str] = set()
        self._has_unclear = False
        self._first_rows: dict[str, int] = {}
        """Where each product or customer stands first, by its identity."""

    def read(self) -> Sheet:
        """Return the file's lines."""
        encoding, tables = self._open()
        table, header_row, headers, fields = self._find_header(tables)
        kind = columns.KINDS[self._hints.kind] if self._hints.kind else columns.find_kind(fields)
        chosen = columns.choose_columns(kind, fields)
        is_read = {*chosen.values(), *(fields[name] for name in ("currency",) if name in fields)}
        named = {columns.letter_of(place): text for place, text in enumerate(headers) if text}
        letters = {columns.letter_of(place) for place in is_read}
        sheet = Sheet(
            kind=kind,
            encoding=encoding,
            name=table.name,
            columns={letter: text for letter, text in named.items() if letter in letters},
            unread={letter: text for letter, text in named.items() if letter not in letters},
            letters={name: columns.letter_of(place) for name, place in chosen.items()},
        )
        try:
            sheet.replace_lines(self._read_lines(sheet, table, header_row, chosen, fields.get("currency")))
            signs = {self._hints.decimal_sign} if self._hints.decimal_sign else self._signs
            sheet.decimal_sign = next(iter(signs)) if len(signs) == 1 else None
            if self._has_unclear:
                sheet.replace_lines(self._settle(sheet))
        except BaseException:
            sheet.close()
            raise
        return sheet

    def _read_lines(
        self, sheet: Sheet, table: Table, header_row: int, chosen: dict[str, int], currency: int | None
    ) -> Iterator[Line]:
        """Yield the rows after the header that say something; unclear numbers are still lists."""
        header, count = list[Cell](), 0
        for number, row in table.read_rows():
            if number > LAST_ROW:
                raise Fault("too_many_rows", limit=f"{LAST_ROW:,}")
            if number == header_row:
                header = row
            if number <= header_row or row == header:  # some lists repeat the header on each page
                continue
            line = self._read_row(sheet, number, row, chosen)
            if line is not None:
                count += 1
                if count > self._limits.rows:
                    raise Fault("too_many_rows", limit=f"{self._limits.rows:,}")
                self._check_currency(sheet, line, row, currency)
                _finish(sheet.kind, line.values)
                self._check_line(sheet, line)
                yield line

    def _check_line(self, sheet: Sheet, line: Line) -> None:
        """Note what else is wrong with a line that has all of its numbers."""
        if self._check is None or line.wrong or any(isinstance(value, list) for value in line.values.values()):
            return
        for name, message in self._check(sheet.kind.batch_kind, line.values):
            line.wrong.append(WrongCell(sheet.place_of(line, name), "invalid", message))

    def _open(self) -> tuple[str | None, Sequence[Table]]:
        """Return the encoding of a text file, and the tables that the file may have."""
        size = self._file.seek(0, 2)
        if size > self._limits.file_bytes:
            raise Fault("too_large", limit=self._limits.file_bytes >> 20)
        self._file.seek(0)
        start = self._file.read(8)
        if not start:
            raise Fault("empty")
        if start.startswith(b"PK\x03\x04"):
            return None, workbooks.find_tables(self._file, self._limits.unpacked_bytes)
        if start.startswith(b"\xd0\xcf\x11\xe0"):
            raise Fault("old_excel")
        if start.lstrip().startswith((b"%PDF", b"{\\rtf", b"<")):
            raise Fault("other_program")
        encoding = self._hints.encoding or find_encoding(self._file)
        return encoding, csv_tables.find_tables(self._file, encoding)

    def _find_header(self, tables: Sequence[Table]) -> tuple[Table, int, list[str], dict[str, int]]:
        """Return the table to read, with the number and the cells of its header, and the columns of its fields."""
        if self._hints.sheet is not None:
            wanted = columns.fold_name(self._hints.sheet)
            names = ", ".join(str(table.name) for table in tables)
            tables = [table for table in tables if table.name and columns.fold_name(table.name) == wanted]
            if not tables:
                raise Fault("no_such_sheet", name=self._hints.sheet, names=names)
        found, faults = [], list[Fault]()
        for table in tables:
            try:
                header = self._find_header_of(table)
            except Fault as fault:  # with a wrong separator, a good file can look like a bad one
                faults.append(fault)
                continue
            if header is not None:
                found.append((table, *header))
        if not found:
            raise faults[0] if faults else Fault("no_header", names="SKU, name, price / référence, nom, prix")
        if len(found) > 1 and found[0][0].name is not None:
            raise Fault("several_sheets", names=", ".join(str(table.name) for table, *_ in found))
        best = max(found, key=lambda one: len(one[3]))
        for name in self._hints.named:
            if columns.fold_name(name) not in map(columns.fold_name, best[2]):
                raise Fault("no_such_column", name=name)
        return best

    def _find_header_of(self, table: Table) -> tuple[int, list[str], dict[str, int]] | None:
        """Return the first row with the most known names."""
        best: tuple[int, list[str], dict[str, int]] | None = None
        stands_in_one = False
        for number, row in islice(table.read_rows(), MAX_HEADER_ROW):
            headers = _texts_of(row)
            fields = columns.match(headers, self._hints.named)
            if columns.has_header(fields) and (best is None or len(fields) > len(best[2])):
                best = number, headers, fields
            alone = [text for text in headers if text]
            if len(alone) == 1:
                parts = (alone[0].split(separator) for separator in csv_tables.SEPARATORS)
                stands_in_one |= any(columns.has_header(columns.match(part, {})) for part in parts)
        if best is None and stands_in_one and table.name is not None:
            raise Fault("one_column")
        return best

    def _read_row(self, sheet: Sheet, number: int, row: list[Cell], chosen: dict[str, int]) -> Line | None:
        """Return what a row says, None if that is nothing."""
        kind = sheet.kind
        given = {name: row[place] for name, place in chosen.items() if place < len(row) and not is_empty(row[place])}
        if not given:
            return None
        key = next((name for name in kind.keys if name in given), None)
        if _is_total(next(iter(given.values()))) or (key and kind.needed and not given.keys() & set(kind.needed)):
            sheet.skipped += 1
            return None
        line = Line(number, {}, [])
        for name, cell in given.items():
            try:
                line.values[name] = self._read_value(name, cell)
            except Fault as fault:
                self._note(sheet, line, name, fault)
        for name in dict.fromkeys((*(() if key else kind.keys[:1]), *kind.needed)):
            if name not in given:
                header = sheet.columns[sheet.letters[name]] if name in chosen else name
                self._note(sheet, line, name, Fault("missing", name=header))
        if key in line.values and not kind.repeats:
            first = self._first_rows.setdefault(_identify(key, line.values[key]), number)
            if first != number:
                self._note(sheet, line, key, Fault("repeated", text=line.values[key], row=first))
        return line

    def _note(self, sheet: Sheet, line: Line, name: str, fault: Fault) -> None:
        """Note what is wrong with a cell; its value is dropped."""
        line.values.pop(name, None)
        line.wrong.append(WrongCell(sheet.place_of(line, name), fault.reason, fault.say(self._language)))

    def _read_value(self, name: str, cell: Cell) -> Any:
        """Return a value as JSON has it in a line, as a list if it is an UnclearNumber. Raises Fault."""
        if name in ("sku", "barcode"):
            return cells.read_code(cell)
        if name not in ("price", "quantity", "delta", "low_stock_at"):
            return cells.read_text(cell)
        number = cells.read_number(cell, self._currency if name == "price" else None)
        if isinstance(number, UnclearNumber):
            self._has_unclear = True
            return [number.text, number.sign]
        if number.sign is not None:
            self._signs.add(number.sign)
        return _write_number(name, number.value)

    def _check_currency(self, sheet: Sheet, line: Line, row: list[Cell], column: int | None) -> None:
        """Note a price that is in another currency according to the column beside it."""
        cell = row[column] if column is not None and column < len(row) else None
        if isinstance(cell, str) and not is_empty(cell) and "price" in line.values:
            code = cell.strip()
            if code.upper() != self._currency:
                self._note(sheet, line, "price", Fault("other_currency", text=code, currency=self._currency))

    def _settle(self, sheet: Sheet) -> Iterator[Line]:
        """Yield the lines with the numbers that could be told only now."""
        for line in sheet.lines():
            for name, value in list(line.values.items()):
                if isinstance(value, list):
                    try:
                        line.values[name] = _write_number(name, UnclearNumber(*value).settle(sheet.decimal_sign))
                    except Fault as fault:
                        self._note(sheet, line, name, fault)
                    else:
                        self._check_line(sheet, line)
            yield line


def _is_total(cell: Cell) -> bool:
    return isinstance(cell, str) and "tot" in cell[:MAX_NAME_LENGTH].lower() and columns.fold_name(cell) in TOTALS


def _identify(key: str, value: str) -> str:
    """Return in one text what a row is about, such that two rows about the same thing give the same."""
    identify = {"sku": texts.identity_of, "barcode": texts.identity_of_barcode}.get(key, texts.identity_of_email)
    return f"{key} {identify(value)}"


def _texts_of(row: list[Cell]) -> list[str]:
    """Return the texts of a row's cells; what is no text is no name of a column."""
    return [" ".join(cell.split()) if isinstance(cell, str) and len(cell) <= MAX_NAME_LENGTH else "" for cell in row]


def _write_number(name: str, number: Any) -> str | int:
    """Return a number as JSON has it in a line; raises Fault if it has to be whole and is not."""
    if name == "price":
        return f"{number:f}"
    if number != number.to_integral_value():
        raise Fault("not_whole", text=f"{number:f}")
    return int(number)


def _finish(kind: Kind, values: dict[str, Any]) -> None:
    """Give the values the form that a line of a batch has."""
    if kind.name == columns.DELIVERY:
        values["reason"] = "RECEIVED"
    if "first_name" in values:
        values["name"] = " ".join(filter(None, (values.pop("first_name"), values.get("name"))))
    if kind.name != columns.PRODUCTS and "sku" in values:
        values.pop("barcode", None)  # one of them names the product
