"""The faults of a shop's machine that need its owner. Home and `/health` show them, and `run` mails each one once.

The code that finds a fault calls `begin`, and calls `end` once the cause is gone. Each alarm has one text in
`web/texts/areas/alarms.*.json`, which says what is wrong and the one thing to do.

An open alarm is a file that has the alarm's code as its name. So all processes of the machine share it, it needs no
database, and a full disk loses only its detail. Only a managed installation has these files.
"""

from __future__ import annotations

import json
from dataclasses import dataclass
from functools import cache
from pathlib import Path
from typing import TYPE_CHECKING

import structlog

from store_manager import machine_files
from store_manager.utils import journald

if TYPE_CHECKING:
    from store_manager.settings import Settings

OUTAGES = (
    *("DATA_DAMAGED", "DISK_FULL", "TOO_LITTLE_MEMORY", "PORT_TAKEN", "DATABASE_STOPPED"),
    *("MACHINE_ALONE", "MACHINE_STOPPED"),
)
"""The alarms that say why the database does not run. No key can be checked then, so every caller learns their code."""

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
    if not settings.store_address:
        return
    if not is_open(code):
        log.error("alarm", code=code, message=message, detail=detail)
    note = machine_files.ALARM.named(code)
    note.write_or_log(detail)
    if code in OUTAGES and not is_open(code):  # the disk has not taken it
        note.put_into_environment(detail)


def end(settings: Settings, *codes: str) -> None:
    """End those of these alarms that are open."""
    if not settings.store_address:
        return
    for code in codes:
        if journald.is_wanted() and is_open(code):
            journald.say(f"The alarm {code} has ended.", journald.Priority.INFO)
        machine_files.ALARM.named(code).take_from_environment()
        discard(code)


def discard(code: str) -> None:
    """Delete the file of an alarm, even if the settings are not those of a managed installation."""
    machine_files.ALARM.named(code).delete()


def is_open(code: str) -> bool:
    """Tell whether an alarm is open on this machine."""
    return _find_detail(code) is not None


def list_open(settings: Settings) -> list[Alarm]:
    """Return the open alarms, the most urgent first."""
    codes = list_codes() if settings.store_address else ()
    return [Alarm(code, detail) for code in codes if (detail := _find_detail(code)) is not None]


def find_outage(settings: Settings) -> Alarm | None:
    """Return why the database does not run, if that is known."""
    return next((alarm for alarm in list_open(settings) if alarm.code in OUTAGES), None)


def _find_detail(code: str) -> str | None:
    return machine_files.ALARM.named(code).find()
