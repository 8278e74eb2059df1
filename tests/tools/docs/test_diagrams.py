"""Mermaid's own parser reads every diagram of the documents. `make test` installs it where npm is there."""

from __future__ import annotations

import json
import re
import subprocess
from pathlib import Path
from typing import TYPE_CHECKING, NamedTuple

import pytest

from tests.support.programs import require

if TYPE_CHECKING:
    from collections.abc import Iterator

ROOT = Path(__file__).parents[3]
MERMAID = ROOT / "tests" / "support" / "mermaid"
DOCUMENTS = [ROOT / "README.md", *(ROOT / "docs").rglob("*.md"), *(ROOT / "migrations").rglob("*.md")]
BLOCK = re.compile(r"^ *(```+|~~~+) *mermaid\b.*?\n(.*?)^ *\1", re.DOTALL | re.MULTILINE)


class Diagram(NamedTuple):
    place: str
    text: str


def find_diagrams() -> Iterator[Diagram]:
    for document in sorted(DOCUMENTS):
        if "node_modules" not in document.parts:
            page = document.read_text(encoding="utf-8")
            for block in BLOCK.finditer(page):
                line = page.count("\n", 0, block.start(2)) + 1
                yield Diagram(f"{document.relative_to(ROOT)}:{line}", block[2])


DIAGRAMS = list(find_diagrams())


def find_errors(diagrams: list[str]) -> list[str | None]:
    """Return what Mermaid says against each diagram."""
    require("npm")
    if not (MERMAID / "node_modules" / "@mermaid-js").is_dir():
        pytest.skip(f"needs Mermaid: cd {MERMAID.relative_to(ROOT)} && npm ci --ignore-scripts")
    run = subprocess.run(
        ["node", "parse.cjs"], cwd=MERMAID, input=json.dumps(diagrams), capture_output=True, text=True, check=False
    )
    assert run.returncode == 0, run.stderr[-2000:]
    errors: list[str | None] = json.loads(run.stdout)
    return errors


@pytest.fixture(scope="module")
def errors() -> dict[str, str | None]:
    return dict(zip((one.place for one in DIAGRAMS), find_errors([one.text for one in DIAGRAMS]), strict=True))


@pytest.mark.parametrize("place", [one.place for one in DIAGRAMS])
def test_mermaid_reads_every_diagram(place: str, errors: dict[str, str | None]) -> None:
    assert errors[place] is None


def test_mermaid_refuses_a_diagram_that_it_would_not_draw() -> None:
    message = "sequenceDiagram\n  A->>B: one{} two"
    assert [error is None for error in find_errors([message.format(","), message.format(";")])] == [True, False]
