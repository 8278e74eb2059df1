"""A text file is Unicode, or one question shows its words in each usual encoding."""

import io
import tracemalloc

import pytest
from hypothesis import given, settings
from hypothesis import strategies as some

from store_manager.errors import SpreadsheetUnreadable
from store_manager.services.spreadsheets import reading
from store_manager.services.spreadsheets.faults import Question
from store_manager.services.spreadsheets.formats import encodings
from store_manager.services.spreadsheets.options import Hints
from tests.support.spreadsheets import read, store_of, values_of

CATALOGUE = "SKU;Name;Price\r\nC1;{};7,50\r\n"
FRENCH = CATALOGUE.format("Café crème")


def error_of(content, **hints):
    with pytest.raises(SpreadsheetUnreadable) as caught:
        read(content, **hints)
    assert caught.value.details["reason"] == "unknown_encoding"
    return caught.value


def labels_of(content, **hints):
    return [choice["label"] for choice in error_of(content, **hints).details.get("choices", [])]


def name_of(content, **hints):
    [line] = values_of(content, **hints)
    assert (line["sku"], line["price"]) == ("C1", "7.50")
    return line["name"]


@pytest.mark.parametrize("start", ["SKU", '"SKU"', "sep=;\r\nSKU", '\ufeff"SKU"', "ï»¿SKU"])
@pytest.mark.parametrize("encoding", ["utf-8", "utf-16le", "utf-16be"])
def test_a_byte_order_mark_names_the_encoding_and_is_no_part_of_the_first_header(encoding, start):
    content = ("\ufeff" + FRENCH.replace("SKU", start)).encode(encoding)
    with read(content) as sheet:
        assert (sheet.encoding, sheet.layout.header.names) == (encoding, ["SKU", "Name", "Price"])
    assert name_of(content) == "Café crème"


def test_the_unicode_text_of_excel_needs_no_answer():
    assert name_of(FRENCH.replace(";", "\t").encode("utf-16")) == "Café crème"


def test_the_question_shows_the_words_in_each_usual_encoding_with_windows_1252_first():
    assert labels_of(FRENCH.encode("windows-1252")) == [
        "windows-1252: Café, crème",
        "macintosh: CafÈ, crËme",
        "cp850: CafÚ, crÞme",
        "windows-1250: Café, crčme",
        "windows-1251: Caf\u0439, cr\u0438me",
        "iso-8859-15: Café, crème",
    ]


@pytest.mark.parametrize(
    ("name", "encoding"),
    [
        ("Süße", "windows-1252"),
        ("BRÛLÉE", "macintosh"),
        ("crème", "cp850"),
        ("MASŁO", "windows-1250"),
        ("Молоко", "windows-1251"),
        ("Œuf", "iso-8859-15"),
    ],
)
def test_an_older_encoding_is_never_guessed_and_its_answer_reads_the_file(name, encoding):
    content = CATALOGUE.format(name).encode(encoding)
    choice = {"label": f"{encoding}: {name}", "kind": None, "columns": {}, "encoding": encoding}
    assert choice in error_of(content).details["choices"]
    assert name_of(content, encoding=encoding) == name


def test_an_encoding_that_has_no_character_for_a_byte_is_neither_offered_nor_taken():
    content = FRENCH.encode("macintosh")  # its è is no character in Windows-1252, and a control in ISO 8859-15
    offered = [label.partition(":")[0] for label in labels_of(content, encoding="windows-1252")]
    assert offered == ["macintosh", "cp850", "windows-1250", "windows-1251"]


def test_a_long_list_of_words_is_shown_whole():
    words = [f"Longproductname{chr(letter)}" for letter in range(0x410, 0x450)]  # the Russian alphabet
    assert f"windows-1251: {', '.join(words)}" in labels_of(CATALOGUE.format(" ".join(words)).encode("windows-1251"))


@pytest.mark.parametrize("name", ["Tea", "Café"])
@pytest.mark.parametrize(("encoding", "answer"), [("utf-16le",) * 2, ("utf-16be",) * 2, ("utf-16le", "utf-16")])
def test_utf_16_without_a_mark_is_asked_about(name, encoding, answer):
    content = CATALOGUE.format(name).encode(encoding)
    assert f"{encoding}: SKU;Name;Price C1;{name};7,50" in labels_of(content)
    assert labels_of(content, encoding="windows-1252") == labels_of(content)
    assert name_of(content, encoding=answer) == name
    with pytest.raises(SpreadsheetUnreadable, match="from line 1 on"):
        name_of(content)


