"""The lists of products with few available units, newest first. The services decide which list has which product."""

from __future__ import annotations

from datetime import datetime, timedelta
from itertools import groupby
from typing import TYPE_CHECKING

from cassandra import ConsistencyLevel
from cassandra.query import UNSET_VALUE

from store_manager.dao import chunks
from store_manager.dao.listings import SETTLED_S, Entry, Walk, microseconds_of
from store_manager.database.statements import declare, run_batch
from store_manager.errors import DatabaseUnavailable, OutcomeUnknown
from store_manager.models.products import LowStock

if TYPE_CHECKING:
    from collections.abc import Iterable, Iterator
    from uuid import UUID

    from store_manager.dao.listings import BatchPart

SHARDS = 16
"""Over how many partitions a list is spread."""

MAX_KEYS = 50
"""How many rows one statement checks or removes."""

MAX_PARTS = 8
"""How many partitions one batch writes to: of more than ten, Cassandra would warn."""

_ADD = declare(LowStock, "INSERT INTO {table} (scope, shard, position, key) VALUES (?, ?, ?, ?) USING TIMESTAMP ?")
_REMOVE = declare(LowStock, "DELETE FROM {table} USING TIMESTAMP ? WHERE scope = ? AND shard = ? AND position IN ?")
_FIND = declare(LowStock, "SELECT key FROM {table} WHERE scope = ? AND shard = ? AND position IN ?")
_WALK = declare(
    LowStock,
    "SELECT position, key FROM {table} WHERE scope = ? AND shard IN ? AND position > ? AND position < ? "
    "ORDER BY position DESC PER PARTITION LIMIT ? LIMIT ?",
)


def _shard_of(key: UUID) -> int:
    return key.int % SHARDS


def additions_of(entry: Entry, scopes: Iterable[str], *, as_of: datetime | None = None) -> Iterator[BatchPart]:
    """Yield the statements that put a product into these lists, for a batch; `as_of` is naive UTC, by default now."""
    written_at = UNSET_VALUE if as_of is None else microseconds_of(as_of)
    for scope in scopes:
        yield _ADD, [scope, _shard_of(entry.key), *entry, written_at]


def removals_of(entry: Entry, scopes: Iterable[str], *, as_of: datetime) -> Iterator[BatchPart]:
    """Yield the statements that remove a product from these lists, unless it was listed after `as_of` (naive UTC)."""
    for scope in scopes:
        yield _REMOVE, [microseconds_of(as_of), scope, _shard_of(entry.key), [entry.position]]


def add(entry: Entry, scopes: Iterable[str]) -> None:
    """Put a product into these lists.

    Consistency: the write level. Where too few of a list's replicas answer for that, one has to do, and the others get
    a hint: a sale shall not fail for want of a list. Idempotent. Partitions: (scope, shard) of each.
    """
    parts = list(additions_of(entry, scopes))
    try:
        run_batch(parts)
    except (DatabaseUnavailable, OutcomeUnknown):
        for _, values in parts:
            _ADD.run(*values, level=ConsistencyLevel.LOCAL_ONE)


def remove(entries: Iterable[Entry], scopes: Iterable[str], *, known_at: datetime) -> None:
    """Remove products from these lists that did not belong there by what was known at a time (naive UTC).

    It has no effect on rows that were written less than `SETTLED_S` before: a change that is under way may need them.
    Consistency: the write level. Idempotent. Partitions: (scope, shard) of each, `MAX_KEYS` products a statement.
    """
    written_before = microseconds_of(known_at - timedelta(seconds=SETTLED_S))
    parts = [
        (_REMOVE, [written_before, scope, shard, positions]) for shard, positions in _split(entries) for scope in scopes
    ]
    for first in range(0, len(parts), MAX_PARTS):
        run_batch(parts[first : first + MAX_PARTS])


def find_listed(entries: Iterable[Entry], scope: str) -> set[UUID]:
    """Return which of these products a list has.

    Consistency: the read level. Idempotent. Partitions: (scope, shard) of each, `MAX_KEYS` products a statement.
    """
    return {row.key for shard, positions in _split(entries) for row in _FIND.all(scope, shard, positions)}


def _split(entries: Iterable[Entry]) -> Iterator[tuple[int, list[str]]]:
    """Yield each shard of these products with their positions, at most `MAX_KEYS` together."""
    by_shard = sorted((_shard_of(entry.key), entry.position) for entry in entries)
    for shard, some in groupby(by_shard, key=lambda one: one[0]):
        for positions in chunks.split((position for _, position in some), MAX_KEYS):
            yield shard, positions


def walk(scope: str, *, after: str, before: str, limit: int) -> Walk:
    """Return up to `limit` products of a list between two positions, newest first.

    Consistency: the read level. Idempotent. Partitions: each (scope, shard), by one statement.
    """
    rows = _WALK.rows(scope, range(SHARDS), after, before, limit, limit)
    found = [Entry(row["position"], row["key"]) for row in rows]
    return Walk(found, found[-1].position if len(found) == limit else None)
