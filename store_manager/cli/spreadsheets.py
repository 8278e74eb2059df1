"""`store-manager import` and `export`: options, progress and output. `store_manager.spreadsheets` reads and writes."""

from __future__ import annotations

import time
from collections import Counter
from contextlib import closing, contextmanager
from pathlib import Path
from shlex import quote
from typing import TYPE_CHECKING, Any

import click
from rich.console import Console
from rich.progress import BarColumn, MofNCompleteColumn, Progress, TextColumn, TimeRemainingColumn

from store_manager import logs
from store_manager.controllers.spreadsheets import check_line, read_lines
from store_manager.database import connections
from store_manager.errors import Contended, DatabaseUnavailable, KeyInUse
from store_manager.http.fields import DECIMAL_PLACES
from store_manager.models.batches import CHANGED, CREATED, REFUSED, UNCHANGED, UNKNOWN
from store_manager.money import decimal_places
from store_manager.services.batches import runs
from store_manager.services.catalogue import products
from store_manager.services.common import texts
from store_manager.services.customers import users
from store_manager.services.stock import balances
from store_manager.settings import load
from store_manager.spreadsheets import imports, reading, writing
from store_manager.spreadsheets.columns import DELIVERY, KINDS, NAMES
from store_manager.spreadsheets.encodings import ENCODINGS
from store_manager.spreadsheets.numbers import DECIMAL_SIGNS

if TYPE_CHECKING:
    from collections.abc import Callable, Iterator
    from typing import BinaryIO

    from store_manager.services.batches.runs import Batch
    from store_manager.services.common.pages import Page
    from store_manager.settings import Settings
    from store_manager.spreadsheets.imports import Plan
    from store_manager.spreadsheets.reading import Line, Sheet
    from store_manager.spreadsheets.writing import Value

out = Console(highlight=False, soft_wrap=True)

SHOWN = 20
"""How many rows of each kind are shown without `--all`."""

PATIENCE_S = 90.0
"""How long one piece is sent again while the database does not answer, or an interrupted call may still be at work."""

PAUSE_S = 2.0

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
        yield


@contextmanager
def _progress(title: str, total: int | None) -> Iterator[Callable[[int], None]]:
    """Show how many rows are done, on a terminal."""
    bar = Progress(
        TextColumn("{task.description}"), BarColumn(), MofNCompleteColumn(), TimeRemainingColumn(), transient=True
    )
    with bar:
        task = bar.add_task(title, total=total)
        yield lambda rows: bar.advance(task, rows)


def _read_named(_context: click.Context, _option: click.Parameter, given: tuple[str, ...]) -> dict[str, str]:
    """Return the fields that people name for headers, as `Article=sku`; `Article=` leaves that column out."""
    named = {}
    for text in given:
        header, sign, field = text.rpartition("=")
        if not sign or (field and field not in NAMES):
            raise click.BadParameter(f"write HEADER=FIELD, with one of these fields: {', '.join(NAMES)}")
        named[header] = field
    return named


@click.command("import")
@click.argument("file", type=click.Path(exists=True, dir_okay=False, path_type=Path), required=False)
@click.option("--as", "kind", type=click.Choice(list(KINDS)), help="What the file is, if its columns do not tell.")
@click.option("--preview", is_flag=True, help="Change nothing, and show what would change.")
@click.option("--undo", is_flag=True, help="Take back what was imported from FILE, or under --reference.")
@click.option("--yes", is_flag=True, help="Do not ask for confirmation.")
@click.option("--all", "show_all", is_flag=True, help=f"Show every row, not only the first {SHOWN} of each kind.")
@click.option(
    "--reference", help="What people call it, such as the number of a delivery, which needs one; else the file's name."
)
@click.option("--column", "named", multiple=True, metavar="HEADER=FIELD", callback=_read_named, help="Name a column.")
@click.option("--decimal", type=click.Choice(DECIMAL_SIGNS), help="The decimal sign, if 1,234 is unclear.")
@click.option("--encoding", type=click.Choice(ENCODINGS), help="The encoding of a CSV file, if it can't be told.")
@click.option("--sheet", help="Which sheet of a workbook to read, if several have a table.")
def import_(file: Path | None, *, preview: bool, undo: bool, yes: bool, show_all: bool, **options: Any) -> None:
    """Bring in FILE (CSV or .xlsx): products, prices, stock, a delivery or customers.

    First it shows what will change. The same file can be imported again after an interruption: nothing is done twice.
    It exits with 1 if a row is wrong or refused.
    """
    settings, reference = load(), options.pop("reference")
    DECIMAL_PLACES.set(decimal_places(settings.store_currency))
    if file is None:
        if not (undo and reference):
            raise click.UsageError("Name a file; `--undo` takes a --reference instead")
        with _connected(settings):
            _undo(reference)
        return
    hints = reading.Hints(
        kind=options["kind"],
        encoding=options["encoding"],
        decimal_sign=options["decimal"],
        sheet=options["sheet"],
        named=options["named"],
    )
    with (
        file.open("rb") as source,
        reading.read(source, currency=settings.store_currency, hints=hints, check=check_line) as sheet,
    ):
        reference = reference or imports.reference_of(sheet, file.name)
        if undo:
            with _connected(settings):
                _undo(reference)
            return
        shown = sheet.rows if show_all else SHOWN
        _describe(sheet, file.name, shown)
        with _connected(settings):
            importer = _Importer(sheet, imports.plan(sheet, reference), settings.store_currency, shown)
            importer.preview()
            if preview or not importer.has_work:
                raise SystemExit(importer.is_incomplete)
            if sheet.wrong and sheet.kind.name == DELIVERY:
                raise click.ClickException("Correct these cells first: a delivery is booked as a whole.")
            if not yes:
                click.confirm("Import these rows?", abort=True)
            importer.run()
            raise SystemExit(importer.is_incomplete)


