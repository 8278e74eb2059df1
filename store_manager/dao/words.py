"""The index of words. `store_manager.services.indexes.search` decides which words a thing has."""

from __future__ import annotations

import math
from dataclasses import dataclass
from typing import TYPE_CHECKING, Any, NamedTuple
from uuid import UUID

from store_manager.dao.listings import microseconds_of, position_of
from store_manager.dao.write_times import read_write_time
from store_manager.database.statements import build, declare, run_batch
from store_manager.models import Word

if TYPE_CHECKING:
    from collections.abc import Collection, Iterable, Iterator, Mapping
    from datetime import datetime

SHARDS = 8
"""Over how many partitions the things of a kind are spread. It can't change: readers look nowhere else."""

_ALL_SHARDS = list(range(SHARDS))

_ADD = declare(Word, "INSERT INTO {table} ({columns}) VALUES ({markers}) USING TIMESTAMP ?")
_REMOVE = declare(
    Word,
    "DELETE FROM {table} USING TIMESTAMP ? WHERE kind = ? AND shard = ? AND beginning = ? AND position = ?",
)
_FIND = build(
    Word, "SELECT beginning, position FROM {table} WHERE kind = ? AND shard = ? AND (beginning, position) IN ?"
)
_NEWEST = declare(
    Word,
    "SELECT shard, position FROM {table} WHERE kind = ? AND shard IN ? AND beginning = ? AND position < ? "
    "PER PARTITION LIMIT ?",
)


MAX_ROWS = 2_000
"""How many rows one statement looks for."""


class Indexed(NamedTuple):
    """A thing in the index: its kind, its key, and its time of creation (naive UTC)."""

    kind: str
    key: UUID
    created_at: datetime

    @property
    def shard(self) -> int:
        """The part of the index that has all its words."""
        return self.key.int % SHARDS

    @property
    def position(self) -> str:
        """Where it stands in the order of time."""
        return position_of(self.key, self.created_at)


class WordRow(NamedTuple):
    """A row of the index as it is, right or wrong."""

    kind: str
    shard: int
    beginning: str
    position: str
    key: UUID | None


def key_at(position: str) -> UUID:
    """Return the key of the thing at a position."""
    return UUID(position[-36:])


def add(thing: Indexed, beginnings: Iterable[str], *, as_of: datetime) -> None:
    """Let a thing be found by these beginnings of words; of two changes, the one with the later time counts.

    Consistency: the write level. Idempotent. Partition: the thing's (kind, shard).
    """
    rows = list(build_rows(thing, beginnings, as_of=as_of))
    if rows:
        run_batch((_ADD, row) for row in rows)


def build_rows(thing: Indexed, beginnings: Iterable[str], *, as_of: datetime) -> Iterator[tuple[Any, ...]]:
    """Yield the values of the statement that adds a beginning, for each of these."""
    shard, position, written_us = thing.shard, thing.position, microseconds_of(as_of)
    for beginning in beginnings:
        yield thing.kind, shard, beginning, position, thing.key, written_us


def remove(thing: Indexed, beginnings: Iterable[str], *, as_of: datetime) -> None:
    """Let a thing no longer be found by these, unless they were added as of a later time.

    Consistency: the write level. Idempotent. Partition: the thing's (kind, shard).
    """
    shard, position, written_us = thing.shard, thing.position, microseconds_of(as_of)
    rows = [(_REMOVE, (written_us, thing.kind, shard, beginning, position)) for beginning in beginnings]
    if rows:
        run_batch(rows)


@dataclass(frozen=True)
class Walk:
    """The newest positions of one beginning. Below `until` there may be more; None: these are all."""

    positions: list[str]
    until: str | None


def walk(kind: str, beginning: str, *, before: str, wanted: int) -> Walk:
    """Return about the `wanted` newest positions older than `before` whose things have a word that begins so.

    Consistency: the read level. Idempotent. Partitions: all (kind, shard), by one statement.
    """
    fair_share = math.ceil(wanted / SHARDS)
    share = fair_share + 2 * math.isqrt(fair_share) + 2
    by_shard: dict[int, list[str]] = {}
    for row in _NEWEST.rows(kind, _ALL_SHARDS, beginning, before, share):
        by_shard.setdefault(row["shard"], []).append(row["position"])
    # A shard that gives its whole share may have more below it: only down to there is nothing missing.
    until = max((found[-1] for found in by_shard.values() if len(found) == share), default=None)
    positions = [position for found in by_shard.values() for position in found if until is None or position >= until]
    return Walk(sorted(positions, reverse=True), until)


def find_missing(things: Mapping[Indexed, Collection[str]]) -> dict[Indexed, list[str]]:
    """Return what the index lacks of the beginnings that these things must have, by thing.

    Consistency: the read level. Idempotent. Partitions: each (kind, shard), `MAX_ROWS` rows a statement.
    """
    wanted: dict[tuple[str, int], list[tuple[str, str]]] = {}
    for thing, beginnings in things.items():
        rows = wanted.setdefault((thing.kind, thing.shard), [])
        rows += [(beginning, thing.position) for beginning in beginnings]
    there = {
        (row["beginning"], row["position"])
        for partition, rows in wanted.items()
        for start in range(0, len(rows), MAX_ROWS)
        for row in _FIND.rows(*partition, rows[start : start + MAX_ROWS])
    }
    missing = {
        thing: [beginning for beginning in beginnings if (beginning, thing.position) not in there]
        for thing, beginnings in things.items()
    }
    return {thing: beginnings for thing, beginnings in missing.items() if beginnings}


def find_time(row: WordRow) -> datetime | None:
    """Return when a row was written (naive UTC, by the clock of its writer), or None if it is gone.

    Consistency: the read level. Idempotent. Partition: the row's (kind, shard).
    """
    key = {"kind": row.kind, "shard": row.shard, "beginning": row.beginning, "position": row.position}
    return read_write_time(Word, "key", key)


def delete_row(row: WordRow, *, written_before: datetime) -> None:
    """Delete a row, unless it was written again after `written_before` (naive UTC).

    Consistency: the write level. Idempotent. Partition: the row's (kind, shard).
    """
    _REMOVE.run(microseconds_of(written_before), row.kind, row.shard, row.beginning, row.position)
