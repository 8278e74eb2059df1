"""Makes one outage one warning in systemd's journal, and its end one line, however many processes and jobs meet it.

The processes of a store agree by marks in LAB_HOME: the one that creates or deletes a mark writes the line. A node
that has ended is told by its supervisor, and every other outage by the `Watch` of a worker.
"""

from __future__ import annotations

from contextlib import suppress
from typing import TYPE_CHECKING

from store_manager import machine_files
from store_manager.utils import journald
from store_manager.utils.journald import Priority

if TYPE_CHECKING:
    from store_manager.machine_files import Mark

FAILED_LOOKS = 3
"""After this many failed looks in a row, the database is out. A supervisor has noticed a dead node by then."""


def forget() -> None:
    """Delete the marks of a store that has ended during an outage."""
    _delete(machine_files.DATABASE_OUTAGE)
    _delete(machine_files.NODE_OUTAGE)


def tell_of_node(text: str, *, is_down: bool) -> None:
    """Print what a supervisor says of a node. While that node is down, the workers add nothing."""
    journald.say(text, Priority.WARNING if is_down else Priority.INFO)
    if journald.is_wanted():
        change = _create if is_down else _delete
        change(machine_files.NODE_OUTAGE)


class Watch:
    """What a worker knows of the database, from its regular looks."""

    def __init__(self) -> None:
        self._failed_looks = 0
        self._held: str | None = None
        self._due: str | None = None

    def hold(self, warning: str) -> None:
        """Keep a warning about the database back. It is written only if the next two looks find no outage."""
        self._held = self._held or warning

    def is_told(self) -> bool:
        """Tell whether any process has warned of an outage, and none has told its end."""
        return machine_files.DATABASE_OUTAGE.path.exists()

    def note_failure(self) -> None:
        """Count a look that has failed, and warn if that begins an outage."""
        self._held = self._due = None
        self._failed_looks += 1
        is_news = self._failed_looks == FAILED_LOOKS and not machine_files.NODE_OUTAGE.path.exists()
        if is_news and _create(machine_files.DATABASE_OUTAGE):
            sentence = "The database does not respond, so the tills sell offline. `make status` says what to do."
            journald.write(sentence, Priority.WARNING)

    def note_success(self, *, was_told: bool) -> None:
        """Count a look that has succeeded. It ends only an outage that `was_told` before that look began."""
        if was_told and _delete(machine_files.DATABASE_OUTAGE):
            journald.write("The database responds again.", Priority.INFO)
        if self._due:
            journald.write(self._due, Priority.WARNING)
        self._due = None if self._failed_looks else self._held
        self._held = None
        self._failed_looks = 0


watch: Watch | None = None
"""The watch of this process, if it is a worker that writes to the journal."""


def _create(mark: Mark) -> bool:
    """Return False if another process was first. On a disk that takes no mark, each one counts as the first."""
    try:
        mark.path.parent.mkdir(parents=True, exist_ok=True)
        mark.path.touch(exist_ok=False)
    except OSError as error:
        return not isinstance(error, FileExistsError)
    return True


def _delete(mark: Mark) -> bool:
    """Return whether this process has deleted the mark."""
    with suppress(OSError):
        mark.path.unlink()
        return True
    return False
