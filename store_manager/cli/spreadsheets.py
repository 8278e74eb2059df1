"""`store-manager import` and `export`: options, progress and output. `services.spreadsheets` reads and writes."""

from __future__ import annotations

import codecs
import re
import sys
import time
from collections import Counter
from contextlib import ExitStack, closing, contextmanager
from dataclasses import replace
from datetime import UTC
from functools import partial
from importlib.util import find_spec
from pathlib import Path
from shlex import quote
from typing import TYPE_CHECKING, Any, cast

import click
from rich.progress import BarColumn, MofNCompleteColumn, Progress, TextColumn, TimeElapsedColumn, TimeRemainingColumn

from store_manager import logs
from store_manager.cli import CommandMissing, import_matches, import_questions
from store_manager.cli.import_reports import count_rows, describe_file, describe_outcome, out
from store_manager.controllers.batches.line_checks import check_line, read_lines
from store_manager.database import connections
from store_manager.errors import DatabaseUnavailable, KeyInUse, KeyReused, OutcomeUnknown, SpreadsheetUnreadable
from store_manager.http.fields import DECIMAL_PLACES
from store_manager.models.batches import CHANGED, CREATED, REFUSED, UNCHANGED, UNKNOWN
from store_manager.models.locations import MAIN
from store_manager.models.suppliers import MAX_CASE_SIZE
from store_manager.money import decimal_places
from store_manager.services.batches import runs
from store_manager.services.batches.previews import COMPARED_KINDS, EXPECTED
from store_manager.services.catalogue import packs, products, supplier_matches
from store_manager.services.customers import users
from store_manager.services.indexes import legacy_search
from store_manager.services.shop import locations, regions, shop
from store_manager.services.spreadsheets import corrections, imports, reading, surprises, writing
from store_manager.services.spreadsheets.formats.encodings import ENCODINGS
from store_manager.services.spreadsheets.layout import own_exports
from store_manager.services.spreadsheets.layout.fields import FIELDS
from store_manager.services.spreadsheets.layout.kinds import COSTS, DELIVERY, KINDS, PACK_FIELDS
from store_manager.services.spreadsheets.numbers import DECIMAL_SIGNS
from store_manager.services.spreadsheets.options import COMMAND_LIMITS, DATE_ORDERS, GOODS, Hints
from store_manager.services.spreadsheets.sheets import Spool
from store_manager.services.stock import stock_lists
from store_manager.services.system import backup_records
from store_manager.services.text import normalization
from store_manager.services.upkeep import currency_changes
from store_manager.settings import load

if TYPE_CHECKING:
    from collections.abc import Callable, Iterator, Sequence
    from typing import BinaryIO

    from store_manager.services.batches.runs import Batch
    from store_manager.services.requests.paging import Page, T
    from store_manager.services.spreadsheets.imports import Plan
    from store_manager.services.spreadsheets.sheets import Line, Sheet
    from store_manager.services.spreadsheets.writing import Value
    from store_manager.settings import Settings

SHOWN = 20
"""How many rows of each kind are shown without `--all`."""

PATIENCE_S = 90.0
"""How long one piece is sent again while the database does not answer, or an interrupted call may still be at work."""

PAUSE_S = 2.0

LIMITS = replace(COMMAND_LIMITS, guards_invoices=sys.platform != "win32")
"""Windows can't limit the memory of a child process."""

_OUTCOMES = {
    CREATED: "new",
    CHANGED: "changed",
    UNCHANGED: "unchanged",
    REFUSED: "refused",
    UNKNOWN: "not answered",
}


@contextmanager
def _connected(settings: Settings) -> Iterator[None]:
    logs.configure("WARNING", "console")
    with closing(connections.connect(settings)) as database:
        database.prepare()
        legacy_search.read_state()
        currency_changes.prepare(settings)
        DECIMAL_PLACES.set(decimal_places(regions.currency_of(settings)))
        yield


