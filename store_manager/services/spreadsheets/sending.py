"""Sends a file to the store piece by piece, as `imports` has planned it, and undoes an action.

Both try again while the database does not respond. A client of the API sends the pieces to `/batches` itself.
"""

from __future__ import annotations

import time
from collections import Counter
from typing import TYPE_CHECKING, Any

from store_manager.errors import Contended, DatabaseUnavailable, KeyInUse, OutcomeUnknown
from store_manager.models.batches import LineOutcome
from store_manager.services.batches import runs
from store_manager.services.batches.previews import COMPARED_KINDS, EXPECTED
from store_manager.services.catalogue import supplier_matches
from store_manager.services.spreadsheets import imports
from store_manager.services.spreadsheets.layout.kinds import DELIVERY
from store_manager.services.spreadsheets.sheets import Spool

if TYPE_CHECKING:
    from collections.abc import Callable, Iterator, Sequence
    from datetime import datetime
    from uuid import UUID

    from store_manager.models import BatchLine
    from store_manager.services.batches.runs import Batch
    from store_manager.services.batches.undos import UndoPart
    from store_manager.services.spreadsheets.imports import Plan, ReadLines
    from store_manager.services.spreadsheets.sheets import Line, Sheet

PATIENCE_S = 90.0
"""How long one piece is sent again while the database does not respond, or an interrupted call may still be at work."""

PAUSE_S = 2.0


