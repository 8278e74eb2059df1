"""The manual's pictures: a scene of `make screenshots` makes each, and a page in its language shows it."""

from __future__ import annotations

import re
from pathlib import Path
from typing import NamedTuple

from docs.screenshots.scenes import LANGUAGES, SCENES

ROOT = Path(__file__).parents[3]
DOCS = ROOT / "docs"
IMAGES = DOCS / "images"
PAGES = [*ROOT.glob("*.md"), *(path for path in DOCS.rglob("*.md") if "node_modules" not in path.parts)]
PICTURE = re.compile(r"!\[([^\]]*)\]\(([^)\s:]+\.png)\)")
"""A chart of measurements is an SVG file, and no screenshot."""
MAX_PICTURE_BYTES = 100_000
MIN_DESCRIPTION_WORDS = 5


class Shown(NamedTuple):
    page: Path
    description: str
    file: Path


SHOWN = [
    Shown(page.relative_to(ROOT), description, (page.parent / target).resolve())
    for page in PAGES
    for description, target in PICTURE.findall(page.read_text(encoding="utf-8"))
]
MADE = {(IMAGES / f"{name}.{language}.png").resolve() for name in SCENES for language in LANGUAGES}


def language_of(page: Path) -> str:
    is_french = "fr" in page.parts or page.name.endswith(".fr.md")
    return "fr" if is_french else "en"


def test_the_pages_show_all_pictures_of_the_scenes_and_no_other() -> None:
    assert {shown.file for shown in SHOWN} == MADE


def test_the_folder_has_all_pictures_of_the_scenes_and_no_other() -> None:
    assert {file.resolve() for file in IMAGES.iterdir()} == MADE


def test_a_picture_has_the_language_of_its_page() -> None:
    assert [shown for shown in SHOWN if not shown.file.name.endswith(f".{language_of(shown.page)}.png")] == []


def test_a_picture_is_described_for_readers_who_cannot_see_it() -> None:
    assert [shown for shown in SHOWN if len(shown.description.split()) < MIN_DESCRIPTION_WORDS] == []


def test_a_picture_is_small_enough_to_be_renewed_often() -> None:
    assert [file.name for file in IMAGES.iterdir() if file.stat().st_size > MAX_PICTURE_BYTES] == []