@contextmanager
def _progress(title: str, total: int | None) -> Iterator[Callable[[int], None]]:
    """Show on a terminal how many rows are done; without a total, for how long the task has run."""
    numbers = [TimeElapsedColumn()] if total is None else [MofNCompleteColumn(), TimeRemainingColumn()]
    columns = TextColumn("{task.description}"), BarColumn(), *numbers
    with Progress(*columns, transient=True, disable=not sys.stdout.isatty()) as bar:
        task = bar.add_task(title, total=total)
        yield lambda rows: bar.advance(task, rows)


def _read_named(_context: click.Context, _option: click.Parameter, given: tuple[str, ...]) -> dict[str, str]:
    """Return the fields that people name for headers, as `Article=sku`; `Article=` leaves that column out."""
    named = {}
    for text in given:
        header, sign, field = text.rpartition("=")
        if not sign or (field and field not in FIELDS):
            raise click.BadParameter(f"write HEADER=FIELD, with one of these fields: {', '.join(FIELDS)}")
        named[header] = field
    return named


def _read_by_row(_context: click.Context, option: click.Parameter, given: tuple[str, ...]) -> dict[int, Any]:
    """Return the answers that people give for rows, as `7=A1`."""
    kind = click.IntRange(1, MAX_CASE_SIZE) if option.name == "case_sizes" else click.STRING
    if not all(re.fullmatch(r"\d{1,9}=.+", text) for text in given):
        raise click.BadParameter("write the number of the row, = and the answer")
    return {int(row): kind(answer, option) for text in given for row, _, answer in [text.partition("=")]}


