"""The batches and their lines. The services decide what a line does."""

from __future__ import annotations

from typing import TYPE_CHECKING
from uuid import UUID, uuid4

from store_manager.dao import chunks, conditional
from store_manager.database.statements import declare, run_batch
from store_manager.models.batches import BatchLine

if TYPE_CHECKING:
    from collections.abc import Iterable
    from datetime import datetime

MAX_KEYS = 50
"""Of how many batches one statement reads what belongs to the whole batch."""

LINE_COLUMNS = ("product_id", "user_id", "before", "after", "outcome", "problem", "taken_back")
"""The columns of a line that change."""

_KEY = ("batch_id", "line")

_FIND = declare(BatchLine, "SELECT {columns} FROM {table} WHERE batch_id = ?")
_FIND_HEADS = declare(BatchLine, "SELECT {columns} FROM {table} WHERE batch_id IN ? PER PARTITION LIMIT 1")
_INSERT = declare(BatchLine, "INSERT INTO {table} ({columns}) VALUES ({markers}) IF NOT EXISTS")
_INSERT_LINE = declare(BatchLine, "INSERT INTO {table} ({columns}) VALUES ({markers})", columns=(*_KEY, *LINE_COLUMNS))
_CHANGE = declare(
    BatchLine,
    "UPDATE {table} SET change_id = ?, busy_until = ?, taken_back_at = ?, taken_back_by = ? WHERE batch_id = ? "
    "IF change_id = ?",
)
_CHANGE_LINE = declare(
    BatchLine, "UPDATE {table} SET {assignments} WHERE batch_id = ? AND line = ?", columns=LINE_COLUMNS
)


def insert(lines: list[BatchLine]) -> bool:
    """Write a new batch, whose first line has the columns of the whole batch; return whether this one is in place.

    Consistency: LWT, one batch, conditioned on the absence of the first line. Safe to send again. Partition:
    (batch_id).
    """
    head, *others = lines
    parts = [
        (_INSERT, head.values_to_insert()),
        *((_INSERT_LINE, line.values_to_insert((*_KEY, *LINE_COLUMNS))) for line in others),
    ]
    return conditional.apply(lambda: run_batch(parts), lambda: _wrote(head.batch_id, head.change_id))


def find(batch_id: UUID, *, serial: bool = False) -> list[BatchLine]:
    """Return the lines of a batch, each with the columns of the whole batch; none if there is no such batch.

    Consistency: the read level, or SERIAL when asked. Idempotent. Partition: (batch_id).
    """
    lines = _FIND.all(batch_id, level=conditional.SERIAL if serial else None)
    return [line for line in lines if line.created_at is not None and line.line is not None]


def find_heads(batch_ids: Iterable[UUID]) -> dict[UUID, BatchLine]:
    """Return the first line of each of these batches that exists, by id.

    Consistency: the read level. Idempotent. Partitions: each (batch_id), `MAX_KEYS` a statement.
    """
    return {row.batch_id: row for ids in chunks.split(batch_ids, MAX_KEYS) for row in _FIND_HEADS.all(ids)}


def change(head: BatchLine, lines: Iterable[BatchLine], *, busy_until: datetime | None) -> bool:
    """Write these lines, and `taken_back_at` and `taken_back_by` of `head`, if nobody has changed the batch since.

    Returns whether it was so; `head` then has the new `change_id` and can be changed again.

    Consistency: LWT, one batch, on `change_id`. Safe to send again. Partition: (batch_id).
    """
    change_id, batch_id = uuid4(), head.batch_id
    parts = [
        (_CHANGE, [change_id, busy_until, head.taken_back_at, head.taken_back_by, batch_id, head.change_id]),
        *((_CHANGE_LINE, [*(getattr(line, name) for name in LINE_COLUMNS), batch_id, line.line]) for line in lines),
    ]
    if not conditional.apply(lambda: run_batch(parts), lambda: _wrote(batch_id, change_id)):
        return False
    head.change_id, head.busy_until = change_id, busy_until
    return True


def _wrote(batch_id: UUID, change_id: UUID) -> bool:
    found = find(batch_id, serial=True)
    return bool(found) and found[0].change_id == change_id
