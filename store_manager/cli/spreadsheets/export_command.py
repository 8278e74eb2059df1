"""`store-manager export`: options and output."""

from __future__ import annotations

import sys
from collections import Counter
from importlib.util import find_spec
from pathlib import Path
from typing import TYPE_CHECKING, cast

import click

from store_manager.cli import CommandMissing
from store_manager.cli.spreadsheets.connection import connected
from store_manager.services.shop import regions
from store_manager.services.spreadsheets import exports
from store_manager.services.spreadsheets.layout import own_exports
from store_manager.services.system import backup_records
from store_manager.settings import load
from store_manager.utils.progress import showing_task

if TYPE_CHECKING:
    from typing import BinaryIO


@click.command()
@click.argument("what", type=click.Choice([*own_exports.COLUMNS, "sales"]))
@click.argument("target", metavar="[FILE|FOLDER]", type=click.Path(readable=False, allow_dash=True), default="-")
@click.pass_context
def export(context: click.Context, what: str, target: str) -> None:
    """Write WHAT into FILE: .xlsx for a workbook, else CSV; without FILE, print it.

    `store-manager import` reads it back to the same values.

    `export sales FOLDER` writes a Parquet file for each month instead. Later runs write only the months that changed.
    """
    if what == "sales":
        _export_sales(target)
    else:
        _export_sheet(what, cast("BinaryIO", click.File("wb", atomic=True).convert(target, None, context)))


def _export_sales(folder: str) -> None:
    if folder in ("-", "") or Path(folder).suffix.lower() in (".csv", ".xlsx", ".parquet"):
        raise click.UsageError("Name a folder: the sales are written as a Parquet file for each month")
    if find_spec("duckdb") is None:
        raise CommandMissing(
            "`export sales` needs DuckDB, which this installation lacks: install store-manager[parquet]"
        )
    from store_manager.services.spreadsheets import sales_folders  # noqa: PLC0415 - it needs the extra

    settings, counts = load(), Counter[str]()
    with connected(settings):
        backup_records.require_finished_restore()
        with showing_task("Exporting the months") as advance:
            for name, outcome in sales_folders.update(Path(folder), regions.timezone_of(settings)):
                counts[outcome] += 1
                advance(1)
                if outcome != sales_folders.UNCHANGED:
                    click.echo(f"{name}: {outcome}", file=sys.stdout)  # the bar has replaced it, and stays below
    summary = ", ".join(f"{count:,} {outcome}" for outcome, count in counts.items())
    click.echo(f"Months in {folder}: {summary}" if counts else "The store has no sales yet.")


def _export_sheet(what: str, file: BinaryIO) -> None:
    is_workbook = str(getattr(file, "name", "")).lower().endswith(".xlsx")
    with connected(load()):
        with showing_task("Reading the store") as advance:
            found = exports.read(what, advance)
        if file.isatty():  # a bar would run through the rows
            found.write(file, lambda _: None, is_workbook=is_workbook)
            return
        with showing_task("Writing the file", found.count) as advance:
            found.write(file, advance, is_workbook=is_workbook)
