"""Finds the store's location for what a file calls one, in a cell or in the name of a column."""

from __future__ import annotations

import re
from itertools import filterfalse
from typing import TYPE_CHECKING

from store_manager.models.locations import ALL, MAIN, MAX_LOCATIONS
from store_manager.services.spreadsheets.faults import Fault
from store_manager.services.spreadsheets.formats.cells import is_empty
from store_manager.services.spreadsheets.formats.name_folding import fold_name
from store_manager.services.spreadsheets.layout.guesses import estimate_code
from store_manager.services.spreadsheets.options import COMMAND_LIMITS
from store_manager.services.text.normalization import normalize_category

if TYPE_CHECKING:
    from store_manager.services.spreadsheets.layout.columns import Layout
    from store_manager.services.spreadsheets.options import Hints, Target
    from store_manager.services.spreadsheets.readers.rows import Row

MAX_NAME = 64
MAX_CODE_STEM = 28

_BY_LOCATION = ("on_hand", "new_count", "price", "low_stock_at")
_IN_BRACKETS = re.compile(r".*[(\[](.+)[)\]]")


class FileLocations:
    """The locations of one file. In a shop with one location, everything is at that one.

    `default` is the location of the values that name none. Raises Fault if the user has chosen an unknown one.
    """

    def __init__(self, layout: Layout, hints: Hints, target: Target) -> None:
        self._layout, self._target, self.is_chain = layout, target, target.is_chain
        self._known = {_key_of(one.location): one for one in target.locations}
        self._known |= {_key_of(one.name): one for one in target.locations}
        self._names: dict[str, str] = {}
        """The names in the file, by their keys."""
        self._column = self._choose_column()
        columns = [one for field in _BY_LOCATION for one in layout.fields.get(field, ())]
        self._of_columns = {one: name for one in columns if (name := self._read_header(one))}
        for name in self._of_columns.values():
            self.note(name)
        self.default, self._is_chosen, self._uses_default = MAIN, False, False
        if hints.location and hints.location != MAIN:
            self.default = self.find(hints.location)
        self._is_chosen = bool(hints.location)
        if self._is_chosen and self._column is not None:  # a file's only location may go by another name here
            for cells in layout.header.read_rows(COMMAND_LIMITS.rows):
                for cell in filterfalse(is_empty, cells[self._column : self._column + 1]):
                    self.note(estimate_code(cell))

    def _choose_column(self) -> int | None:
        """Of several columns, such as a shop and a shelf, take the first that names a location of the store."""
        columns, values_of = self._layout.fields.get("location", ()), self._layout.header.values_of
        known = (one for one in columns if any(_key_of(estimate_code(cell)) in self._known for cell in values_of(one)))
        return next(known, columns[0] if columns else None)

    def _read_header(self, column: int) -> str | None:
        header, pattern = self._layout.header.names[column], self._layout.program.location_in
        if column in self._layout.location_columns:
            return header
        if pattern and (found := re.fullmatch(pattern, header, re.IGNORECASE)):
            return found[1]
        name = found[1] if (found := _IN_BRACKETS.fullmatch(header)) else header
        return name if self.is_chain and _key_of(name) in self._known else None

    def note(self, name: str | None) -> None:
        """Note that the file names a location."""
        if name and len(self._names) <= MAX_LOCATIONS:
            self._names.setdefault(_key_of(name), " ".join(name.split()))

    def is_named(self, column: int) -> bool:
        """Tell whether a column is about one location of a chain."""
        return self.is_chain and column in self._of_columns

    def name_in(self, row: Row) -> str | None:
        """Return the location in the cells of a row."""
        column = self._column
        return (
            estimate_code(row.cells[column])
            if column is not None and column in row.filled.get("location", ())
            else None
        )

    def locate(self, row: Row, column: int | None = None) -> str | None:
        """Return the location of a row, or of one of its columns. Reports one that the store lacks, as None."""
        name = self._of_columns.get(-1 if column is None else column)
        source_column = column if name else self._column
        name = name or self.name_in(row)
        self._uses_default |= not name
        if not (name and self.is_chain):
            return self.default
        try:
            return self.find(name)
        except Fault as fault:
            row.report("location", fault, source_column)
            return None

    def find(self, name: str, *, allows_closed: bool = False) -> str:
        """Return the code of an open location. Raises Fault."""
        found = self._known.get(_key_of(name))
        if found is None and self._is_chosen and len(self._names) == 1:
            return self.default
        if found is None:
            raise Fault("no_such_location", name=name, names=", ".join(one.name for one in self._target.locations))
        if found.closed and not allows_closed:
            raise Fault("location_closed", name=found.name)
        return found.location

    def list_missing(self) -> dict[str, str]:
        """Return a code and the name for each location that the store lacks, if it can get them all."""
        names = [name for key, name in self._names.items() if key not in self._known]
        is_alone = len(self._names) == 1 and (self._is_chosen or not self.is_chain)
        if is_alone or len(names) + len(self._target.locations) > MAX_LOCATIONS:
            return {}
        taken, missing = {ALL, MAIN, *(one.location for one in self._target.locations)}, dict[str, str]()
        for name in names:
            stem = "-".join(re.findall("[a-z0-9]+", fold_name(name)))[:MAX_CODE_STEM] or "location"
            codes = (stem, *(f"{stem}-{number}" for number in range(2, 2 * MAX_LOCATIONS)))
            missing[next(code for code in codes if code not in taken and code not in missing)] = name
        return missing if all(len(name) <= MAX_NAME for name in names) else {}

    def list_notes(self) -> list[Fault]:
        """Say where the values go that name no location, and which locations the store lacks."""
        notes = []
        if self.is_chain and self._uses_default:
            notes.append(Fault("default_location", name=self._known[_key_of(self.default)].name))
        if missing := self.list_missing():
            reason = "locations_missing" if self.is_chain else "locations_added"
            notes.append(Fault(reason, names=", ".join(missing.values())))
        return notes


def _key_of(name: str) -> str:
    """Return a name without capitals, accents and signs: Lightspeed writes `North_Shop`."""
    return fold_name(name) or normalize_category(name) or name
