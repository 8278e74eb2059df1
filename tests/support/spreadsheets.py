"""Reads small spreadsheet files without a database."""

import csv
import io
from typing import Any

import pytest
from openpyxl import Workbook
from werkzeug.test import TestResponse

from store_manager.errors import SpreadsheetUnreadable
from store_manager.services.spreadsheets import reading
from store_manager.services.spreadsheets.options import Hints, Target
from store_manager.services.spreadsheets.sheets import Sheet

CSV = {"Accept": "text/csv"}


def store_of(*goods, may=lambda _: True, **facts):
    """Return a store that has these products, as its owner sees it."""

    def find(name):
        return next((one for one in goods if any(getattr(one, key) == text for key, text in name.items())), None)

    return Target(
        "CAD",
        find_products=lambda names: [find(name) for name in names],
        find_by_name=lambda name: [one for one in goods if (one.name or "").lower() == name.lower()],
        find_by_supplier_skus=lambda codes: [one for one in goods if (one.supplier_sku or "").upper() in codes],
        may=may,
        **facts,
    )


def read(content: str | bytes, target: Target | None = None, **hints: Any) -> Sheet:
    data = content.replace("¶", "\n").encode() if isinstance(content, str) else content
    return reading.read(io.BytesIO(data), target or store_of(), hints=Hints(**hints))


def values_of(content: str | bytes, **hints: Any) -> list[dict[str, Any]]:
    with read(content, **hints) as sheet:
        lines = list(sheet.lines)
    assert [line.wrong for line in lines if line.wrong] == []
    return [line.values for line in lines]


def wrong_of(content: str | bytes, **hints: Any) -> list[tuple[str, str]]:
    with read(content, **hints) as sheet:
        return [(cell.place, cell.reason) for line in sheet.lines for cell in line.wrong]


def refusal_of(content: str | bytes, **options: Any) -> str:
    data = content.replace("¶", "\n").encode() if isinstance(content, str) else content
    with pytest.raises(SpreadsheetUnreadable) as caught:
        reading.read(io.BytesIO(data), Target("CAD"), **options)
    return str(caught.value.details["reason"])


def workbook(*rows: list[Any], formats: dict[str, str] | None = None, others: tuple[str, ...] = ()) -> bytes:
    book = Workbook()
    sheet = book.active
    for row in rows:
        sheet.append(row)
    for place, number_format in (formats or {}).items():
        sheet[place].number_format = number_format
    for name in others:
        for row in rows:
            (book[name] if name in book.sheetnames else book.create_sheet(name)).append(row)
    file = io.BytesIO()
    book.save(file)
    return file.getvalue()


def rows_of(response: TestResponse) -> list[dict[str, str]]:
    assert response.content_type == "text/csv; charset=utf-8"
    return list(csv.DictReader(io.StringIO(response.data.decode("utf-8-sig"), newline="")))
