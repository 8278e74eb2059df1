"""The search index. `store_manager.services.indexes.search` decides which terms a resource has."""

from __future__ import annotations

import math
from collections import defaultdict
from dataclasses import dataclass, field
from typing import TYPE_CHECKING

from store_manager.dao.indexes import IndexRow, IndexTable, microseconds_of
from store_manager.database.queries import param, prepare
from store_manager.models import SearchTerm

if TYPE_CHECKING:
    from collections.abc import Iterable
    from datetime import datetime
    from uuid import UUID

BUCKETS = SHARDS = 8
"""The partitions of a kind: by term, and by resource. They can't change, because readers look nowhere else."""

NEWEST = b"\xff" * 12
"""A position that is newer than all others."""


class _TermTable(IndexTable):
    def describe(self, row: IndexRow) -> str:
        """Leave out the term, which may be the name of a deleted user."""
        return f"words of {row.values[0]} {row.key}"


TABLE = _TermTable(SearchTerm, is_dated=True, batch_rows=60)  # Cassandra warns of 5 KiB for several partitions

_READ = prepare(
    SearchTerm.objects.filter(kind=param(), bucket__in=param("buckets"), shard__in=list(range(SHARDS)))
    .filter(term__in=param("terms"), position__lt=param("before"))
    .only(["term", "position", "key"])
    .per_partition_limit(param("share"))
)


def _bucket_of(term: str) -> int:
    # The beginnings of a word take the buckets in turn, so they fill evenly even if every name has that word.
    return (ord(term[0]) + len(term)) % BUCKETS


def rows_of(kind: str, key: UUID, created_at: datetime, terms: Iterable[str]) -> list[IndexRow]:
    """Return the rows by which a resource is found under these terms."""
    position = round(microseconds_of(created_at) / 1000).to_bytes(6) + key.bytes[-6:]
    return [IndexRow(TABLE, (kind, _bucket_of(term), key.int % SHARDS, term, position, key)) for term in terms]


@dataclass
class Postings:
    """The resources that have a term, by position. None is missing down to `until`, or at all if that is None."""

    keys: dict[bytes, UUID] = field(default_factory=dict)
    until: bytes | None = None

    def may_have(self, position: bytes) -> bool:
        """Tell whether a position is among them, or may be among those that are not read yet."""
        return position in self.keys or (self.until is not None and position < self.until)


def read(kind: str, terms: Iterable[str], *, before: bytes, wanted: int) -> dict[str, Postings]:
    """Return for each term about the `wanted` newest resources that are older than a position.

    Consistency: the read level. Idempotent. Partitions: all shards of each term's bucket, by one statement. A term that
    shares its bucket with a frequent one may need another statement.
    """
    fair_share = math.ceil(wanted / SHARDS)
    share = fair_share + 2 * math.isqrt(fair_share) + 2
    found = {term: Postings() for term in terms}
    buckets, by_partition = {term: _bucket_of(term) for term in found}, defaultdict(list)
    for row in _READ.rows(kind=kind, buckets=list({*buckets.values()}), terms=list(found), before=before, share=share):
        found[row["term"]].keys[row["position"]] = row["key"]
        by_partition[buckets[row["term"]], row["position"][-1] % SHARDS].append(row)
    unread: set[str] = set()
    for (bucket, _), rows in by_partition.items():
        if len(rows) == share:  # the partition may have more of its last term, and of the terms after it
            last = rows[-1]["term"]
            found[last].until = max(found[last].until or b"", rows[-1]["position"])
            unread.update(term for term in found if buckets[term] == bucket and term > last)
    return found | read(kind, unread, before=before, wanted=wanted) if unread else found