def _describe(sheet: Sheet, name: str, shown: int) -> None:
    """Say how a file was read, and which cells are wrong."""
    details = [f"{_count(sheet.rows)} of {sheet.kind.name}"]
    if sheet.encoding and not sheet.encoding.startswith("utf"):
        details.append(f"read as {sheet.encoding}")
    if sheet.skipped:
        details.append(f"{sheet.skipped:,} without a value left out")
    out.print(f"{name}: {', '.join(details)}", markup=False)
    if sheet.unread:
        columns = ", ".join(f"{letter} “{header}”" for letter, header in sheet.unread.items())
        out.print(f"Columns that are not read: {columns}", markup=False)
    if sheet.wrong:
        out.print(f"{_count(sheet.wrong)} with a wrong cell left out:")
        wrong = (cell for line in sheet.lines() for cell in line.wrong)
        for number, cell in enumerate(wrong):
            if number == shown:
                out.print("  …")
                break
            out.print(f"  {cell.place}: {cell.message}", markup=False)


class _Importer:
    """Sends a file in pieces, and counts and shows what becomes of its rows."""

    def __init__(self, sheet: Sheet, plan: Plan, currency: str, shown: int) -> None:
        self._sheet, self._plan, self._currency, self._shown = sheet, plan, currency, shown
        self._counts: Counter[str] = Counter()

    @property
    def has_work(self) -> bool:
        """Whether a row would change something, or was perhaps not done yet."""
        return bool(self._counts[CREATED] or self._counts[CHANGED] or self._plan.begun)

    @property
    def is_incomplete(self) -> bool:
        """Whether some rows are left, which is exit status 1."""
        return bool(self._sheet.wrong or self._counts[REFUSED] or self._counts[UNKNOWN])

    def preview(self) -> None:
        """Show what would become of each row. What was sent before is not looked at again."""
        begun = 0
        with _progress("Comparing with the store", self._sheet.rows - self._sheet.wrong) as advance:
            for piece, lines in imports.split(self._sheet):
                if piece in self._plan.begun:
                    begun += len(lines)
                else:
                    self._note(lines, self._send(piece, lines, preview=True), {CREATED, CHANGED, REFUSED})
                advance(len(lines))
        if begun:
            out.print(f"{_count(begun)} imported before as “{self._plan.reference}”.", markup=False)
        self._sum_up("Would be")

    def run(self) -> None:
        """Change the store."""
        self._counts.clear()
        done = 0
        try:
            with _progress("Importing", self._sheet.rows - self._sheet.wrong) as advance:
                for piece, lines in imports.split(self._sheet):
                    self._note(lines, self._send(piece, lines), {REFUSED, UNKNOWN})
                    advance(len(lines))
                    done += len(lines)
        except (KeyboardInterrupt, DatabaseUnavailable) as error:
            why = "Interrupted." if isinstance(error, KeyboardInterrupt) else error.message
            raise click.ClickException(
                f"{why} {_count(done)} done. Run the same command again to go on, or with --undo to take them back."
            ) from error
        self._sum_up("Done, with what was imported before:" if self._plan.begun else "Done:")
        out.print(
            f"To take it back: store-manager import --undo --reference {quote(self._plan.reference)}", markup=False
        )

    def _sum_up(self, title: str) -> None:
        counts = [f"{count:,} {_OUTCOMES[outcome]}" for outcome, count in self._counts.items() if count]
        out.print(f"{title} {', '.join(counts) or 'nothing'}")

    def _send(self, piece: int, lines: list[Line], *, preview: bool = False) -> Batch:
        """Send a piece until each of its rows has an outcome, or `PATIENCE_S` are over."""
        kind = self._sheet.kind.batch_kind
        given = read_lines(kind, [line.values for line in lines])
        end = time.monotonic() + PATIENCE_S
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
                if time.monotonic() > end or all(line.outcome != UNKNOWN for line in batch.lines):
                    return batch
            except (DatabaseUnavailable, KeyInUse):
                if time.monotonic() > end:
                    raise
            time.sleep(PAUSE_S)

    def _note(self, lines: list[Line], batch: Batch, outcomes: set[str]) -> None:
        """Count what became of a piece, and show the first rows with each of these outcomes."""
        for line, done in zip(lines, batch.lines, strict=True):
            self._counts[done.outcome] += 1
            if done.outcome in outcomes and self._counts[done.outcome] <= self._shown:
                out.print(f"  {_describe_outcome(self._sheet, line, done)}", markup=False)


