"""`store-manager undo`: options, progress and output."""

from __future__ import annotations

import sys
from collections import Counter
from datetime import UTC
from itertools import islice
from typing import TYPE_CHECKING

import click

from store_manager.cli.spreadsheets.connection import connected, renewing_sums
from store_manager.cli.spreadsheets.import_reports import SHOWN, count_rows, list_balances, list_changes, out
from store_manager.models.batches import LineOutcome
from store_manager.models.locations import MAIN
from store_manager.services.batches import actions, undos
from store_manager.services.batches.actions import Undone
from store_manager.services.batches.undos import Subject
from store_manager.services.shop import regions
from store_manager.services.spreadsheets import sending
from store_manager.settings import load
from store_manager.utils.progress import showing_task

if TYPE_CHECKING:
    from collections.abc import Iterable
    from uuid import UUID

    from store_manager.models.batches import BatchLine
    from store_manager.services.batches.undos import UndoLine, UndoPart
    from store_manager.settings import Settings

_STATES = {
    None: "",
    Undone.ALL: " (undone)",
    Undone.SOME: " (partly undone)",
    Undone.NONE: " (undo refused)",
    Undone.UNCHECKED: " (undo tried)",
}
_REMOVALS = {
    Subject.PRODUCT: "retired",
    Subject.CUSTOMER: "deleted",
    Subject.GIFT_CARD: "emptied",
    Subject.SALE: "removed",
    Subject.SUPPLIER: "retired",
    Subject.PURCHASE_ORDER: "closed",
}


@click.command("undo")
@click.argument("action_id", type=click.UUID, required=False)
@click.option("--search", metavar="TEXT", help="List only the actions with this text in their reference or note.")
@click.option("--preview", is_flag=True, help="Change nothing, and show what would change.")
@click.option("--yes", is_flag=True, help="Do not ask.")
@click.option("--all", "show_all", is_flag=True, help=f"Show every row or action, not only the first {SHOWN}.")
def undo(action_id: UUID | None, search: str | None, *, preview: bool, yes: bool, show_all: bool) -> None:
    """Undo one import, delivery, count or edit. Without ACTION_ID, list the latest ones with their ids.

    It first shows what will change, and asks. It can be repeated after an interruption: nothing is undone twice. It
    exits with 1 if a row is refused.
    """
    if action_id is None and (preview or yes):
        raise click.UsageError("Name the action's id. `store-manager undo` alone lists the latest ones")
    if action_id and search is not None:
        raise click.UsageError("--search only lists actions: it takes no id")
    settings = load()
    shown = sys.maxsize if show_all else SHOWN
    with connected(settings, will_write=bool(action_id) and not preview):
        if action_id is None:
            _list_actions(settings, search or "", shown)
            return
        heads = actions.list_batches(action_id)
        out.print(_describe_action(settings, heads[0]))
        parts = sending.finish_undo(undos.preview, heads)
        expected = _count("Comparing with the store", heads, parts, {LineOutcome.CHANGED, LineOutcome.REFUSED}, shown)
        out.print(f"Would be {_sum_up(expected, expected[LineOutcome.REFUSED])}")
        if preview:
            raise SystemExit(bool(expected[LineOutcome.REFUSED]))
        if expected[LineOutcome.CHANGED] and not yes:
            click.confirm("Undo these rows?", abort=True)
        with renewing_sums(settings):
            done = _count("Undoing", heads, sending.finish_undo(undos.undo, heads), {LineOutcome.REFUSED}, shown)
        out.print(f"Done: {_sum_up(expected, done[LineOutcome.REFUSED])}")
        raise SystemExit(bool(done[LineOutcome.REFUSED]))


def _list_actions(settings: Settings, text: str, shown: int) -> None:
    with showing_task("Searching the actions"):
        found = list(islice(actions.search(text), shown))
    for action in found:
        out.print(f"{action.first.batch_id}  {_describe_action(settings, action.first)}{_STATES[action.undone]}")
    out.print("To undo one: store-manager undo ID" if found else "There is no such action.")


def _describe_action(settings: Settings, first: BatchLine) -> str:
    """Return such as `2027-01-09 15:40, adjustments, 4711, by Ada`."""
    at = first.created_at.replace(tzinfo=UTC).astimezone(regions.timezone_of(settings))
    facts = (f"{at:%F %R}", first.kind, first.reference, first.note, first.created_by and f"by {first.created_by}")
    return ", ".join(filter(None, facts))


def _count(task: str, heads: list[BatchLine], parts: Iterable[UndoPart], listed: set[str], shown: int) -> Counter[str]:
    """Count the lines by outcome, and show the first ones of each of the `listed` outcomes."""
    counts: Counter[str] = Counter()
    left = len(heads)
    with showing_task(task, left) as advance:
        for part in parts:
            for line in part.lines:
                counts[line.outcome] += 1
                if line.outcome in listed and counts[line.outcome] <= shown:
                    out.print(f"  {_describe_line(line)}")
            advance(left - part.left)
            left = part.left
    if any(counts[outcome] > shown for outcome in listed):
        out.print("  … --all shows the others")
    return counts


def _describe_line(line: UndoLine) -> str:
    """Return such as `A1 Mug: price 9.90 -> 9.50`, or `A2 Cup: retired, with 4 in stock`."""
    names = (line.product.sku if line.product else "", line.name or line.subject.replace("_", " "))
    name = " ".join(filter(None, names)) + ("" if line.location == MAIN else f" at {line.location}")
    if line.problem is not None:
        return f"{name}: refused. {line.problem.message}"
    if line.former is None:
        balances = [str(line.present["balance"])] if "balance" in line.present else list_balances(line.present)
        return f"{name}: {_REMOVALS[line.subject]}" + (f", with {', '.join(balances)}" if balances else "")
    if line.subject == Subject.CUSTOMER:
        return f"{name}: {', '.join(line.former)} taken off"
    if "state" in line.former or "retired" in line.former:
        return f"{name}: {'retired again' if 'state' in line.former else 'restored'}"
    return f"{name}: {', '.join(list_changes({field: line.present.get(field) for field in line.former}, line.former))}"


def _sum_up(expected: Counter[str], refused: int) -> str:
    """Count by the preview, because a repeated request can't tell which lines its first attempt has undone."""
    undone = max(expected[LineOutcome.CHANGED] + expected[LineOutcome.REFUSED] - refused, 0)
    summary = f"{count_rows(undone)} undone, {refused:,} refused"
    needless = expected[LineOutcome.UNCHANGED]
    return f"{summary}, {needless:,} with nothing to undo" if needless else summary
