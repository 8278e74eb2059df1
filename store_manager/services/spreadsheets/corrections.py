"""The rows that need a correction, as a CSV file that can be imported again."""

from __future__ import annotations

import csv
import re
from typing import TYPE_CHECKING, TextIO

from store_manager.services.spreadsheets.faults import sentences
from store_manager.services.spreadsheets.formats.escapes import escape
from store_manager.services.spreadsheets.layout.headers import original_headers

if TYPE_CHECKING:
    from codecs import StreamWriter
    from collections.abc import Mapping

    from store_manager.services.spreadsheets.formats.cells import Cell
    from store_manager.services.spreadsheets.sheets import Sheet

_NEEDS_ESCAPE = re.compile(r'(?!-[\d.,]+\Z|="[\w -]*"\Z)[=+\-@].*|0\d+|\d{12,}', re.DOTALL)
"""Formulas, and codes that would lose digits. An apostrophe before other cells would confirm a damaged code."""


def write(sheet: Sheet, refusals: Mapping[int, str], file: TextIO | StreamWriter) -> int:
    """Write the rows with a wrong cell, and those that the store refused, with a last column that says why.

    The rows that they depend on come along, such as the first row of a variant. Returns how many rows have a problem.
    """
    headers = original_headers(sheet.layout.header.names)
    problems, needs = dict[int, str](), dict[int, tuple[int, ...]]()
    for line in sheet.lines:
        if line.depends_on:
            needs[line.row] = line.depends_on
        messages = [*(f"{cell.place}: {cell.message}" for cell in line.wrong), *filter(None, [refusals.get(line.row)])]
        if messages:
            problems[line.row] = "; ".join(messages)
    wanted, waiting = set(problems), list(problems)
    while waiting:
        others = needs.pop(waiting.pop(), ())
        wanted.update(others)
        waiting.extend(others)
    file.write("\ufeff")
    writer = csv.writer(file)
    writer.writerow(map(_text_of, [*headers, sentences(sheet.language)["problem"]]))
    for number, cells in sheet.cells:
        if number in wanted:
            if len(cells) == len(sheet.layout.header.names) or sheet.layout.header.table.name:
                del cells[len(headers) :]
            writer.writerow(map(_text_of, [*cells, *[None] * (len(headers) - len(cells)), problems.get(number)]))
    return len(problems)


def _text_of(cell: Cell) -> str:
    text = "" if cell is None else str(cell).strip()
    return escape(text) if _NEEDS_ESCAPE.fullmatch(text) else text