def _describe_outcome(sheet: Sheet, line: Line, done: runs.Line) -> str:
    name = next(str(line.values[key]) for key in sheet.kind.keys if key in line.values)
    if done.problem is not None:
        errors = done.problem.details.get("errors") or [{"param": sheet.kind.keys[0]}]
        return f"{sheet.place_of(line, errors[0]['param'])} {name}: {done.problem.message}"
    if done.before is None:
        values = (str(value) for key, value in line.values.items() if key not in sheet.kind.keys)
        return f"row {line.row} {name}: new, {', '.join(values)}"
    changes = (f"{field} {_show(done.before[field])} -> {_show(value)}" for field, value in (done.after or {}).items())
    return f"row {line.row} {name}: {', '.join(changes)}"


def _count(rows: int) -> str:
    return f"{rows:,} row{'' if rows == 1 else 's'}"


def _show(value: Any) -> str:
    return "(none)" if value is None else str(value)


def _undo(reference: str) -> None:
    """Take back all batches with a reference, the newest first."""
    heads = list(imports.find_batches(reference))
    if not heads:
        raise click.ClickException(f"Nothing was imported as “{reference}”")
    counts: Counter[str] = Counter()
    with _progress("Taking back", len(heads)) as advance:
        for head in heads:
            batch = _undo_one(head.batch_id)
            for line in batch.lines:
                if line.taken_back is not None:
                    counts[line.taken_back] += 1
                if line.taken_back == REFUSED and line.problem is not None and counts[REFUSED] <= SHOWN:
                    out.print(f"  {_name_of(line)}: {line.problem.message}", markup=False)
            advance(1)
    out.print(f"{_count(counts[CHANGED])} taken back, {counts[REFUSED] + counts[UNKNOWN]:,} refused")
    raise SystemExit(bool(counts[REFUSED] or counts[UNKNOWN]))


def _name_of(line: runs.Line) -> str:
    """Return the SKU of the product of a line; without a product that is on sale, the id."""
    found = products.find_named([{"product_id": line.product_id}])[0] if line.product_id else []
    return found[0].sku if found else str(line.product_id or line.user_id)


def _undo_one(batch_id: Any) -> Batch:
    end = time.monotonic() + PATIENCE_S
    while True:
        try:
            return runs.undo(batch_id)
        except (Contended, DatabaseUnavailable):
            if time.monotonic() > end:
                raise
        time.sleep(PAUSE_S)


@click.command()
@click.argument("what", type=click.Choice(list(writing.COLUMNS)))
@click.argument("file", type=click.File("wb", atomic=True), default="-")
def export(what: str, file: BinaryIO) -> None:
    """Write WHAT into FILE: .xlsx for a workbook, else CSV; without FILE, print it.

    `store-manager import` reads it back to the same values.
    """
    is_workbook = str(getattr(file, "name", "")).lower().endswith(".xlsx")
    read_rows, key = _SOURCES[what]
    with _connected(load()), writing.open_writer(file, what, is_workbook=is_workbook) as writer:
        for row in writing.sort_rows(read_rows(), key):
            writer.write(row)


def _read_all(find_page: Callable[..., Page[Any]]) -> Iterator[Any]:
    cursor: str | None = None
    while True:
        page = find_page(limit=100, cursor=cursor)
        yield from page.items
        cursor = page.next
        if cursor is None:
            return


def _read_products() -> Iterator[list[Value]]:
    for one in _read_all(products.find_page):
        yield [one.sku, one.barcode, one.name, one.price, one.category, one.low_stock_at, one.description]


def _read_stock() -> Iterator[list[Value]]:
    for one in _read_all(balances.overview):
        units = one.stock.on_hand if one.counted else None
        yield [one.product.sku, one.product.barcode, one.product.name, units]


def _read_prices() -> Iterator[list[Value]]:
    for one in _read_all(products.find_page):
        yield [one.sku, one.barcode, one.price]


def _read_customers() -> Iterator[list[Value]]:
    for one in _read_all(users.find_page):
        yield [one.name, one.email, one.phone]


def _by_sku(row: list[Value]) -> str:
    return texts.identity_of(str(row[0]))


_SOURCES: dict[str, tuple[Callable[[], Iterator[list[Value]]], Callable[[list[Value]], str]]] = {
    "products": (_read_products, _by_sku),
    "stock": (_read_stock, _by_sku),
    "prices": (_read_prices, _by_sku),
    "customers": (_read_customers, lambda row: texts.identity_of_email(str(row[1]))),
}
"""Where the rows come from, and by what they are sorted."""
