"""Removes files that keep a killed node from starting again.

After a compaction, Cassandra 4.1 commits a transaction log, then deletes the files of the old SSTables one by one, and
the log last. Killed in between, it finds old files that no longer match the log, assumes that somebody restored them
from a backup, and refuses to start ("Unexpected files detected for sstable").

The log has absolute paths. In a folder that was moved or copied, Cassandra would clean up the former location instead.
"""

from __future__ import annotations

import re
from pathlib import Path

RECORD = re.compile(r"^(ADD|REMOVE):\[(.+)/(\w+-\w+-\w+-),\d+,\d+\]", re.MULTILINE)


def finish_compactions(data: Path) -> list[Path]:
    """Delete what is left of SSTables that a committed compaction was deleting, and return the deleted files.

    Only for a node that is not running. Cassandra deletes an SSTable's data file first, so an SSTable that still has
    one is left to Cassandra's own check. The transactions of a moved folder are finished or undone here.
    """
    deleted: list[Path] = []
    for log in data.rglob("*_txn_*.log"):
        text = log.read_text(encoding="utf-8", errors="replace")
        is_committed, records = text.rstrip().rpartition("\n")[2].startswith("COMMIT:["), RECORD.findall(text)
        added, removed = ([name for kind, _, name in records if kind == wanted] for wanted in ("ADD", "REMOVE"))
        half_deleted = [name for name in removed if not (log.parent / f"{name}Data.db").exists()]
        is_moved = any(Path(folder) != log.parent.resolve() for _, folder, _ in records)
        obsolete = half_deleted if is_committed else []
        if is_moved and (is_committed or not half_deleted):
            obsolete = [*(removed if is_committed else added), log.name]
        deleted += (file for name in obsolete for file in log.parent.glob(f"{name}*"))
    for file in deleted:
        file.unlink(missing_ok=True)
    return deleted
