"""What every format gives: a table whose rows can be read."""

from __future__ import annotations

from typing import TYPE_CHECKING, Protocol

if TYPE_CHECKING:
    from collections.abc import Iterator

    from store_manager.services.spreadsheets.formats.cells import Cell


MAX_HEADER_ROW = 50


class Table(Protocol):
    """Rows that can be read more than once."""

    @property
    def name(self) -> str | None:
        """The name of the sheet; None for CSV."""

    def read_rows(self) -> Iterator[tuple[int, list[Cell]]]:
        """Yield the rows with their numbers."""
