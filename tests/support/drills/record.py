"""The record of the drills, `tests/drills/passed.md`: one line for each drill, with its last whole pass."""

import fcntl
from contextlib import contextmanager
from dataclasses import astuple, dataclass, fields
from pathlib import Path

from tests.support.drills import subjects

RECORD = Path("tests/drills/passed.md")
HEAD = """\
# The last pass of each drill

The drills write this table ([how](../../docs/contributing.md#run-the-drills)).
`make drills-due` compares it with the present code.
The load is Linux's average over one minute, before the drill and at its highest.

"""
NEVER = "not recorded"


@dataclass
class Line:
    drill: str
    passed_on: str = NEVER
    digest: str = ""
    duration: str = ""
    disk: str = ""
    load: str = ""
    processor: str = ""
    failed_on: str = ""
    """When the drill failed after this pass, on the same code."""

    def is_due(self):
        if self.passed_on == NEVER or self.failed_on:
            return True
        return self.digest != subjects.compute_digest(self.drill)


def read():
    """Return the line of each drill, by its name."""
    return _parse(RECORD.read_text(encoding="utf-8") if RECORD.exists() else "")


@contextmanager
def editing():
    """Yield the lines as `read` returns them, and write them back. Drills that end at the same time take turns."""
    with RECORD.open("a+", encoding="utf-8") as file:
        fcntl.flock(file, fcntl.LOCK_EX)
        file.seek(0)
        lines = _parse(file.read())
        yield lines
        file.truncate(0)
        file.write(_format(lines.values()))


def _parse(text):
    lines = {drill: Line(drill) for drill in subjects.list_drills()}
    for row in text.splitlines():
        cells = [cell.strip() for cell in row.split("|")[1:-1]]
        if cells and cells[0] in lines:
            lines[cells[0]] = Line(*cells)
    return lines


def _format(lines):
    titles = [field.name.replace("_", " ") for field in fields(Line)]
    rows = [titles, ["---"] * len(titles), *map(astuple, lines)]
    return HEAD + "".join(f"| {' | '.join(row)} |\n" for row in rows)
