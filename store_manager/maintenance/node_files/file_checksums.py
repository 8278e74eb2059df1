"""The inventory of a node's files, with their sizes and checksums. It shows the damage that Cassandra overlooks.

Cassandra takes whatever files it finds for all of its data, and has no checksum for their indexes. But it never changes
a finished file, so a listed file must stay as it is until Cassandra deletes it. After a crash, the inventory is some
seconds old, and the commit log tells what Cassandra has deleted since. Where that is in doubt, the node starts.
"""

from __future__ import annotations

import errno
import math
import shutil
from contextlib import suppress
from dataclasses import dataclass, field
from typing import TYPE_CHECKING, NoReturn
from zlib import crc32

from store_manager import machine_files
from store_manager.maintenance.node_files import commit_logs, sstables
from store_manager.maintenance.node_files.errors import damage_error
from store_manager.maintenance.node_files.sstables import DATA, INDEX, REBUILT, STATISTICS

if TYPE_CHECKING:
    from collections.abc import Callable
    from pathlib import Path

MAX_BYTES_BEFORE_START = 256 * 2**20
"""How much of the indexes and the data is read before a start. The supervisor reads all of them right after it."""

BLOCK_BYTES = 4 * 2**20

_Parts = dict[str, tuple[int, int | None]]
"""The parts of an SSTable, each with its size and, once it was read, its checksum."""


@dataclass
class _Listing:
    """The SSTables of a node, and the segments of its commit log, each with whether it has writes.

    It `is_settled` if two looks in a row saw the same files. Otherwise a flush may be about to delete segments.
    """

    parts: dict[str, _Parts] = field(default_factory=dict)
    segments: dict[str, bool] = field(default_factory=dict)
    is_settled: bool = False


class Inventory:
    """The inventory in a node's folder. Each check raises DataDamaged, also later, until the files are sound again.

    A check raises InterruptedError as soon as `is_interrupted` returns True.
    """

    def __init__(self, directory: Path, is_interrupted: Callable[[], bool] = bool) -> None:
        self._directory = directory
        self._is_interrupted = is_interrupted
        self._file = machine_files.NODE_INVENTORY.inside(directory)
        self._findings = machine_files.DAMAGED_FILES.inside(directory)
        self.findings_path = self._findings.path

    def check_before_start(self) -> None:
        """Check a stopped node, and mend what needs no backup."""
        listing = self._check(MAX_BYTES_BEFORE_START, is_stopped=True)
        listing.segments = commit_logs.list_segments(self._directory)
        self._write(listing)
        self._findings.delete()
        shutil.rmtree(self._directory / "saved_caches", ignore_errors=True)  # a damaged cache can fail the start

    def update(self, *, reads_all: bool = False) -> None:
        """Add the new files of a running node, and check that no others have gone."""
        had_findings = self.findings_path.exists()
        self._write(self._check(math.inf, only_changes=not reads_all))
        if had_findings:
            self._findings.delete()

    def check_indexes(self) -> None:
        """Read what a running node reads without a checksum, if it has an inventory. Any process may call this."""
        if self._file.path.exists():
            self._check(math.inf, unread=DATA)

    def _check(
        self, max_bytes: float, *, is_stopped: bool = False, only_changes: bool = False, unread: str = ""
    ) -> _Listing:
        """Compare the files with the inventory, and return the next inventory. Raises DataDamaged.

        It reads up to `max_bytes` of the data and indexes, but not the part `unread`. With `only_changes`, it skips
        the SSTables that are both listed and present. After findings, it reads without these two limits.
        """
        old = self._read()
        segments = commit_logs.list_segments(self._directory)
        present, busy = sstables.list_all(self._directory)
        suspects: list[str] = []
        with suppress(FileNotFoundError):
            suspects = self._findings.read()
            max_bytes = math.inf
            only_changes = False

        listed = _list_expected(old, present, busy, suspects)
        if is_stopped and _has_newer_segment(old, segments):
            self._forget_reused_names(listed, present & old.parts.keys())
        chosen = _select_changes(listed, present) if only_changes else listed
        faults = self._compare(chosen, max_bytes, unread, is_stopped=is_stopped)

        deleted = self._find_deleted(set(map(_sstable_of, faults)), old)
        faults = _drop_deleted(faults, deleted, suspects)
        if is_stopped:
            faults += _list_lost_segments(old, present, segments)
            if not faults:
                faults = commit_logs.mend(self._directory)
        if faults:
            self._report_damage(faults)

        is_settled = present == old.parts.keys() and segments == old.segments
        return _Listing({sstable: listed[sstable] for sstable in present - deleted}, segments, is_settled)

    def _forget_reused_names(self, listed: dict[str, _Parts], known: set[str]) -> None:
        """Take as new each known SSTable for whose data Cassandra has recorded another checksum than the listed one.

        Another program may have started the node, which then uses names again.
        """
        for sstable in known:
            recorded_checksum = sstables.read_digest(self._directory, sstable)
            _, listed_checksum = listed[sstable][DATA]
            if recorded_checksum not in (None, listed_checksum):
                listed[sstable] = {}

    def _report_damage(self, faults: list[str]) -> NoReturn:
        """Keep the faulty files for later checks, and raise DataDamaged about the first."""
        with suppress(OSError):
            self._findings.write(faults)
        first = self._directory / min(faults)
        raise damage_error(f"{first} {'has changed' if first.exists() else 'is missing'}")

    def _write(self, listing: _Listing) -> None:
        if not self._file.has_content(vars(listing)):
            self._file.write(vars(listing))

    def _read(self) -> _Listing:
        """Return the inventory. It starts again if it is missing or damaged, which harms no data."""
        with suppress(OSError, ValueError):
            return _Listing(**self._file.read())
        return _Listing()

    def _compare(self, chosen: dict[str, _Parts], max_bytes: float, unread: str, *, is_stopped: bool) -> list[str]:
        """Return the faulty files of the chosen SSTables, and add the sound ones to their parts."""
        faults = []
        files = [(sstable, part) for sstable in chosen for part in sstables.list_parts(self._directory, sstable)]
        for sstable, part in sorted(files, key=lambda file: file[1] == DATA):  # Cassandra checks data as it reads them
            path, parts = self._directory / f"{sstable}-{part}", chosen[sstable]
            try:
                size = path.stat().st_size
                digest = sstables.read_digest(self._directory, sstable) if part == DATA else None
                listed_size, listed_checksum = parts.get(part, (size, digest))
                checksum = listed_checksum
                if part not in (DATA, INDEX) or (part != unread and size <= max_bytes):
                    checksum, max_bytes = self._read_checksum(path), max_bytes - size
                is_sound = 0 < size == listed_size and listed_checksum in (None, checksum)
                if part == STATISTICS:  # the one part that a compaction or a repair may rewrite
                    is_sound = sstables.are_statistics_sound(path.read_bytes())
            except OSError as error:
                if error.errno not in (errno.ENOENT, errno.EIO, errno.EBADMSG):
                    raise
                is_sound = False
            if is_sound:
                parts[part] = size, checksum
            elif part not in REBUILT:
                faults.append(f"{sstable}-{part}")
            elif is_stopped:
                path.unlink(missing_ok=True)
                parts.pop(part, None)
        return faults

    def _read_checksum(self, path: Path) -> int:
        checksum = 0
        with path.open("rb") as file:
            while block := file.read(BLOCK_BYTES):
                if len(block) == BLOCK_BYTES and self._is_interrupted():
                    raise InterruptedError
                checksum = crc32(block, checksum)
        return checksum

    def _find_deleted(self, faulty: set[str], old: _Listing) -> set[str]:
        """Return the SSTables that are faulty only because Cassandra deletes them, or may have deleted them."""
        if not faulty:
            return set()
        present, busy = sstables.list_all(self._directory)
        deleted = (busy | commit_logs.find_deleted(self._directory, faulty - present)) & faulty
        segments = commit_logs.list_segments(self._directory)
        # The proof of a deletion may have been in a segment that is gone.
        has_log_changed = segments.keys() != old.segments.keys()
        return faulty - present if segments and has_log_changed else deleted


