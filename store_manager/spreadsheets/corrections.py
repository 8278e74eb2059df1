"""The rows that need a correction, as a CSV file that can be imported again."""

from __future__ import annotations

import csv
import re
from typing import TYPE_CHECKING, TextIO

from store_manager.spreadsheets.escapes import escape
from store_manager.spreadsheets.faults import LANGUAGES, sentences

if TYPE_CHECKING:
    from codecs import StreamWriter
    from collections.abc import Mapping

    from store_manager.spreadsheets.cells import Cell
    from store_manager.spreadsheets.sheets import Sheet

_NEEDS_ESCAPE = re.compile(r'(?!-[\d.,]+\Z|="[\w -]*"\Z)[=+\-@].*|0\d+|\d{12,}', re.DOTALL)
"""Formulas, and codes that would lose digits. An apostrophe before other cells would confirm a damaged code."""


def original_headers(headers: list[str]) -> list[str]:
    """Return headers without the column that `write` adds."""
    return headers[:-1] if headers[-1] in [sentences(one)["problem"] for one in LANGUAGES] else headers


def write(sheet: Sheet, refusals: Mapping[int, str], file: TextIO | StreamWriter) -> int:
    """Write the rows with a wrong cell, and those that the store refused, with a last column that says why.

    The rows that they depend on come along, such as the first row of a variant. Returns how many rows have a problem.
    """
    headers = original_headers(sheet.layout.header.names)
    problems, context = dict[int, str](), set[int]()
    for line in sheet.lines:
        messages = [*(f"{cell.place}: {cell.message}" for cell in line.wrong), *filter(None, [refusals.get(line.row)])]
        if messages:
            problems[line.row] = "; ".join(messages)
            context.update(line.depends_on)
    file.write("\ufeff")
    writer = csv.writer(file)
    writer.writerow(map(_text_of, [*headers, sentences(sheet.language)["problem"]]))
    for number, cells in sheet.cells:
        if number in problems or number in context:
            if len(cells) == len(sheet.layout.header.names) or sheet.layout.header.table.name:
                del cells[len(headers) :]
            writer.writerow(map(_text_of, [*cells, *[None] * (len(headers) - len(cells)), problems.get(number)]))
    return len(problems)


def _text_of(cell: Cell) -> str:
    text = "" if cell is None else str(cell).strip()
    return escape(text) if _NEEDS_ESCAPE.fullmatch(text) else text
