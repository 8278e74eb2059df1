"""Workbooks in each format: what their formats say, and their limits."""

import io
import zipfile
from dataclasses import replace
from pathlib import Path

import pytest
from odfdo import Cell, Document, Row, Table

from store_manager.controllers.spreadsheets.spreadsheets import LIMITS
from tests.support.spreadsheets import read, refusal_of, values_of, workbook, wrong_of


@pytest.mark.parametrize("shown", ['#,##0.00 "€"', "[$€-40C] 0.00", "0.00 [$USD]"])
def test_a_price_formatted_in_another_currency_is_reported(shown):
    assert wrong_of(workbook(["sku", "price"], ["A1", 10], formats={"B2": shown})) == [("B2", "other_currency")]


def test_a_fraction_of_a_cent_is_rounded_with_a_note():
    with read(workbook(["sku", "price"], ["A1", 5.988], formats={"B2": "[$$-1009]0.00"})) as sheet:
        assert [line.values["price"] for line in sheet.lines] == ["5.99"]
        assert "rounded" in sheet.notes()[0]


def test_a_formula_without_a_result_is_reported():
    assert wrong_of(workbook(["sku", "price"], ["A1", "=2*5"])) == [("B2", "no_result")]


def test_a_column_far_to_the_right_is_read():
    assert values_of(workbook(["sku", *[None] * 200, "price"], ["A1", *[None] * 200, 2]))[0]["price"] == "2"


@pytest.mark.slow
@pytest.mark.parametrize(
    ("row", "times", "reason"),
    [
        (b'<row ht="20"/>', 110_000, "too_many_empty_rows"),
        (b"<row>" + b'<c s="0"/>' * 16_384 + b"</row>", 40, "too_many_elements"),
        (b"<row><c><v>1</v></c></row>", 6_000, "too_many_rows"),
        (b'<row><c r="XFD3"><v>1</v></c></row>', 1, "too_many_columns"),
    ],
    ids=["empty rows", "empty cells", "rows", "columns"],
)
def test_a_workbook_beyond_a_limit_is_refused(row, times, reason):
    source, file = zipfile.ZipFile(io.BytesIO(workbook(["sku", "price"], ["A1", 5]))), io.BytesIO()
    with zipfile.ZipFile(file, "w", zipfile.ZIP_DEFLATED) as changed:
        for name in source.namelist():
            content = source.read(name).replace(b"sheet1.xml", b"sheet1.bin")  # any name is allowed
            changed.writestr(
                name.replace("sheet1.xml", "sheet1.bin"),
                content.replace(b"</sheetData>", row * times + b"</sheetData>"),
            )
    assert refusal_of(file.getvalue(), limits=replace(LIMITS, rows=5_000, elements=400_000)) == reason


def ods():
    book, table, file = Document("spreadsheet"), Table("Prices"), io.BytesIO()
    table.set_values([["sku", "name", "price"], [None, "Café", 9.5]])
    table.set_cell("A2", Cell(19, text="0019"))
    table.append_row(Row(3, repeated=2))
    table.set_values([["B2", "Thé"]], "A5")
    table.set_cell("C5", Cell(3, cell_type="currency", currency="EUR"))
    table.append_row(Row(3, repeated=1_000_000))
    book.body.clear()
    book.body.append(table)
    book.save(file)
    return file.getvalue()


@pytest.mark.parametrize("content_of", [ods, (Path(__file__).parents[2] / "support" / "catalogue.xls").read_bytes])
def test_ods_and_xls_are_read_with_their_formats(content_of):
    with read(content_of()) as sheet:
        first, second = sheet.lines
    assert first.values == {"sku": "0019", "name": "Café", "price": "9.5"}
    assert [(cell.place, cell.reason) for cell in second.wrong] == [("C5", "other_currency")]