def _sstable_of(file: str) -> str:
    """Return `nb-1-big` for `nb-1-big-Data.db`, with its folders."""
    return file.rpartition("-")[0]


def _is_suspect(name: str, suspects: list[str]) -> bool:
    """Tell whether an earlier check has found this file faulty, or a file of this SSTable."""
    return any(name in suspect for suspect in suspects)


def _list_expected(old: _Listing, present: set[str], busy: set[str], suspects: list[str]) -> dict[str, _Parts]:
    """Return the listed and the present SSTables, with their listed parts. A busy one counts only if it is suspect."""
    return {
        sstable: old.parts.get(sstable, {})
        for sstable in {*present, *old.parts}
        if sstable not in busy or _is_suspect(sstable, suspects)
    }


def _select_changes(listed: dict[str, _Parts], present: set[str]) -> dict[str, _Parts]:
    """Return the SSTables that are new, and so have no listed parts, and those that have gone."""
    return {sstable: parts for sstable, parts in listed.items() if not parts or sstable not in present}


def _drop_deleted(faults: list[str], deleted: set[str], suspects: list[str]) -> list[str]:
    """Return the faulty files without those of deleted SSTables. A deletion does not excuse an earlier finding."""
    return [file for file in faults if _sstable_of(file) not in deleted or _is_suspect(file, suspects)]


def _has_newer_segment(old: _Listing, segments: dict[str, bool]) -> bool:
    return bool(segments.keys() - old.segments.keys())


def _list_lost_segments(old: _Listing, present: set[str], segments: dict[str, bool]) -> list[str]:
    """Return the segments that had writes, and are now missing or empty.

    A flush deletes segments, but never all. So none counts as lost if some are left, and the node may have flushed.
    """
    has_new_sstable = bool(present - old.parts.keys())
    may_have_flushed = not old.is_settled or _has_newer_segment(old, segments) or has_new_sstable
    if segments and may_have_flushed:
        return []
    return [segment for segment, had_writes in old.segments.items() if had_writes and not segments.get(segment)]
