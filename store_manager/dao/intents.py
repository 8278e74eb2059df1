"""The intents: rows that a call writes before it changes anything, so that recovery finds its work."""

from __future__ import annotations

from typing import TYPE_CHECKING
from uuid import UUID

from cassandra import ConsistencyLevel
from cassandra.query import UNSET_VALUE

from store_manager.dao import indexes
from store_manager.dao.indexes import IndexRow
from store_manager.dao.listings import Bucket, Entry, ListingTable, bucket_of, position_of
from store_manager.database.queries import BatchPart, param, params, prepare
from store_manager.models import (
    OrderIntent,
    OrderIntentDirectory,
)

if TYPE_CHECKING:
    from collections.abc import Iterable
    from datetime import date, datetime


INTENTS = ListingTable(OrderIntent, OrderIntentDirectory, shards=4)

_INTENT_DAYS = prepare(OrderIntentDirectory.objects.filter(scope=param(), day__gte=param("first")))

_INTENTS_UPWARDS = prepare(
    OrderIntent.objects.filter(**params("scope", "day", "shard"))
    .filter(position__gt=param("after"), position__lte=param("until"))
    .only(["position", "key"])
    .order_by("position")
    .limit(param())
)

NOTHING = UUID(int=0)
"""What an intent names whose call did nothing."""


def note_intent(scope: str, order_id: UUID, at: datetime, call_id: UUID, *, others: Iterable[BatchPart] = ()) -> None:
    """Write a recovery intent and `others` in one batch. `at` is naive UTC.

    Consistency: the write level. Idempotent: each call has its own row. Partitions: as `indexes.add`.
    """
    indexes.add([_intent_row(scope, order_id, at, call_id)], others=others)


def _intent_row(scope: str, order_id: UUID, at: datetime, call_id: UUID) -> IndexRow:
    return IndexRow(INTENTS, (scope, *bucket_of(INTENTS, order_id, at), position_of(call_id, at), order_id))


def forget_intent(scope: str, order_id: UUID, at: datetime, call_id: UUID) -> None:
    """Note that a call which has ended did nothing to the order, whether or not its intent was written.

    The row names nothing from now on: a deletion would leave a tombstone, which walks can't go on from.
    Consistency: any one replica, for an intent that was refused may be on one, too; the others get a hint. Idempotent.
    Partition: the intent's.
    """
    where = _intent_row(scope, order_id, at, call_id).primary_key
    INTENTS.add.run(**where, key=NOTHING, timestamp=UNSET_VALUE, level=ConsistencyLevel.LOCAL_ONE)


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
