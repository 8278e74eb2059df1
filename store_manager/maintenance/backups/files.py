"""The backup file: lines of JSON, compressed by gzip, whose checksum and length show damage.

The first line names the format, and the last line is the `Manifest`. Each other line is `[table, key, edition, rows]`.
A partition that was read again has a higher edition, and only its last edition counts. A row is a `RowCopy`, with
values as Cassandra's INSERT JSON takes them. Only the first row of a line needs the static values. The second line of
an encrypted backup may be `{"shop": …}`, which a restore of the rows passes over. An increment has format 2, so that
version 1.1.0 refuses it.
"""

from __future__ import annotations

import gzip
import io
import json
import math
import os
import tempfile
import zlib
from collections import deque
from collections.abc import Callable, Iterable, Iterator, Mapping
from contextlib import contextmanager, suppress
from dataclasses import dataclass, field
from datetime import datetime, timedelta
from functools import lru_cache
from pathlib import Path
from typing import IO, TYPE_CHECKING, Any
from uuid import UUID

import orjson
from cassandra.cqlengine.usertype import UserType
from cassandra.util import Date

from store_manager import __version__
from store_manager.maintenance.backups.errors import BackupFailed, BackupInvalid, StorageFailed
from store_manager.services.system import disks

if TYPE_CHECKING:
    from store_manager.dao.table_copies import RowCopy

FORMAT = b'["store-manager backup",'
FIRST_LINE, FIRST_LINE_OF_INCREMENT = FORMAT + b"1]\n", FORMAT + b"2]\n"
SHOP = b'{"shop":'
END_BYTES = 32
PARTIAL = ".partial"
"""The suffix of a file that is still being written."""

_OPTIONS = orjson.OPT_APPEND_NEWLINE
_PLAIN = frozenset({str, bool, UUID, type(None)})
_EPOCH, _MILLISECOND = datetime(1970, 1, 1), timedelta(milliseconds=1)  # noqa: DTZ001 - as the driver's times


@dataclass
class Manifest:
    """What a backup contains. `began_at` is naive UTC."""

    keyspace: str
    began_at: str
    version: str = __version__
    rows: int = 0
    columns: dict[str, list[str]] = field(default_factory=dict)
    """For each table with rows, the columns that have values."""
    migrations: dict[str, str] = field(default_factory=dict)
    """The checksum of each migration that had ended."""
    editions: dict[str, int] = field(default_factory=dict)
    """The last edition of each partition that was read again, by table and key."""
    recent_orders: list[str] = field(default_factory=list)
    """The orders that may be ahead of their stocks, cards and tills."""
    previous: str = ""
    previous_began_at: str = ""
    """Of an increment: the name of the backup that it follows, and when that began."""
    kept_tables: list[str] = field(default_factory=list)
    """Of an increment: the tables whose earlier rows still count, unless their partition has an edition here."""
    sold_at: list[str] = field(default_factory=list)
    booked_at: list[str] = field(default_factory=list)
    """The quarter-hours whose sums of sales and of the journal may be outdated."""


_OF_INCREMENTS = ("previous", "previous_began_at", "kept_tables", "sold_at", "booked_at")
"""A full backup leaves these fields out, because version 1.1.0 refuses unknown ones."""


@dataclass(frozen=True)
class OpenBackup:
    """An unencrypted backup in an open file. Messages call it by its `address`."""

    address: str
    file: IO[bytes]
    later_backup: str = ""
    """The address of the newest backup of the same generation beside it, unless that is this one."""

    def __str__(self) -> str:
        return self.address


Source = Path | OpenBackup


