"""Finds the table of a file, and the row with the names of its columns."""

from __future__ import annotations

import re
from contextlib import suppress
from dataclasses import dataclass, field, replace
from functools import cached_property
from itertools import islice
from typing import TYPE_CHECKING

from store_manager.services.spreadsheets.faults import LANGUAGES, Fault, sentences
from store_manager.services.spreadsheets.formats.cells import Cell, is_empty
from store_manager.services.spreadsheets.formats.csv_tables import SEPARATORS
from store_manager.services.spreadsheets.formats.name_folding import fold_name
from store_manager.services.spreadsheets.formats.tables import MAX_HEADER_ROW, Table
from store_manager.services.spreadsheets.layout.guesses import PICTURE, estimate_amount, is_nothing
from store_manager.services.spreadsheets.layout.names import letter_of, read_header, words_of
from store_manager.services.spreadsheets.options import COMMAND_LIMITS

if TYPE_CHECKING:
    from collections.abc import Callable, Iterator, Mapping, Sequence
    from decimal import Decimal

    from store_manager.services.spreadsheets.options import Hints

SAMPLE_ROWS = 150
"""How many rows are read to find the header, and to guess columns by their values."""

MAX_LATE_VALUES = 20
"""How many values stand for a column that has none in these rows."""

MAX_NAME_LENGTH = 200
"""Longer text is no name of a column."""

MAX_SCORED_COLUMNS = 300
MAX_TITLE_LENGTH = 1000

_NUMBER = re.compile(r"\W*\d[\d.,]*\W*")
_SUBJECTS = frozenset({"sku", "barcode", "email", "name", "handle", "id", "phone"})
"""A sheet with one of these fields is about products or people."""
_MAIN_FIELDS = frozenset({"sku", "barcode", "email", "price"})
"""A sheet with one of these fields wins over one without, such as a list of categories."""

_Rows = list[tuple[int, list[Cell]]]
"""The first rows of a table, each with its number."""


@dataclass(frozen=True)
class HeaderRow:
    """A row that may name the columns: its texts, the fields that they are known as, and some rows below it."""

    table: Table
    number: int
    names: list[str]
    known: set[str]
    sample: list[list[Cell]] = field(repr=False)
    title: str = ""
    """The name of the sheet, and the text above the header."""

    @property
    def known_count(self) -> int:
        """How many fields its names are known as. A single one counts as 0: a title or a value can be such a word."""
        return len(self.known) if len(self.known) > 1 else 0

    @property
    def name_count(self) -> int:
        """How many of its cells have a text."""
        return len([name for name in self.names if name])

    @cached_property
    def folded(self) -> list[str]:
        """The name of each column without accents, capitals and signs."""
        return [fold_name(name) for name in self.names]

    @cached_property
    def words(self) -> list[str]:
        """The folded name of each column, in which `unitPrice` is two words."""
        return [words_of(name) for name in self.names]

    @property
    def has_pictures(self) -> bool:
        """Whether a column is named after pictures."""
        return any(map(PICTURE.search, self.words))

    def rank_of(self, column: int) -> int:
        """Return how usual the name of a column is for its field. The lowest rank is the most usual."""
        return read_header(self.names[column]).rank

    def find_filled(self, matches: Callable[[str], object]) -> list[int]:
        """Return the columns whose `words` match, and that have a value in the sample."""
        return [column for column, words in enumerate(self.words) if matches(words) and self.values_of(column)]

    def pair_amounts(self, column: int, other: int) -> list[tuple[Decimal, Decimal]]:
        """Return the estimated amounts of two columns, for each row of the sample in which the first is not 0."""
        rows = [cells for cells in self.sample if len(cells) > max(column, other)]
        pairs = [(estimate_amount(cells[column]), estimate_amount(cells[other])) for cells in rows]
        return [(amount, other_amount) for amount, other_amount in pairs if amount]

    def values_of(self, column: int) -> list[Cell]:
        """Return the filled cells of a column in the sample."""
        return [row[column] for row in self.sample if column < len(row) and not is_empty(row[column])]

    def first_values_of(self, column: int) -> list[Cell]:
        """Return the values of a column in the sample. If these are empty or 0, return the first that are not.

        The rows of a CSV file with more values than the header are left out: their cells may have moved.
        """
        values = self.values_of(column)
        if all(map(is_nothing, values)):
            return self._late_values[column]
        rows = [row for row in self.sample if self.table.name or all(map(is_empty, row[len(self.names) :]))]
        return [row[column] for row in rows if column < len(row) and not is_empty(row[column])] or values

    @cached_property
    def _late_values(self) -> dict[int, list[Cell]]:
        columns = range(len(self.names))
        found: dict[int, list[Cell]] = {one: [] for one in columns if all(map(is_nothing, self.values_of(one)))}
        with suppress(Fault):  # it is met again when the rows are read
            for cells in self.read_rows(COMMAND_LIMITS.rows):
                for column, cell in enumerate(cells):
                    if cell and column in found and len(found[column]) < MAX_LATE_VALUES and not is_nothing(cell):
                        found[column].append(cell)
        return found

    def read_rows(self, limit: int) -> Iterator[list[Cell]]:
        """Yield the cells of the first rows below the header, also beyond the sample. Raises Fault."""
        return islice((cells for number, cells in self.table.read_rows() if number > self.number), limit)

    def describe(self, *columns: int) -> str:
        """Return columns as messages name them."""
        return ", ".join(f"{letter_of(column)} “{self.names[column]}”" for column in columns)


def original_headers(headers: list[str]) -> list[str]:
    """Return headers without the column that a file of corrections adds."""
    return headers[:-1] if headers[-1] in [sentences(one)["problem"] for one in LANGUAGES] else headers


