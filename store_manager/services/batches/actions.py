"""An action: the batches that one click or command has sent, such as an import. It is undone as a whole.

An action has the id of its first batch, and each further batch names that id. A reference is only a name for people.

The batches of older releases name no action. Those senders cut their lines into full batches, and sent them one after
the other. So such a batch continues another only if all of this holds:

| the other batch                                | which keeps apart                                   |
|------------------------------------------------|-----------------------------------------------------|
| has the same kind, reference, note and sender  | the first units of two products                     |
| is full, or is a part of a category            | two deliveries under one reference                  |
| is the last such batch, at most `MAX_GAP` ago  | a file that was imported again on another occasion  |
"""

from __future__ import annotations

from dataclasses import dataclass
from datetime import timedelta
from functools import partial
from typing import TYPE_CHECKING

from store_manager.dao import batches as batch_rows
from store_manager.errors import BatchNotFound
from store_manager.models.batches import LineOutcome
from store_manager.models.text_enums import TextEnum
from store_manager.services.batches import records, runs
from store_manager.services.requests.paging import Page
from store_manager.services.text.normalization import normalize_code
from store_manager.utils import parallel

if TYPE_CHECKING:
    from collections.abc import Iterable, Iterator
    from uuid import UUID

    from store_manager.models.batches import BatchLine

MAX_GAP = timedelta(minutes=5)
MAX_DURATION = timedelta(hours=6)
"""How long an action of an older release has paused between two batches, and how long it has taken in all."""

MAX_CHECKED_BATCHES = 20
"""To learn what an undo has achieved, every line has to be read. That takes too long for a larger action."""

SEARCHED_TOGETHER = 50


class Undone(TextEnum):
    """What the undos of an action have achieved."""

    ALL = "all"
    SOME = "some"
    NONE = "none"
    UNCHECKED = "unchecked"


@dataclass(frozen=True)
class ListedAction:
    """The head of an action's first batch. `undone` is None if nobody has tried an undo."""

    first: BatchLine
    undone: Undone | None


def list_batches(action_id: UUID) -> list[BatchLine]:
    """Return the heads of an action's batches, oldest first. The id of any of them names it. Raises `BatchNotFound`."""
    named = _get_head(action_id)
    if named.action_id not in (None, named.batch_id):
        named = _get_head(named.action_id)
    begun = [named] if named.action_id else _list_older_batches(named)
    # An import that went on after the upgrade names the last batch from before it.
    scopes = {records.scope_of_action(head.batch_id) for head in (begun[0], begun[-1])}
    return begun + sorted((head for scope in scopes for head in records.list_heads(scope)), key=records.position_of)


def _get_head(batch_id: UUID) -> BatchLine:
    head = batch_rows.find_heads([batch_id]).get(batch_id)
    if head is None:
        raise BatchNotFound(f"There is no action {batch_id}.")
    return head


def _list_older_batches(named: BatchLine) -> list[BatchLine]:
    """Return the batches that an older release has sent together with this one, oldest first."""
    between = (named.created_at - MAX_DURATION, named.created_at + MAX_DURATION)
    nearby = records.list_heads(records.scopes_of(named.reference)[-1], between)
    alike = {head.batch_id: head for head in (*nearby, named) if _origin_of(head) == _origin_of(named)}
    first_ids = _find_first_ids(alike.values())
    together = [head for head in alike.values() if first_ids.get(head.batch_id) == first_ids[named.batch_id]]
    return sorted(together, key=records.position_of)


def _origin_of(head: BatchLine) -> tuple[object, ...]:
    return head.kind, head.reference, head.note, head.created_by


def _find_first_ids(heads: Iterable[BatchLine]) -> dict[UUID, UUID]:
    """Return for each of these batches that names no action the first one of its action, as far as they show it."""
    older = sorted((head for head in heads if head.action_id is None), key=records.position_of)
    full_ids = batch_rows.find_full(head.batch_id for head in older)
    latest: dict[tuple[object, ...], BatchLine] = {}
    first_ids: dict[UUID, UUID] = {}
    for head in older:
        first_ids[head.batch_id] = head.batch_id
        previous = latest.get(_origin_of(head))
        if previous is not None and head.created_at - previous.created_at <= MAX_GAP:
            has_more = previous.batch_id in full_ids or previous.next_cursor
            first_ids[head.batch_id] = first_ids[previous.batch_id] if has_more else head.batch_id
        latest[_origin_of(head)] = head
    return first_ids


def find_page(*, limit: int, cursor: str | None, reference: str | None = None) -> Page[ListedAction]:
    """Return a page of the actions that the caller may read, or of those with this reference, newest first."""
    scope = records.scopes_of(reference)[-1]
    page = records.find_page(scope, limit=limit, cursor=cursor, read_heads=partial(_read_first_heads, scope))
    firsts = [head for head in page.items if runs.is_readable(head.batch_id)]
    # An undo ends with the first batch. Where that one is full, an interrupted undo may show only in later ones.
    full_ids = batch_rows.find_full(head.batch_id for head in firsts if not head.taken_back_at)
    in_doubt = [head.batch_id for head in firsts if head.taken_back_at or head.batch_id in full_ids]
    undone = dict(parallel.read_each(_read_undone, in_doubt))
    return Page([ListedAction(head, undone.get(head.batch_id)) for head in firsts], page.next)


def search(text: str) -> Iterator[ListedAction]:
    """Yield the actions that have a text in their reference or note, whatever its letter case, newest first."""
    wanted = normalize_code(text)
    cursor: str | None = None
    while True:
        page = find_page(limit=SEARCHED_TOGETHER, cursor=cursor)
        for action in page.items:
            if wanted in normalize_code(f"{action.first.reference or ''} {action.first.note or ''}"):
                yield action
        cursor = page.next
        if cursor is None:
            return


def _read_first_heads(scope: str, batch_ids: list[UUID]) -> dict[UUID, BatchLine]:
    """Return the heads of those batches that begin an action. The ids follow each other in this scope."""
    heads = batch_rows.find_heads(batch_ids)
    first_ids = {batch_id: head.action_id for batch_id, head in heads.items()}
    if older := [head for head in heads.values() if head.action_id is None]:
        start = min(head.created_at for head in older)
        before = records.list_heads(scope, (start - MAX_GAP, start))
        first_ids |= _find_first_ids([*before, *older])
    return {batch_id: head for batch_id, head in heads.items() if first_ids[batch_id] == batch_id}


def _read_undone(action_id: UUID) -> Undone | None:
    heads = list_batches(action_id)
    if not any(head.taken_back_at for head in heads):
        return None
    if len(heads) > MAX_CHECKED_BATCHES:
        return Undone.UNCHECKED if all(head.taken_back_at for head in heads) else Undone.SOME
    batches = [records.read(rows) for head in heads if (rows := batch_rows.find(head.batch_id))]
    if not any(map(runs.list_standing, batches)):
        return Undone.ALL
    has_undone = any(line.taken_back == LineOutcome.CHANGED for batch in batches for line in batch.lines)
    return Undone.SOME if has_undone else Undone.NONE