@click.command("import")
@click.argument("file", type=click.Path(exists=True, dir_okay=False, path_type=Path), required=False)
@click.option("--as", "kind", type=click.Choice(list(KINDS)), help="The kind of file, if its columns do not show it.")
@click.option("--preview", is_flag=True, help="Change nothing, and show what would change.")
@click.option("--undo", is_flag=True, help="Undo the import from FILE, or under --reference.")
@click.option("--yes", is_flag=True, help="Do not ask. A file whose meaning is in doubt is then not imported.")
@click.option("--all", "show_all", is_flag=True, help=f"Show every row, not only the first {SHOWN} of each kind.")
@click.option(
    "--reference", help="A name for the import; by default, the file's name. A delivery needs one, such as its number."
)
@click.option(
    "--column",
    "named",
    multiple=True,
    metavar="HEADER=FIELD",
    callback=_read_named,
    help="Assign a field to a column; @C names column C. An import remembers it.",
)
@click.option(
    "--match", "matches", multiple=True, metavar="ROW=SKU", callback=_read_by_row, help="Choose the product of a row."
)
@click.option(
    "--case-size",
    "case_sizes",
    multiple=True,
    metavar="ROW=UNITS",
    callback=_read_by_row,
    help="Say how many units are in each thing that a row counts.",
)
@click.option("--leave-out", multiple=True, metavar="ROW", type=click.IntRange(1), help="Do not import this row.")
@click.option("--decimal", type=click.Choice(DECIMAL_SIGNS), help="The decimal sign, if 1,234 is unclear.")
@click.option("--dates", type=click.Choice(DATE_ORDERS), help="The order of day and month, if 01/02/2026 is unclear.")
@click.option("--encoding", type=click.Choice(ENCODINGS), help="The encoding of a CSV file, if it can't be detected.")
@click.option("--sheet", help="Which sheet of a workbook to read, if several have a table.")
@click.option("--replace-stock", is_flag=True, help="Let the stock in a file of products replace existing counts.")
@click.option(
    "--counted-at",
    type=click.DateTime(["%Y-%m-%d %H:%M", "%Y-%m-%dT%H:%M", "%Y-%m-%d %H:%M:%S"]),
    metavar="'YYYY-MM-DD HH:MM'",
    help="When the stock was counted, in the store's time: later sales stay. Implies --replace-stock.",
)
@click.option("--negative-as-zero", is_flag=True, help="Read negative counts as 0.")
@click.option("--location", help="The location of the stock or goods, if the file names none; by default, main.")
@click.option("--create-locations", is_flag=True, help="Create the locations that the file names and the store lacks.")
@click.option("--supplier", help="The supplier, if the file names none. The store remembers your matches for it.")
@click.option(
    "--orders",
    type=click.Path(exists=True, dir_okay=False, path_type=Path),
    help="A second file with a row for each purchase order, if FILE has only their lines.",
)
@click.option("--purchase-order", metavar="NUMBER", help="Book a delivery against this purchase order.")
@click.option(
    "--goods",
    type=click.Choice(GOODS),
    help="Whether a supplier's document adds its goods, corrects the costs of those that arrived, or returns them.",
)
@click.option("--allow-more", is_flag=True, help="Accept more than that purchase order expects.")
@click.option(
    "--refused", type=click.Path(dir_okay=False, path_type=Path), help="Write the rows to correct to this CSV file."
)
def import_(file: Path | None, *, preview: bool, undo: bool, yes: bool, show_all: bool, **options: Any) -> None:
    """Import FILE (CSV, .xlsx, .xls, .ods, or an electronic invoice): products, stock, deliveries, customers and more.

    On a terminal, you confirm how a file with new headers is read. Then it shows what will change. The same file can be
    imported again after an interruption: nothing is done twice. It exits with 1 if a row is wrong or refused.
    """
    settings, reference = load(), options["reference"]
    if undo and (preview or options["refused"]):
        raise click.UsageError("--undo changes the store at once: it takes neither --preview nor --refused")
    if file is None or (undo and reference):
        if not (undo and reference):
            raise click.UsageError("Name a file; `--undo` takes a --reference instead")
        with _connected(settings):
            _undo(reference)
        return
    _check_refused(options["refused"], file)
    options["create_locations"] &= not undo
    options["matches"] |= dict.fromkeys(options["leave_out"], "")
    options["can_confirm"] = import_questions.has_terminal() and not (yes or preview or undo)
    options["is_unattended"], options["is_confirmed"] = yes and not undo, False
    with _connected(settings), _read_with_locations(file, settings, options, preview=preview, yes=yes) as sheet:
        reference = imports.reference_of(sheet, file.name)
        if undo:
            _undo(reference, file.name)
            return
        shown = sys.maxsize if show_all else SHOWN
        with _progress("Checking prices and names", None):
            unexpected = surprises.find(sheet, imports.target_of(settings, check_line, read_lines, may=lambda _: True))
        describe_file(sheet, file.name, shown, unexpected)
        import_matches.describe(sheet, shown, regions.currency_of(settings))
        importer = _Importer(sheet, _plan(sheet, reference), regions.currency_of(settings), shown)
        click.get_current_context().call_on_close(importer.close)
        importer.preview()
        if unexpected:
            out.print(f"Check {count_rows(len({one.row for one in unexpected}))} at the top of this preview.")
        try:
            if not preview:
                _confirm_and_run(sheet, importer, options, yes=yes)
        finally:
            importer.offer_corrections(options["refused"])
        if sheet.has_new_costs:
            out.print(f"To take its costs: store-manager import --as {COSTS} {_name_again(file, options)}")
        raise SystemExit(importer.is_incomplete)


def _check_refused(refused: Path | None, file: Path) -> None:
    if refused and refused.resolve() == file.resolve():
        raise click.UsageError("--refused would overwrite FILE")
    if refused and refused.suffix.lower() in (".xlsx", ".xls", ".ods"):
        raise click.UsageError("--refused writes CSV: name a .csv file")


def _read_with_locations(file: Path, settings: Settings, options: dict[str, Any], *, preview: bool, yes: bool) -> Sheet:
    """Read a file, after creating its locations if the user asks for that."""
    sheet = _read(file, settings, options, may_ask=not yes)
    if not (options["create_locations"] and sheet.new_locations):
        return sheet
    with sheet:
        _create_locations(sheet.new_locations, preview=preview, yes=yes)
    return _read(file, settings, options, may_ask=not yes)


