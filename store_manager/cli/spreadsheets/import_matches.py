"""What `store-manager import` shows and asks about the product of each row."""

from __future__ import annotations

from functools import partial
from itertools import islice
from typing import TYPE_CHECKING, Any

import click

from store_manager.cli.spreadsheets.import_reports import count_rows, out
from store_manager.controllers.batches.line_checks import check_line, read_lines
from store_manager.errors import StoreError
from store_manager.models.batches import PRODUCTS
from store_manager.models.suppliers import MAX_CASE_SIZE
from store_manager.services.catalogue import products
from store_manager.services.spreadsheets.layout.kinds import FROM_SUPPLIERS
from store_manager.services.spreadsheets.sheets import FOUND, OPEN

if TYPE_CHECKING:
    from collections.abc import Callable

    from store_manager.services.spreadsheets.sheets import Item, Sheet

_NEW, _LEAVE_OUT = "+", "-"
_OF_THE_PRODUCT = ("no_such_product", "several_products", "doubtful_product")

_prompt: Callable[..., Any] = partial(click.prompt, err=True)


def describe(sheet: Sheet, shown: int, currency: str) -> None:
    """Print the product of each row of a supplier's file, and its sum."""
    found = (item for item in sheet.items if item.status == FOUND and sheet.kind.name in FROM_SUPPLIERS)
    for number, item in enumerate(islice(found, shown)):
        out.print(f"  {_describe_item(item)}" if number else f"Products:\n  {_describe_item(item)}")
    if next(found, None):
        out.print("  … --all shows the others")
    if sheet.total is not None:
        left_out = f"; the rows that are left out add up to {sheet.left_out:,}" if sheet.left_out else ""
        out.print(f"Sum: {sheet.total:,} {currency}{left_out}")
    if waiting := sum(map(_has_question, sheet.items)):
        out.print(f"To answer for {count_rows(waiting)}: --match ROW=SKU, --case-size ROW=UNITS or --leave-out ROW")


def ask(sheet: Sheet, options: dict[str, Any], currency: str) -> bool:
    """Ask about the open rows of a supplier's file, add the answers to the options, and tell whether there are any."""
    waiting = list(filter(_has_question, sheet.items)) if sheet.kind.name in FROM_SUPPLIERS else []
    if waiting and not (options["supplier"] or "supplier" in sheet.layout.fields or options.get("was_asked")):
        options["was_asked"] = True
        question = "The supplier, for whom your answers are remembered, or Enter"
        options["supplier"] = _prompt(question, default="", show_default=False).strip() or None
        return True
    for number, item in enumerate(waiting):
        click.echo(f"Row {item.row}, {_name_of(item)}: {item.message}", err=True)
        if item.product:
            options["case_sizes"][item.row] = _prompt("Units in each", type=click.IntRange(1, MAX_CASE_SIZE))
            continue
        question = f"Type its SKU, {_NEW} to create it, {_LEAVE_OUT} to leave the row out, or Enter to stop answering"
        if not (answer := _prompt(question, default="", show_default=False).strip()):
            options["can_confirm"] = False
            return bool(number)
        options["matches"][item.row] = _create(item, currency) if answer == _NEW else answer * (answer != _LEAVE_OUT)
    return bool(waiting)


def _create(item: Item, currency: str) -> str:
    """Create the product of a row, and return its SKU."""
    while True:
        values = {"name": _prompt("Name", default=item.name or None), "sku": _prompt("SKU")}
        values["price"] = _prompt("Selling price").strip().replace(",", ".")
        values |= {"barcode": item.barcode} if item.barcode and not item.candidates else {}
        try:
            if not (wrong := [f"{name} {message}" for name, message in check_line(PRODUCTS, values)]):
                return str(products.create(read_lines(PRODUCTS, [values])[0], currency).sku)
        except StoreError as error:
            wrong = [error.message]
        click.echo("; ".join(wrong), err=True)
        item.barcode = "" if "barcode" in " ".join(wrong) else item.barcode


def _has_question(item: Item) -> bool:
    return item.status == OPEN and item.reason in (*_OF_THE_PRODUCT, "no_case_size")


def _name_of(item: Item) -> str:
    return " ".join(filter(None, (item.code, item.name and f"“{item.name}”")))


def _describe_item(item: Item) -> str:
    parts = [f"row {item.row}, {_name_of(item)} -> {item.product.sku} “{item.product.name}”"] if item.product else []
    if item.quantity is not None and item.product:
        parts.append(f"{item.quantity:,} {item.product.unit or 'units'}")
    parts += [f"in cases of {item.case_size}"] if (item.case_size or 1) > 1 else []
    return ", ".join(parts + ([] if item.amount is None else [f"{item.amount:,}"]))
