"""Intents: write-ahead records. A call writes one before it changes anything, so that recovery finds its work."""

from __future__ import annotations

from datetime import datetime, timedelta
from typing import TYPE_CHECKING, Any
from uuid import UUID, uuid4

from cassandra import ConsistencyLevel
from cassandra.query import UNSET_VALUE

from store_manager import clocks
from store_manager.dao import indexes as index_rows
from store_manager.dao.indexes import IndexRow
from store_manager.dao.listings import Bucket, Entry, ListingTable, bucket_of, moment_of, position_of
from store_manager.database import context
from store_manager.database.queries import BatchPart, param, params, prepare
from store_manager.models import (
    OrderIntent,
    OrderIntentDirectory,
)

if TYPE_CHECKING:
    from collections.abc import Iterable, Iterator, Sequence
    from datetime import date


INTENTS = ListingTable(OrderIntent, OrderIntentDirectory, shards=4)

_INTENT_DAYS = prepare(OrderIntentDirectory.objects.filter(scope=param(), day__gte=param("first")))

_INTENTS_UPWARDS = prepare(
    OrderIntent.objects.filter(**params("scope", "day", "shard"))
    .filter(position__gt=param("after"), position__lte=param("until"))
    .only(["position", "key"])
    .order_by("position")
    .limit(param())
)

_FORGET = prepare(OrderIntent.objects.insert(*INTENTS.key_names, "key", "withdrawn_key"))
_IN_BUCKETS = OrderIntent.objects.filter(
    scope__in=param("scopes"),
    day=param(),
    shard__in=param("shards"),
    position__gt=param("after"),
    position__lte=param("until"),
)
_BETWEEN = prepare(_IN_BUCKETS.order_by("position").per_partition_limit(param("each")).limit(param()))
_NEWEST = prepare(_IN_BUCKETS.only(["scope", "shard", "position"]).per_partition_limit(1))

_UNSET = (UNSET_VALUE,) * 4
"""The columns after `key`."""

WRITE_TIMEOUT_S = 10.0
"""An intent must be stored before the feed passes its time, also if the caller has no deadline."""

NOTHING = UUID(int=0)
"""What an intent names whose call did nothing."""


def note_intent(scope: str, order_id: UUID, at: datetime, call_id: UUID, *, others: Iterable[BatchPart] = ()) -> None:
    """Write a recovery intent and `others` in one batch. `at` is naive UTC.

    Consistency: the write level. Idempotent: each call has its own row. Partitions: as `index_rows.add`.
    """
    index_rows.add([_intent_row(scope, order_id, at, call_id)], others=others)


def _intent_row(scope: str, order_id: UUID, at: datetime, call_id: UUID) -> IndexRow:
    return IndexRow(INTENTS, (scope, *bucket_of(INTENTS, order_id, at), position_of(call_id, at), order_id, *_UNSET))


def forget_intent(scope: str, order_id: UUID, at: datetime, call_id: UUID) -> None:
    """Note that a call which has ended did nothing to the order, whether or not its intent was written.

    The row names nothing from now on: a deletion would leave a tombstone, which walks can't go on from.
    Consistency: any one replica, for an intent that was refused may be on one, too; the others get a hint. Idempotent.
    Partition: the intent's.
    """
    where = _intent_row(scope, order_id, at, call_id).primary_key
    _FORGET.run(**where, key=NOTHING, withdrawn_key=order_id, level=ConsistencyLevel.LOCAL_ONE)


def list_intent_days(scope: str, shard: int, *, since: date) -> list[date]:
    """Return the days from `since` on that have intents in a shard, oldest first.

    Consistency: the read level. Idempotent. Partition: the directory's (scope).
    """
    return sorted(row.day for row in _INTENT_DAYS.all(scope=scope, first=since) if row.shard == shard)


def list_intents(scope: str, bucket: Bucket, *, after: str, until: str, limit: int) -> list[Entry]:
    """Return up to `limit` intents of one bucket after a position and up to another, oldest first.

    Consistency: the read level. Idempotent. Partition: (scope, day, shard).
    """
    found = _INTENTS_UPWARDS.rows(scope=scope, day=bucket[0], shard=bucket[1], after=after, until=until, limit=limit)
    return [Entry(**row) for row in found]


def note_versions(
    kind: str, versions: Sequence[tuple[UUID, int]], location: str | None = None, others: Iterable[BatchPart] = ()
) -> None:
    """Write the intents to replace these versions of products, customers or stocks, in one batch with `others`.

    Consistency: the write level. Idempotent: each has its own row. Partition: one (kind, day, shard).
    """
    with context.deadline(WRITE_TIMEOUT_S):
        index_rows.add(_version_rows(kind, versions, location), others=others)


def additions_of_versions(kind: str, versions: Sequence[tuple[UUID, int]]) -> list[BatchPart]:
    """Return the writes of `note_versions`, for a batch that is sent at once. No reader needs their directory."""
    return [row.addition() for row in _version_rows(kind, versions, None)]


def repeat(intent: OrderIntent) -> None:
    """Write the intent of a version again, at the present time.

    Consistency: the write level. Idempotent: each has its own row. Partition: one (kind, day, shard).
    """
    repeats = (intent.repeats or 0) + 1
    index_rows.add(_version_rows(intent.scope, [(intent.key, intent.version)], intent.location, repeats))


def _version_rows(
    kind: str, versions: Sequence[tuple[UUID, int]], location: str | None, repeats: int = 0
) -> list[IndexRow]:
    now = clocks.now()
    others = location or UNSET_VALUE, repeats or UNSET_VALUE
    return [
        IndexRow(
            INTENTS,
            (
                kind,
                *bucket_of(INTENTS, versions[0][0], now),
                position_of(uuid4(), now),
                key,
                UNSET_VALUE,
                version,
                *others,
            ),
        )
        for key, version in versions
    ]


def list_between(scopes: Iterable[str], *, after: str, until: str, limit: int) -> list[OrderIntent]:
    """Return up to `limit` intents of several scopes after a position and up to another, oldest first.

    Consistency: the read level. Idempotent. Partitions: each (scope, day, shard) of one day a statement.
    """
    found: list[OrderIntent] = []
    where: dict[str, Any] = {"scopes": list(scopes), "shards": range(INTENTS.shards), "after": after, "until": until}
    for day in _days_between(after, until):
        if missing := limit - len(found):
            found += map(_BETWEEN.make, _BETWEEN.rows(day=day, each=missing, limit=missing, **where))
    return found


def list_newest(scopes: Iterable[str], *, after: str, until: str) -> list[tuple[str, int, str]]:
    """Return the scope, the shard and the newest position of each bucket with intents between two positions.

    Consistency: the read level. Idempotent. Partitions: each (scope, day, shard) of one day a statement.
    """
    where: dict[str, Any] = {"scopes": list(scopes), "shards": range(INTENTS.shards), "after": after, "until": until}
    found = (row for day in _days_between(after, until) for row in _NEWEST.all(day=day, **where))
    return [(row.scope, row.shard, row.position) for row in found]


def _days_between(after: str, until: str) -> Iterator[date]:
    if after < until:
        first, last = moment_of(after).date(), moment_of(until).date()
        yield from (first + timedelta(days=number) for number in range((last - first).days + 1))
