"""What `store-manager import` prints about a file and its rows."""

from __future__ import annotations

from itertools import groupby, islice
from textwrap import shorten
from typing import TYPE_CHECKING, Any

from rich.console import Console

from store_manager.services.spreadsheets.customer_twins import CUSTOMER_CHOSEN
from store_manager.services.spreadsheets.layout.kinds import FROM_SUPPLIERS, HISTORY, PURCHASES
from store_manager.services.spreadsheets.sheets import Line, Sheet, WrongCell, name_rows

if TYPE_CHECKING:
    from collections.abc import Iterator, Mapping

    from store_manager.services.batches import runs
    from store_manager.services.spreadsheets.surprises import Surprise

out = Console(highlight=False, soft_wrap=True, markup=False, emoji=False)

SHOWN = 20
"""How many rows of each kind are shown without `--all`."""

_NAMING = ("sku", "barcode", "email", "phone", "number", "name", "code", "supplier")
_OF_NEW = ("name", "price", "category", "phone", "balance", "store_credit", "status")
_WORDING_OF_BALANCES = {
    "debt": "owes {}",
    "credit_limit": "may owe {}",
    "points": "{} points",
    "received": "{} received",
}
_DOCUMENTS = {HISTORY: "sales and returns", PURCHASES: "orders"}
_MAX_VALUE = 60


def describe_file(sheet: Sheet, name: str, shown: int, surprises: list[Surprise]) -> None:
    """Print a file's unexpected changes, how it was read, its skipped rows and its wrong cells."""
    details = [f"{count_rows(sheet.cells.count)} of {sheet.kind.name}"]
    if documents := _DOCUMENTS.get(sheet.kind.name):
        details.append(f"{sheet.lines.count:,} {documents}; below, each counts as its first row")
    if invoice := sheet.layout.invoice:
        details.append(f"invoice {invoice.number} of {invoice.seller}, {invoice.net:f} without tax")
    elif sheet.layout.program.name:
        details.append(f"exported by {sheet.layout.program.name}")
    if sheet.encoding and not sheet.encoding.startswith("utf"):
        details.append(f"read as {sheet.encoding}")
    out.print(f"{name}: {', '.join(details)}")
    _list_surprises(surprises, shown)
    columns = [(f"{one['letter']} “{one['header']}”", one["read_as"]) for one in sheet.layout.describe()]
    out.print(f"Columns: {', '.join(f'{column} -> {field}' for column, field in columns if field)}")
    if unread := [column for column, field in columns if not field]:
        out.print(f"Columns that are not read: {', '.join(unread)}")
    for note in sheet.notes():
        out.print(f"Note: {note}")
    if sheet.new_locations:
        out.print("To create the missing locations, add --create-locations")
    _list_left_out(sheet, shown)
    if sheet.has_fractions:
        out.print("To round the counts down, add --round-down")
    if any(one.reason == "unclear_number" for line in sheet.lines for one in line.wrong):
        out.print("To name the decimal sign, add --decimal . or --decimal ,")


def _list_left_out(sheet: Sheet, shown: int) -> None:
    skipped: dict[str, list[int]] = {}
    for one in sheet.skipped:
        skipped.setdefault(one.message, []).append(one.row)
    for reason, rows in skipped.items():
        out.print(f"{count_rows(len(rows))} skipped ({reason}): {name_rows(rows, shown)}")
    if sheet.wrong:
        out.print(f"{count_rows(sheet.wrong)} with a wrong cell left out:")
        _list_cells((cell for cell in _cells_of(sheet, refused=True) if not sheet.is_question(cell)), shown)
    if sheet.waiting_rows:
        out.print(f"{count_rows(len(sheet.waiting_rows))} waiting for an answer:")
        _list_cells((cell for cell in _cells_of(sheet, refused=True) if sheet.is_question(cell)), shown)
    if sheet.incomplete:
        out.print(f"{count_rows(sheet.incomplete)} imported without a wrong optional cell:")
        _list_cells(_cells_of(sheet, refused=False), shown)


