"""The generations of a shop: each `setup --restore` and each `machines resume` begins one (ADR 054).

Those commands may have no database, so they `begin` it in a note. The store `record`s it before its next backup.

`restore` and `run --restore` continue the generation of their backup. A generation's *fork* is its parent's last backup
at the time of the restore, even if the owner has restored an earlier one. The parent's later backups are *beside* the
new generation, and so are those of generations that are not its ancestors.

The id is part of each dated backup's name. A mark in the storage, `KEYSPACE.generation-ID`, lists the forks, so
choosing a backup needs no secret key. The first generation has no id and no mark. A store deletes only its own backups,
and its ancestors' up to their forks.
"""

from __future__ import annotations

import re
import secrets
from contextlib import suppress
from dataclasses import dataclass
from datetime import datetime, timedelta
from pathlib import Path
from typing import TYPE_CHECKING

from store_manager import clocks, machine_files
from store_manager.dao import metadata as metadata_rows
from store_manager.maintenance.backups import dated_backups
from store_manager.maintenance.backups.dated_backups import generation_of, position_of
from store_manager.maintenance.backups.errors import StorageFailed
from store_manager.services.system import backup_records

if TYPE_CHECKING:
    from collections.abc import Iterable

ENTRY = "generation"
"""The name of the metadata entry."""


@dataclass(frozen=True)
class Generation:
    """A generation. The first has no id. `forks` names the last backup of each ancestor that belongs to its past."""

    id: str = ""
    forks: tuple[str, ...] = ()

    def __str__(self) -> str:
        return "".join(f"{line}\n" for line in (self.id, *self.forks))

    @classmethod
    def parse(cls, text: str) -> Generation:
        """Read what `str` wrote. A damaged line is left out, so the backups of that ancestor count as beside."""
        first, *forks = text.split() or [""]
        is_sound = re.fullmatch(dated_backups.GENERATION, first)
        return cls(first, tuple(filter(dated_backups.keyspace_of, forks))) if is_sound else cls()

    def includes(self, name: str) -> bool:
        """Tell whether a backup is this generation's own, or an ancestor's from before the fork."""
        return generation_of(name) == self.id or any(
            generation_of(name) == generation_of(fork) and position_of(name) <= position_of(fork) for fork in self.forks
        )

    def select_own(self, names: Iterable[str]) -> list[str]:
        """Return these files without the backups of other generations."""
        return [name for name in names if generation_of(name) == self.id]

    def find_newer(self, names: Iterable[str], keyspace: str) -> str:
        """Return the id of the newest generation with a mark or a backup among these files, if it is a newer one."""
        pattern = re.compile(rf"{keyspace}(?:-[\w-]+)?\.generation-({dated_backups.GENERATION})", re.ASCII)
        return max((found[1] for found in map(pattern.match, names) if found and found[1] > self.id), default="")

    def name_mark(self, keyspace: str) -> str:
        """Return the name of its mark in a storage."""
        return f"{keyspace}.generation-{self.id}"


def begin(keyspace: str, names: list[str], after: Iterable[str] = ()) -> None:
    """Begin a generation above those among a storage's files, and `after` these times. Raises `StorageFailed`."""
    newest = Generation().find_newer(names, keyspace)
    generation_id = _choose_id(newest, machine_files.RESTORED_AT.find() or "", *after)
    backups = dated_backups.select_all([*names, *find_unrecorded().forks], keyspace)
    last = {generation_of(name): name for name in reversed(backups)}
    _write_note(machine_files.NEW_GENERATION, str(Generation(generation_id, tuple(last.values()))))
    announce(generation_id)


def _choose_id(*earlier: str) -> str:
    """Return the present time, or a later one. It is random then, because another restore may know the same times."""
    moment = clocks.now()
    for text in earlier:
        with suppress(ValueError, OverflowError):
            if (known := datetime.fromisoformat(text)) >= moment:
                moment = known + timedelta(microseconds=1 + secrets.randbelow(1_000_000))
    return f"{moment:%Y%m%dT%H%M%S.%f}"


def announce(began_at: str) -> None:
    """Let this machine announce the time of a generation, unless it has a later one. Raises `StorageFailed`."""
    if (text := datetime.fromisoformat(began_at).isoformat()) > (machine_files.RESTORED_AT.find() or ""):
        _write_note(machine_files.RESTORED_AT, text)


def find_unrecorded() -> Generation:
    """Return the generation that has begun on this machine and is not recorded yet, or else the first."""
    return Generation.parse(machine_files.NEW_GENERATION.find() or "")


def read() -> Generation:
    """Return the store's recorded generation."""
    return Generation.parse(metadata_rows.find(ENTRY) or "")


def record(keyspace: str) -> Generation:
    """Record the generation that has begun on this machine, if any, and return the store's. It may be repeated."""
    begun, present = find_unrecorded(), read()
    if not begun.id:
        return present
    if begun.id != present.id:
        # The store knows its last backup even if the storage could not be read.
        last_file = Path(backup_records.find_file_and_failure()[0] or "").name
        by_time = dated_backups.name_of(keyspace, backup_records.find_time() or clocks.now(), (), present.id)
        fork = dated_backups.select_all(present.select_own([*begun.forks, last_file, by_time]), keyspace)[0]
        present = Generation(begun.id if begun.id > present.id else _choose_id(present.id), (*present.forks, fork))
        metadata_rows.record(ENTRY, str(present))
    announce(present.id)
    machine_files.NEW_GENERATION.delete()
    return present


def _write_note(note: machine_files.Note[str], text: str) -> None:
    try:
        note.write(text)
    except OSError as error:
        raise StorageFailed(f"{note.path} can't be written: {error.strerror}") from error