def _create_locations(names: dict[str, str], *, preview: bool, yes: bool) -> None:
    """Create these locations. A preview ends here, because rows can't be compared with a location that is missing."""
    out.print(f"New locations: {', '.join(f'{name} ({code})' for code, name in names.items())}")
    if preview:
        out.print("Nothing was created. The rows can be previewed once these locations exist.")
        raise SystemExit(0)
    if not yes:
        click.confirm("Create them? A location can be closed later, but not deleted.", abort=True)
    for code, name in names.items():
        locations.create({"location": code, "name": name})


def _name_again(file: Path, options: dict[str, Any]) -> str:
    """Return a file with the options that say how it is read."""
    words = [f"--{name}={options[name]}" for name in ("decimal", "encoding", "sheet", "supplier") if options[name]]
    words += [f"--match={row}={sku}" if sku else f"--leave-out={row}" for row, sku in options["matches"].items()]
    words += [f"--case-size={row}={size}" for row, size in options["case_sizes"].items()]
    words += [f"--column={header}={field}" for header, field in options["named"].items()]
    return " ".join(map(quote, [*words, str(file)]))


def _read(file: Path, settings: Settings, options: dict[str, Any], *, may_ask: bool) -> Sheet:
    """Read a file. The answers to the questions about it are added to the options."""
    target = imports.target_of(settings, check_line, read_lines, may=lambda _: True)
    while True:
        try:
            with file.open("rb") as source, ExitStack() as stack, _progress("Reading the file", None):
                orders = options["orders"] and stack.enter_context(options["orders"].open("rb"))
                sheet = reading.read(source, target, hints=_hints_of(options, settings), limits=LIMITS, orders=orders)
        except SpreadsheetUnreadable as error:
            if "columns" not in error.details:
                raise
            import_questions.ask(error, options, may_ask=may_ask)
            continue
        if not (options["can_confirm"] and import_matches.ask(sheet, options, regions.currency_of(settings))):
            return sheet
        sheet.close()


def _plan(sheet: Sheet, reference: str) -> Plan:
    try:
        return imports.plan(sheet, reference, read_lines)
    except SpreadsheetUnreadable as error:
        raise import_questions.refusal_error(error) from error


def _hints_of(options: dict[str, Any], settings: Settings) -> Hints:
    local = options["counted_at"]
    return Hints(
        decimal_sign=options["decimal"],
        dates=options["dates"],
        can_confirm=options["can_confirm"] and not options["is_confirmed"],
        is_unattended=options["is_unattended"],
        counted_at=local and local.replace(tzinfo=regions.timezone_of(settings)).astimezone(UTC).replace(tzinfo=None),
        **{name: options[name] for name in ("kind", "encoding", "sheet", "named", "replace_stock", "negative_as_zero")},
        **{name: options[name] for name in ("location", "supplier", "reference", "purchase_order", "allow_more")},
        **{name: options[name] for name in ("matches", "case_sizes", "goods")},
    )


def _confirm_and_run(sheet: Sheet, importer: _Importer, options: dict[str, Any], *, yes: bool) -> None:
    if importer.has_work and sheet.refused and sheet.kind.name == DELIVERY:
        raise click.ClickException("Correct these cells first: a delivery is booked as a whole.")
    if importer.has_work and not yes:
        click.confirm("Import these rows?", abort=True)
    if sheet.kind.name == DELIVERY:
        _plan(sheet, imports.reference_of(sheet, ""))  # a colleague may have booked it since the preview began
    if importer.refuses_all:
        out.print("No row fits, so nothing is imported or remembered.")
        out.print("If the file is misread, add --as KIND or --column HEADER=FIELD.")
    elif options["is_confirmed"]:
        imports.confirm_layout(sheet)
    elif options["named"]:
        imports.remember_columns(sheet)
    for _, supplier, match in sheet.new_matches:
        supplier_matches.remember(supplier, match)
    if importer.has_work:
        importer.run()


