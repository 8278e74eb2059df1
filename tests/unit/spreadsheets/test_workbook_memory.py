"""A small workbook can stand for a huge table. The server refuses it, and never takes a failed formula for a value."""

import io
import zipfile
from dataclasses import replace

import pytest

from store_manager.controllers.spreadsheets.spreadsheets import LIMITS
from store_manager.services.spreadsheets import reading
from store_manager.services.spreadsheets.options import Target
from tests.support.plugins.skips import needs_linux
from tests.support.spreadsheets import refusal_of, values_of, workbook, wrong_of

SPACES = " ".join(
    f'xmlns:{name}="urn:oasis:names:tc:opendocument:xmlns:{name}:1.0"' for name in ("office", "table", "text", "style")
)


def text(content, more=""):
    return f'<table:table-cell office:value-type="string" {more}><text:p>{content}</text:p></table:table-cell>'


def row(*cells, times=1):
    return f'<table:table-row table:number-rows-repeated="{times}">{"".join(cells)}</table:table-row>'


def sheet(*rows, style="shown"):
    header = row(text("sku"), text("price"), text("name"))
    return f'<table:table table:name="{style}" table:style-name="{style}">{header}{"".join(rows)}</table:table>'


def ods(*sheets):
    hidden = '<style:style style:name="hidden"><style:table-properties table:display="false"/></style:style>'
    content = (
        f"<office:document-content {SPACES}><office:automatic-styles>{hidden}</office:automatic-styles><office:body>"
        f"<office:spreadsheet>{''.join(sheets)}</office:spreadsheet></office:body></office:document-content>"
    )
    with zipfile.ZipFile(file := io.BytesIO(), "w", zipfile.ZIP_DEFLATED) as archive:
        archive.writestr("content.xml", content)
    return file.getvalue()


@pytest.mark.parametrize("shown", ["#N/A", "Err:502", "#WERT!", "#NV"])
def test_a_failed_formula_is_not_a_price_of_zero(shown):
    formula = 'table:formula="of:=NA()" office:value-type="float" office:value="0"'
    price = f"<table:table-cell {formula}><text:p>{shown}</text:p></table:table-cell>"
    assert wrong_of(ods(sheet(row(text("A1"), price, text("Tea"))))) == [("B2", "formula_error")]


def test_a_formula_may_give_a_code_that_begins_with_a_number_sign_and_a_hidden_sheet_is_left_out():
    line = row(text("#12", 'table:formula="of:=A9"'), text("5"), text('Green<text:s text:c="1"/>tea'))
    assert values_of(ods(sheet(line, style="hidden"), sheet(line))) == [
        {"sku": "#12", "price": "5", "name": "Green tea"}
    ]


@pytest.mark.slow
@pytest.mark.parametrize(
    ("rows", "reason"),
    [
        (row(text("A1"), text('<text:s text:c="300000000"/>')), "cell_too_long"),
        (row(text("x" * 100_000, 'table:number-columns-repeated="900"'), times=10), "too_large_inside"),
        (row('<table:table-cell table:number-columns-repeated="990"/>', text("x"), times=10**9), "too_large_inside"),
    ],
    ids=["spaces", "columns", "rows"],
)
def test_repeats_are_measured_before_they_are_written_out(rows, reason):
    assert refusal_of(ods(sheet(rows))) == reason


def test_a_text_counts_as_much_as_the_response_would_take():
    line = row(text("A1"), text("5"), text("\N{GRINNING FACE}" * 2_200), times=4_000)
    assert refusal_of(ods(sheet(line)), limits=replace(LIMITS, unpacked_bytes=50_000_000)) == "too_large_inside"


def test_the_two_escapes_of_an_emoji_become_one_character():
    [values] = values_of(workbook(["sku", "name", "price"], ["A1", "Tea _xD83D__xDE00_", 5]))
    assert values["name"] == "Tea \N{GRINNING FACE}"


def test_the_server_reads_a_workbook_in_a_child_process():
    with reading.read(
        io.BytesIO(workbook(["sku", "price"], ["A1", 5], ["A2", "#N/A"])), Target("CAD"), limits=LIMITS
    ) as read:
        first, second = read.lines
    assert (first.values, second.wrong[0].reason) == ({"sku": "A1", "price": "5"}, "formula_error")


@pytest.mark.slow
@needs_linux
def test_the_server_refuses_what_a_library_needs_too_much_memory_for():
    source = zipfile.ZipFile(io.BytesIO(workbook(["sku", "price"], ["A1", 5])))
    wide = "<v>\N{GRINNING FACE}".encode() + b"x" * 45_000_000  # Python then takes four bytes for each character
    with zipfile.ZipFile(file := io.BytesIO(), "w", zipfile.ZIP_DEFLATED) as changed:
        for name in source.namelist():
            changed.writestr(name, source.read(name).replace(b"<v>5", wide))
    assert refusal_of(file.getvalue(), limits=LIMITS) == "no_memory"
