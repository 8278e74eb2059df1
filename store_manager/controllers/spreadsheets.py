"""`/spreadsheets` and the page `/import`: a file becomes lines, as the calls of `/batches` take them."""

from __future__ import annotations

import io
from dataclasses import dataclass
from typing import TYPE_CHECKING, Any

from flask_restx import Namespace
from flask_restx import fields as restx

from store_manager.controllers.batches import (
    ADJUSTMENT_BATCH,
    COUNT_BATCH,
    CUSTOMER_BATCH,
    PRICE_BATCH,
    PRODUCT_BATCH,
)
from store_manager.errors import ReferenceTaken, SpreadsheetUnreadable
from store_manager.http.contexts import store
from store_manager.http.fields import ObjectField, TextField, WholeField
from store_manager.http.html import Page
from store_manager.http.operations import Answer, Contract, StoreResource, answer, operation
from store_manager.http.representations import Query, Representation, given_field
from store_manager.models import BatchLine
from store_manager.models.batches import ADJUSTMENTS, COUNTS, CUSTOMERS, KINDS, MAX_LINES, PRICES, PRODUCTS
from store_manager.services.access.roles import CLERK
from store_manager.spreadsheets import columns, imports, reading
from store_manager.spreadsheets.encodings import ENCODINGS
from store_manager.spreadsheets.faults import LANGUAGES
from store_manager.spreadsheets.numbers import DECIMAL_SIGNS

if TYPE_CHECKING:
    from collections.abc import Iterator

    from flask import Flask, Response

    from store_manager.errors import FieldError
    from store_manager.http.representations import Input
    from store_manager.spreadsheets.imports import Plan
    from store_manager.spreadsheets.reading import Sheet

ns = Namespace("spreadsheets", description="Files of products, prices, stock or customers")

PAGE = Page("import")
"""For people: look at a file, bring it in, take it back, and export."""

LIMITS = reading.Limits(rows=5_000, file_bytes=2_000_000, unpacked_bytes=50_000_000)
"""How large a file one call reads; the command line reads larger ones."""

BODIES: dict[str, Input] = {
    PRODUCTS: PRODUCT_BATCH,
    PRICES: PRICE_BATCH,
    ADJUSTMENTS: ADJUSTMENT_BATCH,
    COUNTS: COUNT_BATCH,
    CUSTOMERS: CUSTOMER_BATCH,
}
"""What each call of `/batches` takes."""


def _named(description: str, example: str, *options: str, nullable: bool = False) -> TextField:
    limits = {"enum": list(options)} if options else {}
    return TextField(description=description, example=example, limits=limits, required=True, nullable=nullable)


_COLUMN = Representation(
    "SpreadsheetColumn",
    {
        "letter": _named("Where it is", "C"),
        "header": _named("Its name in the file", "Prix de vente"),
        "field": _named("The value of a line that it gives; null if it is not read", "price", nullable=True),
    },
)
_ROW = Representation(
    "SpreadsheetLine",
    {
        "row": WholeField(required=True, description="The row of the file", example=7),
        "values": ObjectField(
            required=True, description="A line for `/batches`", example={"sku": "MOUSE-7", "price": "29.99"}
        ),
    },
)
_WRONG_CELL = Representation(
    "WrongCell",
    {
        "cell": _named("Its place", "C7"),
        "reason": _named("What is wrong with it, for programs", "unclear_number"),
        "message": _named("The same for people", "“1,234” can mean 1234 or 1.2340"),
    },
)
SPREADSHEET = Representation(
    "Spreadsheet",
    {
        "kind": _named("What the file is", columns.PRODUCTS, *columns.KINDS),
        "batch": _named("Which call of `/batches` takes its lines", PRODUCTS, *KINDS),
        "reference": _named("The reference to give to every batch", "catalogue.csv 3f2a9c1b"),
        "key": _named(
            f"Send lines 0 to {MAX_LINES - 1} under the idempotency key `KEY-0`, the next {MAX_LINES} under `KEY-1`, "
            "and so on: then the file can be sent again",
            "9f86d081884c7d659a2feaa0c55ad015a3bf4f1b",
        ),
        "begun": restx.List(
            WholeField(example=0), required=True, description="The numbers of the batches that were sent before"
        ),
        "encoding": _named("The encoding of a CSV file", "utf-8", nullable=True),
        "columns": restx.List(restx.Nested(_COLUMN.model), required=True, description="The columns with a name"),
        "lines": restx.List(restx.Nested(_ROW.model), required=True, description="The rows without a wrong cell"),
        "wrong": restx.List(restx.Nested(_WRONG_CELL.model), required=True, description="Every wrong cell"),
    },
)
_QUERY = Query(
    "SpreadsheetQuery",
    {
        "kind": TextField(
            description="What the file is, if its columns do not tell", limits={"enum": list(columns.KINDS)}
        ),
        "name": TextField(description="The name of the file, for its reference", limits={"maxLength": 255}),
        "reference": given_field(BatchLine.column("reference"), required=False, nullable=False),
        "decimal": TextField(
            description="The decimal sign, if `1,234` is unclear", limits={"enum": list(DECIMAL_SIGNS)}
        ),
        "encoding": TextField(
            description="The encoding of a CSV file, if it can't be told", limits={"enum": list(ENCODINGS)}
        ),
        "sheet": TextField(
            description="Which sheet of a workbook to read, if several have a table", limits={"maxLength": 100}
        ),
        "language": TextField(
            description="The language of the messages", limits={"enum": list(LANGUAGES)}, default=LANGUAGES[0]
        ),
    },
)


