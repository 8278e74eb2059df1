"""Finds the table of a file, and the row with the names of its columns."""

from __future__ import annotations

import re
from contextlib import suppress
from dataclasses import dataclass, field
from functools import cached_property
from itertools import islice
from typing import TYPE_CHECKING

from store_manager.services.spreadsheets.faults import LANGUAGES, Fault, sentences
from store_manager.services.spreadsheets.formats.cells import Cell, is_empty
from store_manager.services.spreadsheets.formats.csv_tables import SEPARATORS
from store_manager.services.spreadsheets.formats.name_folding import fold_name
from store_manager.services.spreadsheets.formats.tables import MAX_HEADER_ROW, Table
from store_manager.services.spreadsheets.layout.guesses import is_nothing
from store_manager.services.spreadsheets.layout.names import letter_of, read_header
from store_manager.services.spreadsheets.options import COMMAND_LIMITS

if TYPE_CHECKING:
    from collections.abc import Iterator, Sequence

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


@dataclass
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
    def score(self) -> tuple[int, int]:
        """How likely it is the header. One known name proves nothing: a title or a value can be such a word."""
        return len(self.known) if len(self.known) > 1 else 0, sum(map(bool, self.names))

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
    """Return the first row with the most known names, or else with the most texts. Raises Fault."""
    if hints.sheet is not None:
        names = ", ".join(str(table.name) for table in tables)
        tables = [table for table in tables if table.name and fold_name(table.name) == fold_name(hints.sheet)]
        if not tables:
            raise Fault("no_such_sheet", name=hints.sheet, names=names)
    faults: list[Fault] = []
    found = [header for table in tables if (header := _find_in(table, hints, faults))]
    sheets = [one for one in found if one.table.name is not None and one.score[0] and one.known & _SUBJECTS]
    sheets = [one for one in sheets if one.known & {"sku", "barcode", "email", "price"}] or sheets
    if len(sheets) > 1:
        raise Fault("several_sheets", names=", ".join(str(one.table.name) for one in sheets))
    if not found:
        raise faults[0] if faults else Fault("no_header")
    return max(sheets or found, key=lambda one: (one.score[0], not one.score[0] and _is_even(one), one.score[1]))


def _is_even(header: HeaderRow) -> bool:
    """Tell whether all rows have as many cells as the header, which is rare with a wrong separator."""
    return all(len(cells) == len(header.names) for cells in header.sample if cells)


def _find_in(table: Table, hints: Hints, faults: list[Fault]) -> HeaderRow | None:
    rows: list[tuple[int, list[Cell]]] = []
    try:
        rows.extend(islice(table.read_rows(), SAMPLE_ROWS))
    except Fault as fault:  # with a wrong separator a good file looks damaged; a real fault is met again later
        faults.append(fault)
    named, found = {fold_name(header): name for header, name in hints.named.items()}, []
    for index, (number, row) in enumerate(rows[:MAX_HEADER_ROW]):
        texts = (cell.strip() if isinstance(cell, str) else "" for cell in row)
        names = [" ".join(text.split()) if len(text) <= MAX_NAME_LENGTH else "" for text in texts]
        filled = [name for name in names if name][:MAX_SCORED_COLUMNS]
        if len(filled) > 1:
            known = {named.get(fold_name(name)) or read_header(name).field for name in filled} - {""}
            found.append(HeaderRow(table, number, names, known, [cells for _, cells in rows[index + 1 :]]))
        elif filled and table.name is not None and _has_separated_names(filled[0]):
            faults.append(Fault("one_column"))
    best = max(found, key=lambda one: one.score, default=None)
    if best and not best.score[0] and any(_NUMBER.fullmatch(str(cell)) for cell in dict(rows)[best.number]):
        # The file has no header, so its first row is data. The user assigns its columns by their letters.
        letters = [f"@{letter_of(column)}" for column in range(len(best.names))]
        return HeaderRow(table, 0, letters, set(), [cells for _, cells in rows])
    if best:
        above = [cell for number, cells in rows if number < best.number for cell in cells if isinstance(cell, str)]
        best.title = " ".join(" ".join([table.name or "", *above])[:MAX_TITLE_LENGTH].split())
    return best


def _has_separated_names(text: str) -> bool:
    return any(sum(bool(read_header(part).field) for part in text.split(sign)) > 1 for sign in SEPARATORS)