class Writer:
    """Adds partitions to a backup. `size_bytes` and `file_end` are known once the file is stored."""

    size_bytes, file_end = 0, ""

    def __init__(self, stream: IO[bytes], manifest: Manifest) -> None:
        self._stream, self.manifest = stream, manifest

    def add(self, table: str, key: tuple[Any, ...], rows: list[RowCopy], *, replaces: bool = False) -> None:
        """Add rows of a partition. With `replaces`, its earlier rows no longer count."""
        manifest, name, edition = self.manifest, " ".join(map(str, key)), 0
        if replaces:
            edition = manifest.editions[f"{table} {name}"] = manifest.editions.get(f"{table} {name}", 0) + 1
        if rows:
            known = manifest.columns.setdefault(table, [])
            known += set[str]().union(*[row.values for row in rows]).difference(known)
            manifest.rows += len(rows)
            copied = [
                ({column: one if type(one) in _PLAIN else _to_json(one) for column, one in values.items()}, at, until)
                for values, at, until in rows
            ]
            self._stream.write(orjson.dumps([table, name, edition, copied], option=_OPTIONS))

    def add_from(self, source: Source, manifest: Manifest, choose: Callable[[str, str, list[Any]], list[Any]]) -> None:
        """Add rows of another backup. `choose` gets the table, the key and the rows of each line that counts there."""
        for table, name, all_rows in _read_partitions(source, manifest):
            if rows := choose(table, name, all_rows):
                known = self.manifest.columns.setdefault(table, [])
                known += set(manifest.columns[table]).difference(known)
                self.manifest.rows += len(rows)
                self._stream.write(orjson.dumps([table, name, 0, rows], option=_OPTIONS))


def _to_json(value: Any) -> object:
    """Return a value of the driver as Cassandra reads it from JSON."""
    kind = type(value)
    if kind in _PLAIN or (kind is int and -(2**63) <= value < 2**63):
        return value
    if isinstance(value, datetime):
        return round((value - _EPOCH) / _MILLISECOND)
    if kind is Date:
        return _write_day(value.days_from_epoch)
    if isinstance(value, bytes):
        return f"0x{value.hex()}"
    if isinstance(value, float):
        return value if math.isfinite(value) else json.dumps(value)  # NaN, Infinity or -Infinity
    return _to_json_parts(value) if isinstance(value, Iterable) else str(value)


@lru_cache(maxsize=4096)
def _write_day(days_from_epoch: int) -> str:
    return str(Date(days_from_epoch))


def _to_json_parts(value: Any) -> object:
    if isinstance(value, Mapping):
        entries = ((_to_json(key), _to_json(one)) for key, one in getattr(value, "_items", None) or value.items())
        return {str(key) if isinstance(key, str | UUID) else orjson.dumps(key).decode(): one for key, one in entries}
    if isinstance(value, UserType):  # instead of a named tuple, if cqlengine has registered the type with the driver
        return _to_json_fields({field.db_field_name: value[name] for name, field in value._fields.items()})
    if hasattr(value, "_asdict"):
        return _to_json_fields(value._asdict())
    return list(map(_to_json, value))


def _to_json_fields(fields: dict[str, Any]) -> object:
    """Return a user type. Without quotes, Cassandra would change its names to lower case."""
    return {f'"{name}"': _to_json(one) for name, one in fields.items() if one is not None}


@contextmanager
def packing(file: IO[bytes], manifest: Manifest, shop: dict[str, str] | None = None) -> Iterator[Writer]:
    """Write a backup into an open file."""
    with io.BufferedWriter(gzip.GzipFile("", "wb", 3, file), 1 << 16) as stream:
        stream.write(FIRST_LINE_OF_INCREMENT if manifest.previous else FIRST_LINE)
        if shop:
            stream.write(orjson.dumps({"shop": shop}, option=_OPTIONS))
        yield Writer(stream, manifest)
        fields = {name: value for name, value in vars(manifest).items() if value or name not in _OF_INCREMENTS}
        stream.write(orjson.dumps(fields, option=_OPTIONS))


@contextmanager
def writing(path: Path, manifest: Manifest) -> Iterator[Writer]:
    """Write a backup that gets its name once it is on the disk and verified."""
    with replacing(path, verify) as file, packing(file, manifest) as writer:
        yield writer


