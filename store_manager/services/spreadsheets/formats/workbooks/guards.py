"""Refuses workbooks that are damaged, or that would take too much time or memory."""

from __future__ import annotations

import re
import warnings
from contextlib import contextmanager
from typing import TYPE_CHECKING

from store_manager.services.spreadsheets.faults import Fault
from store_manager.services.spreadsheets.formats.tables import MAX_HEADER_ROW
from store_manager.utils import child_processes

if TYPE_CHECKING:
    from collections.abc import Callable, Iterator
    from zipfile import ZipFile, ZipInfo

    from store_manager.services.spreadsheets.options import Limits

MAX_COLUMNS = 1_000
MAX_EMPTY_ROWS = 100_000
"""How many rows of a sheet may have a format and no value."""

MAX_PART_ELEMENTS = {"xl/styles.xml": 150_000, "content.xml": 400_000}
"""The limits of the parts whose content is held in memory as a whole."""

_CHUNK = 1 << 20
_ROW = re.compile(rb"<(?:row|\w++:(?:table-)?row)[ >/]")
_VALUE = re.compile(rb"v>|is>|value-type")


def parse_within[T](limits: Limits, parse: Callable[..., T], *arguments: object) -> T:
    """Call a parser, in a child process if the limits ask for one. Raises Fault."""
    try:
        return child_processes.call(parse, *arguments) if limits.in_child_process else parse(*arguments)
    except MemoryError as error:
        raise Fault("no_memory") from error


def check_size(archive: ZipFile, limits: Limits) -> None:
    """Raise Fault for a workbook beyond the limits. Counting its tags is far quicker than parsing them."""
    parts = archive.infolist()  # a sheet may have any name
    # No entry is read beyond the size that it is declared to have.
    if sum(entry.file_size for entry in parts) > limits.unpacked_bytes:
        raise Fault("too_large_inside", limit=limits.unpacked_bytes >> 20)
    total = 0
    for entry in parts:
        elements, of_part = 0, MAX_PART_ELEMENTS.get(entry.filename, limits.elements)
        for elements in _count_elements(archive, entry, limits):
            if elements > of_part or total + elements > limits.elements:
                raise Fault("too_many_elements", limit=f"{min(of_part, limits.elements):,}")
        total += elements


def _count_elements(archive: ZipFile, entry: ZipInfo, limits: Limits) -> Iterator[int]:
    """Yield how many elements a part has so far. Raises Fault once it has too many rows."""
    elements = rows = filled = 0
    with archive.open(entry) as part:
        if part.read(8).lstrip(b"\xef\xbb\xbf\xff\xfe\0 \t\r\n")[:1] not in b"<":  # a picture, for example
            return
        while chunk := part.read(_CHUNK):
            if b"<!ENTITY" in chunk:  # an entity could stand for any number of elements
                raise Fault("damaged")
            found = _ROW.split(chunk)[1:]
            rows += len(found)
            filled += sum(1 for row in found if _VALUE.search(row))
            if filled > limits.rows + MAX_HEADER_ROW:
                raise Fault("too_many_rows", limit=f"{limits.rows:,}")
            if rows - filled > MAX_EMPTY_ROWS:
                raise Fault("too_many_empty_rows", limit=f"{MAX_EMPTY_ROWS:,}")
            elements += chunk.count(b"<") - chunk.count(b"</")
            yield elements


def check_width(columns: int) -> None:
    """Raise Fault for a value that stands too far to the right."""
    if columns > MAX_COLUMNS:
        raise Fault("too_many_columns", limit=f"{MAX_COLUMNS:,}")


@contextmanager
def refusing_damage(reason: str = "damaged") -> Iterator[None]:
    """Raise Fault for whatever goes wrong inside a library, which lets errors of many other libraries through."""
    with warnings.catch_warnings():
        warnings.simplefilter("ignore")
        try:
            yield
        except Fault:
            raise
        except MemoryError as error:
            raise Fault("no_memory") from error
        except Exception as error:
            raise Fault(reason) from error
