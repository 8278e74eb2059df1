"""Tables in `.xlsx`, `.xls` and `.ods`. Each library is imported only for its own files, because that takes a while."""

from __future__ import annotations

import io
import zipfile
from typing import TYPE_CHECKING, BinaryIO

from store_manager.services.spreadsheets.faults import Fault
from store_manager.services.spreadsheets.formats.workbooks import stored
from store_manager.services.spreadsheets.formats.workbooks.guards import check_size, parse_within, refusing_damage

if TYPE_CHECKING:
    from collections.abc import Sequence

    from store_manager.services.spreadsheets.formats.tables import Table
    from store_manager.services.spreadsheets.options import Limits

ZIP, XLS = b"PK\x03\x04", b"\xd0\xcf\x11\xe0"


def find_tables(file: BinaryIO, limits: Limits) -> Sequence[Table]:
    """Return the visible sheets of a workbook. Raises Fault; for a zipped one that is too large, before parsing it."""
    if not limits.in_child_process:
        return _open(file, limits)
    file.seek(0)
    return parse_within(limits, _read_whole, file.read(), limits)


def _read_whole(content: bytes, limits: Limits) -> Sequence[Table]:
    return stored.store(((table.name, table.read_rows()) for table in _open(io.BytesIO(content), limits)), limits)


def _open(file: BinaryIO, limits: Limits) -> Sequence[Table]:
    file.seek(0)
    if file.read(len(XLS)) == XLS:
        from store_manager.services.spreadsheets.formats.workbooks import xls  # noqa: PLC0415

        with refusing_damage("old_excel"):
            return xls.find_tables(file)
    with refusing_damage(), zipfile.ZipFile(file) as archive:
        check_size(archive, limits)
        if "[Content_Types].xml" in archive.namelist():
            from store_manager.services.spreadsheets.formats.workbooks import xlsx  # noqa: PLC0415

            return xlsx.find_tables(file)
        if "content.xml" in archive.namelist():
            from store_manager.services.spreadsheets.formats.workbooks import ods  # noqa: PLC0415

            with archive.open("content.xml") as content:
                return ods.find_tables(content, limits)
    raise Fault("other_program")
