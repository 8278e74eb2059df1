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
from typing import TYPE_CHECKING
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
    """The SSTables of a node, and the segments of its commit log.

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
        self._directory, self._is_interrupted = directory, is_interrupted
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
        """Compare the files with the inventory, and return the next inventory."""
        old, segments = self._read(), commit_logs.list_segments(self._directory)
        present, busy = sstables.list_all(self._directory)
        suspects = ""
        with suppress(FileNotFoundError):
            suspects, max_bytes, only_changes = "\n".join(self._findings.read()), math.inf, False
        has_newer_log = bool(segments.keys() - old.segments.keys())
        listed = {
            name: old.parts.get(name, {}) for name in {*present, *old.parts} if name not in busy or name in suspects
        }
        if is_stopped and has_newer_log:  # another program may have started the node, which then uses names again
            for sstable in present & old.parts.keys():
                if sstables.read_digest(self._directory, sstable) not in (None, listed[sstable][DATA][1]):
                    listed[sstable] = {}
        chosen = {name: parts for name, parts in listed.items() if not (only_changes and parts and name in present)}
        faults = self._compare(chosen, max_bytes, unread, is_stopped=is_stopped)
        deleted = self._find_deleted({name.rpartition("-")[0] for name in faults}, old)
        faults = [name for name in faults if name.rpartition("-")[0] not in deleted or name in suspects]
        if is_stopped:
            may_have_flushed = not old.is_settled or has_newer_log or present - old.parts.keys()
            if not (segments and may_have_flushed):
                faults += [name for name, has_writes in old.segments.items() if has_writes and not segments.get(name)]
            faults = faults or commit_logs.mend(self._directory)
        if faults:
            with suppress(OSError):
                self._findings.write(faults)
            first = self._directory / min(faults)
            raise damage_error(f"{first} {'has changed' if first.exists() else 'is missing'}")
        is_settled = (present, segments) == (set(old.parts), old.segments)
        return _Listing({sstable: listed[sstable] for sstable in present - deleted}, segments, is_settled)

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
        return faulty - present if segments and segments.keys() != old.segments.keys() else deleted
