"""Sheets whose rows are all in memory, within a limit. A few bytes of a workbook can stand for millions of cells."""

from __future__ import annotations

import json
import pickle
import sys
from dataclasses import dataclass, field
from decimal import Decimal
from typing import TYPE_CHECKING

from store_manager.services.spreadsheets.faults import Fault
from store_manager.services.spreadsheets.formats.cells import Amount

if TYPE_CHECKING:
    from collections.abc import Iterable, Iterator

    from store_manager.services.spreadsheets.formats.cells import Cell
    from store_manager.services.spreadsheets.options import Limits

MAX_CELL_LENGTH = 131_072
"""As in CSV. Excel allows a quarter of it."""

ROW_BYTES, CELL_BYTES = 150, 8


@dataclass
class StoredTable:
    """One sheet: its rows up to the first fault. That fault matters only if this sheet is the one to import.

    Each row is pickled, because its cells would take four times the memory as objects.
    """

    name: str | None
    rows: list[bytes] = field(default_factory=list)
    fault: Fault | None = None

    def read_rows(self) -> Iterator[tuple[int, list[Cell]]]:
        """Yield the rows with their numbers. Raises Fault."""
        yield from map(pickle.loads, self.rows)
        if self.fault:
            raise self.fault


def store(sheets: Iterable[tuple[str | None, Iterable[tuple[int, list[Cell]]]]], limits: Limits) -> list[StoredTable]:
    """Read the rows of these named sheets. Raises Fault if together they are larger than an unpacked file may be."""
    tables, left_bytes = [], limits.unpacked_bytes
    for name, rows in sheets:
        tables.append(table := StoredTable(name))
        try:
            for number, cells in rows:
                left_bytes -= (
                    ROW_BYTES + CELL_BYTES * len(cells) + sum(_measure(one, number) for one in cells if one is not None)
                )
                if left_bytes < 0:
                    break
                table.rows.append(pickle.dumps((number, cells)))
        except Fault as fault:
            table.fault = fault
        if left_bytes < 0:
            raise Fault("too_large_inside", limit=limits.unpacked_bytes >> 20)
    return tables


def _measure(cell: Cell, row: int) -> int:
    """Return the bytes that a cell takes. A text counts twice, and as JSON, because the response repeats it."""
    value = cell.value if isinstance(cell, Amount) else cell
    length = abs(value.adjusted()) if isinstance(value, Decimal) else len(str(value))  # 1e999999 is long as a text
    check_length(length, row)
    if isinstance(cell, str):
        length = len(json.dumps(cell, ensure_ascii=False).encode(errors="replace"))
    return max(2 * length, sys.getsizeof(cell))


def check_length(length: int, row: int) -> None:
    """Raise Fault for a cell with too many characters."""
    if length > MAX_CELL_LENGTH:
        raise Fault("cell_too_long", row=row, limit=f"{MAX_CELL_LENGTH:,}")