class _Importer:
    """Sends a file in pieces, and counts and shows what becomes of its rows."""

    def __init__(self, sheet: Sheet, plan: Plan, currency: str, shown: int) -> None:
        self._sheet, self._plan, self._currency, self._shown = sheet, plan, currency, shown
        self._counts: Counter[str] = Counter()
        self._refusals: dict[int, str] = {}
        self._seen: Spool[list[dict[str, Any] | None]] = Spool()
        """For each piece, the values that the preview saw. They are kept on disk, as the rows are."""

    def close(self) -> None:
        """Remove the temporary file."""
        self._seen.close()

    @property
    def has_work(self) -> bool:
        """Whether a row would change something, or was perhaps not done yet."""
        return bool(self._counts[CREATED] or self._counts[CHANGED] or self._plan.begun)

    @property
    def refuses_all(self) -> bool:
        """Whether the preview has refused every row."""
        return not (self.has_work or self._counts[UNCHANGED])

    @property
    def is_incomplete(self) -> bool:
        """Whether some rows are left, which is exit status 1."""
        return bool(self._sheet.refused or self._sheet.incomplete or self._refusals or self._counts[UNKNOWN])

    def preview(self) -> None:
        """Show what would become of each row. Of those that were sent before, only the refused ones are shown."""
        with _progress("Comparing with the store", self._sheet.accepted) as advance:
            for piece, lines in imports.split(self._sheet):
                numbers = [number for number in range(len(lines)) if self._plan.is_open(piece, number)]
                found = self._send(piece, self._read(lines), preview=True).lines if numbers else []
                for number in numbers:
                    self._note(lines[number], found[number], {CREATED, CHANGED, REFUSED})
                self._seen.add([done.before for done in found])
                advance(len(lines))
        if begun := self._sheet.accepted - self._counts.total():
            out.print(f"{count_rows(begun)} imported before as “{self._plan.reference}”.")
            advice = "" if self._sheet.layout.invoice else " To book them again, give a new --reference."
            out.print(f"They are not booked twice.{advice}")
        self._sum_up("Would be")

    def run(self) -> None:
        """Change the store. A row is refused if somebody has changed its values since the preview."""
        self._counts.clear()
        self._refusals.clear()
        done = 0
        try:
            with _progress("Importing", self._sheet.accepted) as advance:
                for (piece, lines), seen in zip(imports.split(self._sheet), self._seen, strict=True):
                    for line, result in zip(lines, self._send(piece, self._read(lines, seen)).lines, strict=True):
                        self._note(line, result, {REFUSED, UNKNOWN})
                    advance(len(lines))
                    done += len(lines)
        except (KeyboardInterrupt, DatabaseUnavailable, OutcomeUnknown) as error:
            why = "Interrupted." if isinstance(error, KeyboardInterrupt) else error.message
            raise click.ClickException(
                f"{why} {count_rows(done)} done. Run the same command again to continue, or with --undo to undo them."
            ) from error
        except KeyReused as error:
            advice = "Theirs stands. To book this one, undo that first."
            raise click.ClickException(f"Somebody has just booked “{self._plan.reference}”. {advice}") from error
        self._sum_up("Done, with what was imported before:" if self._plan.begun else "Done:")
        out.print(f"To undo it: store-manager import --undo --reference {quote(self._plan.reference)}")

    def offer_corrections(self, path: Path | None) -> None:
        """Write the rows to correct, or say how to get them."""
        if path is not None:
            with click.open_file(path, "wb", lazy=True) as file:
                rows = corrections.write(self._sheet, self._refusals, codecs.getwriter("utf-8")(file))
            out.print(f"{count_rows(rows)} to correct written to {path}")
        elif self.is_incomplete:
            out.print("To get the rows to correct as a file, add --refused FILE.csv")

    def _sum_up(self, title: str) -> None:
        counts = [f"{count:,} {_OUTCOMES[outcome]}" for outcome, count in self._counts.items() if count]
        others = {"skipped": self._sheet.skipped.count, "left out for a wrong cell": self._sheet.refused}
        counts += [f"{count:,} {what}" for what, count in others.items() if count]
        out.print(f"{title} {', '.join(counts) or 'nothing'}")

    def _read(self, lines: list[Line], seen: Sequence[dict[str, Any] | None] = ()) -> list[dict[str, Any]]:
        """Return lines as a batch takes them, each with what its preview saw."""
        kind = self._sheet.kind.batch_kind
        given = read_lines(kind, [line.values for line in lines])
        if seen and kind in COMPARED_KINDS:
            return [values | {EXPECTED: before} for values, before in zip(given, seen, strict=True)]
        return given

    def _send(self, piece: int, given: list[dict[str, Any]], *, preview: bool = False) -> Batch:
        """Send a piece until each of its rows has an outcome, or none has got one for `PATIENCE_S`."""
        kind = self._sheet.kind.batch_kind
        end, left = time.monotonic() + PATIENCE_S, len(given)
        while True:
            try:
                batch = runs.run(
                    kind,
                    given,
                    reference=self._plan.reference,
                    key=None if preview else runs.key_of(kind, self._plan.key_of(piece)),
                    preview=preview,
                    currency=self._currency,
                )
                unknown = sum(line.outcome == UNKNOWN for line in batch.lines)
                if unknown < left:
                    end, left = time.monotonic() + PATIENCE_S, unknown
                if time.monotonic() > end or not unknown:
                    return batch
            except (DatabaseUnavailable, OutcomeUnknown, KeyInUse):
                if time.monotonic() > end:
                    raise
            time.sleep(PAUSE_S)

    def _note(self, line: Line, done: runs.Line, outcomes: set[str]) -> None:
        """Count what became of a row, and show the first rows with each of these outcomes."""
        self._counts[done.outcome] += 1
        if done.problem is not None:
            self._refusals[line.row] = done.problem.message
        is_partial = done.problem is not None and done.outcome in (CREATED, CHANGED)
        if is_partial or (done.outcome in outcomes and self._counts[done.outcome] <= self._shown):
            out.print(f"  {describe_outcome(self._sheet, line, done)}")


