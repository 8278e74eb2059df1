"""Checks and repairs of listings, for the audit."""

from __future__ import annotations

from dataclasses import dataclass
from typing import TYPE_CHECKING, NamedTuple

from store_manager.dao import chunks, listings
from store_manager.dao.write_times import read_write_time
from store_manager.database.statements import build

if TYPE_CHECKING:
    from collections.abc import Iterable
    from datetime import date, datetime
    from uuid import UUID

    from store_manager.dao.listings import ListingTable

MAX_KEYS = 50
"""How many rows one statement reads."""


class ListingRow(NamedTuple):
    """A row of a listing as it is, right or wrong."""

    scope: str
    day: date
    shard: int
    position: str
    key: UUID | None


@dataclass(frozen=True)
class ExpectedRow:
    """The row that a listing must contain for a product, user or order."""

    table: ListingTable
    scope: str
    key: UUID
    created_at: datetime

    @property
    def bucket(self) -> listings.Bucket:
        """The day and shard."""
        return listings.bucket_of(self.table, self.key, self.created_at)

    @property
    def position(self) -> str:
        """The position in the bucket."""
        return listings.position_of(self.key, self.created_at)


def find_unlisted(places: Iterable[ExpectedRow]) -> list[ExpectedRow]:
    """Return those of these rows that their listings lack.

    Consistency: the read level. Idempotent. Partitions: each (scope, day, shard), `MAX_KEYS` rows a statement.
    """
    by_bucket: dict[tuple[ListingTable, str, listings.Bucket], list[ExpectedRow]] = {}
    for place in places:
        by_bucket.setdefault((place.table, place.scope, place.bucket), []).append(place)
    missing: list[ExpectedRow] = []
    for (table, scope, bucket), wanted in by_bucket.items():
        find = build(
            table.rows, "SELECT position FROM {table} WHERE scope = ? AND day = ? AND shard = ? AND position IN ?"
        )
        there = {
            row.position
            for positions in chunks.split((place.position for place in wanted), MAX_KEYS)
            for row in find.all(scope, *bucket, positions)
        }
        missing += [place for place in wanted if place.position not in there]
    return missing


def is_announced(table: ListingTable, scope: str, bucket: listings.Bucket) -> bool:
    """Return whether the directory names a bucket; readers skip any other.

    Consistency: the read level. Idempotent. Partition: the directory's (scope).
    """
    find = build(table.directory, "SELECT day FROM {table} WHERE scope = ? AND day = ? AND shard = ?")
    return find.one(scope, *bucket) is not None


def announce(table: ListingTable, scope: str, bucket: listings.Bucket) -> None:
    """Add a bucket to the directory, even if this process has added it before.

    Consistency: the write level. Idempotent. Partition: the directory's (scope).
    """
    table.announce.run(scope, *bucket)


def delete_row(table: ListingTable, listed: ListingRow, *, written_before: datetime) -> None:
    """Delete a row of a listing, unless it was written again after `written_before` (naive UTC).

    Consistency: the write level. Idempotent. Partition: (scope, day, shard).
    """
    written_us = listings.microseconds_of(written_before)
    table.remove.run(written_us, listed.scope, listed.day, listed.shard, listed.position)


def find_listing_time(table: ListingTable, listed: ListingRow) -> datetime | None:
    """Return when a row was written (naive UTC, by the clock of its writer), or None if it is gone.

    Consistency: the read level. Idempotent. Partition: (scope, day, shard).
    """
    key = {"scope": listed.scope, "day": listed.day, "shard": listed.shard, "position": listed.position}
    return read_write_time(table.rows, "key", key)