@pytest.mark.parametrize("line_end", ["\n", "\r\n", "\r"])
def test_one_stray_byte_far_down_in_utf_8_is_named_by_its_line(line_end):
    rows = ["SKU;Name;Price", *(f"C{number};Thé vert;1" for number in range(5000)), "D1;Caf"]
    content = line_end.join(rows).encode() + b"\xe9"
    error = error_of(content, encoding="utf-8")
    assert "from line 5002 on" in error.message
    assert error.details["choices"][0]["label"] == "windows-1252: ThÃ©, Café"


@pytest.mark.parametrize(
    "content",
    [FRENCH.encode("utf-8-sig") + b"\xe9", FRENCH.encode("utf-16")[:-1], FRENCH.encode("utf-32")],
    ids=["a stray byte after a mark", "half a character", "UTF-32"],
)
def test_a_file_that_fits_no_encoding_is_refused_without_choices(content):
    error = error_of(content, encoding="windows-1252")
    assert "no other encoding fits" in error.message
    assert "choices" not in error.details


@pytest.mark.parametrize("saved_as", ["utf-8", "utf-8-sig", "utf-16"])
@pytest.mark.parametrize("named", ["windows-1252", "macintosh"])
def test_a_wrong_answer_does_not_garble_unicode_and_gets_a_note(saved_as, named):
    assert name_of(FRENCH.encode(saved_as), encoding=named) == "Café crème"
    with read(FRENCH.encode(saved_as), encoding=named) as sheet:
        assert f"is not read as {named}" in sheet.notes()[0]
    with read(FRENCH.encode(named), encoding=named) as sheet:
        assert "is not read as" not in " ".join(sheet.notes())


def test_the_second_file_of_purchase_orders_is_asked_about_and_the_first_stays_utf_8():
    lines, orders = "order,sku,ordered,cost\n1,Thé,2,3\n".encode(), "order,supplier\n1,Légaré\n".encode("cp850")

    def read_both(**hints):
        return reading.read(io.BytesIO(lines), store_of(), hints=Hints(**hints), orders=io.BytesIO(orders))

    with pytest.raises(SpreadsheetUnreadable, match="not in UTF-8, from line 2 on"):
        read_both()
    with read_both(encoding="cp850") as sheet:
        [(_, cells)] = sheet.cells
    assert {"Thé", "Légaré"} <= set(cells)


def test_a_large_file_is_never_in_memory_as_a_whole():
    file = io.BytesIO(b"C1;Caf\xe9;7,50\n" * 400_000 + b"C2;cr\xe8me;1\n")
    tracemalloc.start()
    try:
        with pytest.raises(Question) as caught:
            encodings.require_encoding(file, None)
        _, peak_bytes = tracemalloc.get_traced_memory()
    finally:
        tracemalloc.stop()
    assert caught.value.choices[0].values["words"] == "Café, crème"
    assert peak_bytes < 2_000_000  # the file has 5 MB


@settings(derandomize=True, max_examples=100, deadline=None)
@given(some.sampled_from(encodings.OLDER), some.data())
def test_every_choice_that_shows_the_right_words_gives_the_right_text(encoding, data):
    accents = [sign for sign in bytes(range(0x80, 0x100)).decode(encoding, "ignore") if sign.isprintable()]
    accent = some.sampled_from(accents)
    text = data.draw(some.text(accent | some.sampled_from("ab ;\n"), max_size=80))
    text = f"Name\n{text} {data.draw(accent)}\n"  # an accent that stands alone is never UTF-8
    file = io.BytesIO(text.encode(encoding))
    with pytest.raises(Question) as caught:
        encodings.require_encoding(file, None)
    shown = {choice.encoding: choice.values["words"] for choice in caught.value.choices}
    for answer, words in shown.items():
        with encodings.open_text(file, encodings.require_encoding(file, answer)) as decoded:
            assert (decoded.read() == text) == (words == shown[encoding])