def find_header(tables: Sequence[Table], hints: Hints) -> HeaderRow:
    """Return the first row with the most known names, or else with the most texts.

    The tables are the sheets of a workbook, or one CSV file with each of its possible separators.
    Raises Fault if no table has a header, or if several sheets could be meant.
    """
    if hints.sheet is not None:
        tables = _select_sheets(tables, hints.sheet)
    headers = _find_header_of_each(tables, hints)
    sheets = _list_sheets_with_data(headers)
    if len(sheets) > 1:
        raise Fault("several_sheets", names=", ".join(str(header.table.name) for header in sheets))
    return sheets[0] if sheets else max(headers, key=_rate_among_tables)


def _select_sheets(tables: Sequence[Table], name: str) -> list[Table]:
    """Return the sheets with this name, whatever its accents and capitals. Raises Fault if there is none."""
    sheets = [table for table in tables if table.name and fold_name(table.name) == fold_name(name)]
    if not sheets:
        raise Fault("no_such_sheet", name=name, names=", ".join(str(table.name) for table in tables))
    return sheets


def _find_header_of_each(tables: Sequence[Table], hints: Hints) -> list[HeaderRow]:
    """Return the header of each table that has one. If none has, raises the first fault that a table showed.

    With a wrong separator a good file looks damaged. A real fault is met again when the rows are read.
    """
    named = {fold_name(name): field for name, field in hints.named.items()}
    headers: list[HeaderRow] = []
    faults: list[Fault] = []
    for table in tables:
        rows, read_fault = _read_first_rows(table)
        if header := _find_in(table, rows, named):
            headers.append(header)
        elif read_fault:
            faults.append(read_fault)
        elif _is_csv_in_one_column(table, rows):
            faults.append(Fault("one_column"))
    if not headers:
        raise faults[0] if faults else Fault("no_header")
    return headers


def _list_sheets_with_data(headers: list[HeaderRow]) -> list[HeaderRow]:
    """Return the headers of the sheets about products or people. If some have a main field, return only those."""
    sheets = [header for header in headers if header.table.name is not None]
    with_subject = [header for header in sheets if header.known_count and header.known & _SUBJECTS]
    return [header for header in with_subject if header.known & _MAIN_FIELDS] or with_subject


def _rate_among_tables(header: HeaderRow) -> tuple[int, bool, int]:
    """Return how likely a table is meant. Known names count first, then even rows if none is known, then texts."""
    is_unknown_but_even = not header.known_count and _is_even(header)
    return header.known_count, is_unknown_but_even, header.name_count


def _is_even(header: HeaderRow) -> bool:
    """Tell whether all rows have as many cells as the header, which is rare with a wrong separator."""
    return all(len(cells) == len(header.names) for cells in header.sample if cells)


def _read_first_rows(table: Table) -> tuple[_Rows, Fault | None]:
    """Return the first rows of a table, and the fault that ended them early, if one did."""
    rows: _Rows = []
    try:
        rows.extend(islice(table.read_rows(), SAMPLE_ROWS))
    except Fault as fault:
        return rows, fault
    return rows, None


def _find_in(table: Table, rows: _Rows, named: Mapping[str, str]) -> HeaderRow | None:
    """Return the first row with the most known names, or else with the most texts; None if no row has two texts.

    `named` has the fields that the user gives to folded names. If the best row is data, the table has no header.
    Its columns are then called `@A`, `@B` and so on, by which the user assigns them.
    """
    candidates = _list_candidates(table, rows, named)
    if not candidates:
        return None
    best = max(candidates, key=lambda header: (header.known_count, header.name_count))
    has_number = any(_NUMBER.fullmatch(str(cell)) for cell in dict(rows)[best.number])
    if has_number and not best.known_count:
        letters = [f"@{letter_of(column)}" for column in range(len(best.names))]
        return HeaderRow(table, 0, letters, set(), [cells for _, cells in rows])
    return replace(best, title=_read_title(table, rows, best.number))


def _list_candidates(table: Table, rows: _Rows, named: Mapping[str, str]) -> list[HeaderRow]:
    """Return each of the first rows that has several texts, as a header."""
    candidates = []
    for index, (number, cells) in enumerate(rows[:MAX_HEADER_ROW]):
        names = [_read_name(cell) for cell in cells]
        filled = [name for name in names if name][:MAX_SCORED_COLUMNS]
        if len(filled) > 1:
            known = {named.get(fold_name(name)) or read_header(name).field for name in filled} - {""}
            rows_below = [later_cells for _, later_cells in rows[index + 1 :]]
            candidates.append(HeaderRow(table, number, names, known, rows_below))
    return candidates


def _read_name(cell: Cell) -> str:
    """Return a cell as the name of a column, with single spaces. A number or a long text gives an empty name."""
    if not isinstance(cell, str) or len(cell.strip()) > MAX_NAME_LENGTH:
        return ""
    return " ".join(cell.split())


def _read_title(table: Table, rows: _Rows, header_number: int) -> str:
    """Return the name of the sheet and the texts above the header, as one line."""
    above = [cell for number, cells in rows if number < header_number for cell in cells if isinstance(cell, str)]
    title = " ".join([table.name or "", *above])[:MAX_TITLE_LENGTH]
    return " ".join(title.split())


def _is_csv_in_one_column(table: Table, rows: _Rows) -> bool:
    """Tell whether a sheet has a whole header in one cell, as `SKU;Name;Price`."""
    names = (_read_name(cell) for _, cells in rows[:MAX_HEADER_ROW] for cell in cells)
    return table.name is not None and any(_has_separated_names(name) for name in names if name)


def _has_separated_names(text: str) -> bool:
    return any(sum(bool(read_header(part).field) for part in text.split(sign)) > 1 for sign in SEPARATORS)