class Sender:
    """Previews a file and then imports it, and counts the outcomes of its rows. Close it afterwards.

    Both steps call `on_row` for each row once it is counted, and `on_piece` with the number of rows of each piece.
    `counted_at` dates the counts that have no time of their own.
    """

    def __init__(
        self, sheet: Sheet, plan: Plan, read_lines: ReadLines, currency: str, counted_at: datetime | None = None
    ) -> None:
        self.sheet, self.plan, self._read_lines, self._currency = sheet, plan, read_lines, currency
        self._counted_at = counted_at
        self.counts: Counter[str] = Counter()
        """The rows of the latest step, by outcome."""
        self.refusals: dict[int, str] = {}
        """Why the store has refused a row or a part of it, by the number of the row."""
        self.rows_sent = 0
        """How many rows are in the pieces that `run` has finished."""
        self.action_id: UUID | None = None
        """What undoes those pieces."""
        self._seen: Spool[list[dict[str, Any] | None]] = Spool()
        """For each piece, the values that the preview saw. They are kept on disk, as the rows are."""

    def close(self) -> None:
        """Remove the temporary file."""
        self._seen.close()

    @property
    def has_work(self) -> bool:
        """Whether a row would change something, or was perhaps not done yet."""
        return bool(self.counts[LineOutcome.CREATED] or self.counts[LineOutcome.CHANGED] or self.plan.begun)

    @property
    def refuses_all(self) -> bool:
        """Whether the preview has refused every row."""
        return not (self.has_work or self.counts[LineOutcome.UNCHANGED])

    @property
    def is_incomplete(self) -> bool:
        """Whether a row has a wrong cell, was refused, or has an unknown outcome."""
        return bool(self.sheet.refused or self.sheet.incomplete or self.refusals or self.counts[LineOutcome.UNKNOWN])

    @property
    def has_rows_to_correct(self) -> bool:
        """Whether it is incomplete for another reason than rows that wait for an answer."""
        return bool(self.sheet.wrong or self.sheet.incomplete or self.refusals or self.counts[LineOutcome.UNKNOWN])

    @property
    def is_partial_delivery(self) -> bool:
        """Whether `run` would book a delivery without its wrong rows. A delivery must be booked as a whole."""
        return bool(self.has_work and self.sheet.refused and self.sheet.kind.name == DELIVERY)

    def preview(self, on_row: Callable[[Line, runs.Line], None], on_piece: Callable[[int], None]) -> None:
        """Compare the rows with the store. Of the rows that were sent before, only the refused ones are compared."""
        for piece, lines in imports.split(self.sheet):
            numbers = [number for number in range(len(lines)) if self.plan.is_open(piece, number)]
            found = self._send(piece, self._read(lines), preview=True).lines if numbers else []
            for number in numbers:
                self._count(lines[number], found[number])
                on_row(lines[number], found[number])
            self._seen.add([done.before for done in found])
            on_piece(len(lines))

    def check_reference(self) -> None:
        """Raise `ReferenceTaken` if a colleague has booked another delivery under the reference since the preview."""
        if self.sheet.kind.name == DELIVERY:
            imports.plan(self.sheet, imports.reference_of(self.sheet, ""), self._read_lines)

    def remember_choices(self, *, is_confirmed: bool, has_named_columns: bool) -> None:
        """Keep the user's matches for later files. Keep the layout and accepted costs too, unless no row comes in."""
        if is_confirmed and not self.refuses_all:
            imports.confirm_layout(self.sheet)
        elif has_named_columns and not self.refuses_all:
            imports.remember_columns(self.sheet)
        for _, supplier, match in self.sheet.new_matches:
            if match["accepted_cost"] is None or not self.refuses_all:
                supplier_matches.remember(supplier, match)

    def run(self, on_row: Callable[[Line, runs.Line], None], on_piece: Callable[[int], None]) -> None:
        """Change the store. A row is refused if somebody has changed its values since the preview.

        Raises `KeyReused` if somebody has just booked another delivery under the reference.
        """
        self.counts.clear()
        self.refusals.clear()
        for (piece, lines), seen in zip(imports.split(self.sheet), self._seen, strict=True):
            batch = self._send(piece, self._read(lines, seen))
            self.action_id = batch.head.action_id or batch.head.batch_id
            for line, done in zip(lines, batch.lines, strict=True):
                self._count(line, done)
                on_row(line, done)
            on_piece(len(lines))
            self.rows_sent += len(lines)

    def _read(self, lines: list[Line], seen: Sequence[dict[str, Any] | None] = ()) -> list[dict[str, Any]]:
        """Return lines as a batch takes them, each with what its preview saw."""
        kind = self.sheet.kind.batch_kind
        given = self._read_lines(kind, [line.values for line in lines])
        if seen and kind in COMPARED_KINDS:
            return [values | {EXPECTED: before} for values, before in zip(given, seen, strict=True)]
        return given

    def _send(self, piece: int, given: list[dict[str, Any]], *, preview: bool = False) -> Batch:
        """Send a piece until each of its rows has an outcome, or none has got one for `PATIENCE_S`."""
        kind = self.sheet.kind.batch_kind
        end, left = time.monotonic() + PATIENCE_S, len(given)
        while True:
            try:
                batch = runs.run(
                    kind,
                    given,
                    action_id=self.action_id,
                    reference=self.plan.reference,
                    key=None if preview else runs.key_of(kind, self.plan.key_of(piece)),
                    preview=preview,
                    currency=self._currency,
                    counted_at=self._counted_at,
                )
                unknown = sum(line.outcome == LineOutcome.UNKNOWN for line in batch.lines)
                if unknown < left:
                    end, left = time.monotonic() + PATIENCE_S, unknown
                if time.monotonic() > end or not unknown:
                    return batch
            except DatabaseUnavailable, OutcomeUnknown, KeyInUse:
                if time.monotonic() > end:
                    raise
            time.sleep(PAUSE_S)

    def _count(self, line: Line, done: runs.Line) -> None:
        self.counts[done.outcome] += 1
        if done.problem is not None:
            self.refusals[line.row] = done.problem.message


def finish_undo(step: Callable[[list[BatchLine], str | None], UndoPart], heads: list[BatchLine]) -> Iterator[UndoPart]:
    """Yield the parts of an undo or its preview. Each is tried for `PATIENCE_S`, until all its lines have an outcome.

    Raises the errors of the database after that time.
    """
    cursor: str | None = None
    end = time.monotonic() + PATIENCE_S
    while True:
        try:
            part = step(heads, cursor)
            if any(line.outcome == LineOutcome.UNKNOWN for line in part.lines):
                raise OutcomeUnknown("The database did not respond for some rows. Run the same command again.")  # noqa: TRY301 - tried again as the others
        except DatabaseUnavailable, OutcomeUnknown, Contended:
            if time.monotonic() > end:
                raise
            time.sleep(PAUSE_S)
            continue
        yield part
        if part.next is None:
            return
        cursor = part.next
        end = time.monotonic() + PATIENCE_S