@contextmanager
def open_scratch() -> Iterator[IO[bytes]]:
    """Yield a temporary file without a name, so that not even a crash leaves customers' data behind."""
    folder = disks.find_scratch_folder()
    try:
        with tempfile.TemporaryFile(dir=folder) as file:
            yield file
    except OSError as error:
        raise StorageFailed(
            f"A temporary file in {folder} can't be written: {error.strerror or error}. Make room, or set TMPDIR"
        ) from error


@contextmanager
def replacing(path: Path, check: Callable[[Path], object]) -> Iterator[IO[bytes]]:
    """Write a file that only its owner can read. It gets its name once it is on the disk and has passed the check."""
    try:
        descriptor, name = tempfile.mkstemp(PARTIAL, f".{path.name}.", path.parent)
        partial = Path(name)
        try:
            with os.fdopen(descriptor, "wb") as file:
                yield file
                file.flush()
                os.fsync(file)
            check(partial)
            partial.replace(path)
        finally:
            partial.unlink(missing_ok=True)
        folder = os.open(path.parent, os.O_RDONLY)
        try:
            os.fsync(folder)
        finally:
            os.close(folder)
    except OSError as error:
        raise BackupFailed(f"{path} can't be written: {error.strerror or error}") from error


def verify(path: Source) -> Manifest:
    """Read a whole file, and return its manifest. Raises `BackupInvalid`."""
    try:
        return Manifest(**orjson.loads(b"".join(deque(_read_lines(path), maxlen=1))))
    except (TypeError, ValueError) as error:
        raise BackupInvalid(f"{path} is truncated: its last line is missing. Use another backup") from error


def read(path: Source, manifest: Manifest, tables: Iterable[str] | None = None) -> Iterator[tuple[str, list[Any]]]:
    """Yield the table and the rows of each line that counts, by default of all tables."""
    return ((table, rows) for table, _, rows in _read_partitions(path, manifest, tables))


def _read_partitions(
    path: Source, manifest: Manifest, tables: Iterable[str] | None = None
) -> Iterator[tuple[str, str, list[Any]]]:
    beginnings = (b"[",) if tables is None else tuple(b"[" + orjson.dumps(table) for table in tables)
    for line in _read_lines(path):
        if line.startswith(beginnings):
            table, name, edition, rows = orjson.loads(line)
            if edition == manifest.editions.get(f"{table} {name}", 0):
                yield table, name, rows


def read_end(file: IO[bytes]) -> str:
    """Return the last bytes of a file, in hexadecimal. Those of a backup depend on all its content."""
    file.seek(max(file.seek(0, os.SEEK_END) - END_BYTES, 0))
    return file.read().hex()


def is_increment(file: IO[bytes]) -> bool:
    """Tell whether an unencrypted file begins as an increment does."""
    file.seek(0)
    with suppress(EOFError, zlib.error, OSError), gzip.open(file) as stream:
        return stream.read(len(FIRST_LINE_OF_INCREMENT)) == FIRST_LINE_OF_INCREMENT
    return False


def read_shop(path: Source) -> dict[str, str] | None:
    """Return the shop's settings and root, if the backup carries them."""
    line = next(_read_lines(path), b"")
    return orjson.loads(line)["shop"] if line.startswith(SHOP) else None


def _read_lines(path: Source) -> Iterator[bytes]:
    try:
        if isinstance(path, OpenBackup):
            path.file.seek(0)
        with gzip.open(path.file if isinstance(path, OpenBackup) else path) as stream:
            first = stream.readline(len(FIRST_LINE))
            if first not in (FIRST_LINE, FIRST_LINE_OF_INCREMENT):
                reason = "needs a later release" if first.startswith(FORMAT) else "is not a backup"
                raise BackupInvalid(f"{path} {reason} of Store Manager")
            yield from io.BufferedReader(stream, 1 << 16)
    except (EOFError, zlib.error, gzip.BadGzipFile) as error:
        raise BackupInvalid(f"{path} is truncated, damaged, or not a backup ({error}). Use another backup") from error
    except OSError as error:
        raise BackupInvalid(f"{path} can't be read: {error.strerror or error}") from error