@dataclass(frozen=True)
class _Column:
    letter: str
    header: str
    field: str | None


@dataclass(frozen=True)
class _Row:
    row: int
    values: dict[str, Any]


@dataclass(frozen=True)
class _WrongCell:
    cell: str
    reason: str
    message: str


@dataclass(frozen=True)
class _Shown:
    kind: str
    batch: str
    reference: str
    key: str
    begun: list[int]
    encoding: str | None
    columns: list[_Column]
    lines: list[_Row]
    wrong: list[_WrongCell]


def _show(sheet: Sheet, plan: Plan) -> _Shown:
    fields = {letter: name for name, letter in sheet.letters.items()}
    lines = list[_Row]()
    wrong = list[_WrongCell]()
    for line in sheet.lines():
        if line.wrong:
            wrong += [_WrongCell(one.place, one.reason, one.message) for one in line.wrong]
        else:
            lines.append(_Row(line.row, line.values))
    return _Shown(
        kind=sheet.kind.name,
        batch=sheet.kind.batch_kind,
        reference=plan.reference,
        key=plan.key,
        begun=sorted(plan.begun),
        encoding=sheet.encoding,
        columns=[
            _Column(letter, header, fields.get(letter)) for letter, header in (sheet.columns | sheet.unread).items()
        ],
        lines=lines,
        wrong=wrong,
    )


@ns.route("")
class Spreadsheets(StoreResource):
    """Files that become lines."""

    @operation(
        ns,
        Contract(
            "read_spreadsheet",
            {200: Answer("Its lines and wrong cells", SPREADSHEET)},
            max_file_bytes=LIMITS.file_bytes,
            query=_QUERY,
            needs=CLERK,
            refuses=(SpreadsheetUnreadable, ReferenceTaken),
        ),
    )
    def post(self, file: bytes, query: dict[str, Any]) -> Response:
        """Read a CSV or `.xlsx` file, and change nothing.

        The answer has the lines that `POST /batches/...` takes, and every wrong cell by its place. A file may have
        5,000 rows.
        """
        hints = reading.Hints(
            kind=query["kind"],
            encoding=query["encoding"],
            decimal_sign=query["decimal"],
            sheet=query["sheet"],
        )
        with reading.read(
            io.BytesIO(file),
            currency=store().settings.store_currency,
            hints=hints,
            limits=LIMITS,
            language=query["language"],
            check=check_line,
        ) as sheet:
            reference = query["reference"] or imports.reference_of(sheet, query["name"] or "", query["language"])
            return answer(SPREADSHEET, _show(sheet, imports.plan(sheet, reference)))


def check_line(batch: str, values: dict[str, Any]) -> Iterator[tuple[str, str]]:
    """Yield what such a batch refuses of a line: the names of the values, and why."""
    errors: list[FieldError] = []
    BODIES[batch].read({"lines": [values]}, errors)
    for error in errors:
        yield error.param.removeprefix("lines[0]").removeprefix("."), error.message


def read_lines(batch: str, lines: list[dict[str, Any]]) -> list[dict[str, Any]]:
    """Return checked lines as the services take them."""
    values: list[dict[str, Any]] = BODIES[batch].read({"lines": lines}, [])["lines"]
    return values


def register(app: Flask) -> None:
    """Register the page on this application."""
    app.add_url_rule("/import", "import", PAGE.answer, methods=["GET"])