def _undo(reference: str, file_name: str = "") -> None:
    """Take back all batches with a reference, the newest first."""
    heads = list(imports.find_batches(reference))
    if not heads:
        others = imports.find_references(file_name)[:SHOWN] if file_name else []  # the file or its reading has changed
        advice = "".join(f"\nTo undo an import of a file with this name: --reference {quote(one)}" for one in others)
        raise click.ClickException(f"Nothing was imported as “{reference}”{advice}")
    counts: Counter[str] = Counter()
    earlier = 0
    with _progress("Taking back", len(heads)) as advance:
        for head in heads:
            if head.taken_back_at:
                earlier += sum(line.taken_back == CHANGED for line in runs.get(head.batch_id).lines)
            batch = _undo_one(head.batch_id)
            for line in batch.lines:
                if line.taken_back is not None:
                    counts[line.taken_back] += 1
                if line.taken_back == REFUSED and line.problem is not None and counts[REFUSED] <= SHOWN:
                    out.print(f"  {_name_of(line)}: {line.problem.message}")
            advance(1)
    summary = f"{count_rows(counts[CHANGED] - earlier)} undone, {counts[REFUSED] + counts[UNKNOWN]:,} refused"
    out.print(f"{summary}, {earlier:,} undone before" if earlier else summary)
    raise SystemExit(bool(counts[REFUSED] or counts[UNKNOWN]))


