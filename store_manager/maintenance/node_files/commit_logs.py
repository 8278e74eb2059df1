"""Reads a node's commit log, to tell a write that a power cut has torn from damage to acknowledged writes.

Cassandra errs both ways: it silently skips any damaged entry of the last segment, but refuses some torn writes.

A segment is a header, then sections, then zeros. A section is a marker with the offset of the next one, then entries.
Cassandra syncs a section before it acknowledges the entries, and before it writes the next marker. So a power cut can
tear only the last section.
"""

from __future__ import annotations

import os
import re
import struct
from contextlib import suppress
from typing import TYPE_CHECKING
from zlib import crc32

if TYPE_CHECKING:
    from pathlib import Path

HEADER_BYTES = 20
SEGMENT_MIB = 16

_PAIR = struct.Struct(">II")
"""A marker, and also the start of an entry: a number and a checksum."""

_NAME = re.compile(r"CommitLog-\d+-\d+\.log")
_POSSIBLE_MARKER = re.compile(rb"[\0\1](?=...(?!\0{4}))", re.DOTALL)


def list_segments(directory: Path) -> dict[str, bool]:
    """Return each segment of a node by its path in the node's folder, and whether it has writes."""
    found = {}
    for path in (directory / "commitlog").glob("*"):
        if _NAME.fullmatch(path.name):
            with suppress(FileNotFoundError), path.open("rb") as file:
                found[f"commitlog/{path.name}"] = any(file.read(HEADER_BYTES + _PAIR.size)[HEADER_BYTES:])
    return found


def mend(directory: Path) -> list[str]:
    """Mend what a power cut has left in the segments of a stopped node, and return those that are damaged."""
    segments = list_segments(directory)
    closed = {_parse(name)[1] - 1 for name, has_writes in segments.items() if has_writes}
    return [name for name in segments if not _mend_segment(directory / name, is_closed=_parse(name)[1] in closed)]


def _parse(name: str) -> list[int]:
    """Return a segment's version and its number."""
    return [int(digits) for digits in re.findall(r"\d+", name)]


def _mend_segment(path: Path, *, is_closed: bool) -> bool:
    content, (version, number) = path.read_bytes(), _parse(path.name)
    halves = _PAIR.pack(number % 2**32, number >> 32)
    start, seed = HEADER_BYTES, crc32(halves)
    while (end := _read_marker(content, start, seed)) and _has_sound_entries(content[start + _PAIR.size : end]):
        start = end
    if is_closed and any(content[start : start + _PAIR.size]):
        return False
    is_truncated = start > HEADER_BYTES and len(content) < min(start + _PAIR.size, SEGMENT_MIB * 2**20)
    later = _POSSIBLE_MARKER.finditer(content, start + 1, len(content.rstrip(b"\0")))
    if is_truncated or end > len(content) or any(_read_marker(content, found.start(), seed) for found in later):
        return False
    # A spare segment may have lost its header. It must stay, because Cassandra numbers new segments after it.
    header = struct.pack(">IQH2sI", version, number, 2, b"{}", crc32(version.to_bytes(4) + halves + b"\0\0\0\2{}"))
    with path.open("r+b") as file:
        file.write(header)
        file.seek(start)
        file.write(bytes(_PAIR.size))  # ends the segment before a torn section
        file.flush()
        os.fsync(file)
    return True


def _read_marker(content: bytes, start: int, seed: int) -> int:
    """Return the end of the section that starts here, or 0 if none does."""
    end, checksum = _PAIR.unpack_from(content, start) if start + _PAIR.size <= len(content) else (0, 0)
    return end if start < end <= SEGMENT_MIB * 2**20 and checksum == crc32(start.to_bytes(4), seed) else 0


def _has_sound_entries(section: bytes) -> bool:
    start = 0
    while start + _PAIR.size <= len(section):
        size, checksum = _PAIR.unpack_from(section, start)
        end = start + _PAIR.size + size
        expected = crc32(section[start + _PAIR.size : end], checksum).to_bytes(4)
        if checksum != crc32(size.to_bytes(4)) or section[end : end + 4] != expected:
            return False
        start = end + 4
    return True


def find_deleted(directory: Path, sstables: set[str]) -> set[str]:
    """Return those of these SSTables that Cassandra has deleted itself, as far as the commit log still tells.

    Before it deletes one, it deletes that one's row of `system.sstable_activity_v2`, which is a synced write.
    """
    deleted: set[str] = set()
    for name in sorted(list_segments(directory), reverse=True):
        if left := sstables - deleted:
            with suppress(FileNotFoundError):
                content = (directory / name).read_bytes()
                deleted |= {sstable for sstable in left if _encode_deletion(sstable) in content}
    return deleted


def _encode_deletion(sstable: str) -> bytes:
    """Return the key of the row for `data/KEYSPACE/TABLE-ID/nb-NUMBER-big`, then the flags of a deleted partition."""
    _, keyspace, table, name = sstable.encode().split(b"/")
    key = (keyspace, table.split(b"-")[0], name.split(b"-")[1])
    return b"".join(len(part).to_bytes(2) + part + b"\0" for part in key) + b"\x14"
