"""Keeps a folder of Parquet files with the sales lines, one for each month. Needs the extra `parquet`.

Invariant: a month is skipped only if `RECORD` has the digest of its file's bytes and of its present version. A file
gets its name when it is whole, and its digest is recorded afterwards. So a crash leaves each month's old or new file,
and the next run reads each month again whose digest differs. A month without lines has no file.
"""

from __future__ import annotations

import fcntl
import glob
import hashlib
import os
from contextlib import ExitStack, contextmanager
from typing import TYPE_CHECKING, NamedTuple

import duckdb
import orjson

from store_manager import __version__
from store_manager.errors import StoreError
from store_manager.services.reports import sales_lines
from store_manager.services.system import store_id as store_ids

if TYPE_CHECKING:
    from collections.abc import Iterable, Iterator
    from datetime import tzinfo
    from pathlib import Path

    from store_manager.services.reports.sales_lines import Month, SalesLine

RECORD = "export.json"
MONTHS = "sales-[0-9][0-9][0-9][0-9]-[0-9][0-9].parquet"
_LINES, _PARTIAL = ".export-lines.partial", ".export-file.partial"

_MONEY = "DECIMAL(38, 4)"
COLUMNS = {
    "order_id": "UUID",
    "order_number": "TEXT",
    "day": "DATE",
    "local_time": "TIMESTAMP",
    "utc_time": "TIMESTAMP",
    "location": "TEXT",
    "clerk": "TEXT",
    "customer_id": "UUID",
    "product_id": "UUID",
    "sku": "TEXT",
    "name": "TEXT",
    "quantity": "BIGINT",
    "unit": "TEXT",
    "is_sale": "BOOLEAN",
    "currency": "TEXT",
    **dict.fromkeys(("revenue", "costed_revenue", "cost", "written_off"), _MONEY),
}
"""The type of each field of a `SalesLine`."""

WRITTEN, UNCHANGED, REMOVED = "written", "unchanged", "removed"


class ExportFailed(StoreError):
    """A folder can't take the export."""

    code = "EXPORT_FAILED"


class Outcome(NamedTuple):
    """What became of a month's file."""

    name: str
    outcome: str


def update(folder: Path, store_timezone: tzinfo) -> Iterator[Outcome]:
    """Bring the folder up to date, and yield what became of each file. Raises `ExportFailed`."""
    with _working_in(folder):
        digests = _read_record(folder)
        months = {f"sales-{one.first:%Y-%m}.parquet": one for one in sales_lines.list_months(store_timezone)}
        digests = {name: digest for name, digest in digests.items() if name in months}
        _write_record(folder, digests)  # from here on the folder is this store's
        for path in sorted(folder.glob(MONTHS)):
            if path.name not in months:
                path.unlink()
                yield Outcome(path.name, REMOVED)
        for name, month in months.items():
            if outcome := _update_month(folder / name, month, digests):
                yield Outcome(name, outcome)


def _update_month(path: Path, month: Month, digests: dict[str, str]) -> str | None:
    """Return what became of the file, or None if there was and is none."""
    version, before = f"{__version__} {COLUMNS} {month.read_version()}", _hash_file(path)
    after = before
    if digests.get(path.name) != _digest(version, before):
        partial = path.with_name(_PARTIAL)
        _write_parquet(month.read_lines(), partial)
        after = _hash_file(partial)
        if after is None:
            path.unlink(missing_ok=True)
        elif after != before:
            _publish(partial, path)
        digests[path.name] = _digest(version, after) if month.is_final else ""
        _write_record(path.parent, digests)
    if after is None:
        return None if before is None else REMOVED
    return UNCHANGED if after == before else WRITTEN


@contextmanager
def _working_in(folder: Path) -> Iterator[None]:
    """Create and lock the folder, and remove the partial files at the end, also those of a process that died."""
    try:
        folder.mkdir(parents=True, exist_ok=True)
        with ExitStack() as stack:
            lock = os.open(folder, os.O_RDONLY)
            stack.callback(os.close, lock)
            fcntl.flock(lock, fcntl.LOCK_EX | fcntl.LOCK_NB)
            for name in (_LINES, _PARTIAL):
                stack.callback((folder / name).unlink, missing_ok=True)
            yield
    except BlockingIOError as error:
        raise ExportFailed(f"Another export is writing into {folder}. Wait until it has ended") from error
    except FileExistsError as error:
        raise ExportFailed(f"{folder} is a file. Name a folder: the sales have a file for each month") from error
    except (OSError, duckdb.IOException) as error:
        raise ExportFailed(f"{folder} can't be written: {getattr(error, 'strerror', None) or error}") from error


def _read_record(folder: Path) -> dict[str, str]:
    """Return the digests by file name. Raises `ExportFailed` unless the folder is this store's, or has no export."""
    if not (folder / RECORD).exists():
        if any(folder.glob(MONTHS)):
            raise ExportFailed(f"{folder} has files of sales, but no {RECORD} names their store. Name another folder")
        return {}
    try:
        record = orjson.loads((folder / RECORD).read_bytes())
        store_id, digests = record["store_id"], dict(record["months"])
    except (ValueError, KeyError, TypeError) as error:
        raise ExportFailed(f"{folder / RECORD} is damaged, or not from this command. Name another folder") from error
    if store_id != store_ids.get_id():
        raise ExportFailed(f"{folder} has the sales of another store. Name another folder")
    return digests


def _write_record(folder: Path, digests: dict[str, str]) -> None:
    record = {"store_id": store_ids.get_id(), "months": digests}
    (folder / _PARTIAL).write_bytes(orjson.dumps(record, option=orjson.OPT_INDENT_2 | orjson.OPT_SORT_KEYS))
    _publish(folder / _PARTIAL, folder / RECORD)


def _write_parquet(lines: Iterable[SalesLine], path: Path) -> None:
    """Write the same bytes for the same lines, and no file for none. Memory does not grow with their number."""
    path.unlink(missing_ok=True)
    spool = path.resolve().with_name(_LINES)
    with spool.open("wb") as file:
        file.writelines(orjson.dumps(one._asdict(), default=str, option=orjson.OPT_APPEND_NEWLINE) for one in lines)
    if spool.stat().st_size:
        with duckdb.connect(config={"threads": 1, "autoinstall_known_extensions": False}) as engine:
            engine.execute("SET enable_progress_bar = false")
            table = engine.read_json(
                glob.escape(str(spool)), columns=COLUMNS, format="newline_delimited", hive_partitioning=False
            )
            table.write_parquet(str(path.resolve()), compression="zstd")


def _publish(partial: Path, path: Path) -> None:
    with partial.open("rb") as file:
        os.fsync(file)
    partial.replace(path)


def _hash_file(path: Path) -> str | None:
    if not path.exists():
        return None
    with path.open("rb") as file:
        return hashlib.file_digest(file, "sha256").hexdigest()


def _digest(version: str, file_hash: str | None) -> str:
    return hashlib.sha256(f"{version} {file_hash}".encode()).hexdigest()
