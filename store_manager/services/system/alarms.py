"""The faults of a shop's machine that need its owner. Home and `/health` show them, and `run` mails each one once.

The code that finds a fault calls `begin`, and calls `end` once the cause is gone. Each alarm has one text in
`web/texts/areas/alarms.*.json`, which says what is wrong and the one thing to do.

An open alarm is a file that has the alarm's code as its name. So all processes of the machine share it, it needs no
database, and a full disk loses only its detail. Only a managed installation has these files.
"""

from __future__ import annotations

import json
import os
from dataclasses import dataclass
from functools import cache
from pathlib import Path
from typing import TYPE_CHECKING

import structlog

if TYPE_CHECKING:
    from store_manager.settings import Settings

OUTAGES = (
    *("DATA_DAMAGED", "DISK_FULL", "TOO_LITTLE_MEMORY", "PORT_TAKEN", "DATABASE_STOPPED"),
    *("MACHINE_ALONE", "MACHINE_STOPPED"),
)
"""The alarms that say why the database does not run. No key can be checked then, so every caller learns their code."""

_UNWRITTEN = "LAB_ALARM_"
"""A failing disk may turn read-only. An outage is then kept in a variable with this prefix, which children inherit."""

log = structlog.get_logger(__name__)


@dataclass(frozen=True)
class Alarm:
    """A fault. `detail` is for a technician, in English."""

    code: str
    detail: str = ""

    @property
    def message(self) -> str:
        """What is wrong and what to do, in English."""
        return read_texts("en")[self.code]


@cache
def read_texts(language: str) -> dict[str, str]:
    """Return the text of each alarm, the most urgent first. The names in lowercase belong to the mail."""
    path = Path(__file__).parents[2] / "web" / "texts" / "areas" / f"alarms.{language}.json"
    return dict(json.loads(path.read_text(encoding="utf-8")))


def list_codes() -> list[str]:
    """Return the codes of all alarms."""
    return [name for name in read_texts("en") if name.isupper()]


def begin(settings: Settings, code: str, detail: str = "") -> None:
    """Open an alarm, or renew the detail of an open one."""
    message = Alarm(code).message
    if settings.store_address:
        if read_note(code) is None:
            log.error("alarm", code=code, message=message, detail=detail)
        write_note(code, detail)
        if code in OUTAGES and read_note(code) is None:
            os.environ[_UNWRITTEN + code] = detail.replace("\0", "")


def end(settings: Settings, *codes: str) -> None:
    """End those of these alarms that are open."""
    for code in codes if settings.store_address else ():
        os.environ.pop(_UNWRITTEN + code, None)
        write_note(code, None)


def list_open(settings: Settings) -> list[Alarm]:
    """Return the open alarms, the most urgent first."""
    codes = list_codes() if settings.store_address else ()
    return [Alarm(code, detail) for code in codes if (detail := read_note(code)) is not None]


def find_outage(settings: Settings) -> Alarm | None:
    """Return why the database does not run, if that is known."""
    return next((alarm for alarm in list_open(settings) if alarm.code in OUTAGES), None)


def path_of(name: str) -> Path:
    """Return the file of an alarm, or of another note that the machine keeps about its checks."""
    return Path(os.environ.get("LAB_HOME") or ".lab") / "alarms" / name


def read_note(name: str) -> str | None:
    """Return the text of a note, or None if it can't be read."""
    try:
        return path_of(name).read_text(encoding="utf-8", errors="replace")
    except OSError:
        return os.environ.get(_UNWRITTEN + name)


def write_note(name: str, text: str | None) -> None:
    """Write a note, or delete it for None. A failure is only logged, because a failing disk must not stop its alarm."""
    if read_note(name) == text:
        return
    path = path_of(name)
    try:
        if text is None:
            path.unlink(missing_ok=True)
        else:
            path.parent.mkdir(mode=0o700, parents=True, exist_ok=True)
            path.write_text(text, encoding="utf-8", errors="replace")
    except OSError as error:
        log.warning("alarm_note_not_written", path=str(path), reason=error.strerror)
