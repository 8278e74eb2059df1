"""Lists a node's SSTables, the sets of files that hold its tables, and reads the checksums that they have."""

from __future__ import annotations

import os
import re
from contextlib import suppress
from itertools import pairwise
from typing import TYPE_CHECKING
from zlib import crc32

if TYPE_CHECKING:
    from pathlib import Path

DATA, INDEX, STATISTICS = "Data.db", "Index.db", "Statistics.db"
REBUILT = ("Filter.db", "Summary.db", "TOC.txt")
"""Cassandra reads these parts only at its start, and makes them again if they are missing."""

_NAME = re.compile(r"\b[a-z]{2}-\d+-big")


def list_all(directory: Path) -> tuple[set[str], set[str]]:
    """Return the finished SSTables, and those being written or deleted, as `data/KEYSPACE/TABLE-ID/nb-NUMBER-big`."""
    finished: set[str] = set()
    busy: set[str] = set()
    for table in directory.glob("data/*/*-*/"):
        names, logs = _read_folder(table)
        prefix = f"data/{table.parent.name}/{table.name}/"
        busy.update(prefix + name for name in _NAME.findall(logs))
        finished.update(
            prefix + one[0] for name in names if name.endswith((DATA, INDEX)) and (one := _NAME.match(name))
        )
    return finished - busy, busy


def _read_folder(table: Path) -> tuple[list[str], str]:
    """Return the names in a table's folder, and the text of its transaction logs at that same moment."""
    while table.is_dir():
        with suppress(FileNotFoundError):
            names = os.listdir(table)  # noqa: PTH208 - several times faster, and this runs every few seconds
            logs = "".join((table / name).read_text("latin-1") for name in names if "_txn_" in name)
            if names == os.listdir(table):  # noqa: PTH208
                return names, logs
    return [], ""


def list_parts(directory: Path, sstable: str) -> tuple[str, ...]:
    """Return the parts of an SSTable that a node reads."""
    chunks = "CRC.db" if (directory / f"{sstable}-CRC.db").exists() else "CompressionInfo.db"
    return DATA, INDEX, STATISTICS, chunks, *REBUILT


def read_digest(directory: Path, sstable: str) -> int | None:
    """Return the CRC-32 that Cassandra has recorded for an SSTable's data, if it can be read."""
    with suppress(OSError, ValueError):
        return int((directory / f"{sstable}-Digest.crc32").read_bytes())
    return None


def are_statistics_sound(content: bytes) -> bool:
    """Check a Statistics.db by its own checksums. It has a count, the offsets of its four blocks, and the blocks."""
    starts = [int.from_bytes(content[at : at + 4]) for at in (12, 20, 28, 36)]
    blocks = [content[:8], content[:4] + content[8:44], *(content[a:b] for a, b in pairwise([*starts, len(content)]))]
    return all(block[:-4] and crc32(block[:-4]).to_bytes(4) == block[-4:] for block in blocks)
