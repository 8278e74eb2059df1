"""Writes lines for systemd's journal, which takes a line's priority from a prefix such as `<4>`.

The shop's unit asks for this with LOG_STYLE=journal. Without that variable, standard error stays as it is.
"""

from __future__ import annotations

import io
import os
import sys
import threading
import traceback
from contextlib import suppress
from enum import IntEnum
from typing import Any

VARIABLE, STYLE = "LOG_STYLE", "journal"

CONTINUATION = "  | "
"""It begins each further line of an entry, so that no text can pass for an entry of its own."""

MAX_LINE_CHARACTERS = 2000
"""The journal cuts a line at 48 KB, and would read a priority from the rest."""

_STDERR = 2
_TRACEBACK = "Traceback (most recent call last):"


class Priority(IntEnum):
    """The priorities of syslog, under the names of the log's levels."""

    CRITICAL = 2
    ERROR = 3
    WARNING = 4
    INFO = 6
    DEBUG = 7


def is_wanted() -> bool:
    """Tell whether standard error goes to the journal, in this form."""
    return os.environ.get(VARIABLE) == STYLE


def escape(text: str) -> str:
    """Return a text as one line, in which control characters are spelled out."""
    if text.isprintable():
        return text
    return "".join(one if one.isprintable() or one in "\u00a0\u202f" else ascii(one)[1:-1] for one in text)


def write(text: str, priority: Priority, *, continues: bool = False) -> None:
    """Write one entry, or with `continues` the rest of one. Each of its lines gets the priority."""
    lines = [escape(line.expandtabs(4)) for line in text.split("\n") if line.strip()]
    size = MAX_LINE_CHARACTERS
    parts = [line[start : start + size] for line in lines for start in range(0, len(line), size)]
    marked = [CONTINUATION + part if index or continues else part for index, part in enumerate(parts)]
    rest = "".join(f"<{priority:d}>{part}\n" for part in marked).encode()
    with suppress(OSError):  # a journal that is gone must not stop a sale
        while rest:
            rest = rest[os.write(_STDERR, rest) :]


def say(text: str, priority: Priority = Priority.WARNING) -> None:
    """Print a text on standard error. In the journal, it has this priority."""
    if is_wanted():
        write(text, priority)
    else:
        sys.stderr.write(f"{text}\n")
        sys.stderr.flush()


class Trouble:
    """A failure that repeats at each attempt. In the journal, only the first one is a warning."""

    def __init__(self) -> None:
        self._has_begun = False

    def begin(self, text: str) -> None:
        """Print a failure, also if the trouble has begun already."""
        say(text, Priority.INFO if self._has_begun else Priority.WARNING)
        self._has_begun = True

    def end(self, text: str) -> None:
        """Tell the journal of a success, if the last attempt has failed."""
        if self._has_begun and is_wanted():
            write(text, Priority.INFO)
        self._has_begun = False


def take_over_stderr() -> None:
    """Give a priority to all that this process prints on standard error, if the journal is wanted."""
    if is_wanted() and not isinstance(sys.stderr, _Stream):
        sys.stderr = _Stream()
        sys.excepthook = _write_crash
        threading.excepthook = _write_crash_of_thread


def _write_crash(_kind: object, error: BaseException, _traceback: object) -> None:
    write(f"The store has met an unexpected error.\n{''.join(traceback.format_exception(error))}", Priority.ERROR)


def _write_crash_of_thread(crash: Any) -> None:
    # While a process ends, the database's driver may still try to schedule a task.
    is_late_task = str(crash.exc_value).startswith("cannot schedule new futures after")
    if not (is_late_task or isinstance(crash.exc_value, SystemExit)):
        _write_crash(crash.exc_type, crash.exc_value, crash.exc_traceback)


class _Unfinished(threading.local):
    """What a thread has begun to print."""

    text = ""
    is_traceback = False


class _Stream(io.TextIOBase):
    """Makes an entry of each printed text. One that begins with `Warning:` or `Error:` has that priority."""

    encoding, errors = "utf-8", "backslashreplace"

    def __init__(self) -> None:
        self._unfinished = _Unfinished()

    def fileno(self) -> int:
        return _STDERR

    def writable(self) -> bool:
        return True

    def write(self, text: str) -> int:
        self._unfinished.text += text
        if text.endswith("\n"):
            entry = self._unfinished.text
            self._unfinished.text = ""
            self._write_entry(entry)
        return len(text)

    def _write_entry(self, text: str) -> None:
        if self._unfinished.is_traceback:  # `multiprocessing` prints one frame at a time, and then the error
            self._unfinished.is_traceback = text.startswith(" ")
            write(text, Priority.ERROR, continues=True)
        elif text.startswith((_TRACEBACK, "Error:")):
            self._unfinished.is_traceback = text.strip() == _TRACEBACK
            write(text, Priority.ERROR)
        else:
            write(text, Priority.WARNING if text.startswith("Warning:") else Priority.INFO)
