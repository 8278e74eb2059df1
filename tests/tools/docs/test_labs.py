"""The labs' pages: both languages say the same, and what a page says is really looked for."""

from __future__ import annotations

import re
import runpy
import socket
import subprocess
from itertools import pairwise
from pathlib import Path

import pytest
from cassandra.metadata import Murmur3Token

from store_manager.services.requests.idempotency_keys import derive_id
from tests.support.documents import find_unsaid, read_blocks

LABS = Path(__file__).parents[3] / "docs" / "labs"
ENGLISH, FRENCH = (sorted((LABS / language).glob("[1-9]*.md")) for language in ("en", "fr"))
SHOW = re.compile(r'\bshow (?:--via \d )?"')


def test_there_are_eight_labs_in_each_language() -> None:
    numbers = [f"{number}" for number in range(1, 9)]
    assert [page.name.partition("-")[0] for page in ENGLISH] == numbers
    assert [page.name.partition("-")[0] for page in FRENCH] == numbers


@pytest.mark.parametrize("pair", list(zip(ENGLISH, FRENCH, strict=True)), ids=[page.stem for page in ENGLISH])
def test_both_languages_run_the_same_and_see_the_same(pair: tuple[Path, Path]) -> None:
    english, french = (read_blocks(page) for page in pair)
    assert english
    assert english == french


@pytest.mark.parametrize(
    "page", [*ENGLISH, *FRENCH], ids=[f"{page.parent.name}-{page.stem}" for page in ENGLISH + FRENCH]
)
def test_each_lab_predicts_observes_and_explains(page: Path) -> None:
    headings = [line for line in page.read_text(encoding="utf-8").splitlines() if line.startswith("## ")]
    first, last = ("## Predict", "## Explain") if page.parent.name == "en" else ("## Prédire", "## Expliquer")
    assert (headings[0], headings[-1]) == (first, last)
    assert any("bserve" in heading for heading in headings)


@pytest.mark.parametrize("page", ENGLISH, ids=[page.stem for page in ENGLISH])
def test_each_lab_shows_a_call_its_cql_and_the_nodes_that_answered(page: Path) -> None:
    shown = [(step, then) for step, then in pairwise(read_blocks(page)) if SHOW.search(step.text)]
    assert shown
    for step, then in shown:
        labels = re.findall(r"^(CQL|level|coordinator|answered|result) ", then.text, re.MULTILINE)
        assert labels == ["CQL", "level", "coordinator", "answered", "result"] * len(SHOW.findall(step.text))
        assert re.search(r"^answered +127\.0\.0\.\d", then.text, re.MULTILINE)


def test_the_tokens_of_lab_1_are_those_of_its_products() -> None:
    tables = "".join(block.text for block in read_blocks(ENGLISH[0]))
    tokens = dict(re.findall(r"^([a-z]+) +(-?\d+) ", tables, re.MULTILINE))
    assert len(tokens) == 6
    for name, token in tokens.items():
        assert Murmur3Token.from_key(derive_id("POST /products", f"lab-{name}").bytes).value == int(token)


def test_a_second_store_whose_port_is_taken_is_not_waited_for() -> None:
    script = (LABS / "prepare.sh").read_text(encoding="utf-8")
    function = script[script.index("start_other() {") : script.index("wait_until() {")]
    with socket.create_server(("127.0.0.1", 0)) as other:
        port = other.getsockname()[1]
        command = ["bash", "-uc", f"{function}\nother_port={port}\nstart_other true && sleep 60"]
        refused = subprocess.run(command, capture_output=True, text=True, timeout=30, check=False)
    assert (refused.returncode, refused.stderr.count("\n")) == (1, 1)
    assert refused.stderr.startswith(f"Port {port} is in use. Choose another one")


@pytest.mark.parametrize(
    ("said", "told", "unsaid"),
    [
        ("10\n20", "10\nand\n20\n", None),
        ("10\n20", "20\n10\n", "20"),
        ("… 503", "  8 503", None),
        ("… 503", "24 200", "… 503"),
        ("key 0x… is", "key 0x12 is", None),
        ("200", "2000", "200"),
    ],
)
def test_what_a_page_says_is_found_in_its_place(said: str, told: str, unsaid: str | None) -> None:
    assert find_unsaid(said, told) == unsaid


def test_a_student_who_types_cql_is_told_to_write_python() -> None:
    run = runpy.run_path(str(LABS / "show.py"))["run"]
    assert run("SELECT name FROM products").startswith("SyntaxError: write a call in Python, not CQL, such as Product")
    assert run("Prodcut.objects.all()") == "NameError: name 'Prodcut' is not defined"