def _name_of(line: runs.Line) -> str:
    """Return the SKU of the product of a line; without a product that is on sale, the id."""
    found = products.find_named([{"product_id": line.product_id}])[0] if line.product_id else []
    after = line.after or {}
    return found[0].sku if found else str(after.get("number") or after.get("name") or line.planned_id)


def _undo_one(batch_id: Any) -> Batch:
    end = time.monotonic() + PATIENCE_S
    while True:
        try:
            return runs.undo(batch_id)
        except (DatabaseUnavailable, OutcomeUnknown):
            if time.monotonic() > end:
                raise
        time.sleep(PAUSE_S)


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
    with _connected(settings):
        backup_records.require_finished_restore()
        for name, outcome in sales_folders.update(Path(folder), regions.timezone_of(settings)):
            counts[outcome] += 1
            if outcome != sales_folders.UNCHANGED:
                click.echo(f"{name}: {outcome}")
    summary = ", ".join(f"{count:,} {outcome}" for outcome, count in counts.items())
    click.echo(f"Months in {folder}: {summary}" if counts else "The store has no sales yet.")


def _export_sheet(what: str, file: BinaryIO) -> None:
    is_workbook = str(getattr(file, "name", "")).lower().endswith(".xlsx")
    read_rows, key = _SOURCES[what]
    with _connected(load()):
        columns = own_exports.COLUMNS[what]
        if what == "stock" and shop.read().is_chain:
            read_rows, columns = _read_stock_by_location, (*columns, "location")
        if what == "products" and not any(one.pack_of for one in _read_all(products.find_page)):
            columns = columns[: -len(PACK_FIELDS)]
        with writing.open_writer(file, what, is_workbook=is_workbook, columns=columns) as writer:
            for row in writing.sort_rows(read_rows(), key):
                if not any(row[len(columns) :]):  # else it is a pack that was created during the export
                    writer.write(row[: len(columns)])


def _read_all(find_page: Callable[..., Page[T]]) -> Iterator[T]:
    cursor: str | None = None
    while True:
        page = find_page(limit=100, cursor=cursor)
        yield from page.items
        cursor = page.next
        if cursor is None:
            return


def _read_products() -> Iterator[list[Value]]:
    for one in _read_all(products.find_page):
        values = {name: getattr(one, name) for name in own_exports.COLUMNS["products"]}
        if one.pack_of:  # another store knows the base product only by its SKU
            values["pack_of"] = packs.label_of_base(one, packs.find_for_sale([one.pack_of]))[0]
        yield [writing.cell_of(value) for value in values.values()]


def _read_stock() -> Iterator[list[Value]]:
    for one in _read_all(stock_lists.overview):
        units = one.stock.on_hand if one.counted else None
        yield [one.product.sku, one.product.barcode, one.product.name, units]


def _read_stock_by_location() -> Iterator[list[Value]]:
    """Yield a row for each product at the main location, and for each counted stock at another open one."""
    for place in shop.current().all_locations:
        for one in () if place.closed else _read_all(partial(stock_lists.overview, location=place.location)):
            if one.counted or place.location == MAIN:
                units = one.stock.on_hand if one.counted else None
                yield [one.product.sku, one.product.barcode, one.product.name, units, place.name]


def _read_prices() -> Iterator[list[Value]]:
    for one in _read_all(products.find_page):
        yield [one.sku, one.barcode, one.price]


def _read_customers() -> Iterator[list[Value]]:
    for one in _read_all(users.find_page):
        yield [getattr(one, name) for name in own_exports.COLUMNS["customers"]]


def _by_sku(row: list[Value]) -> str:
    return normalization.normalize_code(str(row[0]))


_SOURCES: dict[str, tuple[Callable[[], Iterator[list[Value]]], Callable[[list[Value]], str]]] = {
    "products": (_read_products, _by_sku),
    "stock": (_read_stock, _by_sku),
    "prices": (_read_prices, _by_sku),
    "customers": (_read_customers, lambda row: normalization.normalize_email(str(row[1]))),
}
"""Where the rows come from, and by what they are sorted."""
