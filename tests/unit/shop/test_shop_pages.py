"""The pages for a shop's day: complete in both languages, made of their own files, and led to from `/`."""

from __future__ import annotations

import re
from pathlib import Path
from typing import Any

import pytest

import store_manager
from store_manager.http.html import read_texts

WEB = Path(store_manager.__file__).parent / "web"
GAP = re.compile(r"\{(\w+)\}")
PAGES = {"start": "/"}
NAMED_BY_DATA = ("field_", "reason_", "status_", "amount_", "partly_", "back_", "kind_", "sum_", "problem_", "paid_by_")
"""The beginnings of sentences whose names are put together from what the API answers."""


def scripts_of(page: str) -> str:
    return "".join(script.read_text("utf-8") for script in sorted((WEB / "static" / page).glob("*.js")))


@pytest.mark.parametrize("page", PAGES)
def test_a_page_loads_its_own_files_only_and_all_that_it_names_is_there(client: Any, page: str) -> None:
    answered = client.get(PAGES[page])
    links = re.findall(r'(?:src|href)="([^"]+)"', answered.text)
    imported = {
        f"/static/{(Path(page) / name).as_posix()}" for name in re.findall(r'from "(\.[^"]+)"', scripts_of(page))
    }

    for address in [one for one in links if not one.startswith(("?", "#"))] + sorted(imported):
        assert address.startswith("/")
        assert client.get(address, follow_redirects=True).status_code == 200, address
    assert "script-src 'self';" in answered.headers["Content-Security-Policy"]
    assert not re.search(r' (on\w+|style)="', answered.text)


@pytest.mark.parametrize("page", ["shop", *PAGES])
def test_both_languages_have_the_same_sentences_with_the_same_gaps(page: str) -> None:
    english, french = read_texts(page)["en"], read_texts(page)["fr"]

    assert list(english) == list(french)
    assert not set(english) & set(dir(dict)), "a template would get the method of this name"
    for name, sentence in english.items():
        assert set(GAP.findall(sentence)) == set(GAP.findall(french[name])), name
        assert not re.search(r"[^\s][:;!?»](\s|$)|«[^\s]|'", french[name]), name


@pytest.mark.parametrize("page", PAGES)
def test_every_sentence_is_used_and_every_sentence_that_is_used_is_there(page: str) -> None:
    template = "".join((WEB / "templates" / f"{name}.html").read_text("utf-8") for name in ("shop", page))
    code = scripts_of(page)
    texts = set(read_texts(page)["en"])
    named = set(re.findall(r'(?:texts\.(?!js")|say\(")(\w+)', template + code))

    assert named - texts == set()
    unused = texts - named - {name.replace("-", "_") for name in re.findall(r'"([\w-]+)"', code + template)}
    assert {name for name in unused if not name.startswith(NAMED_BY_DATA) and not name.endswith("_text")} == set()


def test_programs_and_people_find_swagger_from_the_start_page(client: Any) -> None:
    start = client.get("/")

    assert start.headers["Link"] == '</swagger.json>; rel="service-desc", </swagger>; rel="service-doc"'
    assert 'id="doc" href="/swagger"' in start.text
    assert 'id="swagger-ui"' in client.get("/swagger").text