def _list_surprises(surprises: list[Surprise], shown: int) -> None:
    if surprises:
        out.print("Check these changes first:")
    for _, group in groupby(surprises, key=lambda one: one.reason):
        alike = list(group)
        for one in alike[:shown]:
            out.print(f"  row {one.row}: {one.message}")
            if one.user_id and one.reason != CUSTOMER_CHOSEN:
                out.print(f"    To use that customer: --match {one.row}={one.user_id}")
        if len(alike) > shown:
            out.print(f"  … and {len(alike) - shown:,} more; --all shows them")


def _cells_of(sheet: Sheet, *, refused: bool) -> Iterator[WrongCell]:
    return (cell for line in sheet.lines if line.refused == refused for cell in line.wrong)


def _list_cells(cells: Iterator[WrongCell], shown: int) -> None:
    for cell in islice(cells, shown):
        out.print(f"  {cell.place}: {cell.message}")
    if next(cells, None):
        out.print("  … --all shows the others")


def describe_outcome(sheet: Sheet, line: Line, done: runs.Line) -> str:
    """Return what becomes of a row, in one line.

    | The row            | Example                                |
    |--------------------|----------------------------------------|
    | is refused         | `B2 A1: ` and the problem's message    |
    | adds something new | `row 2 A1: new, Mug, 9.50, 4 in stock` |
    | changes something  | `row 2 A1: price 9.50 -> 9.90 (Mug)`   |
    """
    naming_field = next(field for field in _NAMING if field in line.values)
    name = "gift card" if naming_field == "code" else line.values[naming_field]  # a code is a secret
    if "location" in line.values:
        name = f"{name} at {line.values['location']}"
    if done.problem is not None:
        wrong_field = _find_wrong_field(done.problem.details, default=naming_field)
        return f"{sheet.cell_name_of(line.row, wrong_field)} {name}: {done.problem.message}"
    after = done.after or {}
    if done.before is None:
        facts = ["new", *_list_main_values(line, after), *list_balances(after)]
        return f"row {line.row} {name}: {', '.join(facts)}"
    changes = ", ".join(list_changes(done.before, after))
    shows_product = line.product_name and sheet.kind.name not in FROM_SUPPLIERS
    product = f" ({line.product_name})" if shows_product else ""
    return f"row {line.row} {name}: {changes}{product}"


def _find_wrong_field(details: Mapping[str, Any], default: str) -> str:
    """Return the field that a problem is about. Of several errors, the first counts."""
    first_error = details["errors"][0] if details.get("errors") else details
    field: str = first_error.get("param", default)
    return field


def _list_main_values(line: Line, after: Mapping[str, Any]) -> list[str]:
    """Return the time and the size of a past sale, or the name, price and such of anything else that is new."""
    if "sold_at" in line.values:
        return [line.values["sold_at"], count_rows(len(line.values["items"]))]
    if after.get("open_price") and not after.get("price"):
        after = {**after, "price": "open price"}
    return [_show(after[field]) for field in _OF_NEW if field in after]


def list_balances(after: Mapping[str, Any]) -> list[str]:
    """Return the stocks that something new begins with, also those of 0, and its other figures that are set."""
    balances = []
    if "quantity" in after:
        balances.append(f"{after['quantity']} in stock")
    for location, units in after.get("other_stocks", {}).items():
        balances.append(f"{units} at {location}")
    for field, wording in _WORDING_OF_BALANCES.items():
        if after.get(field):
            balances.append(wording.format(after[field]))
    return balances


def list_changes(before: Mapping[str, Any], after: Mapping[str, Any]) -> list[str]:
    """Return each change as `price 9.50 -> 9.90`. A state only changes when a retired product is restored."""
    return [
        "restored" if field == "state" else f"{field} {_show(old_value)} -> {_show(after.get(field))}"
        for field, old_value in before.items()
    ]


def count_rows(rows: int) -> str:
    """Return `1 row` or `2 rows`."""
    return f"{rows:,} row{'' if rows == 1 else 's'}"


def _show(value: Any) -> str:
    if isinstance(value, dict):
        value = "; ".join(f"{key}: {one}" for key, one in value.items())
    return "(none)" if value is None else shorten(str(value), _MAX_VALUE, placeholder=" …")
